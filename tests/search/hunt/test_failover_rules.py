"""A hunt tries a failover, or its verdict says that it has not."""

import json

import pytest

from splitbrain import Implementation, Recovery, Simulation, check, request, timeout
from splitbrain.properties.election import election_safety, terms_never_fall
from splitbrain.properties.standard import ELECTION
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.search.hunt.baseline import Baseline
from splitbrain.search.hunt.hunter import Hunter
from splitbrain.search.hunt.recovery.endings import Ending, endings
from splitbrain.search.hunt.recovery.failover import FailoverPhase
from splitbrain.search.hunt.recovery.stalls import first_stall
from splitbrain.search.hunt.trial import Finding
from splitbrain.semantics.watchdog import Stopped, Watchdog
from splitbrain.spec.real_code.harness import NEWEST_RECOVERY, Harness
from splitbrain.spec.subject import subject_of
from tests.support.verdicts import conditions


class Highest(Implementation):
    """The highest node that was heard from recently leads."""

    patience: int = 2
    recovery = Recovery(periodic="tick", rounds=20)

    def __init__(self, id, peers, disk, send):
        self.send = send
        self.silence = dict.fromkeys(peers, 0)

    @timeout(times=3)
    def tick(self):
        for peer in self.silence:
            self.silence[peer] += 1
            self.send(peer, "alive")

    @request()
    def put(self):
        pass

    def receive(self, src, message):
        self.silence[src] = 0

    def view(self):
        leader = max([self.id, *(p for p, ticks in self.silence.items() if ticks < self.patience)])
        return LeaderView(id=self.id, leads=leader == self.id, follows=leader)


def declaring(**members):
    return type("Declaring", (Highest,), members)


def simulation(model, version=NEWEST_RECOVERY, crashes=1):
    live = subject_of(model).for_single_runs()
    return Simulation(subject_of(live).with_harness(Harness("varied", version)), crashes=crashes)


def hunt(model, **options):
    return check(model, search="hunt", workers=1, **{"walks": 3} | options)


@pytest.mark.ci
def test_periodic_timers_must_replace_a_dead_leader():
    stuck = simulation(Highest.model(patience=10_000))
    assert "n3 stayed down" in first_stall(stuck.system, stuck.state).text
    correct = simulation(Highest.model())
    assert first_stall(correct.system, correct.state) is None


@pytest.mark.parametrize("version", [1, 2])
def test_a_stored_phase_keeps_all_its_nodes(version):
    stuck = simulation(Highest.model(patience=10_000), version)
    assert first_stall(stuck.system, stuck.state) is None


@pytest.mark.release
@pytest.mark.parametrize(
    ("rounds", "patience", "version", "is_stuck"),
    [
        pytest.param({}, 500, NEWEST_RECOVERY, False, marks=pytest.mark.ci),
        ({}, 10_000, NEWEST_RECOVERY, True),
        ({"rounds": 150}, 500, NEWEST_RECOVERY, True),
        ({}, 500, 3, True),
    ],
)
def test_a_slow_election_is_no_stalled_one(rounds, patience, version, is_stuck):
    adapter = declaring(recovery=Recovery(periodic="tick", **rounds))
    run = simulation(adapter.model(patience=patience), version)
    phase = FailoverPhase(run.system, run.state, Ending((0, 1), loses_messages=False))
    assert bool(phase.run()) == is_stuck


@pytest.mark.release
def test_a_goal_that_is_the_only_stage_may_be_slow_too():
    recovery = Recovery(periodic="tick", goal=lambda views: any(view.leads for view in views))
    run = simulation(declaring(recovery=recovery).model(patience=400))
    assert FailoverPhase(run.system, run.state, Ending((0, 1), loses_messages=False)).run() is None


@pytest.mark.ci
def test_the_wait_for_a_slow_election_can_be_interrupted():
    run = simulation(declaring(recovery=Recovery(periodic="tick")).model(patience=10_000))
    run.system.watchdog = Watchdog()
    run.system.watchdog.interrupted = True
    with pytest.raises(Stopped):
        FailoverPhase(run.system, run.state, Ending((0, 1), loses_messages=False)).run()


@pytest.mark.release
def test_a_failover_may_take_thousands_of_ticks(full_work):
    run = simulation(declaring(recovery=Recovery(periodic="tick")).model(patience=4_000))
    phase = FailoverPhase(run.system, run.state, Ending((0, 1, 2), loses_messages=False))
    assert phase.run() is None
    assert phase.has_tested_failover


def test_a_configured_primary_is_stopped_only_if_another_node_has_led():
    run = simulation(declaring(recovery=Recovery(periodic="tick", write="put")).model(patience=1))
    assert {len(ending.core) for ending in endings(run.system, run.state)} == {3}
    run.step(*run.enabled("timeout", "n1"))
    assert {len(ending.core) for ending in endings(run.system, run.state)} == {2, 3}


class Loyal(Highest):
    """It never gives up on a node that it has heard twice."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.heard = []

    def receive(self, src, message):
        self.silence[src] = -10_000 if src in self.heard else 0
        self.heard.append(src)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("adapter", "crashes", "is_stuck", "is_tested"),
    [
        (Highest, 1, False, True),
        (Loyal, 1, True, True),
        (Loyal, 0, False, False),
        (Loyal, "n1=1", False, False),
        (declaring(detect=timeout()(lambda self: None)), 1, False, False),
    ],
)
def test_a_settled_leader_crashes_if_the_scope_allows_it(adapter, crashes, is_stuck, is_tested):
    run = simulation(adapter.model(), crashes=crashes)
    phase = FailoverPhase(run.system, run.state, Ending((0, 1, 2), loses_messages=False))
    assert bool(phase.run()) == is_stuck
    assert phase.has_tested_failover == is_tested


@pytest.mark.release
@pytest.mark.parametrize("name", [pytest.param("run.trace", marks=pytest.mark.ci), "run.json"])
def test_a_failed_failover_replays(command, tmp_path, name):
    model = f"{__file__}:Loyal"
    assert (
        command(
            "check",
            model,
            "--search=hunt",
            "--walks=1",
            "--ci",
            "--workers=1",
            "-o",
            tmp_path / name,
        )
        == 13
    )
    assert command("replay", tmp_path / name, "--model", model) == 0
    assert "stayed down" in " ".join(command.out.split())


def test_a_panic_in_a_failover_names_the_crash():
    class Panicking(Highest):
        @timeout()
        def tick(self):
            super().tick()
            assert self.silence.get(max(self.silence)) < 2

    run = simulation(Panicking.model())
    assert (
        "panics during recovery from a crash of the leader"
        in first_stall(run.system, run.state).text
    )


@pytest.mark.parametrize("changes", [{"is_in_failover": False}, {"stage": "commit a new write"}])
def test_an_accepted_failover_does_not_explain_a_stall_of_all_nodes(changes):
    run = simulation(Loyal.model())
    hunter = Hunter(lambda: run.system, (), seed=0)
    stall = first_stall(run.system, run.state)._replace(**changes)
    finding = Finding(run.run, 0, {}, hunter.testbed({}), stall=stall)
    hunter.baseline = Baseline((hunter.accepted_signature(stall.group, finding),))
    assert hunter.is_accepted(stall.group, finding)
    assert not hunter.is_accepted(
        stall.group, finding._replace(stall=stall._replace(core=(0, 1, 2)))
    )


@pytest.mark.ci
def test_json_and_pytest_also_learn_of_an_untested_failover(command):
    command("check", f"{__file__}:Highest", "--search=hunt", "--walks=1", "--crashes=0", "--json")
    assert "no crash" in json.loads(command.out)["untested_failover"]
    with pytest.warns(UserWarning, match="failover was not tested"):
        hunt(Highest.model(), walks=20, crashes=0).assert_passes()


@pytest.mark.parametrize(
    ("recovery", "options", "why"),
    [
        (None, {}, "declares no `recovery`"),
        (Recovery(periodic="tick", needs_all=True), {}, "needs_all"),
        (Recovery(periodic="tick", goal=bool), {}, "only a goal"),
        (Highest.recovery, {"crashes": 0}, "--restarts 0"),
        (Highest.recovery, {"properties": ["terms_never_fall"]}, "not selected"),
    ],
)
def test_the_verdict_says_why_failover_was_not_tested(recovery, options, why):
    model = declaring(recovery=recovery, properties=(terms_never_fall,)).model()
    _, _, reason = conditions(hunt(model, **options)).partition("Not checked: failover")
    assert why in reason


@pytest.mark.ci
def test_a_gate_walks_on_until_a_failover_was_tested(command):
    options = ("--search", "hunt", "--workers", "1", "--walks", "1", "--ci")
    assert command("check", f"{__file__}:Highest", *options) == 0
    assert "failover" in command.out
    assert "Not checked: failover" not in command.out


class InMemory(Implementation):
    nodes: int = 2
    step: int = 1
    properties = (terms_never_fall,)

    def __init__(self, id, peers, disk, send):
        self.term = 0

    @timeout(times=1)
    def campaign(self):
        self.term += self.step

    def receive(self, src, message):
        pass

    def view(self):
        return LeaderView(id=self.id, leads=bool(self.term), term=self.term)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("step", "faults", "verdict"),
    [
        (1, {"crashes": 1}, "holds"),
        (1, {"crashes": 1, "restarts": "n2=1"}, "violated"),
        (1, {"crashes": 1, "restarts": 1}, "violated"),
        (1, {"crashes": 1, "rollouts": 1}, "violated"),
        (-1, {"crashes": 1}, "violated"),
    ],
)
def test_only_a_node_that_never_returns_may_lose_its_term(step, faults, verdict):
    assert check(InMemory.model(step=step), **faults).verdict == verdict


@pytest.mark.ci
def test_an_election_without_terms_gets_advice_on_its_properties(capsys):
    hunt(declaring(properties=ELECTION).model(), walks=1)
    assert "one_leader if" in capsys.readouterr().err
    report = check(declaring(properties=ELECTION).model(), properties=[election_safety])
    assert "check one_leader" in report.traces["election_safety"].reason


@pytest.mark.ci
def test_a_finding_that_was_accepted_with_the_earlier_wording_stays_accepted(tmp_path):
    model = declaring(properties=(election_safety,), recovery=None).model(patience=1)
    reason = hunt(model, walks=20, crashes=0, findings=tmp_path).traces["election_safety"].reason
    [saved] = tmp_path.glob("*.trace")
    earlier = saved.read_text().replace(reason, "n1 and n3 both lead in term None")
    assert "term None" in earlier
    saved.unlink()
    (tmp_path / "accepted").mkdir()
    (tmp_path / "accepted" / saved.name).write_text(earlier)
    assert hunt(model, crashes=0, findings=tmp_path).report.exploration.hunt.accepted == 1
