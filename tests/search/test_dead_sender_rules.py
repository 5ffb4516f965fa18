"""A set network repeats the message of a dead node any number of times, but not forever."""

import pytest

import splitbrain as sb
from splitbrain.search.hunt.strategies.mix import hunt_seed
from tests.support import dead_leaders
from tests.support.dead_leaders import Failover

ENGINES = pytest.mark.parametrize("engine", ["reference", "table"])
MODES = pytest.mark.parametrize("crash_mode", ["auto", "abrupt"])


@pytest.mark.ci
@ENGINES
@MODES
@pytest.mark.parametrize("timing", ["synchronous", "asynchronous"])
def test_the_heartbeat_of_a_dead_leader_ends(engine, crash_mode, timing):
    scope = {"engine": engine, "crash_mode": crash_mode, "timing": timing}
    sb.check(Failover(), restarts=1, **scope).assert_holds()


@ENGINES
@MODES
@pytest.mark.parametrize("patience", [-1, 2])
def test_the_runs_after_the_last_heartbeat_are_checked(engine, crash_mode, patience):
    report = sb.check(Failover(patience=patience), engine=engine, crash_mode=crash_mode)
    assert report.traces["the_backup_takes_over"].trap.loop is None


@pytest.mark.ci
@ENGINES
def test_a_clean_crash_still_loses_no_message(engine):
    model = Failover(needs_heartbeat=True)
    sb.check(model, engine=engine).assert_holds()
    assert sb.check(model, engine=engine, crash_mode="abrupt").verdict == "violated"


@pytest.mark.ci
@ENGINES
@MODES
def test_a_leader_that_keeps_returning_may_be_heard_forever(engine, crash_mode):
    @sb.eventually_always()
    def settles(nodes, world):
        return nodes[1].follows or not nodes[1].suspicions or nodes[1].leads

    class Flapping(Failover):
        properties = (settles,)

    endless = {"crashes": {"n1": sb.UNLIMITED}, "restarts": sb.UNLIMITED}
    assert (
        sb.check(Flapping(), engine=engine, crash_mode=crash_mode, **endless).verdict == "violated"
    )


@pytest.mark.ci
@MODES
def test_a_hunt_reports_no_such_cycle(crash_mode):
    scope = {"search": "hunt", "walks": 1, "workers": 1, "crash_mode": crash_mode}
    # Only these walks test liveness.
    scope["seed"] = hunt_seed(0, restarts_first=True)
    assert sb.check(Failover(), **scope).verdict == "undetermined"
    assert sb.check(Failover(patience=-1), **scope).verdict == "violated"


@pytest.mark.ci
@pytest.mark.parametrize("suffix", [".trace", ".itf.json"])
def test_a_run_with_a_last_copy_replays(command, tmp_path, suffix):
    model = f"{dead_leaders.__file__}:Failover"
    file = tmp_path / f"run{suffix}"
    assert command("check", model, "--set=patience=2", "--out", file) == 13
    assert "the last copy" in command.out
    assert command("replay", file, "--model", model) == 0
