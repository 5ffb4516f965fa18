"""Finds the majority that a real step has counted, by evaluating the step's translation."""

import operator
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Any, NamedTuple

import z3

from splitbrain.proofs.structures import Fact, message_fact
from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.encoding import Encoding
from splitbrain.proofs.trusted.logic import Expr
from splitbrain.proofs.trusted.shapes import ValueShape
from splitbrain.proofs.trusted.steps import PEER, SELF, SymbolicStep
from splitbrain.proofs.walks import Move
from splitbrain.spec.values import Id

#: The values of constants by name, and of functions by name and arguments.
Valuation = dict[Any, Any]
Evaluator = Callable[[Valuation], Any]

_MEMBER = logic.constant("member", logic.NODE)
_OPERATORS: dict[int, Callable[..., Any]] = {
    z3.Z3_OP_TRUE: lambda: True,
    z3.Z3_OP_FALSE: lambda: False,
    z3.Z3_OP_NOT: operator.not_,
    z3.Z3_OP_AND: lambda *parts: all(parts),
    z3.Z3_OP_OR: lambda *parts: any(parts),
    z3.Z3_OP_ITE: lambda test, then, otherwise: then if test else otherwise,
    z3.Z3_OP_EQ: operator.eq,
    z3.Z3_OP_DISTINCT: lambda *parts: len(set(parts)) == len(parts),
    z3.Z3_OP_LT: operator.lt,
    z3.Z3_OP_LE: operator.le,
    z3.Z3_OP_GT: operator.gt,
    z3.Z3_OP_GE: operator.ge,
}


class _Case(NamedTuple):
    """The parts of a transition that can be evaluated: conditions, new field values and the set."""

    tests: list[Evaluator]
    results: dict[str, Evaluator]
    contains: Evaluator


class MajorityCounter:
    """Matches real steps to the transitions that record a majority. An error only harms samples."""

    def __init__(self, encoding: Encoding, step: SymbolicStep, processes: Sequence[Id]) -> None:
        self._encoding = encoding
        self._group = [id for id in processes if id.kind == encoding.processes.group]
        fixed = map(encoding.processes.term, encoding.processes.fixed)
        self._names = [each.decl().name() for each in (SELF, PEER, *step.payload, *fixed)]
        self._cases = []
        for transition in step.transitions:
            tests = [self._compile(each) for each in logic.conjuncts(transition.guard)]
            fields = [symbol for symbol in transition.updates if symbol.result]
            results = {s.name: self._compile(transition.value(s, SELF)) for s in fields}
            for members in transition.majorities[:1]:
                if contains := self._compile(members.contains(_MEMBER)):
                    known = {name: result for name, result in results.items() if result}
                    self._cases.append(_Case(list(filter(None, tests)), known, contains))

    def majority(
        self, move: Move, before: Sequence[Fact], after: Sequence[Fact]
    ) -> tuple[Id, ...] | None:
        """Return the majority, or None.

        Args:
            before: The states that it read.
            after: Its new state.
        """
        received = [message_fact(self._encoding, move.envelope)] if move.envelope else []
        payload = [value for _, row in self._valuation(received) for value in row[2:]]
        constants = [move.process, move.peer, *payload, *self._encoding.processes.fixed]
        old = self._valuation([*before, *received]) | dict(zip(self._names, constants, strict=True))
        new = {name: value for (name, _), value in self._valuation(after).items()}
        for tests, results, contains in self._cases:
            # A comparison with None means that an earlier condition is false.
            with suppress(TypeError):
                is_taken = all(test(old) for test in tests)
                if is_taken and all(
                    new.get(name) == result(old) for name, result in results.items()
                ):
                    name = _MEMBER.decl().name()
                    members = tuple(id for id in self._group if contains(old | {name: id}))
                    if 2 * len(members) > len(self._group):
                        return members
        return None

    def _valuation(self, facts: Sequence[Fact]) -> Valuation:
        symbols = self._encoding.vocabulary.symbols
        return {
            (name, tuple(map(_code, symbols[name].arguments, row))): _code(
                symbols[name].result, value
            )
            for name, row, value in facts
        }

    def _compile(self, formula: Expr) -> Evaluator | None:
        """Compile a formula. Returns None if it has a quantifier, arithmetic or an arbitrary value."""
        if not z3.is_app(formula):
            return None
        name = formula.decl().name()
        kind = formula.decl().kind()
        if kind == z3.Z3_OP_DT_CONSTRUCTOR:
            return lambda _: name
        if name in self._names or any(map(formula.eq, (_MEMBER, logic.NO_NODE, logic.NO_NUMBER))):
            return lambda valuation: valuation.get(name)
        parts = list(filter(None, map(self._compile, formula.children())))
        if len(parts) < formula.num_args():
            return None
        if name == logic.rank.name():
            return parts[0]
        if kind in _OPERATORS:
            return lambda valuation: _OPERATORS[kind](*(part(valuation) for part in parts))
        if name in self._encoding.vocabulary.symbols:
            return lambda valuation: valuation.get(
                (name, tuple(p(valuation) for p in parts)), False
            )
        return None


def _code(shape: ValueShape | None, value: Any) -> Any:
    """Return a value as compiled formulas have it: a choice is the name of its constant."""
    return str(shape.element(value)) if shape and shape.values else value
