"""A lock holds only if no step, choice or symptom is missing. Each test takes its steps by hand."""

import asyncio
import time
import uuid
from contextlib import suppress
from itertools import permutations, product

import pytest
from attrs import evolve, fields

from splitbrain.locks.choices import Bounds, Choices
from splitbrain.locks.graph import Graph
from splitbrain.locks.program import Program
from splitbrain.locks.runtime.calls import Failure
from splitbrain.locks.runtime.histories import close_processes
from splitbrain.locks.runtime.sandbox import sandbox
from splitbrain.locks.skipped_polls import SkippedPolls
from splitbrain.locks.state import ENDED, PAUSED, RUNNING, Contender, Habits, LockState, Timing
from splitbrain.locks.steps import CallFault, LockSteps
from splitbrain.locks.trials import initial_state
from splitbrain.spec.real_code.harness import NEWEST_LOCKS
from splitbrain.stores import Plain, Redis
from tests.locks.support import Lease

TIMING = Timing(lease_ms=4000, grace_ms=3000, takeover_ms=8000, horizon_ms=20_000)
#: A sleep that outlasts the horizon, in seconds.
FOREVER = 1000


@pytest.fixture(autouse=True)
def closed_processes():
    yield
    with sandbox():
        close_processes()


class Run:
    """A run before its first call. By default n2 has not started yet."""

    def __init__(self, main, store=None, *, nodes=2, late=(1,), repeats=1, tick_ms=None, **budgets):
        self.program = Program(
            main, {"db": store or Plain(Lease(), loses_writes=True)}, NEWEST_LOCKS
        )
        self.state = initial_state(self.program, nodes)
        self.state.budgets = budgets
        self._choices = Choices(self.program, TIMING, Bounds(1, repeats, tick_ms))
        self.force(LockSteps.begin, late, (0,) * nodes)
        for _ in range(nodes - len(late)):
            self.take(LockSteps.wake)

    @property
    def n1(self):
        return self.state.contenders[0]

    @property
    def symptoms(self):
        return self.state.symptoms(TIMING)

    def is_taken(self):
        return "n1" in self.program.data_text("db", self.state.data["db"])

    def offered(self, step=None):
        with sandbox():
            return [each for each in self._choices.at(self.state) if step in (None, each.step)]

    def take(self, step, *details):
        """Take the first choice of a kind. The search must offer one."""
        choices = self.offered(step)
        if details:
            choices = [each for each in choices if each.arguments[1:] == details]
        assert choices, f"{step.__name__} is not offered at {self.state.now_ms} ms"
        with sandbox():
            self._choices.take(self.state, choices[0])

    def force(self, step, *arguments):
        """Take a step, whether or not the search offers it."""
        with sandbox():
            step(LockSteps(self.program, TIMING), self.state, *arguments)

    def jump_to(self, time_ms):
        self.force(LockSteps.advance, time_ms, True)

    def instants(self):
        """Continue without a fault or its end, and yield the time before each step and at the end."""
        while True:
            yield self.state.now_ms
            choices = self.offered()
            if not choices or choices[0].step not in (
                LockSteps.wake,
                LockSteps.call,
                LockSteps.advance,
            ):
                return
            self.take(choices[0].step)

    def times_of(self, step):
        return [time_ms for time_ms in self.instants() if self.offered(step)]


def holder(seconds=FOREVER, *, deadline=None, timeout=None):
    """A program that enters its block after one call, whatever the reply."""

    def main(node):
        with suppress(OSError):
            node.db(timeout=timeout).take(node.name, 4)
        with node.holding(deadline):
            time.sleep(seconds)
        time.sleep(FOREVER)

    return main


def caller(node):
    node.db(timeout=1).take(node.name, 4)
    time.sleep(FOREVER)


async def async_caller(node):
    await asyncio.wait_for(node.db(aio=True).take(node.name, 4), 1)
    await asyncio.sleep(FOREVER)


def poller(node):
    while True:
        with suppress(OSError):
            node.db().get()
        time.sleep(5)


def redis_caller(node):
    node.db().set("job", node.name, px=2500)
    time.sleep(FOREVER)


def blocked_caller(node):
    time.sleep(1)
    node.db(socket_timeout=None).blpop("signal")


# -- where faults begin ----------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("repeats", "late"), [(1, [(), (2,), (1, 2)]), (2, [(), (1,), (2,), (1, 2)])]
)
def test_a_run_begins_with_each_late_start_and_each_skew(repeats, late):
    program = Program(caller, {"db": Plain(Lease())}, NEWEST_LOCKS)
    state = initial_state(program, 3)
    state.budgets = {"clock_skews": 1}
    choices = Choices(program, TIMING, Bounds(2, repeats)).at(state)
    skews = {*permutations((5000, 0, 0)), *permutations((-5000, 0, 0)), (0, 0, 0)}
    assert {each.arguments for each in choices} == set(product(late, skews, [False], [0]))


@pytest.mark.parametrize(
    ("budget", "fault", "takes_effect"),
    [
        ("crashes", CallFault.CRASH, True),
        ("pauses", CallFault.PAUSE_BEFORE, False),
        ("pauses", CallFault.PAUSE_AFTER, True),
        ("lost_calls", CallFault.LOST_REQUEST, False),
        ("lost_calls", CallFault.LOST_REPLY, True),
        ("slow_calls", CallFault.SLOW_REQUEST, False),
        ("slow_calls", CallFault.SLOW_REPLY, True),
        ("cancellations", CallFault.CANCEL, True),
    ],
)
def test_each_fault_strikes_a_call(budget, fault, takes_effect):
    run = Run(async_caller, late=(), **{budget: 2})
    run.take(LockSteps.strike, fault)
    assert run.is_taken() == takes_effect
    assert run.state.budgets == {budget: 1}
    assert run.n1.timer_ms != FOREVER * 1000, "the call has returned normally"


@pytest.mark.parametrize(
    ("budget", "step", "status"),
    [("pauses", LockSteps.pause, PAUSED), ("cancellations", LockSteps.cancel, ENDED)],
)
def test_a_fault_strikes_a_timer(budget, step, status):
    async def main(node):
        await asyncio.sleep(1)
        await asyncio.sleep(FOREVER)

    run = Run(main, **{budget: 1})
    run.jump_to(1000)
    run.take(step)
    assert run.n1.status is status


def test_an_outage_has_each_reply_of_its_store_and_lasts():
    store = Plain(Lease())
    store.outage_replies = (Failure.RESET, b"overloaded")
    run = Run(poller, store, outages=1)
    replies = [choice.arguments[1] for choice in run.offered(LockSteps.disconnect)]
    assert replies == [Failure.RESET, b"overloaded", Failure.TIMEOUT]
    run.take(LockSteps.disconnect, Failure.RESET)
    run.jump_to(5000)
    run.take(LockSteps.wake)
    run.take(LockSteps.call)
    assert run.n1.history.last_input.reply is Failure.RESET


def test_with_dropped_packets_every_call_lasts_until_its_timeout():
    def main(node):
        for _ in range(3):
            with suppress(TimeoutError):
                node.db(timeout=2).take(node.name, 4)

    run = Run(main, outages=1)
    run.take(LockSteps.disconnect, Failure.TIMEOUT)
    assert next(time_ms for time_ms in run.instants() if run.n1.status is ENDED) == 6000
    assert not run.is_taken()


def test_a_dropped_call_without_a_timeout_lasts_until_the_outage_ends():
    run = Run(holder(), outages=1)
    run.take(LockSteps.disconnect, Failure.TIMEOUT)
    assert max(run.times_of(LockSteps.reconnect)) == 8000
    assert not run.n1.holds
    run.take(LockSteps.reconnect)
    run.take(LockSteps.call)
    assert run.is_taken() and run.n1.holds


def test_a_crash_strikes_a_call_that_has_timed_out():
    run = Run(caller, slow_calls=1, crashes=1)
    run.take(LockSteps.strike, CallFault.SLOW_REPLY)
    assert run.times_of(LockSteps.strike) == [1000]


@pytest.mark.ci
def test_a_crash_strikes_a_call_that_blocks():
    assert Run(blocked_caller, Redis(), crashes=1).times_of(LockSteps.strike) == [1000]


def test_a_restarted_contender_draws_another_token():
    run = Run(lambda node: node.db().put(uuid.uuid4().hex, 4), crashes=1, restarts=1)
    (first,) = run.state.flights
    run.take(LockSteps.strike)
    run.take(LockSteps.start)
    run.take(LockSteps.wake)
    (second,) = run.state.flights
    assert second.call.request != first.call.request


def test_a_request_takes_effect_after_its_contender_exits():
    async def main(node):
        task = asyncio.create_task(node.db(aio=True).take(node.name, 4))
        await asyncio.sleep(0)
        task.cancel()

    run = Run(main)
    assert run.n1.status is ENDED
    run.take(LockSteps.call)
    assert run.is_taken()


def test_a_failover_loses_the_last_write():
    run = Run(caller, late=(), failovers=1)
    run.take(LockSteps.call)
    assert run.is_taken()
    run.take(LockSteps.fail_over)
    assert not run.is_taken()


@pytest.mark.ci
@pytest.mark.parametrize("races", [1, None])
def test_simultaneous_calls_race_with_and_without_a_fault(races):
    run = Run(caller, nodes=3, late=())
    run.state.races = races
    assert [each.arguments[0].sender for each in run.offered(LockSteps.call)] == [0, 1, 2]
    run.state.budgets = {"crashes": 1}
    assert [each.arguments[0].sender for each in run.offered(LockSteps.strike)] == [0, 1, 2]
    run.take(LockSteps.call)
    assert run.state.races == races


def test_a_new_call_races_with_a_repeated_poll():
    def main(node):
        if node.name == "n2":
            time.sleep(5)
        poller(node)

    run = Run(main, late=())
    run.state.races = 1
    assert [time_ms for time_ms in run.instants() if len(run.offered(LockSteps.call)) == 2] == [
        5000
    ]


@pytest.mark.ci
@pytest.mark.parametrize(("repeats", "polls"), [(1, 1), (2, 2), (None, 5)])
def test_as_many_polls_as_the_bound_can_meet_a_fault(repeats, polls):
    assert len(Run(poller, repeats=repeats, crashes=1).times_of(LockSteps.strike)) == polls


def test_after_an_event_a_poll_can_meet_a_fault_again():
    run = Run(poller, crashes=1)
    run.take(LockSteps.call)
    run.jump_to(1000)
    run.take(LockSteps.start)
    assert run.times_of(LockSteps.strike) == [1000, 5000]


@pytest.mark.ci
def test_a_poll_that_writes_or_leads_elsewhere_is_no_repetition():
    def main(node):
        for _ in range(2):
            node.db().take(node.name, 4)
            time.sleep(1)
        while node.db().get():
            time.sleep(1)
        time.sleep(FOREVER)

    assert Run(main, crashes=1).times_of(LockSteps.strike) == [0, 1000, 2000, 4000]


# -- where faults end ------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("budgets", "beginning", "end"),
    [
        ({"pauses": 1}, (LockSteps.strike, CallFault.PAUSE_AFTER), LockSteps.resume),
        ({"slow_calls": 1}, (LockSteps.strike, CallFault.SLOW_REPLY), LockSteps.arrive),
        ({"crashes": 1, "restarts": 1}, (LockSteps.strike, CallFault.CRASH), LockSteps.start),
        ({"outages": 1}, (LockSteps.disconnect,), LockSteps.reconnect),
    ],
)
def test_each_fault_can_last_for_almost_a_lease_and_for_a_takeover(budgets, beginning, end):
    run = Run(holder(), late=(), **budgets)
    run.state.now_ms = 100
    run.take(*beginning)
    run.state.forget_unused()
    assert {4099, 8100} <= set(run.times_of(end))
    run.take(end)
    assert run.n1.status is RUNNING
    assert not run.state.has_pending()


def test_a_fault_can_end_just_before_and_at_an_expiry():
    run = Run(redis_caller, Redis(), pauses=1)
    run.take(LockSteps.strike, CallFault.PAUSE_AFTER)
    expiry_ms = run.program.stores["db"].next_expiry_ms(run.state.data["db"])
    assert {expiry_ms - 1, expiry_ms} <= set(run.times_of(LockSteps.resume))
    assert not run.is_taken()


@pytest.mark.parametrize("main", [holder(2), holder(deadline=2)])
def test_a_contender_can_start_just_before_and_at_the_end_of_a_block(main):
    assert {1999, 2000} <= set(Run(main).times_of(LockSteps.start))


def test_a_contender_can_start_just_before_and_after_a_write():
    def main(node):
        time.sleep(1)
        caller(node)

    assert Run(main).times_of(LockSteps.start).count(1000) == 2


def test_a_contender_can_start_around_a_call_that_blocks():
    assert Run(blocked_caller, Redis()).times_of(LockSteps.start).count(1000) == 2


@pytest.mark.ci
def test_an_outage_can_end_around_a_call_that_fails():
    run = Run(poller, outages=1)
    run.take(LockSteps.disconnect)
    assert run.times_of(LockSteps.reconnect).count(5000) == 2


def test_a_contender_can_start_at_each_tick_and_at_unbounded_polls():
    assert {7000, 14_000} <= set(Run(caller, tick_ms=7000).times_of(LockSteps.start))
    assert 15_000 in Run(poller, repeats=None).times_of(LockSteps.start)


def test_a_pause_can_end_at_the_next_timer_of_its_contender():
    run = Run(async_caller, pauses=1)
    run.take(LockSteps.strike, CallFault.PAUSE_BEFORE)
    assert 1000 in run.times_of(LockSteps.resume)
    run.take(LockSteps.resume)
    assert run.offered(LockSteps.wake)


@pytest.mark.ci
@pytest.mark.parametrize("main", [caller, async_caller, holder(timeout=1)])
def test_a_request_can_arrive_just_before_its_timeout_or_after_it_is_abandoned(main):
    run = Run(main, slow_calls=1)
    run.take(LockSteps.strike, CallFault.SLOW_REQUEST)
    assert {999, 1000} <= set(run.times_of(LockSteps.arrive))
    assert [flight.is_awaited for flight in run.state.flights] == [False]
    assert not run.is_taken()
    run.take(LockSteps.arrive)
    assert run.is_taken()


# -- two holders -----------------------------------------------------------------------------------


def overlap_after(fault, end, main):
    """n2 holds the lock. The fault of n1 ends at 1 s, and then it holds the lock too."""
    run = Run(main, late=(), **{fault.budget: 1})
    run.take(LockSteps.strike, fault)
    run.take(LockSteps.call)
    run.jump_to(1000)
    run.take(end)
    assert run.symptoms.overlap == ("n1", "n2")
    return run


@pytest.mark.parametrize(
    ("fault", "end", "main", "violation_ms"),
    [
        (CallFault.PAUSE_AFTER, LockSteps.resume, holder(), 2001),
        (CallFault.SLOW_REPLY, LockSteps.arrive, holder(), 2001),
        (CallFault.SLOW_REPLY, LockSteps.call, holder(timeout=1), 2001),
        (CallFault.SLOW_REPLY, LockSteps.arrive, holder(deadline=10), 1000),
    ],
)
def test_an_overlap_counts_as_soon_as_its_grace_period_is_over(fault, end, main, violation_ms):
    run = overlap_after(fault, end, main)
    times = [time_ms for time_ms in run.instants() if run.symptoms.unexcused == ("n1", "n2")]
    assert times[:1] == [violation_ms]


@pytest.mark.parametrize(("timeout", "end"), [(None, LockSteps.arrive), (1, LockSteps.call)])
def test_a_slow_call_inside_the_block_gives_no_grace(timeout, end):
    def main(node):
        with node.holding():
            holder(timeout=timeout)(node)

    assert overlap_after(CallFault.SLOW_REPLY, end, main).symptoms.unexcused == ("n1", "n2")


def test_the_arrival_of_an_abandoned_request_gives_no_grace():
    run = Run(caller, slow_calls=1)
    run.take(LockSteps.strike, CallFault.SLOW_REQUEST)
    run.jump_to(1000)
    run.jump_to(9000)
    run.take(LockSteps.arrive)
    assert run.n1.delay_grace_ms < 9000


def test_an_outage_gives_no_grace():
    run = Run(holder(), late=(), outages=1)
    run.take(LockSteps.disconnect)
    run.take(LockSteps.call)
    assert run.symptoms.unexcused == ("n1", "n2")
    run.jump_to(1000)
    run.take(LockSteps.reconnect)
    assert run.symptoms.unexcused == ("n1", "n2")


def test_empty_blocks_overlap():
    def main(node):
        with node.holding():
            pass

    assert Run(main, late=()).symptoms.unexcused == ("n1", "n2")


# -- no holder, and errors -------------------------------------------------------------------------


@pytest.mark.parametrize("main", [caller, poller])
def test_a_wait_is_overdue_just_after_the_takeover_time(main):
    run = Run(main, late=())
    times = [time_ms for time_ms in run.instants() if run.symptoms.is_overdue]
    assert times[:1] == [8001]


def test_a_former_holder_waits_while_its_call_blocks():
    def main(node):
        with node.holding():
            time.sleep(1)
        node.db(socket_timeout=None).blpop("signal")

    run = Run(main, Redis())
    assert any(run.symptoms.is_overdue for _ in run.instants())


def test_a_paused_holder_does_not_use_the_lock():
    run = Run(holder(), late=())
    run.take(LockSteps.call)
    assert not run.state.is_vacant()
    run.n1.status = PAUSED
    assert run.state.is_vacant()


def test_a_contender_waits_although_its_abandoned_request_is_slow():
    run = Run(caller, slow_calls=1)
    run.take(LockSteps.strike, CallFault.SLOW_REQUEST)
    assert not run.state.is_vacant()
    run.jump_to(1000)
    assert run.state.is_vacant()


@pytest.mark.parametrize(
    ("error", "has_fault"),
    [
        (OSError, False),
        (AssertionError, True),
        (AttributeError, True),
        (NameError, True),
        (TypeError, True),
    ],
)
def test_an_uncaught_exception_is_an_error(error, has_fault):
    def main(node):
        node.db().get()
        raise error

    run = Run(main)
    assert not run.state.has_fault
    run.state.has_fault = has_fault
    run.take(LockSteps.call)
    assert run.symptoms.error.startswith(f"n1 raises {error.__name__}")


def test_a_defect_in_a_store_is_an_error_although_it_is_caught_and_two_hold():
    def main(node):
        with node.holding(), suppress(TypeError):
            node.db().put(node.name, "no number")

    run = Run(main, late=())
    run.take(LockSteps.call)
    assert run.symptoms.overlap
    assert run.symptoms.error.startswith("db raises TypeError")


# -- the state graph -------------------------------------------------------------------------------


def graph_of(run):
    skipped_polls = SkippedPolls(run.program, 2, (0, 1), TIMING, has_deadline=False)
    return Graph(run.program, TIMING, Habits(), Bounds(), run.state, skipped_polls)


def test_an_edge_ends_at_a_brief_overlap():
    run = Run(holder(1), late=())
    graph = graph_of(run)
    (key,) = graph.successors(graph.start)
    assert graph.states[key].symptoms(TIMING).overlap


def test_each_choice_has_an_edge_that_ends_at_the_next_choice():
    run = Run(caller, late=(), lost_calls=1)
    graph = graph_of(run)
    keys = list(graph.successors(graph.start))
    assert len(keys) == 3
    assert [flight.sender for flight in graph.states[keys[0]].flights] == [1]
    assert run.state.digest() == graph.start, "a branch has changed the state before it"


def test_states_that_differ_in_any_field_are_not_merged():
    run = Run(caller)
    other = {1: 1}
    states = [run.state]
    # The first field has the contenders, which are varied below.
    for field in fields(LockState)[1:]:
        states.append(evolve(run.state, **{field.name: other}))
    for field in fields(Contender):
        states.append(evolve(run.state, contenders=[evolve(run.n1, **{field.name: other})]))
    states.append(evolve(run.state, contenders=[run.n1]))
    assert len({state.digest() for state in states}) == len(states)
