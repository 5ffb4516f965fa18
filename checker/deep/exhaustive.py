"""Searches the points of the lattice completely, the cheapest and likeliest first.

The rank of a point is its predicted work, times a factor for each reason to doubt that it shows a new
bug. The factors follow the scopes that the catalogue's bugs need: mostly one variation, sometimes one
fault with a size or a bound, and rarely two kinds of faults.
"""

from collections.abc import Iterator
from typing import NamedTuple

from splitbrain.deep.axes import Axes
from splitbrain.deep.findings import Finding
from splitbrain.deep.lattice import Lattice, Point, Size
from splitbrain.deep.ledger import Ledger, Names
from splitbrain.deep.space import BUDGETS, Scope, Space
from splitbrain.deep.trials import SETUP_WORK, Trial, TrialResult
from splitbrain.deep.variations import Variation, scope_with
from splitbrain.spec.majority import asks_for_progress

#: The factors for each variation after the first, for each node beyond the base scope beside each
#: variation, and for each further kind of fault.
VARIATION_FACTOR = 2.0
NODE_FACTOR = 1.5
KIND_FACTOR = 4.0
#: The factor of a fault is this, divided by its weight.
FAULT_FACTOR = 3
#: The factor of a fault that adds no local state. The second applies if it may still stop progress,
#: or if its row could then hold.
INERT_FACTOR = 8
RELEVANT_INERT_FACTOR = 2
UNCLAIMED_FACTOR = 2
#: The factor of a combination with lower bounds or fewer nodes. Most bugs need a second round,
#: and a quorum that leaves a node out.
SMALLNESS_FACTOR = 4
#: The factor of one variation with the usual nodes and bounds, in place of that of its fault, because
#: most bugs need no more. The second is for a smaller scope of a row that has a result already.
ROW_FACTOR = 0.4
SMALL_ROW_FACTOR = 1.5
#: No point with a higher product of factors is searched. This admits an unclaimed fault with two more
#: nodes, and a restart beside a partition, but no inert fault in a combination.
MAX_DOUBT = 15
#: The limits of searches. Each gets the first that exceeds its prediction by MARGIN, or is not started.
#: With few values, a worker that begins a search early has usually guessed its limit.
WORK_LIMITS = (40_000, 160_000, 400_000)
MARGIN = 2
#: The work for the plain scope of a row. It covers what a user would find within a second.
PLAIN_WORK = 15_000
#: The bounds begin lower by one for each of these amounts that the base scope's work exceeds. Below
#: the first, a search costs little more than its setup, and one round multiplies the work by about 5.
WORK_FOR_LOWERING = (12_000, 60_000, 300_000)


class _Search(NamedTuple):
    """A trial without a violation."""

    trial: Trial
    result: TrialResult


class ExhaustiveSearches:
    """Gives each row its largest complete scope, and searches the small combinations."""

    def __init__(self, space: Space, ledger: Ledger, base: TrialResult) -> None:
        self._space = space
        self._ledger = ledger
        self._nodes = space.protocol.nodes
        self._axes = Axes(space, ledger)
        self._scale = 1
        self._is_base_small = base.work < PLAIN_WORK // 2
        self._needs_progress = any(
            map(asks_for_progress, ledger.claim.properties(space.plan(Scope())))
        )
        sizes = sorted([self._nodes, *self._axes.resizes])
        lowerings = self._lowerings(Size.of(base))
        self._lattice = Lattice(sizes, lowerings, self._axes.variations)
        #: The limit with which each point was cut off.
        self._failed_limits: dict[Point, int] = {}
        for nodes in sizes[: sizes.index(self._nodes)]:
            self._lattice.add_root(Point(nodes, lowerings[0]), Size(0, 1))
        # The lowering was chosen to make this search about as small.
        self._lattice.add_root(
            Point(self._nodes, lowerings[0]), Size(min(base.work, WORK_FOR_LOWERING[0]), 1)
        )
        self._lattice.add_root(Point(self._nodes, 0, (), self._axes.has_own_faults), Size.of(base))

    def _lowerings(self, base: Size) -> list[int]:
        most = sum(base.work > work for work in WORK_FOR_LOWERING)
        distinct: dict[Scope, int] = {}
        for lowering in range(most + 1):
            distinct.setdefault(scope_with(self._space, [], lowering), lowering)
        return sorted(distinct.values(), reverse=True)

    def inert_variations(self) -> set[Variation]:
        """The faults that have made no difference so far."""
        if self._needs_progress:
            return set()
        return {variation for variation, times in self._lattice.inert if times == 1}

    def search(self, share: float, scale: int) -> None:
        """Spend up to this share of the remaining work.

        scale: by how much a time limit has raised the work of a check.
        """
        ledger = self._ledger
        ledger.activity = "exhaustive searches"
        self._scale = scale
        spent_before = ledger.spent_work
        while not ledger.is_over():
            spent = ledger.spent_work - spent_before
            # Without an open property, the walks need no work.
            reserve = (1 - share) * (spent + ledger.remaining_work) if ledger.open_names else 0
            points = self._ranked(ledger.remaining_work - reserve)
            if not points:
                return
            self._search_point(points[0], self._trials(points[1:]))

    def search_plain_scopes(self) -> None:
        """Search each unfinished row without lossy links and the implied request, if that is small.

        Those can make every scope of the lattice too large, although a plain command fails at once.
        """
        ledger = self._ledger
        if not self._is_base_small:
            return
        for variation, row in ledger.rows.items():
            has_grade = row.is_exhausted or row.findings
            if has_grade or ledger.has_failure() or not ledger.row_split(variation).claimed:
                continue
            own = ledger.row_scope(variation)
            omitted = {"links", "requests"} - variation.rules.keys()
            rules = {name: value for name, value in own.rules if name not in omitted}
            scope = self._space.scope(dict(own.parameters), rules)
            trial = Trial(scope, ledger.split(scope).claimed, PLAIN_WORK)
            if scope != own and trial.properties and (result := ledger.run(trial)):
                ledger.add_failure(row, trial, result)

    # -- the order -------------------------------------------------------------------------

    def _ranked(self, available_work: float) -> list[Point]:
        ranks = {}
        for point in filter(self._is_wanted, self._lattice.candidates):
            size = self._lattice.predict(point)
            work = size.work + SETUP_WORK
            doubt = self._doubt(point)
            limit = self._limit(point, size)
            # A wrong prediction must not cost the walks more than the least limit.
            if limit is None or limit > available_work + self._scale * min(WORK_LIMITS):
                continue
            if work <= available_work and doubt <= self._scale * MAX_DOUBT:
                ranks[point] = work * doubt
        # Of equal ranks, a partition gives a simpler finding than a crash with a restart.
        return sorted(ranks, key=lambda point: (ranks[point], _budget_count(point)))

    def _limit(self, point: Point, predicted: Size) -> int | None:
        """The work that a search may take; None if it would probably be cut off."""
        needed = max(MARGIN * predicted.work, self._failed_limits.get(point, 0))
        limits = (self._scale * limit for limit in WORK_LIMITS)
        return next((limit for limit in limits if limit > needed), None)

    def _is_wanted(self, point: Point) -> bool:
        ledger = self._ledger
        if not (ledger.open_names or self._axes.row_variations(point) or not point.variations):
            return False
        if point.lowering and self._lattice.is_complete(point._replace(lowering=0)):
            return False
        if any(parent.nodes >= self._nodes for parent in self._lattice.slack_parents(point)):
            return False
        for variation in point.variations:
            if not ledger.is_ever_claimed(variation):
                # An unclaimed fault is crossed only with the sizes.
                return point.variations == (variation,) and self._seeks_limit(variation)
        return True

    def _seeks_limit(self, variation: Variation) -> bool:
        ledger = self._ledger
        return not (ledger.is_short or ledger.base_row.findings or ledger.rows[variation].findings)

    def _doubt(self, point: Point) -> float:
        variations = point.variations
        if not variations:
            return 1
        ledger = self._ledger
        has_row = bool(self._axes.row_variations(point))
        doubt: float = 1 if ledger.is_ever_claimed(variations[0]) else UNCLAIMED_FACTOR
        if has_row and point.nodes > 1 and ledger.rows[variations[0]].is_unsearched:
            return doubt
        is_inert = any(variations.count(each) >= times for each, times in self._lattice.inert)
        if has_row and point == Point(self._nodes, 0, variations):
            return doubt * ROW_FACTOR * (RELEVANT_INERT_FACTOR if is_inert else 1)
        faults = [each.fault for each in dict.fromkeys(variations) if each.fault]
        for fault in faults:
            doubt *= FAULT_FACTOR / fault.weight
        # A second crash, with or without a restart, is of the same kind.
        kinds = {next(iter(fault.changes)) for fault in faults}
        doubt *= KIND_FACTOR ** max(len(kinds) - 1, 0)
        doubt *= VARIATION_FACTOR ** (len(variations) - 1)
        doubt *= NODE_FACTOR ** (max(point.nodes - self._nodes, 0) * len(variations))
        if point.lowering and not has_row:
            doubt *= SMALLNESS_FACTOR
        if point.nodes < self._nodes and (point.nodes == 1 or not has_row):
            doubt *= SMALLNESS_FACTOR
        if has_row and (point.lowering or point.nodes < self._nodes):
            doubt *= SMALL_ROW_FACTOR
        if is_inert:
            doubt *= RELEVANT_INERT_FACTOR if has_row or self._needs_progress else INERT_FACTOR
        return doubt

    # -- one point -------------------------------------------------------------------------

    def _known_findings(self, point: Point) -> list[Finding]:
        scope = self._axes.scope_of(point)
        if not any(self._ledger.split(scope)):
            return []
        return [each for each in self._ledger.findings if each.recurs_in(self._space, scope)]

    def _groups(self, point: Point) -> list[Names]:
        """The properties of each search of a point: the claimed ones, and those of a limit."""
        ledger = self._ledger
        claimed, unclaimed, _ = ledger.split(self._axes.scope_of(point))
        known = self._known_findings(point)
        failures = [each for each in known if not each.limit]
        if any(each.is_error for each in failures):
            return []
        rows = [ledger.rows[each] for each in self._axes.row_variations(point)]
        if ledger.base_row.findings or (point.variations and all(row.findings for row in rows)):
            # No row could hold, so a second counterexample to a property would add little.
            failures = [each for each in ledger.findings if not each.limit]
        groups = [_without(claimed, failures)]
        variation = point.variations[0] if point.variations else self._axes.resizes.get(point.nodes)
        if variation and len(point.variations) <= 1 and self._seeks_limit(variation):
            own = ledger.row_split(variation).unclaimed
            groups.append(_without(tuple(name for name in unclaimed if name in own), known))
        return [names for names in groups if names]

    def _trials(self, points: list[Point]) -> Iterator[Trial]:
        for point in points:
            size = self._lattice.predict(point)
            limit = self._limit(point, size)
            assert limit
            for names in self._groups(point):
                yield Trial(self._axes.scope_of(point), names, limit, is_reduced=size.is_reduced)

    def _search_point(self, point: Point, upcoming: Iterator[Trial]) -> None:
        trials = [*self._trials([point])]
        searches = [self._search_trial(point, trial, upcoming) for trial in trials]
        for trial, result in filter(None, searches):
            self._axes.add_to_rows(point, trial, result)
        # The claimed properties decide how the point is extended.
        first = searches[0] if searches else None
        if first is None or first.result.refusal:
            self._lattice.skip(point)
            return
        trial, result = first
        if not result.is_complete:
            self._failed_limits[point] = trial.work
        self._lattice.add_result(point, result)

    def _search_trial(
        self, point: Point, trial: Trial, upcoming: Iterator[Trial]
    ) -> _Search | None:
        """After a violation, repeat it with the other properties. Returns the search without any."""
        ledger = self._ledger
        while trial.properties and (result := ledger.run(trial, upcoming)):
            if trial.is_reduced and (result.error or result.refusal):
                # Reductions call the model with arguments that no run has. A real error recurs.
                trial = trial._replace(is_reduced=False)
                continue
            if not (result.violated or result.error):
                return _Search(trial, result)
            finding = ledger.add_failure(self._axes.main_row(point), trial, result)
            if finding is None:
                break
            self._axes.share_finding(point, finding)
            if finding.limit or finding.is_error:
                break
            trial = trial._replace(properties=_without(trial.properties, [finding]))
        return None


def _budget_count(point: Point) -> int:
    return sum(name in BUDGETS for variation in point.variations for name in variation.rules)


def _without(names: Names, findings: list[Finding]) -> Names:
    violated = {finding.name for finding in findings}
    return tuple(name for name in names if name not in violated)
