"""If a `limit` cuts runs short, a deep check requires that each goal stays reachable."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.deep.retries import second_plan
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trials import Resources, Trial, TrialOutcome, run_trial
from splitbrain.loading.transfer import MARK
from splitbrain.search.api import Limits
from splitbrain.search.progress.effort import MAX_RETRY_WALKS
from splitbrain.search.work import WALK_COST
from tests.support.counting import engines
from tests.support.quorums import ALL, RETRIES, write_pings

ONLY_DROPS = {"crashes": 0, "partitions": 0, "pauses": 0, "duplicates": 0, "workers": 1}


@frozen
class Write:
    pass


@frozen
class Ack:
    pass


@frozen
class Node:
    id: sb.Id
    tries: int = 0
    is_done: bool = False


def acknowledged(nodes):
    return nodes[0].is_done


def has_tried(nodes):
    return nodes[0].tries > 0


def replication(prop, *, repeats_acks=True, limit=lambda s: s.tries < 2):
    @sb.tolerates("drops", bounds={"nodes": ()})
    @frozen
    class Replication(sb.Protocol[Node]):
        nodes: int = 2
        properties = (prop,)

        def initial(self, id):
            return Node(id)

        @sb.timeout(when=lambda s: s.id.number == 1 and not s.is_done, limit=limit)
        def send(self, s):
            return sb.Outcome(evolve(s, tries=s.tries + 1), sb.to(self.others(s), Write()))

        @sb.upon(Write)
        def store(self, s, msg, src):
            if s.is_done and not repeats_acks:
                return sb.Outcome(s)
            return sb.Outcome(evolve(s, is_done=True), [sb.Send(src, Ack())])

        @sb.upon(Ack)
        def note(self, s, msg):
            return sb.Outcome(evolve(s, is_done=True))

    return Replication()


def result_with_a_drop(model, resources=None):
    space = Space.around(sb.Simulation(model).plan, [], {}, (), all_properties=False)
    scope = TrialScope(rules=(("drops", 1),))
    trial = Trial(scope, ("acknowledged",), 50_000, seeks_suspect=True)
    return run_trial(space, trial, resources or Resources(), lambda: None)[0]


@pytest.mark.ci
@pytest.mark.parametrize(
    "decorator",
    [sb.at_rest, sb.recoverable, sb.eventually, sb.eventually_always, sb.leads_to(has_tried)],
)
def test_only_a_retry_that_never_succeeds_is_suspected(decorator):
    right = result_with_a_drop(replication(decorator(acknowledged)))
    wrong = result_with_a_drop(replication(decorator(acknowledged), repeats_acks=False))
    assert right.outcome is TrialOutcome.NOTHING_FOUND
    assert (wrong.outcome, wrong.property_name) == (TrialOutcome.SUSPECTED, "acknowledged")
    assert not right.has_untested_retries
    assert wrong.work - right.work > MAX_RETRY_WALKS * WALK_COST


@pytest.mark.ci
@pytest.mark.parametrize("drops", [{}, {"drops": 1}], ids=["row", "base scope"])
def test_such_a_retry_is_no_pass(monkeypatch, drops):
    monkeypatch.setattr("splitbrain.deep.walks.Walks.search", lambda *arguments: None)
    model = replication(sb.at_rest(acknowledged), repeats_acks=False)
    report = sb.deep_check(model, **ONLY_DROPS, **drops)
    assert report.verdict == "undetermined"
    assert report.violations[0].command.endswith("--property acknowledged")


@pytest.mark.ci
@engines
@pytest.mark.parametrize("decorator", [sb.at_rest, sb.recoverable, sb.eventually])
def test_a_state_constraint_hides_no_such_retry(decorator, engine):
    def result_of(**options):
        class Constrained(type(replication(decorator(acknowledged), limit=None, **options))):
            @sb.bound()
            def few_tries(self, nodes):
                return nodes[0].tries <= 2

        return result_with_a_drop(Constrained(), Resources(engine))

    assert result_of().outcome is TrialOutcome.NOTHING_FOUND
    wrong = result_of(repeats_acks=False)
    assert (wrong.outcome, wrong.property_name) == (TrialOutcome.SUSPECTED, "acknowledged")


@engines
@pytest.mark.parametrize(("tries", "verdict"), [(20, "holds"), (-1, "undetermined")])
def test_a_long_walk_beyond_a_limit_decides_whether_the_goal_stays_reachable(
    tries, verdict, engine
):
    @sb.at_rest()
    def done(nodes):
        return nodes[0].tries == tries

    @frozen
    class Lonely(sb.Protocol[Node]):
        nodes: int = 1
        properties = (done,)

        def initial(self, id):
            return Node(id)

        @sb.timeout(when=lambda s: s.tries != tries, limit=lambda s: s.tries < 2)
        def retry(self, s):
            return sb.Outcome(evolve(s, tries=s.tries + 1))

    assert sb.check(Lonely(), properties=["done_stays_reachable"], engine=engine).verdict == verdict


@pytest.mark.ci
@pytest.mark.parametrize(
    ("arguments", "verdict"),
    [({}, "undetermined"), ({"holds": "always"}, "undetermined"), ({"healed": True}, "holds")],
)
def test_only_a_declaration_allows_a_retry_to_wait_for_healing(arguments, verdict):
    model = replication(sb.at_rest(**arguments)(acknowledged))
    report = sb.check(model, properties=["acknowledged_stays_reachable"], partitions=1)
    assert report.verdict == verdict


@pytest.mark.ci
def test_a_second_search_that_is_cut_off_is_recorded(monkeypatch):
    def tiny_plan(*arguments):
        return second_plan(*arguments).searched(limits=Limits(states=2))

    monkeypatch.setattr("splitbrain.deep.trials.second_plan", tiny_plan)
    assert result_with_a_drop(replication(sb.eventually(acknowledged))).has_untested_retries


@pytest.mark.ci
@pytest.mark.parametrize("kind", ["at_rest(", "eventually(", "leads_to(lambda nodes: True, "])
def test_the_order_of_sets_is_verified_for_each_form(tmp_path, command, monkeypatch, kind):
    monkeypatch.delenv(MARK, raising=False)
    model = write_pings(tmp_path, RETRIES, kind=f'{kind}holds="with-majority")')
    for name in ("goal", "goal_stays_reachable"):
        assert command("check", model, "--crashes", 1, "--property", name) == 0
        assert "hash seeds" not in command.out


def first_try_waits(nodes):
    return nodes[0].tries == 1 and not nodes[0].is_done


@engines
@pytest.mark.parametrize(
    ("prop", "verdict"),
    [
        (sb.infinitely_often(first_try_waits), "violated"),
        (sb.eventually(first_try_waits), "holds"),
        (sb.leads_to(lambda nodes: not has_tried(nodes))(first_try_waits), "holds"),
        (sb.leads_to(has_tried)(first_try_waits), "violated"),
        (sb.eventually(lambda nodes: False), "violated"),
    ],
)
def test_a_goal_must_stay_reachable_only_where_it_is_owed(prop, verdict, engine):
    report = sb.check(replication(prop), properties=[f"{prop.name}_stays_reachable"], engine=engine)
    assert report.verdict == verdict


@pytest.mark.ci
def test_a_plain_check_tests_the_retries(tmp_path, command):
    model = write_pings(tmp_path, RETRIES + ALL)
    assert command("check", model, "--crashes", 0) == 0
    assert command("check", model, "--crashes", 1) == 20
    assert "goal may fail while n" in " ".join(command.out.split())
