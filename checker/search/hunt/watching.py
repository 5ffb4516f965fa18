"""Evaluates properties along a walk, and rechecks only what a step has changed.

A property declares the histories that it reads, and whether it relates one node, a pair or all. It is
skipped if a step changes neither those nor its `triggers`. If only views have changed, it is evaluated
only for the nodes and pairs that include a changed view, because the others passed before the step.
"""

from collections.abc import Sequence
from typing import Any

from splitbrain.search.monitor import Monitor
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.refinement import Refinement
from splitbrain.spec.values import same

_ABSENT = object()


class Watcher:
    """Serves all walks of one system. Views and histories are interned, so `is` compares them.

    Call `affected` for each step. The other methods refer to that step.
    """

    def __init__(self, system: System, properties: Sequence[Property]) -> None:
        self.monitor = Monitor(system, (), system.folds)
        self._system = system
        self._properties = sorted(properties, key=lambda prop: prop.kind != "step")
        #: These read messages, faults or quiescence, which any step may change.
        self._always_affected = frozenset(p for p in properties if p.words or p.kind == "at_rest")
        self._readers_by_history = [
            frozenset(p for p in properties if fold in p.folds and p.kind != "step")
            for fold in system.folds
        ]
        self._history_indexes = {p: [*map(system.folds.index, p.folds)] for p in properties}
        self._readers_of_all_fields = frozenset(p for p in properties if p.triggers is None)
        self._readers_by_field = {
            name: frozenset(other for other in properties if name in (other.triggers or ()))
            for prop in properties
            for name in prop.triggers or ()
        }
        #: The readers of the fields in which two views differ, by the `id()` of those views.
        self._readers_by_change: dict[tuple[int, int], frozenset[Property]] = {}

        #: The views after the latest step.
        self.views: tuple[Any, ...] = ()
        self._old_views: tuple[Any, ...] = ()
        self._state: ClusterState | None = None
        #: The state that was last tested for quiescence, and the answer.
        self._tested_state: ClusterState | None = None
        self._is_quiescent = False
        self._changed_nodes: list[int] = []
        #: The properties of which the latest step has changed an input other than a view.
        self._wholly_affected = self._always_affected

    def affected(self, before: ClusterState, after: ClusterState) -> list[Property]:
        """The properties that a step may decide, if they were undecided before it."""
        old_views = self.views if before is self._state else self._system.views(before)
        views = self._system.views(after)
        self._old_views = old_views
        self.views = views
        self._state = after

        affected = self._always_affected
        if before.history is not after.history:
            for index, readers in enumerate(self._readers_by_history):
                if before.history[index] is not after.history[index]:
                    affected |= readers
        self._wholly_affected = affected
        self._changed_nodes = [
            node for node, view in enumerate(views) if view is not old_views[node]
        ]
        for node in self._changed_nodes:
            affected |= self._readers_of_change(old_views[node], views[node])
        if self._changed_nodes and self._system.merged_views.incomplete:
            affected |= {p for p in self._properties if p in self._system.merged_views.incomplete}
        if not affected:
            return []
        return [prop for prop in self._properties if prop in affected]

    def applies(self, prop: Property, state: ClusterState) -> bool:
        """Whether the state after the step meets the precondition of a property."""
        if isinstance(prop, Refinement):
            return prop.name in self.monitor.moved
        if prop.about and self.monitor.value_in(prop.about, self.views, state) is not True:
            return False
        if prop.healed and not self._system.undisturbed(state):
            return False
        return prop.kind != "at_rest" or self._is_at_rest(state)

    def _is_at_rest(self, state: ClusterState) -> bool:
        if state is not self._tested_state:
            self._is_quiescent = self._system.at_rest(state)
            self._tested_state = state
        return self._is_quiescent

    def decides(
        self, prop: Property, before: ClusterState, action: Action, after: ClusterState
    ) -> bool:
        """Whether the step violates a property, or is its witness."""
        is_divisible = prop.over != "cluster" and prop not in self._wholly_affected
        if is_divisible and self._holds_for_changed_nodes(prop, before):
            return False
        if prop.kind == "at_rest" and not self._is_at_rest(after):
            # The first enabled step shows that, which costs less than most properties.
            return False
        monitor = self.monitor
        if prop.kind == "step":
            value = monitor.value_of_step(prop, self._old_views, self.views, before, after, action)
            return value is not True
        is_true = monitor.value_in(prop, self.views, after) is True
        may_decide = is_true if prop.kind == "reachable" else not is_true
        # The monitor also tests preconditions, such as quiescence.
        return may_decide and bool(monitor.sharing([prop]).on_state(after))

    def _holds_for_changed_nodes(self, prop: Property, before: ClusterState) -> bool:
        """A quick test of a property of single nodes or pairs. False means that it is unknown."""
        if prop.kind not in ("invariant", "step"):
            return False
        histories = [before.history[index] for index in self._history_indexes[prop]]
        for node in self._changed_nodes:
            view = self.views[node]
            instances: list[tuple[Any, ...]]
            if prop.kind == "step":
                instances = [((self._old_views[node],), (view,))]
            elif prop.over == "process":
                instances = [((view,),)]
            else:
                instances = [((other, view),) for other in self.views[:node]]
                instances += [((view, other),) for other in self.views[node + 1 :]]
            for instance in instances:
                if self.monitor.evaluate(prop, *instance, *histories) is not True:
                    return False
        return True

    def _readers_of_change(self, old: Any, new: Any) -> frozenset[Property]:
        key = (id(old), id(new))
        readers = self._readers_by_change.get(key)
        if readers is None:
            readers = self._readers_of_all_fields
            for name, readers_of_field in self._readers_by_field.items():
                if not _have_same_field(old, new, name):
                    readers |= readers_of_field
            self._readers_by_change[key] = readers
        return readers


def _have_same_field(old: Any, new: Any, name: str) -> bool:
    # A property can test the class of a view without declaring a field.
    return type(old) is type(new) and same(getattr(old, name, _ABSENT), getattr(new, name, _ABSENT))
