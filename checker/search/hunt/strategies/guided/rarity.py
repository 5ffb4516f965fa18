"""Counts pairs of facts, and keeps the positions at which the rare pairs were true.

Pairs measure novelty as in width-based planning (Lipovetzky and Geffner, ECAI 2012). Returning to a
stored position is the idea of Go-Explore (Ecoffet et al., Nature 590, 2021).

The constants were chosen by trial (see `restarts.py`).
"""

from collections import defaultdict
from random import Random
from typing import NamedTuple

import attrs

from splitbrain.search.hunt.strategies.guided.facts import Fact, Facts, Novelty
from splitbrain.search.hunt.strategies.guided.stale import HeldMessage
from splitbrain.search.hunt.walk import Savepoint

#: A pair that was reached this often is no longer counted, which saves most of the time.
COMMON_COUNT = 30
#: A choice compares this many pairs of topics, and for each this many pairs of their values.
TOPIC_DRAWS = 6
VALUE_DRAWS = 4
#: A run that is this many steps longer is as unattractive as one more visit.
STEPS_PER_VISIT = 10
#: The probability of returning to the cheapest run with a pair. The latest one adds variety.
CHEAPEST_PROBABILITY = 0.75


class RestartPoint(NamedTuple):
    """A point from which a short walk can continue."""

    savepoint: Savepoint
    parent: RestartPoint | None = None
    #: The number of steps, in which a fault counts several times.
    cost: int = 0
    #: The type of the first outdated message that a process has accepted in the run.
    outdated: type | None = None
    held: HeldMessage | None = None


@attrs.define
class _Pair:
    visits: int
    cheapest: RestartPoint
    latest: RestartPoint


class Rarity:
    """The pairs that the walks have reached."""

    def __init__(self, facts: Facts) -> None:
        self._facts = facts
        #: The number of distinct pairs.
        self.size = 0
        self._pairs: dict[Fact, dict[Fact, _Pair]] = defaultdict(dict)
        self._common: dict[Fact, set[Fact]] = defaultdict(set)
        self._by_topics: dict[tuple[int, int], list[_Pair]] = {}
        self._groups: list[list[_Pair]] = []

    def add(self, novelty: Novelty, position: RestartPoint) -> None:
        """Count each changed fact together with each fact of its context."""
        for fact in novelty.changed:
            pairs = self._pairs[fact]
            common = self._common[fact]
            for other in novelty.context - common:
                pair = pairs.get(other)
                if pair is None:
                    pairs[other] = self._new_pair(fact, other, position)
                    continue
                pair.visits += 1
                pair.latest = position
                if position.cost <= pair.cheapest.cost:
                    pair.cheapest = position
                if pair.visits > COMMON_COUNT:
                    common.add(other)

    def _new_pair(self, fact: Fact, other: Fact, position: RestartPoint) -> _Pair:
        topics = (self._facts.topics[fact], self._facts.topics[other])
        group = self._by_topics.setdefault(topics, [])
        if not group:
            self._groups.append(group)
        group.append(_Pair(1, position, position))
        self.size += 1
        return group[-1]

    def pick(self, random: Random) -> RestartPoint:
        """A position with a rare pair. Topics are drawn first, or a log would crowd out a flag."""
        candidates = [
            min(random.choices(group, k=VALUE_DRAWS), key=lambda pair: pair.visits)
            for group in random.choices(self._groups, k=TOPIC_DRAWS)
        ]
        pair = min(candidates, key=lambda each: each.visits + each.cheapest.cost / STEPS_PER_VISIT)
        pair.visits += 1
        return pair.cheapest if random.random() < CHEAPEST_PROBABILITY else pair.latest
