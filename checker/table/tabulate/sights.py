"""Interns the inputs of properties: views, messages, the world and histories."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from operator import getitem
from typing import Any

from splitbrain.errors import ModelError
from splitbrain.semantics.calls.process_views import UNSEEN
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.table.encoding import schema as a
from splitbrain.table.encoding.offsets import channel_field, history_field
from splitbrain.table.encoding.storage import Storage
from splitbrain.table.tabulate.interners import Interners
from splitbrain.table.tabulate.projections import Projections

#: This many initial calls are recorded for confirmation, and then one in this many.
SAMPLES = 256


class Sights:
    """Numbers the inputs of property groups. A footprint selects inputs by SEES_* bits."""

    def __init__(
        self,
        system: System,
        interners: Interners,
        storage: Storage,
        resolve: Callable[[tuple[int, ...]], None],
        projections: Projections,
    ) -> None:
        """resolve: fills in a missing entry of the tables."""
        self._system = system
        self._interners = interners
        self._resolve = resolve
        self._arena = storage.arena
        self._combinations = storage.combinations
        self._sights = storage.sights
        self._history_at = {fold: i for i, fold in enumerate(system.folds)}
        #: Tuples of views, and their prefixes, by number.
        self.view_tuples: list[tuple[Any, ...]] = [()]
        #: Whether there are shared components, some of which properties do not see.
        self._hidden = bool(system.model_cache.components)
        #: The last number that `number` assigned.
        self._last = 0
        #: For each world, whether each process is down.
        self._down: dict[int, tuple[int, ...]] = {}
        #: A copy of `Tables.views` that is faster to read from Python.
        self._views: tuple[list[dict[int, int]], ...] = tuple(
            [{} for _ in range(interners.n)] for _ in range(2)
        )
        self._projections = projections
        #: The numbers are valid for this version of the projections.
        self._version = 0
        #: The views themselves, in the same order.
        self._objects: tuple[list[dict[int, Any]], ...] = tuple(
            [{} for _ in range(interners.n)] for _ in range(2)
        )
        #: For each world, the dict of `_objects` that applies to each process.
        self._objects_in_world: dict[int, list[dict[int, Any]]] = {}
        #: For each process, the number of local states that `_fill_views` has scanned.
        self._looked_through = [0] * interners.n

    def views(self, fields: Sequence[int]) -> tuple[Any, ...]:
        """The views of all processes in the state that has these fields."""
        n = self._interners.n
        world = fields[n]
        try:
            found = tuple(map(getitem, self._objects_in_world[world], fields))
        except KeyError:
            down = self._down.get(world) or self._down_processes(world)
            self._objects_in_world[world] = [self._objects[down[i]][i] for i in range(n)]
            view = self._system.model_cache.view
            for i in range(n):
                local = self._interners.locals[i].items[fields[i]]
                self._objects[down[i]][i][fields[i]] = view(local, not down[i])
            return self.views(fields)
        return tuple([view for view in found if view is not UNSEEN]) if self._hidden else found

    def arguments(
        self, prop: Property, views: tuple[Any, ...], fields: Sequence[int]
    ) -> Iterator[Any]:
        """A property's arguments in a state, except the action."""
        if not prop.blind:
            yield views
        values = self._interners.histories.items[fields[history_field(self._interners.n)]]
        for fold in prop.folds:
            yield values[self._history_at[fold]]
        for word in prop.words:
            if word == "messages":
                yield self._interners.flight(fields)
            elif word == "world":
                world = self._interners.worlds.items[fields[self._interners.n]]
                yield self._system.situation_of(world)

    def intern(self, fields: Sequence[int], views: int, footprint: int) -> int:
        """Number a group's input in a state. The kernel `sight` follows the same keys."""
        n = self._interners.n
        interners = self._interners
        seen = self.number(a.SIGHT_BEGIN, footprint, views if footprint & a.SEES_VIEWS else 0)
        if footprint & a.SEES_MESSAGES:
            for c in interners.used_channels:
                if content := fields[channel_field(n, c)]:
                    seen = self.number(a.SIGHT_CHANNEL, seen, content * n * n + c)
        if footprint & a.SEES_WORLD:
            situation = self._arena.get("situations", fields[n])
            seen = self.number(a.SIGHT_WORLD, seen, situation)
        if footprint & a.SEES_HISTORY:
            seen = self.number(a.SIGHT_HISTORY, seen, fields[history_field(n)])
        return seen

    def number(self, kind: int, seen: int, part: int) -> int:
        """The number of the input `seen` extended by one part."""
        found = self._sights.get(kind, seen, part)
        if found < 0:
            found = self._last = self._last + 1
            self._sights.put(kind, seen, part, found)
        return found

    def intern_views(self, fields: Sequence[int]) -> int:
        """The number of the tuple of views in a state."""
        n = self._interners.n
        down = self._down.get(fields[n]) or self._down_processes(fields[n])
        if self._version != self._projections.version:
            self._forget_views()
        views = []
        for i in range(n):
            view = self._views[down[i]][i].get(fields[i])
            views.append(self._view(down[i], i, fields[i]) if view is None else view)
        width = a.PACKED_BITS // n
        if len(self._interners.views.items) > 1 << width:
            width = 0
        if self._arena.tables.view_width != width:
            self._arena.update(view_width=width)
        return self._intern_packed(views, width) if width else self._intern_chained(views)

    def _forget_views(self) -> None:
        """Clear the view numbers after the projections have changed."""
        self._version = self._projections.version
        self._arena.forget("views")
        for numbers in (*self._views[0], *self._views[1]):
            numbers.clear()
        self._looked_through = [0] * self._interners.n

    def _down_processes(self, world: int) -> tuple[int, ...]:
        """For each process, whether it is down in this world."""
        if not self._arena.get("known", world):
            self._resolve((a.WORLD, world, 0, 0, 0))
        found = tuple(self._arena.get("down", world, i) for i in range(self._interners.n))
        self._down[world] = found
        return found

    def _view(self, down: int, i: int, local_id: int) -> int:
        """Look up or compute a view number that is not in `_views` yet."""
        if self._arena.get("views", down, i, local_id) < 0:
            self._fill_views(down, i, local_id)
        view = self._views[down][i][local_id] = self._arena.get("views", down, i, local_id)
        return view

    def _fill_views(self, down: int, i: int, local_id: int) -> None:
        """Tabulate a view and, if the process is up, speculatively all its other missing views."""
        self._resolve((a.VIEW, down, i, local_id, 0))
        if down:
            return
        count = len(self._interners.locals[i].items)
        for other in range(self._looked_through[i], count):
            if self._arena.get("views", 0, i, other) < 0:
                with suppress(ModelError):
                    self._resolve((a.VIEW, 0, i, other, 0))
        self._looked_through[i] = count

    def _intern_packed(self, views: list[int], width: int) -> int:
        """Intern a tuple of views under a single key, in which each takes `width` bits."""
        packed = 0
        for view in views:
            packed = packed << width | view
        key = a.packed_key(packed)
        found = self._combinations.lookup(key)
        if found < 0:
            found = len(self.view_tuples)
            self.view_tuples.append(self._seen(views))
            self._combinations.insert(key, found)
        return found

    def _intern_chained(self, views: list[int]) -> int:
        """Intern a tuple of views prefix by prefix, because it does not fit into one key."""
        number = 0
        for view in views:
            found = self._combinations.get(a.MEMO_VIEWS, number, view)
            if found < 0:
                found = len(self.view_tuples)
                longer = self.view_tuples[number] + self._seen([view])
                self.view_tuples.append(longer)
                self._combinations.put(a.MEMO_VIEWS, number, view, found)
            number = found
        return number

    def _seen(self, views: Iterable[int]) -> tuple[Any, ...]:
        """The views of these numbers, without those of components that properties do not see."""
        items = self._interners.views.items
        return tuple([items[view] for view in views if items[view] is not UNSEEN])


def footprint_of(prop: Property) -> int:
    """A property's inputs, as SEES_* bits."""
    footprint = 0 if prop.blind else a.SEES_VIEWS
    footprint |= a.SEES_MESSAGES if "messages" in prop.words else 0
    footprint |= a.SEES_WORLD if "world" in prop.words else 0
    footprint |= a.SEES_NEXT_HISTORY if prop.histories > len(prop.folds) else 0
    return footprint | (a.SEES_HISTORY if prop.folds else 0)


def is_sample(asked: int) -> bool:
    """Whether the call with this sequence number is recorded for confirmation."""
    return asked < SAMPLES or not asked % SAMPLES
