"""The control with which a counterexample is compared: its model with a presumed fix."""

import inspect
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple

import attrs

from splitbrain.checks.plan import Plan, environment_with
from splitbrain.errors import UsageError
from splitbrain.loading.registry import Model, model_of
from splitbrain.search.sources import is_shipped
from splitbrain.spec.parameters import Parameter, value_text
from splitbrain.spec.protocol import Protocol
from splitbrain.traces.trace import KnownBug


class Control(NamedTuple):
    """A plan on which a counterexample should not fail."""

    plan: Plan
    #: Whether it only takes the fault away, and so is no fix.
    removes_fault: bool = False
    #: The catalogued bug that the counterexample shows, if that is known.
    bug: KnownBug | None = None
    #: What it changes, for a reader who does not know the parameters of the model.
    description: str = ""
    #: The full name of the catalogue row from which it comes, if any.
    row: str = ""
    #: Whether that row shows it only for another property or size, so that it may be no fix here.
    is_borrowed: bool = False


#: The controls for a plan and the name of its violated property, the most likely first.
Controls = Callable[[Plan, str], Iterable[Control]]


def changed_plan(plan: Plan, model: Model, changes: Mapping[str, Any]) -> Plan:
    """The plan for another class or other parameters. Raises UsageError.

    The bounds stay those of the plan. Any other parameter that the plan leaves at its default takes
    the default of that class.
    """
    values = plan.values()
    known = {parameter.name for parameter in model.parameters()}
    chosen = {
        parameter.name: values[parameter.name]
        for parameter in plan.model.parameters()
        if parameter.name in known and values[parameter.name] != parameter.default
    }
    protocol = model.build(chosen | _shared_bounds(plan, model) | model.values(changes))
    return control_plan(plan, model, protocol)


def instance_plan(plan: Plan, protocol: Protocol) -> Plan:
    """The plan for an instance. A bound at its default takes the plan's value. Raises UsageError."""
    model = model_of(type(protocol))
    bounds = {
        name: value
        for name, value in _shared_bounds(plan, model).items()
        if value != getattr(protocol, name) == model.parameter(name).default
    }
    if bounds:
        values = {p.name: getattr(protocol, p.name) for p in model.parameters()}
        protocol = model.build(values | bounds)
    return control_plan(plan, model, protocol)


def _shared_bounds(plan: Plan, model: Model) -> dict[str, Any]:
    """The plan's values of the bounds that another class has too. A smaller scope is no fix."""
    values = plan.values()
    # A subclass that only gives a bound another default may omit `bound`.
    bounds = {p.name for p in (*plan.model.parameters(), *model.parameters()) if p.bounds}
    names = (parameter.name for parameter in model.parameters())
    return {name: values[name] for name in names if name in bounds and name in values}


def control_plan(plan: Plan, model: Model, protocol: Protocol) -> Plan:
    """The plan for another instance, with the same faults. Raises UsageError."""
    if not plan.subject.nodes_are_processes:
        raise UsageError("the runs of a lock cannot be compared: check the fixed lock by itself")
    usual = environment_with(plan.protocol, {})
    # The same events need the same faults. Another rule may be part of the fix, unless it was set.
    kept = {
        name: value
        for name, value in attrs.asdict(plan.environment, recurse=False).items()
        if name in ("budget", "cuts") or value != getattr(usual, name)
    }
    control = Plan(model, protocol, attrs.evolve(environment_with(protocol, {}), **kept), ())
    return control.with_harness(plan.subject.harness)


def changes_text(plan: Plan, control: Plan) -> str:
    """The class, parameters and rules of the fault model in which a control differs."""
    return "; ".join(_changes(plan, control)) or "the same class and parameters"


def _changes(plan: Plan, control: Plan) -> Iterator[str]:
    if control.model.protocol is not plan.model.protocol:
        yield f"{control.model.protocol.__name__} instead of {plan.model.protocol.__name__}"
    parameters = {parameter.name: parameter for parameter in control.model.parameters()}
    ours = plan.scope() | plan.values()
    for name, value in (control.scope() | control.values()).items():
        if name not in ours or ours[name] == value:
            continue
        parameter = parameters.get(name)
        title = parameter.setting if parameter and parameter.setting else name
        if parameter and _is_unset(parameter, ours[name]):
            yield f"{title} = {_text(value)}"
        elif parameter and _is_unset(parameter, value):
            yield f"without {title} = {_text(ours[name])}"
        else:
            yield f"{title} = {_text(value)} instead of {_text(ours[name])}"


def _is_unset(parameter: Parameter, value: Any) -> bool:
    """Whether a value is the placeholder that a shipped model has for "not set"."""
    return is_shipped(parameter.model) and value == parameter.default and value in (None, "", -1)


def _text(value: Any) -> str:
    return value_text(value) or '""'


def variant_text(plan: Plan, control: Plan) -> str:
    """The description of whichever class is a variant of the other, and a user's overrides."""
    ours = plan.model.protocol
    theirs = control.model.protocol
    if ours is theirs:
        return ""
    variant = theirs if _derives(theirs, ours) else ours
    # A class without a docstring would inherit one.
    paragraph = inspect.cleandoc(vars(variant).get("__doc__") or "").partition("\n\n")[0]
    base = ours if variant is theirs else theirs
    methods = [
        name
        for name, member in vars(variant).items()
        if inspect.isfunction(member) and hasattr(base, name) and not name.startswith("__")
    ]
    if is_shipped(variant) or not _derives(variant, base):
        methods = []
    sentences = [f"{variant.__name__} redefines {', '.join(methods)}."] if methods else []
    if paragraph and not methods:
        sentences.append(f"{variant.__name__}:")
    return " ".join([*sentences, *paragraph.split()])


def _derives(cls: type, base: type) -> bool:
    """A checked file is loaded a second time if another file imports it, so compare locations."""
    bases = [each for each in cls.__mro__ if each.__qualname__ == base.__qualname__]
    return any(_file_of(each) == _file_of(base) for each in bases)


def _file_of(cls: type) -> Path:
    return Path(getattr(inspect.getmodule(cls), "__file__", None) or cls.__module__).resolve()
