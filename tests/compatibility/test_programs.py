"""Released commands and programs give the same exit codes, and at least the same JSON keys."""

import json
import re
import runpy

import pytest

from splitbrain.configuration.discovery.registry import installed_platforms
from splitbrain.reproduce import jobs, staging, symptoms, waiting
from tests.compatibility.frozen import recorded
from tests.compatibility.hunts import assert_new_findings_replay, assert_stay_accepted
from tests.compatibility.interface import key_paths
from tests.tiers.markers import SOAK

#: Whole failure tables, and long searches with the reference engine.
RELEASE = re.compile(
    "audit examples/infrastructure|unsafe.yml --out|own_bully.*reference|implementations/server.py"
    "|(redis_locks|postgres_locks|my_lock|my_job).py"
    # Fault tables, hunts, and a proof like that of 0.5.0.
    "|^894fc0d9 .*(late_starts|--ci|prove)"
    "|^(1785a50b|a75c0728) .*(--deep|prove)"
)
#: This now fills a whole failure table with the reference engine, which takes minutes.
WHOLE_TABLE = "check elasticsearch --config examples/elasticsearch-unsafe.yml --engine reference"


def cases(release):
    for old in recorded(release, "commands.json"):
        marks = []
        if RELEASE.search(f"{release} {old['command']}"):
            marks = [pytest.mark.release]
        if old["command"].startswith(WHOLE_TABLE):
            yield pytest.param(release, old, id=f"{release} {old['command']}", marks=SOAK)
            # A fault option selects one search, as the release ran.
            old = old | {"command": f"{old['command']} --partitions 1"}
        yield pytest.param(release, old, id=f"{release} {old['command']}", marks=marks)


COMMANDS = [
    case
    for release in (
        "34e2fff",
        "9680424",
        "7604aed",
        "0b7b5c48",
        "8ef3e11b",
        "894fc0d9",
        "b48d6fca",
        "8e0d6be5",
        "1785a50b",
        "a75c0728",
    )
    for case in cases(release)
]


@pytest.mark.release(ci=26)
@pytest.mark.parametrize(("release", "old"), COMMANDS)
def test_command(release, old, project, command, monkeypatch, request):
    if any(project.glob("*.dist-info")):
        monkeypatch.syspath_prepend(project)
        installed_platforms.cache_clear()
        request.addfinalizer(installed_platforms.cache_clear)
    if re.search("postgres_locks|my_job", old["command"]):
        request.getfixturevalue("installed")
    words = old["command"].split()
    exit_code = command(*words)
    output = command.out
    if "examples/infrastructure" in old["command"] and "--baseline" in old["command"]:
        # A corrected result: a rollout of the cluster `logs`, which has no volumes, loses its data.
        clusters = json.loads(command.out)["clusters"]
        (new,) = [c for c in clusters if c["verdict"] == "violated" and not c["accepted"]]
        errors = {cell["scenario"] for cell in new["scenarios"] if cell["severity"] == "error"}
        assert (exit_code, errors) == (12, {"rolling-restart"}) and "logs" in json.dumps(new)
    elif "elector.py" in old["command"] and "outages=1" in old["command"]:
        # A corrected result: requests without a timeout hang while their packets are dropped.
        assert exit_code == 12 and "both hold the lock" in command.out
    elif old["command"].startswith("check nightly_job.py --nodes 2 --set races=0 --set late"):
        # A corrected result: two contenders did not show that the job deletes its successor's lock.
        pause = next(row for row in json.loads(command.out)["faults"] if row["fault"] == "pause")
        assert (exit_code, pause["cells"]["exclusive"]["grade"]) == (12, "bug")
    elif old["command"].startswith("check progress.py:NeedsMajority --deep"):
        # A corrected result: the goals declare no `holds=`, so they are required without a majority.
        assert exit_code == 12
    elif "--proof ends_ready.proof" in old["command"]:
        # A corrected result: the file opens, but it shows nothing of the runs that never settle.
        assert (exit_code, json.loads(output)["obligations"]) == (20, 1)
    elif "--findings" in words:
        assert exit_code in (0, 12, 13), output
        folder = words[words.index("--findings") + 1]
        assert_stay_accepted(folder, output)
        if exit_code:
            # A corrected result: other walks have found another violation.
            assert "--accept" in command.err
            assert_new_findings_replay(command, folder, words[1])
    else:
        assert exit_code == old["exit_code"], command.out + command.err
    if old["keys"]:
        # These objects are keyed by the events of the search and the model's current parameters.
        exempt = ("/coverage/", "/knobs/", "/settings/") if release == "34e2fff" else ()
        missing = set(old["keys"]) - key_paths(json.loads(output))
        assert sorted(key for key in missing if not key.startswith(exempt)) == []


def test_the_readme_of_34e2fff_may_choose_storage_without_crashes(command):
    assert command("check", "raft", "--nodes", 3, "--storage", "write-back") == 0


@pytest.mark.parametrize("release", ["9680424", "7604aed"])
def test_programs_in_the_docs(project, monkeypatch):
    monkeypatch.syspath_prepend(project)
    report = runpy.run_path("docs/python.py")["report"]
    assert (report.verdict, report.complete, report.traces) == ("holds", True, {})
    assert report.verdicts["election_safety"] == "holds" and report.report
    runpy.run_path("docs/guide.py")["test_one_leader"]()


@pytest.mark.parametrize("release", ["0b7b5c48"])
def test_simulation_scripts(project):
    assert "one_leader" in runpy.run_path("docs/stepping.py")["sim"].violations
    assert runpy.run_path("docs/python.py")["report"].verdict == "holds"
    figure_8 = runpy.run_path("examples/test_figure_8.py")
    figure_8["test_raft_overwrites_only_an_uncommitted_entry"]()
    figure_8["test_counting_replicas_loses_a_committed_entry"]()


@pytest.mark.parametrize("release", ["0b7b5c48"])
def test_a_settings_file_still_applies(project, command):
    """Its image, variables and exclusion are all needed to find this cluster and no other."""
    assert command("audit", "site", "--jobs", 1, "--format", "json") == 12
    (cluster,) = json.loads(command.out)["clusters"]
    severities = {finding["rule"]: finding["severity"] for finding in cluster["findings"]}
    assert severities["elasticsearch/minimum-too-low"] == "error"
    assert "The index is rebuilt at each start" in command.out


def test_installed_reader_plugin(project, command, monkeypatch):
    info = project / "ballot-1.0.dist-info"
    info.mkdir()
    (info / "METADATA").write_text("Name: ballot\nVersion: 1.0\n")
    (info / "entry_points.txt").write_text("[splitbrain.models]\nballot=ballot_model:Ballot\n")
    monkeypatch.syspath_prepend(project)
    assert command("audit", "ballot/a", "--jobs", 1) == 12
    assert "sync is off" in command.out
    assert command("check", "ballot", "--config", "ballot/b/ballot.yml") == 0


@pytest.mark.parametrize("release", ["7604aed"])
def test_installed_system_plugin(project, command, monkeypatch):
    monkeypatch.syspath_prepend(project)
    assert command("audit", "ledger_cluster", "--jobs", 1) == 12
    assert "ledger/no-fsync" in command.out and "set log.fsync to true" in command.out
    assert command("audit", "ledger_cluster", "--jobs", 1, "--baseline", "baseline.toml") == 0


class Hosts:
    """Stands in for the sandbox's hosts."""

    exits = files = dict

    def __init__(self, nodes):
        self.address = dict.fromkeys(nodes)
        self.up = set()
        self.alive = self.running = self.up.__contains__
        self.crash = self.up.remove

    def start(self, node, command):
        self.up.add(node)

    def block(self, links):
        assert not links


@pytest.mark.parametrize("release", ["7604aed"])
def test_installed_driver(project, command, monkeypatch):
    def attach(driver, program):
        driver.hosts = Hosts(driver.nodes())
        driver.program = program
        return "Ledger 1.0"

    monkeypatch.syspath_prepend(project)
    slept = []
    monkeypatch.setattr(waiting, "monotonic", lambda: sum(slept))
    for module in (waiting, staging, symptoms):
        monkeypatch.setattr(module, "sleep", slept.append)
    monkeypatch.setattr(staging, "attach", attach)
    monkeypatch.setattr(jobs, "locate", lambda server: server.programs[0])
    monkeypatch.setattr(jobs, "run_isolated", lambda job, emit: job(emit))
    assert command("reproduce", "ledger.trace") == 12, command.out + command.err
    assert "lacks the acknowledged key step1" in command.out
    assert command("reproduce", "ledger.trace", "--set", "fsync=true") == 0
