"""Compares the annotated view classes of a model with those that its properties need."""

import inspect
from annotationlib import ForwardRef
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cache
from typing import Any

import attrs

from splitbrain.errors import ModelError, did_you_mean
from splitbrain.spec.inspection.annotations import parts_of
from splitbrain.spec.locality import is_shipped_function
from splitbrain.spec.properties import Property, folds_of
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.values import is_record


def check_views(protocol: type[Protocol], prop: Property) -> None:
    """Raise ModelError if the property needs a view that the model does not provide."""
    # The default view is the local state.
    has_views = protocol.view is not Protocol.view
    shows = protocol.view if has_views else protocol.initial
    for wanted in filter(None, _required_views(prop)):
        for cls in classes_in(shows):
            if not issubclass(cls, wanted):
                family = " or ".join(each.__name__ for each in wanted)
                code = inspect.unwrap(shows).__code__
                raise ModelError(
                    f"{code.co_filename}:{code.co_firstlineno}: {protocol.__name__} lists the"
                    f" property {prop.name}, which needs a {family}, but its view is a"
                    f" {cls.__name__}: "
                    + (
                        f"return a {family} from view, or a subclass of both"
                        if has_views
                        else f"add a method view(self, s) that returns a {family}"
                    )
                )


def users_fields(properties: Sequence[Property]) -> list[tuple[Any, tuple[str, ...]]]:
    """The functions with a user's `fields=` that these properties need, each with its fields."""
    asked = [each for prop in properties for each in (prop, prop.about) if each]
    declared = [(each.function, each.fields) for each in asked if not each.is_shipped]
    declared += [(each.update, each.fields) for each in folds_of(properties) if not each.is_shipped]
    return [(function, fields) for function, fields in declared if fields]


def check_fields(properties: Sequence[Property], views: Iterable[Any]) -> None:
    """Raise ModelError if a user's `fields=` has a name that none of these views has."""
    examples = {type(view): view for view in views}.values()
    if not examples:
        # A property of steps sees no view if the model takes no step.
        return
    known = {name for view in examples for name in dir(view)}
    for function, fields in users_fields(properties):
        for name in fields:
            if name != "id" and name not in known:
                code = inspect.unwrap(function).__code__
                public = [each for each in known if not each.startswith("_")]
                raise ModelError(
                    f"{code.co_filename}:{code.co_firstlineno}: {function.__name__} declares the field"
                    f" {name!r}, which no view has{did_you_mean(name, public)}: correct fields="
                )


def missing_family(function: Callable[..., Any], error: BaseException) -> str:
    """If a shipped property or history failed on a view of another family, say so."""
    view = error.obj if isinstance(error, AttributeError) else None
    if not is_shipped_function(function) or not hasattr(view, "id"):
        return ""
    wanted = classes_in(function, 0) + classes_in(function, 2)
    families = [c for c in wanted if "id" in attrs.fields_dict(c) and not isinstance(view, c)]
    if not families:
        return ""
    family = families[0].__name__
    return (
        f"{function.__name__} needs a {family} of every node, but the view of"
        f" {getattr(view, 'id', '')} is a {view.__class__.__name__}, which has no field"
        f" {getattr(error, 'name', '')}: return a {family} from view, or a subclass of it"
    )


def _required_views(prop: Property) -> Iterator[tuple[type, ...]]:
    """The view classes that a property and its dependencies take."""
    for asked in filter(None, (prop, prop.about)):
        if not asked.blind:
            yield classes_in(asked.function, 0)
        for fold in asked.folds:
            yield classes_in(fold.update, 2)


@cache
def classes_in(function: Callable[..., Any], place: int | None = None) -> tuple[type, ...]:
    """The frozen classes in the annotation of a function's result, or of this argument."""
    try:
        signature = inspect.signature(function, eval_str=True)
    except Exception:
        return ()  # The annotation may use names that exist only for type checkers.
    named = [parameter.annotation for parameter in signature.parameters.values()]
    named = [signature.return_annotation] if place is None else named[place : place + 1]
    parts = [part for annotation in named for part in parts_of(annotation)]
    if any(isinstance(part, ForwardRef) for part in parts):
        return ()  # So may an alias, and then its classes are not all known.
    return tuple(p for p in parts if isinstance(p, type) and (is_record(p) or attrs.has(p)))
