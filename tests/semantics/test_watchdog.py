"""Limits and signals end a search wherever it is, and name the function that does not return."""

import signal
import sys
from itertools import count
from typing import Any

import pytest
from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes, Protocol, timeout
from splitbrain.checks.check import check
from splitbrain.checks.diagnosis.growth import growing
from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report
from splitbrain.loading.registry import Model, find
from splitbrain.search.api import Limits
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SearchRequest
from splitbrain.semantics import watchdog
from splitbrain.semantics.environment import Environment
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Watchdog
from splitbrain.spec.properties import Property, invariant
from splitbrain.table.native.cache import compile_all
from tests.support.clock import Clock


def nap() -> None:
    """Time passes only here, so a limit ends a search only in the function that does not return."""
    watchdog.monotonic.sleep(1.0)


@frozen
class Walker:
    id: Id
    steps: int = 0
    #: Whether the property stands still.
    stops: bool = False


@frozen
class Sleeper(Protocol):
    """Counts, and in one place or another never goes on."""

    nodes: int = 1
    where: str = ""
    #: A signal that is sent once it stands still.
    signal: int = 0

    def initial(self, id: Id) -> Walker:
        return Walker(id, stops=self.where == "property")

    def doze(self, s: Walker, where: str) -> None:
        if s.steps == 4 and where == self.where:
            if self.signal:
                signal.raise_signal(self.signal)
            while True:
                nap()

    @timeout(limit=lambda self, s: s.steps < 200)
    def walk(self, s: Walker) -> Outcomes:
        self.doze(s, "handler")
        return Outcome(evolve(s, steps=s.steps + 1))

    def view(self, s: Walker) -> Any:
        self.doze(s, "view")
        return s


@invariant()
def goes_on(views: Any) -> bool:
    """Nobody stands still for ever."""
    while views[0].steps == 5 and views[0].stops:
        nap()
    return bool(views[0].steps < 10_000)


@invariant()
def stays_below_three(views: Any) -> bool:
    """Nobody counts to three."""
    return bool(views[0].steps < 3)


@pytest.fixture(autouse=True)
def clock(monkeypatch: pytest.MonkeyPatch, patience: None) -> Clock:
    monkeypatch.setattr(watchdog, "TICK", 0.05)
    monkeypatch.setattr(watchdog, "GRACE", 0.1)
    monkeypatch.setattr("splitbrain.checks.cheap_walks._SECONDS", 1.0)
    return Clock(monkeypatch)


def checked(where: str, *properties: Property, number: int = 0, **more: Any) -> Report:
    protocol = Sleeper(where=where, signal=number)
    request = SearchRequest(limits=Limits() if number else Limits(seconds=2), **more)
    return check(Plan(Model("s", Sleeper), protocol, Environment(), properties, request))


@pytest.mark.release
@pytest.mark.parametrize("engine", ["reference", "table"])
@pytest.mark.parametrize("where", ["handler", "view", "property"])
def test_a_function_that_never_returns_is_ended_and_named(engine: Any, where: str) -> None:
    """Earlier results are kept."""
    compile_all()
    report = checked(where, stays_below_three, goes_on, engine=engine, until="explored")
    stopped = report.exploration.stopped
    assert stopped is not None and (stopped.kind, stopped.amount) == ("time", 2)
    name = {"handler": "Sleeper.walk", "view": "Sleeper.view", "property": "goes_on"}[where]
    assert f": {name} has run for " in stopped.during and "without returning" in str(stopped)
    assert [r.verdict for r in report.results] == [Verdict.VIOLATED, Verdict.UNDETERMINED]
    assert report.results[0].run is not None and len(report.results[0].run) == 4


@pytest.mark.ci
def test_the_growth_diagnosis_does_not_wait_for_a_hanging_handler() -> None:
    """After an incomplete search, the model is called again to find unbounded fields."""
    assert growing(System(Sleeper(where="handler"), Environment())) == ()


@pytest.mark.ci
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_ends_a_function_that_never_returns(number: signal.Signals) -> None:
    before = signal.getsignal(number)
    report = checked("handler", goes_on, number=number)
    assert report.exploration.interrupted and report.exit_code == 130
    assert "Sleeper.walk has run for" in str(report.exploration.stopped)
    assert signal.getsignal(number) is before


def test_a_signal_after_the_last_state_is_not_lost(monkeypatch):
    monkeypatch.setattr(
        "splitbrain.checks.confirmation.confirm.ask_again",
        lambda *_: signal.raise_signal(signal.SIGTERM),
    )
    model = find("two-phase-commit")
    protocol = model.build({"nodes": 1})
    report = check(Plan(model, protocol, protocol.world(), ()))
    assert report.exploration.interrupted and report.exit_code == 130


def test_a_search_that_looks_at_its_limits_is_left_alone() -> None:
    """It may take its time to end whole, as to write a checkpoint."""
    with Watchdog(seconds=0.1) as watching:
        while not watching.stop_reason():
            nap()
        for _ in range(3):
            nap()
            signal.raise_signal(signal.SIGALRM)
    assert watching.stop_reason() == StopReason("time", 0.1)


def twenty_nodes(limits: Limits) -> Report:
    """A check in which the first state has half a million successors."""
    bully = find("bully")
    protocol = bully.build({"nodes": 20})
    request = SearchRequest(limits=limits)
    return check(Plan(bully, protocol, type(protocol).environment, protocol.promises(), request))


def test_a_limit_on_states_holds_within_one_state() -> None:
    exploration = twenty_nodes(Limits(states=50)).exploration
    assert (exploration.counts.distinct, exploration.stopped) == (50, StopReason("states", 50))


@pytest.mark.ci
@pytest.mark.parametrize("limits", [Limits(seconds=0.5), Limits(memory=1)], ids=["time", "memory"])
def test_limits_apply_while_one_state_is_expanded(limits: Limits, clock: Clock) -> None:
    clock.step, calls = 0.01, count()
    sys.setprofile(lambda frame, event, _: event == "call" and next(calls))
    try:
        report = twenty_nodes(limits)
    finally:
        sys.setprofile(None)
    assert report.exploration.halted and next(calls) < 500_000
