"""A quick test of the properties and bounds after a step. `System` and `Monitor` confirm each hit.

Most steps change nothing that a property reads, so results are memoised by the fields that the
properties name. A property gets copies of the views in which no other field can be used. If it then
raises an exception, all properties get whole views, so a wrong guess only costs time.
"""

from collections.abc import Hashable, Sequence
from functools import partial
from typing import Any, NamedTuple, NoReturn

import attrs

from splitbrain.search.episodes.applicability import is_screened
from splitbrain.search.episodes.tables import LocalStep, Memo, Numbering, Tables
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.network import Flight
from splitbrain.semantics.reductions import Observes
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.view_reads import can_be_recorded
from splitbrain.semantics.watchdog import calls_model
from splitbrain.spec.locality import Fields, projection_key
from splitbrain.spec.properties import Event, Property
from splitbrain.spec.protocol import Envelope

#: A state as properties see it: the local states, the history, the fault state and the network.
Scene = tuple[Sequence[int], int, int, Flight | None]


class StateResult(NamedTuple):
    """The result for one state."""

    #: The invariants that seem to fail.
    suspects: tuple[Property, ...]
    is_within_bounds: bool


class _Unread:
    """Stands for a field that no property names."""

    def _refuse(self, *other: object) -> NoReturn:
        raise TypeError("this field was not expected to be read")

    __eq__ = __hash__ = __bool__ = __repr__ = _refuse


class _PlainMonitor(Monitor):
    """Neither stores nor examines its arguments, because they need not be real views."""

    @calls_model
    def evaluate(self, prop: Property, *args: Any) -> bool | str:
        return self.function_of(prop)(*args)


class Screening:
    """Serves all rounds with the same tables."""

    def __init__(self, tables: Tables, properties: Sequence[Property]) -> None:
        system = tables.system
        self._tables = tables
        self._system = system
        self._monitor = _PlainMonitor(system, (), system.folds)
        self._invariants = [prop for prop in properties if prop.kind == "invariant"]
        self.step_properties = [prop for prop in properties if prop.kind == "step"]
        self._sees_messages = Observes.MESSAGES in system.observed
        self._sees_events = any(prop.words for prop in self.step_properties)
        # A bound decides which steps exist, so it always gets the real views.
        self._use_fields(None if system.bounds else self._named_fields(properties))

    def _named_fields(self, properties: Sequence[Property]) -> Fields:
        model = self._system.model_cache
        classes = frozenset(model.view(local).__class__ for local in model.beginnings.locals())
        if not all(map(can_be_recorded, classes)):
            return None
        names = {"id"}
        for prop in filter(is_screened, properties):
            names |= self._system.merged_views.references(prop, classes).names_outside_text
            names.update(prop.fields or ())
        stored = {name for cls in classes for name in attrs.fields_dict(cls)}
        return tuple(sorted(names & stored)) if stored - names else None

    def _use_fields(self, fields: Fields) -> None:
        self._fields = fields
        #: A *sight* stands for all views that agree on those fields.
        self._sights = Numbering[Any](partial(projection_key, fields=fields) if fields else id)
        self._sight_of_local = Memo[int, int](self._sight)
        self._copies = Memo[tuple[int, bool], Any](lambda key: self._copy(self._view(*key)))
        self._state_results: dict[Hashable, StateResult] = {}
        self._step_results: dict[Hashable, tuple[Property, ...]] = {}

    @property
    def size(self) -> int:
        """The number of memoised results."""
        return len(self._state_results) + len(self._step_results)

    def _view(self, local: int, is_up: bool = True) -> Any:
        return self._system.model_cache.view(self._tables.locals.values[local], is_up)

    def _sight(self, local: int) -> int:
        return self._sights.number(self._view(local))

    def _copy(self, view: Any) -> Any:
        cls = view.__class__
        if self._fields is None or not can_be_recorded(cls):
            return view
        copy = object.__new__(cls)
        for field in attrs.fields(cls):
            value = getattr(view, field.name) if field.name in self._fields else _Unread()
            object.__setattr__(copy, field.name, value)
        return copy

    def _key(self, scene: Scene) -> Hashable:
        locals_, history, world, flight = scene
        down = self._tables.fault_states[world].down
        messages = tuple(map(id, flight)) if flight and self._sees_messages else None
        return history, down, messages, *map(self._sight_of_local.__getitem__, locals_)

    def of_state(self, scene: Scene) -> StateResult:
        """Raises CallError if a view or a bound fails."""
        result = self._state_results.get(self._key(scene))
        if result is None:
            state = self._state(scene)
            suspects = tuple([p for p in self._invariants if not self._holds(p, scene, state)])
            result = StateResult(suspects, self._system.is_within(state))
            # The fields may have changed.
            self._state_results[self._key(scene)] = result
        return result

    def of_step(self, before: Scene, step: LocalStep, after: Scene) -> tuple[Property, ...]:
        """The step properties that seem to fail."""
        if not self._sees_events:
            is_same_view = self._view(step.before) is self._view(step.after)
            if is_same_view and before[2] == after[2]:
                return ()
        suspects = self._step_results.get(self._step_key(before, step, after))
        if suspects is None:
            state = self._state(after)
            origin = before, step
            properties = self.step_properties
            suspects = tuple([p for p in properties if not self._holds(p, after, state, origin)])
            self._step_results[self._step_key(before, step, after)] = suspects
        return suspects

    def _step_key(self, before: Scene, step: LocalStep, after: Scene) -> Hashable:
        event = id(step) if self._sees_events else step.node
        return self._key(before), event, self._key(after)

    def _state(self, scene: Scene) -> ClusterState:
        locals_, history, world, flight = scene
        tables = self._tables
        return ClusterState(
            tuple(map(tables.locals.values.__getitem__, locals_)),
            flight or (),
            tables.worlds.values[world],
            tables.histories.values[history],
        )

    def _views(self, scene: Scene) -> tuple[Any, ...]:
        locals_, _, world, _ = scene
        down = self._tables.fault_states[world].down
        return tuple([self._copies[local, node not in down] for node, local in enumerate(locals_)])

    def _holds(
        self,
        prop: Property,
        scene: Scene,
        state: ClusterState,
        origin: tuple[Scene, LocalStep] | None = None,
    ) -> bool:
        """origin: for a step property, the step that has led to the state."""
        views = self._views(scene)
        try:
            if origin is None:
                return self._monitor.value_in(prop, views, state) is True
            before, step = origin
            old_views = self._views(before)
            event = _event_of(step)
            value = self._monitor.value_of_step(
                prop, old_views, views, self._state(before), state, event
            )
            return value is True
        except MemoryError:
            raise
        except (Exception, SystemExit):
            if self._fields is None:
                # Repeating the run reports the error with its location.
                return False
        self._use_fields(None)
        return self._holds(prop, scene, state, origin)


def _event_of(step: LocalStep) -> Event:
    subject = step.subject
    if isinstance(subject, Envelope):
        return Event(step.kind, step.name, subject.dst, subject.message)
    return Event(step.kind, step.name, subject)
