"""Translates a property of one state to a formula that implies it."""

import inspect
from collections.abc import Callable, Sequence
from functools import partial
from itertools import combinations
from types import FunctionType
from typing import Any

from splitbrain.proofs.trusted import bags, logic, operators
from splitbrain.proofs.trusted.events import LocalStates, view_of
from splitbrain.proofs.trusted.interpreter import Interpreter
from splitbrain.proofs.trusted.logic import NO_NODE, NODE, Expr
from splitbrain.proofs.trusted.source import location_of
from splitbrain.proofs.trusted.values import Value
from splitbrain.proofs.trusted.vocabulary import Symbol
from splitbrain.spec.locality import whole_cluster
from splitbrain.spec.properties import Property


def encode_goal(
    interpreter: Interpreter, states: LocalStates, prop: Property, histories: Sequence[Symbol] = ()
) -> Expr:
    """Return the formula that no view raises, and the property returns True on every path."""
    return logic.negation(_may_give(interpreter, states, prop, histories, result=False))


def may_hold_for(
    interpreter: Interpreter, states: LocalStates, prop: Property, is_member: Callable[[Expr], Expr]
) -> Expr:
    """Return a formula that is true if the property is true of some processes alone, or raises."""
    _, over = _declaration(prop)
    if over != "cluster":
        # A property of single processes that fails for the cluster also fails for one part of it.
        return logic.TRUE if over == "pair" else logic.FALSE
    return _may_give(interpreter, states, prop, (), result=True, is_member=is_member)


def _may_give(
    interpreter: Interpreter,
    states: LocalStates,
    prop: Property,
    histories: Sequence[Symbol],
    *,
    result: bool,
    is_member: Callable[[Expr], Expr] = lambda process: process != NO_NODE,
) -> Expr:
    """Return the formula that some path raises, or has this result. Any other than True is False."""
    cx = interpreter.cx
    function, over = _declaration(prop)
    view = partial(view_of, interpreter, states)

    def views() -> list[Value]:
        if over == "cluster":
            everyone = bags.processes_where(cx, is_member)
            return [bags.collect(tuple, bags.transform(cx, everyone, lambda x: (view(x.expr),)))]
        processes = [cx.arbitrary(NODE) for _ in range(2 if over == "pair" else 1)]
        cx.assume(logic.conjunction(a != b for a, b in combinations([*processes, NO_NODE], 2)))
        return [view(process) for process in processes]

    def has_result() -> bool:
        arguments = [*views(), *(history.elements(cx) for history in histories)]
        cx.location = location_of(function)
        cx.in_view = False
        value = interpreter.call(interpreter.load(function), arguments, {})
        return cx.branch(operators.identical(cx, value, True)) == result

    cx.in_goal = True
    cases = [path.conditions for path, is_case in cx.explore(has_result) if is_case]
    rejected = [{each.get_id() for each in case} for case in cases]
    variables = dict(cx.goal_variables)
    for location, conditions in cx.failures:
        if not any(map({each.get_id() for each in conditions}.issuperset, rejected)):
            # The cases share their variables, because the solver gives up on many witnesses.
            case = logic.conjunction(conditions)
            used = [each for each in cx.goal_variables.values() if logic.occurs(each, case)]
            pairs = [(v, logic.constant(f"some{at}", v.sort())) for at, v in enumerate(used)]
            variables |= {new.get_id(): new for _, new in pairs}
            cases.append(logic.conjuncts(logic.substitute(case, pairs)))
            cx.notes.raising.add(location)
    return logic.exists(list(variables.values()), logic.merged_disjunction(cases))


def _declaration(prop: Property) -> tuple[Any, str]:
    """Return the author's function and its `over`.

    Only splitbrain's own wrapper is removed. The author's decorators are part of the property.
    """
    function = prop.function
    if isinstance(function, FunctionType) and function.__code__ in whole_cluster.__code__.co_consts:
        captured = inspect.getclosurevars(function).nonlocals
        if captured["kind"] in ("invariant", "at_rest"):
            return captured["function"], captured["over"]
    return function, "cluster"
