"""Translates a property of one state to a formula that implies it."""

import inspect
from collections.abc import Sequence
from functools import partial
from itertools import combinations
from types import FunctionType
from typing import Any

from splitbrain.proofs.trusted import bags, logic, operators
from splitbrain.proofs.trusted.events import view_of
from splitbrain.proofs.trusted.interpreter import Interpreter
from splitbrain.proofs.trusted.logic import NO_NODE, NODE, Expr
from splitbrain.proofs.trusted.source import location_of
from splitbrain.proofs.trusted.values import Value
from splitbrain.proofs.trusted.vocabulary import Symbol, Vocabulary
from splitbrain.spec.locality import whole_cluster
from splitbrain.spec.properties import Property


def encode_goal(
    interpreter: Interpreter, states: Vocabulary, prop: Property, histories: Sequence[Symbol] = ()
) -> Expr:
    """Return the formula that no view raises, and the property returns True on every path."""
    cx = interpreter.cx
    function, over = _declaration(prop)
    view = partial(view_of, interpreter, states)

    def views() -> list[Value]:
        if over == "cluster":
            everyone = bags.processes_where(cx, lambda process: process != NO_NODE)
            return [bags.collect(tuple, bags.transform(cx, everyone, lambda x: (view(x.expr),)))]
        processes = [cx.arbitrary(NODE) for _ in range(2 if over == "pair" else 1)]
        cx.assume(logic.conjunction(a != b for a, b in combinations([*processes, NO_NODE], 2)))
        return [view(process) for process in processes]

    def is_violated() -> bool:
        arguments = [*views(), *(history.elements(cx) for history in histories)]
        cx.location = location_of(function)
        cx.in_view = False
        value = interpreter.call(interpreter.load(function), arguments, {})
        return not cx.branch(operators.identical(cx, value, True))

    cx.in_goal = True
    cases = [path.conditions for path, is_case in cx.explore(is_violated) if is_case]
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
    return logic.negation(logic.exists(list(variables.values()), logic.merged_disjunction(cases)))


def _declaration(prop: Property) -> tuple[Any, str]:
    """Return the author's function and its `over`.

    Only splitbrain's own wrapper is removed. The author's decorators are part of the property.
    """
    function = prop.function
    if isinstance(function, FunctionType) and function.__code__ in whole_cluster.__code__.co_consts:
        captured = inspect.getclosurevars(function).nonlocals
        if captured["kind"] == "invariant":
            return captured["function"], captured["over"]
    return function, "cluster"
