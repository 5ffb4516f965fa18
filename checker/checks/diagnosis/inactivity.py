"""Names the handlers that never acted, and the fields that properties read but that never changed."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

import attrs

from splitbrain.checks.diagnosis.parts import fields_of
from splitbrain.checks.read_names import names_read
from splitbrain.checks.report import Report, Result
from splitbrain.search.monitor import Verdict
from splitbrain.search.sources import is_shipped
from splitbrain.semantics.environment import Budget
from splitbrain.semantics.event_names import handler_label
from splitbrain.semantics.system import System
from splitbrain.spec.epochs import spread_of
from splitbrain.spec.protocol import Handler

#: The fields of the standard views that change only by a fault or a reconfiguration, if at all.
_FIXED_FIELDS = {"id", "up", "member"}
#: The most names in a line.
_MAX_NAMES = 6
#: The search without faults ends after this many states if all the handlers that it called have acted.
_MIN_STATES = 100
#: Otherwise it gives up after this many.
_MAX_STATES = 3_000


class Inactivity(NamedTuple):
    """A handler is named with its message."""

    handlers: list[str]
    #: Handlers that act only after a fault.
    without_faults: list[str]
    fields: list[str]

    def lines(self) -> Iterator[str]:
        idle = [*self.handlers, *(f"{name} in runs without faults" for name in self.without_faults)]
        if idle:
            yield f"called, but never changed a state or sent a message: {few(idle)}"
        if self.fields:
            yield f"read by a property, but never changed: {few(self.fields)}"


def inactivity(report: Report) -> Inactivity:
    """Nothing is named unless some search has visited every state, and found no violation."""
    system = completely_searched(report, report.results)
    if system is None or not system.subject.is_pure:
        return Inactivity([], [], [])
    idle = _idle_handlers(system)
    if is_shipped(type(system.protocol)):
        # It keeps settings in fields, and has handlers for settings that may be off.
        return Inactivity([handler_label(h) for h in idle if h.message], [], [])
    # A timer that changes nothing is no step, so the report already says that it never happened.
    names = system.event_names.of_handlers
    handlers = [handler_label(h) for h in idle if h.message or names[h] not in report.missing]
    without_faults = [*map(handler_label, _idle_without_faults(system))]
    return Inactivity(handlers, without_faults, _constant_fields(report))


def _idle_handlers(system: System) -> list[Handler]:
    model = system.model_cache
    return [h for h in model.table if model.has_acted.get(handler_label(h)) is False]


def _idle_without_faults(searched: System) -> list[Handler]:
    """A handler that ignores all its messages may still act by accident, as after a restart."""
    budget = Budget(requests=searched.environment.budget.requests)
    # A search that shifts epochs has not visited these states.
    if budget == searched.environment.budget or spread_of(searched.protocol):
        return []
    system = System(searched.protocol, attrs.evolve(searched.environment, budget=budget))
    known = _idle_handlers(searched)
    waiting = [*system.initial_states()]
    seen = {*waiting}
    suspects = []
    while waiting:
        for _, state in system.successors(waiting.pop()):
            if state not in seen:
                seen.add(state)
                waiting.append(state)
        suspects = [h for h in _idle_handlers(system) if h.message and h not in known]
        if len(seen) > (_MAX_STATES if suspects else _MIN_STATES):
            return []
    return suspects


def _constant_fields(report: Report) -> list[str]:
    # A search computes every view only for a property that needs them until its end.
    system = completely_searched(report, [r for r in report.results if not r.property.blind])
    if system is None:
        return []
    classes = {*map(type, system.model_cache.views_seen())}
    # `unchanged_fields.py` names those of an --invariant.
    properties = [prop for prop in report.plan.properties if not prop.expression]
    read = {name for prop in properties for name in names_read(prop, classes)}
    fields = set[str]()
    changed = set[str]()
    for views in system.model_cache.views_by_process().values():
        # A process may have views of several classes.
        for sample in {type(view): view for view in views}.values():
            for name in (fields_of(sample).keys() & read) - changed - _FIXED_FIELDS:
                fields.add(name)
                value = getattr(sample, name)
                if any(getattr(view, name, attrs.NOTHING) != value for view in views):
                    changed.add(name)
    return sorted(fields - changed)


def completely_searched(report: Report, results: Iterable[Result]) -> System | None:
    """The system of a complete search that has given one of these results.

    None for the continuations of a run, because what never happens there may happen in that run.
    """
    if report.continues_a_run or report.verdict not in (Verdict.HOLDS, Verdict.VACUOUS):
        return None
    for result in results:
        # A witness is decided early.
        if not result.run and (system := report.tally.complete_systems.get(result.property.name)):
            return system
    return None


def few(names: list[str]) -> str:
    """The first names, and the number of the others."""
    rest = len(names) - _MAX_NAMES
    return ", ".join(names[:_MAX_NAMES]) + (f" and {rest} more" if rest > 0 else "")
