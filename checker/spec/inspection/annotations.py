"""Reads signatures and annotations, which may have names that exist only for type checkers.

Python evaluates an annotation when it is first read. Such a name becomes a `ForwardRef` here, where
the defaults of `inspect` would raise NameError.
"""

import inspect
from annotationlib import Format, call_evaluate_function, get_annotations
from collections.abc import Callable, Iterator
from typing import Any, TypeAliasType, TypeVar, get_args, get_origin


def signature_of(function: Callable[..., Any]) -> inspect.Signature:
    """Like `inspect.signature`."""
    return inspect.signature(function, annotation_format=Format.FORWARDREF)


def own_annotations(owner: type | Callable[..., Any]) -> dict[str, Any]:
    """The annotations of a function, or of a class without those of its bases."""
    return get_annotations(owner, format=Format.FORWARDREF)


def unaliased(annotation: Any, format: Format = Format.FORWARDREF) -> Any:
    """The type for which a `type` alias stands. Any other annotation is returned unchanged."""
    seen = set()
    while (alias := _alias_of(annotation)) and alias not in seen:
        seen.add(alias)
        given = dict(zip(alias.__type_params__, get_args(annotation), strict=False))
        annotation = call_evaluate_function(alias.evaluate_value, format)
        if isinstance(annotation, TypeVar):
            annotation = given.get(annotation, annotation)
        elif given and get_origin(annotation) and annotation.__parameters__:
            annotation = annotation[*(given.get(each, each) for each in annotation.__parameters__)]
    return annotation


def parts_of(annotation: Any, enclosing: tuple[TypeAliasType, ...] = ()) -> Iterator[Any]:
    """An annotation and then its arguments at every depth, with `type` aliases resolved.

    Args:
        enclosing: The aliases around it. A recursive alias is not expanded again.
    """
    if (alias := _alias_of(annotation)) not in enclosing:
        annotation = unaliased(annotation)
        yield annotation
    for argument in get_args(annotation):
        yield from parts_of(argument, (*enclosing, alias) if alias else enclosing)


def _alias_of(annotation: Any) -> TypeAliasType | None:
    alias = get_origin(annotation) or annotation
    return alias if isinstance(alias, TypeAliasType) else None
