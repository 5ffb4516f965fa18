"""Describes a step by facts that know no protocol, and are the same for all processes of a role.

A fact is a field with its value, a view, a history, a message in flight, the faults of a process, or
the way in which a step has changed the fields of a process.
"""

from collections import Counter
from collections.abc import Hashable, Iterator
from enum import Enum
from typing import Any, NamedTuple

import attrs

from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.storage import memory
from splitbrain.semantics.system import System
from splitbrain.semantics.world import World
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.values import Id

#: Facts are numbered in the order of their first occurrence.
Fact = int


class Novelty(NamedTuple):
    """The facts that a step has made true of one process or history, and all that are true then."""

    changed: list[Fact]
    context: frozenset[Fact]


class _Part(NamedTuple):
    """A local state with its faults, or a history."""

    #: It is kept so that its `id()` stays in use.
    value: Any
    fields: tuple[Any, ...]
    own_facts: frozenset[Fact]
    #: The same facts from the viewpoint of another process.
    peer_facts: frozenset[Fact]


class _Faults(NamedTuple):
    is_down: bool
    is_paused: bool = False
    cut_outgoing: int = 0
    cut_incoming: int = 0


class Facts:
    """Numbers the facts of one system."""

    def __init__(self, system: System, *, ignores_delays: bool) -> None:
        """ignores_delays: whether partitions and pauses are no facts."""
        self._system = system
        self._ignores_delays = ignores_delays
        #: For each fact, the number of what it is about, such as one field of a role.
        self.topics: list[int] = []
        self._topic_numbers: dict[Hashable, int] = {}
        self._numbers: dict[Hashable, Fact] = {}
        self._parts: dict[Hashable, _Part] = {}
        #: By the `id()` of each envelope, which is kept so that the id stays in use.
        self._messages: dict[int, tuple[Envelope, Fact]] = {}
        self._shapes: dict[Hashable, Hashable] = {}
        self._faults: dict[World, list[_Faults]] = {}

    def number(self, topic: Hashable, value: Hashable) -> Fact:
        """The fact that a topic has this value."""
        fact = self._numbers.setdefault((topic, value), len(self.topics))
        if fact == len(self.topics):
            self.topics.append(self._topic_numbers.setdefault(topic, len(self._topic_numbers)))
        return fact

    def of_step(
        self, before: ClusterState, action: Action, after: ClusterState
    ) -> Iterator[Novelty]:
        """One item for each process or history that the step has changed."""
        parts = self._parts_of(after)
        messages = [self._message_fact(envelope) for envelope in after.flight]
        for old, new in zip(self._parts_of(before), parts, strict=True):
            if old is new:
                continue
            changed = [*(new.own_facts - old.own_facts)]
            if new.fields:
                directions = tuple(map(_direction, old.fields, new.fields))
                changed.append(self.number("change", (action.name, directions)))
            peers = [part.peer_facts for part in parts if part is not new]
            yield Novelty(changed, new.own_facts.union(messages, *peers))

    def _message_fact(self, envelope: Envelope) -> Fact:
        known = self._messages.get(id(envelope))
        if known is None:
            shape = self._shape(envelope.message, envelope.dst)
            known = self._messages[id(envelope)] = (
                envelope,
                self.number(type(envelope.message).__qualname__, shape),
            )
        return known[1]

    def _parts_of(self, state: ClusterState) -> list[_Part]:
        parts = []
        for node, faults in enumerate(self._faults_in(state.world)):
            key: Hashable = (node, id(state.locals[node]), faults)
            if key not in self._parts:
                self._parts[key] = self._local_part(node, state.locals[node], faults)
            parts.append(self._parts[key])
        for index, history in enumerate(state.history):
            key = (index, id(history))
            if key not in self._parts:
                shapes: dict[Hashable, Hashable] = {index: self._shape(history, None)}
                self._parts[key] = self._part(history, (), "history", shapes)
            parts.append(self._parts[key])
        return parts

    def _local_part(self, node: int, local: Any, faults: _Faults) -> _Part:
        own = self._system.ids[node]
        fields = _fields_of(memory(local))
        shapes: dict[Hashable, Hashable] = {
            index: self._shape(value, own) for index, value in enumerate(fields)
        }
        view = self._system.model_cache.view(local, not faults.is_down)
        shapes["view"] = self._shape(view, own)
        shapes["is flushed"] = memory(local) is local
        shapes["faults"] = faults
        return self._part(local, fields, own.kind, shapes)

    def _part(
        self, value: Any, fields: tuple[Any, ...], role: str, shapes: dict[Hashable, Hashable]
    ) -> _Part:
        own = [self.number(("own", role, name), shape) for name, shape in shapes.items()]
        peer = [self.number(("peer", self.topics[fact]), fact) for fact in own]
        return _Part(value, fields, frozenset(own), frozenset(peer))

    def _faults_in(self, world: World) -> list[_Faults]:
        if world not in self._faults:
            self._faults[world] = [self._faults_of(id, world) for id in self._system.ids]
        return self._faults[world]

    def _faults_of(self, id: Id, world: World) -> _Faults:
        if self._ignores_delays:
            return _Faults(id in world.down)
        outgoing = sum(sender == id for sender, _ in world.blocked)
        incoming = sum(receiver == id for _, receiver in world.blocked)
        return _Faults(id in world.down, id in world.paused, outgoing, incoming)

    def _shape(self, value: Any, own: Id | None) -> Hashable:
        """A value in which each process is replaced by its role, or by "self"."""
        if isinstance(value, Id):
            return "self" if value == own else value.kind
        if value is None or isinstance(value, int | str):
            return value
        shape = self._shapes.get((value, own))
        if shape is None:
            shape = self._shapes[value, own] = self._compound_shape(value, own)
        return shape

    def _compound_shape(self, value: Hashable, own: Id | None) -> Hashable:
        if isinstance(value, frozenset):
            return frozenset(Counter(self._shape(item, own) for item in value).items())
        if isinstance(value, tuple) or attrs.has(type(value)):
            return type(value), *[self._shape(item, own) for item in _fields_of(value)]
        return value


def has_raised_number(before: Any, after: Any) -> bool:
    """Whether a field of a local state has risen, as a term does."""
    pairs = zip(_fields_of(memory(before)), _fields_of(memory(after)), strict=False)
    return any(_is_lower(old, new) for old, new in pairs)


def is_outdated(message: Any, local: Any) -> bool:
    """Whether a message has a lower number than its receiver under the same name, such as `term`."""
    is_record = attrs.has(type(message))
    names = attrs.fields_dict(type(message)) if is_record else getattr(message, "_fields", ())
    return any(
        _is_lower(getattr(message, name), getattr(memory(local), name, None)) for name in names
    )


def _is_lower(first: Any, second: Any) -> bool:
    if isinstance(first, tuple) and isinstance(second, tuple) and first and second:
        # A ballot begins with its round.
        return _is_lower(first[0], second[0])
    return _is_number(first) and _is_number(second) and first < second


def _is_number(value: Any) -> bool:
    return isinstance(value, int) and not isinstance(value, bool)


def _fields_of(value: Any) -> tuple[Any, ...]:
    if attrs.has(type(value)):
        return tuple([getattr(value, field.name) for field in attrs.fields(type(value))])
    return value if isinstance(value, tuple) else (value,)


def _direction(old: Any, new: Any) -> Hashable:
    """How a field has changed. A phase, such as "leader", stands for itself."""
    if old is new or old == new:
        return "same"
    if isinstance(old, tuple | frozenset) and type(old) is type(new):
        old = len(old)
        new = len(new)
    if isinstance(old, int) and isinstance(new, int) and old != new:
        return "up" if new > old else "down"
    return new if new is None or isinstance(new, Enum | str) else "other"
