"""Recording a search result as a trace, and replaying it on its model."""

import attrs
import pytest

from splitbrain import (
    Budget,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    durable,
    timeout,
)
from splitbrain.catalogue.catalogue import plan_of_bug, read
from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan, change_environment, select_properties
from splitbrain.checks.report import Report
from splitbrain.loading.registry import Model, find
from splitbrain.runs.claims import culprits
from splitbrain.runs.recording import Recorder, record, replayed
from splitbrain.search.api import Limits
from splitbrain.search.request import SearchRequest
from splitbrain.semantics.system import System
from splitbrain.traces.formats.itf import dump, load
from splitbrain.traces.trace import Trace

BROKEN = {"quorum": "off", "votes": "off"}


@pytest.fixture(scope="module")
def bully() -> Model:
    return find("bully")


def searched(model: Model, names: list[str], **faults: int) -> Report:
    protocol = model.build(BROKEN)
    environment = change_environment(type(protocol).environment, faults)
    request = SearchRequest(limits=Limits(states=5000), until="decided")
    return check(Plan(model, protocol, environment, select_properties(protocol, names), request))


def violated(report: Report, name: str) -> Trace:
    (result,) = (r for r in report.results if r.property.name == name)
    return load(dump(record(report, result)))


@pytest.mark.parametrize(
    ("reason", "guilty"),
    [
        ("lock-client1 and n1 lead", ("n1", "lock-client1")),
        ("lock-client12, n1-b", ("n1-b",)),
        ("nobody", ()),
    ],
)
def test_culprits_are_the_processes_named_in_the_reason(
    reason: str, guilty: tuple[str, ...]
) -> None:
    assert culprits(reason, ("n1", "n1-b", "lock-client1")) == guilty


def test_a_trace_names_its_model_property_and_scope(bully: Model) -> None:
    trace = violated(searched(bully, ["no_lasting_split_brain"]), "no_lasting_split_brain")
    assert (trace.model, trace.property) == ("bully", "no_lasting_split_brain")
    assert trace.knobs["quorum"] == "off" and "nodes" not in trace.knobs
    assert trace.scope["nodes"] == 3 and trace.scope["partitions"] == 1
    assert trace.lanes == ("n1", "n2", "n3")
    assert len(trace.culprits) == 2
    assert set(trace.steps[-1].state.leads) == set(trace.culprits)
    assert trace.steps[0].action is None
    assert trace.steps[0].state.extra["budget.partitions"] == 1


def test_a_trace_replays_whatever_else_was_looked_for(bully: Model) -> None:
    """The other property has a history and needs rest, the one recorded neither."""
    report = searched(bully, ["one_leader", "one_vote_per_term", "no_lasting_split_brain"], drops=1)
    trace = violated(report, "one_leader")
    assert not any("votes" in name for name in trace.steps[0].state.extra)
    assert replayed(trace, bully).ok


def test_a_history_stands_in_the_trace_of_its_property(bully: Model) -> None:
    (bug,) = (bug for bug in read(bully).bugs if bug.property == "one_vote_per_term")
    trace = violated(check(plan_of_bug(bully, bug)), "one_vote_per_term")
    assert "votes_given" in trace.steps[-1].state.extra
    assert replayed(trace, find(trace.model)).ok


def test_a_lost_message_of_the_search_is_found_again_in_the_replay(bully: Model) -> None:
    """Where nobody asks for rest no drop is spent, but a trace that has one still replays."""
    protocol = bully.build({**BROKEN, "start": "cold"})
    environment = change_environment(
        type(protocol).environment, {"timing": "asynchronous", "drops": 1, "partitions": 0}
    )
    properties = select_properties(protocol, ["one_leader"])
    plan = Plan(bully, protocol, environment, properties, SearchRequest(limits=Limits(states=1)))
    system = attrs.evolve(
        plan, properties=select_properties(protocol, ["one_leader", "leadership_settles"])
    ).system()
    report = check(plan)
    (start,) = system.initial_states()
    begun = next(move for move in system.successors(start) if move[0].sends)
    lost = next(move for move in system.successors(begun[1]) if move[0].kind == "drop")
    result = attrs.evolve(report.results[0], run=((None, start), begun, lost))
    again = replayed(record(attrs.evolve(report, system=system), result), bully)
    assert (again.departs, again.why) == (2, "the last state does not violate one_leader")


def test_a_step_that_is_not_one_departs_there(bully: Model) -> None:
    trace = violated(searched(bully, ["no_lasting_split_brain"]), "no_lasting_split_brain")
    without = attrs.evolve(trace, steps=(*trace.steps[:2], *trace.steps[3:]))
    assert replayed(without, bully).departs == 2


@attrs.frozen
class Server:
    id: Id
    leads: bool = durable(False)


@attrs.frozen
class Lasting(Protocol[Server]):
    """Leadership is stored on disk."""

    def initial(self, id: Id) -> Server:
        return Server(id)

    @timeout(when=lambda s: not s.leads)
    def lead(self, s: Server) -> Outcomes:
        return Outcome(attrs.evolve(s, leads=True))


def test_a_crashed_node_does_not_lead() -> None:
    system = System(Lasting(nodes=1), Environment(budget=Budget(crashes=1, restarts=1)))
    states = [next(iter(system.initial_states()))]
    for name in ("lead", "crash", "restart"):
        states += [after for action, after in system.successors(states[-1]) if action.name == name]
    recorder = Recorder(system, ())
    assert [set(recorder.state(state).leads) for state in states] == [set(), {"n1"}, set(), {"n1"}]
