"""Tests on the size of a set of processes, such as `2 * len(votes) > self.nodes`.

The logic cannot count. Instead, arithmetic decides what each result of a test implies for every
number of nodes: that the set has some members, contains the whole group, or is a majority.
"""

from itertools import combinations

import z3

from splitbrain.proofs.trusted import bags, logic
from splitbrain.proofs.trusted.logic import NODE, NODES, Expr
from splitbrain.proofs.trusted.paths import Context
from splitbrain.proofs.trusted.values import Arithmetic, Bag, MemberSet, Value, is_plain, is_set

#: The size of the counted set in an `Arithmetic` value.
SIZE = z3.Int("size")
_EFFORT = 200_000
#: Results by the id of the formula, which is kept so that its id stays in use.
_VALIDITY: dict[int, tuple[Expr, bool]] = {}


def size_of(cx: Context, bag: Bag) -> Value:
    """Return `len` of a collection."""
    values = [item.value for item in bag.items if item.condition.eq(logic.TRUE)]
    if is_set(bag) and bag.exact and len(values) == len(bag.items) and is_plain(values):
        return len([v for at, v in enumerate(values) if v not in values[:at]])
    members = bags.members_of(cx, bag)
    if members is None:
        return cx.unknown(bag, raises="never")
    if members.formula.eq(cx.processes.has_kind(members.variable, cx.processes.group)):
        return Arithmetic(NODES)
    return Arithmetic(SIZE, members)


def decide(cx: Context, test: Expr, members: MemberSet) -> Expr:
    """Return the result of a test on `SIZE`, and add its consequences to the path."""
    for least in (1, 2, 3):
        for outcome in (True, False):
            if _is_valid(test == ((least <= SIZE) == outcome)):
                variables = [cx.variable(NODE) for _ in range(least)]
                formula = logic.exists(variables, _are_different_members(variables, members))
                return formula if outcome else logic.negation(formula)
    result = cx.choose()
    known = test if result else z3.Not(test)
    least = sum(_is_valid(z3.Implies(known, bound <= SIZE)) for bound in (1, 2))
    cx.require(_are_different_members([cx.arbitrary(NODE) for _ in range(least)], members))
    within_group = z3.And(known, SIZE <= NODES)
    if _is_valid(z3.Implies(within_group, 2 * SIZE > NODES)):
        process = members.variable
        in_group = cx.processes.has_kind(process, cx.processes.group)
        outsider = logic.exists([process], z3.And(members.formula, z3.Not(in_group)))
        if not (cx.processes.fixed and cx.branch(outsider)):
            if _is_valid(z3.Implies(within_group, SIZE == NODES)):
                cx.assume(z3.ForAll([process], z3.Implies(in_group, members.formula)))
            else:
                cx.path.majorities.append(members)
    elif not _is_valid(z3.Or(known, 2 * SIZE > NODES)):
        cx.notes.untranslated.add(cx.location)
    return logic.boolean(result)


def _are_different_members(processes: list[Expr], members: MemberSet) -> Expr:
    different = [first != second for first, second in combinations(processes, 2)]
    return logic.conjunction([*map(members.contains, processes), *different])


def _is_valid(formula: Expr) -> bool:
    """Whether a formula holds for every size and every number of nodes."""
    key = formula.get_id()
    if key not in _VALIDITY:
        solver = z3.SimpleSolver()
        solver.set(rlimit=_EFFORT, ctrl_c=False)
        solver.add(NODES >= logic.LEAST_NODES, SIZE >= 0, z3.Not(formula))
        _VALIDITY[key] = formula, solver.check() == z3.unsat
    return _VALIDITY[key][1]
