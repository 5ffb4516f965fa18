"""Names the handlers that never acted, and the fields that properties read but that never changed."""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import partial
from types import CodeType, FunctionType, MethodType
from typing import Any, NamedTuple

from splitbrain.checks.report import Report, Result
from splitbrain.search.monitor import Verdict
from splitbrain.search.sources import is_model_module
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property

#: These change only by a fault, if at all.
_FIXED_FIELDS = ("id", "up")
#: The most names in a line.
_MAX_NAMES = 6


class Inactivity(NamedTuple):
    """handlers: each with its message, if it has one."""

    handlers: list[str]
    fields: list[str]

    def lines(self) -> Iterator[str]:
        if self.handlers:
            yield f"called, but never changed a state or sent a message: {_few(self.handlers)}"
        if self.fields:
            yield f"read by a property, but never changed: {_few(self.fields)}"


def inactivity(report: Report) -> Inactivity:
    """Nothing is named unless some search has visited every state, and found no violation."""
    system = _completely_searched(report, report.results)
    if system is None or not system.subject.is_pure:
        return Inactivity([], [])
    model = system.model_cache
    handlers = []
    missing = report.missing
    for handler in model.table:
        if model.activity.has_acted.get(handler.name) is not False:
            continue
        if handler.message:
            handlers.append(f"{handler.name} ({handler.message.__name__})")
        elif system.event_names.of_handlers[handler] not in missing:
            handlers.append(handler.name)
    return Inactivity(handlers, _constant_fields(report))


def _constant_fields(report: Report) -> list[str]:
    # A search computes every view only for a property that needs them until its end.
    system = _completely_searched(report, [r for r in report.results if not r.property.blind])
    if system is None:
        return []
    first_views = system.views(next(system.initial_states()))
    read = _names_read(report.plan.properties, {*map(type, first_views)}).difference(_FIXED_FIELDS)
    system.model_cache.note_views(read)
    has_changed = system.model_cache.activity.has_changed
    return sorted(name for name in read if has_changed.get(name) is False)


def _completely_searched(report: Report, results: Iterable[Result]) -> System | None:
    """The system of a complete search that has given one of these results."""
    if report.verdict not in (Verdict.HOLDS, Verdict.VACUOUS):
        return None
    names = {name for search in report.searches if search.complete for name in search.properties}
    for result in results:
        # A witness is decided early.
        if result.property.name in names and not result.run:
            return result.system or report.system
    return None


def _names_read(properties: Iterable[Property], view_classes: set[type]) -> set[str]:
    """The attributes in the code of properties, of their histories and of all that they call.

    Running them instead would show only what they read in some states.
    """
    names = set[str]()
    waiting: list[Any] = []
    for prop in properties:
        waiting += [prop.function, *(fold.update for fold in prop.folds)]
    seen = set[FunctionType]()
    for value in waiting:
        if isinstance(value, partial):
            waiting += [value.func, *value.args]
        elif isinstance(value, property):
            waiting.append(value.fget)
        elif isinstance(value, MethodType):
            waiting.append(value.__func__)
        elif isinstance(value, FunctionType) and value not in seen:
            seen.add(value)
            for cell in value.__closure__ or ():
                with suppress(ValueError):
                    waiting.append(cell.cell_contents)
            if _is_model_code(value):
                used = [*_names_in(value.__code__)]
                names.update(used)
                waiting += map(value.__globals__.get, used)
                waiting += [getattr(cls, name, None) for cls in view_classes for name in used]
    return names


def _is_model_code(function: FunctionType) -> bool:
    """The names in a wrapper or in a library are not those of views."""
    module = function.__globals__
    return is_model_module(module.get("__name__", ""), module.get("__file__") or "")


def _names_in(code: CodeType) -> Iterator[str]:
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _names_in(constant)


def _few(names: list[str]) -> str:
    rest = len(names) - _MAX_NAMES
    return ", ".join(names[:_MAX_NAMES]) + (f" and {rest} more" if rest > 0 else "")
