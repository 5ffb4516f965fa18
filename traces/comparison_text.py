"""The words for the comparison of a counterexample with a fix, for every format."""

from collections.abc import Iterator
from textwrap import shorten

from splitbrain.traces.trace import Comparison, Difference

#: The most characters that are shown of one outcome.
LONGEST = 260

_LEAD_INS = {
    "followed": "with the fix",
    "adopted": "with the fix, from this state",
    "view": "with the fix, in the view",
}


def heading(comparison: Comparison | None) -> list[str]:
    """The lines that say what the fix changes."""
    if comparison is None or not comparison.changes:
        return []
    return [*filter(None, (f"Compared with the fix: {comparison.changes}", comparison.variant))]


def fixed_text(difference: Difference) -> str:
    """The outcome with the fix, to stand beside the step."""
    if difference.kind == "later":
        return f"with the fix, later: {difference.event}: {_cut(difference.fixed)}"
    return f"{_LEAD_INS[difference.kind]}: {_cut(difference.fixed)}"


def both_outcomes(difference: Difference) -> str:
    """The outcome in the counterexample, and that with the fix."""
    if difference.kind == "later":
        return f"{fixed_text(difference)} — without it: {_cut(difference.actual)}"
    return f"{_cut(difference.actual)} — {fixed_text(difference)}"


def findings(comparison: Comparison | None, violated: str) -> Iterator[str]:
    """All that a comparison shows apart from the steps. violated: the name of the property."""
    if comparison is None:
        return
    if comparison.failure:
        yield f"The comparison with the fix has no result: {comparison.failure}"
        return
    for difference in comparison.differences:
        if difference.kind == "later":
            yield f"After step {difference.step} — {both_outcomes(difference)}"
    if comparison.start:
        actual, fixed = map(_cut, comparison.start)
        yield f"The initial states differ: {actual} — with the fix: {fixed}"
    if comparison.other_faults:
        yield "The fix has another fault model."
    if not comparison.differences:
        yield "No step of a node has another effect with the fix."
    events = "these events"
    if comparison.skipped:
        events = f"the events that it can take ({comparison.skipped} left out)"
    if comparison.violates is None:
        yield f"Not determined whether the fix violates {violated} after {events}."
    elif comparison.violates:
        yield f"The fix also violates {violated} after {events}."
    else:
        yield f"The fix avoids this violation on {events}. No other run was compared."


def _cut(text: str) -> str:
    return shorten(text, LONGEST, placeholder=" …")
