"""The walks that restart from rare states, and their tests of progress."""

from collections import Counter
from random import Random

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.progress import ProgressTest
from splitbrain.search.hunt.scale import Scale
from splitbrain.search.hunt.scheduler import Scheduler
from splitbrain.search.hunt.strategies.guided.facts import is_outdated
from splitbrain.search.hunt.strategies.guided.short_walk import ShortWalk
from splitbrain.search.hunt.strategies.guided.stale import HeldMessage
from splitbrain.search.hunt.strategies.mix import hunt_seed
from splitbrain.search.hunt.walk import Walk
from tests.support.counting import Node, variant
from tests.support.elections import write_variant
from tests.support.streams import Stream

SEED = hunt_seed(0, restarts_first=True)


@sb.invariant()
def stays_shut(nodes):
    return nodes[0].term < 12


@frozen
class CombinationLock(sb.Protocol):
    """One run in 3 ** 12 opens it."""

    nodes: int = sb.bound(1)
    properties = (stays_shut,)

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: 0 <= s.term < 12)
    def turn(self, s):
        return [sb.Outcome(evolve(s, term=term)) for term in (s.term + 1, -1, -2)]


def test_restarts_reach_a_state_that_whole_walks_miss(command):
    hunt = ("check", f"{__file__}:CombinationLock", "--search", "hunt", "--workers", 1)
    assert command(*hunt, "--walks", SEED) == 20
    assert command(*hunt, "--walks", SEED + 1) == 12


@pytest.mark.parametrize("seed", range(5))
@pytest.mark.parametrize(("release", "earlier"), [(0, "deliver"), (1, "restart")])
def test_a_held_message_waits_for_a_restart_or_else_for_all_others(
    monkeypatch, seed, release, earlier
):
    monkeypatch.setattr(f"{ShortWalk.__module__}.RELEASE_PROBABILITIES", (release,))
    system = sb.Simulation(Stream(), crashes=1, restarts=1).plan.system()
    walk = Walk(system, next(system.initial_states()), Random(seed), 50, lambda *step: None)
    short = ShortWalk(Scheduler(walk, EventTable(system), Scale()), {}, Counter())
    short.advance()
    message = walk.in_flight[0]
    short.held = HeldMessage(message, "restart")
    walk.observers.append(short.observe)
    while short.advance():
        pass
    kinds = ["held" if step.envelope is message.envelope else step.kind for step, _ in walk.run[1:]]
    assert kinds.index(earlier) < kinds.index("held")


@pytest.mark.parametrize(
    ("sent", "own", "expected"),
    [(1, 2, True), (2, 2, False), ((1, "b"), (2, "a"), True), (None, 2, False), ((), (1,), False)],
)
def test_a_message_is_outdated_if_a_number_is_below_that_of_its_receiver(sent, own, expected):
    assert is_outdated(Node(None, sent), Node(None, own)) is expected


@sb.recoverable()
def even(nodes):
    return nodes[0].term % 2 == 0


@sb.recoverable()
def negative(nodes):
    return nodes[0].term < 0


@pytest.mark.parametrize(
    ("prop", "stop", "is_violated"),
    [(even, "when", True), (even, "limit", False), (negative, "when", False)],
)
def test_a_trap_needs_a_reachable_goal_and_no_bound(prop, stop, is_violated):
    @sb.timeout(**{stop: lambda s: s.term < 1})
    def tick(self, s):
        return sb.Outcome(evolve(s, term=s.term + 1))

    system = sb.Simulation(variant(tick=tick, properties=(prop,))(nodes=1)).plan.system()
    start = next(system.initial_states())
    run = ((None, start), *system.successors(start))
    assert ProgressTest(system, prop).is_violated_by(run) is is_violated


@pytest.mark.parametrize("kind", ["recoverable", "eventually"])
def test_the_lasso_of_a_hunt_replays(command, tmp_path, kind):
    above = f"from splitbrain import {kind}\n@{kind}()\n"
    above += "def elects(nodes):\n    return any(node.leads for node in nodes)\n"
    name = write_variant(tmp_path, "properties = (elects,)", above)
    out = tmp_path / "split-vote.trace"
    assert command("check", name, "--search", "hunt", "--seed", SEED, "--out", out) == 13
    assert command.json("replay", out, "--model", name)["replays"]
