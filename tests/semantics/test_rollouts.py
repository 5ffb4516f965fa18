"""A rollout stops and restarts every process in turn."""

import pytest
from attrs import evolve, frozen

from splitbrain import (
    Id,
    Outcome,
    Protocol,
    ReadinessProbe,
    Restart,
    Simulation,
    StepError,
    Terminate,
    check,
    durable,
    invariant,
    recoverable,
    timeout,
    upon,
)
from splitbrain.errors import UsageError

ENGINES = pytest.mark.parametrize("engine", ["reference", "table"])


@frozen
class Node:
    id: Id
    joined: bool = True
    starts: int = durable(0)
    up: bool = True


@invariant()
def a_majority_serves(views):
    """A majority is up and has joined."""
    return 2 * sum(view.up and view.joined for view in views) > len(views)


@invariant()
def restarted_once(views):
    """No process restarts twice."""
    return all(view.starts < 2 for view in views)


@recoverable(after=("restart",))
def all_rejoin(views):
    """Every process is up and has joined."""
    return all(view.up and view.joined for view in views)


@frozen
class Unprobed(Protocol):
    properties = (a_majority_serves, restarted_once, all_rejoin)

    def initial(self, id):
        return Node(id)

    def symmetric(self):
        return (self.processes(),)

    @upon(Restart)
    def restart(self, s):
        return Outcome(evolve(s, joined=False, starts=s.starts + 1))

    @timeout(when=lambda s: not s.joined and s.starts)
    def join(self, s):
        return Outcome(evolve(s, joined=True))


@frozen
class Joining(Unprobed):
    @upon(ReadinessProbe)
    def probe(self, s):
        return Outcome(s) if s.joined else ()


@frozen
class Leaving(Joining):
    @upon(Terminate)
    def leave(self, s):
        return Outcome(evolve(s, joined=False))


def verdicts(model, **options):
    report = check(model, go_on=True, **options)
    return [*map(str, report.verdicts.values())]


@pytest.mark.release
@ENGINES
@pytest.mark.parametrize("symmetry", [False, True])
@pytest.mark.parametrize("model", [Joining(), Leaving()])
def test_only_the_gate_keeps_a_majority(model, engine, symmetry):
    options = {"engine": engine, "symmetry": symmetry}
    assert verdicts(model, rollouts=1, **options) == ["violated", "holds", "holds"]
    assert verdicts(model, rollouts=1, gate="rejoined", **options) == ["holds"] * 3
    assert verdicts(model, rollouts=2, gate="rejoined", **options) == ["holds", "violated", "holds"]


@pytest.mark.ci
@ENGINES
def test_number_of_states(engine):
    # One state for each set of restarted processes, and three for each way to extend such a set.
    report = check(Joining(), rollouts=1, gate="rejoined", engine=engine)
    assert report.distinct == 2**3 + 3 * (3 * 2**2)


def test_the_steps_of_one_process():
    sim = Simulation(Leaving(), rollouts="n1=1,n2=1", gate="rejoined")
    for kind in ("terminate", "stop", "restart", "timeout", "ready"):
        with pytest.raises(StepError):
            sim.step(kind="terminate", process="n2" if kind != "terminate" else "n3")
        sim.step(kind=kind, process="n1")
    assert [step.label for step in sim.enabled()] == ["n2 terminate"]


def test_an_orderly_stop_flushes_and_a_crash_does_not():
    for kind, starts in (("stop", 1), ("crash", 0)):
        sim = Simulation(Joining(nodes=1), rollouts=2, crashes=1, storage="write-back")
        for step in ("stop", "restart", kind):
            sim.step(kind=step)
        assert sim.state.locals[0].starts == starts


def test_a_stopped_process_can_lose_its_disk():
    sim = Simulation(Joining(nodes=1), rollouts=2, lost_disks=1)
    for kind in ("stop", "restart", "stop", "disk-lost"):
        sim.step(kind=kind)
    assert sim.state.locals[0].starts == 0


def test_the_gate_rejoined_needs_a_probe():
    with pytest.raises(UsageError, match="no handler of ReadinessProbe"):
        check(Unprobed(), rollouts=1, gate="rejoined")


@pytest.mark.ci
def test_a_trace_of_a_rollout_replays(command, tmp_path):
    trace = tmp_path / "rollout.trace"
    options = ("--rollouts", 1, "--property", "a_majority_serves", "--out", trace)
    assert command("check", f"{__file__}:Leaving", *options) == 12
    assert "a rolling restart waits only until each node has started" in " ".join(
        command.out.split()
    )
    assert command("replay", trace, "--model", f"{__file__}:Leaving") == 0, command.err
