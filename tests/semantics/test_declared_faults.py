"""Takes every declared fault through each part of the checker, to name what a new one still lacks."""

from itertools import pairwise
from xml.etree import ElementTree

import attrs
import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.deep.faults import FAULTS as DEEP_FAULTS
from splitbrain.traces.faults import FAULTS
from splitbrain.traces.render import render
from splitbrain.traces.wording.scope import amount
from tests.support.counting import engines

#: The options without which a budget cannot be spent.
NEEDS = {
    "restarts": {"crashes": 1},
    "lost_disks": {"crashes": 1, "restarts": 1},
    "damaged_disks": {"crashes": 1, "restarts": 1},
    "suspicions": {"detector": "eventually-perfect"},
}
every_fault = pytest.mark.parametrize("fault", FAULTS, ids=lambda fault: fault.budget)


@frozen
class Hello: ...


@frozen
class Node:
    id: sb.Id
    has_sent: bool = sb.durable(False)
    has_heard: bool = False
    is_upset: bool = False


@frozen
class Store:
    id: sb.Id
    is_upset: bool = False


@frozen
class Handling(sb.Protocol):
    """It reacts to every event that a fault can cause."""

    nodes: int = 2
    #: The kind of step that violates its property.
    forbidden: str = ""

    @sb.shared
    def store(self, id):
        return Store(id)

    def promises(self):
        @sb.step
        def never_happens(before, after, action):
            return action.kind != self.forbidden

        return (never_happens,)

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: s.id.number == 1 and not s.has_sent)
    def greet(self, s: Node):
        return sb.Outcome(evolve(s, has_sent=True), sb.to(self.others(s), Hello()))

    @sb.upon(Hello)
    def hear(self, s: Node, msg):
        return sb.Outcome(evolve(s, has_heard=True))

    @sb.request()
    def ask(self, s: Node):
        return sb.Outcome(evolve(s, is_upset=True))

    @sb.upon(sb.Suspect)
    def suspect(self, s: Node, peer):
        return sb.Outcome(evolve(s, is_upset=True))

    @sb.upon(sb.DiskDamaged)
    def damage(self, s: Node):
        return sb.Outcome(evolve(s, has_sent=not s.has_sent))

    @sb.upon(sb.Expire)
    def expire(self, s: Store, peer):
        return sb.Outcome(evolve(s, is_upset=True))

    @sb.upon(sb.Drift)
    def drift(self, s: Store):
        return sb.Outcome(evolve(s, is_upset=True))


def check(fault, **options):
    """The report on a model that forbids the step of a fault."""
    kind = fault.step or next(iter(fault.disguises), "request")
    scope = NEEDS.get(fault.budget, {}) | {fault.budget: 1}
    return sb.check(Handling(forbidden=kind), **scope, **options)


def spends(report, fault):
    """Whether the counterexample of a report spends the budget."""
    runs = [result.run for result in report.report.results if result.run]
    budgets = [getattr(state.world.budget, fault.budget) for run in runs for _, state in run]
    return any(before != after for before, after in pairwise(budgets))


def test_budget_has_the_declared_fields():
    assert [*attrs.fields_dict(sb.Budget)] == [fault.budget for fault in FAULTS], (
        "give Budget a field for each row of traces/faults.py, in the same order"
    )


@every_fault
def test_it_is_documented_and_has_a_row_in_deep_checks(fault):
    assert f"{fault.budget}: " in sb.Budget.__doc__, "describe it in the docstring of Budget"
    has_row = any(each.budget == fault.budget for each in DEEP_FAULTS)
    assert has_row or not fault.is_harmful, "add a row to checker/deep/faults.py"


@pytest.mark.ci
@every_fault
def test_the_reference_engine_takes_it(fault):
    assert spends(check(fault, engine="reference"), fault), f"no step spends {fault.budget}"


@pytest.mark.ci
@every_fault
def test_the_engines_agree(fault):
    scope = NEEDS.get(fault.budget, {}) | {fault.budget: 1}
    reports = [
        sb.check(Handling(forbidden="nothing"), engine=engine, **scope).report
        for engine in ("reference", "table")
    ]
    counts = [
        (each.exploration.counts.distinct, each.exploration.counts.coverage) for each in reports
    ]
    assert counts[0] == counts[1], f"the table engine has other steps with {fault.budget}"


@pytest.mark.ci
@every_fault
def test_a_hunt_takes_it(fault):
    assert spends(check(fault, search="hunt", walks=60), fault), f"no walk spends {fault.budget}"


@pytest.mark.ci
@every_fault
def test_its_run_is_stored_and_drawn(fault, command, tmp_path):
    [trace] = check(fault).traces.values()
    for suffix in (".trace", ".json"):
        render(trace, tmp_path / f"run{suffix}")
        code = command("replay", tmp_path / f"run{suffix}", "--model", f"{__file__}:Handling")
        assert code == 0, f"its {suffix} file does not replay: {command.out}{command.err}"
    render(trace, tmp_path / "run.svg")
    text = " ".join(" ".join(ElementTree.parse(tmp_path / "run.svg").getroot().itertext()).split())
    assert amount(1, fault.words) in text, "the diagram does not name its budget"


@engines
@pytest.mark.parametrize(
    "fault",
    [fault for fault in FAULTS if fault.effect in ("crashes", "stops", "cuts")],
    ids=lambda fault: fault.budget,
)
def test_its_outage_loses_messages_on_lossy_links(fault, engine):
    scope = {fault.budget: 1, "restarts": int(fault.effect == "crashes"), "engine": engine}
    report = sb.check(Handling(forbidden="message-lost"), links="lossy", **scope)
    assert report.verdict == "violated", "its outage loses no message"


@pytest.mark.ci
@pytest.mark.parametrize(
    "fault", [fault for fault in FAULTS if fault.is_harmful], ids=lambda fault: fault.budget
)
def test_an_assumption_that_is_false_refuses_it(fault):
    @frozen
    class Assuming(Handling):
        @sb.assumes
        def is_untouched(self, nodes):
            return not nodes[0].has_sent

    scope = NEEDS.get(fault.budget, {}) | {fault.budget: 1}
    simulation = sb.Simulation(Assuming(), **scope)
    simulation.timeout("n1")
    before = simulation.state.world.budget
    assert all(step.state.world.budget == before for step in simulation.enabled())
    reports = [
        sb.check(Assuming(forbidden="nothing"), engine=each, **scope)
        for each in ("reference", "table")
    ]
    assert reports[0].distinct == reports[1].distinct


def test_a_digest_omits_a_later_field_that_has_its_default(monkeypatch):
    monkeypatch.setattr(sb.Budget, "_LAST_EARLY_FIELD", "crashes")
    assert repr(sb.Budget(pauses=1)) == "Budget(crashes=0, pauses=1)"


@pytest.mark.ci
def test_the_text_of_the_default_fault_model_has_not_changed():
    """The `verified` digests of all catalogues depend on it."""
    assert repr(sb.Environment()) == (
        "Environment(timing='asynchronous', detector='none', network='bag', storage='write-through',"
        " cuts=('symmetric',), budget=Budget(crashes=0, restarts=0, lost_disks=0, damaged_disks=0,"
        " failed_disks=0, partitions=0, drops=0, duplicates=0, pauses=0, suspicions=0, expiries=0,"
        " drifts=0, requests=0, rollouts=0), gate='started')"
    )
