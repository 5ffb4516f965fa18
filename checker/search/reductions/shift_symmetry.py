"""Verifies that a model's behaviour is invariant under raising all epochs."""

from collections.abc import Callable
from functools import partial
from typing import Any

from splitbrain.errors import CallError, UnsoundError
from splitbrain.search.determinism import behaviour, holds, place_of
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.calls.invoke import place
from splitbrain.semantics.calls.merged_views import Declaration
from splitbrain.semantics.system import System
from splitbrain.spec.epochs import FAR
from splitbrain.spec.properties import Property
from splitbrain.spec.values import same


def verify_shifts(system: System, monitor: Monitor) -> None:
    """Raise UnsoundError unless every call of the search commutes with raising all epochs."""
    model = system.model_cache
    shifted = system.model_cache.shifts.shifted
    evaluated: dict[Property, Any] = {**monitor.values, **system.bound_results}
    for rounds in (1, FAR):

        def commutes(
            call: Callable[..., Any], args: Any, result: Any, rounds: int = rounds
        ) -> bool:
            try:
                again = behaviour(system, call(*(shifted(arg, rounds) for arg in args)))
            except CallError:
                return False
            return same(shifted(behaviour(system, result), rounds), again)

        for call in model.calls:
            if call.is_start:
                # It takes no epoch. The faults that return to its result are verified below.
                continue
            # A handler calls its guard, which adds to the results.
            for *args, result in [*call.results.values()]:
                if _is_near(system, args) and not commutes(call.compute, args, result):
                    _refuse(place_of(system, call, args), args)
        views = [view for view in model.views_seen() if _is_near(system, [view])]
        declarations: list[Declaration] = [*evaluated, *monitor.properties, *system.folds]
        system.merged_views.verify_mapping(declarations, views, partial(shifted, rounds=rounds))
        for prop, results in evaluated.items():
            for args, result in [*results.items()]:
                if not commutes(
                    lambda *a, p=prop: holds(system, monitor, p, *a), args, result is True
                ):
                    _refuse(place(prop.function), args)
        for kind, before, after in [*model.harms_seen.values()]:
            if _is_near(system, [before]):
                results = [
                    effect.local for effect in model.harmed(kind, shifted(before, rounds), True)
                ]
                if not any(same(shifted(after, rounds), each) for each in results):
                    _refuse(f"a {kind}, which resets the fields that are not durable(),", [before])


def _is_near(system: System, args: list[Any]) -> bool:
    """Whether the arguments come from the search, rather than from a shift by FAR."""
    return (system.model_cache.shifts.joint_span(args) or (0, 0))[1] < FAR // 2


def _refuse(what: str, args: Any) -> None:
    raise UnsoundError(
        f"{what.rstrip(',')}: the result changes if all epochs are raised, so an endless run cannot be"
        " searched as a cycle. Derive every epoch from those in the state or message, or use bounded"
        f" integers\n  called with {', '.join(map(str, args))}"
    )
