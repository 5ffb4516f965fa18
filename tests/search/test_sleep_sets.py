"""Steps that sleep change nothing: not a state, its number, a count, a verdict or a counterexample."""

from typing import Any

import pytest
from hypothesis import strategies as st

from splitbrain import Budget, Environment
from splitbrain.search.api import Limits
from splitbrain.search.exhaustive import Explorer
from splitbrain.search.monitor import Monitor
from splitbrain.search.reductions.sleep_sets import may_sleep
from splitbrain.search.request import Until
from splitbrain.table.encoding.capacities import NORMAL, TINY, Capacities
from splitbrain.table.explorer import TableExplorer
from splitbrain.table.search.bfs import TableBreadthFirst
from tests.search.sleeping import SleepingExplorer
from tests.support.strategies import UNTIL, drawn, drawn_from
from tests.support.table_samples import (
    Drawn,
    DrawnShared,
    Question,
    not_all_at_two,
    quiet_at_zero,
    somebody_is_at_two,
    told,
)
from tests.tiers.markers import iterations

#: Neither has a history, nor speaks of steps: with such a property nothing sleeps.
PROPERTIES = (somebody_is_at_two, not_all_at_two, quiet_at_zero)

#: Worlds in which steps may sleep, some with faults that end their sleep.
WORLDS = st.builds(
    Environment,
    network=st.sampled_from(("bag", "set", "fifo")),
    detector=st.sampled_from(("none", "perfect")),
    budget=st.sampled_from((Budget(), Budget(requests=1), Budget(partitions=1), Budget(pauses=1))),
)

MANY = pytest.mark.parametrize("many", iterations(50, soak=500))


class Recorder(Monitor):
    """A monitor that notes the states in the order in which they are met."""

    def __init__(self, *args: Any) -> None:
        super().__init__(*args)
        self.met: list[Any] = []

    def on_state(self, state: Any) -> list[str]:
        self.met.append(state)
        return super().on_state(state)


def answer(question: Question, *, sleep_sets: bool) -> tuple[dict[str, Any], list[Any], int]:
    """All that the reference explorer says, the states by number, and how many steps slept."""
    system, monitor, _ = question.begin()
    monitor = Recorder(system, monitor.properties, system.folds)
    search = SleepingExplorer if sleep_sets else Explorer
    explorer = search(system, monitor, question.request, label=lambda action: action.name)
    answered = told((explorer.explore(), monitor))
    return answered, monitor.met, explorer.slept if sleep_sets else 0


def slept_in_tables(question: Question, monkeypatch: pytest.MonkeyPatch) -> int:
    """How many steps slept in a search of the table engine."""
    slept, commit = 0, TableBreadthFirst._commit

    def counting(self: Any, parts: Any, cut: Any) -> None:
        nonlocal slept
        commit(self, parts, cut)
        slept += sum(sum(part.worker.slept.flat) for part in parts)

    monkeypatch.setattr(TableBreadthFirst, "_commit", counting)
    system, monitor, _ = question.begin()
    TableExplorer(system, monitor, question.request, capacities=question.capacities).explore()
    return slept


def compare_in_reference(protocol: Any, world: Environment, until: Until) -> None:
    question = Question(protocol, world, PROPERTIES, limits=Limits(states=200), until=until)
    assert answer(question, sleep_sets=True)[:2] == answer(question, sleep_sets=False)[:2]


@pytest.mark.release
@MANY
def test_the_reference_explorer_finds_the_same(many: int) -> None:
    drawn_from(many, compare_in_reference, drawn(), WORLDS, UNTIL)


def compare_engines(
    protocol: Any, world: Environment, until: Until, workers: int, capacities: Capacities
) -> None:
    question = Question(
        protocol, world, PROPERTIES, limits=Limits(states=200), until=until, workers=workers,
        capacities=capacities,
    )  # fmt: skip
    with pytest.MonkeyPatch.context() as monkeypatch:
        slept = slept_in_tables(question, monkeypatch)
    assert slept == answer(question, sleep_sets=True)[2]


@pytest.mark.release
@MANY
def test_the_same_steps_sleep_in_both_engines(many: int) -> None:
    capacities = st.sampled_from((NORMAL, TINY))
    drawn_from(many, compare_engines, drawn(), WORLDS, UNTIL, st.integers(1, 2), capacities)


@pytest.mark.parametrize(("kind", "sleeps"), [(Drawn, True), (DrawnShared, False)])
def test_no_step_sleeps_if_components_are_shared(kind, sleeps):
    question = Question(kind(nodes=2, seed=250, fuel=1), Environment(), PROPERTIES)
    system, monitor, _ = question.begin()
    assert may_sleep(system, monitor.properties, question.request) == sleeps
