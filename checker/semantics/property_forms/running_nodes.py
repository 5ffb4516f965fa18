"""The form of a goal that no crashed node can meet unseen.

A crash resets a node to its initial state. If the node leads in that state, "some node leads" stays
true without any failover. Hiding such nodes from a goal would hide their wrong decisions too, so this
form needs the goal to be true as written, and in two edited clusters:

1. **The crashed nodes claim nothing by their reset.** A field that is not on their disk becomes
   *neutral*: False instead of True, and otherwise the value with which most nodes of the role begin.
   This finds "whom a node follows, leads".
2. **The crashed nodes are absent.** This also finds a leader whose office is durable. A goal such as
   `a, b, c = nodes` needs all places, and gets views with only neutral fields in those of the crashed.
   It must then also stay true if any one volatile field of a crashed node has another value.
   If the views have a field `up`, the goal may still read their disks.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence, Set
from contextlib import suppress
from enum import Enum
from functools import cached_property, update_wrapper
from types import SimpleNamespace
from typing import Any

import attrs

from splitbrain.semantics.calls.handlers import ModelCache
from splitbrain.semantics.calls.process_views import hides_crash
from splitbrain.semantics.property_forms.excuses import observation, taking_world
from splitbrain.semantics.property_forms.outage_reads import notices_crashes
from splitbrain.spec.frozen_dict import FrozenDict
from splitbrain.spec.ownership import BY_LOCATION, Owner
from splitbrain.spec.properties import Observation, Property
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.values import Id, is_record, volatile_fields

#: The name of the only field of a view that is no record, such as a string.
_WHOLE = ""


def by_running_nodes(prop: Property, protocol: Protocol) -> Property:
    """The form of a goal, under the same name."""
    form = attrs.evolve(prop, implied_by=None, origin=prop)
    return taking_world(form, MetByRunningNodes(prop, protocol))


def has_fields(view: Any) -> bool:
    """Whether a view is a record or a named tuple."""
    return _WHOLE not in _fields(view)


class _Views(tuple[Any, ...]):
    """Notes whether a goal picks a view by its place."""

    is_indexed = False

    def __getitem__(self, index: Any) -> Any:
        self.is_indexed = True
        return super().__getitem__(index)


class MetByRunningNodes:
    """The function of that form."""

    def __init__(self, prop: Property, protocol: Protocol) -> None:
        update_wrapper(self, prop.function, updated=())
        self._prop = prop
        self._protocol = protocol
        self._ids = tuple(protocol.processes())
        self._notices: dict[type, bool] = {}

    def __call__(self, views: tuple[Any, ...], *others: Any) -> bool | str:
        seen = observation(self._prop, views, others)
        value = seen.value_of(self._prop)
        # The views of shared components follow those of the processes.
        crashed = {
            at: id
            for at, id in enumerate(self._ids)
            if id in seen.world.down and self._is_unnoticed(views[at])
        }
        # An exemption may be what makes the form true.
        if value is not True or not crashed or not self._is_true(seen, {}):
            return value
        modest = {
            at: self._neutral(id, views[at], self._disk(id, views[at]))
            for at, id in crashed.items()
        }
        return bool(self._is_true(seen, modest)) and self._is_true_without(seen, crashed)

    def _is_unnoticed(self, view: Any) -> bool:
        if type(view) not in self._notices:
            self._notices[type(view)] = notices_crashes(self._prop, [view])
        return hides_crash(view) or not self._notices[type(view)]

    def _is_true_without(self, seen: Observation, crashed: Mapping[int, Id]) -> bool:
        views = seen.views
        running = _Views(view for at, view in enumerate(views) if at not in crashed)
        is_true = self._is_true(seen._replace(views=running), {})
        if is_true:
            # With an index, the goal may have taken another node for a crashed one.
            return not running.is_indexed or self._is_steady(seen, crashed)
        kept = {
            at: set() if hides_crash(views[at]) else self._disk(id, views[at])
            for at, id in crashed.items()
        }
        # A goal that skips `world.down` itself may still count all places for a majority.
        if is_true is None or "world" in self._prop.declared.words:
            blank = {at: self._neutral(id, views[at], kept[at]) for at, id in crashed.items()}
            return self._is_steady(seen, crashed) and bool(self._is_true(seen, blank))
        # The places have moved. A goal such as `nodes[1].done` may read no crashed node at all.
        unreadable = {at: _with_only(id, views[at], kept[at]) for at, id in crashed.items()}
        return all(map(has_fields, views)) and bool(self._is_true(seen, unreadable))

    def _is_steady(self, seen: Observation, crashed: Mapping[int, Id]) -> bool:
        """Whether no other value in a volatile field of a crashed node makes the goal false."""
        variants = (
            each for at, id in crashed.items() for each in self._variants(at, id, seen.views)
        )
        return all(self._is_true(seen, each) is not False for each in variants)

    def _is_true(self, seen: Observation, replaced: Mapping[int, Any]) -> bool | None:
        """None if the goal was not written for these views, which no run has."""
        if replaced:
            views = tuple(replaced.get(at, view) for at, view in enumerate(seen.views))
            seen = seen._replace(views=views)
        with suppress(Exception):
            return seen.value_of(self._prop.declared) is True
        return None

    def _disk(self, id: Id, view: Any) -> set[str]:
        """The fields in the view of a crashed node that have outlasted the crash."""
        local = self._model.beginnings.boot(id)[0]
        volatile = {field.name for field in volatile_fields(local.__class__)}
        initial = self._initial_fields[id]
        fields = _fields(view)
        names = {name for name in fields if name not in initial or fields[name] != initial[name]}
        if hides_crash(view):
            return names - volatile
        if any(BY_LOCATION.owner(cls.__module__) is Owner.SHIPPED for cls in type(view).__mro__):
            # The flags of a standard view are offices, such as `leads`.
            return {name for name in names - volatile if fields[name] is not True} | {"up"}
        return (names | (fields.keys() & _fields(local).keys())) - volatile | {"up"}

    def _variants(self, at: int, id: Id, views: Sequence[Any]) -> Iterator[dict[int, Any]]:
        """The view of a crashed node with another value in one volatile field, by its place."""
        fields = _fields(views[at])
        for name in sorted(fields.keys() - self._disk(id, views[at]) - {"id"}):
            shown = [_fields(view)[name] for view in views if name in _fields(view)]
            for value in (*shown, *self._values_like(fields[name])):
                with suppress(Exception):
                    # A validator may refuse the value.
                    yield {at: _changed(views[at], {name: value})}

    def _values_like(self, value: Any) -> Sequence[Any]:
        if isinstance(value, bool):
            return [not value]
        if isinstance(value, Id):
            return self._ids
        if isinstance(value, Enum):
            return [*type(value)]
        return [type(value)()] if type(value) in (int, str, tuple, frozenset, FrozenDict) else []

    def _neutral(self, id: Id, view: Any, kept: Set[str]) -> Any:
        initial = self._initial_fields[id]
        peers = [fields for peer, fields in self._initial_fields.items() if peer.kind == id.kind]
        changes = {}
        for name, value in _fields(view).items():
            if name not in initial or name in kept:
                continue
            counts = Counter(fields[name] for fields in peers if name in fields)
            usual = max([initial[name], *counts], key=counts.__getitem__)
            changes[name] = False if usual is True or value is True else usual
        return _changed(view, changes)

    @cached_property
    def _model(self) -> ModelCache:
        return ModelCache(self._protocol)

    @cached_property
    def _initial_fields(self) -> dict[Id, dict[str, Any]]:
        """Those of the view of each process, in the state to which a crash resets it."""
        model = self._model
        return {id: _fields(model.view(model.beginnings.boot(id)[0])) for id in self._ids}


def _changed(view: Any, changes: Mapping[str, Any]) -> Any:
    if not has_fields(view):
        return changes.get(_WHOLE, view)
    return attrs.evolve(view, **changes) if is_record(type(view)) else view._replace(**changes)


def _with_only(id: Id, view: Any, names: Set[str]) -> Any:
    """A stand-in for a view, whose other fields cannot be read."""
    is_typed = bool(names) and is_record(type(view))
    stand_in = object.__new__(type(view)) if is_typed else SimpleNamespace()
    for name in names:
        object.__setattr__(stand_in, name, getattr(view, name, None))
    with suppress(AttributeError):
        object.__setattr__(stand_in, "id", id)
    return stand_in


def _fields(view: Any) -> dict[str, Any]:
    """The values of a view, by the names of the arguments that set them."""
    if isinstance(view, Id):
        return {_WHOLE: view}
    if is_record(type(view)):
        fields = [field for field in attrs.fields(type(view)) if field.init]
        return {field.alias or field.name: getattr(view, field.name) for field in fields}
    return dict(view._asdict()) if hasattr(view, "_fields") else {_WHOLE: view}
