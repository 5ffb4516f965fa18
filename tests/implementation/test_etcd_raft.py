"""Hunts in the store on etcd's raft, and the Go tests that confirm their findings. They need Go."""

import json
import sys
from functools import cache

import pytest

from benchmarks.recall.drivers import build
from benchmarks.recall.faults import VARIABLE, read_faults
from tests.support.places import ROOT
from tests.support.toolchains import ENVIRONMENT, require, run

STORE = ROOT / "examples/implementations/etcd_raft/store"
MAIN = sys.executable, "-c", "from splitbrain.cli.main import main; main()"
HUNT = "--search hunt --workers 1 --time-limit 3600"


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    require(["go", "mod", "download"], STORE)

    @cache
    def port(version):
        if version == "3.7.0":
            return STORE
        folder = tmp_path_factory.mktemp("etcd") / version
        ran = run([sys.executable, "port.py", version, folder], STORE)
        assert ran.returncode == 0, ran.stderr
        return folder

    return port


def splitbrain(folder, words, *more):
    return json.loads(run([*MAIN, *words.split(), *more, "--json"], folder).stdout)


@pytest.mark.release
def test_a_hunt_finds_a_reverted_fix(tmp_path, monkeypatch):
    """Before the library's commit bd3c759, a leader could leave a joint configuration twice."""
    require(["go", "mod", "download"], STORE)
    # The suite's own cache folder would make Go compile its standard library again.
    with monkeypatch.context() as context:
        context.delenv("XDG_CACHE_HOME", raising=False)
        folder = build("etcd", read_faults("tuning"), ROOT, tmp_path)
    monkeypatch.setitem(ENVIRONMENT, VARIABLE, "leaves-joint-twice")
    scope = "--set joint=true --nodes 3 --crashes 0 --drops 0 --requests 2 --depth 80"
    options = f"{scope} --walks 100 --property no_panic --out bug.trace"
    found = splitbrain(folder, f"check membership.py {HUNT} {options}")
    assert found["exit_code"] == 12
    assert "can't leave a non-joint config" in (folder / "bug.trace").read_text()
    replay = "replay --model membership.py bug.trace"
    assert splitbrain(folder, replay)["replays"]
    monkeypatch.delitem(ENVIRONMENT, VARIABLE)
    assert not splitbrain(folder, replay)["replays"]


@pytest.mark.release
@pytest.mark.parametrize(
    ("version", "options", "code"),
    [
        pytest.param("3.2.32", "--property recovers --set pre_vote=true", 13, id="stuck"),
        pytest.param("3.6.0", "--property linearizable", 12, id="stale"),
        pytest.param("3.7.0", "--property linearizable --set confirms_reads=false", 12, id="local"),
        pytest.param("3.7.0", "--property linearizable --set awaits_index=false", 12, id="early"),
    ],
)
def test_a_bug_is_found_and_replays(release, tmp_path, version, options, code):
    folder, trace = release(version), tmp_path / "bug.trace"
    found = splitbrain(folder, f"check etcd_store.py {HUNT} --walks 3000 {options} --out", trace)
    assert (found["exit_code"], found["properties"][0]["verdict"]) == (code, "violated")
    assert splitbrain(folder, "replay --model etcd_store.py", trace)["replays"]


@pytest.mark.release
@pytest.mark.parametrize(
    ("adapter", "events"),
    [
        ("../etcd_raft.py", {"propose"}),
        ("etcd_store.py --set pre_vote=true", {"get", "retry", "compact", "transfer"}),
        ("etcd_store.py --set late_flush=true --set late_apply=true", {"flush", "apply"}),
        ("membership.py --set least_voters=2", {"add", "remove", "demote"}),
    ],
)
def test_the_current_release_recovers(release, adapter, events):
    found = splitbrain(release("3.7.0"), f"check {adapter} {HUNT} --walks 50")
    assert found["exit_code"] == 20
    assert found["tallies"]["recovered"] == found["tallies"]["recovery_phases"] > 0
    assert events <= {name.partition("(")[0] for name, n in found["coverage"].items() if n}


@pytest.mark.release
@pytest.mark.parametrize(
    ("version", "name", "printed"),
    [
        ("3.2.32", "PreVoteWithLaggingVoter", "stuck:"),
        ("3.6.0", "PreVoteWithLaggingVoter", "--- PASS"),
        ("3.6.0", "RetriedReadAtDeposedLeader", "stale read:"),
        ("3.7.0", "RetriedReadAtDeposedLeader", "--- PASS"),
        ("3.7.0", "ReadAtRemovedLeader", "stale read:"),
        ("3.7.0", "LeaderLeavesTwoVoters", "stuck:"),
    ],
)
def test_without_the_checker(release, version, name, printed):
    assert printed in run(["go", "test", "-vet=off", "-v", "-run", name], release(version)).stdout


@pytest.mark.release
def test_an_unknown_field_of_the_config_is_an_error(release):
    found = splitbrain(release("3.7.0"), f"check etcd_store.py {HUNT} --walks 1 --set config=Max=1")
    assert "cannot set raft.Config.Max" in json.dumps(found)


@pytest.mark.parametrize(
    ("version", "error"), [("3.4.0", "is not a release of"), ("3.6.0", "cannot build 3.6.0 in")]
)
def test_port_refuses_an_unknown_release_and_an_existing_folder(tmp_path, version, error):
    ran = run([sys.executable, "port.py", version, tmp_path], STORE)
    assert ran.returncode
    assert error in ran.stderr
    assert not [*tmp_path.iterdir()]
