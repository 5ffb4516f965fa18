"""Lists the functions of an adapter that get views, and has each examined."""

import sys
from collections.abc import Iterable, Sequence
from inspect import isfunction
from typing import Any

import attrs

from splitbrain.implementation.comparisons.inference import Inference
from splitbrain.implementation.comparisons.inferred_types import (
    OTHER,
    UNKNOWN,
    VIEW,
    Inferred,
    joined,
    type_of_constant,
)
from splitbrain.implementation.comparisons.texts import check_texts
from splitbrain.implementation.declarations import Declarations
from splitbrain.implementation.view_data.views import view_classes
from splitbrain.spec.properties import Fold, Property
from splitbrain.spec.values import is_record


def check_comparisons(declarations: Declarations, properties: Iterable[Property]) -> None:
    """Raise ModelError for the first impossible comparison with a view of a known class."""
    classes = set(view_classes(declarations.adapter))
    driver_view = getattr(declarations.adapter, "view_class", None)
    if isinstance(driver_view, type) and is_record(driver_view):
        classes.add(driver_view)
    if not classes:
        return
    views = sorted(classes, key=repr)
    inference = Inference(views, _records_beside(views))
    # A shipped property may read a computed field.
    for name in sorted({name for cls in views for name in dir(cls) if not name.startswith("_")}):
        inference.attribute(VIEW, name)
    for prop in properties:
        _check_property(inference, prop)
        _check_texts(prop, views)
    if recovery := declarations.recovery:
        for function in filter(isfunction, (recovery.goal, recovery.voters, recovery.learners)):
            inference.call(function, VIEW)
            check_texts(function, (), views)
    # The guards of an `Implementation` get the code's own object, in which nothing is converted.
    if driver_view and hasattr(declarations.adapter, "build_command"):
        for event in declarations.events:
            for guard in filter(None, (event.when, event.limit)):
                inference.call(guard, type_of_constant(declarations.adapter))


def _check_property(inference: Inference, prop: Property) -> None:
    histories = [_history_type(inference, fold) for fold in prop.folds]
    inference.call(prop.function, *[VIEW] * prop.views, *histories, *[OTHER] * len(prop.words))
    if prop.about:
        _check_property(inference, prop.about)


def _check_texts(prop: Property, views: Sequence[type]) -> None:
    histories = [part for fold in prop.folds for part in (fold.update, fold.initial)]
    check_texts(prop.function, histories, views)
    if prop.about:
        _check_texts(prop.about, views)


def _history_type(inference: Inference, fold: Fold) -> Inferred:
    """The second update sees what the first one has collected."""
    initial = type_of_constant(fold.initial)
    first = inference.call(fold.update, initial if initial.is_empty else UNKNOWN, VIEW, VIEW)
    return joined([initial, inference.call(fold.update, joined([initial, first]), VIEW, VIEW)])


def _records_beside(views: Sequence[type]) -> list[type]:
    """The other records and named tuples that the modules of these classes know by name."""
    modules = [sys.modules.get(base.__module__) for cls in views for base in cls.__mro__]
    members = [member for module in modules for member in getattr(module, "__dict__", {}).values()]
    bases = {base for cls in views for base in cls.__mro__}
    return [cls for cls in dict.fromkeys(filter(_is_record, members)) if cls not in bases]


def _is_record(cls: Any) -> bool:
    # attrs knows each dataclass that has occurred in a view.
    if not issubclass(type(cls), type):
        return False
    return attrs.has(cls) or (issubclass(cls, tuple) and hasattr(cls, "_fields"))
