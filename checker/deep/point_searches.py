"""Searches points breadth first, and enters each result in the rows that the result can decide."""

from collections.abc import Iterator
from typing import NamedTuple

from splitbrain.deep.coordinator import Coordinator
from splitbrain.deep.findings import DeepFinding
from splitbrain.deep.points import Point, Points
from splitbrain.deep.requiredness import never_required
from splitbrain.deep.rows import Shortfall
from splitbrain.deep.scope_claims import Names
from splitbrain.deep.space import Space
from splitbrain.deep.trials import Trial, TrialResult
from splitbrain.deep.variations import MIN_NODES, OPTIONAL, OWN_FAULTS, Variation
from splitbrain.search.work import PART_COST
from splitbrain.semantics.partitions import Partitions
from splitbrain.spec.protocol import handlers


class Target(NamedTuple):
    """A point, with either its claimed properties or the properties that may show a known limit."""

    point: Point
    is_claimed: bool = True


class PointSearches:
    """Runs the searches of targets, and knows which targets are still worth more work."""

    def __init__(self, space: Space, coordinator: Coordinator, points: Points) -> None:
        self._space = space
        self._coordinator = coordinator
        self._points = points
        # Symmetry is verified for each pair of local states that a poll reads. In Kafka with four
        # nodes, that takes ten times as long as the search without reductions.
        kinds = {handler.kind for handler in handlers(space.model.protocol)}
        self._may_reduce = kinds.isdisjoint(("poll", "meet"))
        #: For each target, the allowed work and the result of its latest search without a violation.
        self._latest: dict[Target, tuple[int, TrialResult]] = {}

    def latest(self, point: Point) -> TrialResult:
        """The latest result for a point's claimed properties, or else for its unclaimed properties.

        The result is empty if the point has not been searched.
        """
        for target in (Target(point), Target(point, is_claimed=False)):
            if target in self._latest:
                return self._latest[target][1]
        return TrialResult(work=0)

    def is_complete(self, target: Target) -> bool:
        """Whether a search has visited all states of a target."""
        return target in self._latest and self._latest[target][1].is_complete

    def trial(self, target: Target, work: int) -> Trial | None:
        """The trial of a target with this work, or None if that trial could show nothing new."""
        if target in self._latest:
            limit, result = self._latest[target]
            # A search that ends before it has spent its work has been refused, or lacks memory.
            if result.is_complete or result.work < limit or work <= limit:
                return None
        names = self._properties(target)
        if not names or self._work_of_cuts(target.point) > work:
            return None
        trial = Trial(self._points.scope_of(target.point), names, work, may_reduce=self._may_reduce)
        return trial._replace(seeks_suspect=self._coordinator.findings.needs_suspects(trial))

    def _work_of_cuts(self, point: Point) -> int:
        """The least work for the first level of a search, which has a fault state for each partition.

        A large cluster has thousands of partitions.
        """
        plan = self._space.plan(self._points.scope_of(point))
        if not plan.environment.budget.partitions:
            return 0
        return PART_COST * len(Partitions(plan.protocol.processes(), plan.environment.cuts))

    def _properties(self, target: Target) -> Names:
        """The properties of a target that are not yet known to fail in its scope."""
        coordinator = self._coordinator
        point = target.point
        scope = self._points.scope_of(point)
        split = coordinator.claims.split(scope)
        if not any(split):
            return ()
        confirmed = [each for each in coordinator.findings if not each.doubt]
        known = [each for each in confirmed if each.recurs_in(self._space, scope)]
        failures = [each for each in known if each.is_failure]
        if any(each.is_error for each in failures):
            return ()
        if not target.is_claimed:
            variation = point.variations[0] if point.variations else None
            variation = variation or self._points.resizes.get(point.nodes)
            if (
                variation is None
                or coordinator.rows.base.findings
                or coordinator.rows.by_variation[variation].findings
            ):
                return ()
            own = coordinator.claims.row_split(variation).unclaimed
            return _without(tuple(name for name in split.unclaimed if name in own), known)
        rows = [coordinator.rows.by_variation[each] for each in self._points.row_variations(point)]
        are_rows_violated = point.variations and all(row.has_violation for row in rows)
        if coordinator.rows.base.has_violation or are_rows_violated:
            # No row could hold, so a second counterexample to a property would add little.
            failures = [each for each in coordinator.findings if each.is_failure]
        return _without(split.claimed, failures)

    def search(self, target: Target, trial: Trial, upcoming: Iterator[Trial]) -> None:
        """Run the trial of a target. After a violation, repeat the trial with the other properties."""
        coordinator = self._coordinator
        point = target.point
        variations = self._points.row_variations(point)
        row = (
            coordinator.rows.by_variation[variations[0]]
            if variations
            else coordinator.rows.combinations
        )
        while trial.properties and (result := coordinator.run(trial, upcoming)):
            if not result.has_failed:
                self._latest[target] = trial.work, result
                if point.variations and not variations:
                    coordinator.rows.combinations.add_sample(trial, result)
                for variation in variations:
                    self._add_to_row(variation, point, trial, result)
                return
            finding = coordinator.findings.add_failure(row, trial, result)
            if finding:
                self._share_finding(point, finding)
            if finding is None or finding.limit or finding.is_error:
                # More work would only end at the same run.
                self._latest[target] = trial.work, TrialResult(work=0)
                return
            trial = trial._replace(properties=_without(trial.properties, [finding]))

    def _shortfall(self, point: Point, variation: Variation) -> Shortfall:
        points = self._points
        missing_nodes = (variation.nodes or points.own_nodes) - point.nodes
        lacks_own_faults = points.has_own_faults and not point.has_own_faults
        has_faults = bool(variation.fault) or variation is OWN_FAULTS
        is_only_a_pair = has_faults and missing_nodes > 0 and point.nodes <= MIN_NODES
        return Shortfall(missing_nodes, point.has_lower_bounds, lacks_own_faults, is_only_a_pair)

    def _share_finding(self, point: Point, finding: DeepFinding) -> None:
        """Show a finding in the rows of its point, even if it has shrunk to a smaller scope."""
        if point.has_own_faults:
            return
        for variation in self._points.row_variations(point):
            is_own = variation in point.variations or variation.nodes
            if is_own and not self._shortfall(point, variation).missing_nodes:
                self._coordinator.rows.repeat_in_row(variation, finding)

    def _add_to_row(
        self, variation: Variation, point: Point, trial: Trial, result: TrialResult
    ) -> None:
        split = self._coordinator.claims.row_split(variation)
        wanted = {*(split.claimed or split.unclaimed)}
        checked = {*split.claimed, *split.unclaimed}
        if variation is OPTIONAL:
            # The other properties have the row of the base scope.
            wanted -= {*split.required}
            checked = wanted
            names = tuple(name for name in trial.properties if name in wanted)
            undecided = tuple(each for each in result.undecided if each.name in wanted)
            trial = trial._replace(properties=names)
            result = result._replace(undecided=undecided)
        row = self._coordinator.rows.by_variation[variation]
        is_undecided = row.is_exhausted and row.held is None
        if variation.fault and variation.has_changes and point.has_own_faults and is_undecided:
            # The model's own restarts must not hide that a lone crash leaves a goal open.
            return
        # A smaller cluster may claim less, and a violated property is left out.
        if wanted <= {*trial.properties}:
            required = wanted & {*split.required}
            exempt = never_required(self._space, trial, result, row.budget)
            row.add(trial, result, required, checked, self._shortfall(point, variation), exempt)
        if point == self._points.at_full_size(variation if variation.has_changes else OWN_FAULTS):
            row.add_full_size(trial, result, checked)


def _without(names: Names, findings: list[DeepFinding]) -> Names:
    violated = {finding.name for finding in findings}
    return tuple(name for name in names if name not in violated)
