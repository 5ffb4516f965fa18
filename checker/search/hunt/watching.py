"""Evaluates properties along a walk, skipping those that a step cannot have changed."""

from collections import defaultdict
from collections.abc import Sequence
from operator import is_not
from typing import Any

from splitbrain.search.monitor import Monitor
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.refinement import Refinement


class Watcher:
    """Serves all walks of one system. Views and histories are interned, so caches use their `id()`.

    Call `affected` for each step. The other methods refer to that step.
    """

    def __init__(self, system: System, properties: Sequence[Property]) -> None:
        self.monitor = Monitor(system, (), system.folds)
        #: The views after the latest step.
        self.views: tuple[Any, ...] = ()
        self._old_views: tuple[Any, ...] = ()
        self._state: ClusterState | None = None
        self._system = system
        self._properties = sorted(properties, key=lambda prop: prop.kind != "step")
        #: These read messages, faults or quiescence, so views and histories do not determine them.
        self._uncacheable = frozenset(p for p in properties if p.words or p.kind == "at_rest")
        self._history_readers = frozenset(p for p in properties if p.folds and p.kind != "step")
        #: The properties that read a field in which two views differ.
        self._readers_by_change: dict[tuple[int, int], frozenset[Property]] = {}
        #: The properties that have passed for given views and histories.
        self._passed: dict[tuple[int, ...], set[Property]] = defaultdict(set)
        self._passed_in_step: set[Property] = set()
        self._passed_in_state: set[Property] = set()

    def affected(self, before: ClusterState, after: ClusterState) -> list[Property]:
        """The properties that a step may decide, if they were undecided before it."""
        self._old_views = self.views if before is self._state else self._system.views(before)
        self.views = self._system.views(after)
        self._state = after
        affected = self._uncacheable
        for old, new in zip(self._old_views, self.views, strict=True):
            if old is not new:
                affected |= self._readers_of_change(old, new)
        if before.history is not after.history and any(map(is_not, before.history, after.history)):
            affected |= self._history_readers
        if not affected:
            return []
        state_key = (*map(id, self.views), *map(id, after.history))
        step_key = (*state_key, *map(id, self._old_views), *map(id, before.history))
        self._passed_in_state = self._passed[state_key]
        self._passed_in_step = self._passed[step_key]
        return [prop for prop in self._properties if prop in affected]

    def applies(self, prop: Property, state: ClusterState) -> bool:
        """Whether the state after the step meets the precondition of a property."""
        if isinstance(prop, Refinement):
            return prop.name in self.monitor.moved
        if prop.about and self.monitor.value_in(prop.about, self.views, state) is not True:
            return False
        if prop.healed and not self._system.undisturbed(state):
            return False
        return prop.kind != "at_rest" or self._system.at_rest(state)

    def decides(
        self, prop: Property, before: ClusterState, action: Action, after: ClusterState
    ) -> bool:
        """Whether the step violates a property, or is its witness."""
        passed = self._passed_in_step if prop.kind == "step" else self._passed_in_state
        if prop in passed:
            return False
        if self._evaluate(prop, before, action, after):
            return True
        if prop not in self._uncacheable:
            passed.add(prop)
        return False

    def _readers_of_change(self, old: Any, new: Any) -> frozenset[Property]:
        key = (id(old), id(new))
        readers = self._readers_by_change.get(key)
        if readers is None:
            readers = frozenset(p for p in self._properties if self._sees_change(p, old, new))
            self._readers_by_change[key] = readers
        return readers

    def _sees_change(self, prop: Property, old: Any, new: Any) -> bool:
        fields = prop.triggers if prop.kind == "step" else prop.fields
        if fields is None:
            return True
        project = self.monitor.representatives(fields)
        return project(old) is not project(new)

    def _evaluate(
        self, prop: Property, before: ClusterState, action: Action, after: ClusterState
    ) -> bool:
        monitor = self.monitor
        if prop.kind == "step":
            value = monitor.value_of_step(prop, self._old_views, self.views, before, after, action)
            return value is not True
        is_true = monitor.value_in(prop, self.views, after) is True
        may_decide = is_true if prop.kind == "reachable" else not is_true
        # The monitor also tests preconditions, such as quiescence.
        return may_decide and bool(monitor.sharing([prop]).on_state(after))
