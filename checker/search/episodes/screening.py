"""A quick test of the properties and bounds after a step. `System` and `Monitor` confirm each hit.

Most steps change nothing that a property reads, so its results are memoised by the fields that it
names. It gets copies of the views in which no other field can be used. If it then raises an exception,
it gets whole views from then on, so a wrong guess only costs time.
"""

from collections.abc import Hashable, Sequence
from functools import partial
from typing import Any, NamedTuple, NoReturn

import attrs

from splitbrain.search.episodes.tables import LocalStep, Numbering, Tables
from splitbrain.search.memo import Memo
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.calls.view_reads import can_be_recorded
from splitbrain.semantics.network import Flight
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import calls_model
from splitbrain.spec.locality import Fields, projection_key
from splitbrain.spec.properties import Event, Property
from splitbrain.spec.protocol import Envelope


class Scene(NamedTuple):
    """The part of a `Position` that properties can see."""

    locals: Sequence[int]
    history: int
    world: int
    down: frozenset[int]
    flight: Flight | None


class Screening:
    """Serves all rounds with the same tables. Its methods raise CallError if a view or bound fails."""

    def __init__(self, tables: Tables, properties: Sequence[Property]) -> None:
        self._tables = tables
        self._invariants = [_Test(tables, p) for p in properties if p.kind == "invariant"]
        self._step_tests = [_Test(tables, p) for p in properties if p.kind == "step"]
        #: Those that also see a step which changes no view.
        self._event_tests = [test for test in self._step_tests if test.prop.words]
        self.has_step_properties = bool(self._step_tests)
        self._bounds_see_messages = any("messages" in each.words for each in tables.system.bounds)
        self._bound_results: dict[Hashable, bool] = {}

    @property
    def size(self) -> int:
        """The number of memoised results."""
        tests = *self._invariants, *self._step_tests
        return len(self._bound_results) + sum(len(test.results) for test in tests)

    def failing_in(self, scene: Scene) -> list[Property]:
        """The invariants that seem to fail."""
        return [test.prop for test in self._invariants if not test.holds_in(scene)]

    def failing_on(self, before: Scene, step: LocalStep, after: Scene) -> list[Property]:
        """The step properties that seem to fail."""
        old_view = self._tables.views[step.before, step.node not in before.down]
        new_view = self._tables.views[step.after, step.node not in after.down]
        has_changed = old_view is not new_view
        tests = self._step_tests if has_changed else self._event_tests
        return [test.prop for test in tests if not test.holds_on(before, step, after)]

    def is_within_bounds(self, scene: Scene) -> bool:
        """A bound decides which steps exist, so it gets the real state."""
        system = self._tables.system
        if not system.bounds:
            return True
        key = tuple(scene.locals), scene.down, self._bounds_see_messages and _messages(scene)
        if key not in self._bound_results:
            self._bound_results[key] = system.is_within(_state(self._tables, scene))
        return self._bound_results[key]

    def allows_fault(self, before: Scene, after: Scene) -> bool:
        """See `System.allows_fault`. Faults are rare, so only the system memoises this."""
        tables = self._tables
        return tables.system.allows_fault(_state(tables, before), _state(tables, after))


class _Unread:
    """Stands for a field that a property does not name."""

    def _refuse(self, *other: object) -> NoReturn:
        raise TypeError("this field was not expected to be read")

    __eq__ = __hash__ = __bool__ = __repr__ = _refuse


class _PlainMonitor(Monitor):
    """Neither stores nor examines its arguments, because they need not be real views."""

    @calls_model
    def evaluate(self, prop: Property, *args: Any) -> bool | str:
        return self.function_of(prop)(*args)


class _Test:
    """The results of one property."""

    def __init__(self, tables: Tables, prop: Property) -> None:
        self.prop = prop
        self._tables = tables
        self._monitor = _PlainMonitor(tables.system, (), tables.system.folds)
        self._sees_messages = "messages" in prop.words
        self._use_fields(_named_fields(tables.system, prop))

    def _use_fields(self, fields: Fields) -> None:
        self._fields = fields
        #: A *sight* stands for all views that agree on those fields.
        self._sights = Numbering[Any](partial(projection_key, fields=fields) if fields else id)
        self._sight_of_local = Memo[int, int](self._sight).__getitem__
        self._copies: dict[int, Any] = {}
        self.results: dict[Hashable, bool] = {}

    def _sight(self, local: int) -> int:
        return self._sights.number(self._tables.views[local, True])

    def _key(self, scene: Scene) -> Hashable:
        history = scene.history if self.prop.folds else None
        messages = _messages(scene) if self._sees_messages else None
        return history, scene.down, messages, *map(self._sight_of_local, scene.locals)

    def _step_key(self, before: Scene, step: LocalStep, after: Scene) -> Hashable:
        event = id(step) if self.prop.words else step.node
        return self._key(before), event, self._key(after)

    def holds_in(self, scene: Scene) -> bool:
        result = self.results.get(self._key(scene))
        if result is None:
            result = self._evaluate(scene)
            # The fields, and so the key, may have changed.
            self.results[self._key(scene)] = result
        return result

    def holds_on(self, before: Scene, step: LocalStep, after: Scene) -> bool:
        result = self.results.get(self._step_key(before, step, after))
        if result is None:
            result = self._evaluate(after, before, _event_of(step))
            self.results[self._step_key(before, step, after)] = result
        return result

    def _evaluate(
        self, scene: Scene, before: Scene | None = None, event: Event | None = None
    ) -> bool:
        # A view that fails is an error of its own, and so must not be caught below.
        views = self._copies_in(scene)
        old_views = self._copies_in(before) if before else ()
        state = _state(self._tables, scene)
        try:
            if before is None:
                return self._monitor.value_in(self.prop, views, state) is True
            old_state = _state(self._tables, before)
            value = self._monitor.value_of_step(
                self.prop, old_views, views, old_state, state, event
            )
            return value is True
        except MemoryError:
            raise
        except Exception, SystemExit:
            if self._fields is None:
                # Repeating the run reports the error with its location.
                return False
        self._use_fields(None)
        return self._evaluate(scene, before, event)

    def _copies_in(self, scene: Scene) -> tuple[Any, ...]:
        views = self._tables.views
        nodes = enumerate(scene.locals)
        return tuple([self._copy(views[local, node not in scene.down]) for node, local in nodes])

    def _copy(self, view: Any) -> Any:
        """Each view has one, so that `is` gives the same answers as for the views."""
        cls = view.__class__
        if self._fields is None or not can_be_recorded(cls):
            return view
        if id(view) not in self._copies:
            copy = object.__new__(cls)
            for field in attrs.fields(cls):
                value = getattr(view, field.name) if field.name in self._fields else _Unread()
                object.__setattr__(copy, field.name, value)
            self._copies[id(view)] = copy
        return self._copies[id(view)]


def _named_fields(system: System, prop: Property) -> Fields:
    """The fields that a property declares or names in its code; None for whole views."""
    model = system.model_cache
    classes = frozenset(model.view(local).__class__ for local in model.beginnings.locals())
    if not all(map(can_be_recorded, classes)):
        return None
    references = system.merged_views.references(prop, classes)
    names = {"id", *references.names_outside_text, *(prop.fields or ())}
    stored = {name for cls in classes for name in attrs.fields_dict(cls)}
    return tuple(sorted(names & stored)) if stored - names else None


def _messages(scene: Scene) -> tuple[int, ...]:
    return tuple(map(id, scene.flight or ()))


def _state(tables: Tables, scene: Scene) -> ClusterState:
    return ClusterState(
        tuple(map(tables.locals.values.__getitem__, scene.locals)),
        scene.flight or (),
        tables.worlds.values[scene.world],
        tables.histories.values[scene.history],
    )


def _event_of(step: LocalStep) -> Event:
    subject = step.subject
    if isinstance(subject, Envelope):
        return Event(step.kind, step.name, subject.dst, subject.message)
    return Event(step.kind, step.name, subject)
