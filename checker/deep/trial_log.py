"""Runs single trials, charges their work, and remembers what they have shown."""

from collections.abc import Iterable

import attrs

from splitbrain.deep.finding_log import FindingLog
from splitbrain.deep.progress import Progress
from splitbrain.deep.scope_claims import Names, ScopeClaims
from splitbrain.deep.shrinking import Shrinker
from splitbrain.deep.space import TrialScope
from splitbrain.deep.trials import Trial, TrialOutcome, TrialResult, Undecided
from splitbrain.deep.work_budget import WorkBudget
from splitbrain.deep.workers import TrialRunner


@attrs.define
class Observations:
    """What the searches have seen besides violations. The report turns these facts into notes."""

    #: The handlers that have run in any search.
    fired: set[str] = attrs.field(factory=set)
    #: The handlers whose bound `limit=` has cut a run short.
    limited: set[str] = attrs.field(factory=set)
    #: Whether some search could not tell if the goals stay reachable after such a run.
    has_untested_retries: bool = False
    #: The first trial in which some run may violate a claimed property, and that property's result.
    doubt: tuple[Trial, Undecided] | None = None


class TrialLog:
    """Keeps the results of complete trials, so that no stage repeats such a trial."""

    def __init__(
        self,
        claims: ScopeClaims,
        findings: FindingLog,
        runner: TrialRunner,
        shrinker: Shrinker,
        work: WorkBudget,
        progress: Progress,
    ) -> None:
        self._claims = claims
        self._findings = findings
        self._runner = runner
        self._shrinker = shrinker
        self._work = work
        self._progress = progress
        self._complete: dict[tuple[TrialScope, Names], TrialResult] = {}
        self.observations = Observations()

    def is_complete(self, trial: Trial) -> bool:
        """Whether a search has visited every state for the scope and the properties of a trial."""
        return (trial.scope, trial.properties) in self._complete

    def run(self, trial: Trial, upcoming: Iterable[Trial] = ()) -> TrialResult | None:
        """Run a trial once, and record its result. Returns None if the check is over.

        Args:
            upcoming: The trials that will probably follow; see `TrialRunner.run`.
        """
        if self._runner.must_stop():
            return None
        self._progress.tick()
        if self.is_complete(trial):
            return self._complete[trial.scope, trial.properties]
        waiting = (each for each in upcoming if not self.is_complete(each))
        result = self._runner.run(trial, waiting)
        if result is None:
            return None
        self._work.spent += result.work
        result = result._replace(for_any_voters=trial.for_any_voters)
        self.record(trial, result)
        return result

    def record(self, trial: Trial, result: TrialResult) -> None:
        """Keep the observations of a trial, and its result if no further search could add to it."""
        observations = self.observations
        observations.fired.update(result.fired)
        observations.limited.update(result.limits)
        observations.has_untested_retries |= result.has_untested_retries
        if result.has_synced and not self._claims.claim.has_synced:
            self._claims.claim_unflushed_writes()
            self._findings.apply_wider_claim()
        if result.has_failed or result.outcome is TrialOutcome.REFUSED:
            return
        for each in result.undecided:
            if each.name in result.doubtful and self._claims.is_claimed(trial, each.name):
                observations.doubt = observations.doubt or (trial, each)
        if result.is_complete and not (trial.is_lenient or result.depends_on_voters):
            self._complete[trial.scope, trial.properties] = result
            self._shrinker.add_complete(trial)
