"""The part of a wide scope that one walk of real code uses.

A shallow bug needs a few events to coincide, which is rare if many others can occur. Small scopes are
therefore common, above all in the first walks.
"""

from random import Random

import attrs

from splitbrain.search.hunt.events import EventTable, HuntEvent
from splitbrain.search.hunt.walk import Walk
from splitbrain.spec.subject import HEADROOM

#: The number of walks that draw from EARLY_SIZES.
EARLY_WALKS = 200
#: A size is the amount by which a walk may exceed the default bounds. None is the whole scope.
EARLY_SIZES = (0, 0, 0, 1, 1, 2, HEADROOM)
LATER_SIZES = (0, 1, 1, 2, HEADROOM, HEADROOM, None)
#: A small walk draws one of these as the probability of omitting each family of events.
OMISSION_PROBABILITIES = (0, 0, 0.3, 0.7)


@attrs.frozen
class Scale:
    """Restrictions on events. `Scale()` has none."""

    #: By how much an event may exceed the default bounds; see `Subject.headroom`.
    max_headroom: dict[HuntEvent, int] = attrs.field(factory=dict)
    #: How often an event may occur in the walk.
    max_occurrences: dict[HuntEvent, int] = attrs.field(factory=dict)
    #: The length of the walk, as a fraction of the default.
    length_fraction: float = 1
    #: Whether it also applies to strategies that otherwise use the whole scope.
    is_binding: bool = False

    @classmethod
    def draw(cls, random: Random, table: EventTable, walk_number: int) -> Scale:
        """The scale of the walk with this number."""
        size = random.choice(EARLY_SIZES if walk_number < EARLY_WALKS else LATER_SIZES)
        if size is None:
            return cls()
        families = dict.fromkeys(event.family for event in table.events)
        omission_probability = random.choice(OMISSION_PROBABILITIES)
        omitted = {family for family in families if random.random() < omission_probability}
        omitted -= table.essential_families
        # One bound may have to be large while the others are small.
        sizes = {family: random.choice((size, size, size, HEADROOM)) for family in families}

        max_headroom = {}
        max_occurrences = {}
        for event in table.events:
            if event.has_limit:
                max_headroom[event] = sizes[event.family]
            if event.family in omitted:
                max_occurrences[event] = 0
            elif event.budget and event.kind != "restart":
                max_occurrences[event] = sizes[event.family] + 1
        return cls(max_headroom, max_occurrences, min((size + 1) / HEADROOM, 1))

    def allows(self, walk: Walk, event: HuntEvent, node: int) -> bool:
        """Whether an event at a node may be the next step of a walk."""
        if event in self.max_occurrences and walk.count(event.name) >= self.max_occurrences[event]:
            return False
        if event.handler and event in self.max_headroom:
            needed = walk.system.subject.headroom(event.handler, walk.state.locals[node])
            return needed <= self.max_headroom[event]
        return True
