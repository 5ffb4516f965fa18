"""The scope of a check in plain words."""

import re
from typing import Any

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report
from splitbrain.checks.wording.link_caveats import narrower_rules
from splitbrain.loading.scope import has_fixed_processes
from splitbrain.spec.epochs import spread_of
from splitbrain.spec.parameters import Parameter
from splitbrain.spec.properties import bounds_of
from splitbrain.spec.stored_values import stored_value
from splitbrain.traces.plain import short
from splitbrain.traces.wording.scope import (
    amount,
    budget_words,
    listed,
    may_model_a_crash,
    scope_text,
)

#: The comment of a parameter that is a maximum for the whole cluster. Other numbers may be exact.
_MAXIMUM = r"(?i)(the )?(highest|maximum)\b(?!.*\b(per|each|a process)\b)"


def size_text(plan: Plan) -> str:
    """The number of nodes, or the processes if that number has no effect."""
    if text := plan.subject.size_text():
        return text
    if has_fixed_processes(plan.protocol):
        return " ".join(map(str, plan.protocol.processes()))
    sizes = sorted(set(plan.options.get("nodes", [plan.protocol.nodes])))
    return amount(listed([str(size) for size in sizes], "or"), "nodes")


def bounding_parameters(plan: Plan) -> list[Parameter]:
    """The parameters that bound the scope, other than the number of nodes."""
    return [
        parameter
        for parameter in plan.model.parameters()
        if parameter.bounds and parameter.name != "nodes"
    ]


def is_maximum(parameter: Parameter) -> bool:
    """Whether a parameter bounds the runs of the whole cluster, and is no exact number."""
    return bool(re.match(_MAXIMUM, parameter.doc))


def scope_line(plan: Plan, keeps_spread: bool = True) -> str:
    """The nodes, the bounds of the model and the fault model, in one line."""
    if text := plan.subject.scope_text():
        return text
    size = size_and_bounds(plan, keeps_spread=keeps_spread)
    has_own_crashes = bool(own_crashes(plan))
    return scope_text(
        plan.scope(), size, has_own_crashes=has_own_crashes, narrower=narrower_rules(plan)
    )


def usual_scope(plan: Plan) -> dict[str, Any]:
    """The scope without its `narrower_rules`, which have their own words."""
    narrower = narrower_rules(plan)
    return {name: value for name, value in plan.scope().items() if name not in narrower}


def size_and_bounds(plan: Plan, *, keeps_spread: bool) -> str:
    """The nodes and the bounds of the model."""
    values = plan.values()
    parameters = [k for k in bounding_parameters(plan) if values[k.name] or k.default]
    bounds = [_bound(plan, parameter, keeps_spread) for parameter in parameters]
    bounds += [f"within the bound {bound.name}" for bound in bounds_of(plan.protocol)]
    return ", ".join([size_text(plan), *bounds])


def own_crashes(plan: Plan) -> list[str]:
    """The handlers that may stand for a crash, although the fault model has none."""
    events = [h for h in plan.subject.handlers() if h.kind in ("timeout", "poll", "request")]
    return [handler.name for handler in events if may_model_a_crash(handler.name)]


def has_fault_budget(plan: Plan) -> bool:
    """Whether a plan has a budget for some fault."""
    return any(budget_words(plan.scope() | {"requests": 0}))


def is_fault_free(plan: Plan) -> bool:
    """Whether the runs of a plan are known to have no fault. Reordering and delay are not faults."""
    # Such a subject has faults of its own, which the fault model does not show.
    if plan.subject.scope_text():
        return False
    loses_messages = plan.environment.network == "set" and "deliver" in plan.step_kinds
    return not (has_fault_budget(plan) or loses_messages or own_crashes(plan))


def _bound(plan: Plan, parameter: Parameter, keeps_spread: bool) -> str:
    value = getattr(plan.protocol, parameter.name)
    if spread_of(plan.protocol) == (parameter.name, value):
        distance = f"at most {amount(value, 'rounds')}" if keeps_spread else "any number of rounds"
        return f"terms or ballots {distance} apart"
    # Zero often means "no bound".
    is_count = (
        type(value) is int and value > 0 and re.fullmatch(r"(?!max_)\w+[^su]s", parameter.name)
    )
    if is_count and is_maximum(parameter):
        return f"up to {amount(value, parameter.name.replace('_', ' '))}"
    return f"{parameter.name}={short(stored_value(value))}"


def searched_plan(report: Report) -> tuple[Plan, bool]:
    """The plan in which the results lie, and whether its bound on the spread of epochs has applied."""
    plan = report.plan
    # A violation shows nothing about the other sizes that a hunt has tried.
    sizes = tuple(result.system.protocol.nodes for result in report.decisive if result.system)
    if sizes and plan.options:
        plan = attrs.evolve(plan, options={"nodes": sizes})
    return plan, report.kind.is_exhaustive and not report.exploration.walked
