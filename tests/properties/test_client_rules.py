"""Linearizability skips a process without an `OperationView`, but never a client."""

import pytest
from attrs import evolve, frozen

from splitbrain import Id, Outcome, Protocol, Simulation, check, ids, timeout
from splitbrain.checks.wording.summary import remarks
from splitbrain.errors import ModelError
from splitbrain.properties.clients import is_client
from splitbrain.properties.linearizability import (
    Append,
    Read,
    Write,
    linearizable_log,
    linearizable_register,
)
from splitbrain.properties.objects import Register, linearizable
from splitbrain.properties.views.operations import OperationView
from splitbrain.runs.explanations.conflict import watched

LINEARIZABLE = linearizable(Register())
WRITER, READER = ids("client", 2)
REPLICA = Id("r", 1)


@frozen
class Process:
    id: Id
    stage: int = 0
    #: A replica may have a field of this name.
    operation: str = "none"


@frozen
class Lookalike:
    id: Id
    operation: object = None
    answer: tuple = ()
    number: int = 0


def model(prop, client=OperationView, lacks_view=lambda s: False):
    """The writer writes 1, and the reader gets 1.

    Args:
        lacks_view: Whether the view of a client in this local state is that state itself.
    """
    write, result = (Append(1), (1,)) if prop is linearizable_log else (Write(1), 1)

    @frozen
    class Store(Protocol):
        properties = (prop,)

        def processes(self):
            return REPLICA, WRITER, READER

        def initial(self, id):
            return Process(id)

        @timeout(when=lambda s: s.stage < 2)
        def advance(self, s):
            return Outcome(evolve(s, stage=s.stage + 1))

        def view(self, s) -> Process | OperationView:
            if s.id == REPLICA or lacks_view(s):
                return s
            operation, answer = (write, 1) if s.id == WRITER else (Read(), result)
            return client(
                id=s.id,
                operation=operation if s.stage else None,
                answer=(answer,) if s.stage == 2 else (),
            )

    return Store()


each_property = pytest.mark.parametrize(
    "prop", [linearizable_register, linearizable_log, LINEARIZABLE], ids=lambda prop: prop.name
)


@each_property
@pytest.mark.parametrize("client", [OperationView, Lookalike])
def test_a_replica_is_skipped_and_each_client_is_followed(prop, client):
    """The reader may finish before the write begins, so it must not see the value."""
    [(name, verdict)] = check(model(prop, client=client)).verdicts.items()
    assert (name, verdict) == (prop.name, "violated")


def test_the_report_names_the_processes_that_were_skipped():
    store = model(linearizable_register, lacks_view=lambda s: s.id == READER)
    lines = [*remarks(check(store).report)]
    assert (
        "not clients for linearizability, because they have no OperationView: r1, client2" in lines
    )


@each_property
@pytest.mark.parametrize("run", [check, Simulation])
def test_some_process_must_be_a_client(prop, run):
    with pytest.raises(ModelError, match="every view is a Process"):
        run(model(prop, lacks_view=lambda s: True))


@each_property
@pytest.mark.parametrize("stage", [0, 2], ids=["from its call on", "until its answer"])
def test_a_client_must_be_one_in_every_state(prop, stage):
    with pytest.raises(
        ModelError, match="client2 is an OperationView in some states, but a Process"
    ):
        check(model(prop, lacks_view=lambda s: s.id == READER and s.stage == stage))


@pytest.mark.ci
def test_the_explanation_of_a_counterexample_sees_the_same_clients():
    assert is_client(watched(OperationView(id=READER), set()))
    assert not is_client(watched(Process(REPLICA), set()))


@pytest.mark.parametrize("prop", [linearizable_register, LINEARIZABLE])
@pytest.mark.parametrize("answer", [0, None, True, "old", (1, 2)])
def test_a_bare_answer_is_an_error(prop, answer):
    def client(id, operation=None, **_):
        return OperationView(id=id, operation=operation, answer=answer if operation else ())

    with pytest.raises(ModelError, match="into a tuple of one element"):
        check(model(prop, client))
