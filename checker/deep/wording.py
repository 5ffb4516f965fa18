"""The scopes of a deep check in words."""

import re
from collections.abc import Iterator

from splitbrain.checks.plan import Plan
from splitbrain.deep.faults import FAULTS, total
from splitbrain.deep.findings import Finding
from splitbrain.deep.space import Scope, Space
from splitbrain.deep.variations import is_lowered
from splitbrain.spec.knobs import value_text
from splitbrain.traces.scope import amount, budget_words, listed


def changes_in(space: Space, scope: Scope) -> str:
    """All faults of a scope, and the bounds and rules in which it differs from the base scope."""
    plan = space.plan(scope)
    faults = [*_fault_words(plan), *_rule_words(space, plan)]
    if not faults and has_faults(space.plan(Scope())):
        faults = ["no faults"]
    if has_lossy_links(scope):
        faults.append("lossy links")
    return ", ".join([*faults, *_bound_words(space, scope, plan, lower=True)]) or "no faults"


def causes_of(space: Space, finding: Finding) -> str:
    """What a shrunk violation needs, as in "a crash and a restart"; "" if nothing."""
    scope = finding.scope
    plan = space.plan(scope)
    faults = [re.sub("^1 ", "a ", words) for words in _fault_words(plan)]
    bounds = _bound_words(space, scope, plan, lower=finding.needs_lower_bounds)
    causes = listed([*faults, *_rule_words(space, plan), *bounds])
    return f"{causes} on lossy links" if has_lossy_links(scope) else causes


def failure_text(space: Space, finding: Finding) -> str:
    """A finding as a clause: "one_leader fails with a crash and a restart"."""
    subject = "the model raises an exception" if finding.is_error else f"{finding.name} fails"
    if finding.scope == Scope():
        return f"{subject} in the base scope"
    causes = causes_of(space, finding)
    return f"{subject} with {causes}" if causes else f"{subject} without any fault"


def has_lossy_links(scope: Scope) -> bool:
    """Whether the deep check has made the links lossy, and not the model or an option."""
    return ("links", "lossy") in scope.rules


def has_faults(plan: Plan) -> bool:
    """Whether a plan has a budget for some fault."""
    return bool(_fault_words(plan))


def _fault_words(plan: Plan) -> list[str]:
    limited, unlimited = budget_words(plan.scope() | {"requests": 0})
    return [*limited, *unlimited]


def _rule_words(space: Space, plan: Plan) -> Iterator[str]:
    """The faults that are rules rather than budgets, unless the base scope has that rule."""
    for fault in FAULTS:
        if fault.amount(plan.environment) and not fault.needs_rule(space.environment):
            yield fault.rule_text or fault.title
    if plan.environment.detector == "perfect" and space.environment.detector == "none":
        yield "a perfect failure detector"


def _bound_words(space: Space, scope: Scope, plan: Plan, *, lower: bool) -> Iterator[str]:
    """lower: whether to include the bounds that are lower than in the base scope."""
    requests = total(plan.environment.budget.requests)
    usual = total(space.environment.budget.requests)
    if requests > usual or (lower and requests < usual):
        yield amount(requests, "client requests")
    for name, value in scope.parameters:
        if name == "nodes":
            yield amount(value, "nodes")
        elif lower or not is_lowered(space, name, value):
            yield f"{name}={value_text(value)}"
