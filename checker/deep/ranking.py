"""Decides which points of the lattice are searched, in which order, and with how much work.

The rank of a point is its predicted work, times a factor for each reason to doubt that it shows a new
bug. The factors follow the scopes that the catalogue's bugs need: mostly one variation, sometimes one
fault with a size or a bound, and rarely two kinds of faults.
"""

from splitbrain.deep.axes import Axes
from splitbrain.deep.lattice import Lattice, Point
from splitbrain.deep.ledger import Ledger
from splitbrain.deep.space import BUDGETS, Space, TrialScope
from splitbrain.deep.trials import SETUP_WORK
from splitbrain.deep.variations import Variation
from splitbrain.spec.majority import asks_for_progress

#: The factors for each variation after the first, for each node beyond the base scope beside each
#: variation, and for each further kind of fault.
VARIATION_FACTOR = 2.0
NODE_FACTOR = 1.5
KIND_FACTOR = 4.0
#: The factor of a fault is this, divided by its weight.
FAULT_FACTOR = 3
#: The factor of a fault that adds no local state. The second applies if it may still stop progress,
#: or if its row could then hold, and to a bound that was not reached.
INERT_FACTOR = 8
RELEVANT_INERT_FACTOR = 2
UNCLAIMED_FACTOR = 2
#: The factor of a combination with lower bounds or fewer nodes. Most bugs need a second round,
#: and a quorum that leaves a node out.
SMALLNESS_FACTOR = 4
#: The factors of one variation, in place of that of its fault, because most bugs need no more: with
#: the usual nodes and bounds, and with the faults or the links of the base scope too.
ROW_FACTOR = 0.4
BASE_ROW_FACTOR = 0.6
#: The further factor of a smaller scope of a row that has a result already.
SMALL_ROW_FACTOR = 1.5
#: No point with a higher product of factors is searched. This admits an unclaimed fault with two more
#: nodes, and a restart beside a partition, but no inert fault in a combination.
MAX_DOUBT = 15
#: The limits of searches. Each gets the first that exceeds its prediction by MARGIN, or is not started.
#: With few values, a worker that begins a search early has usually guessed its limit.
WORK_LIMITS = (40_000, 160_000, 400_000)
MARGIN = 2


class Ranking:
    """Orders the candidates of a lattice by what its searches have shown so far."""

    def __init__(self, space: Space, ledger: Ledger, axes: Axes, lattice: Lattice) -> None:
        self._ledger = ledger
        self._axes = axes
        self._lattice = lattice
        self._nodes = space.protocol.nodes
        properties = ledger.claim.properties(space.plan(TrialScope()))
        #: Whether a fault that only delays messages can violate a property.
        self.needs_progress = any(map(asks_for_progress, properties))
        #: By how much a time limit has raised the work of the check.
        self.scale = 1
        #: The limit with which each point was cut off.
        self.failed_limits: dict[Point, int] = {}

    def ranked(self, available_work: float) -> list[Point]:
        """The points that are worth a search and fit this work, with the best first."""
        ranks = {}
        for point in filter(self._is_wanted, self._lattice.candidates):
            work = self._predicted_work(point) + SETUP_WORK
            doubt = self._doubt(point)
            limit = self.limit(point)
            # A wrong prediction must not cost the walks more than the least limit.
            if limit is None or limit > available_work + self.scale * min(WORK_LIMITS):
                continue
            if work <= available_work and doubt <= self.scale * MAX_DOUBT:
                ranks[point] = work * doubt
        # Of equal ranks, a partition gives a simpler finding than a crash with a restart.
        return sorted(ranks, key=lambda point: (ranks[point], _budget_count(point)))

    def limit(self, point: Point) -> int | None:
        """The work that a search may take; None if it would probably be cut off."""
        needed = max(MARGIN * self._predicted_work(point), self.failed_limits.get(point, 0))
        limits = (self.scale * limit for limit in WORK_LIMITS)
        return next((limit for limit in limits if limit > needed), None)

    def _predicted_work(self, point: Point) -> float:
        return max(self._lattice.predict(point).work, self._axes.least_work(point))

    # -- which points ----------------------------------------------------------------------

    def _is_wanted(self, point: Point) -> bool:
        ledger = self._ledger
        if not (ledger.open_names or self._axes.row_variations(point) or not point.variations):
            return False
        if point.is_plain and not self._needs_plain_scope(point):
            return False
        if point.lowering and self._lattice.is_complete(point._replace(lowering=0)):
            return False
        if any(parent.nodes >= self._nodes for parent in self._lattice.slack_parents(point)):
            return False
        for variation in point.variations:
            if not ledger.is_ever_claimed(variation):
                # An unclaimed fault is crossed only with the sizes.
                return point.variations == (variation,) and self.seeks_limit(variation)
        return True

    def _needs_plain_scope(self, point: Point) -> bool:
        """Lossy links or a request can make a scope too large, whose plain command fails at once."""
        full = point._replace(is_plain=False)
        if self._lattice.is_complete(full):
            return False
        if self._axes.scope_of(point) == self._axes.scope_of(full):
            return False
        if full not in self._lattice.candidates:
            return True
        limit = self.limit(full)
        return limit is None or limit > self.scale * min(WORK_LIMITS)

    def seeks_limit(self, variation: Variation) -> bool:
        """Whether the row of a variation is searched beyond the claim."""
        ledger = self._ledger
        return not (ledger.is_short or ledger.base_row.findings or ledger.rows[variation].findings)

    # -- in which order --------------------------------------------------------------------

    def _doubt(self, point: Point) -> float:
        if not point.variations:
            return 1
        doubt = 1 if self._ledger.is_ever_claimed(point.variations[0]) else UNCLAIMED_FACTOR
        if self._is_first_of_row(point):
            return doubt
        return doubt * self._scope_factor(point) * self._inert_factor(point)

    def _is_first_of_row(self, point: Point) -> bool:
        """A check passes only if each row has some result. After a violation, that is pointless."""
        if point.nodes == 1 or self._ledger.has_failure() or not self._axes.row_variations(point):
            return False
        return self._ledger.rows[point.variations[0]].is_unsearched

    def _scope_factor(self, point: Point) -> float:
        variations = point.variations
        if len(variations) == 1 and point.nodes == self._nodes and not point.lowering:
            return BASE_ROW_FACTOR if point.has_own_faults or point.is_plain else ROW_FACTOR
        factor = self._smallness_factor(point)
        faults = [each.fault for each in dict.fromkeys(variations) if each.fault]
        for fault in faults:
            factor *= FAULT_FACTOR / fault.weight
        # A second crash, with or without a restart, is of the same kind.
        kinds = {next(iter(fault.changes)) for fault in faults}
        factor *= KIND_FACTOR ** max(len(kinds) - 1, 0)
        factor *= VARIATION_FACTOR ** (len(variations) - 1)
        factor *= NODE_FACTOR ** (max(point.nodes - self._nodes, 0) * len(variations))
        return factor

    def _smallness_factor(self, point: Point) -> float:
        has_fewer_nodes = point.nodes < self._nodes
        if not self._axes.row_variations(point):
            return float(SMALLNESS_FACTOR ** (bool(point.lowering) + has_fewer_nodes))
        if has_fewer_nodes and point.nodes == 1:
            return SMALL_ROW_FACTOR * SMALLNESS_FACTOR
        return SMALL_ROW_FACTOR if has_fewer_nodes or point.lowering else 1

    def _inert_factor(self, point: Point) -> float:
        variations = point.variations
        inert = [each for each, times in self._lattice.inert if variations.count(each) >= times]
        if not inert:
            return 1
        has_fault = any(each.fault for each in inert)
        is_relevant = self.needs_progress or self._axes.row_variations(point)
        return INERT_FACTOR if has_fault and not is_relevant else RELEVANT_INERT_FACTOR


def _budget_count(point: Point) -> int:
    return sum(name in BUDGETS for variation in point.variations for name in variation.rules)
