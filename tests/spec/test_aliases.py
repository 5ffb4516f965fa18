"""A `type` alias in an annotation means the same as the type for which it stands."""

from typing import TYPE_CHECKING, Any

import pytest
from attrs import frozen

from splitbrain import Id, Outcome, Protocol, upon
from splitbrain.errors import ModelError
from splitbrain.loading.lint import lint
from splitbrain.spec.claims.views import classes_in
from splitbrain.spec.parameters import parameters_of
from splitbrain.spec.protocol import handlers

if TYPE_CHECKING:
    from elsewhere import Hidden


@frozen
class Vote:
    pass


@frozen
class Refusal:
    pass


@frozen
class Node:
    id: Id


type One = Vote
type Reply = One | Refusal
type Again = Reply
type OrRefusal[T] = T | Refusal
type Same[T] = T
type Tree = Node | tuple[Tree, ...]
type Anything = Any
type Unknown = Hidden
type PartlyKnown = Node | Hidden
type Log = list[int]


def handler_of(message, state=Node):
    def receive(self, s: state, msg: message):
        return Outcome(s)

    return receive


@pytest.mark.parametrize(
    ("annotation", "messages"),
    [
        (One, {Vote}),
        (Same[One], {Vote}),
        (Reply, {Vote, Refusal}),
        (Again, {Vote, Refusal}),
        ("Again", {Vote, Refusal}),
        (Reply | Vote, {Vote, Refusal}),
        (OrRefusal[Vote], {Vote, Refusal}),
    ],
)
def test_a_bare_upon_accepts_an_alias(annotation, messages):
    @frozen
    class Model(Protocol):
        receive = upon(handler_of(annotation, Same[Node]))

    table = handlers(Model)
    assert len(table) == len(messages)
    assert {(each.message, each.roles) for each in table} == {(m, (Node,)) for m in messages}


@pytest.mark.parametrize("annotation", [Anything, Unknown])
def test_an_alias_that_names_no_message_is_refused(annotation):
    with pytest.raises(ModelError, match="does not say which message it handles"):
        upon(handler_of(annotation))


@pytest.mark.parametrize(
    ("annotation", "classes"),
    [(tuple[Again, ...], (Vote, Refusal)), (Tree, (Node,)), (PartlyKnown, ())],
)
def test_the_classes_of_a_result_are_read_through_an_alias(annotation, classes):
    def initial(self, id) -> annotation:
        pass

    assert classes_in(initial) == classes


@frozen
class Logger:
    id: Id
    log: Log


def test_lint_reads_a_field_through_an_alias():
    @frozen
    class Model(Protocol):
        def initial(self, id):
            return Logger(id, self.empty())

    assert [each.text for each in lint(Model)] == ["Logger.log holds a list: use a tuple"]


def test_the_alias_of_a_parameter_must_be_resolvable():
    @frozen
    class Model(Protocol):
        mode: Unknown = None

    with pytest.raises(ModelError, match="cannot resolve the type of a parameter"):
        parameters_of(Model)
