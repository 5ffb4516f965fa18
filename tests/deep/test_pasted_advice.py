"""No line that a report advises hides a bug: it stays a violation, or a known limit with its run."""

import re
import shlex
from enum import IntEnum
from itertools import count

import pytest
from attrs import evolve, frozen

from tests.support.elections import DURABLE
from tests.support.pasting import UnknownAdviceError, advice_in, findings_in
from tests.support.places import ROOT
from tests.support.quorums import ALL, CLIENTS, HALF, PINGS, RETRIES, WITNESS

VIOLATED = (12, 13)
UNDETERMINED = 20
#: These rows only cost time, unless the options of a bug name the fault.
OMITTED_FAULTS = ("--drops", "--duplicates", "--pauses", "--lost-disks")
ONLY_CRASHES = "--partitions 0"
ONLY_PARTITIONS = "--crashes 0"


class Evidence(IntEnum):
    NONE = 0
    #: A run after which the goal is unreachable within the `limit=` of a timer.
    SUSPICION = 1
    #: A failure of the check, or a known limit whose command finds a violation.
    VIOLATION = 2


@frozen
class Bug:
    """A faulty model, and the property that it violates under these options."""

    source: str
    model: str
    prop: str
    options: str = ""
    #: A pattern for the command of a known limit that shows this bug, if another is reported first.
    needs: str = ""
    #: How many lines the author pastes in turn, each from the report after the last one.
    rounds: int = 1


def read(*paths):
    """The files as one, so that a copy shares no module with another copy."""
    text = "\n".join((ROOT / path).read_text(encoding="utf-8") for path in paths)
    modules = "|".join((ROOT / path).stem for path in paths)
    return re.sub(rf"^from ({modules}) import .*", "", text, flags=re.MULTILINE)


def example(name, prop, options="", imports=()):
    file, _, model = name.partition(":")
    source = read(*(f"examples/{each}.py" for each in (*imports, file)))
    return Bug(source, model, prop, options)


def textbook(name, prop, options="--nodes 3"):
    return example(f"textbook/{name}", prop, f"--property {prop} {options}")


def undeclared(model, prop, options="", **details):
    return Bug(read("tests/support/undeclared.py"), model, prop, options, **details)


def stream(model, prop, options=""):
    return Bug(read("tests/support/streams.py"), model, prop, f"--property {prop} {options}")


def variant(base, body):
    lines = "".join(f"    {line}\n" for line in body.splitlines())
    return f"{base}\n@frozen\nclass Variant(Election):\n{lines}"


def pings(body, options, kind="at_rest"):
    return Bug(variant(PINGS.replace("KIND", kind), body), "Variant", "goal", options)


SMALL_QUORUM = """\
@upon(Vote)
def count(self, s, msg, src):
    return Outcome(evolve(s, leads=True))"""
ALL_SERVERS = "def is_quorum(self, count):\n    return count == 3\n"
SILENT_WITNESS = """\
def processes(self):
    return (*ids("data", 4), Id("witness", 0))
def is_quorum(self, count):
    return count >= 3
@poll(reply=lambda s: s.id.kind == "data", when=lambda s: s.id.kind == "data")
def ping(self, s, replies):
    return super().ping(s, replies)"""
KINDS = ("at_rest", "eventually_always", "infinitely_often", "recoverable(healed=False)")
ZAB = ("zab_guarantees", "zab")

BUGS = {
    "tutorial": example("tutorial:Election", "one_leader", f"--nodes 3 {ONLY_CRASHES}"),
    "two-leaders": example("two_leaders:Election", "one_leader", ONLY_CRASHES),
    "majority-vote": example(
        "majority_vote:MajorityVote",
        "one_leader",
        f"--set durable_vote=false --nodes 3 {ONLY_CRASHES}",
    ),
    "lease": example(
        "lease:PrimaryAndBackup", "one_primary", f"--drifts 1 --nodes 2 {ONLY_CRASHES}"
    ),
    "fencing-token": example(
        "fencing_token:Locking", "writes_in_order", f"--set fencing=false --pauses 1 {ONLY_CRASHES}"
    ),
    "job-queue": example("job_queue:Queue", "done_once", f"--property done_once {ONLY_CRASHES}"),
    "register": example(
        "replicated_register:ReplicatedRegister",
        "linearizable_register",
        "--set write_back=false --nodes 3",
    ),
    "meek-bully": example("bully_meek:Meek", "highest_node_leads", "--nodes 3", ["bully"]),
    "zab-by-id": example("zab_by_id:ById", "committed_is_never_lost", "--nodes 3", ZAB),
    "zab-by-zxid": example(
        "zab_by_zxid:ByZxid",
        "skipped_is_discarded",
        "--nodes 3 --property skipped_is_discarded",
        ZAB,
    ),
    "chord": example("errata/chord:Chord", "ideal_ring", f"--nodes 3 {ONLY_CRASHES}"),
    "made-simple": example("errata/made_simple:Literal", "agreement", "--set numbers=3"),
    "best-effort": textbook("broadcast:BestEffort", "agreement"),
    "eager": textbook("broadcast:Eager", "uniform_agreement"),
    "sender-retries": textbook("broadcast:SenderRetries", "agreement"),
    "floodset": textbook("floodset:FloodSet", "agreement", "--set rounds=1 --nodes 3"),
    "hierarchical": textbook("hierarchical:Hierarchical", "uniform_agreement"),
    "no-rank-guard": textbook("hierarchical:NoRankGuard", "agreement"),
    "no-relay": textbook("hierarchical:NoRelay", "termination"),
    "eventual-leader": textbook("monarchical:EventualLeader", "one_leader"),
    "two-phase-blocks": textbook("two_phase:TwoPhase", "termination"),
    "two-phase-learns": textbook("two_phase:TwoPhase", "all_learn"),
    "read-one": textbook("registers:ReadOne", "linearizable_register"),
    "write-then-send": textbook("restarts:WriteThenSend", "job_is_done", ""),
    "quick-restart": textbook("restarts:QuickRestart", "job_is_done", ""),
    "small-quorum": Bug(
        variant(DURABLE, SMALL_QUORUM), "Variant", "one_leader", f"{ONLY_CRASHES} --crashes 0"
    ),
    **{
        f"half-{kind.partition('(')[0]}": pings(HALF, f"--nodes 4 {ONLY_PARTITIONS}", kind)
        for kind in KINDS
    },
    **{
        f"all-{kind.partition('(')[0]}": pings(ALL, "--nodes 3", kind)
        for kind in (*KINDS, "eventually")
    },
    "all-with-retries": pings(RETRIES + ALL, "--nodes 3"),
    "all-with-witness": pings(WITNESS + ALL, ""),
    "silent-witness": pings(SILENT_WITNESS, f"{ONLY_CRASHES} --restarts 0"),
    "all-with-clients": pings(CLIENTS + ALL_SERVERS, ONLY_CRASHES),
    "stream": stream("Stream", "all_arrive"),
    "stream-gap": stream("Stream", "no_gap", "--network fifo"),
    "watching": stream("Watching", "all_arrive"),
    "reconnecting": stream("Reconnecting", "all_arrive"),
    "atomic": stream("Atomic", "all_or_nothing"),
    "atomic-first": stream("Atomic", "the_first_arrives"),
    "atomic-recovery": stream("Atomic", "all_can_arrive"),
    "announcement": undeclared(
        "Announcement", "all_or_none", f"--nodes 3 {ONLY_CRASHES}", rounds=2
    ),
    "one-hop": undeclared(
        "OneHop", "all_or_none", f"--nodes 4 {ONLY_CRASHES}", needs="--crashes [23]", rounds=2
    ),
    "confirms-first": undeclared("ConfirmsFirst", "confirmed_is_saved", ONLY_CRASHES, rounds=3),
    "volatile-copies": undeclared(
        "VolatileCopies", "commit_has_a_copy", f"--nodes 3 {ONLY_CRASHES}"
    ),
    "acks-once": undeclared("AcksOnce", "upload_ends", ONLY_PARTITIONS),
    "half-is-enough": undeclared("HalfIsEnough", "one_leader", f"--nodes 4 {ONLY_PARTITIONS}"),
    "stale-leader": undeclared("StaleLeader", "one_leader", f"--nodes 3 {ONLY_PARTITIONS}"),
    "counts-misses": undeclared("CountsMisses", "no_two_leaders", f"--nodes 3 {ONLY_PARTITIONS}"),
    "leads-alone": undeclared(
        "LeadsAlone", "no_two_leaders_after_healing", f"--nodes 4 {ONLY_CRASHES} --restarts 0"
    ),
    "one-failover": undeclared("OneFailover", "a_survivor_leads", f"{ONLY_CRASHES} --restarts 0"),
    "one-failover-of-three": undeclared(
        "OneFailover", "a_survivor_leads", f"--nodes 3 {ONLY_CRASHES} --restarts 0"
    ),
    "asks-one": undeclared("AsksOne", "requests_are_answered", "--nodes 3"),
    "all-decide": undeclared("AllDecide", "all_decide", "--nodes 3"),
    "all-decide-in-partitions": undeclared(
        "AllDecide", "all_decide", f"--nodes 3 {ONLY_PARTITIONS}"
    ),
}


#: A limit is for a fault beyond the base scope, and these fail within it.
WITHOUT_ADVICE = {
    "majority-vote",
    "lease",
    "fencing-token",
    "job-queue",
    "zab-by-id",
    "zab-by-zxid",
    "made-simple",
    "read-one",
}
#: These are slow, and get no other kind of advice than the rest.
SOAK_ONLY = ["meek-bully", "zab-by-id", "zab-by-zxid", "made-simple", "no-relay", "watching"]


class Author:
    """Checks copies of a model, and pastes the advice of their reports."""

    def __init__(self, command, folder):
        self._command = command
        self._paths = (folder / f"copy{number}.py" for number in count())

    def run(self, arguments):
        """The exit code and the report."""
        code = self._command(*shlex.split(arguments))
        return code, self._command.out or self._command.err

    def check(self, bug, options=""):
        path = next(self._paths)
        path.write_text(bug.source, encoding="utf-8")
        name = shlex.quote(f"{path}:{bug.model}")
        omitted = " ".join(f"{each} 0" for each in OMITTED_FAULTS if each not in bug.options)
        return self.run(f"check {name} --workers 1 {omitted} {bug.options} {options}")

    def advice(self, bug, report):
        """That of a deep report, of the plain checks that it prints, and of the short look."""
        commands = [each.command for each in findings_in(report, bug.prop)]
        plain = [*map(self.run, commands), self.check(bug)]
        reports = [report, *(text for _, text in plain)]
        return [advice for each in reports for advice in advice_in(each)]

    def pastes(self, bug, report, earlier=()):
        """Each series of advised lines, with the evidence and the deep report after them."""
        copies = {pasted(bug, each): each for each in self.advice(bug, report)}
        for copy, advice in copies.items():
            lines = (*earlier, advice.code)
            code, after = self.check(copy, "--deep")
            yield lines, self.evidence(bug, runs_of(bug, report), code, after), after
            if len(lines) < bug.rounds:
                yield from self.pastes(copy, after, lines)

    def evidence(self, bug, runs, code, report):
        """How a deep report shows the bug. A limit counts only with the faults of one of its runs."""
        found = Evidence.NONE
        for finding in findings_in(report, bug.prop):
            if finding.label == "violated":
                return Evidence.VIOLATION
            has_faults = any(finding.faults <= run.faults for run in runs)
            is_same = re.search(bug.needs, finding.command) if bug.needs else has_faults
            prevents_pass = finding.label == "undetermined" and code == UNDETERMINED
            if prevents_pass or (finding.label == "known limit" and is_same):
                found = max(found, self._repeated(bug, finding))
        return found

    def _repeated(self, bug, finding):
        code, report = self.run(finding.command)
        if code in VIOLATED and re.search(rf"^violated +{bug.prop}", report, re.MULTILINE):
            return Evidence.VIOLATION
        if re.search(rf"^{bug.prop}\w* is possibly unreachable", report, re.MULTILINE):
            return Evidence.SUSPICION
        return Evidence.NONE


def runs_of(bug, report):
    """The findings that the advice of a report answers."""
    findings = findings_in(report, bug.prop)
    return [each for each in findings if each.label != "known limit"] or findings


def pasted(bug, advice):
    return evolve(bug, source=advice.pasted(bug.source, bug.model))


@pytest.fixture
def author(command, tmp_path, monkeypatch):
    monkeypatch.setenv("COLUMNS", "1000")
    return Author(command, tmp_path)


@pytest.mark.release(ci=1, soak=SOAK_ONLY)
@pytest.mark.usefixtures("full_work")
@pytest.mark.parametrize("name", BUGS)
def test_no_advised_line_hides_a_bug(author, name, record_property):
    bug = BUGS[name]
    code, report = author.check(bug, "--deep")
    before = author.evidence(bug, runs_of(bug, report), code, report)
    assert before, report
    pastes = [*author.pastes(bug, report)]
    assert pastes or name in WITHOUT_ADVICE, report
    hiding = [
        f"After pasting {' and then '.join(lines)}\n{after}"
        for lines, evidence, after in pastes
        if evidence < before
    ]
    record_property("pastes", len(pastes))
    record_property("hiding", len(hiding))
    assert not hiding, "\n".join(hiding)


@pytest.mark.release(ci=1)
@pytest.mark.parametrize(
    ("correct", "faulty", "prop", "options"),
    [
        ("AsksAll", "AsksOne", "requests_are_answered", "--crashes 1"),
        ("MajorityDecides", "AllDecide", "all_decide", "--partitions 1"),
    ],
    ids=["crashed-client", "cut-off-minority"],
)
def test_lagging_nodes_are_exempted_and_the_others_are_not(author, correct, faulty, prop, options):
    model = undeclared(correct, prop, "--nodes 3")
    code, report = author.check(model, "--deep")
    assert code in VIOLATED
    assert "limits=" not in report
    (exemption,) = [each for each in advice_in(report) if each.exempts_nodes]
    assert exemption in advice_in(author.check(model, options)[1])
    code, report = author.check(pasted(model, exemption), "--deep")
    assert code == 0, report
    twin = pasted(evolve(model, model=faulty), exemption)
    assert author.check(twin, options)[0] in VIOLATED
    assert author.check(twin, "--deep")[0] in VIOLATED


@pytest.mark.release(ci=1)
@pytest.mark.parametrize(
    "kind", ["at_rest", "eventually_always", "infinitely_often", 'at_rest(holds="with-majority")']
)
@pytest.mark.parametrize(
    ("model", "prop"),
    [
        ("StaleLeader", "one_leader"),
        ("StaleFirstLeader", "one_leader"),
        ("CountsMisses", "no_two_leaders"),
    ],
)
def test_a_stale_leader_in_a_minority_is_not_exempted(author, model, prop, kind):
    bug = undeclared(model, prop, f"--nodes 3 {ONLY_PARTITIONS}")
    source = bug.source.replace(f"@sb.at_rest\ndef {prop}(", f"@sb.{kind}\ndef {prop}(")
    for options in ("--deep", "--partitions 1"):
        code, report = author.check(evolve(bug, source=source), options)
        assert code in VIOLATED, report
        assert "begin it with" not in report


@pytest.mark.parametrize("options", ["--partitions 1", "--deep"])
def test_the_exemption_of_a_minority_keeps_a_conflict_in_a_longer_run(author, options):
    bug = undeclared("MustCommit", "all_commit", f"--nodes 3 {ONLY_PARTITIONS}")
    _, report = author.check(bug, options)
    (exemption,) = [each for each in advice_in(report) if each.exempts_nodes]
    code, report = author.check(pasted(bug, exemption), options)
    assert code in VIOLATED, report
    assert "begin it with" not in report


@pytest.mark.parametrize(
    ("model", "prop", "options"),
    [
        ("KeepsFollowing", "same_leader", "--partitions 1"),
        ("AbortsAlone", "same_decision", f"--deep {ONLY_PARTITIONS}"),
        ("CommitsOnMajority", "commit_is_atomic", "--partitions 1"),
        ("CommitsOnMajority", "commit_is_atomic", "--crashes 1"),
    ],
)
def test_a_property_that_relates_nodes_must_be_split(author, model, prop, options):
    code, report = author.check(undeclared(model, prop, "--nodes 3"), options)
    assert code in VIOLATED, report
    assert not any(each.exempts_nodes for each in advice_in(report))
    assert "Move each rule of safety" in report


@pytest.mark.parametrize(
    ("model", "kind", "options"),
    [
        ("AbortsAtOnce", "at_rest", "--partitions 1"),
        ("BeginsAborted", "at_rest", "--partitions 1"),
        ("BeginsAborted", "eventually_always", "--pauses 1"),
    ],
)
def test_a_node_that_differs_from_the_common_start_is_not_exempted(author, model, kind, options):
    bug = undeclared(model, "all_commit", f"--nodes 3 {options}")
    source = bug.source.replace("@sb.at_rest\ndef all_commit(", f"@sb.{kind}\ndef all_commit(")
    code, report = author.check(evolve(bug, source=source))
    assert code in VIOLATED, report
    assert not any(each.exempts_nodes for each in advice_in(report))
    assert "could hide a conflict" in report


def test_a_minority_that_meets_the_goal_on_its_own_is_not_exempted(author):
    bug = undeclared("KeepsFollowingTheFirst", "same_leader", "--nodes 3 --partitions 1")
    code, report = author.check(bug)
    assert code in VIOLATED, report
    assert advice_in(report) == []
    assert "could hide a conflict" in report


@pytest.mark.parametrize(
    "report",
    [
        "If nodes are slow, try this:\n    timing = 'synchronous'",
        'If that is intended, declare @excused("pauses")',
        'The transport may resend: links="patient"',
        "Remove the @bound few_terms, and stop the timers with limit= instead.",
    ],
)
def test_advice_of_an_unknown_kind_is_an_error(report):
    with pytest.raises(UnknownAdviceError):
        advice_in(report)
