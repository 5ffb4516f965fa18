"""Translate removed knobs into the variants that replaced them."""

import sys
from collections.abc import Mapping
from functools import cache
from typing import Any, Literal, get_args

import attrs

from splitbrain.errors import ModelError, UsageError
from splitbrain.migrations.removed import KNOBS, METHODS
from splitbrain.migrations.variants import combine, shipped_bases
from splitbrain.spec.knobs import Knob, check_value, knobs_of, parse_value
from splitbrain.spec.protocol import Protocol, handlers

#: The only removed knob whose values cannot be listed.
_ACCEPT_QUORUM = "accept_quorum"


def translate(
    protocol: type[Protocol], values: Mapping[str, Any]
) -> tuple[list[str], dict[str, Any]]:
    """The variants and current knobs that are equivalent to these knobs. Raises UsageError."""
    old = _old_knobs(protocol)
    current = {knob.name: knob for knob in knobs_of(protocol)}
    variants = []
    rest = dict(values)
    for name, replacements in _table(protocol).items():
        if name not in values or (name in current and values[name] not in list(replacements)):
            continue
        value = rest.pop(name)
        value = parse_value(old[name], value) if isinstance(value, str) else value
        check_value(old[name], value)
        words = f"AcceptQuorum{value}" if name == _ACCEPT_QUORUM and value else replacements[value]
        for word in words.split():
            knob, _, text = word.partition("=")
            if not text:
                variants.append(word)
            elif knob in rest:
                raise UsageError(f"{name} was replaced by {knob}; set only {knob}")
            else:
                rest[knob] = parse_value(current[knob], text)
    return variants, rest


def print_notice(old: Mapping[str, Any], model: str, new: Mapping[str, Any]) -> None:
    """Print the current spelling of translated knobs on stderr."""
    before = " ".join(f"--set {k}={v}" for k, v in old.items() if new.get(k) != v)
    after = "".join(f" --set {k}={str(v).lower()}" for k, v in new.items() if old.get(k) != v)
    print(f"warning: {before} is deprecated; use {model}{after}", file=sys.stderr)


def _table(protocol: type[Protocol]) -> dict[str, dict[Any, str]]:
    return {
        name: row for package in shipped_bases(protocol) for name, row in KNOBS[package].items()
    }


def _old_knobs(protocol: type[Protocol]) -> dict[str, Knob]:
    """The removed and narrowed knobs, with types that accept their old values."""
    current = {knob.name: knob for knob in knobs_of(protocol)}
    found = {}
    for name, replacements in _table(protocol).items():
        default, *_ = values = tuple(replacements)
        if name in current:
            default = current[name].default
            values = (*get_args(current[name].type), *values)
        kind: Any = bool | None if default is None else type(default)
        if kind is str:
            kind = Literal[values]
        found[name] = Knob(name, kind, default, protocol, "", least=0 if kind is int else None)
    return found


class _OldModel(type):
    """Instantiating a class of this type applies the variants that its removed knobs select."""

    def __init__(cls: Any, name: str, bases: tuple[type, ...], members: dict[str, Any]) -> None:
        super().__init__(name, bases, members)
        methods = members.keys() - {handler.name for handler in handlers(cls)}
        for package in shipped_bases(cls):
            if gone := sorted(methods.intersection(METHODS.get(package, "").split())):
                raise ModelError(
                    f"{name}.{gone[0]} overrides a method that splitbrain.models.{package} no longer"
                    " calls, so it would have no effect; override the current rule instead"
                )

    def __call__(cls: Any, *args: Any, **knobs: Any) -> Any:
        shipped = next(iter(shipped_bases(cls).values()))
        fields = attrs.fields_dict(cls)
        old = {name: knobs.get(name, fields[name].default) for name in _table(shipped)}
        variants, changed = translate(shipped, old)
        recorded = filter(None, knobs.get("variants", "").split("+"))
        names = "+".join(dict.fromkeys([*variants, *recorded]))
        combined = combine(cls, names) if names else cls
        if combined is None:
            raise UsageError(f"{cls.__name__} has no variant {names!r}")
        return type.__call__(combined, *args, **knobs | changed | {"variants": names})


@cache
def with_old_knobs(protocol: type[Protocol]) -> type[Protocol]:
    """A subclass of a shipped model that has its removed knobs, for Python code to use and extend.

    Its `variants` knob records their translation in traces.
    """
    knobs = [*_old_knobs(protocol).values(), Knob("variants", str, "", protocol, "")]
    members = {knob.name: attrs.field(default=knob.default, kw_only=True) for knob in knobs}
    members |= {"__module__": __name__, "__annotations__": {knob.name: knob.type for knob in knobs}}
    cls: Any = _OldModel(protocol.__name__, (protocol,), members)
    return attrs.frozen(cls)  # type: ignore[no-any-return]
