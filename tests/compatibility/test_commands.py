"""The commands that open the files of a release give the exit codes that they gave there."""

import json
import re

import pytest

from splitbrain.reproduce import jobs, staging, symptoms, waiting
from tests.compatibility.frozen import RELEASES, recorded
from tests.compatibility.hunts import assert_new_findings_replay, assert_stay_accepted

#: Audits of whole repositories, hunts, and proofs like that of 0.5.0.
SLOW = re.compile(
    "audit examples/infrastructure|^894fc0d9 .*(--ci|prove)|^(1785a50b|a75c0728) .*prove"
)


def cases(release):
    for old in recorded(release, "commands.json"):
        name = f"{release} {old['command']}"
        marks = [pytest.mark.release] if SLOW.search(name) else []
        yield pytest.param(release, old, id=name, marks=marks)


COMMANDS = [
    case for file in sorted(RELEASES.glob("*/commands.json")) for case in cases(file.parent.name)
]


@pytest.mark.parametrize(("release", "old"), COMMANDS)
def test_command(release, old, project, command, monkeypatch):
    if any(project.glob("*.dist-info")):
        monkeypatch.syspath_prepend(project)
    words = old["command"].split()
    exit_code = command(*words)
    output = command.out
    if "examples/infrastructure" in old["command"] and "--baseline" in old["command"]:
        # A corrected result: a rollout of the cluster `logs`, which has no volumes, loses its data.
        clusters = json.loads(command.out)["clusters"]
        (new,) = [c for c in clusters if c["verdict"] == "violated" and not c["accepted"]]
        errors = {cell["scenario"] for cell in new["scenarios"] if cell["severity"] == "error"}
        assert (exit_code, errors) == (12, {"rolling-restart"}) and "logs" in json.dumps(new)
    elif "--proof ends_ready.proof" in old["command"]:
        # A corrected result: the file opens, but it shows nothing of the runs that never settle.
        assert (exit_code, json.loads(output)["verdict"]) == (20, "not proved")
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


@pytest.mark.parametrize("release", ["0b7b5c48"])
def test_a_settings_file_still_applies(project, command):
    """Its image, variables and exclusion are all needed to find this cluster and no other."""
    assert command("audit", "site", "--jobs", 1, "--format", "json") == 12
    (cluster,) = json.loads(command.out)["clusters"]
    severities = {finding["rule"]: finding["severity"] for finding in cluster["findings"]}
    assert severities["elasticsearch/minimum-too-low"] == "error"
    assert "The index is rebuilt at each start" in command.out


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
def test_the_trace_of_a_plug_in_is_reproduced(project, command, monkeypatch):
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
