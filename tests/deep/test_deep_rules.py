"""The rules by which a row of a deep check holds, and by which the check passes."""

import pytest

from splitbrain import deep_check
from splitbrain.checks.grades import Grade
from splitbrain.deep.rows import DeepRow, Shortfall
from splitbrain.deep.space import TrialScope
from splitbrain.deep.trials import Trial, TrialOutcome, TrialResult, Undecided
from splitbrain.errors import ModelError
from tests.support.elections import DURABLE, build_variant, write_variant

#: Options that leave only the rows about crashes and disks.
DISKS = {"partitions": 0, "pauses": 0, "drops": 0, "duplicates": 0, "workers": 1}
SMALL = '@tolerates({}bounds={{"nodes": ()}})'
SYNCS_CAMPAIGN = """\
@timeout(when=lambda s: s.voted is None)
def campaign(self, s):
    outcome = super().campaign(s)
    return Outcome(outcome.state, outcome.sends, sync=True)"""
HALF_IS_ENOUGH = """\
@upon(Vote)
def count(self, s, msg, src):
    votes = s.votes | {src}
    return Outcome(evolve(s, votes=votes, leads=2 * len(votes) >= self.nodes))"""
ONLY_SIZES = {**DISKS, "crashes": 0}
VOLATILE = DURABLE.replace("durable(None)", "None")
TRIAL = Trial(TrialScope(rules=(("crashes", 1),)), ("a", "b"), work=1)


@pytest.mark.parametrize(
    ("outcome", "grade"),
    [
        (TrialResult(states=9, is_complete=True), Grade.HOLDS),
        (TrialResult(states=9), Grade.SAMPLED),
        (TrialResult(walks=9), Grade.SAMPLED),
        (TrialResult(), Grade.UNDETERMINED),
        (TrialResult(TrialOutcome.REFUSED, reason="no"), Grade.REFUSED),
        (TrialResult(is_complete=True, missing=("crash",)), Grade.VACUOUS),
        (
            TrialResult(is_complete=True, undecided=(Undecided("a", "vacuous", "why"),)),
            Grade.VACUOUS,
        ),
        (
            TrialResult(is_complete=True, undecided=(Undecided("a", "undetermined", "why"),)),
            Grade.UNDETERMINED,
        ),
    ],
)
def test_a_row_holds_only_after_a_complete_search_that_shows_its_properties(outcome, grade):
    row = DeepRow("crashes", "crash", "crashes")
    row.add(TRIAL, outcome, required={"a"}, checked={"a", "b"})
    assert row.grade is grade


def test_a_row_does_not_hold_if_a_default_property_was_left_out():
    row = DeepRow("crashes", "crash")
    row.add(TRIAL, TrialResult(is_complete=True), required={"a", "c"}, checked={"a", "b", "c"})
    assert row.grade is not Grade.HOLDS


def test_a_row_names_the_optional_properties_that_it_does_not_show():
    row = DeepRow("crashes", "crash")
    outcome = TrialResult(is_complete=True, undecided=(Undecided("b", "vacuous", "why"),))
    row.add(TRIAL, outcome, required={"a"}, checked={"a", "b", "c"})
    assert (row.grade, row.undecided) == (Grade.HOLDS, ("b", "c"))


@pytest.mark.release
def test_faults_of_disks_are_limits_by_default(tmp_path):
    report = deep_check(build_variant(tmp_path, above=SMALL.format("")), **DISKS)
    report.assert_passes()
    assert report.grades["restarts"] is Grade.HOLDS
    assert report.grades["lost_disks"] is Grade.LIMIT
    assert report.grades["unflushed_writes"] is Grade.LIMIT


@pytest.mark.ci
def test_a_model_that_ever_syncs_must_survive_unflushed_writes(tmp_path):
    report = deep_check(build_variant(tmp_path, SYNCS_CAMPAIGN, SMALL.format("")), **DISKS)
    assert report.grades["unflushed_writes"] is Grade.BUG
    with pytest.raises(AssertionError, match="--storage write-back"):
        report.assert_passes()


@pytest.mark.ci
def test_a_declared_fault_must_be_survived(tmp_path):
    report = deep_check(build_variant(tmp_path, above=SMALL.format('"lost_disks", ')), **DISKS)
    assert report.verdict == "violated"
    assert not report


@pytest.mark.ci
@pytest.mark.parametrize(
    ("conditions", "verdict"),
    [
        ("nodes=4", "passed"),
        ("nodes>3, one_leader", "passed"),
        ("nodes=5", "violated"),
        ("nodes=4, pauses", "violated"),
        # The base scope meets this one, so it would excuse everything.
        ("nodes>2", "violated"),
    ],
)
def test_a_limit_needs_all_its_conditions(tmp_path, conditions, verdict):
    above = f'@tolerates(limits={{"{conditions}": "Why."}}, bounds={{"nodes": (4,)}})'
    report = deep_check(build_variant(tmp_path, HALF_IS_ENOUGH, above), **ONLY_SIZES)
    assert report.verdict == verdict
    assert [each.limit for each in report.violations] == ["Why." if report else ""]


@pytest.mark.ci
def test_an_optional_property_is_checked_only_if_it_is_declared(tmp_path):
    body = "properties = (one_leader, nobody)\ndef promises(self):\n    return (one_leader,)"
    nobody = "@invariant()\ndef nobody(nodes):\n    return not any(n.leads for n in nodes)\n"
    for declared, verdict in (("", "passed"), ('properties=("nobody",), ', "violated")):
        folder = tmp_path / verdict
        folder.mkdir()
        model = build_variant(folder, body, nobody + SMALL.format(declared))
        assert deep_check(model, **ONLY_SIZES).verdict == verdict


@pytest.mark.ci
def test_an_exception_within_the_claim_fails_the_check(tmp_path, command):
    body = """\
@upon(Vote)
def count(self, s, msg, src):
    assert s.votes
    return super().count(s, msg, src)"""
    assert command("check", write_variant(tmp_path, body), "--deep", "--nodes", 3) == 75
    assert "raises an exception with a crash and a restart" in command.out


@pytest.mark.ci
def test_a_refused_size_is_shown_and_does_not_fail_the_check(tmp_path):
    body = 'def objection(self, environment):\n    return "" if self.nodes == 3 else "only three"'
    report = deep_check(build_variant(tmp_path, body), **ONLY_SIZES)
    report.assert_passes()
    assert report.grades["nodes=4"] is Grade.REFUSED


@pytest.mark.ci
def test_a_vacuous_base_scope_does_not_pass(tmp_path):
    body = "@upon(Vote)\ndef count(self, s, msg, src):\n    return Outcome(s)"
    model = build_variant(tmp_path, body, SMALL.format(""))
    report = deep_check(model, **ONLY_SIZES)
    assert report.verdict == "vacuous"
    assert repr(report).endswith("Some node becomes leader.>")


@pytest.mark.ci
def test_an_incomplete_base_scope_does_not_pass(tmp_path, monkeypatch):
    monkeypatch.setattr("splitbrain.deep.schedule.BASE_WORK", 100)
    model = build_variant(tmp_path, above=SMALL.format(""))
    assert deep_check(model, **ONLY_SIZES).verdict == "undetermined"


@pytest.mark.ci
def test_a_claimed_row_that_was_not_searched_does_not_pass(tmp_path, monkeypatch):
    monkeypatch.setattr("splitbrain.deep.workers.TrialRunner.run", lambda *arguments: None)
    assert deep_check(build_variant(tmp_path), **DISKS).verdict == "undetermined"


LEADS_AT_REST = """
@at_rest(holds="with-majority")
def leads_at_rest(nodes, world):
    return any(node.leads for node in nodes) or len(world.down) < {}
"""


@pytest.mark.ci
@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ('"lost_disk"', 'did you mean "lost_disks"'),
        ('limits={"pause": "Why."}', 'did you mean "pauses"'),
        ('limits={"one_leader": "Why."}', "names no fault"),
        ('limits={"crashes>x": "Why."}', "needs a whole number"),
        ('properties=("one_leeder",)', 'did you mean "one_leader"'),
        ('bounds={"terms": (1,)}', "no bound 'terms'"),
    ],
)
def test_an_invalid_declaration_is_an_error_with_its_location(tmp_path, arguments, message):
    model = build_variant(tmp_path, above=f"@tolerates({arguments})")
    with pytest.raises(ModelError, match=rf"election\.py:\d+: @tolerates: .*{message}"):
        deep_check(model)


@pytest.mark.ci
def test_a_subclass_may_use_the_name_of_the_declaration(tmp_path, command):
    name = write_variant(tmp_path, "tolerates: int = 1\nlimits = ()", base=DURABLE)
    assert command.json("check", name)["verdict"] == "holds"


@pytest.mark.ci
def test_a_limit_that_the_options_meet_does_not_drop_optional_properties(tmp_path):
    body = "properties = (one_leader, nobody)\ndef promises(self):\n    return (one_leader,)"
    above = "@invariant()\ndef nobody(nodes):\n    return not any(n.leads for n in nodes)\n"
    above += SMALL.format('limits={"pauses": "Why."}, properties=("nobody",), ')
    report = deep_check(build_variant(tmp_path, body, above), **{**ONLY_SIZES, "pauses": 1})
    assert report.verdict == "violated"


@pytest.mark.ci
def test_a_model_without_an_environment_gets_a_detector_and_a_request(tmp_path):
    body = """\
@request
def write(self, s):
    return Outcome(evolve(s, votes=frozenset(self.processes())))
@upon(Suspect)
def take_over(self, s, peer):
    return Outcome(evolve(s, leads=s.leads or (s.voted is None and len(s.votes) == self.nodes)))"""
    above = "from splitbrain import Suspect, request\n" + SMALL.format("")
    report = deep_check(build_variant(tmp_path, body, above), **{**DISKS, "restarts": 0})
    assert "--requests 1 --detector perfect" in report.violations[0].command


COMPLETE = TrialResult(is_complete=True)
SMALLER = TRIAL._replace(scope=TrialScope((("nodes", 2),), TRIAL.scope.rules))


@pytest.mark.parametrize("order", [list, reversed])
@pytest.mark.parametrize(
    ("result", "held"),
    [
        (COMPLETE, TRIAL.scope),
        (TrialResult(states=9), SMALLER.scope),
        (COMPLETE._replace(undecided=(Undecided("a", "undetermined", "why"),)), None),
    ],
)
def test_the_largest_complete_search_decides_a_row(order, result, held):
    row = DeepRow("crashes", "crash")
    searches = [(SMALLER, COMPLETE, Shortfall(missing_nodes=1)), (TRIAL, result, Shortfall())]
    for trial, each, shortfall in order(searches):
        row.add(trial, each, {"a"}, {"a"}, shortfall)
    assert row.held == held


def test_a_vacuous_smaller_scope_and_walks_without_its_fault_leave_a_row_unsearched():
    row = DeepRow("crashes", "crash", "crashes")
    row.add(
        SMALLER,
        COMPLETE._replace(missing=("crash",)),
        {"a"},
        {"a"},
        Shortfall(has_lower_bounds=True),
    )
    row.add_sample(TRIAL._replace(applies_claim=True), TrialResult(walks=9, missing=("crash",)))
    assert row.is_unsearched


@pytest.mark.release
@pytest.mark.parametrize(
    ("conditions", "verdict"),
    [
        pytest.param("restarts, pauses", "violated", marks=pytest.mark.ci),
        ("restarts, one_leader", "passed"),
    ],
)
def test_walks_apply_the_claim_to_the_faults_that_a_run_has_spent(
    tmp_path, command, monkeypatch, conditions, verdict
):
    monkeypatch.setattr(
        "splitbrain.deep.point_searches.PointSearches.trial", lambda *arguments: None
    )
    above = "@invariant()\ndef few_votes(nodes):\n    return len(nodes[0].votes) < 4\n"
    above += SMALL.format(f'limits={{"{conditions}": "Why."}}, ')
    name = write_variant(tmp_path, "properties = (one_leader, few_votes)", above, VOLATILE)
    result = command.json("check", name, "--deep", "--partitions", 0, "--drops", 0)
    assert result["verdict"] == verdict
    summaries = [finding["summary"] for finding in result["findings"]]
    assert summaries == ["one_leader fails with a crash and a restart"]


@pytest.mark.release
@pytest.mark.parametrize(
    ("down", "where"),
    [pytest.param(0, "in the base scope", marks=pytest.mark.ci), (1, "with a crash")],
)
def test_a_lack_of_progress_does_not_hide_a_violation_of_safety(tmp_path, command, down, where):
    above = LEADS_AT_REST.format(down) + SMALL.format("")
    name = write_variant(tmp_path, "properties = (leads_at_rest, one_leader)", above, VOLATILE)
    result = command.json("check", name, "--deep", "--partitions", 0, "--pauses", 0)
    expected = ["one_leader fails with a crash and a restart", f"leads_at_rest fails {where}"]
    assert [finding["summary"] for finding in result["findings"]] == expected
    assert f"found: {expected[0]}" in command.err
