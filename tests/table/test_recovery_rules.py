"""A recoverable goal must be reached without a fault, also if that fault spends no budget."""

import pytest
from attrs import evolve, frozen

from splitbrain import (
    UNLIMITED,
    Id,
    Outcome,
    Protocol,
    check,
    durable,
    recoverable,
    request,
    timeout,
    to,
    upon,
)


@frozen
class Job:
    """A message."""


@frozen
class Node:
    id: Id
    up: bool = True
    is_done: bool = durable(False)


@recoverable
def drains(views, messages):
    return not messages


@frozen
class Sender(Protocol):
    nodes: int = 2
    properties = (drains,)

    def initial(self, id):
        return Node(id)

    @timeout(when=lambda s: s.id.number == 1 and not s.is_done)
    def send(self, s):
        return Outcome(evolve(s, is_done=True), to(self.others(s), Job()))

    @upon(Job)
    def work(self, s, job):
        return Outcome(evolve(s, is_done=True))


@recoverable
def finishes(views):
    return all(view.is_done for view in views)


@frozen
class Idler(Protocol):
    nodes: int = 1
    properties = (finishes,)

    def initial(self, id):
        return Node(id)

    @request
    def prod(self, s):
        return Outcome(evolve(s, is_done=True))


@pytest.mark.parametrize("engine", ["reference", "table"])
@pytest.mark.parametrize(
    ("model", "world"),
    [
        pytest.param(Sender(), {"crashes": 1, "crash_mode": "abrupt"}, id="lost message"),
        pytest.param(Idler(), {"requests": UNLIMITED}, id="unlimited requests"),
    ],
)
def test_a_step_that_keeps_the_fault_state_may_still_be_no_recovery(model, world, engine):
    assert check(model, engine=engine, **world).verdict == "violated"
