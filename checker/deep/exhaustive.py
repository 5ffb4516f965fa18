"""Searches the points of the lattice completely, in the order of `ranking.py`."""

from collections.abc import Iterator
from typing import NamedTuple

from splitbrain.deep.axes import Axes
from splitbrain.deep.findings import DeepFinding
from splitbrain.deep.lattice import Lattice, Point, Size
from splitbrain.deep.ledger import Ledger, Names
from splitbrain.deep.ranking import Ranking
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trials import Trial, TrialResult
from splitbrain.deep.variations import Variation, scope_with
from splitbrain.spec.protocol import handlers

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
        sizes = sorted([self._nodes, *self._axes.resizes])
        lowerings = self._lowerings(Size.of(base))
        # Symmetry is verified for each pair of local states that a poll reads. In Kafka with four
        # nodes, that takes ten times as long as the search without reductions.
        kinds = {handler.kind for handler in handlers(space.model.protocol)}
        may_reduce = kinds.isdisjoint(("poll", "meet"))
        self._lattice = Lattice(sizes, lowerings, self._axes.variations, may_reduce=may_reduce)
        self._ranking = Ranking(space, ledger, self._axes, self._lattice)
        for nodes in sizes[: sizes.index(self._nodes)]:
            self._lattice.add_root(Point(nodes, lowerings[0]), Size(0, 1))
        # The lowering was chosen to make this search about as small.
        self._lattice.add_root(
            Point(self._nodes, lowerings[0]), Size(min(base.work, WORK_FOR_LOWERING[0]), 1)
        )
        usual = Point(self._nodes, 0, (), self._axes.has_own_faults)
        self._lattice.add_root(usual, Size.of(base))
        self._lattice.add_base(usual._replace(is_plain=True), base)

    def _lowerings(self, base: Size) -> list[int]:
        most = sum(base.work > work for work in WORK_FOR_LOWERING)
        distinct: dict[TrialScope, int] = {}
        for lowering in range(most + 1):
            distinct.setdefault(scope_with(self._space, [], lowering), lowering)
        return sorted(distinct.values(), reverse=True)

    def inert_variations(self) -> set[Variation]:
        """The faults that have made no difference so far."""
        if self._ranking.needs_progress:
            return set()
        return {each for each, times in self._lattice.inert if each.fault and times == 1}

    def search(self, share: float, scale: int) -> None:
        """Spend up to this share of the remaining work.

        scale: by how much a time limit has raised the work of a check.
        """
        ledger = self._ledger
        ledger.activity = "exhaustive searches"
        self._ranking.scale = scale
        spent_before = ledger.work.spent
        while not ledger.is_over():
            spent = ledger.work.spent - spent_before
            # Without an open property, the walks need no work.
            reserve = (1 - share) * (spent + ledger.work.remaining) if ledger.open_names else 0
            points = self._ranking.ranked(ledger.work.remaining - reserve)
            if not points:
                return
            self._search_point(points[0], self._trials(points[1:]))

    def _known_findings(self, point: Point) -> list[DeepFinding]:
        scope = self._axes.scope_of(point)
        if not any(self._ledger.split(scope)):
            return []
        confirmed = [each for each in self._ledger.findings if not each.doubt]
        return [each for each in confirmed if each.recurs_in(self._space, scope)]

    def _groups(self, point: Point) -> list[Names]:
        """The properties of each search of a point: the claimed ones, and those of a limit."""
        ledger = self._ledger
        claimed, unclaimed, _ = ledger.split(self._axes.scope_of(point))
        known = self._known_findings(point)
        failures = [each for each in known if each.is_failure]
        if any(each.is_error for each in failures):
            return []
        rows = [ledger.rows[each] for each in self._axes.row_variations(point)]
        are_rows_violated = point.variations and all(row.has_violation for row in rows)
        if ledger.base_row.has_violation or are_rows_violated:
            # No row could hold, so a second counterexample to a property would add little.
            failures = [each for each in ledger.findings if each.is_failure]
        groups = [_without(claimed, failures)]
        variation = point.variations[0] if point.variations else self._axes.resizes.get(point.nodes)
        if variation and len(point.variations) <= 1 and self._ranking.seeks_limit(variation):
            own = ledger.row_split(variation).unclaimed
            groups.append(_without(tuple(name for name in unclaimed if name in own), known))
        return [names for names in groups if names]

    def _trials(self, points: list[Point]) -> Iterator[Trial]:
        for point in points:
            is_reduced = self._lattice.predict(point).is_reduced
            limit = self._ranking.limit(point)
            assert limit
            for names in self._groups(point):
                trial = Trial(self._axes.scope_of(point), names, limit, is_reduced=is_reduced)
                yield trial._replace(seeks_suspect=self._ledger.needs_suspects(trial))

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
            self._ranking.failed_limits[point] = trial.work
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


def _without(names: Names, findings: list[DeepFinding]) -> Names:
    violated = {finding.name for finding in findings}
    return tuple(name for name in names if name not in violated)
