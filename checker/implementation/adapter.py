"""The base of `Implementation` and `Subprocess`: declarations, and the model generated from them."""

from collections.abc import Callable, Mapping, Sequence
from difflib import get_close_matches
from functools import cache
from typing import Any, ClassVar, get_origin, get_type_hints

import attrs

from splitbrain.errors import ModelError, UsageError, did_you_mean
from splitbrain.implementation.clients import client_history
from splitbrain.implementation.events import Variant, check_events, declared
from splitbrain.implementation.model import Declarations, Replayed, Serving, event_handler
from splitbrain.implementation.node import Runtime, place_of
from splitbrain.implementation.subject import default_bounds
from splitbrain.spec.clients import linearizability
from splitbrain.spec.knobs import check_value, knobs_of
from splitbrain.spec.objects import SequentialObject
from splitbrain.spec.options import Option, option_of
from splitbrain.spec.protocol import Protocol, declared_handlers
from splitbrain.spec.recovery import Recovery
from splitbrain.spec.signatures import takes_model
from splitbrain.spec.subject import HEADROOM
from splitbrain.spec.values import Id


class Adapter:
    """Declares how to drive one node. Annotated class attributes with a default are parameters."""

    #: The number of nodes.
    nodes: int
    #: The name of this node: "n1", "n2" and so on.
    id: str
    #: The default fault model, an `Environment`.
    environment: ClassVar[Any] = None
    #: The properties to check, over the views.
    properties: ClassVar[tuple[Any, ...]] = ()
    #: Further properties, which are checked only if they are named.
    optional_properties: ClassVar[tuple[Any, ...]] = ()

    @classmethod
    def model(cls, **parameters: Any) -> Protocol:
        """The model with these parameters, for `splitbrain.check` and `Simulation`."""
        model = cls.__protocol__()(**parameters)
        vars(model)["given_parameters"] = tuple(parameters)
        return model

    @classmethod
    def __protocol__(cls) -> type[Protocol]:
        adapter: Any = cls
        return _generate(adapter)

    @classmethod
    def __incomplete__(cls) -> bool:
        """Whether the class can only be a base of adapters."""
        return not (declared_handlers(cls) or cls.properties or cls.optional_properties)

    @classmethod
    def _runtime(cls, setup: "Setup") -> Runtime:
        raise NotImplementedError


@attrs.frozen
class Setup:
    """An adapter with the values of its parameters. ids: the nodes by name."""

    adapter: Any
    parameters: Mapping[str, Any]
    ids: Mapping[str, Id]
    events: Sequence[Variant]
    #: For each headroom from 0, the bounds that exceed it, with their values at that headroom.
    lowered: Sequence[Mapping[str, int]]
    varies_draws: bool

    def blank(self, id: Id) -> Any:
        """An instance that has its id and parameters, before `__init__`."""
        instance = object.__new__(self.adapter)
        vars(instance).update(self.parameters, id=str(id))
        return instance

    def guards(self, instance: Any) -> tuple[frozenset[str], frozenset[str], dict[str, int]]:
        """The events whose `when` holds, those of them whose `limit` does not, and their headroom."""
        enabled = [variant for variant in self.events if _is_enabled(variant, instance)]
        limits = {v.name: v.event.limit for v in enabled if v.event.limit}
        limited = frozenset(name for name in limits if not _is_true(limits[name], instance))
        headroom = {
            name: self._headroom(limits[name], instance) for name in limits.keys() - limited
        }
        return frozenset(variant.name for variant in enabled), limited, headroom

    def _headroom(self, limit: Callable[..., Any], instance: Any) -> int:
        for headroom, bounds in enumerate(self.lowered):
            actual = {name: getattr(instance, name) for name in bounds}
            vars(instance).update(bounds)
            try:
                if limit(instance):
                    return headroom
            finally:
                vars(instance).update(actual)
        return len(self.lowered)

    def process(self, name: Any) -> Id:
        """The process that the code addresses. Raises ValueError."""
        if not isinstance(name, str) or name not in self.ids:
            raise ValueError(f"the destination {name!r} is not one of {', '.join(self.ids)}")
        return self.ids[name]


def _is_enabled(variant: Variant, instance: Any) -> bool:
    when = variant.event.when
    if when and variant.takes == "target" and _takes_target(when):
        return _is_true(when, instance, variant.value)
    return when is None or _is_true(when, instance)


_takes_target = cache(takes_model)


def _is_true(condition: Callable[..., Any], *arguments: Any) -> bool:
    result = condition(*arguments)
    if callable(result):
        raise TypeError(f"a guard or limit returned {result!r}, which is always true: call it")
    return bool(result)


#: The names by which a model is run, which an adapter cannot give to its events and parameters.
_RESERVED = frozenset(dir(Replayed)) - {"nodes"} | {"id", "clock", "model"}


@cache
def _generate(adapter: Any) -> type[Protocol]:
    where = f"{place_of(adapter)}: {adapter.__name__}"
    types, events = _parameter_types(adapter, where), declared_handlers(adapter)
    options = _options(adapter, types)
    check_events(adapter, events, types, where)
    for name in (*types, *(event.name for event in events)):
        if name in _RESERVED:
            raise ModelError(f"{where}.{name} has a name that splitbrain uses: rename it")
    for name in vars(adapter).keys() - {*dir(Adapter), *types}:
        near = get_close_matches(name, ("environment", "properties"), cutoff=0.85)
        if near and not callable(getattr(adapter, name)):
            raise ModelError(f"{where}.{name} is not used{did_you_mean(name, near)}")

    def runtime(self: Replayed, sibling: Runtime | None = None) -> tuple[type, Runtime]:
        ids = {str(id): id for id in self.processes()}
        values, bounds = attrs.asdict(self, recurse=False), default_bounds(self)
        lowered = [
            {name: n + more for name, n in bounds.items() if (values[name] or 0) > n + more}
            for more in range(HEADROOM)
        ]
        setup = Setup(
            adapter,
            values,
            ids,
            [*self._variants.values()],
            [*filter(None, lowered)],
            self._harness.random == "varied",
        )
        if sibling:
            return adapter, sibling.with_setup(setup)
        return adapter, adapter._runtime(setup)

    # With the adapter's name and position, messages and `show` refer to the user's source.
    copied = "__module__", "__doc__", "__firstlineno__"
    body = {name: vars(adapter)[name] for name in copied if name in vars(adapter)}
    body |= {name: getattr(adapter, name) for name in ("environment", "properties")}
    body |= {name: _default(adapter, name) for name in types}
    body |= {
        e.name: event_handler(Variant(e, e.name), getattr(adapter, e.name).__doc__) for e in events
    }
    body |= {"__qualname__": adapter.__qualname__, "__annotations__": types, "_runtime": runtime}
    service = declared(adapter, "clients", SequentialObject)
    body["__adapter__"] = Declarations(
        adapter,
        events,
        declared(adapter, "recovery", Recovery),
        service,
        {name: each.values for name, each in options.items()},
    )
    if service and isinstance(adapter.properties, tuple):
        body["properties"] += (linearizability(service, client_history),)
    if adapter.optional_properties:
        defaults, optional = body["properties"], adapter.optional_properties
        if not (isinstance(defaults, tuple) and isinstance(optional, tuple)):
            raise ModelError(f"{where}: properties and optional_properties must be tuples")
        body |= {
            "properties": (*dict.fromkeys(defaults + optional),),
            "promises": lambda self: defaults,
        }
    model = attrs.frozen(type(adapter.__name__, (Serving if service else Replayed,), body))
    _check_option_values(model, options)
    return model


def _options(adapter: Any, types: Mapping[str, Any]) -> dict[str, Option]:
    """The parameters that are declared with `option`, in the order of definition."""
    options = {}
    for name in (*types, *dir(adapter)):
        option = option_of(getattr(adapter, name, None))
        if option is None:
            continue
        if name not in types:
            raise ModelError(
                f"{option.location}: {adapter.__name__}.{name} is not a parameter: annotate it, as"
                f" in {name}: {type(option.values[0]).__name__} = option(...)"
            )
        options[name] = option
    return options


def _check_option_values(model: type[Protocol], options: Mapping[str, Option]) -> None:
    knobs = {knob.name: knob for knob in knobs_of(model)}
    for name, option in options.items():
        for value in option.values:
            try:
                check_value(knobs[name], value)
            except UsageError as error:
                raise ModelError(f"{option.location}: the option {error}") from error


def _parameter_types(adapter: Any, where: str) -> dict[str, Any]:
    try:
        hints = get_type_hints(adapter, include_extras=True)
    except NameError as error:
        raise ModelError(f"{where}: cannot resolve an annotation: {error}") from error
    ours = {n for c in adapter.__mro__ if c.__module__.startswith(__package__) for n in vars(c)}
    return {
        name: hint
        for name, hint in hints.items()
        if hasattr(adapter, name) and name not in ours and ClassVar not in (hint, get_origin(hint))
    }


def _default(adapter: Any, name: str) -> Any:
    """A plain value that overrides `bound(...)` or `setting(...)` keeps that role."""
    value, field = getattr(adapter, name), type(attrs.field())
    if option := option_of(value):
        value = option.values[0]
    for cls in () if isinstance(value, field) else adapter.__mro__:
        if isinstance(declared := vars(cls).get(name), field) and not option_of(declared):
            return attrs.field(default=value, metadata=declared.metadata)
    return value
