"""Traces show the fields of JSON text, and those that have it as a cut string still replay."""

import json
import sys
from base64 import b64encode
from pathlib import Path
from shutil import copytree

import pytest

from splitbrain import Simulation
from splitbrain.implementation.labels import default_label, label_of, labelled_message
from splitbrain.loading.registry import find

VOTE = '{"type": "vote", "term": 1}'
CHECK = ("check", "ballot.py", "--workers=1")
HUNT = (*CHECK, "--search=hunt", "--walks=20", "--crashes=0")
DRIVEN = """
from splitbrain import Subprocess, timeout
from splitbrain.properties.election import election_safety
from splitbrain.properties.views.leaders import LeaderView

class Driven(Subprocess):
    command = {command!r}
    view_class = LeaderView
    properties = (election_safety,)

    @timeout()
    def tick(self):
        pass
"""


@pytest.fixture(autouse=True)
def earlier_files(tmp_path, monkeypatch):
    copytree(Path(__file__).with_name("json_text"), tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)


def text_of(message):
    return labelled_message(default_label(message), "").text


@pytest.mark.parametrize(
    ("message", "text"),
    [
        (VOTE, "vote(term 1)"),
        (f" {VOTE}\n".encode(), "vote(term 1)"),
        (bytearray(VOTE.encode()), "vote(term 1)"),
        (b64encode(VOTE.encode()).decode(), "vote(term 1)"),
        ('["vote", 1]', "[vote, 1]"),
        (("topic", VOTE), "(topic, vote(term 1))"),
        (json.dumps({"body": VOTE}), "(body vote(term 1))"),
    ],
)
def test_json_text_is_shown_by_its_fields(message, text):
    assert text_of(message) == text


@pytest.mark.parametrize(
    "message", ["", "1e3", VOTE[:-1], b"{\xff", "eyJé", pytest.param("[" * 100_000, id="deep")]
)
def test_other_text_keeps_its_label(message):
    assert text_of(message) == label_of(message)


def test_the_label_of_an_adapter_is_kept():
    assert labelled_message(VOTE, "").text == VOTE


def test_the_json_text_of_a_driver_is_shown_by_its_fields():
    reply = json.dumps({"key": "k", "view": {}, "sends": [{"to": "n2", "message": VOTE}]})
    script = f"import sys\nfor _ in sys.stdin: print({reply!r}, flush=True)"
    Path("driven.py").write_text(DRIVEN.format(command=(sys.executable, "-S", "-c", script)))
    simulation = Simulation(find("driven.py").build({}))
    labels = [step.label for step in simulation.enabled("deliver")]
    simulation.system.subject.close()
    assert "n2 Message ← n1 vote(term 1)" in labels


@pytest.mark.release
@pytest.mark.parametrize("file", ["new.trace", "new.json"])
def test_a_new_trace_has_the_fields_and_replays(command, file):
    assert command(*CHECK, f"--out={file}") == 12
    assert "epoch 1" in command.out
    assert "epoch 1" in Path(file).read_text(encoding="utf-8")
    assert command("replay", file, "--model=ballot.py") == 0


@pytest.mark.release
@pytest.mark.parametrize("file", ["leaders.trace", "leaders.json", "error.trace", "error.json"])
def test_an_earlier_trace_replays(command, file):
    assert command("replay", file, "--model=ballot.py") == 0


@pytest.mark.release
@pytest.mark.parametrize("file", ["leaders.trace", "leaders.json"])
def test_an_earlier_trace_opens_as_a_simulation(file):
    assert "election_safety" in Simulation.from_trace(file, find("ballot.py")).violations


@pytest.mark.release
def test_an_earlier_accepted_finding_still_accepts(command):
    assert command(*HUNT, "--findings=findings") == 20
    assert "Only accepted violations" in command.out


@pytest.mark.release
def test_an_earlier_finding_still_fails(command):
    assert command(*HUNT, "--findings=findings/accepted") == 12
    assert "still fails" in command.out
