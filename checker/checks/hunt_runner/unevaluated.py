"""Describes the properties that random walks never evaluated."""

from collections.abc import Iterator

from splitbrain.search.monitor import Monitor
from splitbrain.spec.refinement import Refinement


def unevaluated(monitor: Monitor) -> Iterator[str]:
    """A note for each property whose situation no walk has reached."""
    for prop in monitor.properties:
        if prop.is_progress or prop.name in (*monitor.non_vacuous, *monitor.decided):
            continue
        if prop.kind == "recovery":
            yield f"{prop.name} was never evaluated: no recovery phase ran to its end with a quorum"
        elif isinstance(prop, Refinement) and prop.name not in monitor.moved:
            yield f"{prop.name} was never evaluated: no walk changed the mapped state"
        elif prop.may_be_silent:
            state = "a quiescent state" if prop.kind == "at_rest" else "a state"
            about = (
                f" with its precondition ({prop.about.sentence.rstrip('.')})" if prop.about else ""
            )
            remedy = "; if one should have, check the fields of the views" if prop.about else ""
            yield f"{prop.name} was never evaluated: no walk reached {state}{about}{remedy}"
