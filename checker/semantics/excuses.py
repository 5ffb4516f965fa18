"""`NAME_with_majority`: without a majority, a lack of progress is excused, but a conflict is not.

"Exactly one node leads" can fail in two ways when four nodes are split evenly:

1. Nobody leads. The property also fails on a side taken alone, so that side lacks progress.
2. Each side has a leader. The property is true on each side alone, so the sides conflict.
"""

from collections.abc import Iterator
from functools import wraps
from typing import Any

import attrs

from splitbrain.semantics.handlers import ModelCache
from splitbrain.spec.majority import SUFFIX, Quorum, running_in, side_of
from splitbrain.spec.properties import Observation, Property, Situation, Word
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.subject import subject_of
from splitbrain.spec.values import Id, is_record

Views = tuple[Any, ...]


def with_majority(prop: Property, protocol: Protocol, quorum: Quorum | None = None) -> Property:
    """The form of a property that requires progress only while a majority works."""
    excuse = MajorityExcuse(prop, protocol, quorum or Quorum.of(protocol))
    excused = attrs.evolve(prop, name=prop.name + SUFFIX, excuse=excuse, implied_by=None)
    if prop.is_progress:
        # A weaker goal would not do: `@eventually` would be met by a majority that is lost briefly.
        return excused
    words: tuple[Word, ...] = ("messages", "world") if "messages" in prop.words else ("world",)

    @wraps(prop.function)
    def holds(views: Views, *others: Any) -> bool | str:
        messages = others[-2] if "messages" in words else ()
        seen = Observation(views, others[: prop.histories], messages, others[-1])
        return excuse.applies(seen) or _evaluate(prop, seen)

    return attrs.evolve(
        excused, function=holds, words=words, blind=False, over="cluster", fields=None
    )


def _evaluate(prop: Property, seen: Observation) -> bool | str:
    views = () if prop.blind else (seen.views,)
    named = [seen.world if word == "world" else seen.messages for word in prop.words]
    return prop.function(*views, *seen.histories, *named)


class MajorityExcuse:
    """The `Excuse` of one property."""

    def __init__(self, prop: Property, protocol: Protocol, quorum: Quorum) -> None:
        self.quorum = quorum
        self._prop = prop
        self._ids = tuple(protocol.processes())
        self._initial_views: list[tuple[Id, Any]] = []
        if subject_of(protocol).has_plain_states:
            model = ModelCache(protocol)
            self._initial_views = [(s.id, model.view(s)) for s in model.beginnings.locals()]
        self._is_lost: dict[Situation, bool] = {}

    def may_apply(self, world: Situation) -> bool:
        """See `Excuse`."""
        if world not in self._is_lost:
            self._is_lost[world] = self.quorum.is_lost(world)
        return self._is_lost[world]

    def always_applies(self, world: Situation) -> bool:
        """See `Excuse`."""
        return self.may_apply(world) and len(self._sides(world)) < 2

    def applies(self, seen: Observation, failed_disks: frozenset[Id] = frozenset()) -> bool:
        """See `Excuse`."""
        world = seen.world
        if failed_disks:
            world = attrs.evolve(world, down=world.down | failed_disks)
        return self.may_apply(world) and not self._is_conflict(seen)

    def _is_conflict(self, seen: Observation) -> bool:
        sides = self._sides(seen.world)
        if len(sides) > 1 and not any(self._fails_alone(side, seen) for side in sides):
            return True
        if self.quorum.is_stopped(seen.world):
            # Two survivors of five may differ only because nobody can bring them up to date.
            return False
        # Two leaders on the same side violate "at most one node leads", which no single node does.
        running = running_in(seen.world, self._ids)
        return not any(self._fails_alone(frozenset([id]), seen) for id in running)

    def _sides(self, world: Situation) -> list[frozenset[Id]]:
        sides = (side_of(id, self._ids, world) for id in running_in(world, self._ids))
        return [*dict.fromkeys(sides)]

    def _fails_alone(self, side: frozenset[Id], seen: Observation) -> bool:
        """Whether the property fails without the other processes, or whatever state they are in."""
        # The views of shared components follow those of the processes, and belong to every side.
        outside = [at for at, id in enumerate(self._ids) if id not in side]
        views = tuple(view for at, view in enumerate(seen.views) if at not in outside)
        world = attrs.evolve(
            seen.world, down=seen.world.down & side, paused=seen.world.paused & side
        )
        if self._is_true(seen._replace(views=views, world=world)) is False:
            return True
        # It may need all views, as in `a, b, c = nodes` or `if len(running) < 2: return True`.
        clusters = self._with_stand_ins(side, seen)
        return not any(self._is_true(seen._replace(views=views)) for views in clusters)

    def _with_stand_ins(self, side: frozenset[Id], seen: Observation) -> Iterator[Views]:
        """The clusters in which the running outsiders of a role copy one initial or present view."""
        running = {id: self._ids.index(id) for id in running_in(seen.world, self._ids)}
        present_views = [(id, seen.views[at]) for id, at in running.items()]
        for owner, template in (*self._initial_views, *present_views):
            cluster = [*seen.views]
            for id, at in running.items():
                if id not in side and id.kind == owner.kind:
                    cluster[at] = _with_id(template, id)
            yield tuple(cluster)

    def _is_true(self, seen: Observation) -> bool | None:
        """Evaluate the property on views that no run has; None if it was not written for them."""
        try:
            if self._prop.kind == "at_rest":
                seen = seen._replace(histories=self._histories_of(seen.views))
            return _evaluate(self._prop, seen) is True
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


def _with_id(view: Any, id: Id) -> Any:
    if not is_record(type(view)):
        return view._replace(id=id) if "id" in getattr(view, "_fields", ()) else view
    field = attrs.fields_dict(type(view)).get("id")
    return attrs.evolve(view, id=id) if field and field.init else view
