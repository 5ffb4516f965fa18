"""The worst finding of a hunt is shortened and printed first, and similar ones are printed once."""

import re
from types import SimpleNamespace

import pytest

from splitbrain import Implementation, Recovery, check, invariant, timeout
from splitbrain.checks.hunt_runner import findings as hunt_findings
from splitbrain.checks.hunt_runner import groups as hunt_groups
from splitbrain.checks.hunt_runner.findings import Findings
from splitbrain.checks.hunt_runner.groups import grouped
from splitbrain.cli.reports.text_report import _similar_findings
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.search.hunt.findings import Investigation
from splitbrain.search.hunt_outcome import HuntOutcome


@invariant
def terms_are_low(views):
    return all(view.term < 2 for view in views)


class Faulty(Implementation):
    """It never leads, raises two messages in one line, and needs most steps for its violation."""

    properties = (terms_are_low,)
    recovery = Recovery(periodic="count", rounds=3)

    def __init__(self, id, peers, disk, send):
        self.term = 0

    @timeout(times=3)
    def count(self):
        self.term += 1

    @timeout(when=lambda self: str(self.id) != "n3" and not self.term, times=1)
    def look_up(self):
        raise KeyError("apple" if str(self.id) == "n1" else "pear")

    def receive(self, src, message):
        pass

    def view(self):
        return LeaderView(id=self.id, term=self.term)


HUNT = ("check", f"{__file__}:Faulty", "--search", "hunt", "--workers", "1", "--walks", "100")


def printed(command):
    return [re.sub(r"_\d", "", n) for n in re.findall(r"counterexample to (\w+)", command.out)]


@pytest.mark.release
def test_a_violation_precedes_one_trace_for_each_exception_and_stall(command):
    command(*HUNT)
    assert printed(command) == ["terms_are_low", "no_panic", "recovers"]
    assert "The same exception as no_panic" in command.out
    command(*HUNT, "--verbose")
    assert printed(command).count("no_panic") == 2


@pytest.mark.release
def test_accepting_one_finding_of_a_group_does_not_hide_another(command, tmp_path):
    command(*HUNT, "--findings", tmp_path)
    (tmp_path / "accepted").mkdir()
    for file in list(tmp_path.glob("*.trace")):
        if "'pear'" in file.read_text():
            file.unlink()
        else:
            file.rename(tmp_path / "accepted" / file.name)
    assert command(*HUNT, "--findings", tmp_path, "--ci") == 12
    assert "'pear'" in command.out
    assert "'apple'" not in command.out


def test_a_group_without_a_shown_result_is_skipped():
    hunt = HuntOutcome(groups=(("a_witness",),))
    report = SimpleNamespace(shown=[], exploration=SimpleNamespace(hunt=hunt))
    assert _similar_findings(report) == {}


def test_stalls_are_grouped_by_their_stage(monkeypatch):
    monkeypatch.setattr(hunt_groups, "_panic_of", lambda finding: "")
    stalls = {"long": ("commit", 9), "other": ("elect", 5), "short": ("commit", 2)}
    findings = {
        name: SimpleNamespace(stall=SimpleNamespace(stage=stage), run=range(length))
        for name, (stage, length) in stalls.items()
    }
    assert grouped(findings) == (("short", "long"), ("other",))


def test_stalls_do_not_use_up_the_time_of_a_later_violation(monkeypatch):
    seconds = []

    def endless(hunter, name, finding):
        def shorten(must_stop):
            while not must_stop():
                seconds.append(name)

        idle = {"is_shortened": False, "wants_other_walks": False, "ingredients": ()}
        return SimpleNamespace(name=name, result=finding, confirm=bool, shorten=shorten, **idle)

    monkeypatch.setattr(hunt_findings, "monotonic", seconds.__len__)
    monkeypatch.setattr(hunt_findings, "Investigation", endless)
    hunter = SimpleNamespace(is_accepted=lambda *_, **__: False)
    findings = Findings(SimpleNamespace(is_aborted=bool, seconds_left=lambda: 500), 100)
    for name in ("recovers a", "recovers b", "no_panic c", "election_safety"):
        findings.add(hunter, name, SimpleNamespace(run=()))
    findings.finish_shortening()
    assert seconds.count("election_safety") == 100
    findings.continue_shortening()
    assert seconds.count("election_safety") == 600


def test_a_saved_run_is_shortened_further(monkeypatch, tmp_path):
    def hunt():
        return check(Faulty.model(), search="hunt", workers=1, walks=100, findings=tmp_path)

    with monkeypatch.context() as patch:
        patch.setattr(Investigation, "shorten", lambda *_: None)
        assert "repeat that command" in " ".join(hunt().report.notes)
    monkeypatch.setattr(hunt_findings, "FIRST_PASS_SHARE", 0)
    monkeypatch.setattr(hunt_findings, "SAFETY_FIRST_PASS_SHARE", 0)
    report = hunt()
    assert "shortening ended early" not in " ".join(report.report.notes)
    assert report.traces["terms_are_low"].length == 2
