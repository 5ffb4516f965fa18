"""Threaded code: hunts with a driver that diverges, the starter for Go, and hashicorp/raft."""

import gc
import json
import os
import runpy
import shutil
import sys
from contextlib import closing
from pathlib import Path

import psutil
import pytest

from splitbrain.checks.hunt_runner import hunting
from splitbrain.implementation.drivers import driver
from splitbrain.implementation.subject import RealCode
from splitbrain.loading.transfer import MARK
from splitbrain.search.repeating import FRESH_NODE_TRIES
from tests.support.places import ROOT
from tests.support.processes import HUNG, assert_ended
from tests.support.toolchains import ENVIRONMENT, copy_example, require, run, write_harness

EXAMPLES = ROOT / "examples/implementations"
STARTER = EXAMPLES / "starters/go_threads"
HUNT = "--search=hunt", "--workers=1", "--time-limit=3600"
ADAPTER = f"""
from splitbrain import Recovery, Subprocess, timeout
from splitbrain.properties.election import terms_never_fall
from splitbrain.properties.views.leaders import LeaderView

class Node(Subprocess):
    #: The fault at the third ping of every node.
    bug: str = ""
    #: A fault at the first of every `period` earlier pings, from this launch of the driver on.
    lapse: str = ""
    launch: int = 1
    period: int = 10**9
    pings: int = 2

    command = {[sys.executable, "-S", str(Path(__file__).with_name("diverging_driver.py"))]!r}
    reply_timeout = {HUNG}
    panic_pattern = "^panic: "
    view_class = LeaderView
    properties = (terms_never_fall,)

    @timeout(times="pings")
    def ping(self):
        pass
"""
RECOVERY = "    recovery = Recovery(periodic='ping', goal=lambda views: views[0].term > 3)\n"


@pytest.fixture
def adapter(tmp_path):
    (tmp_path / "diverging.py").write_text(ADAPTER)
    yield tmp_path / "diverging.py"
    gc.collect()
    assert_ended(tmp_path / "pids")


@pytest.fixture
def hunt(adapter, command):
    def hunt(*options, **parameters):
        settings = [f"--set={name}={value}" for name, value in parameters.items()]
        return command("check", adapter, *HUNT, "--walks=12", *settings, *options)

    return hunt


def last_line(file):
    return json.loads(file.read_text().splitlines()[-1])


@pytest.mark.release
@pytest.mark.parametrize("lapse", ["fall", "panic", "answer"])
def test_a_finding_that_does_not_repeat_has_its_own_exit_code(hunt, command, lapse):
    assert hunt("--json", lapse=lapse) == 14
    report = json.loads(command.out)
    assert (report["walks"], report["tallies"]) == (12, {"unrepeated_findings": 1})


@pytest.mark.release
def test_a_hunt_continues_to_a_finding_that_repeats(hunt, command):
    assert hunt(lapse="fall", bug="fall") == 12
    assert "1 finding did not repeat on fresh nodes" in command.out


@pytest.mark.release
@pytest.mark.parametrize(
    ("lapse", "period", "least"), [("fall", 10, FRESH_NODE_TRIES + 1), ("answer", 10**9, 1)]
)
def test_a_worker_keeps_testing_after_findings_that_do_not_repeat(
    adapter, command, monkeypatch, lapse, period, least
):
    monkeypatch.setattr(hunting, "ALONE_SECONDS", 0)
    monkeypatch.delenv(MARK)
    monkeypatch.setenv("STEADY_PARENT", str(os.getpid()))
    options = "--search=hunt", "--workers=2", "--time-limit=3600", "--walks=40", "--json"
    assert (
        command("check", adapter, *options, f"--set=lapse={lapse}", f"--set=period={period}") == 14
    )
    assert json.loads(command.out)["tallies"]["unrepeated_findings"] >= least


@pytest.mark.release
def test_a_worker_describes_a_finding_that_does_not_repeat(adapter, command, monkeypatch):
    monkeypatch.setattr(hunting, "ALONE_SECONDS", 0)
    monkeypatch.delenv(MARK)
    monkeypatch.setenv("STEADY_PARENT", str(os.getpid()))
    options = "--search=hunt", "--workers=2", "--time-limit=3600", "--walks=12"
    assert command("check", adapter, *options, "--set=lapse=fall") == 14
    example = " ".join(command.out.split()).partition("such as terms_never_fall: ")[2]
    assert " receives " in example


@pytest.mark.release
@pytest.mark.parametrize("fault", [pytest.param("fall", marks=pytest.mark.ci), "panic"])
def test_a_divergence_does_not_shorten_a_finding(hunt, tmp_path, monkeypatch, fault):
    confirm = RealCode.confirm

    def confirm_and_relaunch(subject, *arguments, **keywords):
        # The driver learns from its next launch that shortening has begun.
        with closing(subject):
            return confirm(subject, *arguments, **keywords)

    monkeypatch.setattr(RealCode, "confirm", confirm_and_relaunch)
    launch = {"fall": 2, "panic": 4}[fault]
    assert hunt(f"--out={tmp_path}/run.jsonl", bug=fault, lapse=fault, launch=launch) == 12
    assert (tmp_path / "chances").exists()
    assert last_line(tmp_path / "run.jsonl")["step"] == 6


@pytest.mark.release
def test_a_repetition_that_diverges_is_tried_again(hunt, command):
    assert hunt(bug="panic", lapse="send", launch=2) == 12
    assert "did not repeat" not in command.out


@pytest.mark.release
@pytest.mark.parametrize(
    ("faults", "code", "text"),
    [
        pytest.param({"lapse": "answer"}, 14, "1 finding did not repeat", marks=pytest.mark.ci),
        pytest.param({"lapse": "panic"}, 14, "1 finding did not repeat", marks=pytest.mark.ci),
        ({"bug": "panic"}, 13, "panics during recovery"),
        pytest.param(
            {"bug": "panic", "lapse": "answer", "launch": 2},
            13,
            "panics during recovery",
            marks=pytest.mark.ci,
        ),
        ({"bug": "answer"}, 75, "in a recovery phase"),
    ],
)
def test_a_recovery_phase_follows_the_same_rule(adapter, hunt, command, faults, code, text):
    adapter.write_text(ADAPTER + RECOVERY)
    assert hunt(pings=0, **faults) == code
    assert text in " ".join((command.out + command.err).split())


@pytest.mark.parametrize("faults", [{"bug": "exit"}, {"lapse": "exit"}, {"bug": "answer"}])
def test_a_faulty_driver_remains_an_error(hunt, command, faults):
    assert hunt(**faults) == 75
    assert ("out of luck" if "exit" in faults.values() else "n9.9") in command.out + command.err


@pytest.mark.parametrize("search", ["bfs", "dfs", "random"])
def test_other_searches_refuse_a_divergence(adapter, command, search):
    assert command("check", adapter, "--search", search, "--set=lapse=fall") == 75
    assert "deterministic" in command.out + command.err


@pytest.mark.release
def test_a_panic_that_ends_the_driver_is_one_finding_that_replays(adapter, hunt, command, tmp_path):
    out = f"--out={tmp_path}/run.trace", f"--out={tmp_path}/run.jsonl"
    assert hunt("--continue", *out, bug="panic") == 12
    assert "[bold]lost[/]" in command.out and "no_panic_2" not in command.out
    panic = last_line(tmp_path / "run.jsonl")["panic"]
    assert panic.startswith("panic: [bold]lost[/]") and "log.go:7" in panic
    assert command("replay", tmp_path / "run.trace", "--model", adapter) == 0


@pytest.mark.parametrize("pattern", ['"("', 'b"panic"', '__import__("re").compile("panic")'])
def test_an_invalid_panic_pattern_is_refused(command, tmp_path, pattern):
    (tmp_path / "invalid.py").write_text(ADAPTER.replace('"^panic: "', pattern))
    assert command("check", tmp_path / "invalid.py", *HUNT, "--set=bug=panic") == 75
    assert "panic_pattern is invalid" in command.err


def build(folder, *options):
    result = run(["go", "build", *options, "-o", "driver", "."], folder)
    assert result.returncode == 0, result.stderr


def edit(folder, old, new):
    text = (folder / "election.go").read_text()
    assert text.count(old) == 1
    (folder / "election.go").write_text(text.replace(old, new))


@pytest.fixture
def starter(tmp_path, monkeypatch):
    # The tests build it themselves, with various options and with Go's cache.
    monkeypatch.setenv("SPLITBRAIN_SKIP_BUILD", "1")
    built = shutil.ignore_patterns("driver", "overlay", "*.jsonl")
    folder = shutil.copytree(STARTER, tmp_path / "starter", ignore=built)
    write_harness("go-threads", folder)
    require(["go", "list", "testing/synctest"], folder)
    return folder


@pytest.mark.release
@pytest.mark.parametrize(
    ("planted", "failure"),
    [("s.votes++", "election_safety is violated"), ('panic("a vote")', "panic: a vote")],
)
def test_an_exported_run_fails_as_a_go_test_until_the_fix(starter, command, planted, failure):
    edit(starter, "s.votes++", planted)
    build(starter)
    out = f"--out={starter}/run.jsonl"
    assert command("check", starter / "adapter.py", *HUNT, "--walks=2000", out) == 12
    assert ("election.go:" in command.out) == ("panic" in planted)
    result = run(["go", "test", "-vet=off"], starter)
    assert result.returncode and failure in result.stdout and "skipped" not in result.stdout

    edit(starter, planted, "s.votes++")
    edit(starter, "Save(State{Term: term})", "Save(s.state)")
    assert run(["go", "test", "-vet=off"], starter).returncode == 0


@pytest.mark.release
@pytest.mark.parametrize("planted", ["for {}", "s.mutex.Lock()"])
def test_a_goroutine_that_never_blocks_is_named_and_ended(starter, command, monkeypatch, planted):
    edit(starter, "s.votes++", planted)
    build(starter)
    read, stuck = driver.Driver._read, []

    def watch(self, seconds):
        if "(*Server).ask" in self.stderr():
            stuck.append(self._process.pid)
        return read(self, seconds)

    # The checker's clock passes reply_timeout once the driver has explained itself.
    clock = driver.monotonic
    monkeypatch.setattr(driver.Driver, "_read", watch)
    monkeypatch.setattr(driver, "monotonic", lambda: clock() / 10 + 30 * len(stuck))
    assert command("check", starter / "adapter.py", *HUNT, "--walks=100") == 75
    for text in "gave no reply", "a goroutine spins", "election.go:":
        assert text in command.out + command.err
    assert len(stuck) == 1 and not psutil.pid_exists(stuck[0])


@pytest.mark.release
def test_the_go_test_refuses_runs_that_it_cannot_judge(starter):
    assert "there is no run" in run(["go", "test", "-vet=off"], starter).stdout
    header = '{"format": "splitbrain-run", "version": 1, "property": "agreement"}\n'
    for name, text in {"empty": header, "cut": header + "{", "other": header + "{}"}.items():
        (starter / f"{name}.jsonl").write_text(text)
    output = run(["go", "test", "-vet=off"], starter).stdout
    for problem in "empty.jsonl is not a", "cut.jsonl:2:", "add the property agreement":
        assert problem in output


@pytest.mark.parametrize("version", ["go1.26.3", "go1.28.0", "go1.270.1", "go1.27rc1", "go1.27.0"])
def test_the_overlay_refuses_an_unknown_toolchain(version, tmp_path):
    (tmp_path / "select.go").write_text("package runtime")
    problem = "select.go differs" if version == "go1.27.0" else f"the toolchain is {version}"
    with pytest.raises(ValueError, match=problem):
        runpy.run_path(str(STARTER / "overlay.py"))["overlaid"](version, tmp_path)


@pytest.mark.parametrize("go", [None, "exit 1", "exit 0"], ids=["absent", "refused", "empty"])
def test_no_overlay_remains_without_a_working_toolchain(go, tmp_path, monkeypatch):
    if go:
        (tmp_path / "go").write_text(f"#!/bin/sh\n{go}\n")
        (tmp_path / "go").chmod(0o755)
    (tmp_path / "overlay").mkdir()
    (tmp_path / "overlay/overlay.json").touch()
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    with pytest.raises(SystemExit, match="build without the overlay"):
        runpy.run_path(str(STARTER / "overlay.py"), run_name="__main__")
    assert not (tmp_path / "overlay/overlay.json").exists()


@pytest.mark.release
def test_the_overlay_makes_select_and_small_maps_repeatable(starter, monkeypatch):
    chance = """ready := make(chan int); close(ready); term := 0
        for range 20 { select { case <-ready: term *= 2; case <-ready: term = 2*term + 1 } }
        for key := range map[int]bool{0: true, 1: true, 2: true, 3: true} { term = 4*term + key }
        s.vote(term, s.id)"""
    edit(starter, "s.vote(s.state.Term+1, s.id)", chance)
    inputs = [{"type": "start"}, {"type": "timeout", "name": "campaign"}]
    requests = json.dumps({"id": "n1", "nodes": ["n1", "n2"], "inputs": inputs}) * 20

    def replies(*options):
        build(starter, *options)
        return {*run([starter / "driver"], starter, requests).stdout.splitlines()}

    require([sys.executable, "overlay.py"], starter)
    for seeding in "", "varied":
        monkeypatch.setitem(ENVIRONMENT, "SPLITBRAIN_RANDOM", seeding)
        assert len(replies()) > len(replies("-overlay=overlay/overlay.json")) == 1


@pytest.fixture
def hashicorp(tmp_path, monkeypatch):
    monkeypatch.setenv("SPLITBRAIN_SKIP_BUILD", "1")
    folder = copy_example("hashicorp_raft", tmp_path)
    require(["go", "list", "testing/synctest"], folder)
    require(["go", "mod", "download"], folder)
    return folder


def build_as_declared(folder):
    adapter = runpy.run_path(str(folder / "hashicorp_raft.py"))["Hashicorp"]
    result = run(adapter.build_command, folder)
    assert result.returncode == 0, result.stderr
    return result.stdout


@pytest.mark.release
@pytest.mark.parametrize(
    ("version", "overlay_exit_code", "has_overlay"),
    [("go1.27.1", 0, True), ("go1.27.1", 1, False), ("go1.28.0", 0, False)],
    ids=["known", "refused", "unknown"],
)
def test_hashicorp_raft_is_built_with_the_overlay_or_a_warning(
    version, overlay_exit_code, has_overlay, tmp_path, monkeypatch
):
    runtime = tmp_path / "src/runtime"
    runtime.mkdir(parents=True)
    for name, (original, _) in runpy.run_path(str(STARTER / "overlay.py"))["EDITS"].items():
        (runtime / name).write_text(original)
    (tmp_path / "go").write_text(f"""#!/bin/sh
        [ "$1" = env ] || read -r overlay < "${{2#-overlay=}}"
        case "$1 $overlay" in
        env*) echo {version}; echo "{tmp_path}";;
        *plan_ops.go*select.go*) echo overlaid > driver; exit {overlay_exit_code};;
        *plan_ops.go*) echo plain > driver;;
        esac""")
    (tmp_path / "go").chmod(0o755)
    monkeypatch.setitem(ENVIRONMENT, "PATH", str(tmp_path))
    folder = copy_example("hashicorp_raft", tmp_path)
    output = build_as_declared(folder)
    assert (folder / "driver").read_text() == ("overlaid\n" if has_overlay else "plain\n")
    assert ("will not repeat" in output) != has_overlay


@pytest.mark.release
def test_a_hunt_in_hashicorp_raft_repeats(hashicorp, command):
    require([sys.executable, STARTER / "overlay.py"], hashicorp)
    build_as_declared(hashicorp)
    options = "--walks=100", "--property=terms_never_fall", "--set=monotonic=false", "--json"

    def hunt():
        assert command("check", hashicorp / "hashicorp_raft.py", *HUNT, *options) == 20
        assert "not deterministic" not in command.err
        return json.loads(command.out)["coverage"]

    assert hunt() == hunt()


@pytest.mark.release
def test_hashicorp_raft_serves_clients_and_recovers(hashicorp, command):
    build_as_declared(hashicorp)
    options = "--walks=30", "--set=changes=0", "--set=trailing=10240", "--json"
    options += ("--set=restores_committed=false",)
    assert command("check", hashicorp / "hashicorp_raft.py", *HUNT, *options) == 20
    tallies = json.loads(command.out)["tallies"]
    assert tallies["answered"] > 30 and tallies["recovered"] > 15


@pytest.mark.release
def test_a_hunt_finds_a_forgotten_vote_in_hashicorp_raft(hashicorp, command, monkeypatch):
    monkeypatch.setattr("splitbrain.search.hunt.findings.EXTRA_WALKS", 0)
    build_as_declared(hashicorp)
    options = "--walks=1000", "--set=stores_vote=false", "--property=election_safety"
    assert command("check", hashicorp / "hashicorp_raft.py", *HUNT, *options) == 12
    assert " restart" in command.out
