"""A search may stop at any moment: its counts are then correct, and it is reported as incomplete."""

from typing import Any

import pytest
from attrs import evolve, frozen

from splitbrain import Environment, Id, Outcome, Protocol, timeout
from splitbrain.search.monitor import Monitor
from splitbrain.search.request import SearchRequest
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Watchdog
from splitbrain.spec.properties import invariant, step
from splitbrain.table.explorer import TableExplorer
from splitbrain.table.search import expansion


@frozen
class Count:
    id: Id
    count: int = 0


@frozen
class Counters(Protocol):
    """Each process counts to 4."""

    def initial(self, id: Id) -> Count:
        return Count(id)

    @timeout(when=lambda s: s.count < 4)
    def count(self, s: Count) -> Outcome:
        return Outcome(evolve(s, count=s.count + 1))


class Impatient(Watchdog):
    """Says that time is over once it was asked so many times."""

    def __init__(self, patience: int) -> None:
        super().__init__()
        self.patience = patience

    def stop_reason(self) -> StopReason | None:
        self.patience -= 1
        return StopReason("time", 1.0) if self.patience < 0 else None


@invariant()
def small(views: Any) -> bool:
    """Nobody counts beyond 4."""
    return all(view.count <= 4 for view in views)


@step()
def anything_goes(before: Any, after: Any) -> bool:
    """Every step is allowed."""
    return True


def counts_by_expansions() -> list[tuple[int, int, int]]:
    """Distinct states, transitions and states that wait, once so many states have been expanded."""
    system = System(Counters(nodes=2), Environment())
    states, transitions = list(system.initial_states()), 0
    met = set(states)
    counts = [(len(states), 0, len(states) - 1)]
    for done, state in enumerate(states, 1):
        for _, after in system.successors(state):
            transitions += 1
            if after not in met:
                met.add(after)
                states.append(after)
        counts.append((len(states), transitions, max(len(states) - done - 1, 0)))
    return counts


@pytest.mark.release
@pytest.mark.parametrize("workers", [pytest.param(1, marks=pytest.mark.ci), 2])
def test_wherever_a_search_stops_it_has_expanded_whole_states(
    workers: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(expansion, "LEAST", 2)
    possible, patience = counts_by_expansions(), 0
    while True:
        system = System(Counters(nodes=2), Environment())
        monitor = Monitor(system, (small, anything_goes))
        request = SearchRequest(workers=workers, until="decided")
        explorer = TableExplorer(system, monitor, request, watchdog=Impatient(patience))
        exploration = explorer.explore()
        counts = exploration.counts
        met = (counts.distinct, counts.transitions, counts.frontier)
        if exploration.complete:
            break
        assert exploration.stopped == StopReason("time", 1.0)
        assert met in possible, (patience, met)
        patience += 1
    assert met == possible[-1] and patience > 50
