"""The output of `audit`: a line for each cluster and then its details, or another format."""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from importlib.metadata import version
from json import dumps

from splitbrain.audit.checking import describe
from splitbrain.audit.judgement import EXIT, Audit, Judgement
from splitbrain.audit.junit import to_junit
from splitbrain.audit.markdown import to_markdown
from splitbrain.audit.plain import to_plain
from splitbrain.audit.sarif import to_sarif
from splitbrain.cli.output import counted, json_text
from splitbrain.cli.table_report import TablePrinter
from splitbrain.failures.preparation import Prepared

#: Each format's file in `--out`, and its writer: (exit code, audit) -> text.
REPORTS: dict[str, tuple[str, Callable[[int, Audit], str]]] = {
    "json": (
        "audit.json",
        lambda code, audit: json_text(code, {"command": "audit", **to_plain(audit)}),
    ),
    "junit": ("audit.xml", lambda _, audit: to_junit(audit)),
    "sarif": (
        "audit.sarif",
        lambda _, audit: dumps(to_sarif(audit, version("splitbrain")), indent=2) + "\n",
    ),
    "markdown": ("audit.md", lambda _, audit: to_markdown(audit)),
}


def print_audit(audit: Audit, printer: TablePrinter) -> None:
    """Print the verdicts, worst first, then the details. A sound single node has none."""
    verdicts = [f"{j.verdict}, accepted" if j.accepted else j.verdict for j in audit.clusters]
    rows = _distinct_rows(audit.clusters)
    printer.grid([(verdict, *row) for verdict, row in zip(verdicts, rows, strict=True)], indent=0)
    if not audit.clusters:
        printer.line(f"no cluster was found in {counted(audit.files, 'file')}", indent=0)
    for judgement in audit.clusters:
        if printer.verbose or not _is_single(judgement):
            printer.console.print()
            printer.judgement(judgement)
    printer.console.print()
    _print_unread(audit, printer)
    counts = {verdict: sum(j.verdict == verdict for j in audit.clusters) for verdict in EXIT}
    found = ", ".join(f"{number} {verdict}" for verdict, number in counts.items() if number)
    total = f"{counted(audit.files, 'file')}, {counted(len(audit.clusters), 'cluster')}"
    printer.line(f"{total}: {found}" if found else total, indent=0)


def print_list(clusters: Sequence[Prepared], audit: Audit, printer: TablePrinter) -> None:
    """Print the clusters with their deciding values, for `--list`."""
    for prepared in clusters:
        judgement = describe(prepared)
        printer.line(("  ".join(filter(None, _row(judgement))), "bold"), indent=0, wrap=False)
        for check in prepared.checks:
            if heading := check.spec.single or check.spec.subject:
                printer.line(heading)
            if not check.spec.single:
                printer.settings(check)
        for diagnostic in judgement.diagnostics:
            printer.diagnostic(diagnostic)
    _print_unread(audit, printer)
    printer.line(f"{counted(audit.files, 'file')}, {counted(len(clusters), 'cluster')}", indent=0)


def _is_single(judgement: Judgement) -> bool:
    return judgement.verdict == "holds" and all(
        table.check.spec.single and not table.findings for table in judgement.tables
    )


def _row(judgement: Judgement) -> tuple[str, ...]:
    name, nodes = judgement.cluster or "(no name)", judgement.nodes
    remark = judgement.headline.partition("; ")[2] if judgement.verdict == "holds" else ""
    remark = "single node: no failover" if _is_single(judgement) else remark
    return (
        name if len(name) <= 40 else f"{name[:37]}...",
        f"{judgement.system} {judgement.version}".strip(),
        f"{nodes} node{'' if nodes == '1' else 's'}" if nodes else "",
        f"{judgement.place}  {remark}".rstrip(),
    )


def _distinct_rows(judgements: Sequence[Judgement]) -> Iterator[tuple[str, ...]]:
    """If clusters share the line of a finding, add the file that defines each."""
    rows = [*map(_row, judgements)]
    counts = Counter(rows)
    for judgement, row in zip(judgements, rows, strict=True):
        own = judgement.files[0]
        shared = counts[row] > 1 and own != judgement.place.file
        yield (*row[:-1], f"{row[-1]}  (defined in {own})") if shared else row


def _print_unread(audit: Audit, printer: TablePrinter) -> None:
    for judgement in (j for j in audit.judgements if not j.system):
        problem = judgement.diagnostics[0]
        accepted = f" (accepted: {judgement.accepted})" if judgement.accepted else ""
        printer.line(("no verdict", "yellow"), f"  {problem} [{problem.rule}]{accepted}", indent=0)
    for sentence in audit.omissions(None) if printer.verbose else audit.omissions():
        printer.line((sentence, "dim"), indent=0)
    for problem in audit.skipped if printer.verbose else ():
        printer.line((f"skipped: {problem}", "dim"), indent=0)
    if audit.skipped and not printer.verbose:
        files = counted(len({problem.location.file for problem in audit.skipped}), "unrelated file")
        printer.line((f"skipped {files}; --verbose lists them", "dim"), indent=0)
