"""Finds the steps that wrote the conflicting items of a collection.

The last change of a set or a map need not be the one that matters, and one collection can hold both
values of a conflict.
"""

from collections.abc import Mapping
from typing import Any

import attrs

from splitbrain.runs.explanations.conflict import CellChange, Conflict
from splitbrain.spec.frozen_dict import FrozenDict
from splitbrain.spec.values import Id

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
    items = _items(change.value)
    if len(items) > MOST_ITEMS or (type(change.value) is tuple and not is_alone):
        return {}
    # The first round keeps the conflict that the reason describes, if there are several. The second
    # drops the items that only the words of the reason need.
    for keeps_reason in (True, False):
        for key in reversed([*items]):
            others = {other: item for other, item in items.items() if other != key}
            fewer = _collection(change.value, others)
            if conflict.suffices(change, fewer, keeps_reason=keeps_reason):
                items = others
    writes = {}
    for key in items:
        write = _write_of(conflict, change, items, key)
        if write is None:
            return {}
        writes[key] = write
    latest = max(writes.values(), key=lambda write: write.step, default=change)
    return writes if conflict.suffices(change, latest.value) else {}


def _write_of(
    conflict: Conflict,
    change: CellChange,
    items: dict[Any, Any],
    key: Any,
) -> CellChange | None:
    """The change since which one item has been good for the result; None if it always was."""
    history = [
        each for each in conflict.changes if each.cell == change.cell and each.step <= change.step
    ]
    for write in history[::-1]:
        earlier = _items(conflict.value(write.step - 1, change.cell)).get(key, _ABSENT)
        if earlier is _ABSENT:
            return write
        if earlier == items[key]:
            continue
        # A later step may change another field of a record than those that are in conflict.
        with_earlier = _collection(change.value, items | {key: earlier})
        if not (_is_record(earlier) and conflict.suffices(change, with_earlier)):
            return write
    return None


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
