"""Compares the fields of a view with their annotations, for the self-test of an adapter."""

from collections.abc import Iterator, Sequence
from functools import cache
from types import NoneType, UnionType
from typing import Any, Union, get_args, get_origin, get_type_hints

from splitbrain.spec.values import Id

_NAMES = {bool: "true or false", int: "an integer", str: "a string", NoneType: "null"}
_MAX_SHOWN_CHARACTERS = 60


def view_mistakes(view: Any, node: Id, nodes: Sequence[Id]) -> Iterator[tuple[str, str]]:
    """Each wrong field in the view of a node, with a message."""
    if getattr(view, "id", node) != node:
        yield "id", f"the view of {node} has the id {view.id}: report the name of the node itself"
    for field, annotation in _annotations(view.__class__).items():
        value = getattr(view, field, None)
        if hasattr(view, field) and not _conforms(value, annotation):
            shown = repr(value)[:_MAX_SHOWN_CHARACTERS]
            expected = _describe(annotation, nodes)
            yield field, f"`{field}` is {shown} in a view of {node}, but must be {expected}"
    yield from _committed_mistakes(view, node)


def _committed_mistakes(view: Any, node: Id) -> Iterator[tuple[str, str]]:
    committed = getattr(view, "committed", None)
    if getattr(view, "log", None) is None or not isinstance(committed, frozenset):
        return
    if not all(_conforms(item, tuple[int, Any]) and item[0] >= 1 for item in committed):
        advice = "must have pairs of an index, counted from 1, and the entry of `log` at that index"
        yield "committed", f"`committed` in a view of {node} {advice}"


@cache
def _annotations(view_class: type) -> dict[str, Any]:
    try:
        return get_type_hints(view_class)
    except NameError, TypeError:
        return {}


def _conforms(value: Any, annotation: Any) -> bool:
    """An annotation that this does not understand allows every value."""
    origin = get_origin(annotation)
    arguments = get_args(annotation)
    if origin in (Union, UnionType):
        return any(_conforms(value, each) for each in arguments)
    if origin in (tuple, frozenset) and arguments:
        # JSON has no sets, so a nested set arrives as a tuple.
        if not isinstance(value, tuple | frozenset):
            return False
        if _is_homogeneous(annotation):
            return all(_conforms(item, arguments[0]) for item in value)
        return len(value) == len(arguments) and all(map(_conforms, value, arguments))
    if annotation in (Id, *_NAMES):
        return isinstance(value, annotation)
    return True


def _is_homogeneous(annotation: Any) -> bool:
    return get_origin(annotation) is frozenset or get_args(annotation)[-1] is Ellipsis


def _describe(annotation: Any, nodes: Sequence[Id]) -> str:
    if annotation is Id:
        return f"the name of a node ({', '.join(map(str, nodes))}; translate the library's own ids)"
    origin = get_origin(annotation)
    parts = [_describe(each, nodes) for each in get_args(annotation)]
    if origin in (Union, UnionType):
        return " or ".join(parts)
    if origin in (tuple, frozenset) and parts:
        if _is_homogeneous(annotation):
            return f"a list in which each item is {parts[0]}"
        return f"[{', '.join(parts)}]"
    return _NAMES.get(annotation, "any value")
