"""`NAME_with_majority`: without a majority, a lack of progress is excused, but a conflict is not."""

from functools import wraps
from typing import Any

import attrs

from splitbrain.semantics.conflicts import ConflictTest, Views
from splitbrain.spec.majority import SUFFIX, Quorum, running_in, side_of
from splitbrain.spec.properties import Observation, Property, Situation, Word
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.values import Id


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
        try:
            value = seen.value_of(prop)
        except Exception:
            # It may take a leader for granted, as in `next(n for n in nodes if n.leads)`.
            if excuse.applies(seen):
                return True
            raise
        return value is True or excuse.applies(seen) or value

    return attrs.evolve(
        excused, function=holds, words=words, blind=False, over="cluster", fields=None
    )


class MajorityExcuse:
    """The `Excuse` of one property."""

    def __init__(self, prop: Property, protocol: Protocol, quorum: Quorum) -> None:
        self.quorum = quorum
        self._conflict = ConflictTest(prop, protocol)
        self._ids = tuple(protocol.processes())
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
        with_disks = seen.world
        if failed_disks:
            with_disks = attrs.evolve(seen.world, down=seen.world.down | failed_disks)
        if not self.may_apply(with_disks):
            return False
        sides = self._sides(seen.world)
        if len(sides) > 1 and self._conflict.is_between_sides(sides, seen):
            return False
        if self.quorum.is_stopped(seen.world):
            # Two survivors of five may differ only because nobody can bring them up to date.
            return True
        if self._conflict.is_between_nodes(seen):
            return False
        return self.quorum.is_stopped(with_disks) or not self._conflict.is_forbidden_state(seen)

    def _sides(self, world: Situation) -> list[frozenset[Id]]:
        sides = (side_of(id, self._ids, world) for id in running_in(world, self._ids))
        return [*dict.fromkeys(sides)]
