"""The wording of reports on real code."""

import json
from collections.abc import Iterator
from itertools import count
from typing import Any, ClassVar

import pytest
from attrs import evolve

from splitbrain import Implementation, check, timeout
from splitbrain.properties.election import terms_never_fall
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.traces.wording.story import story
from splitbrain.traces.wording.summary import final_table, recovery_lines
from tests.implementation import stores
from tests.implementation.stores import Store
from tests.support.cli_samples import Command


class Pinger(Implementation):
    """Its receivers have the faults of `script`, which all runs share."""

    script: ClassVar[Iterator[str]] = iter(())
    properties = (terms_never_fall,)

    def __init__(self, id: str, peers: list[str], disk: Any, send: Any) -> None:
        self.send = send
        self.term = 1

    @timeout(when=lambda self: self.id == "n1", times=1)
    def ping(self) -> None:
        self.send("n2", "ping")

    def receive(self, src: str, message: str) -> None:
        fault = next(self.script, "") if message == "ping" else message
        if fault == "panic":
            raise KeyError("row 17")
        if fault.startswith("send "):
            self.send(src, fault.removeprefix("send "))
        self.term += -1 if fault == "fall" else 1

    def view(self) -> LeaderView:
        return LeaderView(id=self.id, term=self.term)


@pytest.mark.release
@pytest.mark.parametrize(
    ("script", "start", "end"),
    [
        (["panic"], "no_panic (test_reports.py:", "had a different result on replay"),
        (["fall"], "terms_never_fall: Pinger", "had a different result on replay"),
        (["send panic"], "no_panic (test_reports.py:", "did not occur on replay"),
        (["send fall", *["panic"] * 5], "terms_never_fall: Pinger", "KeyError: 'row 17'"),
        (["fall", *["panic"] * 5], "terms_never_fall: Pinger", "KeyError: 'row 17'"),
    ],
)
def test_a_finding_that_does_not_repeat_has_its_event_and_panic(
    monkeypatch: pytest.MonkeyPatch, script: list[str], start: str, end: str
) -> None:
    monkeypatch.setattr(Pinger, "script", iter(script))
    notes = check(Pinger.model(), search="hunt", walks=5, crashes=0, drops=0).report.notes
    (note,) = (note for note in notes if "did not repeat" in note)
    assert f"such as {start}" in note and note.endswith(end)
    assert "step 2 (n2 receives ping from n1)" in note
    assert ("KeyError: 'row 17'" in note) == ("panic" in "".join(script))
    assert "garbage collection" in notes[notes.index(note) + 1]


def test_a_panic_in_a_recovery_phase_that_does_not_repeat_is_named() -> None:
    calls = count()

    class Lapsing(Store):
        def receive(self, src: str, message: Any) -> None:
            if not next(calls):
                raise KeyError("once")
            super().receive(src, message)

    # The self-test meets the panic. Only a walk without steps is sure to share its memoised phase.
    model = Lapsing.model(resends=0)
    notes = check(model, search="hunt", walks=2, requests=0, crashes=0).report.notes
    (note,) = (note for note in notes if "did not repeat" in note)
    assert "such as recovers (" in note and "KeyError: 'once'" in note


@pytest.mark.parametrize(
    ("faults", "missing"),
    [
        ({"crashes": 0}, []),
        ({"crashes": 1, "restarts": 1}, ["restart"]),
        ({"crashes": 1, "restarts": 1, "lost_disks": 1}, ["disk-lost", "restart"]),
    ],
)
def test_only_allowed_faults_are_listed_as_never_reached(
    faults: dict[str, int], missing: list[str]
) -> None:
    report = check(Store.model(), search="random", walks=1, depth=1, **faults).report
    assert sorted({*report.missing} & {"restart", "disk-lost"}) == missing
    assert "put(x)" in report.missing


@pytest.mark.release
def test_the_counts_of_repeating_steps_name_their_period() -> None:
    report = check(Store.model(bug="silent"), search="hunt", walks=15, properties=("recovers",))
    _, period, first, *_ = recovery_lines(story(report.traces["recovers"]))
    assert period == "steps that repeat in the second half of that phase:" and "times" in first


def test_a_panic_in_a_recovery_phase_has_its_round() -> None:
    trace = check(Store.model(bug="panics", resends=0), search="hunt", walks=5).traces["recovers"]
    assert trace.recovery.stage == "continue without a panic"
    for rounds, when in (131, "in round 131"), (0, "before the first round"):
        told = story(evolve(trace, recovery=evolve(trace.recovery, rounds=rounds)))
        assert next(recovery_lines(told)).endswith(f"and a node panicked {when}")
        assert final_table(told).title == "State at the panic"


@pytest.mark.release
def test_the_help_says_that_a_named_property_does_not_exclude_panics(command: Command) -> None:
    assert command("check", "--help") == 0
    assert "also check no_panic" in " ".join(command.out.split())
    options = "--search=hunt", "--walks=20", "--workers=1", "--property=linearizable", "--json"
    assert command("check", stores.__file__, "--set=bug=panics", *options) == 12
    assert "no_panic" in json.dumps(json.loads(command.out)["properties"])
