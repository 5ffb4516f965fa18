"""An abrupt crash loses messages from and to its node, in every kind of search."""

import json

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.checks.plan import environment_with
from splitbrain.errors import ModelError
from splitbrain.traces.messages import flights
from splitbrain.traces.text.trace_text import trace_text
from tests.support import streams
from tests.support.streams import (
    Atomic,
    Number,
    Reconnecting,
    Stream,
    Watching,
    all_can_arrive,
    all_or_nothing,
    the_first_arrives,
)
from tests.support.verdicts import conditions

SENDER = {"crashes": {"n1": 1}, "restarts": 1}
RECEIVER = {"crashes": {"n2": 1}, "restarts": 1}
ENGINES = pytest.mark.parametrize("engine", ["reference", "table"])
NETWORKS = pytest.mark.parametrize("network", ["bag", "fifo", "set"])


def abrupt(model, *properties, **options):
    return sb.check(model(), properties=properties, crash_mode="abrupt", **options)


def kinds(report):
    (trace,) = report.traces.values()
    return [step.action.kind for step in trace.steps[1:]]


def states(report):
    return report.report.exploration.counts.distinct


@pytest.mark.ci
@ENGINES
@NETWORKS
def test_a_write_can_lack_its_message(engine, network):
    scope = SENDER | {"engine": engine, "network": network}
    assert "message-lost" in kinds(abrupt(Stream, **scope))
    clean = sb.check(Stream(), links="lossy", **scope)
    assert clean.verdict == "holds"
    assert "--crash-mode abrupt" in conditions(clean)


@pytest.mark.ci
@ENGINES
@pytest.mark.parametrize("links", ["auto", "lossy"])
def test_a_quick_restart_loses_a_message_without_a_report(engine, links):
    run = kinds(abrupt(Reconnecting, engine=engine, links=links, detector="perfect", **RECEIVER))
    assert "message-lost" in run
    assert "suspect" not in run


@pytest.mark.ci
def test_a_partition_still_waits_for_the_reports():
    scope = {"links": "lossy", "detector": "perfect", "crashes": 1, "partitions": 1}
    abrupt(Reconnecting, **scope).assert_holds()


@pytest.mark.ci
@ENGINES
@pytest.mark.parametrize("restarts", [0, 1])
def test_reliable_links_lose_only_what_a_node_has_sent_that_never_returns(engine, restarts):
    scope = {"engine": engine, "links": "reliable", "restarts": restarts}
    assert "message-lost" in kinds(abrupt(Atomic, all_or_nothing, crashes={"n1": 1}, **scope))
    abrupt(Stream, crashes=1, **scope).assert_holds()


@ENGINES
def test_a_goal_that_counts_on_a_restart_ignores_a_node_that_never_returns(engine):
    abrupt(Atomic, all_can_arrive, engine=engine, links="reliable", **SENDER).assert_holds()
    assert abrupt(Atomic, all_can_arrive, engine=engine, **SENDER).verdict == "violated"


@pytest.mark.ci
def test_a_rollout_stops_its_nodes_cleanly():
    abrupt(Stream, rollouts=1, crashes=1).assert_holds()


@ENGINES
def test_a_crashed_sender_leaves_no_gap_in_a_channel(engine):
    report = abrupt(Atomic, the_first_arrives, engine=engine, network="fifo", **SENDER)
    assert report.verdict == "holds"
    assert "at once, or none" in conditions(report)


@pytest.mark.ci
@ENGINES
def test_a_set_network_still_loses_single_messages_to_a_crashed_receiver(engine):
    """Lossy links find this, so abrupt crashes must not take only whole channels here."""

    @frozen
    class Late(Atomic):
        @sb.upon(sb.Restart)
        def restart(self, s):
            return sb.Outcome(evolve(s, suspects=1))

        @sb.upon(Number)
        def receive(self, s, msg):
            return super().receive(s, msg) if s.suspects else ()

    report = abrupt(Late, all_or_nothing, engine=engine, network="set", **RECEIVER)
    assert report.verdict == "violated"


@pytest.mark.ci
def test_an_invariant_sees_the_gap_that_a_restart_leaves_in_a_channel():
    assert abrupt(Stream, "no_gap", network="fifo", **RECEIVER).verdict == "violated"


@pytest.mark.ci
@pytest.mark.parametrize(("network", "restarts"), [("bag", 1), ("set", 1), ("fifo", 0)])
def test_a_search_does_not_grow_if_a_loss_cannot_matter(network, restarts):
    scope = {"network": network, "crashes": 1, "restarts": restarts}
    clean = sb.check(Stream(), properties=["nothing_is_invented"], **scope)
    assert states(abrupt(Stream, "nothing_is_invented", **scope)) == states(clean)
    assert "--crash-mode" not in conditions(clean)


@pytest.mark.ci
@pytest.mark.parametrize("verdict", ["holds", "violated"])
def test_either_verdict_says_that_the_detector_is_off(verdict):
    scope = {"properties": ["all_arrive" if verdict == "holds" else "no_gap"], "crashes": 1}
    report = sb.check(Watching(), **scope)
    assert report.verdict == verdict
    assert "--detector perfect" in conditions(report)
    assert "--detector" not in conditions(sb.check(Watching(), detector="perfect", **scope))


@pytest.mark.ci
@NETWORKS
@pytest.mark.parametrize("search", ["hunt", "random"])
def test_walks_lose_the_messages_of_a_node_that_stays_down(search, network):
    scope = {"search": search, "walks": 200, "network": network, "workers": 1}
    assert "message-lost" in kinds(abrupt(Atomic, all_or_nothing, crashes={"n1": 1}, **scope))


@NETWORKS
def test_a_diagram_names_only_the_messages_that_the_crash_took(network):
    report = abrupt(Atomic, all_or_nothing, network=network, crashes={"n1": 1})
    trace = report.traces["all_or_nothing"]
    assert [flight.fate for flight in flights(trace.steps)] == ["delivered", "lost"]
    assert "lost in the crash of n1: n1 → n2 Number(value 2)\n" in trace_text(trace)


@pytest.mark.ci
@NETWORKS
@pytest.mark.parametrize("suffix", [".trace", ".itf.json"])
def test_a_stored_run_replays(command, tmp_path, suffix, network):
    model = f"{streams.__file__}:Atomic"
    file = tmp_path / f"run{suffix}"
    faults = "--crash-mode=abrupt", "--links=reliable", "--crashes=n1=1", "--restarts=1"
    options = "--property=all_or_nothing", f"--network={network}", f"--out={file}"
    assert command("check", model, *faults, *options) == 12
    assert command("replay", file, "--model", model) == 0


@pytest.mark.ci
def test_json_names_the_assumptions(command):
    assert command("check", f"{streams.__file__}:Watching", "--crashes=1", "--json") == 0
    facts = json.loads(command.out)
    assert facts["assumes_clean_crashes"] is facts["lacks_detector"] is True


def declaring(parent, form, environment):
    value = environment if form == "environment" else lambda self: environment
    return type("Declaring", (parent,), {form: value, "__module__": __name__})


@pytest.mark.parametrize(
    "forms", [("environment", "environment"), ("environment", "world"), ("world", "world")]
)
@pytest.mark.parametrize("own", [{}, {"links": "auto"}, {"crash_mode": "abrupt"}])
def test_a_subclass_keeps_the_links_and_crashes_that_it_does_not_set(forms, own):
    assumed = {"links": "reliable", "crash_mode": "clean"}
    parent = declaring(Stream, forms[0], sb.Environment(network="fifo", **assumed))
    child = declaring(parent, forms[1], sb.Environment(**own))
    grandchild = declaring(child, forms[1], sb.Environment())
    for model in (child, grandchild):
        assert environment_with(model(), {}) == sb.Environment(**assumed | own)


@frozen
class Labelled(Stream):
    crash_mode = "abrupt"


@pytest.mark.ci
def test_a_crash_mode_outside_the_environment_is_refused():
    with pytest.raises(ModelError, match=r"Labelled\.crash_mode"):
        sb.check(Labelled(), **SENDER)
