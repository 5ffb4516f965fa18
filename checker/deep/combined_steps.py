"""Searches the scopes with several steps: pairs exhaustively, and larger ones by walks."""

from itertools import islice

from splitbrain.deep import combinations
from splitbrain.deep.ledger import MIN_WORK, Ledger, Names
from splitbrain.deep.space import Scope, Space
from splitbrain.deep.steps import Step
from splitbrain.deep.trials import Outcome, Trial
from splitbrain.search.api import Search
from splitbrain.spec.majority import asks_for_progress

#: The share for exhaustive searches of two steps, without and with a property that needs them.
PAIR_SHARE = 0.15
PROGRESS_PAIR_SHARE = 0.35
#: The shares for the wide scopes, each with its search and the rise of the bounds. The rest is for
#: random combinations. A hunt steers each walk; random walks are compiled, and far more numerous.
WIDE_SEARCHES: tuple[tuple[float, Search, int], ...] = ((0.3, "hunt", 2), (0.4, "random", 1))
#: The work of one hunt in a random combination.
HUNT_WORK = 45_000
#: The most draws for one combination that the model accepts and claims.
MAX_DRAWS = 20
#: The hunts in one round. A violation ends the check after its round.
HUNTS_PER_ROUND = 8


class CombinedSteps:
    """Fills the last row of the table."""

    def __init__(self, space: Space, ledger: Ledger, steps: dict[Step, Outcome | None]) -> None:
        """steps: see `SingleSteps.usable_steps`."""
        self._space = space
        self._ledger = ledger
        self._steps = steps

    def search(self) -> None:
        """Spend the remaining work, unless there is a violation."""
        self._ledger.activity = "pairs of faults and bounds"
        self._search_pairs()
        self._ledger.activity = "hunts in combinations"
        for share, search, rise in WIDE_SEARCHES:
            self._walk_wide(int(share * self._ledger.remaining_work), search, rise)
        self._hunt_combinations()

    def _claimed(self, scope: Scope) -> Names:
        return () if self._space.refusal(scope) else self._ledger.split(scope)[0]

    def _search_pairs(self) -> None:
        if self._ledger.has_failure():
            return
        properties = self._ledger.claim.properties(self._space.plan(Scope()))
        share = PROGRESS_PAIR_SHARE if any(map(asks_for_progress, properties)) else PAIR_SHARE
        total = int(share * self._ledger.remaining_work)
        alone = {step: outcome for step, outcome in self._steps.items() if outcome}
        trials: dict[Scope, Trial] = {}
        for estimate, scope in combinations.pairs(self._space, alone):
            if estimate > total:
                break
            names = self._claimed(scope)
            if names and scope not in trials and (scope, names) not in self._ledger.complete:
                trials[scope] = Trial(scope, names, 2 * estimate)
                total -= estimate
        self._run_combinations([*trials.values()])

    def _walk_wide(self, total: int, search: Search, rise: int) -> None:
        scopes = combinations.wide(self._space, [*self._steps], rise)
        work = total // len(scopes)
        if work < MIN_WORK or self._ledger.has_failure():
            return
        candidates = [
            self._walks(scope, work, search, next(self._ledger.seeds)) for scope in scopes
        ]
        self._run_combinations([trial for trial in candidates if trial])

    def _hunt_combinations(self) -> None:
        steps = [*self._steps]
        while self._ledger.remaining_work >= MIN_WORK and not (
            self._ledger.has_failure() or self._ledger.is_over()
        ):
            work = min(HUNT_WORK, self._ledger.remaining_work)
            size = min(self._ledger.remaining_work // work, HUNTS_PER_ROUND)
            trials = [trial for _ in range(size) if (trial := self._drawn_hunt(steps, work))]
            if not trials:
                return
            self._run_combinations(trials)

    def _drawn_hunt(self, steps: list[Step], work: int) -> Trial | None:
        for seed in islice(self._ledger.seeds, MAX_DRAWS):
            scope = combinations.drawn(self._space, steps, seed)
            if trial := self._walks(scope, work, "hunt", seed):
                return trial
        return None

    def _walks(self, scope: Scope, work: int, search: Search, seed: int) -> Trial | None:
        """Returns None if the scope has no claimed property that a walk could still violate."""
        names = self._claimed(scope)
        if names:
            names = self._ledger.huntable(scope, names)
        if all((scope, name) in self._ledger.shrinker.complete for name in names):
            return None
        return Trial(scope, names, work, search, seed)

    def _run_combinations(self, trials: list[Trial]) -> None:
        ledger = self._ledger
        outcomes = ledger.run(trials)
        for trial in filter(outcomes.__contains__, trials):
            if ledger.has_failure():
                return
            outcome = outcomes[trial]
            if not (ledger.add_failure(ledger.combinations, trial, outcome) or outcome.refusal):
                ledger.combinations.add_sample(trial, outcome)
