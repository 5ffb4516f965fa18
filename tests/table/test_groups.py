"""Properties that read the world or the messages are evaluated once for each distinct input."""

from collections import Counter
from typing import Any

import pytest
from attrs import frozen

from splitbrain import (
    Budget,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    history,
    invariant,
    recoverable,
    timeout,
)
from splitbrain.table.encoding.packing import WIDEST, RowLayout
from splitbrain.table.tabulate import groups
from tests.support.table_samples import Question, assert_agreement
from tests.support.toys import N2

LAST_TICK = 6
PARTITION = Environment(budget=Budget(partitions=1))


@frozen
class Timer:
    id: Id
    ticks: int = 0


@frozen
class Alarm:
    id: Id
    rings: bool


@frozen
class Alarms(Protocol[Timer]):
    """All local states of a process but the last have the same view."""

    nodes: int = 2

    def initial(self, id: Id) -> Timer:
        return Timer(id)

    @timeout(when=lambda s: s.ticks < LAST_TICK)
    def tick(self, s: Timer) -> Outcomes:
        return Outcome(Timer(s.id, s.ticks + 1))

    def view(self, s: Timer) -> Alarm:
        return Alarm(s.id, s.ticks == LAST_TICK)


def all_ring(views: Any) -> bool:
    return all(view.rings for view in views)


@history(None)
def first_to_ring(seen: Id | None, before: Alarm | None, after: Alarm) -> Id | None:
    """The first process whose alarm rang."""
    return seen or (after.id if after.rings else None)


@invariant()
def quiet_during_a_partition(views: Any, world: Any) -> bool:
    """During a partition, some alarm is silent."""
    return not (world.cut and all_ring(views))


@invariant(folds=[first_to_ring])
def ring_in_order(views: Any, first: Id | None, world: Any) -> bool:
    """If all alarms ring, that of n2 was not the first."""
    return first != N2 or not all_ring(views)


@pytest.fixture(autouse=True)
def no_samples(monkeypatch):
    """The monitor memoises sampled calls itself, which would hide the tables under test."""
    monkeypatch.setattr(groups, "is_sample", lambda number: False)


@pytest.mark.parametrize("memo_entries", [1, groups.MEMO_ENTRIES])
def test_equal_views_with_another_fault_state_or_history_may_violate(memo_entries, monkeypatch):
    monkeypatch.setattr(groups, "MEMO_ENTRIES", memo_entries)
    for prop in (quiet_during_a_partition, ring_in_order):
        found = assert_agreement(Question(Alarms(), PARTITION, (prop,)))
        assert found["runs"].keys() == {prop.name}


def test_states_with_equal_views_and_faults_share_one_call():
    calls = Counter()

    @invariant()
    def counted(views: Any, world: Any) -> bool:
        """Always holds."""
        calls[views, world] += 1
        return True

    Question(Alarms(), PARTITION, (counted,)).tables()
    # There are four pairs of views, each with and without the partition.
    assert list(calls.values()) == [1] * 8


def test_a_memoised_input_is_still_sampled_for_confirmation(monkeypatch):
    # The last state but one has the same views as earlier states.
    states = (LAST_TICK + 1) ** 2
    monkeypatch.setattr(groups, "is_sample", lambda number: number == states - 1)
    _, monitor = Question(Alarms(), Environment(), (quiet_during_a_partition,)).tables()
    assert len(monitor.values[quiet_during_a_partition]) == 1


def test_results_survive_a_change_of_the_row_layout(monkeypatch):
    def grown(layout: RowLayout, counts: list[int]) -> RowLayout:
        """Fields overflow often, and finally take more than one word."""
        widths = [(count - 1).bit_length() for count in counts]
        return RowLayout([WIDEST if width > 2 else width for width in widths])

    monkeypatch.setattr(RowLayout, "grown", grown)
    monkeypatch.setattr(groups, "SPAN", 100)
    calls = []

    @recoverable()
    def all_can_ring(views: Any, messages: Any) -> bool:
        """All alarms can ring."""
        calls.append(views)
        return all_ring(views)

    question = Question(Alarms(nodes=3), Environment(), (all_can_ring,))
    exploration, _ = question.tables()
    assert len(calls) == exploration.counts.distinct
    assert assert_agreement(question)["verdicts"] == {"all_can_ring": "holds"}
