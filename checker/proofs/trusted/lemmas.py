"""Lemmas as data: their syntax, and their meaning as formulas.

    lemma   = "forall" binder {"," binder} ":" [literal {"and" literal} "->"] literal
    binder  = NAME "in" (KIND | "numbers")
    literal = ["not"] NAME "(" term {"," term} ")" | ["not"] field
            | term ("==" | "!=" | "<" | ">=") term | term ["not"] "in" field
    term    = field | NAME | INTEGER | STRING
    field   = NAME "." NAME

A NAME that no binder introduces is a constant: None, True, False or a member of an enum.
"""

import json
import re
from enum import Enum
from typing import Any, NamedTuple, NoReturn

import z3

from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.encoding import Encoding
from splitbrain.proofs.trusted.logic import NO_NUMBER, NUMBER, Expr
from splitbrain.proofs.trusted.vocabulary import PROCESS, TRUTH, Symbol, ValueShape

NUMBERS = "numbers"
_MAX_LENGTH = 1000
_MAX_VARIABLES = 8
_TOKEN = re.compile(r'\s*([^\W\d]\w*(?:\.\w+)*|-?[0-9]{1,18}|"(?:[^"\\]|\\.)*"|->|[=!>]=|[<(),:])')
_NEGATED = {"!=": "==", ">=": "<"}


class LemmaError(ValueError):
    """A lemma is malformed, or does not fit the model."""


class Atom(NamedTuple):
    """A relation applied to terms. The relations "==", "<", "in" and "is" are built in.

    A term is its text: `x`, `x.term` or `LEADER`. "is" says that a boolean field is True.
    """

    relation: str
    terms: tuple[str, ...]

    def text(self, holds: bool) -> str:
        """Return the atom or its negation, in the syntax of lemmas."""
        negation = "" if holds else "not "
        if self.relation in _NEGATED.values():
            negated = next(key for key, value in _NEGATED.items() if value == self.relation)
            return f" {self.relation if holds else negated} ".join(self.terms)
        if self.relation == "in":
            return f" {negation}in ".join(self.terms)
        if self.relation == "is":
            return negation + self.terms[0]
        return f"{negation}{self.relation}({', '.join(self.terms)})"


#: An atom, and whether it holds.
Literal = tuple[Atom, bool]


class Lemma(NamedTuple):
    """The statement that the `excluded` literals never hold together, for any `variables`.

    variables: the name and domain of each variable. A domain is a kind of process, or NUMBERS.
    """

    variables: tuple[tuple[str, str], ...]
    excluded: tuple[Literal, ...]

    def __str__(self) -> str:
        *premises, (atom, holds) = self.excluded
        binders = ", ".join(f"{name} in {domain}" for name, domain in self.variables)
        condition = " and ".join(each.text(sign) for each, sign in premises)
        return f"forall {binders}: {condition}{' -> ' if premises else ''}{atom.text(not holds)}"


def label(value: Any) -> str:
    """Return the text of a constant."""
    if isinstance(value, Enum):
        return value.name
    return json.dumps(value) if isinstance(value, str) else repr(value)


def parse(text: str) -> Lemma:
    """Parse a lemma. Raises LemmaError."""
    if len(text) > _MAX_LENGTH:
        raise LemmaError(f"a lemma has at most {_MAX_LENGTH} characters")
    return _Parser(text).lemma()


class _Parser:
    def __init__(self, text: str) -> None:
        self._tokens: list[str] = []
        position = 0
        text = text.rstrip()
        while position < len(text):
            match = _TOKEN.match(text, position)
            if match is None:
                raise LemmaError(f"unexpected {text[position:].lstrip()[0]!r}")
            self._tokens.append(match[1])
            position = match.end()

    def lemma(self) -> Lemma:
        self._expect("forall")
        variables = [self._binder()]
        while self._accept(","):
            variables.append(self._binder())
        self._expect(":")
        literals = [self._literal()]
        while self._accept("and"):
            literals.append(self._literal())
        if self._accept("->"):
            literals.append(self._literal())
        elif len(literals) > 1:
            self._fail("`->`")
        if self._tokens:
            self._fail("the end")
        atom, holds = literals.pop()
        return Lemma(tuple(variables), (*literals, (atom, not holds)))

    def _binder(self) -> tuple[str, str]:
        name = self._term()
        self._expect("in")
        return name, self._term()

    def _literal(self) -> Literal:
        is_negated = self._accept("not")
        first = self._term()
        if self._accept("("):
            terms = [self._term()]
            while self._accept(","):
                terms.append(self._term())
            self._expect(")")
            return Atom(first, tuple(terms)), not is_negated
        if not is_negated:
            for operator in ("==", "!=", "<", ">=", "in", "not"):
                if self._accept(operator):
                    if operator == "not":
                        self._expect("in")
                    positive = {**_NEGATED, "not": "in"}.get(operator, operator)
                    return Atom(positive, (first, self._term())), positive == operator
        return Atom("is", (first,)), not is_negated

    def _term(self) -> str:
        if not self._tokens or not re.match(r'-?[\w"]', self._tokens[0]):
            self._fail("a name or constant")
        return self._tokens.pop(0)

    def _accept(self, token: str) -> bool:
        return self._tokens[:1] == [token] and bool(self._tokens.pop(0))

    def _expect(self, token: str) -> None:
        if not self._accept(token):
            self._fail(f"`{token}`")

    def _fail(self, expected: str) -> NoReturn:
        found = repr(self._tokens[0]) if self._tokens else "the end"
        raise LemmaError(f"expected {expected}, but found {found}")


def field_symbols(encoding: Encoding, kind: str) -> dict[str, Symbol]:
    """Return the fields of a kind of process, by the names that lemmas use."""
    vocabulary = encoding.vocabulary
    cls = vocabulary.roles[kind]
    on_disk = {f"disk.{name}": symbol for name, symbol in vocabulary.disk[cls].items()}
    return {"process.up": vocabulary.up, **vocabulary.memory[cls], **on_disk}


def formula_of(lemma: Lemma, encoding: Encoding) -> Expr:
    """Return a lemma as a closed formula over the state. Raises LemmaError."""
    return _Compiler(lemma, encoding).formula()


class _Compiler:
    def __init__(self, lemma: Lemma, encoding: Encoding) -> None:
        self._lemma = lemma
        self._encoding = encoding
        self._domains = dict(lemma.variables)
        if not 0 < len(self._domains) == len(lemma.variables) <= _MAX_VARIABLES:
            raise LemmaError(f"a lemma has 1 to {_MAX_VARIABLES} variables with different names")
        self._variables: dict[str, tuple[Expr, ValueShape]] = {}
        for at, (name, domain) in enumerate(lemma.variables):
            if not name.isidentifier() or domain not in (*encoding.processes.kinds, NUMBERS):
                raise LemmaError(f"`{name} in {domain}` names no kind of process")
            shape = ValueShape(int) if domain == NUMBERS else PROCESS
            self._variables[name] = logic.constant(f"v{at}", shape.sort), shape

    def formula(self) -> Expr:
        parts = [
            variable != NO_NUMBER
            if self._domains[name] == NUMBERS
            else self._encoding.processes.has_kind(variable, self._domains[name])
            for name, (variable, _) in self._variables.items()
        ]
        for atom, holds in self._lemma.excluded:
            parts.append(self._atom(atom) if holds else z3.Not(self._atom(atom)))
        return z3.ForAll([each for each, _ in self._variables.values()], z3.Not(z3.And(parts)))

    def _atom(self, atom: Atom) -> Expr:
        relation, terms = atom
        if relation == "is" and len(terms) == 1:
            return self._term(terms[0], TRUTH)
        if relation == "in" and len(terms) == 2:
            symbol, owner = self._field(terms[1])
            if symbol.result is None:
                return symbol(owner, self._term(terms[0], symbol.arguments[1]))
            raise LemmaError(f"{terms[1]} is not a set")
        if relation in ("==", "<"):
            shapes = [shape for term in terms if (shape := self._shape(term))] or [ValueShape(int)]
            left, right = (self._term(term, shapes[0]) for term in terms)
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
            return logic.owns(self._term(terms[0], PROCESS), self._term(terms[1], ValueShape(int)))
        named = self._encoding.vocabulary.symbols.get(relation)
        if named is None or named.result is not None or len(terms) != len(named.arguments):
            raise LemmaError(f"the model has no relation {relation} with {len(terms)} arguments")
        return named(*map(self._term, terms, named.arguments))

    def _shape(self, term: str) -> ValueShape | None:
        """Return the shape of a variable or field, or None for a constant."""
        if term in self._variables:
            return self._variables[term][1]
        return self._field(term)[0].result if term.partition(".")[0] in self._variables else None

    def _field(self, term: str) -> tuple[Symbol, Expr]:
        owner, _, name = term.partition(".")
        kind = self._domains.get(owner, NUMBERS)
        fields = {} if kind == NUMBERS else field_symbols(self._encoding, kind)
        if name not in fields:
            raise LemmaError(f"{term} is not a tracked field of a process")
        return fields[name], self._variables[owner][0]

    def _term(self, term: str, expected: ValueShape) -> Expr:
        shape = self._shape(term)
        if shape is None:
            return self._constant(term, expected)
        if shape.sort != expected.sort or shape.values != expected.values:
            raise LemmaError(f"{term} has the wrong type")
        if term in self._variables:
            return self._variables[term][0]
        symbol, owner = self._field(term)
        return symbol(owner)

    def _constant(self, term: str, shape: ValueShape) -> Expr:
        constants = {label(value): shape.element(value) for value in shape.values}
        if shape.cls is bool:
            constants = {"True": logic.TRUE, "False": logic.FALSE}
        elif not shape.values:
            constants = {"None": logic.none_of(shape.sort)}
        if shape.sort == NUMBER:
            constants |= {str(value): each for value, each in self._encoding.numbers.items()}
        if term not in constants:
            raise LemmaError(f"{term} is not a variable, or one of {', '.join(constants)}")
        return constants[term]
