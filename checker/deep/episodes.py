"""The searches by episodes of a deep check. They only find violations, so no row counts them."""

from collections import Counter
from itertools import count

from splitbrain.deep.ledger import Ledger, Names
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trials import Trial, TrialResult
from splitbrain.deep.variations import OWN_FAULTS, scope_with, variations_of
from splitbrain.deep.walk_scopes import WalkScopes
from splitbrain.deep.walks import shares_of
from splitbrain.search.episodes.applicability import episodes_apply, is_screened


class Episodes:
    """Runs hunts that take only rounds of episodes."""

    def __init__(self, space: Space, ledger: Ledger) -> None:
        self._space = space
        self._ledger = ledger
        # The base scope has the rounds of seed 0 beside its breadth-first search.
        self._seeds = count(1)

    def search_early(self, work: int) -> tuple[Trial, TrialResult] | None:
        """Search the base scope, and then its bounds and sizes, each with this work.

        Returns the first failure. The ledger cannot take it until it has the base scope.
        """
        ledger = self._ledger
        rows = [each for each in variations_of(self._space) if each.has_changes and not each.fault]
        # A further request or term is likelier to matter than a further node, and costs less.
        rows.sort(key=lambda row: row.nodes is not None)
        scopes = [TrialScope(), *(scope_with(self._space, [row, OWN_FAULTS]) for row in rows)]
        candidates = (self._trial(scope, ledger.split(scope).claimed, work) for scope in scopes)
        trials = [trial for trial in candidates if trial]
        for index, trial in enumerate(trials):
            ledger.activity = f"episodes: {index + 1} of {len(trials)}"
            result = ledger.runner.run(trial, trials[index + 1 :])
            if result is None:
                break
            if result.violated:
                return trial, result
        return None

    def search_widely(self) -> None:
        """Spend the work of the stage in the scopes of the walks, until the check fails."""
        ledger = self._ledger
        if ledger.is_over() or ledger.has_failure() or ledger.work.remaining <= 0:
            return
        ledger.activity = "episodes"
        weights: dict[tuple[TrialScope, Names], float] = Counter()
        for each, weight in WalkScopes(self._space, ledger).weighted().items():
            if self._screened(each.scope, each.names):
                weights[each.scope, each.names] += weight
        shares = shares_of(ledger.work.remaining, weights)
        candidates = (self._trial(*each, work) for each, work in shares.items())
        trials = [trial._replace(applies_claim=True) for trial in candidates if trial]
        for index, trial in enumerate(trials):
            result = ledger.run(trial, trials[index + 1 :])
            if result is None:
                return
            ledger.add_failure(ledger.combinations, trial, result)
            if ledger.has_failure():
                return

    def _trial(self, scope: TrialScope, names: Names, work: int) -> Trial | None:
        names = self._screened(scope, names)
        if not names:
            return None
        return Trial(scope, names, work, "hunt", next(self._seeds), takes_episodes=True)

    def _screened(self, scope: TrialScope, names: Names) -> Names:
        """Those of these properties that episodes can test in a scope."""
        if not names:
            return ()
        plan = self._space.plan(scope, names)
        if not episodes_apply(plan.system(), plan.properties):
            return ()
        return tuple(prop.name for prop in plan.properties if is_screened(prop))
