"""`splitbrain check MODEL --config`: a cluster's failure table."""

import os
import shlex
import sys
from collections.abc import Mapping, Sequence
from contextlib import redirect_stdout, suppress
from functools import partial
from typing import Any

from attrs import evolve, frozen

from splitbrain.audit.checking import judge
from splitbrain.audit.judgement import Audit, Judgement
from splitbrain.audit.plain import table_data
from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan, environment_with
from splitbrain.checks.report import Report
from splitbrain.cli.options.configured import prepare_files, select_search, selection_of
from splitbrain.cli.output import print_json
from splitbrain.cli.reports.answers import unspecified
from splitbrain.cli.reports.json_report import summary
from splitbrain.cli.reports.pictures import Pictures, has_diagram, write_pictures
from splitbrain.cli.reports.status import StatusLine
from splitbrain.cli.reports.table_report import TablePrinter
from splitbrain.configuration.secrets import Secrets
from splitbrain.errors import ConfigurationError, UsageError
from splitbrain.failures.batch import EarlyError
from splitbrain.failures.cells import STATUSES, verdict_of
from splitbrain.failures.evaluation import Policy, host_names
from splitbrain.failures.jobs import option_text
from splitbrain.failures.preparation import Check
from splitbrain.failures.searcher import SECONDS, Searcher
from splitbrain.failures.table import FailureTable, Finding
from splitbrain.loading.registry import Model, find
from splitbrain.search.request import SearchRequest
from splitbrain.table.native.cache import Compilation


@frozen
class Output:
    """The output options of `check`."""

    files: Sequence[str]
    json: bool
    inline_traces: bool
    verbose: bool


def check_deployment(
    options: Mapping[str, Any],
    request: SearchRequest,
    policy: Policy,
    output: Output,
    compilation: Compilation | None,
) -> int:
    """Print the failure table of the named files, and return the exit code."""
    with redirect_stdout(sys.stderr), StatusLine("filling the failure table") as status:
        model = find(options["model"])
        prepared, secrets = prepare_files(
            model, options["config"], options["nodes"], options["settings"]
        )
        with Searcher(request, request.workers, status.refresh, compilation) as searcher:
            on_error = partial(_show_early, status, secrets)
            judgement = secrets.mask(judge(prepared, searcher, policy, on_error))
        table = next(t for t in judgement.tables if str(t.verdict) == judgement.verdict)
        traced = [finding for finding in table.findings if finding.trace]
        error = next((f for f in traced if f.diagnostic.severity == "error"), None)
        shown = next(iter(traced), None) if output.files else error
        pictures = Pictures()
        data = {}
        if output.files or output.json:
            report = _representative(table, shown, request)
            hosts = host_names(table.check, [*map(str, report.system.ids)])
            controls = shown.controls if shown else None
            pictures = write_pictures(report, output.files, output.inline_traces, hosts, controls)
            data = _json(judgement, table, report, pictures) | {"hosts": hosts}
    code = pictures.exit_code(judgement.exit_code)
    if output.json:
        print_json(code, {"command": "check", **data})
        pictures.report()
    else:
        printer = TablePrinter(output.verbose)
        printer.title(judgement)
        printer.judgement(judgement)
        printer.limits(Audit([judgement]))
        printer.omitted([judgement])
        written = [path for paths in pictures.files.values() for path in paths]
        if error:
            command = secrets.redact(_rerun_command(options, table.check, error))
            is_drawn = shown is error and has_diagram(written)
            whole = output.verbose or (bool(output.files) and not is_drawn)
            if error.trace and (whole or not is_drawn):
                error = evolve(error, trace=error.compared(error.trace))
            printer.counterexample(error, command, whole, is_drawn)
        if written:
            printer.line(f"written: {', '.join(map(str, written))}", indent=0, wrap=False)
        pictures.report()
        printer.verdict(judgement)
    return code


def _show_early(status: StatusLine, secrets: Secrets, error: EarlyError) -> None:
    """Name a violated cell in the status line. The report states the finding and its fix."""
    error = secrets.mask(error)
    condition = f", if {' and '.join(error.conditions)}" if error.conditions else ""
    status.announce(f"found: {error.cell}{condition}: {error.location}")


def _rerun_command(options: Mapping[str, Any], table_check: Check, finding: Finding) -> str:
    """The command for the search of a finding. It reads the same files, if they can select it."""
    job = finding.cells[0].job
    files = options["config"]
    assert job is not None
    if not all(os.path.isfile(name) or os.path.isdir(name) for name in files):
        return job.command

    def plan(model: Model, parameters: Mapping[str, Any]) -> Plan:
        return evolve(job, model=model.name, parameters=tuple(parameters.items())).plan(
            SearchRequest()
        )

    with suppress(UsageError, ConfigurationError), redirect_stdout(sys.stderr):
        wanted = job.plan(SearchRequest()).values()
        cases = (case.plan.values() for case in selection_of(table_check, _bare_plan).cases)
        extra = min(({k: v for k, v in wanted.items() if c.get(k) != v} for c in cases), key=len)
        nodes = extra.pop("nodes", options["nodes"])
        given = [*options["settings"], *(f"{k}={option_text(v)}" for k, v in extra.items())]
        selected = select_search(find(options["model"]), files, nodes, given, plan)
        if any(case.plan.values() == wanted for case in selected.cases):
            words = ["splitbrain", "check", options["model"]]
            for flag, values in (("--config", files), ("--nodes", [nodes]), ("--set", given)):
                words += [word for value in values if value for word in (flag, str(value))]
            return shlex.join(words + shlex.split(evolve(job, parameters=()).command)[3:])
    # The search uses another model or a smaller cluster, so the command states every value.
    return job.command


def _representative(table: FailureTable, shown: Finding | None, request: SearchRequest) -> Report:
    """Repeat the one search whose details `--out` and `--json` give."""
    same = [cell for cell in table.cells if cell.verdict == str(table.verdict)]
    candidates = shown.cells if shown else same
    job = next((cell.job for cell in candidates if cell.job), None)
    if job is None:
        request = evolve(request, limits=evolve(request.limits, depth=0))
        return check(evolve(_bare_plan(table.check.model, {}), request=request))
    seconds = request.limits.seconds or SECONDS
    return check(job.plan(evolve(request, limits=evolve(request.limits, seconds=seconds))))


def _bare_plan(model: Model, parameters: Mapping[str, Any]) -> Plan:
    protocol = model.build(parameters)
    return Plan(model, protocol, environment_with(protocol, {}), ())


def _json(
    judgement: Judgement, table: FailureTable, report: Report, pictures: Pictures
) -> dict[str, Any]:
    """Return the keys of one search, the real cluster's settings, and the table."""
    selection = selection_of(table.check, _bare_plan)
    choices = table.check.spec.unspecified
    data = summary(report, selection, pictures)
    for result in (result for case in table.cases for result in case.results):
        data["coverage"] = {**dict.fromkeys(result.coverage, 0), **data["coverage"]}
    data["properties"] += _other_properties(table, data["properties"])
    cases = [
        {
            "values": {choice.knob: case.values[choice.knob] for choice in choices},
            "verdict": str(verdict_of(case.cells)),
            "complete": all(cell.verdict != "undetermined" for cell in case.cells),
            "distinct": sum(result.distinct for result in case.results),
            "shown_by": "; ".join(case.notes) or None,
        }
        for case in table.cases
    ]
    if not cases:
        plan = selection.plan
        data |= {"knobs": plan.parameters(), "scope": plan.scope(), "complete": True}
        data |= {"stopped": "", "stopped_by": None}
    data["limits"] = Audit([judgement]).limits
    return data | table_data(judgement) | {"open": unspecified(choices), "cases": cases}


def _other_properties(
    table: FailureTable, listed: Sequence[dict[str, Any]]
) -> list[dict[str, Any]]:
    """Return an entry, with its worst result, for each of the table's properties that is not listed."""
    entries = {entry["name"]: entry for entry in listed}
    parts = (part for case in table.cases for part in case.parts)
    for part in sorted(parts, key=lambda part: STATUSES.index(part.status)):
        if (result := part.result) and part.property_name not in entries:
            entries[part.property_name] = dict.fromkeys(("trap", "shortest", "trace", "itf")) | {
                "name": part.property_name,
                "kind": result.kind,
                "verdict": part.verdict,
                "reason": part.reason or result.reason,
                "trace_length": result.trace.length if result.trace else None,
                "suspected_at": [],
            }
    return list(entries.values())[len(listed) :]
