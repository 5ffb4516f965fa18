"""Recording and replay of outcomes that look alike, and of steps that change nothing."""

from typing import NamedTuple

import pytest
from attrs import evolve, frozen

from splitbrain import Id, Outcome, Protocol, Send, check, invariant, step, timeout, upon
from splitbrain.loading.registry import Model
from splitbrain.runs.recording import replayed
from splitbrain.runs.rerun import rerun
from splitbrain.traces.formats import itf, schedule


class Put(NamedTuple):
    key: str


class Delete(NamedTuple):
    key: str


@frozen
class Request:
    operation: object


@frozen
class Node:
    id: Id
    sent: bool = False
    applied: object = None


@invariant()
def no_delete(views):
    """Nothing is deleted."""
    return not isinstance(views[0].applied, Delete)


@invariant()
def no_bool(views):
    """No operation is a bool."""
    return views[0].applied is not True


@step()
def no_idle_step(before, after, action):
    """Every `send` changes the state."""
    return action.name != "send" or before != after


@frozen
class Store(Protocol):
    nodes: int = 1
    properties = (no_delete, no_bool, no_idle_step)

    def initial(self, id):
        return Node(id)

    @timeout(when=lambda s: not s.sent)
    def send(self, s):
        requests = map(Request, (Put("k"), Delete("k"), 1, True))
        return (*(Outcome(evolve(s, sent=True), [Send(s.id, r)]) for r in requests), Outcome(s))

    @upon(Request)
    def apply(self, s, msg, src):
        return Outcome(evolve(s, applied=msg.operation))


@pytest.mark.parametrize("name", [prop.name for prop in Store.properties])
def test_round_trip(name):
    trace, model = check(Store(), properties=(name,)).traces[name], Model("store", Store)
    assert replayed(itf.load(itf.dump(trace)), model).why == ""
    again, outcome = rerun(schedule.load(schedule.dump(trace)), model)
    assert outcome.why == "" and again.steps == trace.steps
