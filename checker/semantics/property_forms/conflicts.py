"""Tells a conflict from a lack of progress, for a property that may need a majority.

"Exactly one node leads" can fail in two ways when four nodes are split evenly:

1. Nobody leads. It would also fail had one side acted alone, so that side lacks progress.
2. Each side has a leader. It would hold had either side acted alone, so the sides conflict.

That rule misses a rival of the initial leader, two leaders on one side, and a leader without a quorum.
In these cases the property is true of each part of the cluster, and no further node could repair it.
"""

from collections.abc import Collection, Iterable, Iterator
from contextlib import suppress
from functools import cache, cached_property, lru_cache
from random import Random
from typing import Any

import attrs

from splitbrain.errors import CallError
from splitbrain.semantics.calls.handlers import ModelCache
from splitbrain.semantics.environment import Budget, Environment
from splitbrain.semantics.system import System
from splitbrain.spec.claims.majority import running_in, side_of
from splitbrain.spec.properties import Observation, Property, Situation
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.subject import subject_of
from splitbrain.spec.values import Exact, Id, is_record

Views = tuple[Any, ...]
#: A view, with its process.
Template = tuple[Id, Any]

#: The runs without faults that show what progress looks like, and the most steps of each.
HEALTHY_RUNS = 5
HEALTHY_STEPS = 60
#: The most lists of copied views that are kept.
KEPT_COPIES = 1 << 12


class ConflictTest:
    """Examines the failures of one property."""

    def __init__(self, prop: Property, protocol: Protocol) -> None:
        self._prop = prop
        self._protocol = protocol
        self._ids = tuple(protocol.processes())
        # Copying a view takes longer than evaluating a property, and few views serve all states.
        self._copies = lru_cache(KEPT_COPIES)(_copies_for)

    def sides(self, world: Situation) -> list[frozenset[Id]]:
        """Each running process, with those to which its links work both ways."""
        sides = (side_of(id, self._ids, world) for id in running_in(world, self._ids))
        return [*dict.fromkeys(sides)]

    def is_between_sides(self, seen: Observation) -> bool:
        """Whether the property is true of each side of a partition, but not of all together."""
        sides = self.sides(seen.world)
        if len(sides) < 2:
            return False
        others = [side for side in sides if not self._holds_with_others_reset(side, seen)]
        if not (others or self._was_true_at_start(seen)):
            # Each side has reached the goal on its own.
            return True
        if not all(self._holds_alone(side, seen) for side in others):
            return False
        # "A majority has the same value" is true of each side too, but only lacks nodes.
        return not self._is_repaired_by_more(self._templates(seen), seen)

    def is_between_nodes(self, seen: Observation) -> bool:
        """Two leaders on one side violate "at most one node leads", which no single node does."""
        running = running_in(seen.world, self._ids)
        if not all(self._holds_alone(frozenset([id]), seen) for id in running):
            return False
        return not self._is_repaired_by_more(self._templates(seen), seen)

    def is_forbidden_state(self, seen: Observation) -> bool:
        """Whether an `@at_rest` property fails as "no leader lacks a quorum" does.

        It was true at the start, it needs no node, and no progress of further nodes would repair it.
        """
        if self._prop.kind != "at_rest" or not self._was_true_at_start(seen):
            return False
        if not self._is_true(seen._replace(views=())):
            return False
        return not self._is_repaired_by_more([*self._templates(seen), *self._healthy_views], seen)

    # -- edited clusters -------------------------------------------------------------------

    def _holds_alone(self, side: frozenset[Id], seen: Observation) -> bool:
        # The views of shared components follow those of the processes, and belong to every side.
        outside = [at for at, id in enumerate(self._ids) if id not in side]
        world = attrs.evolve(
            seen.world, down=seen.world.down & side, paused=seen.world.paused & side
        )
        alone = seen._replace(world=world)
        is_true = self._is_true(alone._replace(views=self._without(outside, seen.views)))
        if is_true is False:
            return False
        at_start = self._without(outside, self._replacing(seen.views, dict(self._initial_views)))
        if is_true and self._is_true(alone._replace(views=at_start)) is False:
            # The side has achieved it, as in "the highest node leads", which no stand-in would allow.
            return True
        # It may need all views, as in `a, b, c = nodes` or `if len(running) < 2: return True`.
        clusters = self._with_stand_ins(side, seen)
        return any(self._is_true(seen._replace(views=views)) for views in clusters)

    def _with_stand_ins(self, side: frozenset[Id], seen: Observation) -> Iterator[Views]:
        """The clusters in which the running outsiders of a role all copy one view."""
        outsiders = [id for id in running_in(seen.world, self._ids) if id not in side]
        for owner, view in self._templates(seen):
            ids = tuple(id for id in outsiders if id.kind == owner.kind)
            copies = self._copies(Exact([view]), ids)
            yield self._replacing(seen.views, dict(zip(ids, copies, strict=True)))

    def _holds_with_others_reset(self, side: frozenset[Id], seen: Observation) -> bool:
        running = running_in(seen.world, self._ids)
        initial = {id: view for id, view in self._initial_views if id in running and id not in side}
        return bool(self._is_true(seen._replace(views=self._replacing(seen.views, initial))))

    def _was_true_at_start(self, seen: Observation) -> bool:
        views = self._replacing(seen.views, dict(self._initial_views))
        return bool(self._is_true(seen._replace(views=views)))

    def _is_repaired_by_more(self, templates: Iterable[Template], seen: Observation) -> bool:
        """Whether one further node, or a majority of further nodes, can make the property true."""
        for owner, view in templates:
            majority = self._copies(Exact([view]), _further_ids(owner.kind, self._ids))
            for more in (majority[:1], majority):
                # In one place only, they might just displace `nodes[0]` or `nodes[-1]`.
                clusters = (*seen.views, *more), (*more, *seen.views)
                if all(self._is_true(seen._replace(views=views)) for views in clusters):
                    return True
        return False

    def _without(self, places: Collection[int], views: Views) -> Views:
        return tuple(view for at, view in enumerate(views) if at not in places)

    def _replacing(self, views: Views, others: dict[Id, Any]) -> Views:
        return (*map(others.get, self._ids, views), *views[len(self._ids) :])

    def _is_true(self, seen: Observation) -> bool | None:
        """Evaluate the property on views that no run has; None if it was not written for them."""
        try:
            if self._prop.kind == "at_rest":
                seen = seen._replace(histories=self._histories_of(seen.views))
            return seen.value_of(self._prop) is True
        except Exception:
            return None

    def _histories_of(self, views: Views) -> tuple[Any, ...]:
        """Those of a run that begins with these views. The real ones mix all sides."""
        histories = []
        for fold in self._prop.folds:
            value = fold.initial
            for view in views:
                value = fold.update(value, None, view)
            histories.append(value)
        return tuple(histories)

    # -- the views for them ----------------------------------------------------------------

    def _templates(self, seen: Observation) -> list[Template]:
        """The initial views, and the present ones of the running processes."""
        present = dict(zip(self._ids, seen.views, strict=False))
        running = running_in(seen.world, self._ids)
        return [*self._initial_views, *((id, present[id]) for id in running)]

    @cached_property
    def _initial_views(self) -> list[Template]:
        if not subject_of(self._protocol).has_plain_states:
            return []
        model = ModelCache(self._protocol)
        return [(local.id, model.view(local)) for local in model.beginnings.locals()]

    @cached_property
    def _healthy_views(self) -> list[Template]:
        """Those of a few runs without faults, in which messages arrive before any timeout."""
        own = self._protocol.world() or Environment()
        system = System(self._protocol, attrs.evolve(own, budget=Budget(requests=1)))
        random = Random(0)
        views: dict[Template, None] = {}
        for _ in range(HEALTHY_RUNS):
            state = next(system.initial_states())
            # The search reports an error of the model if its own scope has that step.
            with suppress(CallError):
                for _ in range(HEALTHY_STEPS):
                    moves = system.arrivals(state) or [*system.successors(state)]
                    if not moves:
                        break
                    _, state = random.choice(moves)
                    views |= dict.fromkeys(zip(self._ids, system.views(state), strict=False))
        return [*views]


@cache
def _further_ids(kind: str, processes: tuple[Id, ...]) -> tuple[Id, ...]:
    """New ids of one kind, which outnumber the processes by one."""
    first_number = max(id.number for id in processes) + 1
    return tuple(Id(kind, first_number + n) for n in range(len(processes) + 1))


def _copies_for(key: Exact, ids: tuple[Id, ...]) -> Views:
    """The only view in `key`, as each of these processes would have it."""
    (view,) = key
    return tuple(with_id(view, id) for id in ids)


def with_id(view: Any, id: Id) -> Any:
    """A view as another process would have it."""
    if not isinstance(getattr(view, "id", None), Id):
        return view
    if not is_record(type(view)):
        return view._replace(id=id) if "id" in getattr(view, "_fields", ()) else view
    field = attrs.fields_dict(type(view)).get("id")
    return attrs.evolve(view, id=id) if field and field.init else view
