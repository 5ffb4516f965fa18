"""What a hunt finds by episodes alone, and how they share a hunt with its walks."""

import dataclasses
import json
import os
import re
import subprocess
import sys

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks import kinds
from splitbrain.checks.check import check
from splitbrain.checks.hunt_runner import hunting
from splitbrain.loading.registry import find
from splitbrain.loading.transfer import MARK
from splitbrain.search.api import ENDLESS, Limits
from splitbrain.search.episodes.applicability import episodes_apply
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.hunt import hunter
from splitbrain.search.hunt.modes import EPISODES_ONLY
from splitbrain.search.hunt.strategies.mix import RESTART_PERIOD
from tests.support.places import ROOT


@frozen
class Token:
    hops: int


@frozen
class Node:
    id: sb.Id
    has_begun: bool = sb.durable(False)
    seen: tuple[int, ...] = ()
    spare: int = 0


@frozen
class Relay(sb.Protocol):
    """n1 sends two tokens to n2, which notes them."""

    nodes: int = 2

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: s.id.number == 1 and not s.has_begun)
    def begin(self, s):
        sends = [send for hops in (1, 2) for send in sb.to(self.others(s), Token(hops))]
        return sb.Outcome(evolve(s, has_begun=True), sends)

    @sb.upon(Token)
    def note(self, s, msg):
        return sb.Outcome(evolve(s, seen=(*s.seen, msg.hops)[:3], spare=msg.hops))


def by_episodes(model, *properties, rounds=6, until="violated", **scope):
    plan = sb.Simulation(model, properties=properties, **scope).plan
    limits = Limits(walks=rounds)
    return check(plan.searched(search="hunt", episodes="only", limits=limits, until=until))


def steps(report):
    """Those of the first counterexample; None if there is none."""
    runs = [result.run for result in report.results if result.verdict == "violated"]
    return [action.name for action, _ in runs[0][1:]] if runs else None


def never_sees(*hops):
    @sb.invariant()
    def sees_other_tokens(nodes):
        return nodes[1].seen != hops

    return sees_other_tokens


@pytest.mark.parametrize(
    ("network", "hops", "is_possible"),
    [
        ("bag", (2, 1), True),
        ("bag", (1, 1), False),
        ("set", (1, 1), True),
        ("fifo", (1, 2), True),
        ("fifo", (2,), False),
    ],
)
def test_each_network_has_its_own_runs(network, hops, is_possible):
    report = by_episodes(Relay(), never_sees(*hops), network=network, rounds=12)
    assert steps(report) == (["begin", "Token", "Token"] if is_possible else None)
    assert report.verdict == ("violated" if is_possible else "undetermined")


def test_a_history_sees_a_crash_and_the_run_is_shortened():
    @sb.history(0)
    def notes(count, before, after):
        return count + bool(before and len(after.seen) == 1 and not before.seen)

    @sb.invariant(folds=[notes])
    def begins_once(nodes, notes):
        return notes < 2

    report = by_episodes(Relay(), begins_once, crashes=1, restarts=1)
    assert steps(report) == ["begin", "Token", "crash", "restart", "Token"]
    assert steps(by_episodes(Relay(), begins_once, crashes=1, restarts=0)) is None


def test_a_step_property_sees_a_crash_without_a_restart():
    @sb.step(over="process")
    def never_forgets(before, after):
        return len(after.seen) >= len(before.seen)

    report = by_episodes(Relay(), never_forgets, crashes=1, restarts=0)
    assert steps(report) == ["begin", "Token", "crash"]


def test_a_state_beyond_a_bound_is_checked_but_not_expanded():
    @frozen
    class Bounded(Relay):
        @sb.bound()
        def sees_nothing(self, nodes):
            return not nodes[1].seen

    assert steps(by_episodes(Bounded(), never_sees(1))) == ["begin", "Token"]
    assert steps(by_episodes(Bounded(), never_sees(1, 2))) is None


@frozen
class Fragile(Relay):
    @sb.upon(Token)
    def note(self, s, msg):
        assert s.seen != (1,), "a second token"
        return super().note(s, msg)


def test_an_exception_in_a_handler_has_its_run():
    failure = by_episodes(Fragile(), never_sees(3)).exploration.failure
    assert "a second token" in failure.what
    assert [action.name for action, _ in failure.run[1:]] == ["begin", "Token", "Token"]


def test_an_exception_in_a_property_has_its_run():
    @sb.invariant()
    def divides(nodes):
        return 1 // (2 - len(nodes[1].seen)) >= 0

    failure = by_episodes(Relay(), divides).exploration.failure
    assert "ZeroDivisionError" in failure.what
    # The main process of a hunt repeats a worker's round for this name alone.
    plan = sb.Simulation(Relay(), properties=[divides]).plan
    walker = hunter.Hunter(plan.system, plan.properties, seed=0, mode=EPISODES_ONLY)
    assert [*walker.walk(0, [NO_FAILURE.name], counts=False)] == [NO_FAILURE.name]


@dataclasses.dataclass(frozen=True)
class Record:
    id: sb.Id
    has_begun: bool = False
    seen: tuple[int, ...] = ()
    spare: int = 0


@pytest.mark.parametrize("cls", [Node, Record])
@pytest.mark.parametrize(
    "is_bad",
    [
        lambda node: node == type(node)(node.id, False, (1, 2), 2),
        lambda node: getattr(node, "".join(["spa", "re"]), 0) == 2,
        lambda node: "(1, 2)" in str(node),
    ],
    ids=["equality", "computed name", "text"],
)
def test_a_property_may_use_fields_that_it_does_not_name(cls, is_bad):
    @frozen
    class Viewed(Relay):
        def view(self, s):
            return cls(s.id, s.has_begun, s.seen, s.spare)

    @sb.invariant()
    def is_good(nodes):
        return not is_bad(nodes[1])

    assert by_episodes(Viewed(), is_good).verdict == "violated"


def test_a_round_goes_on_to_a_violation_behind_another():
    @sb.invariant()
    def sees_nothing(nodes):
        return not nodes[1].seen

    report = by_episodes(Relay(), sees_nothing, never_sees(1, 2), rounds=1, until="decided")
    assert [result.verdict for result in report.results] == ["violated", "violated"]


@pytest.mark.parametrize(
    ("name", "scope", "applies"),
    [
        ("raft", {}, True),
        ("raft", {"timing": "synchronous"}, False),
        ("patroni", {}, False),
        ("elasticsearch-shards", {}, False),
        ("kafka", {}, False),
    ],
)
def test_episodes_need_asynchronous_messages_and_no_shared_component(name, scope, applies):
    plan = sb.Simulation(find(name).build({}), **scope).plan
    assert episodes_apply(plan.system(), plan.properties) is applies


@pytest.mark.release
def test_episodes_get_at_least_half_of_the_work_even_beside_a_property_of_progress():
    protocol = find("raft").build({"nodes": 5})
    wanted = [p for p in protocol.properties if p.name == "election_safety"]
    wanted += [p for p in protocol.properties if p.is_progress]
    plan = sb.Simulation(protocol, properties=wanted).plan
    plan = plan.searched(search="hunt", limits=Limits(walks=ENDLESS))
    walker = hunter.Hunter(plan.system, wanted, seed=0, mode=kinds.hunt_mode(plan))
    for number in range(RESTART_PERIOD):
        assert not walker.walk(number, [wanted[0].name])
    assert 2 * walker.statistics.episode_work >= walker.statistics.work


RAFT = f"{ROOT}/examples/errata/figure8.py:CountsEarlierTerms"


@pytest.mark.release
def test_a_seed_gives_one_result_with_any_workers_hash_seed_or_memory(command, monkeypatch):
    def result(text):
        facts = json.loads(text)
        assert facts["tallies"]["episodes"]
        return facts["properties"][0]["itf"]["states"]

    arguments = ["check", RAFT, "--search=hunt", "--time-limit=3600", "--json", "--json-trace"]
    assert command(*arguments, "--workers=1") == 12
    expected = result(command.out)
    environment = os.environ | {"PYTHONHASHSEED": "77"}
    other = [sys.executable, "-m", "splitbrain", *arguments, "--workers=1"]
    assert result(subprocess.run(other, env=environment, capture_output=True).stdout) == expected
    monkeypatch.setattr(hunter, "RENEWAL_RESULTS", 1)
    monkeypatch.setattr(hunting, "ALONE_SECONDS", 0)
    monkeypatch.delenv(MARK)
    assert command(*arguments, "--workers=3") == 12
    assert result(command.out) == expected


@frozen
class Seeing(Relay):
    properties = (never_sees(2, 1),)


def test_a_hunt_reports_its_episodes_and_takes_none_with_a_number_of_walks(command, monkeypatch):
    monkeypatch.setattr(hunter.StrategyMix, "drive", lambda *arguments, **options: None)
    arguments = "check", f"{__file__}:Seeing", "--search=hunt", "--workers=1"
    assert command(*arguments) == 12
    assert re.search(r"^seed 0: \d+ walks, \d+ episodes, ", command.out, re.MULTILINE)
    assert command(*arguments, "--walks", 200) == 20
    assert "seed 0: 200 walks, 0 steps" in command.out
