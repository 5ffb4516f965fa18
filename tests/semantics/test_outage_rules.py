"""Lossy links lose messages in a crash or a partition, in every kind of search."""

import json

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.search import thresholds
from splitbrain.traces.messages import flights
from splitbrain.traces.text.trace_text import trace_text
from tests.support import streams
from tests.support.streams import (
    N1,
    N2,
    Number,
    Reconnecting,
    Restless,
    Stream,
    Watching,
    all_arrive,
)
from tests.support.verdicts import conditions

RESTART = {"crashes": 1, "restarts": 1}
CUT = {"partitions": 1}
CONNECTION = {"network": "fifo", "detector": "perfect"}
ENGINES = pytest.mark.parametrize("engine", ["reference", "table"])


def lossy(model, *properties, **options):
    return sb.check(model(), properties=properties, links="lossy", **options)


def states(report):
    return report.report.exploration.counts.distinct


def kinds(report):
    (trace,) = report.traces.values()
    return [step.action.kind for step in trace.steps[1:]]


@pytest.mark.ci
@ENGINES
@pytest.mark.parametrize(
    "scope", [RESTART, {"rollouts": 1}, CUT | {"network": "fifo"}, CUT | {"network": "set"}]
)
def test_an_outage_loses_a_message_only_on_lossy_links(engine, scope):
    assert "message-lost" in kinds(lossy(Stream, engine=engine, **scope))
    plain = sb.check(Stream(), engine=engine, **scope)
    assert plain.verdict == "holds"
    assert "--links lossy" in conditions(plain)


@pytest.mark.ci
def test_neither_a_pause_nor_the_crash_of_the_sender_loses_a_message():
    lossy(Stream, pauses=1, crashes={"n1": 1}, restarts=1).assert_holds()


@pytest.mark.ci
@pytest.mark.parametrize("network", ["bag", "set"])
def test_a_search_does_not_grow_if_a_loss_cannot_matter(network):
    scope = RESTART | {"network": network, "detector": "perfect"}
    plain = sb.check(Watching(), properties=["nothing_is_invented"], **scope)
    assert states(lossy(Watching, "nothing_is_invented", **scope)) == states(plain)
    assert "--links" not in conditions(plain)


@ENGINES
def test_a_channel_has_a_gap_unless_a_detector_closes_it(engine):
    assert lossy(Stream, "no_gap", engine=engine, network="fifo", **CUT).verdict == "violated"
    lossy(Watching, "no_gap", engine=engine, **CONNECTION, **CUT).assert_holds()


def test_a_channel_loses_its_oldest_message_first():
    simulation = sb.Simulation(Stream(), links="lossy", network="fifo", **RESTART)
    simulation.step(kind="timeout")
    simulation.crash("n2")
    (loss,) = simulation.enabled(kind="message-lost")
    assert "Number(value 1)" in loss.label
    assert loss.is_external


@pytest.mark.ci
@ENGINES
@pytest.mark.parametrize("network", ["bag", "fifo"])
@pytest.mark.parametrize(("outage", "reports"), [(RESTART, 1), (CUT, 2)])
def test_each_running_end_notices_a_loss(engine, network, outage, reports):
    scope = outage | {"engine": engine, "network": network, "detector": "perfect"}
    run = kinds(lossy(Watching, **scope))
    assert run[: run.index("message-lost")].count("suspect") == reports
    fixed = lossy(Reconnecting, **scope)
    fixed.assert_holds()
    assert "only after the failure detector has reported" in conditions(fixed)
    assert ("lose what the node has sent" in conditions(fixed)) == (outage is RESTART)


@frozen
class Registry:
    id: sb.Id
    suspects: int = 0


@frozen
class Registering(Stream):
    @sb.shared()
    def registry(self, id):
        return Registry(id)

    @sb.upon(sb.Suspect)
    def suspect(self, s, peer, registry):
        return sb.Outcome(s, registry=evolve(registry, suspects=1))


@pytest.mark.ci
@ENGINES
def test_a_report_may_change_only_a_component(engine):
    run = kinds(lossy(Registering, engine=engine, **CONNECTION, **RESTART))
    assert run.index("suspect") < run.index("message-lost")
    lossy(Registering, "no_gap", engine=engine, **CONNECTION, **RESTART).assert_holds()


@ENGINES
def test_reports_that_never_end_give_no_pass(engine):
    with pytest.raises(AssertionError, match=r"undetermined: .* ignores a repeated report"):
        lossy(Restless, engine=engine, **CONNECTION, **RESTART).assert_holds()


@pytest.mark.ci
@ENGINES
@pytest.mark.parametrize("kind", [sb.eventually_always, sb.recoverable])
def test_a_loss_prevents_progress(engine, kind):
    class Progressing(Stream):
        properties = (kind()(all_arrive.function),)

        def promises(self):
            return self.properties

    assert "message-lost" in kinds(lossy(Progressing, engine=engine, **RESTART))


@pytest.mark.ci
@ENGINES
def test_a_possible_loss_is_no_livelock(engine):
    """A loss makes the timer resend, but the state before the loss is quiescent."""

    @frozen
    class Resending(Stream):
        @sb.timeout(when=lambda s: s.id == N1)
        def resend(self, s):
            return sb.Outcome(s, streams.sends(s))

    report = lossy(Resending, engine=engine, network="set", **RESTART)
    assert (report.verdict, report.report.exploration.livelock) == ("holds", None)


def test_deferred_replies_do_not_decide_a_quiescent_state_after_a_loss(monkeypatch):
    monkeypatch.setattr(thresholds, "DEFERRED_TRIAL_STATES", 10**9)

    @sb.at_rest()
    def no_gap_remains(nodes):
        return not nodes[1].suspects or nodes[0].numbers == nodes[1].numbers

    class Marking(Stream):
        properties = (streams.nothing_is_invented, no_gap_remains)

        @sb.upon(sb.Restart)
        def restart(self, s):
            return sb.Outcome(evolve(s, suspects=1))

    report = lossy(Marking, *Marking.properties, network="set", reduce=True, **RESTART)
    assert "message-lost" in kinds(report)


@frozen
class Noisy(Watching):
    @sb.timeout(when=lambda s: s.id == N1 and not s.numbers)
    def send(self, s):
        s = evolve(s, numbers=frozenset({1, 2}))
        return sb.Outcome(s, [sb.Send(N2, Number(0)), *streams.sends(s)])

    @sb.upon(Number)
    def receive(self, s, msg):
        return super().receive(s, msg) if msg.value else sb.Outcome(s)


@pytest.mark.parametrize("detector", ["none", "perfect"])
def test_a_reduced_run_loses_the_dead_message_ahead_too(detector):
    report = lossy(Noisy, reduce=True, network="fifo", detector=detector, **RESTART)
    assert "message-lost" in kinds(report)
    assert "dead-messages" in report.report.reductions


@pytest.mark.release
@pytest.mark.parametrize("search", ["hunt", "random"])
@pytest.mark.parametrize("network", ["bag", "fifo", "set"])
def test_walks_lose_messages(search, network):
    scope = CUT | {"search": search, "walks": 200, "network": network, "detector": "perfect"}
    assert "message-lost" in kinds(lossy(Watching, workers=1, **scope))
    assert lossy(Reconnecting, workers=1, **scope).verdict == "undetermined"


def test_a_diagram_shows_every_message_of_a_closed_channel_as_lost():
    trace = lossy(Watching, **CONNECTION, **RESTART).traces["all_arrive"]
    assert [flight.fate for flight in flights(trace.steps)] == ["lost", "lost"]
    assert "n1 → n2 Number(value 1), and 1 more" in trace_text(trace)


@pytest.mark.release
@pytest.mark.parametrize("suffix", [".trace", ".itf.json"])
@pytest.mark.parametrize("option", ["--network=bag", "--network=fifo", "--property=no_gap"])
def test_a_stored_run_replays(command, tmp_path, suffix, option):
    model = f"{streams.__file__}:Watching"
    file = tmp_path / f"run{suffix}"
    scope = "--links=lossy", "--crashes=1", "--restarts=1", "--detector=perfect", option
    assert command("check", model, *scope, "--out", file) == 12
    assert command("replay", file, "--model", model) == 0


@pytest.mark.ci
def test_json_names_the_assumption(command):
    assert command("check", f"{streams.__file__}:Stream", "--partitions=1", "--json") == 0
    assert json.loads(command.out)["assumes_reliable_links"] is True


@pytest.mark.ci
def test_a_log_with_a_gap_is_accepted_with_the_advised_option(command, tmp_path):
    log = tmp_path / "log.jsonl"
    log.write_text(json.dumps({"node": "n2", "state": {"numbers": [2]}}))
    model = f"{streams.__file__}:Stream"
    words = "validate", model, log, "--gaps", "--network=fifo", "--partitions=1"
    assert command(*words) in (12, 20)
    assert "--links lossy" in command.out
    assert command(*words, "--links=lossy") == 0
