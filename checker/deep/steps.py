"""The single steps away from the base scope, and the scopes in which each is tried."""

from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

import attrs

from splitbrain.deep.faults import FAULTS, Fault
from splitbrain.deep.space import BUDGETS, Scope, Space
from splitbrain.loading.scope import has_fixed_processes
from splitbrain.semantics.nested_durability import durable_names
from splitbrain.semantics.shares import is_unlimited
from splitbrain.spec.knobs import Knob, value_text
from splitbrain.spec.protocol import handlers
from splitbrain.spec.tolerance import declared_tolerance
from splitbrain.traces.scope import amount

#: The changes to the number of nodes. They include an even number and a larger quorum.
NODE_CHANGES = (-1, 1, 2)
#: Many correct models never let a node without peers count its own vote.
MIN_NODES = 2
_FAULT_BUDGETS = tuple(name for name in BUDGETS if name != "requests")


@attrs.frozen(eq=False)
class Step:
    """One kind of fault, or one other value of a bound."""

    #: The name of the fault or bound, as in `restarts` or `nodes=4`.
    name: str
    title: str
    parameters: Mapping[str, Any] = attrs.field(factory=dict)
    rules: Mapping[str, Any] = attrs.field(factory=dict)
    fault: Fault | None = None
    #: Whether a combination may take it several times.
    is_repeatable: bool = False


#: The crashes and partitions of the base scope, which lose no message there.
LOSSY_LINKS = Step("lossy_links", "base scope with lossy links", rules={"links": "lossy"})


class Ladder(NamedTuple):
    """The scopes of one step, from the smallest. Some may be equal."""

    #: With lower bounds, for a model whose base scope is already large.
    lowered: Scope
    #: Without the faults of the base scope.
    alone: Scope
    #: With those faults.
    added: Scope


def steps_of(space: Space) -> list[Step]:
    """All steps that the model and the options of the user allow."""
    steps = [*_fault_steps(space), *_request_steps(space), *_bound_steps(space)]
    if "links" in space.implied_rules and space.scope({}, LOSSY_LINKS.rules) != Scope():
        steps.insert(0, LOSSY_LINKS)
    return steps


def _fault_steps(space: Space) -> Iterator[Step]:
    kinds = {handler.kind for handler in handlers(space.model.protocol)}
    start = next(space.plan(Scope()).system().initial_states(), None)
    classes: list[Any] = [type(local) for local in start.locals] if start else []
    has_disk = any(map(durable_names, classes))
    for fault in FAULTS:
        has_handler = not kinds.isdisjoint(fault.needs_handler)
        needs_nothing = not (fault.needs_handler or fault.affects_disk)
        if not (needs_nothing or has_handler or (fault.affects_disk and has_disk)):
            continue
        if fault.is_implied_by(space.environment):
            yield Step(fault.name, fault.title, fault=fault)
        elif _can_add(space, fault):
            is_repeatable = bool(fault.budget)
            yield Step(fault.name, fault.title, {}, fault.changes, fault, is_repeatable)


def _can_add(space: Space, fault: Fault) -> bool:
    if fault.option in space.rules:
        return False
    if not fault.budget:
        return not fault.amount(space.environment)
    scope = space.scope({}, fault.changes)
    # An option such as `--crashes 0` also rules out restarts. Other refusals get a row.
    is_restricted = not space.rules.keys().isdisjoint(fault.changes)
    if is_restricted and space.refusal(scope):
        return False
    return not is_restricted or bool(fault.amount(space.plan(scope).environment))


def _request_steps(space: Space) -> Iterator[Step]:
    requests = space.environment.budget.requests
    has_clients = any(handler.kind == "request" for handler in handlers(space.model.protocol))
    if has_clients and "requests" not in space.rules and not is_unlimited(requests):
        title = amount(requests + 1, "client requests")
        yield Step("requests", title, rules={"requests": requests + 1}, is_repeatable=True)


def _bound_steps(space: Space) -> Iterator[Step]:
    _, tolerance = declared_tolerance(space.model.protocol)
    for knob in _free_bounds(space):
        present = getattr(space.protocol, knob.name)
        is_declared = knob.name in tolerance.bounds
        values = tolerance.bounds[knob.name] if is_declared else _usual_values(knob, present)
        is_repeatable = type(present) is int and knob.name != "nodes" and not is_declared
        for value in values:
            if value_text(value) == value_text(present):
                continue
            name = f"{knob.name}={value_text(value)}"
            title = amount(value, "nodes") if knob.name == "nodes" else name
            # A scope is plain data, which a worker reads from JSON.
            plain = value if type(value) in (int, bool, float) else value_text(value)
            yield Step(name, title, {knob.name: plain}, is_repeatable=is_repeatable)


def _free_bounds(space: Space) -> list[Knob]:
    knobs = [knob for knob in space.model.knobs() if knob.bounds and knob.name not in space.values]
    if has_fixed_processes(space.protocol):
        return [knob for knob in knobs if knob.name != "nodes"]
    return knobs


def _usual_values(knob: Knob, present: Any) -> list[Any]:
    if knob.name == "nodes":
        return [present + change for change in NODE_CHANGES if present + change >= MIN_NODES]
    if type(present) is bool:
        return [not present]
    if knob.choices():
        return [*knob.choices()]
    return [present + 1] if type(present) is int else []


def unvaried_bounds(space: Space, steps: list[Step]) -> list[str]:
    """The bounds that the user has left open, but for which no other value is known."""
    varied = {name for step in steps for name in step.parameters}
    return [knob.name for knob in _free_bounds(space) if knob.name not in varied]


def ladder_of(space: Space, step: Step) -> Ladder:
    """The scopes in which a step is searched."""
    if not (step.parameters or step.rules):
        return Ladder(Scope(), Scope(), Scope())
    faults = {} if step is LOSSY_LINKS else dict.fromkeys(_FAULT_BUDGETS, 0)
    rules = faults | space.implied_rules | {**step.rules}
    parameters, requests = _lower_bounds(space)
    lowered = space.scope(parameters | {**step.parameters}, requests | rules)
    alone = space.scope(step.parameters, rules)
    return Ladder(lowered, alone, combined(space, [step], keeps_faults=True))


def _lower_bounds(space: Space) -> tuple[dict[str, int], dict[str, int]]:
    _, tolerance = declared_tolerance(space.model.protocol)
    parameters = {}
    for knob in _free_bounds(space):
        present = getattr(space.protocol, knob.name)
        is_free = knob.name != "nodes" and knob.name not in tolerance.bounds and not knob.choices()
        # Zero often means "no bound".
        if is_free and type(present) is int and present > 1:
            parameters[knob.name] = present - 1
    requests = space.environment.budget.requests
    return parameters, {"requests": requests - 1} if requests > 1 else {}


def combined(space: Space, steps: list[Step], *, keeps_faults: bool) -> Scope:
    """The scope with all these steps. A repeated step raises its bound or budget again.

    keeps_faults: whether it also has at least the faults of the base scope.
    """
    base = space.environment.budget
    parameters: dict[str, Any] = {}
    rules: dict[str, Any] = dict.fromkeys(_FAULT_BUDGETS, 0) | space.implied_rules
    for step in steps:
        for name, value in step.parameters.items():
            is_repeated = step.is_repeatable and name in parameters
            parameters[name] = parameters[name] + 1 if is_repeated else value
        for name, value in step.rules.items():
            if name == "requests":
                rules[name] = rules.get(name, base.requests) + 1
            elif name in BUDGETS:
                rules[name] += value
            else:
                rules[name] = value
    if keeps_faults:
        for name in _FAULT_BUDGETS:
            own = getattr(base, name)
            if not rules[name] or (isinstance(own, int) and own >= rules[name]):
                del rules[name]
    return space.scope(parameters, rules)


def is_lowered(space: Space, name: str, value: Any) -> bool:
    """Whether a value of a bound only makes a search smaller."""
    present = getattr(space.protocol, name)
    return name != "nodes" and type(value) is int and type(present) is int and value < present
