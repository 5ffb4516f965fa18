"""The output of `audit`: a line for each cluster and then its details, or another format."""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Sequence
from importlib.metadata import version
from json import dumps

from attrs import evolve

from splitbrain.audit import digest
from splitbrain.audit.judgement import CAUSES, EXIT, NO_VERDICT, Audit, Judgement, Remedy
from splitbrain.audit.junit import to_junit
from splitbrain.audit.markdown import to_markdown
from splitbrain.audit.plain import to_plain
from splitbrain.audit.sarif import to_sarif
from splitbrain.cli.output import json_text
from splitbrain.cli.reports.table_report import (
    TablePrinter,
    common_reason,
    footnotes,
    is_uniform,
    size,
    stated_assumptions,
)
from splitbrain.configuration.diagnostics import Cause
from splitbrain.configuration.discovery.logs import BROKEN_CLUSTER
from splitbrain.failures.preparation import Prepared
from splitbrain.traces.wording.scope import counted

#: With more clusters than this, only the worst get details.
_MANY = 5
#: The number of clusters that get details in a long report.
_WORST = 3
#: How many unread files are printed in full, and how many of one cause are named.
_FEW = 3
#: Each format's file in `--out`, and its writer: (exit code, audit) -> text.
REPORTS: dict[str, tuple[str, Callable[[int, Audit], str]]] = {
    "json": (
        "audit.json",
        lambda code, audit: json_text(code, {"command": "audit", **to_plain(audit)}),
    ),
    "junit": ("audit.xml", lambda code, audit: to_junit(audit, code)),
    "sarif": (
        "audit.sarif",
        lambda _, audit: dumps(to_sarif(audit, version("splitbrain")), indent=2) + "\n",
    ),
    "markdown": ("audit.md", lambda _, audit: to_markdown(audit)),
}


def print_audit(audit: Audit, printer: TablePrinter) -> None:
    """Print the verdicts, worst first, then the details that a verdict's line does not have."""
    shown = [j for j in audit.clusters if printer.verbose or not _is_single(j)]
    brief: list[Judgement] = []
    if len(shown) > _MANY and not printer.verbose:
        shown.sort(key=lambda judgement: bool(judgement.accepted))
        shown, brief = _worst(shown)
    detailed = [j for j in shown if printer.verbose or not _fits_one_line(j)]
    _print_verdicts(audit.clusters, detailed, printer)
    if not audit.clusters:
        printer.line(f"no cluster was found in {counted(audit.files, 'files')}", indent=0)
    if not (audit.judgements or audit.skipped):
        printer.line((f"For an outage or a log, see {BROKEN_CLUSTER}.", "dim"), indent=0)
    printer = evolve(printer, quiet=not printer.verbose)
    for judgement in detailed:
        printer.console.print()
        printer.heading(judgement)
        printer.judgement(judgement)
    printer.console.print()
    printer.limits(audit, indent=0)
    if printer.quiet:
        _print_footnotes(audit.clusters, shown, printer)
        printer.omitted(audit.clusters, indent=0)
    if brief:
        hint = "for their details, name their files or use --verbose"
        printer.line((f"{counted(len(brief), 'more clusters')}; {hint}", "dim"), indent=0)
    _print_unread(audit, [j for j in brief if j.verdict == NO_VERDICT], printer)
    counts = {verdict: sum(j.verdict == verdict for j in audit.clusters) for verdict in EXIT}
    found = ", ".join(f"{number} {verdict}" for verdict, number in counts.items() if number)
    total = f"{counted(audit.files, 'files')}, {counted(len(audit.clusters), 'clusters')}"
    printer.line(f"{total}: {found}" if found else total, indent=0)


def print_list(clusters: Sequence[Prepared], audit: Audit, printer: TablePrinter) -> None:
    """Print the clusters with their deciding values, for `--list`."""
    for prepared, judgement in zip(clusters, audit.clusters, strict=True):
        printer.line(("  ".join(filter(None, _row(judgement))), "bold"), indent=0, wrap=False)
        for check in prepared.checks:
            if heading := check.spec.single or check.spec.subject:
                printer.line(heading)
            if not check.spec.single:
                printer.settings(check)
        printer.problems(judgement)
        for remark in judgement.remarks:
            printer.line(remark)
    _print_unread(audit, (), printer)
    printer.line(f"{counted(audit.files, 'files')}, {counted(len(clusters), 'clusters')}", indent=0)


def _print_verdicts(
    clusters: Sequence[Judgement], detailed: Sequence[Judgement], printer: TablePrinter
) -> None:
    """Print a row for each cluster. Many clusters with one cause are printed together.

    detailed: the clusters whose details follow, and state their cause.
    """
    detailed_ids = {id(judgement) for judgement in detailed}

    def remark_of(judgement: Judgement) -> str:
        if id(judgement) in detailed_ids:
            return digest.outline(judgement)
        return digest.cause(judgement)

    by_cause: dict[object, list[Judgement]] = defaultdict(list)
    for judgement in clusters:
        by_cause[_cause_key(judgement)].append(judgement)
    waiting: list[Judgement] = []
    for judgement in clusters:
        group = by_cause[_cause_key(judgement)]
        if printer.verbose or len(group) <= _FEW or not digest.cause(judgement):
            waiting.append(judgement)
        elif judgement is group[0]:
            _print_rows(waiting, printer, remark_of)
            waiting = []
            _print_group(group, printer)
    _print_rows(waiting, printer, remark_of)


def _cause_key(judgement: Judgement) -> object:
    """The texts of one cause may name each cluster's own files and hosts, so ids take their place."""
    cause = digest.cause(judgement)
    if judgement.verdict == "undetermined":
        guesses = frozenset(id for id, text in judgement.guesses if text in cause)
        if guesses:
            return _verdict(judgement), guesses
    return _verdict(judgement), cause


def _verdict(judgement: Judgement) -> str:
    if judgement.accepted_errors:
        return f"{judgement.verdict}, partly accepted"
    return f"{judgement.verdict}, accepted" if judgement.accepted else judgement.verdict


def _print_rows(
    judgements: Sequence[Judgement], printer: TablePrinter, remark_of: Callable[[Judgement], str]
) -> None:
    rows = zip(judgements, _distinct_rows(judgements, remark_of), strict=True)
    printer.grid([(_verdict(judgement), *row) for judgement, row in rows], indent=0, wrap=True)


def _print_group(group: Sequence[Judgement], printer: TablePrinter) -> None:
    """Print the rows and then their cause. Only clusters without an answer may be left out."""
    is_answered = group[0].verdict not in ("undetermined", NO_VERDICT)
    shown = group if is_answered or len(group) <= _MANY else group[:_FEW]
    _print_rows(shown, printer, remark_of=lambda _: "")
    if more := len(group) - len(shown):
        printer.line((f"and {more:,} more; --verbose lists them", "dim"))
    label = f"all {len(group):,} clusters"
    if len({*map(digest.cause, group)}) > 1:
        label += ", like the first"
    printer.line(f"{label}: {digest.cause(group[0])}")


def _worst(judgements: Sequence[Judgement]) -> tuple[list[Judgement], list[Judgement]]:
    """Return the first clusters that differ in their findings, and the others."""
    first: dict[object, Judgement] = {}
    for judgement in judgements:
        rules = frozenset(finding.diagnostic.rule for finding in judgement.findings)
        first.setdefault((judgement.system, judgement.verdict, rules), judgement)
    worst = [*first.values()][:_WORST]
    return worst, [j for j in judgements if not any(j is other for other in worst)]


def _fits_one_line(judgement: Judgement) -> bool:
    answers = judgement.answer not in ("", common_reason(judgement))
    return is_uniform(judgement) and not (judgement.findings or judgement.accepted or answers)


def _print_footnotes(
    clusters: Sequence[Judgement], shown: Sequence[Judgement], printer: TablePrinter
) -> None:
    """Print each line once, with its clusters unless it concerns all."""
    owners: dict[tuple[str, str], list[Judgement]] = defaultdict(list)
    for judgement in shown:
        for line in footnotes(judgement):
            owners[line].append(judgement)
        if judgement.remedy and _fits_one_line(judgement):
            owners["to resolve", str(judgement.remedy)].append(judgement)
    # These limits of a verdict are stated also for the clusters without details.
    for judgement in clusters:
        for text in stated_assumptions(judgement):
            owners["assumed", text].append(judgement)
    titles = Counter(judgement.title for judgement in clusters)
    for (label, text), own in sorted(owners.items(), key=lambda item: item[0][0]):
        names = [j.title if titles[j.title] == 1 else str(j.place) for j in own]
        more = f" and {len(names) - _FEW} more" if len(names) > _FEW else ""
        which = f" [{', '.join(names[:_FEW])}{more}]" if len(own) < len(clusters) else ""
        # A remedy may contain a command to copy.
        is_note = label != "to resolve"
        printer.line((f"{label}: {text}{which}", "dim" if is_note else ""), indent=0, wrap=is_note)


def _is_single(judgement: Judgement) -> bool:
    return judgement.verdict == "holds" and all(
        table.check.spec.single and not table.findings for table in judgement.tables
    )


def _row(judgement: Judgement, remark: str = "") -> tuple[str, ...]:
    name = judgement.cluster or "(no name)"
    if judgement.declared:
        remark = f"{remark}; uses declarations" if remark else "uses declarations"
    return (
        name if len(name) <= 40 else f"{name[:37]}...",
        f"{judgement.system} {judgement.version}".strip(),
        size(judgement),
        f"{judgement.place}  {remark}".rstrip(),
    )


def _distinct_rows(
    judgements: Sequence[Judgement], remark_of: Callable[[Judgement], str]
) -> Iterator[tuple[str, ...]]:
    """If clusters share the line of a finding, add the file that defines each."""
    rows = [_row(judgement, remark_of(judgement)) for judgement in judgements]
    counts = Counter(rows)
    for judgement, row in zip(judgements, rows, strict=True):
        own = judgement.files[0]
        shared = counts[row] > 1 and own != judgement.place.file
        yield (*row[:-1], f"{row[-1]}  (defined in {own})") if shared else row


def _print_unread(audit: Audit, rows: Sequence[Judgement], printer: TablePrinter) -> None:
    """rows: clusters without a verdict whose details were not printed."""
    files = [judgement for judgement in audit.judgements if not judgement.system]
    if printer.verbose or len(files) + len(rows) <= _FEW:
        for judgement in (*rows, *files):
            _print_problem(judgement, printer)
    else:
        _print_causes([*rows, *files], printer)
    omissions = audit.omissions(None) if printer.verbose else audit.omissions()
    for sentence in omissions:
        printer.line((sentence, "dim"), indent=0)
    _print_skipped(audit, printer)
    if audit.settings:
        printer.line((f"settings: {', '.join(audit.settings)}", "dim"), indent=0)


def _print_skipped(audit: Audit, printer: TablePrinter) -> None:
    """List the skipped files if verbose. Otherwise name a few for other checks, and count the rest."""
    if printer.verbose:
        for label, reasons in (("skipped", audit.skipped), ("no row", audit.without_row)):
            for reason in reasons:
                printer.line((f"{label}: {reason}", "dim"), indent=0)
        return
    hints = [problem for problem in audit.skipped if problem.cause is Cause.OTHER_CHECK][:_FEW]
    for hint in hints:
        printer.line(f"not audited: {hint}", indent=0, wrap=False)
    if files := {problem.location.file for problem in audit.skipped if problem not in hints}:
        count = counted(len(files), "unrelated files")
        printer.line((f"skipped {count}; --verbose lists them", "dim"), indent=0)


def _print_problem(judgement: Judgement, printer: TablePrinter) -> None:
    problem = judgement.diagnostics[0]
    remedy = judgement.remedy
    accepted = f" (accepted: {judgement.accepted})" if judgement.accepted else ""
    repeated = remedy and remedy.text == problem.fix and not accepted
    text = f"{problem.location}: {problem.message if repeated else problem.text}"
    printer.line((NO_VERDICT, "yellow"), f"  {text} [{problem.rule}]{accepted}", indent=0)
    printer.known_messages(judgement)
    if remedy and not accepted:
        printer.line(f"to resolve: {remedy}", wrap=False)


def _print_causes(judgements: Sequence[Judgement], printer: TablePrinter) -> None:
    """Print a line for each cause, and the remedy for its first file."""
    causes: dict[str, list[tuple[Judgement, Remedy]]] = defaultdict(list)
    for judgement in judgements:
        if judgement.remedy and not judgement.accepted:
            causes[judgement.remedy.cause].append((judgement, judgement.remedy))
    for cause, [(first, remedy), *others] in causes.items():
        if not others:
            _print_problem(first, printer)
            continue
        places = [str(judgement.place) for judgement, _ in causes[cause]]
        more = f" and {len(places) - _FEW} more" if len(places) > _FEW else ""
        where = f"{', '.join(places[:_FEW])}{more}"
        printer.line((NO_VERDICT, "yellow"), f"  {CAUSES[cause]}: {where}", indent=0)
        for judgement, _ in causes[cause]:
            printer.known_messages(judgement)
        patterns = _folders([pattern for _, own in causes[cause] for pattern in own.exclude])
        printer.line(f"to resolve: {Remedy(cause, remedy.text, patterns)}", wrap=False)
    accepted = sum(bool(judgement.accepted) for judgement in judgements)
    also = f", of which {accepted} accepted" if accepted else ""
    total = f"{counted(len(judgements), 'inputs')} without a verdict{also}"
    printer.line((f"{total}; --verbose gives the reason for each", "dim"), indent=0)


def _folders(patterns: Sequence[str]) -> tuple[str, ...]:
    """Shorten paths to their folders until there are few, or none can be shortened."""
    for depth in range(max((path.count("/") for path in patterns), default=0) + 1, 0, -1):
        parts = (pattern.split("/") for pattern in patterns)
        short = dict.fromkeys("/".join(p[:depth]) + ("/" if len(p) > depth else "") for p in parts)
        if len(short) <= _FEW:
            break
    return tuple(short)
