"""A proof ignores `@assumes` and crash-stop, so a run that they rule out is no counterexample."""

import pytest

from splitbrain.proofs import Verdict, prove
from tests.proofs.support import load

MODEL = """
from attrs import frozen
from splitbrain import Id, Protocol, assumes, invariant

@frozen
class Cache:
    id: Id
    has_copy: bool = False

@invariant
def kept(nodes):
    return any(node.has_copy for node in nodes)

@frozen
class Copies(Protocol[Cache]):
    properties = (kept,)

    def initial(self, id):
        return Cache(id, True)

    def boot(self, id):
        return Cache(id)

@frozen
class Assuming(Copies):
    @assumes()
    def few_failures(self, nodes):
        return 2 * sum(not node.has_copy for node in nodes) < len(nodes)
"""


@pytest.mark.parametrize(
    ("name", "verdict"), [("Copies", Verdict.VIOLATED), ("Assuming", Verdict.NOT_PROVED)]
)
def test_a_run_beyond_an_assumption_violates_nothing(tmp_path, name, verdict):
    report = prove(getattr(load(tmp_path, MODEL), name)(), "kept")
    assert report.verdict is verdict
    assert ("@assumes" in report.reason) == (name == "Assuming")


CRASH_STOP = """
from splitbrain import Budget, Environment, tolerates

@frozen
class Replica:
    id: Id
    has_copy: bool = False
    up: bool = True

@invariant
def served(nodes):
    return all(node.has_copy or not node.up for node in nodes)

@tolerates("crash-stop")
@frozen
class Stopping(Protocol[Replica]):
    environment = Environment(budget=Budget(crashes=1, restarts=1))
    properties = (served,)

    def initial(self, id):
        return Replica(id, True)

    def boot(self, id):
        return Replica(id)

@tolerates("crash-stop")
@frozen
class Losing(Copies):
    pass
"""


def test_a_restart_is_no_counterexample_for_a_crash_stop_model(tmp_path, monkeypatch):
    monkeypatch.setattr("splitbrain.proofs.attempt.SAMPLE_STEPS", {2: 50})
    model = load(tmp_path, MODEL + CRASH_STOP).Stopping()
    report = prove(model, "served")
    assert (report.verdict, report.trace) == (Verdict.NOT_PROVED, None)
    assert "crash-stop" in report.reason
    assert prove(model, "served", restarts=3).verdict is Verdict.VIOLATED


def test_crashes_alone_still_refute_a_crash_stop_model(tmp_path):
    report = prove(load(tmp_path, MODEL + CRASH_STOP).Losing(), "kept")
    assert report.verdict is Verdict.VIOLATED
    assert {step.action.kind for step in report.trace.steps[1:]} == {"crash"}
