"""Processes of different kinds: a handler is for those that the annotation of its state names."""

from typing import Any, TypeVar

import pytest
from attrs import frozen

from splitbrain import (
    Budget,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Send,
    timeout,
    upon,
)
from splitbrain.errors import CallError, ModelError
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.semantics.system import System
from splitbrain.spec.protocol import handlers
from splitbrain.spec.roles import roles_of
from tests.support.desk import C1, C2, S1, Ask, Client, Desk, Server
from tests.support.table_samples import Question, assert_agreement
from tests.support.toys import after, enabled, reached, size


def test_timeouts_are_those_of_the_role() -> None:
    system = System(Desk(), Environment())
    (state,) = system.initial_states()
    assert enabled(system, state) == ["ask client1", "ask client2"]
    assert enabled(system, after(system, "ask client2", "Ask server1")) == [
        "Answer client2", "ask client1",
    ]  # fmt: skip


def test_counts_worked_out_by_hand() -> None:
    # A client that is alone: asks, is heard, and hears. Two: each is at one of four places, and the
    # server has counted whom it heard first, which shows once both have been heard.
    assert size(Desk(nodes=1), Environment()) == (4, 3)
    places = 4 * 4
    both_heard = 2 * 2
    assert size(Desk(nodes=2), Environment())[0] == places + both_heard


def test_requests_polls_and_reports_are_those_of_the_role() -> None:
    def happening(by: str, **more: Any) -> set[str]:
        system = System(Desk(by=by), Environment(**more))
        states = reached(system)
        return {event for state in states for event in enabled(system, state)}

    assert happening("request", budget=Budget(requests=1)) == {
        "demand client1", "demand client2", "Ask server1", "Answer client1", "Answer client2",
    }  # fmt: skip
    assert happening("poll") == {"look client1", "look client2"}
    failing = happening("", detector="perfect", budget=Budget(crashes=1, restarts=1))
    assert failing == {
        *(f"{what} {id}" for what in ("crash", "restart") for id in (C1, C2, S1)),
        "suspect client1", "suspect client2",
    }  # fmt: skip


def test_a_poll_hears_only_those_that_its_reply_is_for() -> None:
    system = System(Desk(by="poll"), Environment())
    assert after(system, "look client1").locals[0].heard == 10


def test_a_process_whose_role_has_no_handler_of_restart_just_comes_back() -> None:
    system = System(Desk(by=""), Environment(budget=Budget(crashes=1, restarts=1)))
    assert after(system, "crash server1", "restart server1").locals[2].returned
    (start,) = system.initial_states()
    assert after(system, "crash client1", "restart client1").locals == start.locals


@pytest.mark.release
@pytest.mark.parametrize("by", ["timeout", "request", "poll"])
@pytest.mark.parametrize("symmetry", [False, True])
@pytest.mark.parametrize("storage", ["write-through", "write-back"])
def test_both_engines_agree(by: str, symmetry: bool, storage: Any) -> None:
    budget = Budget(crashes=1, restarts=1, requests=1, drops=1)
    world = Environment(detector="perfect", storage=storage, budget=budget)
    assert_agreement(Question(Desk(by=by), world, (), symmetry=symmetry, until="explored"))


@pytest.mark.ci
def test_a_message_to_a_role_without_a_handler_suggests_the_handler() -> None:
    @frozen
    class Astray(Desk):
        def ask(self, s: Client) -> Outcomes:
            return Outcome(s, [Send(C2, Ask())])

    system = System(Astray(), Environment())
    with pytest.raises(CallError) as failure:
        after(system, "ask client1", "ask client2")
    assert str(failure.value) == (
        "Astray sends Ask from client1 to client2, which is a Client, but answer takes it as a Server"
        " only: add a method with @upon(Ask) and s: Client"
    )


def test_roles_are_not_interchangeable() -> None:
    @frozen
    class Mixed(Desk):
        def symmetric(self) -> tuple[tuple[Id, ...], ...]:
            return (self.processes(),)

    with pytest.raises(
        ModelError, match=r"test_roles.py:\d+: .*different roles in one group .client1"
    ):
        Symmetry(System(Mixed(), Environment()))


# -- forms of annotations ----------------------------------------------------------------------

Either = TypeVar("Either", Client, Server)
Bounded = TypeVar("Bounded", bound=Server)


@frozen
class Naming(Desk):
    def one(self, s: Client) -> Outcomes: ...
    def union(self, s: Client | Server) -> Outcomes: ...
    def text(self, s: Client | Server) -> Outcomes: ...
    def variable(self, s: Either) -> Either: ...
    def bounded(self, s: Bounded) -> Bounded: ...
    def any(self, s: Any) -> Outcomes: ...
    def nothing(self, s) -> Outcomes: ...  # type: ignore[no-untyped-def]


@frozen
class Overriding(Naming):
    """An override without an annotation inherits that of the overridden handler."""

    def one(self, s) -> Outcomes: ...  # type: ignore[no-untyped-def]
    def any(self, s: Server) -> Outcomes: ...


@pytest.mark.parametrize(
    ("name", "roles"),
    [
        ("one", (Client,)),
        ("union", (Client, Server)),
        ("text", (Client, Server)),
        ("variable", (Client, Server)),
        ("bounded", (Server,)),
        ("any", ()),
        ("nothing", ()),
    ],
)
def test_an_annotation_names_roles(name: str, roles: Any) -> None:
    assert roles_of(Naming, name) == roles
    assert roles_of(Overriding, name) == ((Server,) if name == "any" else roles)


def test_an_annotation_that_names_no_local_state_is_reported_with_its_line() -> None:
    class Wrong(Desk):
        @timeout()
        def tick(self, s: Cleint) -> Outcomes:  # type: ignore[name-defined]  # noqa: F821
            return ()

        @timeout()
        def tock(self, s: int) -> Outcomes:
            return ()

    with pytest.raises(ModelError, match=r"test_roles.py:\d+: Wrong.tick is for .* s is a Cleint"):
        roles_of(Wrong, "tick")
    with pytest.raises(ModelError, match=r"Wrong.tock is for nodes whose s is a int: name the"):
        roles_of(Wrong, "tock")
    with pytest.raises(ModelError, match=r"Wrong.tick"):
        handlers(Wrong)


def test_one_event_has_one_handler_in_each_role() -> None:
    class Twice(Desk):
        @upon(Ask)
        def pass_on(self, s: Client | Server, msg: Ask, src: Id) -> Outcomes:
            return ()

    with pytest.raises(ModelError, match="answer handles Ask where s is Server, and pass_on where"):
        handlers(Twice)
