"""The comparison of a counterexample with a fix: which steps it marks, and what it claims."""

import shutil

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import check
from splitbrain.catalogue.catalogue import plan_of_bug, read
from splitbrain.catalogue.fixes import catalogued_fixes
from splitbrain.checks.check import check as check_plan
from splitbrain.checks.plan import Plan, environment_with
from splitbrain.cli.options.model_options import choose
from splitbrain.cli.options.named_bug import find_bug
from splitbrain.errors import UsageError
from splitbrain.loading.entry_points import entry_points
from splitbrain.loading.registry import find, model_of
from splitbrain.runs.comparisons.comparison import record_compared
from splitbrain.runs.comparisons.controls import Control, changed_plan, control_plan, instance_plan
from splitbrain.runs.rerun import rerun
from splitbrain.traces.diagrams.dot import to_dot
from splitbrain.traces.diagrams.drawing import draw
from splitbrain.traces.diagrams.html import to_html
from splitbrain.traces.diagrams.picture import MAGENTA, RED
from splitbrain.traces.formats import itf, schedule
from splitbrain.traces.text.trace_text import trace_text
from tests.runs import voting
from tests.runs.voting import Failing, VotesOnce, Voting
from tests.tiers.markers import marked


def compared_with(fixed):
    return check(Voting(), compare=fixed).traces["one_winner"]


def words(trace):
    return " ".join(trace_text(trace).split())


def drawn(trace):
    return " ".join(label.text for label in draw(trace).labels)


def stored(name):
    model, bug = find_bug(name)
    run = schedule.read(read(model).stored_trace(bug))
    return rerun(run, find(run.model), controls=catalogued_fixes).trace


@pytest.mark.release
@pytest.mark.parametrize(
    ("name", "changes"),
    [
        ("elasticsearch/minimum-not-set", "discovery.zen.minimum_master_nodes = 2"),
        ("eureka-cluster/ring-of-peers", "without peers = 2/3/1"),
        ("kafka/one-in-sync", "min.insync.replicas = 2 instead of 1"),
        ("paxos-election/duelling-proposers", "distinguished = true instead of false"),
        ("raft/vote-without-log", "Raft instead of VotesWithoutLog"),
    ],
)
def test_a_shipped_model_is_explained_without_its_source_or_placeholders(name, changes):
    trace = stored(name)
    assert trace.explanation.comparison.changes == changes
    assert "`" not in drawn(trace)
    assert "redefines" not in trace.explanation.comparison.variant
    assert not any(each.fixed.endswith(": ") for each in trace.explanation.differences)


def test_harmless_differences_before_and_after_the_decisive_one_are_not_marked():
    trace = compared_with(Voting(once=True, audits=True))
    [difference] = trace.explanation.differences
    assert trace.steps[difference.step].action.name == "Ask"
    assert difference.actual.startswith("sends Vote to n")
    assert difference.fixed.startswith("(refuses) does not send Vote to n")
    assert "once = true instead of false" in words(trace)
    assert "2 of these steps cannot happen, and the others do not lead to" in words(trace)


@pytest.mark.parametrize(
    ("fixed", "remark"),
    [
        (Voting(), "No step of a node has another effect"),
        (Voting(audits=True), "With the fix, the same steps still violate one_winner"),
        (Voting(starts_audited=True), "The initial states differ: n1 audited: false"),
        (Voting(nodes=3), "it is not known whether the same steps violate"),
        (Failing(), "The comparison has no result"),
    ],
)
def test_a_fix_that_does_not_help_is_reported_as_such(fixed, remark):
    text = words(compared_with(fixed))
    assert remark in text
    assert "one_winner is violated" in text
    assert "do not lead to" not in text


def test_no_file_stores_a_comparison():
    for dump in (schedule.dump, itf.dump):
        assert dump(compared_with(VotesOnce())) == dump(compared_with(None))


def test_only_a_subclass_redefines_methods(tmp_path):
    # The file of `Voting` is loaded a second time.
    again = find(f"{voting.__file__}:VotesOnce").protocol
    assert "VotesOnce redefines refuses." in words(compared_with(again()))
    copy = shutil.copy(voting.__file__, tmp_path / "copied.py")
    assert "redefines" not in words(compared_with(find(f"{copy}:VotesOnce").protocol()))


def test_the_description_of_a_class_stays_text():
    trace = compared_with(VotesOnce())
    assert "VotesOnce redefines refuses. A node votes <b>once</b> [bold]." in words(trace)
    page = to_html(trace)
    assert "&lt;b&gt;once" in page
    assert "<b>once" not in page


def test_a_class_is_no_fix():
    with pytest.raises(UsageError, match="not an instance"):
        compared_with(VotesOnce)


def test_a_history_and_only_the_empty_field_that_is_read_are_shown():
    trace = compared_with(None)
    assert "history winners after step 6: {n1, n2}" in words(trace)
    assert "history winners: added n1 in step 5; added n2 in step 6" in drawn(trace)
    for text in (words(trace), drawn(trace)):
        assert "with objections ()" in text
        assert "padding" not in text


@pytest.mark.release
@pytest.mark.parametrize(
    ("name", "step", "kind", "fixed"),
    [
        ("raft/counting-commits-earlier-term", 7, "adopted", "commit stays 0"),
        ("zab/follower-never-truncated", 15, "followed", "TRUNC"),
        ("kafka/unclean-election", 3, "followed", "isr {n1}"),
        ("elasticsearch/minimum-not-set", 7, "followed", "not possible"),
        ("mongodb/arbiter-flapping", 2, "followed", "not possible"),
        ("mongodb-reconfig/two-voters-at-once", 2, "followed", "the closest of"),
        ("bully/healed-cut-keeps-two-leaders", 7, "later", "LEADER → FOLLOWER"),
        ("eureka/conflict-without-data", 4, "followed", "(heartbeat at"),
        ("kafka/acks-1", 3, "view", "committed stays {}"),
    ],
)
def test_the_wrong_rule_of_a_bug_is_marked(name, step, kind, fixed):
    trace = stored(name)
    [difference] = trace.explanation.differences
    assert (difference.step, difference.kind) == (step, kind)
    assert fixed in " ".join(label.text for label in draw(trace).labels if label.role == "fixed")


def test_another_fault_model_is_named():
    assert "The fault model is different" in words(stored("raft-election/endless-split-votes"))


def test_a_picture_names_its_bug_and_states_each_fact_once():
    trace = stored("raft/late-heartbeat-cuts-log")
    _, bug = find_bug("raft/late-heartbeat-cuts-log")
    text = drawn(trace)
    assert text.startswith(f"{bug.title} raft/{bug.name}")
    for fact in ("is violated", trace.reason, "Compared with", "commits up to 1"):
        assert text.count(fact) == 1
    assert "(1, (1, -), 1)" not in text
    assert "entries_committed: it changed in step 6" in drawn(evolve(trace, reason=""))


def test_another_property_or_scope_is_not_titled_as_the_bug():
    model, bug = find_bug("raft/vote-without-log")
    plan = plan_of_bug(model, bug)
    assert next(catalogued_fixes(plan, bug.property)).bug
    assert not next(catalogued_fixes(plan, "log_matching")).bug
    larger = evolve(plan, protocol=evolve(plan.protocol, nodes=4))
    assert not next(catalogued_fixes(larger, bug.property)).bug


def first_control(model, settings, violated):
    plan = choose(model, (), None, settings.split(), (), all_properties=False).plan
    return next(catalogued_fixes(plan, violated), None)


@pytest.mark.parametrize(
    ("nodes", "minimum", "majority"),
    [(2, 1, 2), (3, -1, 2), (3, 1, 2), (4, 2, 3), (5, -1, 3), (5, 2, 3), (7, 2, 4), (7, 3, 4)],
)
def test_the_fix_of_a_minimum_is_the_majority_of_the_run(nodes, minimum, majority):
    settings = f"nodes={nodes} minimum_master_nodes={minimum}"
    control = first_control("elasticsearch", settings, "no_lasting_split_brain")
    assert control.plan.protocol.minimum_master_nodes == majority
    assert not control.is_borrowed


@pytest.mark.parametrize("violated", ["no_lasting_split_brain", "applied_versions_never_fall"])
def test_a_majority_is_not_compared_with_a_larger_minimum(violated):
    assert first_control("elasticsearch", "minimum_master_nodes=2", violated) is None


def test_the_stale_master_is_compared_with_terms():
    settings = "minimum_master_nodes=2 established=1 gateway=true"
    control = first_control("elasticsearch", settings, "applied_versions_never_fall")
    assert control.plan.model.protocol.__name__ == "WithTerms"
    assert (control.plan.protocol.minimum_master_nodes, control.is_borrowed) == (2, False)


@pytest.mark.parametrize(
    ("model", "settings", "violated", "is_borrowed"),
    [
        ("paxos", "phase2_quorums=1", "agreement", False),
        # Quorums of 3 and 1 do not intersect among five acceptors.
        ("paxos", "nodes=5 phase2_quorums=1", "agreement", True),
        ("paxos", "nodes=4 phase1_quorums=2 phase2_quorums=2", "agreement", False),
        ("paxos", "nodes=4 phase1_quorums=2 phase2_quorums=1", "agreement", True),
        ("kafka", "nodes=5 acks=1", "acknowledged_records_survive", False),
        ("kafka", "nodes=5 version=0.8", "acknowledged_records_survive", False),
        ("kubernetes-lease", "nodes=3 lease_duration=11 lost_requests=0", "one_leader", False),
        ("two-phase-commit", "heuristic_abort=true", "never_blocked", True),
        ("raft:VotesWithoutLog", "nodes=5", "log_matching", False),
    ],
)
def test_a_control_is_the_fix_only_for_its_property_and_a_number_only_for_its_size(
    model, settings, violated, is_borrowed
):
    assert first_control(model, settings, violated).is_borrowed == is_borrowed


def compared_with_row(fixed, *, is_borrowed):
    def controls(plan, violated):
        control = control_plan(plan, plan.model, fixed)
        return [Control(control, row="voting/twice", is_borrowed=is_borrowed)]

    model = model_of(Voting)
    plan = Plan(model, Voting(), environment_with(Voting(), {}), Voting.properties)
    report = check_plan(plan)
    return record_compared(report, report.decisive[0], controls)


@pytest.mark.parametrize(
    ("fixed", "is_borrowed"), [(VotesOnce(), True), (Voting(audits=True), False)]
)
def test_a_borrowed_or_failing_control_of_a_row_is_not_called_the_fix(fixed, is_borrowed):
    trace = compared_with_row(fixed, is_borrowed=is_borrowed)
    assert "Compared with a change that fixes voting/twice, but may not fix this" in words(trace)
    for text in (words(trace), drawn(trace), to_html(trace), to_dot(trace)):
        assert "the fix" not in text.lower()


def test_a_control_that_removes_the_fault_is_not_called_a_fix():
    trace = stored("rocketmq-dledger/vote-not-fsynced")
    for text in (words(trace), drawn(trace), to_html(trace), to_dot(trace)):
        assert "without the fault: power_loss = false" in text
        assert "the fix" not in text.lower()


def test_the_graph_has_a_short_header_and_colours_the_violation_and_the_fix():
    source = to_dot(stored("raft/vote-without-log"))
    lines = {line.split()[0]: line for line in source.splitlines() if " -> " not in line}
    assert lines["graph"].count("\\l") == 4
    assert [name for name, line in lines.items() if RED in line] == ["e6"]
    assert [name for name, line in lines.items() if MAGENTA in line] == ["e5"]


def test_a_lost_election_has_a_reason():
    last = stored("mongodb-pv0/new-primary-crashes").steps[-1]
    assert "its own vote is still leased" in last.action.note


def test_a_long_stretch_keeps_only_its_events():
    trace = stored("zab/follower-never-truncated")
    short = [label.role for label in draw(trace).labels]
    whole = [label.role for label in draw(evolve(trace, unfolded=True)).labels]
    assert short.count("title") == whole.count("title")
    assert short.count("change") < whole.count("change")


def test_a_model_without_a_catalogued_defect_has_no_fix():
    plan = choose("bully", (), None, (), (), all_properties=False).plan
    assert [*catalogued_fixes(plan, "election_safety")] == []


@pytest.mark.soak
@pytest.mark.parametrize(
    "model",
    marked(
        sorted(entry_points()),
        ci=["bully"],
        release=[
            "bully-election",
            "elasticsearch",
            "eureka-cluster",
            "mongodb",
            "paxos",
            "redis-cluster",
        ],
    ),
)
def test_each_bug_has_its_plan_and_control_by_name_and_by_trace(model):
    catalogue = read(find(model))
    for bug in catalogue.bugs:
        name = catalogue.full_name(bug)
        plan = plan_of_bug(catalogue.model, bug)
        named = choose(name, (), None, (), (), all_properties=False).plan
        assert evolve(named, request=plan.request) == plan
        control = plan_of_bug(catalogue.model, bug, control=True)
        found = next(catalogued_fixes(plan, bug.property)).plan
        assert (found.protocol, found.environment) == (control.protocol, control.environment)
        comparison = stored(name).explanation.comparison
        assert not (comparison.failure or comparison.violates), name


@frozen
class Candidate:
    id: sb.Id
    tries: int = 0
    leads: bool = False


def someone_leads(nodes):
    return any(node.leads for node in nodes)


@pytest.mark.parametrize(
    ("kind", "next_tries", "violates"),
    [
        (sb.eventually, lambda tries, most: [(tries + 1) % most], None),
        (sb.at_rest, lambda tries, most: [min(tries + 1, 2 * most - 2)], None),
        (sb.at_rest, lambda tries, most: ["wins", tries + 1] if tries < most else [], True),
    ],
    ids=["a longer cycle", "held by a limit", "a lucky outcome"],
)
def test_a_fix_that_only_postpones_the_violation_gets_no_credit(kind, next_tries, violates):
    @frozen
    class Retrying(sb.Protocol):
        most: int = 2
        properties = (kind(someone_leads),)

        def initial(self, id):
            return [Candidate(id), Candidate(id, leads=True)]

        @sb.timeout(when=lambda s: not s.leads, limit=lambda s: s.tries < 3)
        def retry(self, s):
            return [
                sb.Outcome(evolve(s, leads=True) if tries == "wins" else evolve(s, tries=tries))
                for tries in next_tries(s.tries, self.most)
            ]

    trace = check(Retrying(nodes=1), compare=Retrying(nodes=1, most=3)).traces["someone_leads"]
    assert not trace.explanation.comparison.failure
    assert trace.explanation.comparison.violates is violates


@pytest.mark.parametrize(("most", "violates"), [(100, False), (1, None)])
def test_a_fix_is_judged_by_all_its_outcomes(monkeypatch, most, violates):
    @sb.invariant
    def is_patient(nodes):
        return nodes[0].tries < 9

    @frozen
    class Jumping(sb.Protocol):
        far: int = 9
        properties = (is_patient,)

        def initial(self, id):
            return Candidate(id)

        @sb.timeout
        def jump(self, s):
            return [sb.Outcome(evolve(s, tries=tries)) for tries in (1, self.far)]

    def verdict(far):
        report = check(Jumping(nodes=1), compare=Jumping(nodes=1, far=far))
        return report.traces["is_patient"].explanation.comparison.violates

    monkeypatch.setattr("splitbrain.runs.comparisons.comparison.MOST_OUTCOMES", most)
    assert verdict(10) is True
    assert verdict(2) is violates


@frozen
class Short(Voting):
    rounds: int = sb.bound(1)


@frozen
class Long(Short):
    nodes: int = 3
    rounds: int = 3


def test_a_fix_keeps_the_bounds_of_the_run_unless_it_is_given_others():
    plan = Plan(model_of(Long), Long(), environment_with(Long(), {}), ())
    assert changed_plan(plan, model_of(Short), {}).protocol == Short(nodes=3, rounds=3)
    assert changed_plan(plan, model_of(Short), {"rounds": 2}).protocol == Short(nodes=3, rounds=2)
    assert instance_plan(plan, Short(once=True)).protocol == Short(nodes=3, rounds=3, once=True)
    assert instance_plan(plan, Short(rounds=2)).protocol == Short(nodes=3, rounds=2)
