"""Finds the comparisons of an id with the name that reports print for it, which are never true."""

import ast
from collections.abc import Collection, Iterable, Iterator
from os.path import basename
from types import ModuleType

from splitbrain.loading.findings import LintFinding, finding_at
from splitbrain.loading.lost_explanations import functions_of
from splitbrain.loading.source import module_tree
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.values import Id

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


def missed_ids(system: System, prop: Property) -> Iterator[LintFinding]:
    """Those in a property, if the views of the search show that the field has ids and never text."""
    names = [str(id) for id in system.ids]
    for function, tree in functions_of(type(system.protocol), prop):
        for node in ast.walk(tree):
            if not (isinstance(node, ast.Compare) and _compares_with_name(node, names)):
                continue
            # The ids of real code equal their names, but have other hashes.
            if not (system.subject.is_pure or isinstance(node.comparators[0], ast.Set)):
                continue
            if isinstance(node.left, ast.Attribute) and _has_only_ids(system, node.left.attr):
                text = (
                    f"an id does not match its printed name, so this comparison in {prop.name}"
                    f" tests nothing: write `str({ast.unparse(node.left)})`"
                )
                yield finding_at(function, node, "property", text)


def _has_only_ids(system: System, field: str) -> bool:
    model = system.model_cache
    # A search with stored tables may have computed no view.
    views = [*map(model.view, model.beginnings.locals()), *model.views_seen()]
    values = [getattr(view, field, None) for view in views]
    has_ids = field in _IDS or any(isinstance(value, Id) for value in values)
    return has_ids and not any(isinstance(value, str) for value in values)


def _compares_with_name(comparison: ast.Compare, names: Collection[str]) -> bool:
    """Whether its right side is one of these names, or a collection with one."""
    right = comparison.comparators[0]
    items = getattr(right, "elts", [right])
    return any(isinstance(each, ast.Constant) and each.value in names for each in items)


def _is_suspect(comparison: ast.Compare, names: Collection[str], only_sets: bool) -> bool:
    if not _compares_with_name(comparison, names):
        return False
    right = comparison.comparators[0]
    path = ast.unparse(comparison.left).split(".")
    if only_sets:
        # Inside the adapter, ids are text.
        is_of_view = isinstance(comparison.left, ast.Attribute) and path[0] != "self"
        return is_of_view and isinstance(right, ast.Set)
    return path[-1] in _IDS
