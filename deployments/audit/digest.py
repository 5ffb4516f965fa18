"""Condenses a judgement for text, Markdown and HTML. Formats for programs have every finding."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

from attrs import evolve, frozen

from splitbrain.audit.judgement import NO_VERDICT, Judgement
from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.rules.assumptions import denial_reason, risks_data
from splitbrain.configuration.rules.releases import UNKNOWN_RELEASE
from splitbrain.failures.cells import name_cells, rows
from splitbrain.failures.table import Finding


def qualified_verdict(judgement: Judgement) -> str:
    """Return the verdict with its `qualification`."""
    separator = "; " if judgement.verdict == "holds" else ": "
    return separator.join(filter(None, (judgement.verdict, qualification(judgement))))


def qualification(judgement: Judgement) -> str:
    """Return what must stand beside the verdict in a report that has the cluster's details.

    "Holds" always has its caveats. Another verdict has its cause only if no detail states it.
    """
    text = cause(judgement)
    if judgement.verdict != "holds" and any(text in detail for detail in _details(judgement)):
        return ""
    return text


def outline(judgement: Judgement) -> str:
    """Return the remark in a list of clusters, for a cluster whose details follow the list.

    It names the cells, as in "data loss (partition)", and leaves the finding to the details.
    """
    if text := qualification(judgement):
        return text
    if judgement.health.state:
        return judgement.health.state
    if judgement.health.doubts:
        return judgement.health.doubts[0].rule
    cells = [cell for table in judgement.tables for cell in table.cells]
    if judgement.verdict == "violated":
        return name_cells(cell for cell in cells if cell.status == "error")
    if scenarios := rows(cell for cell in cells if cell.status == "undetermined"):
        return f"in {', '.join(scenarios)}"
    if judgement.verdict == NO_VERDICT and judgement.diagnostics:
        return judgement.diagnostics[0].rule
    return ""


def cause(judgement: Judgement) -> str:
    """Return the main reason for a verdict or, if it is "holds", all that qualifies it."""
    if judgement.verdict == "holds":
        return "; ".join(filter(None, _caveats(judgement)))
    return next(_causes(judgement), _first_sentence(judgement.answer))


def _details(judgement: Judgement) -> Iterator[str]:
    """Yield the texts that the details of a cluster have in every format."""
    for table in judgement.tables:
        yield table.answer
        yield from (cell.reason for cell in table.cells)
        yield from (finding.diagnostic.text for finding in table.findings)
    # The text report may only count the later problems.
    yield from (problem.text for problem in judgement.diagnostics[:1])


def _caveats(judgement: Judgement) -> Iterator[str]:
    if counts := dict.fromkeys(loss.message.partition(": ")[0] for loss in judgement.health.losses):
        yield f"members are down or behind: {', '.join(counts)}"
    if judgement.tables and all(table.check.spec.single for table in judgement.tables):
        yield "single node: no failover"
    warnings = [d for table in judgement.tables for d in table.check.spec.diagnostics]
    known = [warning for warning in warnings if warning.rule != UNKNOWN_RELEASE]
    if len(known) < len(warnings):
        yield "newer than the known releases"
    if rules := dict.fromkeys(warning.rule for warning in known if risks_data(warning)):
        yield f"data can be lost: {', '.join(rules)}"
    yield judgement.headline.partition("; ")[2]


def _causes(judgement: Judgement) -> Iterator[str]:
    """Yield the present damage first, then the findings and the cells that decide the verdict."""
    yield from (doubt.message for doubt in judgement.health.doubts)
    for table in judgement.tables:
        if str(table.verdict) != judgement.verdict:
            continue
        reasons = [cell.reason for cell in table.cells if cell.status == "undetermined"]
        findings = [finding.diagnostic for finding in table.findings]
        if judgement.verdict == "violated":
            deciding = [d for d in findings if d.severity == "error"]
        else:
            deciding = [d for d in findings if denial_reason(d) in reasons]
        yield from (_first_sentence(diagnostic.message) for diagnostic in deciding)
        yield from reasons
        yield table.answer


def _first_sentence(text: str) -> str:
    return text.partition(". ")[0]


@frozen
class Group:
    """Findings that share a rule, a severity and procedures."""

    #: The index of the first.
    position: int
    findings: list[Finding]

    @property
    def first(self) -> Finding:
        """The finding that stands for all."""
        return self.findings[0]

    def statements(self) -> Iterator[tuple[str, Diagnostic]]:
        """Yield each distinct text with its locations. A common fix comes only with the last."""
        by_text = defaultdict(list)
        for finding in self.findings:
            by_text[finding.diagnostic.text].append(finding.diagnostic)
        has_one_fix = len({finding.diagnostic.fix for finding in self.findings}) == 1
        for number, same in enumerate(by_text.values(), 1):
            fix = "" if has_one_fix and number < len(by_text) else same[0].fix
            yield _locations(d.location for d in same), evolve(same[0], fix=fix)


def grouped(findings: Sequence[Finding]) -> list[Group]:
    """Merge the findings that repeat for each node. One with a counterexample stays apart."""
    groups: dict[object, Group] = {}
    for position, finding in enumerate(findings):
        kind = finding.diagnostic.rule, finding.diagnostic.severity, *finding.instructions
        key = position if finding.cells or finding.trace else kind
        groups.setdefault(key, Group(position, [])).findings.append(finding)
    return [*groups.values()]


def _locations(places: Iterable[Place]) -> str:
    """Name each file once, as in "a.yml:2,7, b.yml:2"."""
    lines = defaultdict(set)
    for place in places:
        lines[place.file].add(place.line)
    return ", ".join(f"{file}:{','.join(map(str, sorted(own)))}" for file, own in lines.items())
