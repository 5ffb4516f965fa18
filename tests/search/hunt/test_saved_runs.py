"""The four outcomes of a saved run, and what an accepted one hides."""

import re
from datetime import timedelta
from enum import Enum
from pathlib import Path

import pytest

from splitbrain import (
    Id,
    Implementation,
    Recovery,
    Simulation,
    check,
    invariant,
    option,
    request,
    timeout,
)
from splitbrain.checks.gate import gate
from splitbrain.errors import ModelError
from splitbrain.properties.objects import KeyValue
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.search.hunt import findings
from splitbrain.spec.clients import ClientEvent, anomaly
from splitbrain.traces.errors import TraceError
from splitbrain.traces.formats.schedule import read
from tests.implementation.stores import Store

FOLDER = Path("found")


@invariant(over="process")
def sane(view):
    """Terms are 0."""
    return view.term == 0 or f"the term of {view.id} is {'high' if view.term > 0 else 'negative'}"


class Pinger(Implementation):
    bug: str = ""
    properties = (sane,)

    def __init__(self, id, peers, disk, send):
        self.send = send
        self.peers = peers
        self.leads = False
        self.term = 0

    @timeout(when=lambda self: self.id == "n1", times=1)
    def begin(self):
        self.leads = True
        self.send(self.peers[0], "ping")
        self.send(self.peers[1], "greeting")

    def receive(self, src, message):
        if message == "greeting":
            return
        if self.bug.startswith("panic"):
            raise ValueError(self.bug)
        self.term = {"high": 1, "negative": -1}.get(self.bug, 0)

    def view(self):
        return LeaderView(id=self.id, leads=self.leads, term=self.term)


@pytest.fixture(autouse=True)
def scratch(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(findings, "EXTRA_WALKS", 0)


def hunt(adapter=Pinger, walks=8, properties=(), **parameters):
    model = adapter.model(**parameters)
    options = {"walks": walks, "properties": properties, "time_limit": 3600, "findings": FOLDER}
    report = check(model, search="hunt", crashes=0, **options).report
    return gate(report).exit_code, " ".join(report.notes)


def accept():
    (FOLDER / "accepted").mkdir(exist_ok=True)
    for path in FOLDER.glob("*.trace"):
        path.rename(FOLDER / "accepted" / path.name)


def edit(pattern, replacement):
    (path,) = FOLDER.rglob("*.trace")
    text, count = re.subn(pattern, replacement, path.read_text("utf-8"))
    assert count
    path.write_text(text, "utf-8")


@pytest.mark.release
@pytest.mark.parametrize("is_accepted", [False, True])
@pytest.mark.parametrize(
    ("saved", "now"),
    [("panic a", "panic b"), ("high", "negative"), ("panic a", "high"), ("high", "panic a")],
)
def test_the_same_failure_no_failure_and_another(saved, now, is_accepted):
    assert hunt(bug=saved)[0] == 12
    if is_accepted:
        accept()
    assert hunt(bug=saved)[0] == (0 if is_accepted else 12)
    code, notes = hunt()
    assert code == 0 and "does not fail now" in notes
    code, notes = hunt(bug=now)
    assert code == 12 and "now fails in another way" in notes


@pytest.mark.release
@pytest.mark.parametrize(
    ("pattern", "replacement", "obstacle"),
    [
        pytest.param("n1 begin", "n1 start", "step 1: not possible", marks=pytest.mark.ci),
        ("n1 ping", "n1 hello", "step 2: not possible"),
        (r"2(  n2 .* ping\n)", r"2\1 3\1", "step 3: not possible"),
        ("bug =", "fault =", "the adapter has no parameter fault"),
        ("nodes = 3", "nodes = 5", "it needs nodes=5"),
        ('"sane"', '"sound"', "this hunt does not check sound"),
    ],
)
def test_a_run_that_cannot_be_followed_does_not_pass(pattern, replacement, obstacle):
    hunt(bug="high")
    edit(pattern, replacement)
    code, notes = hunt()
    assert code == 21 and f"cannot be followed ({obstacle}" in notes
    accept()
    code, notes = hunt()
    assert code == 0 and "so it accepts nothing" in notes


def test_an_accepted_panic_may_move_to_another_line():
    hunt(bug="panic a")
    edit(r"\S+\.py:\d+", "elsewhere/test_saved_runs.py:1")
    accept()
    assert hunt(bug="panic a")[0] == 0


class Asserts(Pinger):
    def receive(self, src, message):
        # pytest would give an `assert` a message.
        if self.bug == "first":
            raise AssertionError
        raise AssertionError from None


@pytest.mark.release
def test_exceptions_without_a_message_differ_by_their_source():
    hunt(Asserts, bug="first")
    accept()
    assert "still occur: 1" in hunt(Asserts, bug="first")[1]
    assert hunt(Asserts, bug="second")[0] == 12


@pytest.mark.release
def test_a_delivery_that_always_panics_is_no_evidence():
    hunt(Asserts)
    accept()
    assert hunt(Asserts)[0] == 21


@pytest.mark.release
def test_an_accepted_stall_must_keep_the_reason_of_its_goal():
    reasons = ["n1 lags"]

    class Stuck(Pinger):
        recovery = Recovery(periodic="begin", goal=lambda views: reasons[-1], rounds=3)

    assert hunt(Stuck)[0] == 13
    accept()
    reasons.append("n2 lags")
    assert "still occur: 1" in hunt(Stuck)[1]
    reasons.append("n1 is corrupt")
    assert hunt(Stuck)[0] == 13


class Brief(Store):
    recovery = Recovery(periodic="resend", write="put", rounds=20)


@pytest.mark.release
@pytest.mark.parametrize("has_symptom", [False, True])
def test_an_accepted_stall_must_keep_its_symptom(has_symptom):
    options = {"bug": "silent", "properties": ("recovers",)}
    assert hunt(Brief, **options)[0] == 13
    accept()
    if has_symptom:
        edit("no messages", "answered messages")
    else:
        edit("symptom = .*\n", "")
        assert "still occur: 1" in hunt(Brief, walks=1, **options)[1]
        edit("did not catch", "did not agree")
    assert hunt(Brief, walks=1, **options)[0] == 13


class Reads(Enum):
    SAFE = "safe"
    LEASE = "lease"


def with_option(first, second):
    class Varied(Pinger):
        choice: object = option(first, second)

        def receive(self, src, message):
            self.term = int(self.choice == second)

    return Varied


@pytest.mark.release
@pytest.mark.parametrize(
    "values",
    [
        (Reads.SAFE, Reads.LEASE),
        (2.0, 1.5),
        (1, None),
        ((), (1, 2)),
        (None, timedelta(1)),
        (1, "1"),
    ],
    ids=str,
)
def test_an_option_keeps_its_type(values):
    adapter = with_option(*values)
    assert hunt(adapter, walks=30, nodes=3)[0] == 12
    assert "still fails" in hunt(adapter, nodes=3)[1]
    (path,) = FOLDER.glob("*.trace")
    assert "sane" in Simulation.from_trace(read(path), type(adapter.model())).violations
    assert hunt(adapter, nodes=3, choice=values[0])[0] == 21


@pytest.mark.parametrize("values", [(None, "none"), (1, 1.0), (0, lambda: 0), (0, [1])])
def test_an_option_that_cannot_be_restored_is_refused(values):
    with pytest.raises(ModelError, match=r"test_saved_runs.py:\d+: a saved run could not restore"):
        hunt(with_option(*values))


def test_a_finding_that_cannot_be_saved_is_reported(monkeypatch, capsys):
    def refuse(path, content):
        raise TraceError(f"{path}: cannot be written: No space left on device")

    monkeypatch.setattr("splitbrain.runs.saved_findings.write_whole", refuse)
    assert hunt(bug="high")[0] == 12
    assert "the finding was not saved" in capsys.readouterr().err


def test_a_run_that_ends_in_a_panic_cannot_be_continued(command):
    hunt(bug="panic a")
    (path,) = FOLDER.glob("*.trace")
    assert command("check", f"{__file__}:Pinger", "--search=hunt", "--from", path) == 22
    assert "ends in a panic" in command.err


def sequential(*operations):
    events = []
    for number, (node, name, value) in enumerate(operations):
        call = Id("n", node), number, name.removeprefix("refused "), "x"
        arguments = () if name == "get" else (value,)
        outcome = "refused" if name == "refused put" else "done"
        events.append(ClientEvent(*call, arguments))
        events.append(ClientEvent(*call, arguments, outcome, value if name == "get" else True))
    return anomaly(KeyValue(), tuple(events))


def test_kinds_of_anomalies():
    writes = (1, "put", 11), (1, "put", 12)
    assert sequential(*writes, (2, "get", 12)) == ""
    assert sequential(*writes, (2, "get", 11)) == sequential(*writes, (3, "get", None))
    reads = (2, "get", 11), (1, "get", 11), (1, "get", None), (1, "get", 99)
    kinds = {sequential(*writes, read) for read in reads}
    kinds.add(sequential((1, "refused put", 11), (1, "get", 11)))
    assert len(kinds) == 5


class AnswersEarly(Store):
    @request(when=Store.leads)
    def put(self, operation):
        if not (self.log and self.bug == "never overwrites"):
            self.log.append(operation["value"])
        self.answer(operation["id"], True)

    @request()
    def get(self, operation):
        super().get(operation)


def test_an_accepted_stale_read_does_not_hide_a_write_that_never_overwrites():
    options = {"walks": 40, "properties": ("linearizable",)}
    assert hunt(AnswersEarly, **options)[0] == 12
    accept()
    assert hunt(AnswersEarly, **options)[0] == 0
    code, notes = hunt(AnswersEarly, bug="never overwrites", **options)
    assert code == 12 and "still occur: 1" in notes
