"""Finds the steps that wrote the conflicting items of a collection.

The last change of a set or a map need not be the one that matters, and one collection can hold both
values of a conflict.
"""

from collections.abc import Mapping
from typing import Any

from splitbrain.runs.conflict import CellChange, Conflict
from splitbrain.spec.frozen_dict import FrozenDict

#: A larger collection is not taken apart.
MOST_ITEMS = 32

_ABSENT = object()


def writes_of_items(conflict: Conflict, change: CellChange, *, is_alone: bool) -> list[CellChange]:
    """The changes that wrote the items on which the result depends; empty if they are unknown.

    Args:
        change: One of `Conflict.needed_changes`.
        is_alone: No other cell takes part. Only then is a tuple taken apart, because between logs
            the positions of the entries matter.
    """
    items = _items(change.value)
    if not 1 < len(items) <= MOST_ITEMS or (type(change.value) is tuple and not is_alone):
        return []
    # The first round keeps the conflict that the reason describes, if there are several. The second
    # drops the items that only the words of the reason need.
    for keeps_reason in (True, False):
        for key in reversed([*items]):
            others = {other: item for other, item in items.items() if other != key}
            fewer = _collection(change.value, others)
            if conflict.suffices(change, fewer, keeps_reason=keeps_reason):
                items = others
    history = [c for c in conflict.changes if c.cell == change.cell and c.step <= change.step]
    writes = [_write_of(conflict, change, items, key, history) for key in items]
    found = [write for write in writes if write is not None]
    # The result may also depend on what is missing.
    latest = max(found, key=lambda write: write.step, default=change)
    if not conflict.suffices(change, latest.value):
        found.append(change)
    return found


def _write_of(
    conflict: Conflict,
    change: CellChange,
    items: dict[Any, Any],
    key: Any,
    history: list[CellChange],
) -> CellChange | None:
    """The change since which one item has been good for the result; None if it always was."""
    for write in reversed(history):
        earlier = _items(conflict.value(write.step - 1, change.cell)).get(key, _ABSENT)
        if earlier is _ABSENT:
            return write
        if earlier == items[key]:
            continue
        if not conflict.suffices(change, _collection(change.value, items | {key: earlier})):
            return write
    return None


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
