"""Enumerates the atoms from which lemmas are built."""

from collections.abc import Iterator
from itertools import combinations, combinations_with_replacement, product
from typing import NamedTuple

from splitbrain.proofs.inference.tables import Formula, Template
from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.encoding import Encoding
from splitbrain.proofs.trusted.lemmas import NUMBERS, Atom, label
from splitbrain.proofs.trusted.meaning import field_symbols
from splitbrain.proofs.trusted.shapes import PROCESS, ValueShape
from splitbrain.spec.epochs import Epoch
from splitbrain.spec.values import Id

#: The names of a lemma's variables for processes.
_PROCESSES = "xyz"
#: The names of a lemma's variables for numbers.
_NUMBERS = "tu"
#: The most variables of both sorts in one lemma.
_VARIABLES = 4


class Candidate(NamedTuple):
    """An atom, the formula that evaluates it, and the names of its symbols."""

    atom: Atom
    formula: Formula
    symbols: frozenset[str]


class _Term(NamedTuple):
    text: str
    formula: Formula


_NONE = _Term("None", Formula("constant", (0,)))
_ZERO = _Term("0", Formula("zero"))


def templates(encoding: Encoding) -> list[Template]:
    """Return the possible lists of variables, shortest first."""
    processes = encoding.processes
    found = []
    for count, numbers in product(range(len(_PROCESSES) + 1), range(len(_NUMBERS) + 1)):
        for kinds in combinations_with_replacement(processes.kinds, count):
            fixed = [id.kind for id in processes.fixed]
            exists = all(kinds.count(kind) <= fixed.count(kind) for kind in fixed)
            if exists and 0 < count + numbers <= _VARIABLES and count:
                found.append((*kinds, *[NUMBERS] * numbers))
    return sorted(found, key=len)


def variables_of(template: Template) -> tuple[tuple[str, str], ...]:
    """Return the name and domain of each variable."""
    processes = iter(_PROCESSES)
    numbers = iter(_NUMBERS)
    return tuple((next(numbers if each == NUMBERS else processes), each) for each in template)


def candidates(encoding: Encoding, template: Template) -> list[Candidate]:
    """Return the atoms over these variables."""
    return list({each.atom: each for each in _Atoms(encoding, template).all()}.values())


class _Atoms:
    def __init__(self, encoding: Encoding, template: Template) -> None:
        self._encoding = encoding
        variables = [
            (_Term(name, Formula("variable", (at,))), domain)
            for at, (name, domain) in enumerate(variables_of(template))
        ]
        self._kinds = {term: domain for term, domain in variables if domain != NUMBERS}
        self._fields = [
            (_Term(f"{owner.text}.{name}", Formula(symbol.name, (owner.formula,))), symbol)
            for owner, kind in self._kinds.items()
            for name, symbol in field_symbols(encoding, kind).items()
        ]
        self._numbers = [term for term, domain in variables if domain == NUMBERS] + [
            term for term, s in self._fields if s.result and s.result.sort == logic.NUMBER
        ]

    def all(self) -> Iterator[Candidate]:
        for first, second in combinations(self._kinds, 2):
            if self._kinds[first] == self._kinds[second]:
                yield _apply("==", first, second)
        for a, b in combinations([*self._numbers, _ZERO], 2):
            yield from (_apply("==", a, b), _apply("<", a, b), _apply("<", b, a))
        yield from self._about_fields()
        yield from self._about_relations()

    def _about_fields(self) -> Iterator[Candidate]:
        for field, symbol in self._fields:
            if symbol.result is None:
                for element in self._terms(symbol.arguments[1]):
                    formula = Formula(symbol.name, (*field.formula.operands, element.formula))
                    yield Candidate(
                        Atom("in", (element.text, field.text)), formula, _symbols(formula)
                    )
            elif symbol.result.cls is bool:
                yield Candidate(Atom("is", (field.text,)), field.formula, _symbols(field.formula))
            elif symbol.result.sort != logic.NUMBER:
                yield from (_apply("==", field, value) for value in self._terms(symbol.result))
            elif symbol.result.optional:
                yield _apply("==", field, _NONE)

    def _about_relations(self) -> Iterator[Candidate]:
        vocabulary = self._encoding.vocabulary
        tallies = [s for tally in self._encoding.tallies.values() for s in (tally.won, tally.by)]
        relations = {s.name: s.arguments for s in (*vocabulary.sent.values(), *tallies)}
        if any(s.result and s.result.cls is Epoch for s in vocabulary.symbols.values()):
            relations["owns"] = PROCESS, ValueShape(int)
        for name, shapes in relations.items():
            for terms in product(*map(self._terms, shapes)):
                numbers = [term for term in terms if term in self._numbers]
                if len(set(numbers)) == len(numbers):
                    yield _apply(name, *terms)

    def _terms(self, shape: ValueShape) -> list[_Term]:
        """Return the terms that can be an argument of this shape."""
        if shape.values or shape.cls is bool:
            values = enumerate(shape.values or (False, True))
            return [_Term(label(value), Formula("constant", (at,))) for at, value in values]
        candidates = list(self._kinds if shape.cls is Id else self._numbers)
        if shape.optional:
            candidates.append(_NONE)
        return candidates


def _apply(relation: str, *terms: _Term) -> Candidate:
    formula = Formula(relation, tuple(term.formula for term in terms))
    return Candidate(Atom(relation, tuple(term.text for term in terms)), formula, _symbols(formula))


def _symbols(formula: Formula) -> frozenset[str]:
    if formula.head in ("variable", "constant", "zero"):
        return frozenset()
    return frozenset({formula.head} - {"==", "<"}).union(*map(_symbols, formula.operands))
