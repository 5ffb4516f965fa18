"""States with the same views are judged once, unless a property sees more of them."""

from typing import Any

import pytest
from attrs import frozen

from splitbrain import (
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    Send,
    history,
    invariant,
    timeout,
    upon,
)
from tests.support.table_samples import Question, assert_agreement
from tests.support.toys import N2, Note


@frozen
class Flag:
    id: Id
    raised: bool = False


@frozen
class Raising(Protocol[Flag]):
    """Each process raises its flag, and sends itself one of so many notes."""

    notes: int = 1

    def initial(self, id: Id) -> Flag:
        return Flag(id)

    @timeout(when=lambda s: not s.raised)
    def hoist(self, s: Flag) -> Outcomes:
        return tuple(Outcome(Flag(s.id, True), [Send(s.id, Note(n))]) for n in range(self.notes))

    @upon(Note)
    def note(self, s: Flag, msg: Note) -> Outcomes:
        return ()


@history(None)
def first(seen: Id | None, before: Flag | None, after: Flag) -> Id | None:
    """The first node that raised its flag."""
    return seen or (after.id if after.raised else None)


@invariant(folds=[first])
def in_order(views: Any, seen: Id | None) -> bool:
    """Where all flags are raised, n2 has not begun."""
    return seen != N2 or not all(view.raised for view in views)


@invariant()
def no_second_note(views: Any, messages: Any) -> bool:
    """Note 1 is never on its way."""
    return all(envelope.message != Note(1) for envelope in messages)


@invariant()
def somebody_is_there(views: Any) -> bool:
    """Sees views alone, so that these have a key."""
    return bool(views)


@pytest.mark.parametrize(
    ("model", "prop"), [(Raising(nodes=2), in_order), (Raising(nodes=1, notes=2), no_second_note)]
)
def test_the_second_of_two_states_with_the_same_views_may_violate(
    model: Raising, prop: Any
) -> None:
    found = assert_agreement(Question(model, Environment(), (prop, somebody_is_there)))
    assert found["runs"].keys() == {prop.name}
