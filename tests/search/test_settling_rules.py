"""The rules that judge an `@at_rest` property in unsettled states, on graphs built by hand."""

from types import SimpleNamespace
from typing import NamedTuple

import pytest
from attrs import frozen

from splitbrain.search.livelock import Unsought
from splitbrain.search.monitor import Monitor, Verdict
from splitbrain.search.progress import settling
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.watchdog import Stopped
from splitbrain.spec.properties import Property

HOLDS, VACUOUS, UNDETERMINED, VIOLATED = Verdict
RESTING = Property("resting", "at_rest", bool, "", "")


class Faults(NamedTuple):
    is_transient: bool = False
    blocked: bool = False


NO_FAULTS = Faults()


@frozen(eq=False)
class State:
    """A state with the numbers of its successors, and all that the analysis can ask about it."""

    following: tuple[int, ...] = ()
    is_true: bool = True
    is_held: bool = False
    #: Whether some run beyond the bounds makes the property true, and whether it stays true.
    reaches: bool = False
    settles: bool = False
    bounds: tuple[str, ...] = ("tick",)
    world: Faults = NO_FAULTS

    @property
    def locals(self):
        return (self,)


class Graph:
    """A system with the given states."""

    def __init__(self, states, spread=None):
        self.states = states
        self.spread = spread

    def fault_free_steps(self, state, restarts=False):
        return [("step", self.states[at]) for at in state.following]

    def last_copies(self, state):
        return []

    def is_within(self, state):
        return True

    def is_blocked_by_limit(self, state):
        return state.is_held

    def undisturbed(self, state):
        return not state.world.blocked

    def unsettled(self, look=lambda: None):
        states = self.states
        return settling.find_unsettled(
            self, states, states.index, lambda at: ((None, states[at]),), look
        )


class GraphMonitor(Monitor):
    def value(self, prop, state):
        return state.is_true


@pytest.fixture(autouse=True)
def declared_runs_beyond_bounds(monkeypatch):
    beyond = SimpleNamespace(
        reaches=lambda state: state.reaches,
        settles=lambda state: state.settles,
        bounds=lambda state: state.bounds,
    )
    monkeypatch.setattr(settling, "BeyondBounds", lambda goal: beyond)


def monitor_of(prop=RESTING):
    monitor = GraphMonitor(None, [prop])
    monitor.non_vacuous.add(prop.name)
    return monitor


def judge(*states, monitor=None, spread=None):
    """Analyse a graph, and return what the analysis has recorded."""
    monitor = monitor or monitor_of()
    graph = Graph(states, spread)
    livelock = settling.judge_unsettled(graph, monitor, graph.unsettled())
    found = monitor.recoveries.get(RESTING.name)
    return SimpleNamespace(
        verdict=monitor.verdict(monitor.properties[0], complete=True),
        is_judged=RESTING.name in monitor.judged,
        stopped=found.stopped.kind if found and found.stopped else None,
        found=found,
        livelock=livelock,
    )


def held_and_false(**fields):
    return State(is_true=False, is_held=True, **fields)


def test_a_state_is_unsettled_unless_it_leads_to_a_quiescent_or_transient_state():
    paused = State((3,), world=Faults(is_transient=True))
    states = State((1,)), State(), State((2,)), paused, State(is_held=True)
    unsettled = Graph(states).unsettled()
    assert ({*unsettled.numbers}, {*unsettled.held}) == ({2, 4}, {4})


def test_a_state_is_lost_if_no_run_beyond_the_bounds_reaches_the_goal():
    unsettled = Graph([held_and_false(reaches=True), held_and_false()]).unsettled()
    assert [*unsettled.lost(None, [0, 1])] == [1]


@pytest.mark.parametrize(("is_true", "needs_runs"), [(True, False), (False, True)])
def test_a_property_that_becomes_true_for_good_is_judged(is_true, needs_runs):
    monitor = monitor_of()
    outcome = judge(State((1,), is_true=is_true), State((1,)), monitor=monitor)
    assert (outcome.verdict, outcome.is_judged) == (HOLDS, True)
    assert monitor.holds_by_runs_beyond_limits == needs_runs


def test_a_property_that_stays_false_in_a_cycle_is_violated():
    outcome = judge(State((0,), is_true=False))
    assert (outcome.verdict, outcome.is_judged) == (VIOLATED, False)


def test_a_property_that_fails_again_and_again_is_undetermined():
    cut_off = Faults(blocked=True)
    outcome = judge(State((1,), is_true=False, world=cut_off), State((0,), world=cut_off))
    assert (outcome.verdict, outcome.stopped) == (UNDETERMINED, "recurring")
    assert outcome.livelock.states == 2


def test_a_property_is_not_required_during_a_partition_if_it_waits_for_healing():
    monitor = monitor_of(Property("resting", "at_rest", bool, "", "", healed=True))
    outcome = judge(State((0,), is_true=False, world=Faults(blocked=True)), monitor=monitor)
    assert (outcome.verdict, outcome.is_judged) == (HOLDS, True)


def test_a_property_without_a_quiescent_state_stays_vacuous():
    monitor = GraphMonitor(None, [RESTING])
    outcome = judge(State((1,), is_true=False), State((0,)), monitor=monitor)
    assert (outcome.verdict, outcome.is_judged) == (VACUOUS, False)


def test_only_undecided_properties_at_rest_are_analysed():
    decided = monitor_of()
    decided.decide(RESTING)
    invariant = monitor_of(Property("resting", "invariant", bool, "", ""))
    for monitor in (decided, invariant):
        assert judge(State((0,), is_true=False), monitor=monitor).found is None


@pytest.mark.parametrize(
    ("reaches", "settles", "verdict"),
    [(True, True, HOLDS), (True, False, UNDETERMINED), (False, False, UNDETERMINED)],
)
def test_a_false_state_at_a_bound_needs_a_run_that_settles_beyond_it(reaches, settles, verdict):
    outcome = judge(held_and_false(reaches=reaches, settles=settles))
    assert (outcome.verdict, outcome.is_judged) == (verdict, verdict is HOLDS)


def test_each_false_state_at_a_bound_needs_a_witness_even_outside_the_sample(monkeypatch):
    monkeypatch.setattr(settling, "MAX_SAMPLED_FAILURES", 0)
    lost = held_and_false()
    outcome = judge(lost, held_and_false(reaches=True, settles=True))
    assert (outcome.verdict, outcome.found.suspect) == (UNDETERMINED, ((None, lost),))


@pytest.mark.parametrize(("settles", "verdict"), [(True, HOLDS), (False, UNDETERMINED)])
def test_a_cycle_with_a_false_state_needs_a_witness_at_its_bound(settles, verdict):
    failing = State((1,), is_true=False, settles=True)
    assert judge(failing, State((0,), is_held=True, settles=settles)).verdict is verdict


def test_without_runs_beyond_the_bounds_only_a_state_that_stays_false_prevents_holds():
    monitor = monitor_of()
    monitor.seeks_suspects = False
    assert judge(State((1,), is_true=False), State((1,)), monitor=monitor).verdict is HOLDS
    outcome = judge(held_and_false(reaches=True, settles=True), monitor=monitor)
    assert (outcome.verdict, outcome.stopped) == (UNDETERMINED, "held")


@pytest.mark.parametrize(
    ("bounds", "spread", "stopped"),
    [(("tick",), None, None), ((), None, "bounds"), (("tick",), 1, "bounds")],
)
def test_a_suspect_is_shown_only_if_a_replay_can_confirm_its_bound(bounds, spread, stopped):
    outcome = judge(held_and_false(bounds=bounds), spread=spread)
    assert (outcome.verdict, outcome.stopped) == (UNDETERMINED, stopped)
    assert bool(outcome.found.suspect) == (stopped is None)


def test_a_trap_whose_epochs_keep_growing_is_undetermined(monkeypatch):
    monkeypatch.setattr(settling, "can_close", lambda system, state: False)
    outcome = judge(State((0,), is_true=False))
    assert (outcome.verdict, outcome.stopped) == (UNDETERMINED, "epochs")
    assert outcome.livelock == Unsought(StopReason("epochs"))


@pytest.mark.parametrize(
    ("state", "is_livelock"),
    [
        (State((0,)), True),
        (State((0,), world=Faults(blocked=True)), False),
        (State((0,), is_held=True), False),
    ],
)
def test_a_cycle_is_a_livelock_only_without_a_partition_or_a_bound(state, is_livelock):
    assert (judge(state).livelock is not None) == is_livelock


@pytest.mark.parametrize(
    ("error", "kind"), [(Stopped(StopReason("time", 1)), "time"), (MemoryError(), "memory")]
)
def test_an_analysis_that_reaches_a_resource_limit_judges_nothing(error, kind):
    def look():
        raise error

    graph = Graph([held_and_false(reaches=True, settles=True)])
    monitor = monitor_of()
    livelock = settling.judge_unsettled(graph, monitor, graph.unsettled()._replace(look=look))
    assert (livelock.reason.kind, monitor.judged) == (kind, set())
