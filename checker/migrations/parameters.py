"""Translates the parameters in a stored trace or catalogue into those of the current model."""

from collections.abc import Mapping
from functools import cache
from typing import Any, Literal, get_args

import attrs

from splitbrain.errors import UsageError
from splitbrain.loading.registry import Model
from splitbrain.migrations.removed_parameters import REMOVED
from splitbrain.migrations.variants import combine, find_stored, shipped_bases
from splitbrain.spec.parameters import Parameter, check_value, parameters_of, parse_value
from splitbrain.spec.protocol import Protocol

#: The only removed parameter whose values cannot be listed.
_ACCEPT_QUORUM = "accept_quorum"
#: The parameter in which the trace of a user's subclass lists its variants, as `First+Second`.
_VARIANTS = "variants"


def upgrade_trace_parameters(
    model: Model, values: Mapping[str, Any]
) -> tuple[Model, dict[str, Any]]:
    """The model and the parameters that have the rules of a stored trace. Raises UsageError."""
    return replace_removed(model, {**_uncorrected_rules(model.protocol, values), **values})


def replace_removed(model: Model, values: Mapping[str, Any]) -> tuple[Model, dict[str, Any]]:
    """Replace removed parameters by variants and current parameters. Raises UsageError."""
    if not shipped_bases(model.protocol) or _are_current(model, values):
        return model, dict(values)
    variants, current = _translate(model.protocol, values)
    if not variants:
        return model, current
    if model.protocol.__module__.startswith("splitbrain."):
        installed, *own_variants = model.name.split(":")
        combined = find_stored(f"{installed}:{'+'.join([*own_variants, *variants])}")
        return attrs.evolve(combined, invariants=model.invariants), current
    names = "+".join(variants)
    subclass = attrs.evolve(model, protocol=_with_variants(model.protocol, names))  # type: ignore[arg-type]
    return subclass, {**current, _VARIANTS: names}


def _uncorrected_rules(protocol: type[Protocol], values: Mapping[str, Any]) -> dict[str, Any]:
    """The values that a trace of 0.2.0 needs for the parameters whose default corrects a rule."""
    modules = {cls.__module__ for cls in protocol.__mro__}
    # Unlike most traces that are written by hand, a recorded one lists the bounds.
    is_recorded = "splitbrain.models.mongodb.model" in modules and "terms" in values
    has_arbiter = "arbiter" in str(values.get("members"))
    return {"arbiter_veto": False} if is_recorded and has_arbiter else {}


def _are_current(model: Model, values: Mapping[str, Any]) -> bool:
    try:
        model.values(values)
    except UsageError:
        return False
    return True


def _translate(
    protocol: type[Protocol], values: Mapping[str, Any]
) -> tuple[list[str], dict[str, Any]]:
    """The variants and the current parameters that are equivalent to these values."""
    current = {parameter.name: parameter for parameter in parameters_of(protocol)}
    variants = []
    rest = dict(values)
    for name, replacements in _replacements(protocol).items():
        if name not in values or (name in current and values[name] not in list(replacements)):
            continue
        removed = _removed_parameter(protocol, name)
        value = values[name]
        if isinstance(value, str):
            value = parse_value(removed, value)
        check_value(removed, value)
        # A user's subclass may have declared the parameter again, and may still read it.
        if name not in current or name in _inherited(protocol):
            del rest[name]
        words = f"AcceptQuorum{value}" if name == _ACCEPT_QUORUM and value else replacements[value]
        for word in words.split():
            successor, _, text = word.partition("=")
            if not text:
                variants.append(word)
                continue
            wanted = parse_value(current[successor], text)
            if rest.get(successor) not in (None, wanted):
                raise UsageError(f"{name} was replaced by {successor}; set only {successor}")
            rest[successor] = wanted
    if _VARIANTS not in current:
        variants += filter(None, str(rest.pop(_VARIANTS, "")).split("+"))
    return list(dict.fromkeys(variants)), rest


def _replacements(protocol: type[Protocol]) -> dict[str, dict[Any, str]]:
    return {
        name: row for package in shipped_bases(protocol) for name, row in REMOVED[package].items()
    }


def _inherited(protocol: type[Protocol]) -> dict[str, Parameter]:
    """The current parameters of the shipped model from which a class derives."""
    shipped, *_ = shipped_bases(protocol).values()
    return {parameter.name: parameter for parameter in parameters_of(shipped)}


def _removed_parameter(protocol: type[Protocol], name: str) -> Parameter:
    """A removed or narrowed parameter, with a type that accepts its former values."""
    values = tuple(_replacements(protocol)[name])
    default = values[0]
    if narrowed := _inherited(protocol).get(name):
        default = narrowed.default
        values = (*get_args(narrowed.type), *values)
    kind: Any = bool | None if default is None else type(default)
    if kind is str:
        kind = Literal[values]
    return Parameter(name, kind, default, protocol, "", least=0 if kind is int else None)


@cache
def _with_variants(protocol: type[Protocol], names: str) -> type[Protocol]:
    """A user's subclass with these variants. It has them as a parameter, so that its traces do."""
    combined = combine(protocol, names)  # type: ignore[arg-type]
    if combined is None:
        raise UsageError(f"{protocol.__name__} has no variant {names!r}")
    members = {
        "__module__": protocol.__module__,
        "__annotations__": {_VARIANTS: str},
        _VARIANTS: attrs.field(default="", kw_only=True),
    }
    return attrs.frozen(type(combined.__name__, (combined,), members))
