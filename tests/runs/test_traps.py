"""Runs that end in a trap are stored, and a replay rejects a false trap."""

from typing import Any

import pytest
from attrs import evolve, frozen

from splitbrain import Budget, Environment, Id, Outcome, Outcomes, Protocol, eventually, timeout
from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan, select_properties
from splitbrain.checks.report import Report
from splitbrain.loading.registry import Model, find
from splitbrain.runs.claims import supported_claim
from splitbrain.runs.recording import record, replayed
from splitbrain.runs.rerun import rerun
from splitbrain.spec.properties import at_rest, invariant, recoverable
from splitbrain.traces.formats import itf, schedule
from splitbrain.traces.trace import Claim, Trace, Trap


@frozen
class Lamp:
    id: Id
    light: str = "off"


@at_rest()
def quiet(views: Any) -> bool:
    """Says nothing against any rest."""
    return True


@recoverable()
def blue(views: Any) -> bool | str:
    """The first lamp becomes blue."""
    return views[0].light == "blue" or f"{views[0].id} is {views[0].light}"


#: From red there is a way to blue; green and yellow take turns for ever, and broken stays as it is.
NEXT = {
    "off": ("red", "green", "broken"),
    "red": ("green", "blue"),
    "green": ("yellow",),
    "yellow": ("green",),
}


@frozen
class Lamps(Protocol):
    nodes: int = 1
    properties = (quiet, blue)
    environment = Environment(budget=Budget(crashes=1))
    #: The light that may not be left.
    last: str = ""

    def initial(self, id: Id) -> Lamp:
        return Lamp(id)

    @timeout(when=lambda s: s.light in NEXT, limit=lambda self, s: s.light != self.last)
    def switch(self, s: Lamp) -> Outcomes:
        return tuple(Outcome(evolve(s, light=light)) for light in NEXT[s.light])


MODEL = Model("lamps", Lamps)


@pytest.fixture(scope="module")
def report() -> Report:
    environment = Environment()
    return check(Plan(MODEL, Lamps(), environment, Lamps.properties))


def outcomes(trace: Trace, model: Model = MODEL) -> tuple[str, str]:
    """The reason why a replay rejects a trace, both as a schedule and with its states."""
    text = rerun(schedule.load(schedule.dump(trace)), model).outcome
    whole = replayed(itf.load(itf.dump(trace)), model)
    assert (text.ok, whole.ok) == (not text.why, not whole.why)
    return text.why, whole.why


def test_traps_and_livelocks_replay(report: Report) -> None:
    _, broken = report.results
    trace = record(report, broken)
    assert (trace.trap, trace.reason, trace.culprits) == (Trap(1, None), "n1 is broken", ("n1",))
    assert outcomes(trace) == ("", "")
    assert rerun(schedule.load(schedule.dump(trace)), MODEL).trace == trace
    assert report.endless is not None
    endless = record(report, report.endless)
    assert endless.trap == Trap(1, 1) and endless.length == 3
    assert outcomes(endless) == ("", "")


@pytest.mark.parametrize(
    ("lights", "trap", "why"),
    [
        (("green", "yellow", "green"), Trap(1, 1), ""),
        (("red", "green", "yellow", "green"), Trap(2, 2), ""),
        (("red", "green", "yellow", "green"), Trap(1, 2), "the state after step 1 is recoverable"),
        (("red", "blue"), Trap(2, None), "after step 2 blue is met"),
        (("green", "yellow"), Trap(1, None), "an event is still enabled after the last step"),
        (("green", "yellow", "green", "yellow"), Trap(1, 1), "differs from that after step 1"),
        (("broken",), None, "but the trace marks no unrecoverable state"),
        (("broken", "crash"), Trap(1, None), "step 2 follows the unrecoverable state"),
    ],
)  # fmt: skip
def test_replay_rejects_a_false_trap(lights: tuple[str, ...], trap: Trap | None, why: str) -> None:
    protocol = Lamps()
    world = Environment(budget=Budget(crashes=1))
    report = check(Plan(MODEL, protocol, world, (blue,)))
    run: list[Any] = [(None, next(iter(report.system.initial_states())))]
    for light in lights:
        moves = report.system.successors(run[-1][1])
        run.append(next(m for m in moves if light in (m[0].name, m[1].locals[0].light)))
    made = record(report, evolve(report.results[0], run=tuple(run)))
    reason = f"n1 is {run[-1][1].locals[0].light}"
    found = outcomes(evolve(made, trap=trap, reason=reason, culprits=("n1",)))
    assert all(why in text and bool(text) == bool(why) for text in found), found


def test_a_state_blocked_only_by_a_bound_is_not_a_trap() -> None:
    """Green has no successor within the bound, and the states beyond it are unknown."""
    report = check(Plan(MODEL, Lamps(last="yellow"), Environment(), (blue,)))
    system = report.system
    start = next(iter(system.initial_states()))
    green = next(m for m in system.successors(start) if m[1].locals[0].light == "green")
    (yellow,) = system.successors(green[1])
    result = evolve(report.results[0], run=((None, start), green, yellow))
    trace = evolve(record(report, result), trap=Trap(1, None), reason="n1 is yellow")
    for why in outcomes(trace):
        assert why.endswith(": after step 2 a node is blocked only by a bound of the scope")


@pytest.mark.release
def test_a_suspected_trap_is_labelled_and_checked_again() -> None:
    """A bound cuts off the endless elections that follow the crash of Bully's candidate."""
    model = find("bully:WaitsForDead")
    protocol = model.build({})
    world = Environment("synchronous", detector="perfect", budget=Budget(crashes=1))
    report = check(
        Plan(model, protocol, world, select_properties(protocol, ["leadership_recovers"]))
    )
    (shown,) = report.shown
    assert report.decisive == [] and report.exit_code == 20
    trace = record(report, shown)
    assert trace.trap == Trap(trace.length, bounds=("election_timeout",))
    assert outcomes(trace, model) == ("", "")
    other = evolve(trace, trap=Trap(trace.length, bounds=("ask_around",)))
    assert "the bound of election_timeout, not of ask_around" in outcomes(other, model)[0]
    repaired = evolve(
        trace, model="bully", steps=trace.steps[:1], trap=Trap(0, bounds=("ask_around",))
    )
    assert "leadership_recovers is still reachable" in outcomes(repaired, find("bully"))[0]


@eventually()
def becomes_red(views):
    """The lamp becomes red."""
    return views[0].light == "red"


@invariant()
def stays_off(views):
    """The lamp is off."""
    return views[0].light == "off"


def claim(model, prop, lights, trap):
    system = Plan(MODEL, model, Environment(), (prop,)).system()
    states = list(system.initial_states())
    for light in lights.split():
        successors = {after.locals[0].light: after for _, after in system.successors(states[-1])}
        states.append(successors[light])
    return supported_claim(system, prop, trap, states)


def test_a_fair_cycle_without_the_goal_is_confirmed():
    result = claim(Lamps(), becomes_red, "green yellow green", Trap(0, 1, fair=True))
    assert isinstance(result, Claim)


@pytest.mark.parametrize(
    ("prop", "lights", "trap", "objection"),
    [
        (becomes_red, "red green yellow green", Trap(2, 2, fair=True), "its goal is met"),
        (becomes_red, "green yellow", Trap(0, 1, fair=True), "does not repeat"),
        (becomes_red, "green", Trap(0, fair=True), "its end is unfair"),
        (blue, "green yellow green", Trap(0, 1, fair=True), "a fair lasso if and only if"),
        (stays_off, "green", Trap(1), "not a recoverability property"),
    ],
)
def test_a_false_lasso_is_rejected(prop, lights, trap, objection):
    assert objection in str(claim(Lamps(), prop, lights, trap))


def test_a_suspected_trap_needs_its_limit_and_an_unreachable_goal():
    trap = Trap(1, bounds=("switch",))
    assert isinstance(claim(Lamps(last="green"), blue, "green", trap), Claim)
    assert "still reachable" in str(claim(Lamps(last="red"), blue, "red", trap))
    other = Trap(1, bounds=("other",))
    assert "not of other" in str(claim(Lamps(last="green"), blue, "green", other))
