"""Finds the steps that wrote the conflicting items of a collection.

The last change of a set or a map need not be the one that matters, and one collection can hold both
values of a conflict.
"""

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Any

import attrs

from splitbrain.runs.explanations.conflict import CellChange, Conflict
from splitbrain.spec.frozen_dict import FrozenDict
from splitbrain.spec.values import Id, same

#: A larger collection is not taken apart.
MOST_ITEMS = 32

_ABSENT = object()


def writes_of_items(
    conflict: Conflict, change: CellChange, *, is_alone: bool
) -> dict[Any, CellChange]:
    """The items on which the result depends, by key, each with the change that wrote it.

    Empty if they are unknown, or if the result also depends on an item that is missing or initial.

    Args:
        change: One of `Conflict.needed_changes`.
        is_alone: No other cell takes part. Only then is a tuple taken apart, because between logs
            the positions of the entries matter.
    """
    if type(change.value) is tuple and not is_alone:
        return {}
    values = [conflict.value(step, change.cell) for step in range(change.step + 1)]
    steps = steps_of_items(values, partial(conflict.suffices, change))
    return {key: CellChange(step, change.cell, values[step]) for key, step in steps.items()}


def steps_of_items(values: Sequence[Any], suffices: Callable[..., bool]) -> dict[Any, int]:
    """As `writes_of_items`, with the numbers of the steps, for a field or a history.

    Args:
        values: The collection at the start, and after each step.
        suffices: Whether the result stays with another last value. It takes `keeps_reason`.
    """
    items = _items(values[-1])
    if len(items) > MOST_ITEMS:
        return {}
    # The first round keeps the conflict that the reason describes, if there are several. The second
    # drops the items that only the words of the reason need.
    for keeps_reason in (True, False):
        for key in reversed([*items]):
            others = {other: item for other, item in items.items() if other != key}
            if suffices(_collection(values[-1], others), keeps_reason=keeps_reason):
                items = others
    steps = {key: _step_of(values, suffices, items, key) for key in items}
    if not steps or 0 in steps.values():
        return {}
    return steps if suffices(values[max(steps.values())]) else {}


def _step_of(
    values: Sequence[Any], suffices: Callable[..., bool], items: dict[Any, Any], key: Any
) -> int:
    """The step since which one item has been good for the result; 0 if it always was."""
    for step in range(len(values) - 1, 0, -1):
        if same(values[step - 1], values[step]):
            continue
        earlier = _items(values[step - 1]).get(key, _ABSENT)
        if earlier is _ABSENT:
            return step
        if earlier == items[key]:
            continue
        # A later step may change another field of a record than those that are in conflict.
        with_earlier = _collection(values[-1], items | {key: earlier})
        if not (_is_record(earlier) and suffices(with_earlier)):
            return step
    return 0


def _is_record(value: Any) -> bool:
    has_fields = attrs.has(type(value)) or hasattr(value, "_fields")
    return has_fields and not isinstance(value, Id)


def _items(value: Any) -> dict[Any, Any]:
    """The items of a collection by their keys; empty for any other value."""
    if isinstance(value, FrozenDict):
        return dict(value)
    if type(value) is frozenset:
        # The order of a set differs between processes.
        return {item: item for item in sorted(value, key=repr)}
    return dict(enumerate(value)) if type(value) is tuple else {}


def _collection(like: Any, items: Mapping[Any, Any]) -> Any:
    return FrozenDict(items) if isinstance(like, FrozenDict) else type(like)(items.values())
