"""Lemmas as data: their syntax. `meaning.py` turns them into formulas.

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

NUMBERS = "numbers"
_MAX_LENGTH = 1000
_TOKEN = re.compile(
    r'\s*([^\W\d]\w*(?:\.\w+)*|-?[0-9]{1,18}|"(?:[^"\\]|\\.)*"|->|[=!<>]=|[<>%(),:])'
)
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
    tokens = Tokens(text)
    tokens.expect("forall")
    variables = tokens.binders()
    tokens.expect(":")
    literals = [_literal(tokens)]
    while tokens.accept("and"):
        literals.append(_literal(tokens))
    if len(literals) > 1 or tokens.peek() == "->":
        tokens.expect("->")
        literals.append(_literal(tokens))
    tokens.expect_end()
    atom, holds = literals.pop()
    return Lemma(variables, (*literals, (atom, not holds)))


def _literal(tokens: Tokens) -> Literal:
    is_negated = tokens.accept("not")
    first = tokens.term()
    if tokens.accept("("):
        terms = tokens.terms()
        tokens.expect(")")
        return Atom(first, terms), not is_negated
    if not is_negated:
        for operator in ("==", "!=", "<", ">=", "in", "not"):
            if tokens.accept(operator):
                if operator == "not":
                    tokens.expect("in")
                positive = {**_NEGATED, "not": "in"}.get(operator, operator)
                return Atom(positive, (first, tokens.term())), positive == operator
    return Atom("is", (first,)), not is_negated


class Tokens:
    """The unread part of a lemma. Each method raises LemmaError if the text is not as expected."""

    def __init__(self, text: str) -> None:
        if len(text) > _MAX_LENGTH:
            raise LemmaError(f"a lemma has at most {_MAX_LENGTH} characters")
        self._tokens: list[str] = []
        position = 0
        text = text.rstrip()
        while position < len(text):
            match = _TOKEN.match(text, position)
            if match is None:
                raise LemmaError(f"unexpected {text[position:].lstrip()[0]!r}")
            self._tokens.append(match[1])
            position = match.end()

    def peek(self, ahead: int = 0) -> str:
        """Return a token without reading it, or "" beyond the end."""
        return self._tokens[ahead] if ahead < len(self._tokens) else ""

    def accept(self, token: str) -> bool:
        """Read a token if it comes next."""
        return self.peek() == token and bool(self._tokens.pop(0))

    def expect(self, token: str) -> None:
        """Read a token that must come next."""
        if not self.accept(token):
            self._fail(f"`{token}`")

    def expect_end(self) -> None:
        """Verify that everything was read."""
        if self._tokens:
            self._fail("the end")

    def term(self) -> str:
        """Read a name, field or constant."""
        if not re.match(r'-?[\w"]', self.peek()):
            self._fail("a name or constant")
        return self._tokens.pop(0)

    def terms(self) -> tuple[str, ...]:
        """Read terms that are separated by commas."""
        terms = [self.term()]
        while self.accept(","):
            terms.append(self.term())
        return tuple(terms)

    def binders(self) -> tuple[tuple[str, str], ...]:
        """Read the names and domains of variables."""
        binders: list[tuple[str, str]] = []
        while not binders or self.accept(","):
            name = self.term()
            self.expect("in")
            binders.append((name, self.term()))
        return tuple(binders)

    def _fail(self, expected: str) -> NoReturn:
        found = repr(self._tokens[0]) if self._tokens else "the end"
        raise LemmaError(f"expected {expected}, but found {found}")
