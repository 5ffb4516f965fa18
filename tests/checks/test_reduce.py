"""`check --reduce`: the choice of reductions, the report, and the validity of counterexamples."""

import json
from functools import wraps
from itertools import count
from unittest.mock import patch

import attrs
import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import check, invariant
from splitbrain.catalogue import catalogue, regression
from splitbrain.checks.check import check as check_plan
from splitbrain.checks.planner import named_reductions
from splitbrain.cli.commands import sweep
from splitbrain.cli.reports import progress
from splitbrain.errors import UnsoundError, UsageError
from splitbrain.loading import registry
from splitbrain.models.bully.model import Bully
from splitbrain.models.paxos.model import Paxos
from splitbrain.runs.recording import record
from splitbrain.runs.rerun import rerun
from splitbrain.search import thresholds
from splitbrain.search.api import Counts, Limits
from splitbrain.search.reductions import verified
from splitbrain.semantics.reductions.dead_messages import DeadMessages
from splitbrain.traces.formats.schedule import dump, load
from tests.support.counting import engines, variant
from tests.support.one_property import stated

EVERYTHING = ["symmetry", "dead-messages", "deferred-replies"]


def test_a_property_that_needs_it_gets_a_second_search(command):
    assert command("check", "paxos", "--reduce", "--json") == 0
    found = json.loads(command.out)
    first, second = found["searches"]
    assert found["reductions"] == first["reductions"] == EVERYTHING and found["complete"]
    assert (second["properties"], second["reductions"]) == (["learners_agree"], EVERYTHING[:2])
    assert (first["distinct"], second["distinct"], found["distinct"]) == (89, 931, 1_020)
    assert command("check", "paxos", "--reduce", "--no-symmetry", "--property", "agreement") == 0
    assert "reductions: dead-messages, deferred-replies" in command.out


def test_a_plain_check_keeps_its_counts():
    report = check(Paxos())
    assert (report.distinct, report.reductions) == (17_593, [])


@pytest.mark.release
def test_both_engines_remove_the_same_messages():
    reports = [
        check(Bully(), reduce=True, engine=engine).report for engine in ("reference", "table")
    ]
    first, second = (report.exploration.counts for report in reports)
    assert first.distinct == second.distinct < 1_893 and first.transitions == second.transitions
    assert reports[0].searches[0].passes > 1 and reports[0].verdict == "holds"


@pytest.mark.parametrize("options", [{"depth": 5}, {"search": "random", "walks": 2}])
def test_some_searches_keep_all_messages(options):
    assert set(check(Paxos(ballots=1), reduce=True, **options).reductions) <= {"symmetry"}


def test_an_unknown_reduction_is_refused():
    with pytest.raises(UsageError, match='did you mean "dead-messages"'):
        check(Paxos(), reduce=["dead_messages"])


@pytest.mark.release
def test_a_false_claim_of_symmetry_is_given_up():
    @invariant()
    def first_is_low(views):
        """Singles out n1."""
        return views[0].term < 2 or views[1].term < 2 or views[0].term == views[1].term == 2

    lopsided = variant(ready=lambda self, s: s.term < s.id.number, properties=(first_is_low,))()
    assert check(variant()(), reduce=True).reductions == ["symmetry"]
    report = check(lopsided, reduce=True)
    assert report.verdict == check(lopsided).verdict and list(report.report.dropped) == ["symmetry"]
    with pytest.raises(UnsoundError):
        check(lopsided, reduce=True, symmetry=True)


@pytest.mark.release
@engines
def test_a_pass_that_is_never_confirmed_does_not_hold(engine, monkeypatch):
    monkeypatch.setattr(DeadMessages, "refine", lambda self: True)
    monkeypatch.setattr(thresholds, "MAX_PASSES", 2)
    model = Paxos(ballots=1)
    report = check(model, reduce=["dead-messages"], engine=engine)
    assert report.reductions == [] and report.distinct == check(model).distinct


@pytest.mark.release
@pytest.mark.parametrize(
    ("model", "nodes", "why"),
    [
        pytest.param("multi-paxos", 3, "few nodes", marks=pytest.mark.ci),
        ("kraft", 4, "few deferred steps"),
        ("raft", 5, None),
    ],
)
def test_replies_are_deferred_only_if_that_pays(command, model, nodes, why):
    command("check", model, "--nodes", nodes, "--reduce", "--max-states", 1_100, "--json")
    dropped = json.loads(command.out)["reductions_dropped"]
    assert dropped["deferred-replies"].endswith(why) if why else not dropped


def test_a_limit_leaves_a_reduced_search_undetermined():
    assert check(Paxos(), reduce=True, max_states=20).verdicts["agreement"] == "undetermined"


def test_a_long_search_gets_the_hint_once(capsys, monkeypatch):
    monkeypatch.setattr(progress, "HINT", 5)
    ticker = progress.Ticker(clock=count(step=2).__next__, hint=lambda: "add --reduce")
    for _ in range(6):
        ticker.tick(Counts())
    assert capsys.readouterr().err == "add --reduce\n"


@pytest.mark.release
def test_a_sweep_reduces_its_large_points(command, monkeypatch):
    monkeypatch.setattr(sweep, "STATES_BEFORE_REDUCTIONS", 5_000)
    assert command("sweep", "paxos", "--over", "ballots=1..2", "--json") == 0
    points = json.loads(command.out)["points"]
    assert ["--reduce" in point["command"] for point in points] == [False, True]


@pytest.mark.release
def test_symmetry_rests_on_the_catalogue_only_for_the_same_source_and_scope(monkeypatch, tmp_path):
    def rests(model):
        (search,) = check(model, reduce=True, properties=("agreement",)).report.searches
        return search.rests_on_catalogue

    model = registry.find("paxos")
    row = catalogue.Scope(name="a", story="", reduce=True, properties=["agreement"], verified=["?"])
    (digest,) = regression._scope(catalogue.read(model), row)["found"]["verified"]
    assert not rests(Paxos())
    (tmp_path / "bugs.toml").write_text(f'verified = ["{digest}"]')
    monkeypatch.setattr(verified, "_file", lambda module: tmp_path / "model.py")
    assert rests(Paxos()) and not rests(Paxos(ballots=1))
    assert not rests(attrs.frozen(type("Paxos", (Paxos,), {}))())
    initial = Paxos.initial
    with patch.object(Paxos, "initial", lambda self, id: initial(self, id)):
        assert not rests(Paxos())
    monkeypatch.setattr(verified, "_source", lambda module: b"edited")
    assert not rests(Paxos())


@pytest.mark.release
@pytest.mark.parametrize("model", registry.installed(), ids=lambda model: model.name)
def test_a_shipped_model_is_not_taken_for_a_patched_one(model):
    assert not verified.is_patched(model.protocol.__module__)


@pytest.mark.parametrize("name", ["model.Paxos.initial", "model.evolve"])
@pytest.mark.parametrize(
    "options",
    [
        {},
        {"autospec": True},
        {"new": wraps(Paxos.initial)(lambda *_: None)},
        {"new": property(lambda _: 1)},
    ],
    ids=["mock", "autospec", "wrapper", "property"],
)
def test_a_patch_of_a_shipped_model_is_noticed(name, options):
    with patch(f"splitbrain.models.paxos.{name}", **options):
        assert verified.is_patched(Paxos.__module__)


def test_a_verified_scope_has_the_digest_of_the_search_that_ran(monkeypatch):
    model = registry.find("paxos")
    row = catalogue.Scope(name="a", story="", reduce=True, properties=["agreement"], verified=["?"])
    monkeypatch.setattr(thresholds, "DEFERRED_TRIAL_STATES", 0)
    result = regression._scope(catalogue.read(model), row)
    plan = catalogue.plan_of_scope(model, row)
    expected = verified.digest(plan.system(), plan.properties, {"symmetry", "dead-messages"})
    assert (result["wrong"], result["found"]["verified"]) == ((), (expected,))


ROWS = [
    (found, row)
    for model in registry.installed()
    for found in [catalogue.read(model)]
    for row in found.rows
]


def tier_of_row(found, row):
    if found.full_name(row) in ("raft/vote-without-log", "bully/leader-on-each-side"):
        return pytest.mark.ci
    return pytest.mark.release if row in found.bugs[:1] and not row.slow else pytest.mark.soak


def reduced(plan):
    """The reports with all reductions, and without symmetry if it was one of several."""
    plan = plan.searched(reduce=named_reductions(True), limits=Limits(states=300_000))
    yield (report := check_plan(plan))
    if any({*search.reductions} > {"symmetry"} for search in report.searches):
        yield check_plan(plan.searched(reduce=named_reductions(EVERYTHING[1:]), symmetry=False))


@pytest.mark.parametrize(
    ("found", "row"),
    [
        pytest.param(c, row, id=name, marks=tier_of_row(c, row))
        for c, row in ROWS
        for name in [c.full_name(row)]
        if not row.reduce
    ],
)
def test_a_catalogue_row_keeps_its_verdicts(found, row):
    if isinstance(row, catalogue.Scope):
        plan, verdict = catalogue.plan_of_scope(found.model, row), row.verdict
    else:
        plan, verdict = catalogue.plan_of_bug(found.model, row, control=True), "holds"
        for broken in reduced(catalogue.plan_of_bug(found.model, row)):
            if broken.verdict != "undetermined" or broken.exploration.complete:
                assert broken.verdict == "violated"
                schedule = load(dump(record(broken, broken.results[0])))
                assert rerun(schedule, broken.plan.model).outcome.ok
    for report in reduced(plan):
        if report.exploration.stopped and report.exploration.stopped.kind == "states":
            pytest.skip("not applicable: the row is too large")
        assert report.verdict == verdict


@pytest.mark.release
@pytest.mark.parametrize("reply", [(True, 2), ((1, 2, 3),), ()], ids=str)
def test_the_reply_of_a_joint_step_may_be_any_value(reply):
    @frozen
    class Store:
        id: sb.Id
        written: bool = False

    @frozen
    class Node:
        id: sb.Id
        sent: bool = False

    @frozen
    class Records(sb.Protocol):
        environment = sb.Environment(network="set")
        properties = (sb.invariant()(stated(lambda views: True)),)

        def initial(self, id):
            return Node(id)

        @sb.shared()
        def store(self, id) -> Store:
            return Store(id)

        @sb.timeout()
        def announce(self, s: Node):
            return sb.Outcome(evolve(s, sent=True), sb.to(self.others(s), "note"))

        @sb.upon(str)
        def note(self, s: Node, msg):
            return sb.Outcome(s)

        def status(self, s: Node):
            return reply

        @sb.meet(reply=status)
        def record(self, s: Node, peer, store: Store):
            return sb.Outcome(s, store=evolve(store, written=True))

    report = sb.check(Records(2), reduce=True).report
    assert (report.verdict, report.reductions) == ("holds", ["symmetry", "dead-messages", "echoes"])
