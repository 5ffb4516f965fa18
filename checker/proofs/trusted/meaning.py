"""The meaning of lemmas, and of the atoms of written proofs, as formulas over the state."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

import z3

from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.encoding import Encoding
from splitbrain.proofs.trusted.lemmas import NUMBERS, Lemma, LemmaError, label
from splitbrain.proofs.trusted.logic import NO_NUMBER, NUMBER, Expr
from splitbrain.proofs.trusted.shapes import INTEGER, PROCESS, TRUTH, ValueShape
from splitbrain.proofs.trusted.vocabulary import Symbol
from splitbrain.spec.values import Id
from splitbrain.traces.wording.scope import amount

_MAX_VARIABLES = 8
#: The text of a term, or of the items of a tuple.
TermText = str | tuple[str, ...]


class Variable(NamedTuple):
    """The term that a name stands for. `shape` is None for a majority."""

    expr: Expr
    shape: ValueShape | None
    domain: str


def field_symbols(encoding: Encoding, kind: str) -> dict[str, Symbol]:
    """Return the fields of a kind of process, by the names that lemmas use."""
    vocabulary = encoding.vocabulary
    cls = vocabulary.roles[kind]
    on_disk = {f"disk.{name}": symbol for name, symbol in vocabulary.disk[cls].items()}
    return {"process.up": vocabulary.up, **vocabulary.memory[cls], **on_disk}


def formula_of(lemma: Lemma, encoding: Encoding) -> Expr:
    """Return a lemma as a closed formula over the state. Raises LemmaError."""
    if not 0 < len(dict(lemma.variables)) == len(lemma.variables) <= _MAX_VARIABLES:
        raise LemmaError(f"a lemma has 1 to {_MAX_VARIABLES} variables with different names")
    variables = {}
    parts = []
    for at, (name, domain) in enumerate(lemma.variables):
        if not name.isidentifier() or domain not in (*encoding.processes.kinds, NUMBERS):
            raise LemmaError(f"`{name} in {domain}` names no kind of process")
        shape = INTEGER if domain == NUMBERS else PROCESS
        expr = logic.constant(f"v{at}", shape.sort)
        variables[name] = Variable(expr, shape, domain)
        is_number = domain == NUMBERS
        parts.append(expr != NO_NUMBER if is_number else encoding.processes.has_kind(expr, domain))
    atoms = Atoms(encoding, variables)
    for atom, holds in lemma.excluded:
        formula = atoms.formula(atom.relation, atom.terms)
        parts.append(formula if holds else z3.Not(formula))
    return z3.ForAll([each.expr for each in variables.values()], z3.Not(z3.And(parts)))


class Atoms:
    """Translates atoms and terms over some variables. Its methods raise LemmaError."""

    def __init__(self, encoding: Encoding, variables: Mapping[str, Variable]) -> None:
        self._encoding = encoding
        self._variables = variables

    def formula(self, relation: str, terms: Sequence[TermText]) -> Expr:
        """Return the formula of an atom."""
        if relation == "is" and len(terms) == 1:
            return self.term(terms[0], TRUTH)
        if relation == "in" and len(terms) == 2:
            return self._membership(*terms)
        if relation in ("==", "<"):
            shapes = [shape for term in terms if (shape := self._shape(term))] or [INTEGER]
            left, right = (self.term(term, shapes[0]) for term in terms)
            if relation == "==":
                return left == right
            if left.sort() != NUMBER:
                raise LemmaError(f"{terms[0]} is not a number")
            is_less = logic.rank(left) < logic.rank(right)
            if not any(shape.optional for shape in shapes):
                return is_less
            # None is less than every number.
            return z3.And(right != NO_NUMBER, z3.Or(left == NO_NUMBER, is_less))
        if relation == "owns" and len(terms) == 2:
            return logic.owns(self.term(terms[0], PROCESS), self.term(terms[1], INTEGER))
        named = self._encoding.vocabulary.symbols.get(relation)
        if named is None or named.result is not None or len(terms) != len(named.arguments):
            arguments = amount(len(terms), "arguments")
            raise LemmaError(f"the model has no relation {relation} with {arguments}")
        return named(*map(self.term, terms, named.arguments))

    def term(self, term: TermText, expected: ValueShape) -> Expr:
        """Return a term that must have a shape."""
        if not isinstance(term, str):
            if len(term) != len(expected.parts):
                raise LemmaError(f"({', '.join(term)}) has the wrong type")
            return logic.tuple_of([*map(self.term, term, expected.parts)])
        shape = self._shape(term)
        if shape is None:
            return self._constant(term, expected)
        if shape.sort != expected.sort or shape.values != expected.values:
            raise LemmaError(f"{term} has the wrong type")
        if term in self._variables:
            return self._variables[term].expr
        symbol, owner = self._field(term)
        return symbol(owner)

    def majority(self, term: TermText) -> Expr:
        """Return a variable for a majority."""
        if not isinstance(term, str) or term not in self._variables or self._variables[term].shape:
            raise LemmaError(f"{term} is not a set")
        return self._variables[term].expr

    def _membership(self, element: TermText, container: TermText) -> Expr:
        if not isinstance(container, str) or container in self._variables:
            return logic.member(self.term(element, PROCESS), self.majority(container))
        for history in self._encoding.histories:
            if history.fold.name == container:
                return history.symbol(self.term(element, history.symbol.arguments[0]))
        symbol, owner = self._field(container)
        if symbol.result is not None:
            raise LemmaError(f"{container} is not a set")
        return symbol(owner, self.term(element, symbol.arguments[1]))

    def _shape(self, term: TermText) -> ValueShape | None:
        """Return the shape of a variable or field, or None for anything else."""
        if not isinstance(term, str):
            return None
        if term in self._variables:
            return self._variables[term].shape
        return self._field(term)[0].result if term.partition(".")[0] in self._variables else None

    def _field(self, term: str) -> tuple[Symbol, Expr]:
        owner, _, name = term.partition(".")
        variable = self._variables.get(owner)
        if variable and variable.shape is PROCESS:
            fields = field_symbols(self._encoding, variable.domain)
            if name in fields:
                return fields[name], variable.expr
        raise LemmaError(f"{term} is not a tracked field of a process")

    def _constant(self, term: str, shape: ValueShape) -> Expr:
        constants = {label(value): shape.element(value) for value in shape.values}
        if shape.cls is bool:
            constants = {"True": logic.TRUE, "False": logic.FALSE}
        elif not shape.values:
            constants = {"None": logic.none_of(shape.sort)}
        if shape.sort == NUMBER:
            constants |= {str(value): each for value, each in self._encoding.numbers.items()}
        if shape.cls is Id:
            processes = self._encoding.processes
            constants |= {str(id): processes.term(id) for id in processes.named}
        if term not in constants:
            raise LemmaError(f"{term} is not a variable, or one of {', '.join(constants)}")
        return constants[term]
