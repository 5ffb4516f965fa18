"""The worked examples, on the real libraries. They need Go, Cargo, and pip's access to PyPI.

PySyncObj's issues 84 (two leaders after a restart) and 166 (a falling commit index) are the
independent record of the two bugs in old releases.
"""

import json
import os
import runpy
import subprocess
import sys
from types import SimpleNamespace

import pytest

from tests.support.places import ROOT
from tests.support.toolchains import ENVIRONMENT, copy_example, require, run

EXAMPLES = ROOT / "examples/implementations"
TRACES = ROOT / "tests/implementation/library_traces"
RESTART = "--crashes 1 --restarts 1"
TWO_TERMS = "--set terms=2 --set beats=2 --requests 0"
TWO_WRITES = "--set beats=4 --requests 2 --drops 1"


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    """Install a release of PySyncObj in a folder of its own, and return the environment for it."""

    def install(version):
        folder = tmp_path_factory.getbasetemp() / f"pysyncobj-{version}"
        if not folder.exists():
            pip = sys.executable, "-m", "pip", "install", "-q", "--no-cache-dir", "--target", folder
            subprocess.run([*pip, f"pysyncobj=={version}"], check=True)
        return os.environ | {"PYTHONPATH": str(folder)}

    return install


@pytest.fixture
def go():
    require(["go", "version"], ROOT)
    return ENVIRONMENT


@pytest.fixture(scope="module")
def raft_rs(tmp_path_factory):
    folder = copy_example("raft_rs", tmp_path_factory.mktemp("rust"))
    require(["cargo", "fetch"], folder)
    return folder


def check(example, options, environment):
    main = sys.executable, "-c", "from splitbrain.cli.main import main; main()"
    words = [*main, "check", EXAMPLES / example, "--json", *options.split()]
    return json.loads(subprocess.run(words, env=environment, stdout=subprocess.PIPE).stdout)


def replay(example, trace, environment):
    """The output of `splitbrain replay` for a saved trace, on one line."""
    model = f"--model={EXAMPLES / example}"
    words = [sys.executable, "-m", "splitbrain", "replay", model, TRACES / f"{trace}.trace"]
    output = subprocess.run(words, env=environment, stdout=subprocess.PIPE, encoding="utf-8").stdout
    return " ".join(output.split())


def violations(found):
    broken = (p for p in found["properties"] if p["verdict"] == "violated")
    return {p["name"]: p["trace_length"] for p in broken}


@pytest.mark.release
@pytest.mark.parametrize(
    ("version", "options", "expected"),
    [
        pytest.param(
            "0.3.15",
            f"{RESTART} --requests 0 --set beats=0 --property election_safety",
            {"election_safety": 8},
            id="two-leaders",
        ),
        pytest.param("0.3.17", f"{RESTART} --requests 0 --set beats=0", {}, id="one-leader"),
        pytest.param("0.3.11", TWO_TERMS, {"applied_versions_never_fall": 12}, id="commit-falls"),
        pytest.param("0.3.17", TWO_TERMS, {}, id="commit-stays", marks=pytest.mark.soak),
        pytest.param(
            "0.3.17",
            f"{TWO_WRITES} --set batch=7",
            {"committed_entries_are_durable": 19},
            id="two-batches",
            marks=pytest.mark.soak,
        ),
        pytest.param("0.3.17", TWO_WRITES, {}, id="one-batch", marks=pytest.mark.soak),
    ],
)
def test_pysyncobj(release, version, options, expected):
    found = check("syncobj.py", options, release(version))
    assert (found["exit_code"], violations(found)) == (12 if expected else 0, expected)


@pytest.mark.release
@pytest.mark.parametrize(("size", "lost"), [("40000", "['z']"), ("100", "[]")])
def test_pysyncobj_loses_a_write_without_the_checker(release, size, lost):
    words = [sys.executable, EXAMPLES / "syncobj_lost_write.py", size]
    printed = subprocess.run(words, env=release("0.3.17"), capture_output=True, text=True).stdout
    assert "acknowledged ['x', 'y', 'z']" in printed
    assert "b leads: True" in printed
    assert printed.endswith(f"lost: {lost}\n")


@pytest.mark.release
@pytest.mark.parametrize(("size", "committed"), [("40000", []), ("100", ["x", "y", "z"])])
def test_pysyncobj_is_stuck_without_the_checker(release, size, committed):
    words = [sys.executable, EXAMPLES / "syncobj_stuck.py", size]
    printed = subprocess.run(words, env=release("0.3.17"), capture_output=True, text=True).stdout
    assert printed == f"a leads: True; committed: {committed}\n"


@pytest.mark.release
def test_pysyncobj_logs_in_a_replay(release):
    output = replay("syncobj.py", "syncobj_falling_commit", release("0.3.17"))
    assert "n2| CRITICAL pysyncobj.syncobj: truncating already-applied" in output


@pytest.mark.release
def test_pysyncobj_recovers_with_one_batch(release):
    hunt = "--search hunt --workers 1 --walks 50 --time-limit 3600 --property recovers"
    found = check("syncobj.py", f"{hunt} --set batch=65536", release("0.3.17"))
    assert (found["exit_code"], found["tallies"]["recovered"]) == (20, 50)


@pytest.mark.release
@pytest.mark.parametrize(
    ("options", "expected"),
    [
        pytest.param(
            f"{RESTART} --set stores_vote=false", {"election_safety": 8}, id="two-leaders"
        ),
        pytest.param(RESTART, {}, id="one-leader"),
        pytest.param("--set terms=2", {}, id="two-terms", marks=pytest.mark.soak),
    ],
)
def test_etcd(go, options, expected):
    found = check("etcd_raft/etcd_raft.py", options, go)
    assert (found["exit_code"], violations(found)) == (12 if expected else 0, expected)


@pytest.mark.release
def test_etcd_status_is_an_incomplete_key(go):
    found = check("etcd_raft/etcd_raft.py", "--set status_key=true", go)
    assert found["exit_code"] == 75
    assert "incomplete state key" in found["error"]["message"]


@pytest.mark.release
def test_etcd_logs_in_a_saved_finding(go, tmp_path):
    options = f"{RESTART} --set stores_vote=false --out {tmp_path}/run.trace"
    check("etcd_raft/etcd_raft.py", options, go)
    assert (tmp_path / "run.log").read_text(encoding="utf-8").count("became leader") == 2


@pytest.mark.release
def test_hashicorp_logs_under_the_right_step_of_a_replay(go):
    output = replay("hashicorp_raft/hashicorp_raft.py", "hashicorp_demotion", go)
    assert output.index(" 3. n2") < output.index("n2| [INFO] election won") < output.index(" 4. n3")


@pytest.mark.release
def test_hashicorp_durability_accepts_a_brief_sole_voter_in_a_replay(go):
    output = replay("hashicorp_raft/hashicorp_raft.py", "hashicorp_sole_voter", go)
    assert "the last state does not violate committed_entries_are_durable" in output


@pytest.mark.parametrize(
    ("holders", "change", "is_durable"),
    [
        pytest.param("ab", (4, 2, "abc"), True, id="majority"),
        pytest.param("a", (4, 2, "ab"), False, id="half"),
        pytest.param("", (4, 2, "a"), False, id="lost"),
        pytest.param("a", (4, 2, "a"), True, id="later-sole-voter"),
        pytest.param("a", (2, 2, "a"), True, id="sole-voter"),
        pytest.param("a", (2, 1, "a"), False, id="overwritten-change"),
        pytest.param("ac", (2, 2, "ab"), False, id="removed-voter"),
    ],
)
def test_hashicorp_durability(holders, change, is_durable):
    adapter = runpy.run_path(str(EXAMPLES / "hashicorp_raft/hashicorp_raft.py"))
    durability = adapter["committed_entries_are_durable"].function
    log = ((1, "members"), (2, "members"), (2, "x=1"))
    views = [SimpleNamespace(id=id, log=log if id in holders else log[:2]) for id in "abc"]
    result = durability(views, {(3, log[2], 2)}, {(1, 1, "abc"), change})
    assert (result is True) == is_durable


@pytest.mark.release
def test_raft_rs_logs_in_a_replay(raft_rs):
    output = replay(raft_rs / "raft_rs_store.py", "raft_rs_stuck", ENVIRONMENT)
    assert "n3| INFO became leader at term 1" in output


@pytest.mark.release
def test_raft_rs_survives_a_snapshot_during_a_change_in_a_replay(raft_rs):
    output = replay(raft_rs / "raft_rs_store.py", "raft_rs_snapshot_in_change", ENVIRONMENT)
    assert "8. n1 request_snapshot" in output
    assert "non-joint" not in output


@pytest.mark.release
def test_raft_rs_old_loses_an_entry_in_a_run_that_the_fix_passes(raft_rs, monkeypatch):
    monkeypatch.chdir(raft_rs)
    hunt = "--search hunt --workers 1 --walks 500 --time-limit 3600 --out run.jsonl"
    durable = "committed_entries_are_durable"
    found = check(raft_rs / "raft_rs_old.py", f"{hunt} --property {durable}", ENVIRONMENT)
    assert durable in violations(found)
    replay = ["cargo", "run", "--quiet"]
    assert f"{durable} is violated" in run([*replay, "-Fold", "run.jsonl"], raft_rs).stderr
    assert run([*replay, "run.jsonl"], raft_rs).returncode == 0


@pytest.mark.release
@pytest.mark.parametrize("async_writes", ["false", "true"])
def test_raft_rs_has_no_finding_without_snapshot_requests(raft_rs, async_writes):
    options = f"--set snapshot_requests=0 --set async_writes={async_writes}"
    hunt = "--search hunt --workers 1 --walks 100 --time-limit 3600"
    assert check(raft_rs / "raft_rs.py", f"{hunt} {options}", ENVIRONMENT)["exit_code"] == 20


@pytest.mark.release
@pytest.mark.parametrize(
    ("arguments", "entry"), [([], '"" of term 2'), (["no-request"], '"y" of term 1')]
)
def test_raft_rs_loses_a_write_on_its_own(raft_rs, arguments, entry):
    printed = run(["cargo", "run", "--quiet", "--bin", "lost_write", *arguments], raft_rs).stdout
    assert printed.splitlines() == [
        'node 1 applies entry 3: "y" of term 1',
        f"node 3 applies entry 3: {entry}",
        f"node 2 applies entry 3: {entry}",
    ]


@pytest.mark.release
@pytest.mark.parametrize(
    ("program", "symptom", "control"),
    [
        ("stuck", "Leader has committed 1 of 3 entries", "Leader has committed 3 of 3 entries"),
        ("stale_read", "node 1 may serve read B at index 1", 'applies entry 3: "x" of term 2'),
    ],
)
def test_raft_rs_fails_on_its_own(raft_rs, program, symptom, control):
    command = ["cargo", "run", "--quiet", "--bin", program]
    assert run(command, raft_rs).stdout.endswith(f"{symptom}\n")
    assert run([*command, "control"], raft_rs).stdout.endswith(f"{control}\n")


@pytest.mark.release
@pytest.mark.parametrize(
    ("adapter", "name", "options"),
    [
        ("raft_rs.py", "recovers", ""),
        ("raft_rs_store.py", "linearizable", "--set reuses_context=true --set changes=0"),
    ],
    ids=["stuck", "stale"],
)
def test_raft_rs_findings_replay(raft_rs, monkeypatch, adapter, name, options):
    monkeypatch.chdir(raft_rs)
    hunt = f"--search hunt --workers 1 --walks 2000 --time-limit 3600 --out {name}.jsonl"
    found = check(raft_rs / adapter, f"{hunt} --property {name} {options}", ENVIRONMENT)
    assert name in violations(found)
    printed = run(["cargo", "run", "--quiet", f"{name}.jsonl"], raft_rs).stderr
    assert f"{name} is violated" in printed
    assert "skipped" not in printed
