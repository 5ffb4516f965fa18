"""`properties.reads`, on views that violate it and views that satisfy it."""

from typing import Any

from attrs import evolve

from splitbrain.properties import reads as promised
from splitbrain.properties.linearizability import Seen, begin
from splitbrain.properties.views.reads import ReadView
from splitbrain.spec.properties import Property
from splitbrain.spec.values import Id

N1, N2 = Id("n", 1), Id("n", 2)


def says(prop: Property, *args: object) -> bool | str:
    return prop.function(*args)


def told(*views: ReadView) -> Seen:
    """The history after one process has had these views in turn."""
    seen, before = begin(0), None
    for now in views:
        seen, before = promised.reads_answered.update(seen, before, now), now
    return seen


def latest(seen: Seen) -> int:
    """The latest version that some client was told of."""
    (version,) = {possible.state for possible in seen.possible}
    return version


def shown(id: Id, version: int, *reads: int, reading: bool = False) -> ReadView:
    return ReadView(id=id, version=version, reading=reading, reads=reads)


def test_the_latest_version_is_that_of_a_write_or_a_read() -> None:
    assert latest(told(shown(N1, 2))) == 2
    assert latest(told(shown(N1, 2), shown(N1, 0))) == 2
    assert latest(told(shown(N1, 0, 3))) == 3


def test_a_read_may_not_be_older_than_the_version_committed_at_its_start() -> None:
    asked = told(shown(N1, 0), shown(N1, 1), shown(N1, 1, reading=True))
    update: Any = promised.reads_answered.update
    waits = shown(N1, 1, reading=True)
    fine = update(asked, waits, shown(N1, 1, 1))
    assert latest(fine) == 1
    assert says(promised.linearizable_reads, (), fine) is True
    stale = update(asked, waits, shown(N1, 0, 0))
    broken = says(promised.linearizable_reads, (), stale)
    assert broken == "n1 answers with version 0, although 1 was committed before the read began"
    # A read may or may not see concurrent writes.
    later = update(asked, shown(N2, 1), shown(N2, 5))
    for version in range(1, 6):
        assert update(later, waits, shown(N1, 1, version)).broken is None
    assert update(later, waits, shown(N1, 1, 0)).broken
    assert update(asked, waits, evolve(waits, committed=frozenset({(1, "x")}))) == asked
    # A read that is given up leaves nothing behind.
    assert update(asked, waits, shown(N1, 1)) == told(shown(N1, 1))


def test_a_read_that_is_answered_at_once_is_asked_now() -> None:
    update: Any = promised.reads_answered.update
    seen = update(told(shown(N2, 2)), shown(N1, 1, 1), shown(N1, 1, 1, 1))
    assert (seen.broken.process, seen.broken.result, seen.broken.right) == (N1, 1, {2})
    assert update(seen, shown(N2, 0), shown(N2, 0, 0)) == seen


def test_reads_that_there_are_to_speak_of() -> None:
    assert says(promised.a_read_is_answered, (shown(N1, 1),)) is False
    assert says(promised.a_read_is_answered, (shown(N1, 0, 0),)) is True
    assert says(promised.a_read_sees_a_write, (shown(N1, 0, 0),)) is False
    assert says(promised.a_read_sees_a_write, (shown(N1, 0, 0, 1),)) is True
