"""Expands quantifiers over a few elements, which lets the solver find small models quickly."""

import re
from itertools import pairwise

import z3

from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.encoding import Encoding
from splitbrain.proofs.trusted.logic import NODE, NUMBER, Expr, Sort


class Universe:
    """A fixed number of processes and of numbers."""

    def __init__(self, encoding: Encoding, members: int, numbers: int) -> None:
        sizes = {NODE: members + len(encoding.processes.fixed), NUMBER: numbers}
        self._elements = {
            sort: [
                logic.none_of(sort),
                *(logic.constant(f"element{at}", sort) for at in range(size)),
            ]
            for sort, size in sizes.items()
        }
        #: Expansions by the id of the formula, which is kept so that its id stays in use.
        self._expanded: dict[int, tuple[Expr, Expr]] = {}
        facts = [z3.Distinct(*elements) for elements in self._elements.values()]
        facts += [logic.rank(a) < logic.rank(b) for a, b in pairwise(self._elements[NUMBER][1:])]
        for symbol in encoding.vocabulary.symbols.values():
            if symbol.result and symbol.result.sort in self._elements:
                facts += [self._is_element(symbol(process)) for process in self._elements[NODE]]
        self._facts = z3.And(facts)

    def restrict(self, formulas: list[Expr]) -> Expr:
        """Return a formula without quantifiers that says that formulas hold in this universe."""
        for formula in formulas:
            if formula.get_id() not in self._expanded:
                names = re.findall(r"([\w-]+)!(Node|Number)\b", formula.sexpr())
                constants = [
                    logic.constant(n, NODE if s == "Node" else NUMBER)
                    for n, s in dict.fromkeys(names)
                ]
                expanded = z3.And(self._expand(formula), *map(self._is_element, constants))
                self._expanded[formula.get_id()] = formula, expanded
        return z3.And(self._facts, *(self._expanded[formula.get_id()][1] for formula in formulas))

    def _expand(self, formula: Expr, depth: int = 0) -> Expr:
        if not logic.has_quantifier(formula):
            return formula
        if not z3.is_quantifier(formula):
            return formula.update(*(self._expand(child, depth) for child in formula.children()))
        variables, body = logic.open_quantifier(formula, f"ground{depth}")
        body = self._expand(body, depth + 1)
        join = z3.And if formula.is_forall() else z3.Or
        for variable in variables:
            values = self._values(variable.sort())
            body = join([logic.substitute(body, [(variable, value)]) for value in values])
        return body

    def _values(self, sort: Sort) -> list[Expr]:
        return self._elements[sort] if sort in self._elements else logic.elements_of(sort)

    def _is_element(self, term: Expr) -> Expr:
        return z3.Or([term == element for element in self._elements[term.sort()]])
