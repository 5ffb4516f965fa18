"""`--search hunt`: its walks are real runs, its findings are minimal, and its seed repeats them."""

import json
from random import Random

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks.check import check
from splitbrain.checks.hunt_runner import hunting
from splitbrain.checks.plan import change_environment
from splitbrain.cli.reports.progress import Ticker
from splitbrain.loading import job_process
from splitbrain.loading.registry import find, installed
from splitbrain.loading.transfer import MARK
from splitbrain.search.api import HUNTING, Counts, Limits
from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.hunter import Hunter
from splitbrain.search.hunt.scale import Scale
from splitbrain.search.hunt.scheduler import Scheduler
from splitbrain.search.hunt.strategies.phases import Phases
from splitbrain.search.hunt.walk import Walk, WalkEndedError
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.system import System
from tests.oracle.random_models import OperatedModel, RandomModel
from tests.support.clock import Clock
from tests.support.larger_rows import TUNED_ROWS, plan_of
from tests.support.one_property import checked, stated
from tests.support.output_schema import VALIDATOR
from tests.support.places import ROOT
from tests.tiers.markers import marked


def hunted(row, nodes, walks=3_000, control=False, **options):
    plan = plan_of(row, nodes, control)[0]
    return check(plan.searched(search="hunt", limits=Limits(walks=walks), **options))


def assert_walks_are_runs(system, walks):
    """Returns the kinds of the steps."""
    table, kinds = EventTable(system), set()

    def observe(before, action, after):
        assert (action, after) in system.successors(before)
        kinds.add(action.kind)

    for seed in range(walks):
        walk = Walk(system, next(system.initial_states()), Random(seed), 40, observe)
        try:
            scheduler = Scheduler(walk, table, Scale())
            Phases(scheduler).run()
            scheduler.come_to_rest()
        except WalkEndedError:
            assert walk.steps_taken >= 40
    return kinds


@pytest.mark.release
def test_every_step_is_one_of_the_system_and_every_kind_occurs():
    kinds = set()
    for seed in range(120):
        case = (OperatedModel if seed % 3 == 0 else RandomModel)(seed)
        kinds |= assert_walks_are_runs(System(case.model, change_environment(None, case.scope)), 6)
    assert kinds >= {
        "deliver", "timeout", "poll", "meet", "request", "suspect", "crash", "restart", "disk-lost",
        "pause", "resume", "cut", "heal", "drop", "duplicate", "terminate", "stop", "ready",
    }  # fmt: skip


@pytest.mark.release
@pytest.mark.parametrize(
    "name",
    marked(
        [model.name for model in installed()],
        ci=["bully", "elasticsearch-shards", "eureka-cluster"],
    ),
)
def test_every_step_of_a_shipped_model_is_one_of_the_system(name):
    protocol = find(name).build({})
    assert assert_walks_are_runs(System(protocol, change_environment(protocol.world(), {})), 5)


def replayed(system, start, moves):
    """The states of the run that skips the impossible steps. It uses no code of the hunt."""
    states = [start]
    for action, _ in moves:
        key = action.kind, action.name, action.process, action.envelope
        alike = (
            after
            for other, after in system.successors(states[-1])
            if (other.kind, other.name, other.process, other.envelope) == key
        )
        states += [*alike][:1]
    return states


@pytest.mark.release
@pytest.mark.parametrize("row", ["raft/vote-without-log", "paxos/acceptor-loses-disk"])
def test_a_bug_is_found_among_seven_nodes_and_no_step_can_go(row):
    report = hunted(row, 7)
    (result,) = report.results
    assert (result.verdict, report.exit_code) == ("violated", 12)
    assert len(result.run) - 1 <= min(result.found, 3 * plan_of(row, 7)[1])
    system, (start, *moves) = report.system, result.run
    for at in range(len(moves) + 1):
        monitor = Monitor(system, [result.property], system.folds)
        states = replayed(system, start[1], moves[:at] + moves[at + 1 :])
        assert any(map(monitor.on_state, states)) == (at == len(moves))


@pytest.mark.release
@pytest.mark.parametrize("row", TUNED_ROWS)
def test_a_control_is_never_violated_and_never_holds(row):
    report = hunted(row, 5, walks=40, control=True)
    assert (report.verdict, report.exploration.counts.walks) == ("undetermined", 40)


@pytest.fixture
def with_workers(monkeypatch):
    monkeypatch.setattr(hunting, "ALONE_SECONDS", 0)
    monkeypatch.delenv(MARK)


@pytest.mark.release
@pytest.mark.parametrize("until", [pytest.param("violated", marks=pytest.mark.ci), "decided"])
def test_a_seed_gives_the_same_finding_with_any_number_of_workers(with_workers, capsys, until):
    row, found = "paxos/own-value-beats-accepted", set()
    for seed in 1, 2:
        one, three = (hunted(row, 5, seed=seed, workers=n, until=until) for n in (1, 3))
        assert (one.workers, three.workers) == (1, 3)
        assert one.results[0].run == three.results[0].run
        found.add(one.results[0].run)
    assert len(found) == 2
    assert not capsys.readouterr().err


@pytest.mark.release
@pytest.mark.parametrize("command", [["/nowhere/python"], ["false"]], ids=["absent", "dies"])
def test_the_walks_of_a_lost_worker_are_taken(with_workers, monkeypatch, capsys, command):
    monkeypatch.setattr(job_process, "interpreter", lambda *_: (command, None))
    one, two = (hunted("paxos/own-value-beats-accepted", 5, workers=n) for n in (1, 2))
    assert one.results[0].run == two.results[0].run is not None
    assert "warning: " in capsys.readouterr().err


@pytest.mark.release
@pytest.mark.parametrize("model", ["majority_vote.py", "implementations/server.py"])
def test_workers_load_the_code_of_a_user(with_workers, command, model):
    found = command.json(
        "check",
        ROOT / "examples" / model,
        "--search",
        "hunt",
        "--walks",
        20,
        "--crashes",
        0,
        "--workers",
        2,
    )
    assert (found["exit_code"], found["workers"], command.err) == (20, 2, "")


def test_a_finding_replays(command, tmp_path):
    faults = "--storage", "write-back", "--crashes", 1, "--restarts", 1
    words = "raft:VotesBeforeDisk", "--nodes", 5, *faults, "--search", "hunt", "--workers", 1
    assert command("check", *words, "--out", tmp_path / "found.trace") == 12
    assert "found by a hunt" in command.out
    assert command("replay", tmp_path / "found.trace") == 0


@pytest.mark.release
def test_continue_reports_each_property(command):
    words = "raft:VotesWithoutLog", "--set", "start=settled", "--search", "hunt", "--walks", 300
    words += "--workers", 1
    first, every = command.json("check", *words), command.json("check", *words, "--continue")
    VALIDATOR.validate(every)
    once, always = (
        {p["name"] for p in f["properties"] if p["trace_length"]} for f in (first, every)
    )
    assert once and once <= always and len(always) > 1
    assert (first["walks"] < 300) and every["stopped_by"] == "walks"
    assert "holds" not in {prop["verdict"] for prop in every["properties"]}


@pytest.mark.release
def test_the_report_names_unreached_events(command):
    assert command("check", "raft", "--search", "hunt", "--walks", 30, "--workers", 1) == 20
    assert "30 walks" in command.out and "never reached: PreVote" in command.out
    assert "holds" not in command.out


def test_a_hunt_ends_at_its_default_time_limit(command, monkeypatch):
    monkeypatch.setattr("splitbrain.search.api.HUNT_SECONDS", 0.0)
    Clock(monkeypatch)
    command("check", "paxos", "--search", "hunt", "--workers", 1, "--json")
    assert json.loads(command.out)["stopped_by"] == "time"


def test_the_progress_line_counts_walks_steps_and_local_states():
    ticker = Ticker(clock=lambda: 0.0)
    ticker.tick(Counts(transitions=900, walks=40, views=77, phase=HUNTING))
    texts = [text for _, text in ticker._parts(str)]
    assert texts == ["hunting", "40 walks", "900 steps", "77 distinct local states"]


@frozen
class Node:
    id: sb.Id
    count: int = 0
    noise: int = 0


@frozen
class Counting(sb.Protocol):
    fails: bool = False

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: s.count < 3)
    def count(self, s):
        return sb.Outcome(evolve(s, count=s.count + 1, noise=s.noise // (2 - s.count * self.fails)))

    @sb.timeout(when=lambda s: s.noise < 3)
    def fidget(self, s):
        return sb.Outcome(evolve(s, noise=s.noise + 1))


def test_an_error_in_the_model_gets_a_short_trace():
    report = checked(
        Counting(fails=True), sb.invariant()(stated(lambda views: True)), search="hunt", walks=50
    )
    assert report.exit_code == 75
    assert [action.name for action, _ in report.exploration.failure.run[1:]] == ["count"] * 3


def test_a_quiescent_state_is_reached():
    prop = sb.at_rest()(stated(lambda views: views[0].count < 3))
    (result,) = checked(Counting(), prop, search="hunt", walks=50).results
    assert result.verdict == "violated"
    assert {local.count for local in result.run[-1][1].locals} == {3}


def test_the_depth_limits_a_walk():
    prop = sb.invariant()(stated(lambda views: sum(view.count for view in views) < 9))
    assert checked(Counting(), prop, search="hunt", walks=200).verdict == "violated"
    assert checked(Counting(), prop, search="hunt", walks=200, depth=8).verdict == "undetermined"


@pytest.mark.release
@pytest.mark.parametrize("row", ["raft/counting-commits-earlier-term", "raft/vote-by-length-only"])
def test_rivals_find_bugs_that_need_several_terms(row):
    plan, _ = plan_of(row, 9)
    hunter = Hunter(plan.system, plan.properties, 0)
    assert any(hunter.walk(number, [plan.properties[0].name]) for number in range(150))
