"""The advised condition is false for the given views, and true for any that a property tells apart."""

from enum import Enum, Flag

import pytest
from attrs import frozen

from splitbrain import Id, at_rest
from splitbrain.checks.diagnosis.view_conditions import differs_from

N1 = Id("n", 1)


class Phase(Enum):
    WAITING = 1
    DONE = 2


@frozen
class Client:
    id: Id
    phase: Phase = Phase.WAITING
    answer: object = None
    unread: int = 0

    def is_done(self):
        return self.phase is Phase.DONE and self.answer is not None


@frozen
class Server:
    id: Id

    class Reply(Flag):
        YES = 1
        LATE = 2


@at_rest
def is_answered(nodes):
    return all(node.is_done() for node in nodes if node.id.kind == "client")


@pytest.mark.parametrize(
    "answer", [None, False, 0, 'a "{text}"\n', (), frozenset(), Server.Reply.YES]
)
@pytest.mark.parametrize("others", [[], [Server(N1)]], ids=["one-role", "two-roles"])
def test_the_condition_compares_the_fields_that_the_property_reads(answer, others):
    given = [Client(N1, answer=answer), Client(N1, answer=7)]
    condition = differs_from(is_answered, given, [*given, *others])

    def is_kept(each):
        return eval(condition, {"Phase": Phase, "Server": Server, "each": each})

    assert not any(map(is_kept, [*given, Client(N1, answer=answer, unread=1)]))
    assert all(map(is_kept, [Client(N1, Phase.DONE, answer), Client(N1, answer=8), *others]))


@pytest.mark.parametrize("view", [Client(N1, answer=N1), Client(N1, answer=(1,)), Server(N1)])
def test_there_is_no_condition_without_a_literal_or_a_field(view):
    assert differs_from(is_answered, [view], [view]) == ""


@pytest.mark.parametrize("answer", [Server.Reply(3), Enum("Foreign", "YES").YES])
def test_there_is_no_condition_for_a_member_that_the_file_cannot_name(answer):
    views = [Client(N1, answer=answer)]
    assert differs_from(is_answered, views, views) == ""
