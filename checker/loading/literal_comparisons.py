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
_ADVICE = {
    "an id": "compare str(id) with a name such as 'n1', or id.number with a number",
    "an enum": "compare the .name or the .value of the enum, or two members",
    "a set": "write set() or {1, 2} for a set, and len() for its size",
}


class GuardedComparisons(ast.NodeTransformer):
    """Replaces `==` and `in` with calls of the `GUARDS`, wherever one side is a literal."""

    def __init__(self, enums: Collection[str]) -> None:
        self._enums = enums

    def visit_Compare(self, node: ast.Compare) -> ast.expr:
        self.generic_visit(node)
        operator, *further = node.ops
        sides = [node.left, *node.comparators]
        if further or not any(map(self._is_literal, sides)):
            return node
        if isinstance(operator, ast.Eq | ast.NotEq):
            guard = "_equals"
        elif isinstance(operator, ast.In | ast.NotIn):
            guard = "_is_in"
        else:
            return node
        call = ast.Call(ast.Name(guard, ast.Load()), sides, [])
        return ast.UnaryOp(ast.Not(), call) if isinstance(operator, ast.NotEq | ast.NotIn) else call

    def _is_literal(self, node: ast.expr) -> bool:
        match node:
            case ast.Constant() | ast.Dict():
                return True
            case ast.Tuple(items) | ast.List(items) | ast.Set(items):
                return all(map(self._is_literal, items))
            case ast.Attribute(value=ast.Name(name)):
                return name in self._enums
        return False


def _equals(left: Any, right: Any) -> bool:
    _require_alike(left, [right])
    return bool(left == right)


def _is_in(item: Any, container: Any) -> bool:
    if isinstance(container, str):
        return item in container
    members = list(container)
    _require_alike(item, members)
    return item in members


def _require_alike(value: Any, others: list[Any]) -> None:
    """Raise TypeError if the value can equal none of the others. None can stand in for any kind."""
    others = [other for other in others if other is not None]
    kind = _kind(value)
    if value is None or not others or kind in map(_kind, others):
        return
    # The message must not depend on the order of a set.
    other = min(others, key=repr)
    advice = _ADVICE.get(kind) or _ADVICE.get(
        _kind(other), "if both can occur, compare their str()"
    )
    raise TypeError(
        f"{value!r} is {kind}, and {other!r} is {_kind(other)}, so they differ: {advice}"
    )


def _kind(value: Any) -> str:
    kinds = (kind for cls, kind in _KINDS.items() if isinstance(value, cls))
    return next(kinds, f"a {type(value).__name__}")


#: The variables that a rewritten expression needs.
GUARDS = {"_equals": _equals, "_is_in": _is_in}
