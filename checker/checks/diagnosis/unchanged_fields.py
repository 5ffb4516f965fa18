"""Names the fields that an `--invariant` reads, but that `field_watch.py` has never seen change."""

from collections.abc import Iterator

from splitbrain.checks.report import Report
from splitbrain.search.monitor import Verdict


def unchanged_fields(report: Report) -> dict[str, list[str]]:
    """The fields by the name of each invariant, unless it is violated or a violation left it open."""
    if report.exploration.failure:
        return {}
    tally = report.tally
    found = {}
    for result in report.results:
        fields = tally.read_fields.get(result.property.name, set()) - tally.changed_fields
        if fields and (result.verdict is Verdict.HOLDS or report.verdict is not Verdict.VIOLATED):
            found[result.property.name] = sorted(fields)
    return found


def unchanged_field_remarks(report: Report, scope: str = "this scope") -> Iterator[str]:
    """A line for each of those invariants, which claims no more than its search has seen."""
    for name, fields in unchanged_fields(report).items():
        where = scope
        if name not in report.tally.complete_systems or report.continues_a_run:
            where = f"the part of {scope} that was searched"
        yield f"read by {name}, but never changed in {where}: {', '.join(fields)}"
