"""Liveness verdicts and distinct states of specifications in tlaplus/Examples (commit 32a32c7).

The expected values are those of TLC 2.15, for each published configuration and for variants of it.
"""

import pytest
from attrs import asdict

from splitbrain import check
from tests.published import oracle_fairness as fair
from tests.published.oracle_allocator import (
    RESOURCES,
    Allocator,
    often_satisfied,
    will_obtain,
    will_return,
)
from tests.published.oracle_async_termination import AsyncTermination, termination_is_announced
from tests.published.oracle_philosophers import Philosophers, does_not_starve
from tests.published.oracle_prisoners import Prisoners, all_are_counted
from tests.published.oracle_token_ring import TokenRing, stabilises

HOLDS, STUTTERS, CYCLES = "holds", "violated by stuttering", "violated by a cycle"

FED = [does_not_starve(seat) for seat in range(5)]
OBTAIN = [will_obtain(client, resource) for client in range(3) for resource in sorted(RESOURCES)]
SERVED = [*map(will_return, range(3)), *OBTAIN, *map(often_satisfied, range(3))]
NON_BLOCKING = fair.FairCommitting(2, broadcast="non-blocking")

#: name: (model, properties, TLC's result, TLC's distinct states)
ROWS = {
    "ChangRoberts": (fair.FairChangRoberts(3), [fair.a_candidate_wins], HOLDS, 137),
    "ChangRoberts-unfair-node": (
        fair.FairChangRoberts(3, first_is_fair=False),
        [fair.a_candidate_wins],
        STUTTERS,
        137,
    ),
    "EWD840": (fair.FairEWD840(3), [fair.termination_is_detected], HOLDS, 302),
    "EWD840-FalseLiveness": (fair.OftenIdleEWD840(3), [fair.detects_again_and_again], CYCLES, 302),
    "EWD840-no-messages": (fair.SilencedEWD840(3), [fair.all_terminate], STUTTERS, 302),
    "EWD840-WFNext-no-messages": (
        fair.SilencedEWD840(3, fair="all"),
        [fair.all_terminate],
        HOLDS,
        302,
    ),
    "EWD840-WFNext": (fair.FairEWD840(3, fair="all"), [fair.termination_is_detected], HOLDS, 302),
    "ACP_NB": (
        NON_BLOCKING,
        [fair.all_decide_or_one_fails, fair.each_decides_or_fails],
        HOLDS,
        4_284,
    ),
    "ACP_NB-AllCommit": (NON_BLOCKING, [fair.will_commit(1), fair.will_commit(2)], STUTTERS, 4_284),
    "ACP_SB": (fair.FairCommitting(2), [fair.each_decides_or_fails], STUTTERS, 1_832),
    "nbacg_guer01": (fair.FairCommitment(3), [fair.all_decide_without_failures], HOLDS, 24_922),
    "bcastByz": (
        fair.FairBroadcast(),
        [fair.all_accept_if_all_heard, fair.all_accept_if_one_does],
        HOLDS,
        14_424,
    ),
    "TokenRing": (TokenRing(6, values=6), [stabilises(6)], HOLDS, 46_656),
    "TokenRing-4-4": (TokenRing(4, values=4), [stabilises(4)], HOLDS, 256),
    "TokenRing-4-3": (TokenRing(4, values=3), [stabilises(3)], HOLDS, 81),
    "TokenRing-4-2": (TokenRing(4, values=2), [stabilises(2)], CYCLES, 16),
    "DiningPhilosophers": (Philosophers(5), FED, HOLDS, 67),
    "DiningPhilosophers-WFNext": (Philosophers(5, each_is_fair=False), FED, HOLDS, 67),
    "SimpleAllocator": (Allocator(3), SERVED, HOLDS, 400),
    "SimpleAllocator-weak": (Allocator(3, strongly_fair=False), OBTAIN, CYCLES, 400),
    "SimpleAllocator2": (Allocator(3, returns_early=False), OBTAIN, STUTTERS, 400),
    "Prisoners": (Prisoners(4), [all_are_counted], HOLDS, 214),
    "Prisoners-WFNext": (Prisoners(4, each_is_fair=False), [all_are_counted], CYCLES, 214),
}


QUICK = {"TokenRing-4-3", "TokenRing-4-2", "Prisoners", "Prisoners-WFNext"}


def checked(model, properties, engine):
    listed = type(type(model).__name__, (type(model),), {"properties": tuple(properties)})
    model = listed(**asdict(model, recurse=False))
    return check(model, engine=engine, go_on=True, reduce=False).report


def outcome(result):
    if result.verdict != "violated":
        return result.verdict
    return STUTTERS if result.lasso.loop is None else CYCLES


def marks_of(name, engine):
    return pytest.mark.ci if name in QUICK and engine == "table" else ()


def cases():
    for name, (_, _, _, distinct) in ROWS.items():
        for engine in ("reference", "table") if distinct < 5_000 else ("table",):
            yield pytest.param(name, engine, marks=marks_of(name, engine))


@pytest.mark.release
@pytest.mark.parametrize(("name", "engine"), [*cases()])
def test_verdicts_and_states_are_those_of_tlc(name, engine):
    """A counterexample may end otherwise than TLC's and be valid, but these all end alike."""
    model, properties, expected, distinct = ROWS[name]
    report = checked(model, properties, engine)
    assert [outcome(result) for result in report.results] == [expected] * len(properties)
    assert report.exploration.complete
    assert report.exploration.counts.distinct == distinct


@pytest.mark.release
@pytest.mark.parametrize("engine", ["reference", "table"])
def test_a_state_constraint_leaves_undetermined_a_property_that_tlc_accepts(engine):
    """AsyncTerminationDetection. TLC ignores the states outside the constraint, and reports "holds"."""
    report = checked(AsyncTermination(4), [termination_is_announced], engine)
    counts = report.exploration.counts
    assert report.exploration.complete
    assert counts.distinct - counts.bounded == 4_097
    assert [outcome(result) for result in report.results] == ["undetermined"]
