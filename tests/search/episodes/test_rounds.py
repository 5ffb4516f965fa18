"""The episodes of a round are runs of the system, and they miss no violation that they pass."""

import gc
from collections import Counter
from itertools import count, islice, pairwise
from random import Random

import pytest

from splitbrain import Simulation
from splitbrain.checks.plan import change_environment
from splitbrain.loading.registry import find
from splitbrain.search.episodes import rounds
from splitbrain.search.episodes.applicability import episodes_apply, is_screened
from splitbrain.search.episodes.archive import Archive
from splitbrain.search.episodes.position import unrolled
from splitbrain.search.episodes.rounds import EpisodeSearch, Round
from splitbrain.search.episodes.settings import draw_settings
from splitbrain.search.hunt.episode_trial import move_of
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.system import System
from tests.oracle.ordinary_models import OrdinaryModel
from tests.oracle.random_models import (
    OperatedModel,
    RandomModel,
    with_abrupt_crashes,
    with_assumption,
)
from tests.support.places import ROOT


class Recorder:
    """A judge that only collects the suspects, by the `id()` of their trails."""

    def __init__(self):
        self.suspects = {}

    def examine(self, trail, suspects):
        self.suspects[id(trail)] = trail, {prop.name for prop in suspects}

    def examine_error(self, trail, error):
        raise error

    def is_over(self, work):
        return False


@pytest.fixture
def positions(monkeypatch):
    """All that are offered to an archive."""
    offered = []
    offer = Archive.offer
    monkeypatch.setattr(Archive, "offer", lambda self, p: offered.append(p) or offer(self, p))
    return offered


def search_of(system, properties, max_steps=30):
    return EpisodeSearch(system, [*system.initial_states()], properties, max_steps)


def run_of(system, trail):
    """Each step must be among all successors, or change nothing."""
    state, steps = unrolled(trail)
    run = [(None, state)]
    for step in steps:
        action, after = move_of(system, state, step)
        assert after == state or (action, after) in system.successors(state)
        run.append((action, after))
        state = after
    return run


def failing(system, properties, before, action, after):
    monitor = Monitor(system, filter(is_screened, properties), system.folds)
    return {*monitor.on_step(before, after, action), *monitor.on_state(after)}


def suitable_cases(kind):
    for seed in count():
        case = kind(seed)
        scope = case.scope | {"requests": 2}
        if seed % 2:
            scope |= {"crashes": 2, "restarts": seed // 2 % 3, "lost_disks": seed // 6 % 2}
        protocol = case.for_engines()
        system = System.checking(protocol, change_environment(None, scope), case.properties)
        if episodes_apply(system, case.properties):
            yield case, system


@pytest.mark.release
@pytest.mark.parametrize("models", [25, 120])
@pytest.mark.parametrize(
    "kind",
    [RandomModel, OrdinaryModel, with_abrupt_crashes(RandomModel), with_assumption(RandomModel)],
    ids=["random", "ordinary", "abrupt", "assuming"],
)
def test_positions_and_suspects_agree_with_the_system(positions, monkeypatch, kind, models):
    monkeypatch.setattr(rounds, "MAX_REPORTS", 10**9)
    seen = Counter()
    for case, system in islice(suitable_cases(kind), models):
        positions.clear()
        search = search_of(system, case.properties)
        tables = search.tables
        judge = Recorder()
        Round(search, Random(case.seed), judge).run(max_work=60)
        for position in positions:
            run = run_of(system, position.trail)
            _, state = run[-1]
            assert state.locals == tuple(tables.locals.values[each] for each in position.locals)
            assert state.history == tables.histories.values[position.history]
            assert state.world == tables.worlds.values[position.world]
            assert system.is_within(state), case.seed
            trail = position.trail
            for (_, before), (action, after) in reversed([*pairwise(run)]):
                _, suspects = judge.suspects.get(id(trail), (None, set()))
                assert suspects == failing(system, case.properties, before, action, after), (
                    case.seed
                )
                seen.update([action.kind, system.network.kind, bool(suspects)])
                trail, _ = trail
            seen["left down"] += bool(state.world.dead())
    kinds = "deliver", "timeout", "request", "crash", "restart", "disk-lost"
    assert all(seen[each] for each in (*kinds, "bag", "set", "fifo", "left down", True, False))


@pytest.mark.release
def test_a_round_takes_no_step_of_a_rollout(positions):
    kinds = set()
    cases = (each for each in suitable_cases(OperatedModel) if "rollouts" in each[0].scope)
    for case, system in islice(cases, 30):
        positions.clear()
        Round(search_of(system, case.properties), Random(0), Recorder()).run(max_work=60)
        for position in positions:
            kinds |= {action.kind for action, _ in run_of(system, position.trail)[1:]}
    assert kinds == {"deliver", "timeout", "request", "crash", "restart", "disk-lost"}


def raft_search(**options):
    raft = find(f"{ROOT}/examples/errata/figure8.py:CountsEarlierTerms").protocol
    plan = Simulation(raft(nodes=5)).plan
    return search_of(plan.system(), plan.properties, **options)


def steps_of(search, seed):
    round_ = Round(search, Random(seed), Recorder())
    round_.run(max_work=1_000)
    return [(step.name, step.effect) for step in round_.steps], round_.work()


@pytest.mark.release
def test_a_round_does_not_depend_on_the_earlier_ones():
    seeds = {draw_settings(Random(seed)).division: seed for seed in range(60)}
    assert len(seeds) == 6
    used = raft_search()
    for seed in seeds.values():
        assert steps_of(used, seed) == steps_of(raft_search(), seed)


def test_an_election_is_one_episode_with_a_smallest_quorum(positions, monkeypatch):
    settings = draw_settings(Random(0))._replace(cutting=1, skipping=0)
    monkeypatch.setattr(rounds, "draw_settings", lambda random: settings)
    search = raft_search()
    Round(search, Random(0), Recorder()).run(max_work=1)
    last = next(before for before, after in pairwise(positions) if after.episodes > 1)
    names = [step.name for step in unrolled(last.trail)[1]]
    assert names[:5] == ["campaign", "RequestVote", "Vote", "RequestVote", "Vote"]
    late = [search.tables.envelopes.values[each] for _, wave in last.late for each in wave]
    assert sum(type(envelope.message).__name__ == "RequestVote" for envelope in late) == 2


def test_the_garbage_collector_pauses_only_during_a_round():
    class Observer(Recorder):
        def is_over(self, work):
            enabled.append(gc.isenabled())
            return True

    enabled = []
    Round(raft_search(), Random(0), Observer()).run(max_work=1_000)
    assert enabled == [False]
    assert gc.isenabled()


@pytest.mark.release
def test_no_position_has_as_many_steps_as_the_limit(positions):
    Round(raft_search(max_steps=7), Random(0), Recorder()).run(max_work=1_000)
    assert max(len(unrolled(position.trail)[1]) for position in positions) == 6
