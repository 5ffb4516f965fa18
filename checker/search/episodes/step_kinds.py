"""Describes steps without their values. A vote is of one kind, whatever its term and candidate."""

from collections import defaultdict
from collections.abc import Hashable, Mapping
from enum import Enum
from itertools import count
from typing import Any

from splitbrain.search.episodes.tables import LocalStep, Tables
from splitbrain.semantics.storage import memory
from splitbrain.spec.values import is_record, same, value_type


class StepKinds:
    """The kind of a step is its event, the directions in which fields change, and the classes of the
    messages that it sends."""

    def __init__(self, tables: Tables) -> None:
        self._tables = tables
        self._numbers: dict[Hashable, int] = defaultdict(count().__next__)
        #: By the `id()` of a step, and by those of two values. The tables keep them alive.
        self._of_step: dict[int, int] = {}
        self._of_change: dict[tuple[int, int], Hashable] = {}

    def number(self, step: LocalStep) -> int:
        """A small number for the kind of a step."""
        number = self._of_step.get(id(step))
        if number is None:
            before = memory(self._tables.locals.values[step.before])
            change = self._describe(before, memory(step.effect.local))
            sent = frozenset([envelope.message.__class__ for envelope in step.effect.sends])
            number = self._numbers[step.kind, step.name, change, sent]
            self._of_step[id(step)] = number
        return number

    def _change(self, before: Any, after: Any) -> Hashable:
        key = id(before), id(after)
        if key not in self._of_change:
            self._of_change[key] = self._describe(before, after)
        return self._of_change[key]

    def _describe(self, before: Any, after: Any) -> Hashable:
        """How a value has changed, without ids, numbers or keys; None if it has not."""
        cls = after.__class__
        if before.__class__ is not cls:
            return "cleared" if after is None else "set"
        if is_record(cls) or (cls is tuple and len(before) == len(after)):
            return self._describe_parts(before, after)
        if isinstance(after, Mapping):
            changes = {self._change(value, after.get(key)) for key, value in before.items()}
            if any(key not in before for key in after):
                changes.add("added")
            return frozenset(changes - {None}) or None
        return None if same(before, after) else _direction(before, after)

    def _describe_parts(self, before: Any, after: Any) -> Hashable:
        parts = value_type(after.__class__).parts
        assert parts
        changes = []
        for index, (old, new) in enumerate(zip(parts(before), parts(after), strict=True)):
            if old is not new and (change := self._change(old, new)):
                changes.append((index, change))
        return tuple(changes) or None


def _direction(before: Any, after: Any) -> Hashable:
    """For two different values of one class."""
    cls = after.__class__
    if isinstance(after, frozenset) and (after > before or after < before):
        return "added" if after > before else "removed"
    if cls is tuple and after[: len(before)] == before:
        return "added"
    if cls is int:
        return "up" if after > before else "down"
    # A word such as "leader" is a phase, whereas "value of n2" is data.
    is_word = cls is str and not any(map(str.isdigit, before + after))
    if is_word or isinstance(after, bool | Enum):
        return before, after
    return "replaced"
