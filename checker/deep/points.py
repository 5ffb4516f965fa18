"""The scopes that breadth-first searches try, for each stage of the schedule."""

from collections.abc import Iterable, Iterator
from functools import cache
from itertools import combinations_with_replacement, product
from typing import NamedTuple

from splitbrain.deep.coordinator import Coordinator
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.variations import MIN_NODES, OPTIONAL, OWN_FAULTS, Variation, scope_with
from splitbrain.semantics.environment import LOSS_RULES

#: A bound ranks among the faults by this weight; see `FaultKind.weight`.
BOUND_WEIGHT = 2


class Point(NamedTuple):
    """A scope, described by how it differs from the base scope."""

    nodes: int
    #: The variations besides the number of nodes. A variation may occur twice.
    variations: tuple[Variation, ...] = ()
    has_own_faults: bool = False
    has_lower_bounds: bool = False
    #: Whether the scope lacks the losses in outages and the client request that a deep check adds.
    is_plain: bool = False


class Points:
    """Derives the points from the rows that the model accepts."""

    def __init__(self, space: Space, coordinator: Coordinator) -> None:
        self._space = space
        self._coordinator = coordinator
        self.own_nodes: int = space.protocol.nodes
        self.scope_of = cache(self._build_scope)
        usable = [
            each
            for each in coordinator.rows.by_variation
            if any(coordinator.claims.row_split(each))
        ]
        #: The variation for each other number of nodes.
        self.resizes = {each.nodes: each for each in usable if each.nodes}
        # A partition gives a simpler finding than a crash with a restart, so it is searched first.
        faults = [each for each in usable if each.has_changes and each.fault]
        self._faults = sorted(faults, key=lambda each: len(each.rules) > 1)
        self._bounds = [each for each in usable if each.has_changes and not each.fault]
        #: The variations that have searches of their own. The other rows share the searches of
        #: `OWN_FAULTS`.
        self.variations = [OWN_FAULTS, *self._faults, *self._bounds]
        # The model may have faults only with another size or bound.
        bounds = [[], *([each] for each in self._bounds)]
        self.has_own_faults = any(
            scope_with(space, [*each, OWN_FAULTS]) != scope_with(space, each) for each in bounds
        )

    def _build_scope(self, point: Point) -> TrialScope:
        variations = [*point.variations]
        if point.nodes != self.own_nodes:
            variations.append(self.resizes[point.nodes])
        if point.has_own_faults:
            variations.append(OWN_FAULTS)
        scope = scope_with(self._space, variations, has_lower_bounds=point.has_lower_bounds)
        if not point.is_plain:
            return scope
        # The failure detector stays, or a model that relies on the detector would get a false alarm.
        omitted = {*LOSS_RULES, "requests"}.difference(*(each.rules for each in variations))
        rules = {name: value for name, value in scope.rules if name not in omitted}
        return self._space.scope(dict(scope.parameters), rules)

    def row_variations(self, point: Point) -> list[Variation]:
        """The variations whose rows may hold in a point."""
        if point.is_plain:
            return []
        if point.variations:
            is_single = len(point.variations) == 1 and point.nodes <= self.own_nodes
            return [*point.variations] if is_single else []
        variations = [self.resizes[point.nodes]] if point.nodes != self.own_nodes else []
        if point.nodes <= self.own_nodes:
            shared = [OPTIONAL, OWN_FAULTS] if point.has_own_faults else [OPTIONAL]
            rows = self._coordinator.rows.by_variation
            if self._coordinator.rows.base.held is None:
                shared += [each for each in rows if each.is_implied]
            variations += [each for each in shared if each in rows]
        return variations

    # -- one variation ---------------------------------------------------------------------

    def at_full_size(self, *variations: Variation) -> Point:
        """The point of some variations, with the other nodes and bounds of the base scope.

        A fault replaces the model's own faults. A bound keeps the model's own faults, because often
        only a fault begins another round.
        """
        nodes = next((each.nodes for each in variations if each.nodes), self.own_nodes)
        added = tuple(each for each in variations if each.has_changes and not each.nodes)
        has_fault = any(each.fault for each in variations)
        point = Point(nodes, added, has_own_faults=self.has_own_faults and not has_fault)
        other = self.other_form(point)
        return other if self._is_refused(point) and not self._is_refused(other) else point

    def _is_refused(self, point: Point) -> bool:
        return not any(self._coordinator.claims.split(self.scope_of(point)))

    def other_form(self, point: Point) -> Point:
        """The point with the model's own faults added, or removed if it already has those faults."""
        return point._replace(has_own_faults=self.has_own_faults and not point.has_own_faults)

    def descent(self, variation: Variation) -> list[Point]:
        """The points of a row, from its full size down to its smallest scope."""
        point = self.at_full_size(variation)
        points = [point]
        calm = point._replace(has_own_faults=False)
        if variation is not OWN_FAULTS and not self._is_refused(calm):
            point = calm
        lowered = point._replace(has_lower_bounds=True)
        points += [point, lowered]
        fewer = [nodes for nodes in self.resizes if MIN_NODES <= nodes < self.own_nodes]
        if fewer and not variation.nodes:
            # Two nodes find a bug soonest, but a row of faults can hold only with more.
            sizes = sorted(
                {min(fewer), min((n for n in fewer if n > MIN_NODES), default=min(fewer))}
            )
            points += [lowered._replace(nodes=nodes) for nodes in reversed(sizes)]
        if variation is OWN_FAULTS:
            # The row of the optional properties can hold without any fault.
            points.append(points[-1]._replace(has_own_faults=False))
        return self.distinct(points)

    def distinct(self, points: Iterable[Point]) -> list[Point]:
        """Remove each point that has the same scope as an earlier point."""
        by_scope: dict[TrialScope, Point] = {}
        for point in points:
            by_scope.setdefault(self.scope_of(point), point)
        return [*by_scope.values()]

    def weight(self, variation: Variation) -> int:
        """The priority of a variation. A row with a higher weight is likelier to show a bug."""
        if variation.fault:
            return variation.fault.weight
        is_far = (variation.nodes or 0) > self.own_nodes + 1
        return 0 if is_far else BOUND_WEIGHT

    # -- two variations --------------------------------------------------------------------

    def frequent_pairs(self) -> Iterator[Point]:
        """Pair each claimed fault of the highest weight with itself, and with each bound.

        A cluster that is more than one node larger than the base scope is left out.
        """
        claimed = [*filter(self._coordinator.rows.is_ever_claimed, self._faults)]
        highest = max(map(self.weight, claimed), default=0)
        for fault in claimed:
            if self.weight(fault) < highest:
                continue
            for other in (fault, *self._bounds):
                if self.weight(other) and _can_combine(fault, other):
                    yield self.at_full_size(fault, other)

    def claimed_pairs(self) -> Iterator[tuple[Variation, Variation]]:
        """All pairs of variations that the model claims at some size."""
        claimed = filter(self._coordinator.rows.is_ever_claimed, [*self._faults, *self._bounds])
        for first, second in combinations_with_replacement(claimed, 2):
            if _can_combine(first, second):
                yield first, second

    def unclaimed_pairs(self) -> Iterator[tuple[Variation, Variation]]:
        """Pair each fault with each larger cluster, in which the fault may show a known limit."""
        larger = [each for nodes, each in self.resizes.items() if nodes > self.own_nodes]
        return product(self._faults, larger)


def _can_combine(first: Variation, second: Variation) -> bool:
    if first is second:
        return first.is_repeatable
    return first.parameters.keys().isdisjoint(second.parameters)
