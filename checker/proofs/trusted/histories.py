"""Translates a history variable that collects something from each view, as `seen | f(after)` does.

Such a history always includes `f` of every current view. Updating it again changes nothing, so the
translation need not know which steps change a view.
"""

import ast
import inspect
from enum import Enum
from types import FunctionType
from typing import Any

import attrs
import z3

from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.events import view_of
from splitbrain.proofs.trusted.interpreter import Interpreter
from splitbrain.proofs.trusted.logic import NO_NODE, NODE, Expr
from splitbrain.proofs.trusted.refusal import RefusedError
from splitbrain.proofs.trusted.shapes import INTEGER, ValueShape, scalar_shape
from splitbrain.proofs.trusted.source import location_of, source_of
from splitbrain.proofs.trusted.steps import PEER, SELF, SymbolicStep, SymbolicTransition
from splitbrain.proofs.trusted.values import Bag, PlainChoice, Term, Unknown, Value
from splitbrain.proofs.trusted.vocabulary import Symbol, Vocabulary
from splitbrain.spec.locality import triggered_update
from splitbrain.spec.properties import Fold
from splitbrain.spec.values import Id

_VIEWED = logic.constant("viewed", NODE)


@attrs.frozen(eq=False)
class History:
    """A history variable. `shown` says that the view of `_VIEWED` adds the symbol's parameter."""

    fold: Fold
    symbol: Symbol
    shown: Expr

    def initial(self) -> Expr:
        """Return the formula that it has exactly what the initial views add."""
        is_shown = z3.Exists([_VIEWED], z3.And(_VIEWED != NO_NODE, self.shown))
        return z3.ForAll(self.symbol.parameters, self.symbol(*self.symbol.parameters) == is_shown)

    def recorded_in(self, step: SymbolicStep) -> SymbolicStep:
        """Return a step that also updates this history."""
        read = logic.functions_in(self.shown)
        participants = (SELF, PEER) if step.event == "meet" else (SELF,)
        shown = z3.Or([logic.substitute(self.shown, [(_VIEWED, each)]) for each in participants])

        def recording(transition: SymbolicTransition) -> SymbolicTransition:
            if not any(symbol.name in read for symbol in transition.updates):
                return transition
            grown = z3.Or(self.symbol(*self.symbol.parameters), transition.after(shown))
            return attrs.evolve(transition, updates={**transition.updates, self.symbol: grown})

        return attrs.evolve(step, transitions=tuple(map(recording, step.transitions)))


def encode_history(interpreter: Interpreter, vocabulary: Vocabulary, fold: Fold) -> History:
    """Declare the symbol of a history, and translate its update. Raises RefusedError."""
    cx = interpreter.cx
    update = _declared_update(fold)
    where = location_of(update)
    if type(fold.initial) is not frozenset or fold.initial or not _only_collects(update):
        raise RefusedError(
            where,
            f"proofs do not support the history {fold.name}: start from frozenset(), and return"
            " `seen | ...` or `seen`, without reading `before` or any other use of `seen`",
        )
    inexact = RefusedError(where, f"the history {fold.name} has no exact translation")

    def added() -> Value:
        cx.assume(_VIEWED != NO_NODE)
        view = view_of(interpreter, vocabulary, _VIEWED)
        # The update is skipped if these fields are unchanged, so it must not depend on others.
        ignored = view.fields.keys() - (fold.triggers or view.fields)
        view = attrs.evolve(view, fields=view.fields | dict.fromkeys(ignored, Unknown(where)))
        cx.location = where
        result = interpreter.call(interpreter.load(update), [Bag(frozenset, ()), None, view], {})
        if not isinstance(result, Bag):
            raise inexact
        return result

    elements = [item.value for _, bag in cx.explore(added) for item in bag.items]
    shape = _shape_of(vocabulary, elements[0]) if elements else INTEGER
    if shape is None:
        raise inexact
    symbol = vocabulary.declare(f"history.{fold.name}", (shape,), None, ())
    field = (History, fold.name)
    paths = cx.explore(lambda: vocabulary.content(cx, field, symbol, added()))
    if field in vocabulary.layout.untracked or not all(path.exact for path, _ in paths):
        raise inexact
    # Most paths differ only in other fields of the view, and are merged.
    cases = ([*map(logic.with_standard_names, [*p.conditions, content])] for p, content in paths)
    return History(fold, symbol, logic.merged_disjunction(cases))


def _declared_update(fold: Fold) -> Any:
    """Return the author's function. Only splitbrain's own wrapper is removed."""
    update = fold.update
    if fold.triggers and update.__code__ in triggered_update.__code__.co_consts:
        return inspect.getclosurevars(update).nonlocals["update"]
    return update


def _only_collects(update: Any) -> bool:
    """Whether a function can use `seen` only as the start of its result, and never reads `before`."""
    if not isinstance(update, FunctionType) or update.__code__.co_argcount != 3:
        return False
    source = source_of(update)
    seen, before, _ = update.__code__.co_varnames[:3]
    body = source.definition.body
    if isinstance(body, list):
        results = [node.value for node in source.nodes if isinstance(node, ast.Return)]
    else:
        results = [body]
    starts = [start for result in results for start in _first_operands(result)]
    uses = [
        node for node in source.nodes if isinstance(node, ast.Name) and node.id in (seen, before)
    ]
    return set(uses) == set(starts) and all(use.id == seen for use in uses)


def _first_operands(result: ast.expr | None) -> list[ast.expr | None]:
    """Return the leftmost operand of the union on each branch of an expression."""
    match result:
        case ast.BinOp(left=left, op=ast.BitOr()):
            return _first_operands(left)
        case ast.IfExp(body=body, orelse=orelse):
            return [*_first_operands(body), *_first_operands(orelse)]
    return [result]


def _shape_of(vocabulary: Vocabulary, value: Value) -> ValueShape | None:
    """Guess the shape of the elements from one of them. Each is then checked against it."""
    if isinstance(value, Term):
        return ValueShape(value.cls, value.optional)
    if type(value) is str or (
        isinstance(value, PlainChoice) and value.values == vocabulary.text.values
    ):
        return vocabulary.text
    if isinstance(value, PlainChoice):
        return ValueShape(object, values=value.values)
    if isinstance(value, int | Id | Enum):
        return scalar_shape(type(value), ())
    if type(value) is not tuple:
        return None
    shapes = [_shape_of(vocabulary, each) for each in value]
    parts = tuple(shape for shape in shapes if shape and not shape.parts)
    return ValueShape(tuple, parts=parts) if 0 < len(parts) == len(shapes) else None
