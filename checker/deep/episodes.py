"""The searches by episodes of a deep check. They only find violations, so no row counts them."""

from collections import defaultdict
from itertools import count

from splitbrain.deep.coordinator import Coordinator
from splitbrain.deep.scope_claims import Names
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trials import SETUP_WORK, Trial, TrialOutcome, TrialResult
from splitbrain.deep.variations import OWN_FAULTS, scope_with, variations_of
from splitbrain.deep.walk_scopes import WalkScope, WalkScopes
from splitbrain.deep.walks import shares_of
from splitbrain.search.episodes.applicability import episodes_apply, is_screened

#: The most work of one hunt in a wide scope.
MAX_WORK = 160_000
#: A hunt that spends less than this share of its work has run out of new cells in most of its rounds.
SPENT_SHARE = 0.5


class Episodes:
    """Runs hunts that take only rounds of episodes."""

    def __init__(self, space: Space, coordinator: Coordinator) -> None:
        self._space = space
        self._coordinator = coordinator
        # The base scope has the rounds of seed 0 beside its breadth-first search.
        self._seeds = count(1)
        #: The scopes in which further rounds would show nothing new.
        self._closed: set[TrialScope] = set()

    def search_early(self, work: int) -> tuple[Trial, TrialResult] | None:
        """Search the base scope, and then its other bounds and sizes, giving each search this work.

        Returns the first failure. The caller must record that failure later, because the coordinator
        takes no finding before it has the result of the base scope.
        """
        coordinator = self._coordinator
        rows = [each for each in variations_of(self._space) if each.has_changes and not each.fault]
        # A further request or term is likelier to matter than a further node, and costs less.
        rows.sort(key=lambda row: row.nodes is not None)
        scopes = [TrialScope(), *(scope_with(self._space, [row, OWN_FAULTS]) for row in rows)]
        trials = []
        for scope in scopes:
            if names := self._screened(scope, coordinator.claims.split(scope).claimed):
                trials.append(self._trial(scope, names, work))
        for index, trial in enumerate(trials):
            coordinator.progress.activity = f"episodes: {index + 1} of {len(trials)}"
            result = coordinator.runner.run(trial, trials[index + 1 :])
            if result is None:
                break
            if result.outcome is TrialOutcome.VIOLATED:
                return trial, result
        return None

    def search_widely(self, scale: int) -> None:
        """Spend the work of the stage in the scopes of the walks, until the episodes show nothing new.

        Args:
            scale: The factor by which a time limit has raised the work of the check.
        """
        coordinator = self._coordinator
        if (
            coordinator.runner.must_stop()
            or coordinator.findings.has_failure()
            or coordinator.work.remaining <= 0
        ):
            return
        coordinator.progress.activity = "episodes"
        weights: dict[WalkScope, float] = defaultdict(float)
        for each, weight in WalkScopes(self._space, coordinator).weighted().items():
            if names := self._screened(each.scope, each.names):
                weights[WalkScope(each.scope, names)] += weight
        while trials := self._divide_work(weights, scale):
            for index, trial in enumerate(trials):
                result = coordinator.run(trial, trials[index + 1 :])
                if result is None:
                    return
                coordinator.findings.add_failure(coordinator.rows.combinations, trial, result)
                if coordinator.findings.has_failure():
                    return
                has_ended_early = result.work - SETUP_WORK < SPENT_SHARE * trial.work
                if has_ended_early or result.outcome is TrialOutcome.VIOLATED:
                    self._closed.add(trial.scope)

    def _divide_work(self, weights: dict[WalkScope, float], scale: int) -> list[Trial]:
        open_weights = {each: weights[each] for each in weights if each.scope not in self._closed}
        trials = []
        for each, share in shares_of(self._coordinator.work.remaining, open_weights).items():
            trial = self._trial(each.scope, each.names, min(share, scale * MAX_WORK))
            trials.append(trial._replace(applies_claim=True))
        return trials

    def _trial(self, scope: TrialScope, names: Names, work: int) -> Trial:
        return Trial(scope, names, work, "hunt", next(self._seeds), takes_episodes=True)

    def _screened(self, scope: TrialScope, names: Names) -> Names:
        """Select the properties that episodes can test in a scope."""
        if not names:
            return ()
        plan = self._space.plan(scope, names)
        if not episodes_apply(plan.system(), plan.properties):
            return ()
        return tuple(prop.name for prop in plan.properties if is_screened(prop))
