"""Finds the comparisons of an id with the name that reports print for it, which are never true."""

import ast
from collections.abc import Collection, Iterable, Iterator
from os.path import basename
from types import ModuleType

from splitbrain.loading.source import module_tree

#: The variables and fields that have an id by convention.
_IDS = ("id", "src", "dst")


def id_comparisons(
    modules: Iterable[ModuleType], names: Collection[str], *, only_sets: bool
) -> Iterator[str]:
    """The "file:line" of each. only_sets: for real code, whose ids equal their names."""
    for module in modules:
        for node in ast.walk(module_tree(module.__name__) or ast.Module([], [])):
            if isinstance(node, ast.Compare) and _is_suspect(node, names, only_sets):
                yield f"{basename(str(module.__file__))}:{node.lineno}"


def _is_suspect(comparison: ast.Compare, names: Collection[str], only_sets: bool) -> bool:
    right = comparison.comparators[0]
    items = getattr(right, "elts", [right])
    if not any(isinstance(each, ast.Constant) and each.value in names for each in items):
        return False
    path = ast.unparse(comparison.left).split(".")
    if only_sets:
        # Inside the adapter, ids are text.
        is_of_view = isinstance(comparison.left, ast.Attribute) and path[0] != "self"
        return is_of_view and isinstance(right, ast.Set)
    return path[-1] in _IDS
