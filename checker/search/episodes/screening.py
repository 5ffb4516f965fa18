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


class Scene(NamedTuple):
    """The part of a `Position` that properties can see."""

    locals: Sequence[int]
    history: int
    world: int
    flight: Flight | None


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
        #: Those that also see a step which changes no view.
        self._event_properties = [prop for prop in self.step_properties if prop.words]
        #: By a local state, and by whether its node is up.
        self._views = Memo[tuple[int, bool], Any](self._view)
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
        self._copies: dict[int, Any] = {}
        self._state_results: dict[Hashable, StateResult] = {}
        self._step_results: dict[Hashable, tuple[Property, ...]] = {}

    @property
    def size(self) -> int:
        """The number of memoised results."""
        return len(self._state_results) + len(self._step_results)

    def _view(self, key: tuple[int, bool]) -> Any:
        local, is_up = key
        return self._system.model_cache.view(self._tables.locals.values[local], is_up)

    def _sight(self, local: int) -> int:
        return self._sights.number(self._views[local, True])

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

    def _key(self, scene: Scene) -> Hashable:
        locals_, history, world, flight = scene
        down = self._tables.fault_states[world].down
        messages = tuple(map(id, flight)) if flight and self._sees_messages else None
        return history, down, messages, *map(self._sight_of_local.__getitem__, locals_)

    def of_state(self, scene: Scene) -> StateResult:
        """Raises CallError if a view or a bound fails."""
        result = self._state_results.get(self._key(scene))
        if result is None:
            suspects = tuple([prop for prop in self._invariants if not self._holds(prop, scene)])
            is_within = not self._system.bounds or self._system.is_within(self._state(scene))
            result = StateResult(suspects, is_within)
            # The fields may have changed.
            self._state_results[self._key(scene)] = result
        return result

    def of_step(self, before: Scene, step: LocalStep, after: Scene) -> tuple[Property, ...]:
        """The step properties that seem to fail."""
        has_changed = self._view_in(before, step.node) is not self._view_in(after, step.node)
        properties = self.step_properties if has_changed else self._event_properties
        if not properties:
            return ()
        event = id(step) if self._event_properties else step.node
        suspects = self._step_results.get((self._key(before), event, has_changed, self._key(after)))
        if suspects is None:
            origin = before, step
            suspects = tuple([prop for prop in properties if not self._holds(prop, after, origin)])
            self._step_results[self._key(before), event, has_changed, self._key(after)] = suspects
        return suspects

    def _state(self, scene: Scene) -> ClusterState:
        locals_, history, world, flight = scene
        tables = self._tables
        return ClusterState(
            tuple(map(tables.locals.values.__getitem__, locals_)),
            flight or (),
            tables.worlds.values[world],
            tables.histories.values[history],
        )

    def _view_in(self, scene: Scene, node: int) -> Any:
        is_up = node not in self._tables.fault_states[scene.world].down
        return self._views[scene.locals[node], is_up]

    def _copies_in(self, scene: Scene) -> tuple[Any, ...]:
        return tuple([self._copy(self._view_in(scene, node)) for node in range(len(scene.locals))])

    def _holds(
        self, prop: Property, scene: Scene, origin: tuple[Scene, LocalStep] | None = None
    ) -> bool:
        """origin: for a step property, the step that has led to the scene."""
        # A view that fails is an error of its own, and so must not be caught below.
        views = self._copies_in(scene)
        old_views = self._copies_in(origin[0]) if origin else ()
        state = self._state(scene)
        try:
            if origin is None:
                return self._monitor.value_in(prop, views, state) is True
            before, step = origin
            value = self._monitor.value_of_step(
                prop, old_views, views, self._state(before), state, _event_of(step)
            )
            return value is True
        except MemoryError:
            raise
        except (Exception, SystemExit):
            if self._fields is None:
                # Repeating the run reports the error with its location.
                return False
        self._use_fields(None)
        return self._holds(prop, scene, origin)


def _event_of(step: LocalStep) -> Event:
    subject = step.subject
    if isinstance(subject, Envelope):
        return Event(step.kind, step.name, subject.dst, subject.message)
    return Event(step.kind, step.name, subject)
