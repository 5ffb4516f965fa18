"""After a crash, a process keeps its durable fields, and the others get their initial values."""

from typing import Any

import pytest
from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes, Protocol, durable, timeout
from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan
from splitbrain.errors import ModelError, UnsoundError
from splitbrain.loading.registry import Model
from splitbrain.search.exhaustive import Explorer
from splitbrain.search.monitor import Monitor
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.semantics.system import System
from splitbrain.spec.properties import at_rest, invariant
from tests.support.table_samples import Question, assert_agreement
from tests.support.toys import N1, N2, after, explored, world


@frozen
class Node:
    id: Id
    #: Given by `initial`, and no default.
    name: int
    ticks: int = 0
    disk: int = durable(0)


@frozen
class Named(Protocol):
    """Each process has a name of its own; it counts to 1 in memory and on disk."""

    nodes: int = 2

    def initial(self, id: Id) -> Any:
        return Node(id, name=10 * id.number)

    @timeout(when=lambda s: not s.ticks)
    def tick(self, s: Node) -> Outcomes:
        return Outcome(evolve(s, ticks=1, disk=1))


@invariant()
def names_stay(views: Any) -> bool:
    """A process keeps its name."""
    return all(s.name == 10 * s.id.number for s in views)


@at_rest()
def nothing_rests(views: Any) -> bool:
    """Nothing comes to rest."""
    return False


FAULTS = {"crashes": 2, "restarts": 1}


@pytest.mark.ci
@pytest.mark.parametrize("storage", ["write-through", "write-back"])
def test_a_crash_resets_volatile_fields_to_their_initial_values(storage: Any) -> None:
    system = System(Named(), world(storage=storage, **FAULTS))
    state = after(system, "tick n2", "flush n2", "crash n2") if storage == "write-back" else after(
        system, "tick n2", "crash n2"
    )  # fmt: skip
    assert state.locals[1] == Node(N2, name=20, ticks=0, disk=1)
    _, monitor = explored(Named(), world(storage=storage, **FAULTS), (names_stay,))
    assert not monitor.decided
    assert_agreement(Question(Named(), world(storage=storage, **FAULTS), (names_stay,)))


def test_a_model_that_begins_in_the_middle_says_how_a_process_boots() -> None:
    @frozen
    class Running(Named):
        def boot(self, id: Id) -> Node:
            return Node(id, name=0)

    state = after(System(Running(), world(**FAULTS)), "crash n1")
    assert state.locals == (Node(N1, name=0), Node(N2, name=20))


@frozen
class Chosen(Named):
    """A process starts with any of two names."""

    def initial(self, id: Id) -> Any:
        return tuple(Node(id, name=name, disk=name) for name in (1, 2))


def test_the_initial_state_of_a_process_is_not_guessed() -> None:
    with pytest.raises(ModelError, match="n1 may start with different values of name, which a cr"):
        explored(Chosen(), world(crashes=1))
    assert explored(Chosen())[0].complete


@pytest.mark.parametrize("storage", ["write-through", "write-back"])
def test_the_table_engine_does_not_guess_it_either(storage: Any) -> None:
    asked = Question(Chosen(), world(crashes=1, storage=storage), (nothing_rests,))
    with pytest.raises(ModelError, match="n1 may start with different values of name"):
        asked.tables()


def test_choices_that_a_crash_does_not_lose_are_kept() -> None:
    @frozen
    class Kept(Chosen):
        def initial(self, id: Id) -> Any:
            return tuple(Node(id, name=7, disk=disk) for disk in (1, 2))

    locals_ = {s for state in explored_states(Kept()) for s in state.locals}
    assert {s.disk for s in locals_} == {1, 2} and {s.name for s in locals_} == {7}


def explored_states(protocol: Protocol) -> Any:
    from tests.support.toys import reached

    return reached(System(protocol, world(crashes=1)))


def test_symmetry_is_refused_where_processes_come_back_differently() -> None:
    @frozen
    class Alike(Named):
        def symmetric(self) -> tuple[tuple[Id, ...], ...]:
            return (self.processes(),)

        def initial(self, id: Id) -> Node:
            return Node(id, name=1)

        def boot(self, id: Id) -> Node:
            return Node(id, name=id.number)

    def searched(**faults: int) -> None:
        system = System(Alike(), world(**faults))
        monitor, symmetry = Monitor(system, []), Symmetry(system)
        Explorer(system, monitor, key=symmetry.key).explore()
        symmetry.verify(monitor)

    searched()
    with pytest.raises(UnsoundError, match="the boot state of n1 does not commute"):
        searched(crashes=1)


def test_a_boot_that_fails_is_reported_with_the_run_to_the_crash() -> None:
    @frozen
    class Failing(Named):
        def boot(self, id: Id) -> Node:
            raise LookupError("no disk")

    plan = Plan(Model("m", Failing), Failing(), world(crashes=1), (names_stay,))
    failure = check(plan).exploration.failure
    assert failure is not None and "no disk" in failure.what
    assert [str(action and action.name) for action, _ in failure.run] == ["None", "crash"]
