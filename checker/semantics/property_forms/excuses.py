"""The forms of a property that are required only while enough nodes work.

`holds="with-all-nodes"` is applied literally. `holds="with-majority"` excuses everything without a
majority, except a conflict between the sides of a partition. `NAME_with_majority` excuses less: only a
lack of progress. A deep check gives that form to the shipped properties that need a majority, and a
command or a stored run can name it for any goal.
"""

from collections.abc import Callable
from functools import wraps
from typing import Any

import attrs

from splitbrain.semantics.property_forms.conflicts import ConflictTest, Views
from splitbrain.spec.claims.majority import SUFFIX, Quorum
from splitbrain.spec.properties import Observation, Property, Situation, Word, make_property
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.values import Id


def as_declared(prop: Property, protocol: Protocol) -> Property:
    """The form in which every check takes a property that the model lists."""
    if prop.origin or prop.holds in (None, "always") or needs_majority_when_deep(prop):
        return prop
    quorum = Quorum.declared_by(prop, protocol)
    if not quorum.groups:
        return prop
    excuse = DeclaredExcuse(quorum) if quorum.needs_all else SidesExcuse(prop, protocol, quorum)
    excused = _excused(prop, prop.name, excuse)
    if prop.kind != "at_rest":
        return excused
    return attrs.evolve(excused, about=_precondition(prop.about, excuse))


def needs_majority_when_deep(prop: Property) -> bool:
    """Whether it is a shipped property that only a deep check weakens, to `NAME_with_majority`.

    Failure tables ask a plain check whether its faults stop the cluster.
    """
    return prop.is_shipped and prop.holds == "with-majority"


def with_majority(prop: Property, protocol: Protocol, quorum: Quorum | None = None) -> Property:
    """The form of a property that requires progress only while a majority works."""
    excuse = MajorityExcuse(prop, protocol, quorum or Quorum.of(protocol))
    return _excused(prop, prop.name + SUFFIX, excuse)


def _excused(prop: Property, name: str, excuse: DeclaredExcuse) -> Property:
    excused = attrs.evolve(prop, name=name, excuse=excuse, implied_by=None, origin=prop)
    if prop.is_progress:
        # A weaker goal would not do: `@eventually` would be met by a majority that is lost briefly.
        return excused

    @wraps(prop.function)
    def holds(views: Views, *others: Any) -> bool | str:
        seen = observation(prop, views, others)
        try:
            value = seen.value_of(prop)
        except Exception:
            # It may take a leader for granted, as in `next(n for n in nodes if n.leads)`.
            if excuse.applies(seen):
                return True
            raise
        return value is True or excuse.applies(seen) or value

    return taking_world(excused, holds)


def _precondition(about: Property | None, excuse: DeclaredExcuse) -> Property:
    """A cluster that comes to rest only after too many crashes has not been tested."""
    sentence = f"The cluster runs {excuse.quorum}."
    given = about or make_property("reachable", lambda views: True)

    @wraps(given.function)
    def is_tested(views: Views, *others: Any) -> bool | str:
        seen = observation(given, views, others)
        return not excuse.may_apply(seen.world) and seen.value_of(given)

    described = attrs.evolve(given, sentence=f"{about.sentence} {sentence}" if about else sentence)
    return taking_world(described, is_tested)


def taking_world(prop: Property, function: Callable[..., bool | str]) -> Property:
    """A property with another function, which takes all views and, last, the faults."""
    words: tuple[Word, ...] = ("messages", "world") if "messages" in prop.words else ("world",)
    return attrs.evolve(
        prop, function=function, words=words, blind=False, over="cluster", fields=None
    )


def observation(prop: Property, views: Views, others: tuple[Any, ...]) -> Observation:
    """The arguments of such a function."""
    messages = others[-2] if "messages" in prop.words else ()
    return Observation(views, others[: prop.histories], messages, others[-1])


class DeclaredExcuse:
    """The `Excuse` that applies whenever a quorum is lost."""

    def __init__(self, quorum: Quorum) -> None:
        self.quorum = quorum
        self._is_lost: dict[Situation, bool] = {}

    def may_apply(self, world: Situation) -> bool:
        """See `Excuse`."""
        if world not in self._is_lost:
            self._is_lost[world] = self.quorum.is_lost(world)
        return self._is_lost[world]

    def always_applies(self, world: Situation) -> bool:
        """See `Excuse`."""
        return self.may_apply(world)

    def applies(self, seen: Observation, failed_disks: frozenset[Id] = frozenset()) -> bool:
        """See `Excuse`."""
        return self.may_apply(_with_down(seen.world, failed_disks))


class SidesExcuse(DeclaredExcuse):
    """The `Excuse` of `holds="with-majority"`. It spares no second leader in an even split."""

    def __init__(self, prop: Property, protocol: Protocol, quorum: Quorum) -> None:
        super().__init__(quorum)
        self._conflict = ConflictTest(prop, protocol)

    def always_applies(self, world: Situation) -> bool:
        """See `Excuse`."""
        return self.may_apply(world) and len(self._conflict.sides(world)) < 2

    def applies(self, seen: Observation, failed_disks: frozenset[Id] = frozenset()) -> bool:
        """See `Excuse`."""
        return super().applies(seen, failed_disks) and not self._conflict.is_between_sides(seen)


class MajorityExcuse(SidesExcuse):
    """The `Excuse` of `NAME_with_majority`."""

    def applies(self, seen: Observation, failed_disks: frozenset[Id] = frozenset()) -> bool:
        """See `Excuse`."""
        if not super().applies(seen, failed_disks):
            return False
        if self.quorum.is_stopped(seen.world):
            # Two survivors of five may differ only because nobody can bring them up to date.
            return True
        if self._conflict.is_between_nodes(seen):
            return False
        with_disks = _with_down(seen.world, failed_disks)
        return self.quorum.is_stopped(with_disks) or not self._conflict.is_forbidden_state(seen)


def _with_down(world: Situation, ids: frozenset[Id]) -> Situation:
    return attrs.evolve(world, down=world.down | ids) if ids else world
