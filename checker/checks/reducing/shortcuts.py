"""Cheaper ways for a reduced search to show that a property holds.

A shortcut never shows a violation. If it fails, the property gets the search that was planned for it.
docs/development/reductions.md has the arguments.
"""

import sys
from collections.abc import Set

import attrs

from splitbrain.checks.planner import PlannedSearch
from splitbrain.checks.report import Report
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import DEAD_MESSAGES, EPOCH_SHIFT
from splitbrain.spec.properties import Fold, Property


class WrongShortcutError(Exception):
    """The shortcuts of these properties may have ended a search, which must be repeated."""

    def __init__(self, names: Set[str]) -> None:
        super().__init__(", ".join(sorted(names)))
        self.names = frozenset(names)


class Shortcuts:
    """The shortcuts of one search.

    Attributes:
        search: The one to run in its place.
        replaced: The names of the properties that have a shortcut.
    """

    def __init__(self, planned: PlannedSearch, failed: Set[str]) -> None:
        """
        Args:
            failed: The names of the properties that get no shortcut.
        """
        stronger = {
            prop: attrs.evolve(prop.implied_by, name=prop.name)
            for prop in planned.properties
            if prop.implied_by and prop.name not in failed and _saves_history(planned, prop)
            if _is_declared_with(prop, prop.implied_by)
        }
        #: The property that was asked for, by the one that a shortcut checks.
        self._asked = {checked: asked for asked, checked in stronger.items()}
        self.replaced = frozenset(prop.name for prop in stronger)
        checked = [stronger.get(prop, prop) for prop in planned.properties]
        self.search = planned._replace(properties=tuple(checked))

    def _refuted(self, report: Report) -> frozenset[str]:
        if report.exploration.halted:
            return frozenset()
        if report.exploration.failure:
            return self.replaced
        violated = {each.property for each in report.results if each.verdict is Verdict.VIOLATED}
        return frozenset(checked.name for checked in self._asked if checked in violated)

    def conclude(self, report: Report) -> tuple[Report, frozenset[str]]:
        """The report on the properties as they were asked for, and the names that it leaves open.

        Raises WrongShortcutError.
        """
        if not self._asked:
            return report, frozenset()
        if refuted := self._refuted(report):
            raise WrongShortcutError(refuted)
        results = []
        left_open = set()
        for result in report.results:
            asked = self._asked.get(result.property)
            if asked is None:
                results.append(result)
            elif _is_final(report, result.verdict):
                results.append(attrs.evolve(result, property=asked))
            else:
                left_open.add(asked.name)
        names = tuple(result.property.name for result in results)
        searches = (attrs.evolve(report.searches[0], properties=names),) if names else ()
        return attrs.evolve(report, results=tuple(results), searches=searches), frozenset(left_open)


def _is_final(report: Report, verdict: Verdict) -> bool:
    if verdict is Verdict.HOLDS:
        # A history tells processes apart by the ids in their views, but a step by their places.
        return report.system.model_cache.views_have_own_ids()
    return verdict is Verdict.UNDETERMINED


def _is_declared_with(prop: Property, stronger: Property) -> bool:
    """A copy that was made with `evolve` may mean something else, and still has `implied_by`."""
    return getattr(sys.modules[stronger.function.__module__], prop.name, None) is prop


def _saves_history(search: PlannedSearch, prop: Property) -> bool:
    """Whether only this property needs some history, in a search whose counts may differ anyway."""
    if DEAD_MESSAGES not in search.reductions or EPOCH_SHIFT in search.reductions:
        return False
    needed = [fold for other in search.properties if other is not prop for fold in _folds(other)]
    return any(fold not in needed for fold in prop.folds)


def _folds(prop: Property) -> tuple[Fold, ...]:
    return (*prop.folds, *(prop.about.folds if prop.about else ()))
