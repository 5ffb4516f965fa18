"""Writes the `limit=` of advice, as code that can be pasted into a decorator."""

import ast
from collections.abc import Callable, Iterable

from splitbrain.loading.source import tree_of
from splitbrain.spec.properties import Property


def needing_whole_runs(properties: Iterable[Property]) -> list[str]:
    """The names of the properties that say nothing about a run that a `limit` cuts short."""
    names = (prop.name for prop in properties if prop.is_liveness or prop.kind == "at_rest")
    return list(dict.fromkeys(names))


def conjuncts(condition: ast.expr) -> list[ast.expr]:
    """The operands of an `and`, or else the condition itself."""
    if isinstance(condition, ast.BoolOp) and isinstance(condition.op, ast.And):
        return condition.values
    return [condition]


def joined_lambda(*conditions: ast.expr | Callable[..., bool] | None) -> str:
    """The source of a lambda that requires all conditions; "" if one of them cannot be quoted.

    Args:
        conditions: Expressions over `self` and `s`, and guards or limits, which may be absent.
    """
    operands = []
    for condition in filter(None, conditions):
        body = condition if isinstance(condition, ast.expr) else _lambda_body(condition)
        if body is None:
            return ""
        operands += conjuncts(body)
    joined = ast.BoolOp(ast.And(), operands) if len(operands) > 1 else operands[0]
    names = {part.id for part in ast.walk(joined) if isinstance(part, ast.Name)}
    parameters = "self, s" if "self" in names else "s"
    return f"lambda {parameters}: {ast.unparse(joined)}"


def _lambda_body(function: Callable[..., bool]) -> ast.expr | None:
    tree = tree_of(function)
    # The variables of a closure may not exist where the decorator is.
    if not isinstance(tree, ast.Lambda) or function.__closure__:
        return None
    return tree.body if ast.unparse(tree.args) in ("s", "self, s") else None
