"""Properties of client reads."""

from collections.abc import Sequence

from splitbrain.properties.linearizability import (
    Read,
    Seen,
    Write,
    answer,
    begin,
    call,
    give_up,
    register,
)
from splitbrain.properties.views.reads import ReadView
from splitbrain.spec.properties import history, invariant, reachable

Views = Sequence[ReadView]


@history(begin(0), fields=["reads", "reading", "version"])
def reads_answered(seen: Seen, before: ReadView | None, after: ReadView) -> Seen:
    """The client history of a register whose value is its version.

    Versions are written in order, so observing one implies that all earlier ones were written.
    """
    if not seen.possible:
        return seen
    was = before or ReadView(id=after.id)
    answered = len(after.reads) > len(was.reads)
    if answered:
        if not was.reading:
            seen = call(seen, after.id, Read(), register)
        seen = answer(_written(seen, after.reads[-1]), after.id, after.reads[-1])
    elif was.reading and not after.reading:
        seen = give_up(seen, after.id)
    if after.reading and (answered or not was.reading):
        seen = call(seen, after.id, Read(), register)
    return _written(seen, after.version or 0)


def _written(seen: Seen, version: int) -> Seen:
    """Update the observed history after this version was acknowledged to a client."""
    latest = max((one.state for one in seen.possible), default=version)
    for written in range(latest + 1, version + 1):
        seen = answer(call(seen, None, Write(written), register), None, True)
    return seen


@reachable(over="process", fields=["reads"])
def a_read_is_answered(view: ReadView) -> bool:
    """Some read is answered."""
    return bool(view.reads)


@reachable(over="process", fields=["reads"])
def a_read_sees_a_write(view: ReadView) -> bool:
    """Some read returns a written value."""
    return max(view.reads, default=0) > 0


@invariant(about=a_read_sees_a_write, folds=[reads_answered], fields=[])
def linearizable_reads(views: Views, seen: Seen) -> bool | str:
    """A read returns nothing older than the last version committed before it was invoked. [Herlihy
    and Wing 1990; Ongaro, Consensus: Bridging Theory and Practice, 2014, section 6.4]"""
    if seen.broken is None:
        return True
    who, version, floor = seen.broken.process, seen.broken.result, min(seen.broken.right)
    return (
        f"{who} answers with version {version}, although {floor} was committed before the read"
        " began"
    )
