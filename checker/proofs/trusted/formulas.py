"""The syntax of written proofs, whose lemmas are formulas of first-order logic.

    definition  = NAME "(" binders ")" ":" formula
    formula     = disjunction ["->" formula]
    disjunction = conjunction {"or" conjunction}
    conjunction = operand {"and" operand}
    operand     = ("forall" | "exists") binders ":" formula | "not" operand | "(" formula ")" | atom
    binders     = NAME "in" DOMAIN {"," NAME "in" DOMAIN}
    atom        = NAME "(" term {"," term} ")" | field | term ["not"] "in" term
                | term ("==" | "!=" | "<" | "<=" | ">" | ">=") term
    term        = simple | simple "%" simple | "(" simple "," simple {"," simple} ")"

A simple term is one of `lemmas.py`.
"""

from collections.abc import Callable
from typing import NamedTuple

from splitbrain.proofs.trusted.lemmas import Tokens

#: Each comparison as `==` or `<`, whether its sides are swapped, and whether it is negated.
_COMPARISONS = {
    "==": ("==", False, False),
    "!=": ("==", False, True),
    "<": ("<", False, False),
    ">=": ("<", False, True),
    ">": ("<", True, False),
    "<=": ("<", True, True),
}
#: The name and domain of each variable.
Binders = tuple[tuple[str, str], ...]


class Remainder(NamedTuple):
    """The term `dividend % divisor`."""

    dividend: str
    divisor: str


#: A simple term is its text.
type WrittenTerm = str | list[str] | Remainder


class Application(NamedTuple):
    """A relation or definition applied to terms. The built-in relations are those of `Atom`."""

    name: str
    terms: tuple[WrittenTerm, ...]


class Connective(NamedTuple):
    """One of "not", "and", "or" and "->", with its operands."""

    word: str
    operands: tuple[Formula, ...]


class Quantifier(NamedTuple):
    """A formula that begins with "forall" or "exists"."""

    word: str
    binders: Binders
    body: Formula


type Formula = Application | Connective | Quantifier


class Definition(NamedTuple):
    """An abbreviation, which later definitions and the lemmas can apply."""

    text: str
    name: str
    parameters: Binders
    body: Formula


class WrittenLemma(NamedTuple):
    """A lemma, with the names of those that are assumed before each step in its proof."""

    name: str
    text: str
    formula: Formula
    uses: tuple[str, ...]

    def __str__(self) -> str:
        return f"{self.name}: {self.text}"


class WrittenProof(NamedTuple):
    """Lemmas that are inductive together. Those in `conclusion_uses` imply the property."""

    definitions: tuple[Definition, ...]
    lemmas: tuple[WrittenLemma, ...]
    conclusion_uses: tuple[str, ...]


def parse_formula(text: str) -> Formula:
    """Parse a formula. Raises LemmaError."""
    tokens = Tokens(text)
    formula = _formula(tokens)
    tokens.expect_end()
    return formula


def parse_definition(text: str) -> Definition:
    """Parse a definition. Raises LemmaError."""
    tokens = Tokens(text)
    name = tokens.term()
    tokens.expect("(")
    parameters = tokens.binders()
    tokens.expect(")")
    tokens.expect(":")
    body = _formula(tokens)
    tokens.expect_end()
    return Definition(text, name, parameters, body)


def _formula(tokens: Tokens) -> Formula:
    premise = _joined(tokens, "or", lambda: _joined(tokens, "and", lambda: _operand(tokens)))
    return Connective("->", (premise, _formula(tokens))) if tokens.accept("->") else premise


def _joined(tokens: Tokens, word: str, parse_operand: Callable[[], Formula]) -> Formula:
    operands = [parse_operand()]
    while tokens.accept(word):
        operands.append(parse_operand())
    return Connective(word, tuple(operands)) if len(operands) > 1 else operands[0]


def _operand(tokens: Tokens) -> Formula:
    for word in ("forall", "exists"):
        if tokens.accept(word):
            binders = tokens.binders()
            tokens.expect(":")
            return Quantifier(word, binders, _formula(tokens))
    if tokens.accept("not"):
        return _negated(_operand(tokens))
    # A comma after the first name shows that the parenthesis opens a tuple.
    if tokens.peek(2) != "," and tokens.accept("("):
        formula = _formula(tokens)
        tokens.expect(")")
        return formula
    return _atom(tokens)


def _atom(tokens: Tokens) -> Formula:
    first = _term(tokens)
    if isinstance(first, str) and tokens.accept("("):
        terms = [_term(tokens)]
        while tokens.accept(","):
            terms.append(_term(tokens))
        tokens.expect(")")
        return Application(first, tuple(terms))
    for operator, (relation, is_swapped, is_negated) in _COMPARISONS.items():
        if tokens.accept(operator):
            second = _term(tokens)
            atom = Application(relation, (second, first) if is_swapped else (first, second))
            return _negated(atom) if is_negated else atom
    if tokens.accept("not"):
        tokens.expect("in")
        return _negated(Application("in", (first, _term(tokens))))
    if tokens.accept("in"):
        return Application("in", (first, _term(tokens)))
    return Application("is", (first,))


def _term(tokens: Tokens) -> WrittenTerm:
    if tokens.accept("("):
        items = tokens.terms()
        tokens.expect(")")
        return list(items)
    simple = tokens.term()
    return Remainder(simple, tokens.term()) if tokens.accept("%") else simple


def _negated(formula: Formula) -> Formula:
    return Connective("not", (formula,))
