"""Concrete interpretations of the encoding's symbols, from real states or from the solver."""

from collections.abc import Iterable
from itertools import product
from typing import Any

import attrs
import z3

from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.encoding import Encoding
from splitbrain.proofs.trusted.logic import NODE, NUMBER, Expr
from splitbrain.proofs.trusted.shapes import ValueShape
from splitbrain.proofs.trusted.steps import SymbolicTransition
from splitbrain.proofs.trusted.vocabulary import Symbol
from splitbrain.semantics.storage import Unflushed, memory
from splitbrain.spec.epochs import Epoch
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.values import Id

#: The name of a symbol, its arguments and its value. A relation has only facts with the value True.
Fact = tuple[str, tuple[Any, ...], Any]


@attrs.frozen
class Structure:
    """A global state. It interprets the symbols in `known`, or all if that is None."""

    processes: tuple[Id, ...]
    facts: tuple[Fact, ...]
    known: frozenset[str] | None = None
    #: Numbers that exist although no fact mentions them.
    numbers: tuple[Any, ...] = ()


def epoch_parts(epoch: Epoch) -> tuple[int, Id | None]:
    """Return the round and the owner of an epoch."""
    round_, owner, _ = attrs.astuple(epoch, recurse=False)
    return round_, owner


def local_facts(encoding: Encoding, local: Any, up: bool) -> list[Fact]:
    """Return the facts about one process of a real state."""
    vocabulary = encoding.vocabulary
    state = memory(local)
    disk = local.disk if isinstance(local, Unflushed) else state
    facts: list[Fact] = [(vocabulary.up.name, (state.id,), up)]
    for copy, symbols in ((state, vocabulary.memory), (disk, vocabulary.disk)):
        for name, symbol in symbols[type(state)].items():
            value = getattr(copy, name)
            if symbol.result is None:
                facts += [(symbol.name, (state.id, each), True) for each in sorted(value, key=repr)]
            else:
                facts.append((symbol.name, (state.id,), value))
    return facts


def message_fact(encoding: Encoding, envelope: Envelope) -> Fact:
    """Return the fact that a real message was sent."""
    message = envelope.message
    vocabulary = encoding.vocabulary
    payload = [getattr(message, name) for name in vocabulary.payload[type(message)]]
    return vocabulary.sent[type(message)].name, (envelope.src, envelope.dst, *payload), True


class SolverState:
    """A model of the solver, with an id for each process and an integer for each number."""

    def __init__(self, encoding: Encoding, model: z3.ModelRef) -> None:
        self._encoding = encoding
        self._model = model
        nodes = self._universe(NODE)
        numbers = self._universe(NUMBER)
        processes = encoding.processes
        fixed = {self._evaluate(processes.term(id)).get_id(): id for id in processes.fixed}
        members = [each for each in nodes if each.get_id() not in fixed]
        ids = fixed | {e.get_id(): Id(processes.group, at) for at, e in enumerate(members, 1)}
        #: The elements of each sort with their values, without None.
        self._nodes = [(each, ids[each.get_id()]) for each in nodes]
        self._numbers = [(each, self._evaluate(logic.rank(each)).as_long()) for each in numbers]
        self._values = {each.get_id(): value for each, value in self._nodes + self._numbers}

    def value(self, shape: ValueShape, term: Expr) -> Any:
        """Return the value of a term."""
        element = self._evaluate(term)
        if shape.values:
            return next(value for each, value in self._elements(shape) if each.eq(element))
        return self.holds(element) if shape.cls is bool else self._values.get(element.get_id())

    def holds(self, formula: Expr) -> bool:
        """Whether a formula is true. The solver leaves quantifiers to its caller."""
        formula = self._evaluate(formula)
        if z3.is_quantifier(formula):
            sorts = [formula.var_sort(at) for at in reversed(range(formula.num_vars()))]
            instances = product(*map(self._all_elements, sorts))
            results = (self.holds(z3.substitute_vars(formula.body(), *each)) for each in instances)
            return all(results) if formula.is_forall() else any(results)
        if formula.num_args() == 0:
            return bool(z3.is_true(formula))
        children = [
            logic.boolean(self.holds(child)) if z3.is_bool(child) else child
            for child in formula.children()
        ]
        return bool(z3.is_true(self._evaluate(formula.update(*children))))

    def structure(
        self, names: frozenset[str], after: SymbolicTransition | None = None
    ) -> Structure:
        """Return the facts about these symbols, in this state or after a transition."""
        facts: list[Fact] = []
        for symbol in self._encoding.vocabulary.symbols.values():
            if symbol.name in names:
                facts += self._facts(symbol, after)
        if "owns" in names:
            pairs = product(self._nodes, self._numbers)
            facts += [
                ("owns", (i, n), True) for (x, i), (t, n) in pairs if self.holds(logic.owns(x, t))
            ]
        processes = tuple(sorted(id for _, id in self._nodes))
        return Structure(processes, tuple(facts), names, tuple(n for _, n in self._numbers))

    def _facts(self, symbol: Symbol, after: SymbolicTransition | None) -> Iterable[Fact]:
        domains = [self._elements(shape) for shape in symbol.arguments]
        if symbol.kinds:
            domains[0] = [pair for pair in domains[0] if pair[1].kind in symbol.kinds]
        for row in product(*domains):
            terms, values = zip(*row, strict=True)
            term = after.value(symbol, *terms) if after else symbol(*terms)
            if symbol.result is not None:
                yield symbol.name, values, self.value(symbol.result, term)
            elif self.holds(term):
                yield symbol.name, values, True

    def _elements(self, shape: ValueShape) -> list[tuple[Expr, Any]]:
        if shape.values:
            return [(shape.element(value), value) for value in shape.values]
        if shape.cls is bool:
            return [(logic.FALSE, False), (logic.TRUE, True)]
        none = [(logic.none_of(shape.sort), None)] if shape.optional else []
        return [*(self._nodes if shape.cls is Id else self._numbers), *none]

    def _all_elements(self, sort: logic.Sort) -> list[Expr]:
        if sort in (NODE, NUMBER):
            return [logic.none_of(sort), *self._universe(sort)]
        return logic.elements_of(sort)

    def _universe(self, sort: logic.Sort) -> list[Expr]:
        none = self._evaluate(logic.none_of(sort))
        return [each for each in self._model.get_universe(sort) or () if not each.eq(none)]

    def _evaluate(self, term: Expr) -> Expr:
        return self._model.eval(term, model_completion=True)
