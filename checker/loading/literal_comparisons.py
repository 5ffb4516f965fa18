"""Makes it an error if an expression compares a literal with a value of another kind.

Reports print the id n1, the enum `Role.LEADER` and an empty set as `n1`, `LEADER` and `{}`. In Python,
none of them equals `"n1"`, `"LEADER"` or `{}`, so an invariant with such a comparison would just hold.
"""

import ast
from collections.abc import Collection, Mapping, Set
from enum import Enum
from typing import Any

from splitbrain.spec.values import Id

#: The first class that matches gives the kind. An enum that is also a string equals its text.
_KINDS: dict[Any, str] = {
    Id: "an id", str: "text", int | float: "a number", Enum: "an enum", Set: "a set",
    Mapping: "a mapping", tuple: "a tuple", list: "a list",
}  # fmt: skip
ADVICE = {
    "an id": "compare str(id) with a name such as 'n1', or id.number with a number",
    "an enum": "compare the .name or the .value of the enum, or two members",
    "a set": "write set() or {1, 2} for a set, and len() for its size",
}


def is_literal(node: ast.expr, enums: Collection[str]) -> bool:
    """Whether it is a constant, a member of one of these enums, or a container of such values."""
    match node:
        case ast.Constant() | ast.Dict():
            return True
        case ast.Tuple(items) | ast.List(items) | ast.Set(items):
            return all(is_literal(item, enums) for item in items)
        case ast.Attribute(value=ast.Name(name)):
            return name in enums
    return False


def equals_alike(left: Any, right: Any) -> bool:
    """`==`, for two values of one kind."""
    _require_alike(left, [right])
    return bool(left == right)


def differs_from_alike(left: Any, right: Any) -> bool:
    """`!=`, for two values of one kind."""
    return not equals_alike(left, right)


def is_among_alike(item: Any, container: Any) -> bool:
    """`in`, for a container with values of the item's kind."""
    if isinstance(container, str):
        return item in container
    members = list(container)
    _require_alike(item, members)
    return item in members


def is_not_among_alike(item: Any, container: Any) -> bool:
    """`not in`, for a container with values of the item's kind."""
    return not is_among_alike(item, container)


def _require_alike(value: Any, others: list[Any]) -> None:
    """Raise TypeError if the value can equal none of the others. None can stand in for any kind."""
    others = [other for other in others if other is not None]
    kind = _kind(value)
    if value is None or not others or kind in map(_kind, others):
        return
    # The message must not depend on the order of a set.
    other = min(others, key=repr)
    advice = ADVICE.get(kind) or ADVICE.get(_kind(other), "if both can occur, compare their str()")
    raise TypeError(
        f"{value!r} is {kind}, and {other!r} is {_kind(other)}, so they differ: {advice}"
    )


def _kind(value: Any) -> str:
    kinds = (kind for cls, kind in _KINDS.items() if isinstance(value, cls))
    return next(kinds, f"a {type(value).__name__}")
