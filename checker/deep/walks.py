"""Divides the work of a stage among guided walks."""

from collections import Counter
from collections.abc import Collection, Mapping
from itertools import count

from splitbrain.deep.coordinator import Coordinator
from splitbrain.deep.scope_claims import Names
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trials import SETUP_WORK, Trial, TrialOutcome, TrialResult
from splitbrain.deep.variations import OWN_FAULTS, Variation, scope_with
from splitbrain.deep.walk_scopes import FAULT_COUNT, WalkScope, WalkScopes
from splitbrain.search.hunt.strategies.mix import hunt_seed

#: The least work of a hunt. It allows a few hundred short walks, and fewer walks do not show which
#: states are rare.
MIN_WORK = 25_000
#: The work of all hunts with unclaimed faults. The hunts exceed it if many declared known limits have
#: no run yet.
UNCLAIMED_WORK = 100_000


def shares_of[T](work: float, weights: Mapping[T, float]) -> dict[T, int]:
    """Divide work among scopes by weight. If the work is too little, the lightest scopes get none."""
    scopes = sorted(weights, key=lambda each: weights[each], reverse=True)
    while scopes and work * weights[scopes[-1]] < MIN_WORK * sum(weights[s] for s in scopes):
        scopes.pop()
    total_weight = sum(weights[each] for each in scopes)
    return {each: int(work * weights[each] / total_weight) for each in scopes}


class Walks:
    """Runs hunts, each with a budget of work."""

    def __init__(self, space: Space, coordinator: Coordinator) -> None:
        self._space = space
        self._coordinator = coordinator
        self._numbers = count()
        #: For each scope, how many hunts have ended before they spent their work, as when they show
        #: nothing new.
        self._completions = Counter[WalkScope]()
        #: The scopes that cannot be searched any further.
        self._closed: set[TrialScope] = set()

    def search(self, scale: int) -> None:
        """Spend the remaining work within the claim, until the walks show nothing new.

        Args:
            scale: The factor by which a time limit has raised the work of the check.
        """
        coordinator = self._coordinator
        if (
            coordinator.runner.must_stop()
            or not coordinator.findings.open_names
            or coordinator.work.remaining < MIN_WORK
        ):
            return
        coordinator.progress.activity = "guided walks"
        weights = WalkScopes(self._space, coordinator).weighted()
        while trials := self._divide_work(weights, scale):
            for index, (trial, walk_scope) in enumerate(trials.items()):
                result = coordinator.run(trial, [*trials][index + 1 :])
                if result is None:
                    return
                self._add_result(trial, result)
                if result.outcome is TrialOutcome.VIOLATED:
                    # The remaining work and the open properties have changed.
                    break
                if result.work - SETUP_WORK < trial.work:
                    self._completions[walk_scope] += 1

    def _divide_work(self, weights: dict[WalkScope, float], scale: int) -> dict[Trial, WalkScope]:
        open_weights = {each: weights[each] for each in weights if self._is_open(each, scale)}
        trials = {}
        for each, share in shares_of(self._coordinator.work.remaining, open_weights).items():
            trial = self._trial(
                each.scope, self._open(each.names), share, has_restarts=each.has_restarts
            )
            trials[trial._replace(applies_claim=True)] = each
        return trials

    def _is_open(self, each: WalkScope, scale: int) -> bool:
        is_finished = each.scope in self._closed or self._completions[each] >= scale
        return bool(self._open(each.names)) and not is_finished

    def _open(self, names: Names) -> Names:
        return tuple(name for name in names if not self._coordinator.findings.is_violated(name))

    def _trial(
        self, scope: TrialScope, names: Names, work: int, *, has_restarts: bool = True
    ) -> Trial:
        seed = hunt_seed(next(self._numbers), restarts_first=has_restarts)
        return Trial(scope, names, work, "hunt", seed)

    def _add_result(self, trial: Trial, result: TrialResult) -> None:
        coordinator = self._coordinator
        finding = coordinator.findings.add_failure(coordinator.rows.combinations, trial, result)
        if finding and not finding.is_error:
            return
        if result.has_failed or result.outcome is TrialOutcome.REFUSED or result.is_complete:
            self._closed.add(trial.scope)
            return
        coordinator.rows.combinations.add_sample(trial, result)
        plan = self._space.plan(trial.scope)
        for variation, row in coordinator.rows.by_variation.items():
            claimed = {*coordinator.claims.row_split(variation).claimed}
            if claimed and claimed <= {*trial.properties} and variation.is_in(plan):
                row.add_sample(trial, result)

    def search_beyond_claim(self, inert: Collection[Variation]) -> None:
        """Look for the known limits that the breadth-first searches were too small to show.

        Args:
            inert: The faults that have made no difference in the breadth-first searches.
        """
        coordinator = self._coordinator
        if coordinator.findings.has_failure():
            return
        coordinator.progress.activity = "guided walks beyond the claim"
        rows = [
            each
            for each in coordinator.rows.by_variation
            if coordinator.claims.row_split(each).unclaimed
        ]
        rows = [each for each in rows if not coordinator.rows.by_variation[each].findings]
        unfinished = [each for each in rows if not coordinator.rows.by_variation[each].is_exhausted]
        # The author expects these rows to fail, so "holds" for two nodes would mislead most.
        declared = [*filter(self._has_declared_limit, unfinished)]
        choices = [(each, [each, OWN_FAULTS]) for each in unfinished if each not in declared]
        if larger := self._larger_cluster():
            choices += [(each, [*FAULT_COUNT * [each], larger]) for each in rows if each.fault]
        choices = [(each, variations) for each, variations in choices if each not in inert]
        choices = choices[: max(UNCLAIMED_WORK // MIN_WORK - len(declared), 1)]
        choices = [*((each, [each]) for each in declared), *choices]
        trials = {}
        for variation, variations in choices:
            scope = scope_with(self._space, variations)
            if names := coordinator.claims.split(scope).unclaimed:
                work = max(UNCLAIMED_WORK // len(choices), MIN_WORK)
                trials[self._trial(scope, names, work)] = variation
        self._sample_rows(trials)

    def _has_declared_limit(self, variation: Variation) -> bool:
        coordinator = self._coordinator
        plan = self._space.plan(coordinator.claims.row_scope(variation))
        return any(
            coordinator.claims.claim.declared_limit(plan, name) for name in coordinator.claims.names
        )

    def _larger_cluster(self) -> Variation | None:
        coordinator = self._coordinator
        larger = coordinator.rows.larger_clusters()
        return next((each for each in larger if coordinator.claims.row_split(each).claimed), None)

    def sample_unsearched_rows(self) -> None:
        """Hunt in each claimed row that has no result yet.

        A check passes only if each claimed row has some result, so this method ignores the remaining
        work.
        """
        coordinator = self._coordinator
        trials = {}
        for variation, row in coordinator.rows.by_variation.items():
            names = coordinator.claims.row_split(variation).claimed
            if names and row.is_unsearched and not coordinator.findings.has_failure():
                trials[self._trial(coordinator.claims.row_scope(variation), names, MIN_WORK)] = (
                    variation
                )
        self._sample_rows(trials)

    def _sample_rows(self, trials: dict[Trial, Variation]) -> None:
        coordinator = self._coordinator
        for index, (trial, variation) in enumerate(trials.items()):
            row = coordinator.rows.by_variation[variation]
            if row.findings or coordinator.findings.has_failure():
                continue
            result = coordinator.run(trial, [*trials][index + 1 :])
            if result is None:
                return
            if finding := coordinator.findings.add_failure(row, trial, result):
                coordinator.rows.repeat_in_row(variation, finding)
            elif result.outcome is TrialOutcome.REFUSED:
                row.refuse(result.reason)
            else:
                row.add_sample(trial, result)
