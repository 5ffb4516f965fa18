"""`splitbrain audit`: find the clusters in files and folders, and check each."""

import os
import sys
from collections.abc import Sequence
from contextlib import redirect_stdout
from itertools import islice
from typing import Any

import click
from attrs import evolve

from splitbrain.audit.baseline import accept, read_baseline, unread_files
from splitbrain.audit.checking import describe, judge_all
from splitbrain.audit.html import is_page, to_html, to_single_page
from splitbrain.audit.judgement import EXIT, INTERNAL_ERROR, NO_VERDICT, Audit, Judgement, worst
from splitbrain.audit.output_folder import OutputFolder
from splitbrain.audit.projects import Project, Request, read_projects, summary
from splitbrain.cli.click_extensions import Command
from splitbrain.cli.commands.audit_messages import with_known_messages
from splitbrain.cli.failure import CommandFailure
from splitbrain.cli.options.model_options import table_options
from splitbrain.cli.options.search_options import SHARE, SecondsType
from splitbrain.cli.options.selection import split_assignments
from splitbrain.cli.output import mask_errors
from splitbrain.cli.reports.audit_report import REPORTS, print_audit, print_list
from splitbrain.cli.reports.status import StatusLine
from splitbrain.cli.reports.table_report import TablePrinter
from splitbrain.configuration.isolation import Isolation
from splitbrain.configuration.limits import READ_SECONDS, ReadLimits
from splitbrain.configuration.secrets import Secrets
from splitbrain.errors import INTERRUPTED, UsageError
from splitbrain.failures.evaluation import Policy
from splitbrain.failures.preparation import Prepared
from splitbrain.failures.searcher import DEEP_SECONDS, SECONDS, Searcher
from splitbrain.failures.systems import installed_systems
from splitbrain.host.memory import obtainable, resident
from splitbrain.host.ospath import Path
from splitbrain.host.processors import cores
from splitbrain.search.api import Limits
from splitbrain.search.request import SearchRequest
from splitbrain.traces.characters import printable
from splitbrain.traces.errors import TraceError
from splitbrain.traces.formats.files import require_expendable, write_whole
from splitbrain.traces.render import writable
from splitbrain.traces.wording.scope import counted

#: The values of --fail-on, and the mildest verdict that each stands for.
FAIL_ON = {
    "violated": "violated",
    "undetermined": "undetermined",
    "no-verdict": "no verdict",
    "never": "",
}
_REPORT_FILES = [name for name, _ in REPORTS.values()]


@click.command(
    cls=Command,
    groups={
        "Input": ("exclude", "render", "values", "settings", "isolated"),
        "Search": ("list_only", "deep", "time_limit", "jobs", "no_cache"),
        "Exit code": ("require", "fail_on", "baseline"),
        "Output": ("form", "out", "verbose"),
    },
    common="--list --exclude --render --set --format --out --fail-on --verbose",
)
@click.argument("paths", nargs=-1, type=click.Path(readable=False), metavar="[PATH]...")
@click.option(
    "--exclude",
    type=click.Path(readable=False),
    multiple=True,
    metavar="PATTERN",
    help="Skip paths that match, as in .gitignore (repeatable).",
)
@click.option(
    "--render", is_flag=True, help="Run helm template and kustomize build on charts and overlays."
)
@click.option(
    "--values",
    multiple=True,
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    metavar="FILE",
    help="With --render, give this values file to Helm (repeatable).",
)
@click.option(
    "--set",
    "settings",
    multiple=True,
    metavar="NAME=VALUE",
    help="Override a setting or an assumption in every cluster that has it. With --render, any"
    " other name of a chart's value goes to Helm (repeatable).",
)
@click.option(
    "--list",
    "list_only",
    is_flag=True,
    help="List the clusters and their deciding values without searching.",
)
@click.option("--isolated", is_flag=True, help="Ignore splitbrain.toml and [tool.splitbrain].")
@table_options
@click.option(
    "--format",
    "form",
    type=click.Choice(["text", *REPORTS]),
    default="text",
    show_default=True,
    help="The format of the report on stdout.",
)
@click.option(
    "--out",
    type=click.Path(path_type=Path),
    metavar="DIR",
    help="Write index.html, the counterexamples, and the report in all formats. With a name that"
    " ends in .html, write only that page.",
)
@click.option(
    "--fail-on",
    type=click.Choice(list(FAIL_ON)),
    default="no-verdict",
    show_default=True,
    help="Exit non-zero for this verdict or a worse one.",
)
@click.option(
    "--baseline",
    type=click.Path(dir_okay=False, path_type=Path),
    metavar="FILE",
    help="A file of accepted verdicts, each with a reason.",
)
@click.option(
    "--time-limit",
    type=SecondsType(),
    help=f"For the searches of each cluster [default: {SECONDS:g}; with --deep {DEEP_SECONDS:g}],"
    f" and for reading each deployment [default: {READ_SECONDS:g}].",
)
@click.option(
    "--jobs", type=click.IntRange(1), metavar="N", help="Parallel searches.  [default: all cores]"
)
@click.option("--no-cache", is_flag=True, help="Neither read nor write cached results.")
def audit(
    paths: tuple[str, ...], form: str, out: Path | None, baseline: Path | None, **options: Any
) -> int:
    """Find the clusters in files or folders, and check each.

    PATH is a file, a folder (by default the working directory), or - for standard input: settings,
    Compose files, Kubernetes manifests, Helm values, systemd units, scripts, Ansible, Vagrant,
    Terraform. The closest splitbrain.toml applies. Nothing is fetched, and without --render nothing
    is executed. The exit code is that of the worst verdict.
    """
    _check_options(form, out, baseline, options)
    entries = read_baseline(baseline) if baseline else ()
    inputs = [*paths, *options["values"], *filter(None, [baseline])]
    output = _output(out, inputs) if out else None
    secrets = Secrets(os.environ)
    mask_errors(secrets.redact)
    projects = _read(paths or ["."], options, unread_files(baseline or Path(), entries), secrets)
    clusters = [row for project in projects for row in project.rows]
    results = map(describe, clusters) if options["list_only"] else iter(_search(clusters, options))
    concluded = [(p, p.conclude([*islice(results, len(p.rows))])) for p in projects]
    judgements = [
        with_known_messages(judgement, project.inventory.named)
        for project, own in concluded
        for judgement in own
    ]
    printer = TablePrinter(options["verbose"])
    if options["list_only"]:
        print_list(*secrets.mask((clusters, summary(projects, judgements))), printer)
        return max((judgement.failure for judgement in judgements), default=0)
    judgements, unused = accept(judgements, baseline or Path(), entries)
    judgements.sort(key=_urgency)
    code = _exit_code(judgements, options["fail_on"])
    # Every format, file name and diagram is made from this.
    result = secrets.mask(summary(projects, judgements))
    if output:
        result, code = _write(output, result, code)
    if form == "text":
        print_audit(result, printer)
    else:
        click.echo(REPORTS[form][1](code, result), nl=False)
    for entry in unused:
        name = printable(entry.cluster or entry.file)
        click.echo(f"{baseline}: {name} is no longer {entry.verdict}: remove the entry", err=True)
    for message in (message for project, own in concluded for message in project.unused(own)):
        click.echo(message, err=True)
    return code


def _check_options(
    form: str, out: Path | None, baseline: Path | None, options: dict[str, Any]
) -> None:
    """Raise UsageError for an option that the others leave without an effect."""
    if options["list_only"] and (out or baseline or form != "text"):
        raise UsageError("--list gives no verdicts: omit --format, --out and --baseline")
    if options["values"] and not options["render"]:
        raise UsageError("--values is for Helm, which runs only with --render")


def _urgency(judgement: Judgement) -> tuple[object, ...]:
    """Order by verdict. A split brain that exists now comes first, and then an outage."""
    health = judgement.health
    place = judgement.place
    order = list(EXIT).index(judgement.verdict)
    return order, not health.is_split, not health.outages, place.file, place.line


def _read(
    paths: Sequence[str], options: dict[str, Any], accepted: set[str], secrets: Secrets
) -> list[Project]:
    # A plug-in's output is not part of the report.
    with redirect_stdout(sys.stderr), StatusLine() as status:
        request = Request(
            installed_systems(),
            secrets,
            options["exclude"],
            options["render"],
            options["values"],
            split_assignments(options["settings"]),
            accepted,
            options["isolated"],
            ReadLimits.of(options["time_limit"]),
            lambda files: status.show(f"{counted(files, 'files')} read"),
            isolates_failures=not _is_debugging(),
        )
        return read_projects(paths, request)


def _search(clusters: Sequence[Prepared], options: dict[str, Any]) -> list[Judgement]:
    limits = Limits(seconds=options["time_limit"], memory=resident() + int(obtainable() * SHARE))
    request = SearchRequest(limits=limits, cache=not options["no_cache"])
    total = counted(len(clusters), "clusters")
    with redirect_stdout(sys.stderr), StatusLine() as status:
        return judge_all(
            clusters,
            Searcher(request, options["jobs"] or cores(), status.refresh),
            Policy(options["deep"], options["require"]),
            lambda done, name: status.show(f"{done} of {total} checked; now: {name}"),
            Isolation(is_enabled=not _is_debugging()),
        )


def _is_debugging() -> bool:
    """With --debug, the first internal error ends the command, which prints its traceback."""
    return bool(click.get_current_context().find_root().params.get("debug"))


def _output(out: Path, inputs: Sequence[Path | str]) -> OutputFolder | Path:
    """Return the folder or the page to write. Raises an error if that would destroy a file."""
    suffix = "" if os.path.isdir(out) else out.suffix.lower()
    for form, (name, _) in REPORTS.items():
        if suffix == Path(name).suffix:
            raise UsageError(
                f"--out {out}: name a folder or an .html file, or use --format {form} > {out}"
            )
    if suffix == ".html":
        writable(out)
        require_expendable(out, inputs, is_own=is_page)
        return out
    folder = OutputFolder(out)
    folder.require_room(_REPORT_FILES, inputs)
    return folder


def _write(output: OutputFolder | Path, result: Audit, code: int) -> tuple[Audit, int]:
    """Write the page, or fill the folder. A failure to write does not lose the verdicts."""
    try:
        if isinstance(output, OutputFolder):
            output.clear(_REPORT_FILES)
            result = evolve(result, judgements=output.write_traces(result.judgements))
            for name, write in REPORTS.values():
                output.write(name, write(code, result))
            index = output.unused_stem("index", [".html"])
            output.write(f"{index}.html", to_html(result, output.pages, output.stageable))
        else:
            page = to_single_page(result)
            require_expendable(output, is_own=is_page)
            write_whole(output, page.encode(), is_named=True)
            click.echo(f"written: {printable(str(output))}", err=True)
    except (TraceError, OSError) as error:
        CommandFailure(UsageError.exit_code, str(error)).tell()
        return result, code or UsageError.exit_code
    return result, code


def _exit_code(judgements: Sequence[Judgement], fail_on: str) -> int:
    """Return the exit code. A tolerated verdict hides no failed check, and nothing hides Ctrl-C."""
    codes = {judgement.failure for judgement in judgements}
    if INTERNAL_ERROR in codes:
        # Neither a violation nor a baseline hides that the report is incomplete.
        return INTERRUPTED if INTERRUPTED in codes else INTERNAL_ERROR
    failures = (j.failure for j in judgements if not j.accepted or j.failure == INTERRUPTED)
    return _verdict_code(judgements, fail_on) or max(failures, default=0)


def _verdict_code(judgements: Sequence[Judgement], fail_on: str) -> int:
    """Return the code of the worst verdict, or 0 if it is milder than `fail_on`.

    A cluster that the settings file declares must have a verdict, unless `fail_on` is "never".
    """
    order = list(EXIT)
    mildest = FAIL_ON[fail_on]
    failing = order[: order.index(mildest) + 1] if mildest else []
    gravest = worst(judgements)
    if gravest is None:
        return EXIT[NO_VERDICT] if not judgements and NO_VERDICT in failing else 0
    missing = failing and any(j.required and not j.accepted for j in judgements)
    milder = EXIT[NO_VERDICT] if missing else 0
    verdict = gravest.remaining_verdict
    return gravest.failure or (EXIT[verdict] if verdict in failing else milder)
