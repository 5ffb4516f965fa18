"""The sorts of the encoding, and operations on formulas.

The intended interpretation is fixed. `Node` is the set of processes plus one element for None.
`Number` is the set of integers plus one element for None, and `rank` gives the integer. Epochs are
numbered in their order, so they are numbers too. `place` numbers the processes in the order of
their ids, and `owns(x, t)` says that the epoch `t` belongs to the process `x`.
`Majority` is the set of all majorities of the group, and `member(x, q)` says that `x` is in `q`.
"""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cache
from itertools import count
from typing import Any

import z3

#: A term or formula of the solver.
type Expr = Any
type Sort = Any

# The argument checks of z3's Python layer take a third of the time. Its C layer checks them again.
z3.z3.Z3_DEBUG = False

NODE = z3.DeclareSort("Node")
NUMBER = z3.DeclareSort("Number")
MAJORITY = z3.DeclareSort("Majority")
BOOL = z3.BoolSort()
NO_NODE = z3.Const("no_node", NODE)
NO_NUMBER = z3.Const("no_number", NUMBER)
TRUE = z3.BoolVal(True)
FALSE = z3.BoolVal(False)
_HAS_QUANTIFIERS = z3.Probe("has-quantifiers")
#: The model's parameter `nodes`.
NODES = z3.Int("nodes")
#: The smallest cluster that a proof covers.
LEAST_NODES = 2

rank = z3.Function("rank", NUMBER, z3.IntSort())
place = z3.Function("place", NODE, z3.IntSort())
owns = z3.Function("owns", NODE, NUMBER, BOOL)
member = z3.Function("member", NODE, MAJORITY, BOOL)


def distinct_ranks() -> Expr:
    """Return the axiom that different numbers have different ranks."""
    t, u = (constant(name, NUMBER) for name in "tu")
    is_same = z3.Or(t == u, t == NO_NUMBER, u == NO_NUMBER)
    return z3.ForAll([t, u], z3.Implies(rank(t) == rank(u), is_same))


def none_of(sort: Sort) -> Expr:
    """Return the element that stands for None in `Node`, `Number` or a sort of tuples."""
    if sort == NODE:
        return NO_NODE
    return NO_NUMBER if sort == NUMBER else sort.constructor(0)()


@cache
def tuple_sort(parts: tuple[Sort, ...]) -> Sort:
    """Return the sort that has the tuples of these sorts, and an element for None."""
    name = "_".join(["Tuple", *(sort.name() for sort in parts)])
    datatype = z3.Datatype(name)
    datatype.declare(f"no_{name}")
    datatype.declare(f"make_{name}", *((f"part{at}_{name}", s) for at, s in enumerate(parts)))
    return datatype.create()


def part_of(term: Expr, index: int) -> Expr:
    """Return an item of a tuple."""
    return term.sort().accessor(1, index)(term)


def tuple_of(parts: Sequence[Expr]) -> Expr:
    """Return the tuple of some terms. If they are the items of a tuple, that must not be None."""
    sort = tuple_sort(tuple(part.sort() for part in parts))
    # The solver finds proofs much more easily about a tuple than about its copy.
    whole = parts[0].arg(0) if parts[0].decl().eq(sort.accessor(1, 0)) else None
    if whole is not None and all(part.eq(part_of(whole, at)) for at, part in enumerate(parts)):
        return whole
    return sort.constructor(1)(*parts)


@cache
def finite_sort(size: int) -> tuple[Sort, list[Expr]]:
    """Return a sort with exactly this many elements, and the elements."""
    sort, elements = z3.EnumSort(f"Finite{size}", [f"value{at}of{size}" for at in range(size)])
    return sort, elements


def elements_of(sort: Sort) -> list[Expr]:
    """Return the elements of a finite sort, or of the booleans."""
    return [FALSE, TRUE] if sort == BOOL else finite_sort(sort.num_constructors())[1]


def constant(name: str, sort: Sort) -> Expr:
    """Return a constant whose name cannot be that of a state symbol or of another sort."""
    return z3.Const(f"{name}!{sort.name()}", sort)


def boolean(value: bool) -> Expr:
    """Return the formula for a truth value."""
    return TRUE if value else FALSE


def conjunction(parts: Iterable[Expr]) -> Expr:
    """Return the conjunction, without constant parts."""
    return _join(parts, z3.And, TRUE, FALSE)


def disjunction(parts: Iterable[Expr]) -> Expr:
    """Return the disjunction, without constant parts."""
    return _join(parts, z3.Or, FALSE, TRUE)


def _join(
    parts: Iterable[Expr], build: Callable[..., Expr], neutral: Expr, absorbing: Expr
) -> Expr:
    kept = []
    for part in parts:
        if part.eq(absorbing):
            return absorbing
        if not part.eq(neutral):
            kept.append(part)
    return neutral if not kept else kept[0] if len(kept) == 1 else build(kept)


def merged_disjunction(cases: Iterable[Sequence[Expr]]) -> Expr:
    """Return the disjunction of conjunctions, merging two that differ only in the sign of one part."""
    atoms: dict[int, Expr] = {}

    def literal(part: Expr) -> tuple[int, bool]:
        atom = part.arg(0) if z3.is_not(part) else part
        atoms[atom.get_id()] = atom
        return atom.get_id(), atom is part

    merged: list[list[tuple[int, bool]]] = []
    for case in cases:
        cube = list(dict.fromkeys(map(literal, case)))
        while (partner := next((c for c in merged if _resolve(cube, c)), None)) is not None:
            merged.remove(partner)
            cube = [each for each in cube if each in partner]
        merged.append(cube)
    return disjunction(
        conjunction(atoms[key] if holds else z3.Not(atoms[key]) for key, holds in cube)
        for cube in merged
    )


def _resolve(first: list[tuple[int, bool]], second: list[tuple[int, bool]]) -> bool:
    """Whether the disjunction of two conjunctions is the conjunction of their common literals."""
    own = set(first) - set(second)
    other = set(second) - set(first)
    return (
        not own
        or not other
        or (len(own) == 1 and other == {(key, not holds) for key, holds in own})
    )


def negation(formula: Expr) -> Expr:
    """Return the negation, simplified at the top."""
    if formula.eq(TRUE) or formula.eq(FALSE):
        return boolean(formula.eq(FALSE))
    return formula.arg(0) if z3.is_not(formula) else z3.Not(formula)


def equality(left: Expr, right: Expr) -> Expr:
    """Return the formula that two terms are equal."""
    return TRUE if left.eq(right) else left == right


def substitute(expr: Expr, pairs: Sequence[tuple[Expr, Expr]]) -> Expr:
    """Replace constants by terms, simultaneously."""
    return z3.substitute(expr, *pairs) if pairs else expr


def conjuncts(formula: Expr) -> list[Expr]:
    """Split nested conjunctions."""
    if not z3.is_and(formula):
        return [formula]
    return [part for child in formula.children() for part in conjuncts(child)]


def occurs(variable: Expr, expr: Expr) -> bool:
    """Whether a constant occurs in an expression."""
    return not substitute(expr, [(variable, constant("other", variable.sort()))]).eq(expr)


def exists(variables: Sequence[Expr], body: Expr) -> Expr:
    """Quantify existentially, and eliminate each variable that an equation of the body defines."""
    remaining = []
    for variable in variables:
        parts = conjuncts(body)
        for at, part in enumerate(parts):
            if (value := _defined_value(variable, part)) is not None:
                body = substitute(conjunction(parts[:at] + parts[at + 1 :]), [(variable, value)])
                break
        else:
            remaining.append(variable)
    remaining = [variable for variable in remaining if occurs(variable, body)]
    return z3.Exists(remaining, body) if remaining else body


def _defined_value(variable: Expr, formula: Expr) -> Expr | None:
    if z3.is_eq(formula):
        left, right = formula.children()
        for side, value in ((left, right), (right, left)):
            if side.eq(variable) and not occurs(variable, value):
                return value
    return None


def forall(variables: Sequence[Expr], body: Expr) -> Expr:
    """Quantify universally."""
    return z3.ForAll(list(variables), body) if variables else body


def has_quantifier(formula: Expr) -> bool:
    """Whether a formula contains a quantifier."""
    goal = z3.Goal()
    goal.add(formula if z3.is_bool(formula) else formula == formula)
    return bool(_HAS_QUANTIFIERS(goal))


def functions_in(formula: Expr) -> frozenset[str]:
    """Return the names of all functions that a formula applies."""
    names = set()
    seen = set()
    pending = [formula]
    while pending:
        part = pending.pop()
        if part.get_id() not in seen and (children := part.children()):
            seen.add(part.get_id())
            pending += children
            if z3.is_app(part):
                names.add(part.decl().name())
    return frozenset(names)


def symbols_in(formula: Expr) -> frozenset[str]:
    """Estimate `functions_in` quickly. It only selects hypotheses, so an error costs no soundness."""
    return frozenset(re.findall(r"\(\|?([\w.]+)[\s|]", formula.sexpr()))


def open_quantifier(formula: Expr, prefix: str) -> tuple[list[Expr], Expr]:
    """Return new constants for the variables of a quantifier, and its body over them."""
    variables = [
        constant(f"{prefix}_{at}", formula.var_sort(at)) for at in range(formula.num_vars())
    ]
    return variables, z3.substitute_vars(formula.body(), *reversed(variables))


def with_standard_names(formula: Expr, depth: int = 0) -> Expr:
    """Name each bound variable by its depth, so that formulas which differ only in those are equal."""
    if not has_quantifier(formula):
        return formula
    if not z3.is_quantifier(formula):
        return formula.update(*(with_standard_names(each, depth) for each in formula.children()))
    variables, body = open_quantifier(formula, f"standard{depth}")
    bind = z3.ForAll if formula.is_forall() else z3.Exists
    return bind(variables, with_standard_names(body, depth + 1))


def refute(formula: Expr) -> tuple[list[Expr], Expr]:
    """Negate a closed formula, and replace its outer existential variables by constants.

    Returns the constants, which are the witnesses of the violation, and the negation.
    """
    witnesses: dict[str, Expr] = {}
    numbers = count()

    def convert(part: Expr, positive: bool) -> Expr:
        if z3.is_not(part):
            return convert(part.arg(0), not positive)
        if z3.is_and(part) or z3.is_or(part):
            join = conjunction if z3.is_and(part) == positive else disjunction
            return join([convert(child, positive) for child in part.children()])
        if z3.is_quantifier(part) and part.is_exists() == positive:
            variables, body = open_quantifier(part, f"witness{next(numbers)}")
            witnesses.update({str(variable): variable for variable in variables})
            return convert(body, positive)
        return part if positive else negation(part)

    negated = convert(formula, False)
    return list(witnesses.values()), negated


def replace_symbols(
    formula: Expr, definitions: Mapping[str, Callable[..., Expr]], depth: int = 0
) -> Expr:
    """Replace each application of a defined function by its definition, simultaneously."""
    if z3.is_quantifier(formula):
        variables, body = open_quantifier(formula, f"bound{depth}")
        replaced = replace_symbols(body, definitions, depth + 1)
        if replaced is body:
            return formula
        return (z3.ForAll if formula.is_forall() else z3.Exists)(variables, replaced)
    children = formula.children()
    if not children:
        return formula
    arguments = [replace_symbols(child, definitions, depth) for child in children]
    declaration = formula.decl()
    if declaration.kind() == z3.Z3_OP_UNINTERPRETED and declaration.name() in definitions:
        return definitions[declaration.name()](*arguments)
    if all(new is old for new, old in zip(arguments, children, strict=True)):
        return formula
    return formula.update(*arguments)
