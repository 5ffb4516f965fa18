"""Each strategy produces the situations that it exists for."""

from collections import Counter
from contextlib import suppress
from random import Random

import attrs
import pytest

from splitbrain import invariant, timeout
from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.hunter import Hunter
from splitbrain.search.hunt.modes import HUNT_IN_CODE, HUNT_IN_MODEL
from splitbrain.search.hunt.recovery.background import BackgroundWork
from splitbrain.search.hunt.scale import EARLY_WALKS, Scale
from splitbrain.search.hunt.scheduler import Extent, Scheduler
from splitbrain.search.hunt.strategies import mix
from splitbrain.search.hunt.strategies.base import PlanStrategy
from splitbrain.search.hunt.strategies.clients import Clients
from splitbrain.search.hunt.strategies.factions import Factions
from splitbrain.search.hunt.strategies.failovers import Failovers, LateReplies
from splitbrain.search.hunt.strategies.long_walk import LongWalk
from splitbrain.search.hunt.strategies.phases import Phases
from splitbrain.search.hunt.strategies.straggler import Absence, AdminRaces, Straggler
from splitbrain.search.hunt.strategies.upsets import split_vote
from splitbrain.search.hunt.view_fields import has_diverged, last_entry
from splitbrain.search.hunt.walk import Walk, WalkEndedError
from tests.support.larger_rows import plan_of
from tests.support.small_raft import SmallRaft, builder_for, elects, hunt_plan, new_scheduler


@pytest.fixture
def finds(monkeypatch):
    def finds(strategy, plan, walks):
        monkeypatch.setattr(mix, "HUNT_STRATEGIES", (strategy,))
        names = [prop.name for prop in plan.properties if prop.name != "recovers"]
        mode = HUNT_IN_MODEL if plan.subject.merges_states else HUNT_IN_CODE
        hunter = Hunter(plan.system, plan.properties, seed=0, mode=mode)
        return any(hunter.walk(number, names) for number in range(walks))

    return finds


class CommitsEarlierTerms(SmallRaft):
    def may_commit(self, index):
        return True


class Compacting(SmallRaft):
    """It cannot serve a follower that lacks a compacted write."""

    compacted = 0

    @timeout(when=SmallRaft.leads, times=1)
    def compact(self):
        self.compacted = self.commit

    def replicate(self, peer):
        assert not 0 < self.match[peer] < self.compacted - 1
        super().replicate(peer)


@pytest.mark.release
def test_failovers_find_a_bug_that_needs_four_terms(finds):
    assert finds(Failovers, hunt_plan(CommitsEarlierTerms.model()), 40)
    assert not finds(Failovers, hunt_plan(SmallRaft.model()), 10)


@pytest.mark.parametrize("strategy", [Straggler, Absence, LongWalk])
def test_a_straggler_misses_writes_and_an_admin_event(finds, strategy):
    assert finds(strategy, hunt_plan(Compacting.model()), 60)


def test_a_probe_tries_each_request_and_spends_no_budget():
    system = plan_of("raft-reads/deposed-leader-answers-reads", 3)[0].system()
    start = next(system.initial_states())
    names = []
    walk = Walk(
        system, start, Random(0), 9, lambda before, action, after: names.append(action.name)
    )
    Factions(Scheduler(walk, EventTable(system), Scale())).probe_requests(walk.nodes)
    assert sorted(names) == ["client_request", "read"]
    assert walk.state is start


@pytest.mark.parametrize("row", ["raft/vote-by-term-only", "raft/entry-acknowledged-before-disk"])
def test_factions_find_the_mistake_of_one_node_among_seven(finds, row):
    assert finds(Factions, plan_of(row, 7)[0], 150)


@pytest.mark.parametrize("nodes", [1, 2, 4])
@pytest.mark.parametrize("network", ["bag", "fifo", "set"])
def test_every_step_of_every_strategy_is_one_of_the_system(nodes, network):
    for strategy in mix.HUNT_STRATEGIES:
        scheduler = new_scheduler(SmallRaft.model(nodes=nodes), nodes, network=network)
        walk = scheduler.walk
        walk.max_steps = 25
        if strategy.weight(scheduler.table):
            with suppress(WalkEndedError):
                if issubclass(strategy, PlanStrategy):
                    strategy.drive(builder_for(scheduler))
                else:
                    strategy(scheduler).run()
        for (_, before), (action, _) in zip(walk.run, walk.run[1:], strict=False):
            if action.envelope:
                assert action.envelope in walk.system.network.deliverable(before.flight)


def test_a_paused_leader_gets_a_read_after_its_successor_has_written():
    stale_reads = 0
    for seed in range(8):
        scheduler = new_scheduler(SmallRaft.model(), seed, crashes=0)
        clients = Clients(builder_for(scheduler))
        clients.complete_write()
        clients.read_at_paused_node()
        clients.plan.views()
        walk = scheduler.walk
        for action, state in walk.run[1:]:
            versions = {view.id: view.version for view in walk.system.views(state)}
            if action.name == "read" and versions[action.process] < max(versions.values()):
                stale_reads += 1
    assert stale_reads >= 3


def test_early_walks_use_small_scopes_more_often():
    table = new_scheduler(SmallRaft.model()).table

    def sizes(number):
        return Counter(Scale.draw(Random(n), table, number).length_fraction for n in range(200))

    assert sizes(0)[0.25] > 2 * sizes(EARLY_WALKS)[0.25] > 0
    assert sizes(EARLY_WALKS)[1] > 2 * sizes(0)[1] > 0


def test_a_hunt_passes_small_scopes_to_its_strategies(finds):
    lengths = set()

    class Recording(Phases):
        def run(self):
            lengths.add((self.walk.max_steps, bool(self.scheduler.scale.max_headroom)))

    finds(Recording, hunt_plan(SmallRaft.model()), 40)
    assert lengths == {(50, True), (100, True), (150, True), (200, True)}


@pytest.mark.parametrize(("field", "campaigns"), [("max_headroom", 3), ("max_occurrences", 2)])
def test_a_scale_limits_an_event(field, campaigns):
    scheduler = new_scheduler(SmallRaft.model())
    (campaign,) = scheduler.table.elections
    scheduler.scale = Scale(**{field: {campaign: 2}})
    assert [scheduler.attempt(campaign, 0) for _ in range(5)].count(True) == campaigns


@pytest.mark.parametrize(("nodes", "size"), [(3, 2), (4, 3), (5, 3)])
def test_a_group_is_a_bare_quorum_of_running_nodes(nodes, size):
    scheduler = new_scheduler(SmallRaft.model(nodes=nodes))
    scheduler.swarm = attrs.evolve(scheduler.swarm, any_size_probability=0)
    scheduler.attempt_any(scheduler.table.faults("crash"), 1)
    for _ in range(10):
        group = scheduler.draw_group(around=2)
        assert (len(group), 2 in group, 1 in group) == (size, True, False)


@pytest.mark.parametrize(
    ("extent", "deliveries"),
    [
        (Extent(), 8),
        (Extent(since_step=2), 0),
        (Extent(since_step=1, max_steps=3), 3),
        (Extent(max_hops=2), 4),
        (Extent(max_hops=3, miss_last_hop=frozenset({2})), 5),
    ],
)
def test_an_extent_limits_settling(extent, deliveries):
    scheduler = new_scheduler(SmallRaft.model())
    scheduler.swarm = attrs.evolve(scheduler.swarm, eager_events=frozenset())
    scheduler.group = scheduler.walk.nodes
    scheduler.attempt_any(scheduler.table.elections, 0)
    scheduler.settle(extent)
    assert scheduler.walk.steps_taken == 1 + deliveries


@pytest.mark.release
@pytest.mark.parametrize("network", ["bag", "fifo"])
def test_a_plan_elects_rivals_without_replicating_their_entries(network):
    plan = builder_for(new_scheduler(SmallRaft.model(), network=network, crashes=0))
    assert elects(plan, 0, [0, 2])
    assert elects(plan, 1, [1, 2])
    assert plan.leader() == 1
    assert [last_entry(plan.view(node)) for node in range(3)] == [(1, 1), (2, 1), (0, 0)]
    assert has_diverged(plan.view(0), plan.view(1))
    assert not has_diverged(plan.view(2), plan.view(1))
    assert not elects(plan, 2, [2, 1])


class Flushing(SmallRaft):
    flushed_term = 0
    recovery = attrs.evolve(SmallRaft.recovery, periodic=("heartbeat", "flush", "tick"))

    @timeout(when=lambda self: self.flushed_term < self.term)
    def flush(self):
        self.flushed_term += 1

    @timeout()
    def tick(self):
        pass


def test_background_work_of_a_recovery_phase_excludes_clocks():
    background = BackgroundWork(new_scheduler(Flushing.model()).walk)
    background.finish(0)
    assert [timer.name for timer in background.timers] == ["flush"]


def test_background_work_is_prompt_unless_withheld_and_excludes_clocks(monkeypatch):
    scheduler = new_scheduler(Flushing.model(nodes=2))
    monkeypatch.setattr(scheduler.walk.random, "random", lambda: 0)
    monkeypatch.setattr(scheduler.walk.random, "choice", min)
    plan = builder_for(scheduler)
    plan.work_promptly()
    plan.slow_down(0)
    for _ in range(2):
        plan.fire(plan.roles.elections, 0)
    plan.views()
    assert scheduler.walk.count("flush") == 0
    plan.work_promptly()
    plan.views()
    assert scheduler.walk.count("flush") == 2
    assert scheduler.walk.count("tick") == 5


class CountsLateReplies(SmallRaft):
    def receive(self, src, message):
        kind, term, *_ = message
        if self.leads() and kind not in ("append", "request_vote", "vote") and term < self.term - 1:
            raise RuntimeError("a reply from two terms ago")
        super().receive(src, message)


def test_a_reply_reaches_its_leader_two_terms_later(finds):
    assert finds(LateReplies, hunt_plan(CountsLateReplies.model()), 10)


def test_a_plan_in_the_checker_crashes_nodes_that_cannot_restart(finds):
    @invariant
    def all_run(views):
        return all(view.up for view in views)

    model = type("Fragile", (SmallRaft,), {"properties": (all_run,)}).model()
    assert finds(Failovers, hunt_plan(model, restarts=0), 20)


class Ordering(SmallRaft):
    """It fails if an order arrives after a notice."""

    @timeout(when=SmallRaft.leads, times=1)
    def order(self, target):
        self.send(target, "order")

    @timeout(when=SmallRaft.leads, times=1)
    def notify(self):
        self.propose(7, None)

    def on_order(self, src):
        assert self.value_at(len(self.log)) != 7


def test_the_message_of_one_admin_event_arrives_after_another_has_taken_effect(finds):
    assert finds(AdminRaces, hunt_plan(Ordering.model()), 10)


def test_in_a_split_vote_no_message_precedes_the_second_timeout():
    scheduler = new_scheduler(SmallRaft.model())
    plan = builder_for(scheduler)
    split_vote(plan)
    assert {view.term for view in plan.views()} <= {0, 1}
    assert [action.name for action, _ in scheduler.walk.run[1:3]] == ["campaign"] * 2


@pytest.mark.release
@pytest.mark.parametrize("row", ["raft/old-leader-overwrites-log", "raft/heartbeat-clears-vote"])
def test_rechecking_only_changes_agrees_with_checking_everything(row):
    plan, _ = plan_of(row, 3)
    properties = [prop for prop in plan.protocol.properties if not prop.is_progress]
    plan = attrs.evolve(plan, properties=tuple(properties))
    hunter = Hunter(plan.system, properties, seed=0)
    testbed = hunter.testbed({})
    runs = []
    hunter.after_walk = lambda testbed, run: runs.append(run)
    for number in range(60):
        hunter.walk(number, [])
        run = runs[-1]
        monitor = testbed.watcher.monitor.sharing(properties)
        expected = dict.fromkeys(monitor.on_state(run[0][1]), 0)
        for step, (action, after) in enumerate(run[1:], 1):
            decided = monitor.on_step(run[step - 1][1], after, action) + monitor.on_state(after)
            expected |= dict.fromkeys(decided, step)
        found = hunter.replay(testbed, run, [prop.name for prop in properties])
        assert {name: each.original_length for name, each in found.items()} == expected


def test_admin_events_exclude_routine_timers_and_the_operations_of_clients():
    table = new_scheduler(Compacting.model()).table
    assert [event.name for event in table.admin_events] == ["compact"]


def test_candidates_can_be_chosen_from_views_without_fields(monkeypatch):
    scheduler = new_scheduler(SmallRaft.model())
    monkeypatch.setattr(scheduler.walk, "view", lambda node: node)
    assert sorted(scheduler.likely_candidates()) == [0, 1, 2]


def test_the_leader_is_sometimes_the_pivot_of_the_factions():
    pivots = set()
    for seed in range(20):
        scheduler = new_scheduler(SmallRaft.model(), seed)
        assert elects(builder_for(scheduler), 0, [0, 1])
        pivots.add(Factions(scheduler)._pivot)
    assert {0} < pivots


@pytest.mark.release
@pytest.mark.parametrize("scenario", [Clients.read_at_new_leader, Clients.read_after_reboot])
def test_a_read_waits_for_the_election_of_a_new_leader(scenario):
    for seed in range(4):
        scheduler = new_scheduler(SmallRaft.model(), seed)
        clients = Clients(builder_for(scheduler))
        clients.complete_write()
        scenario(clients)
        clients.plan.views()
        assert scheduler.walk.count("read") == 1
