"""The guess that a progress property needs a majority, and the searches that this guess repeats."""

from collections.abc import Iterable

from splitbrain.deep.excuses import ANY_VOTERS, UNDECLARED, MajorityRule, is_undeclared
from splitbrain.deep.finding_log import FindingLog
from splitbrain.deep.findings import DeepFinding
from splitbrain.deep.scope_claims import ScopeClaims
from splitbrain.deep.shrinking import Shrinker
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trial_log import TrialLog
from splitbrain.deep.trials import Trial, TrialOutcome, TrialResult, Undecided
from splitbrain.search.failure import NO_FAILURE

GUESSED_VOTERS = "the result depends on which roles vote"


class MajorityGuess:
    """Chooses the `MajorityRule` of each trial, and repeats a trial whose result rests on the guess.

    A deep check tries faults that leave no majority, under which most protocols cannot make progress.
    If the author has not said when a property holds, or which roles vote, the check has to guess.

    **The first guess is that an undeclared property needs a majority.** Suppose that an election of
    three nodes has the property `@at_rest def has_leader`, without `holds=`.

    1. The property begins as *strict*: every run must satisfy it. The trial with one crash holds.
    2. The trial with two crashes violates it, in a run without a majority. This class keeps that run
       for the row "no majority", where it is a known limit, and the property stops being strict.
    3. The trial is repeated. It and all later trials search the form `has_leader_with_majority`, whose
       violation is a failure.

    **The second guess is that the most numerous role votes.** Suppose that a model has three servers
    and two witnesses, and does not name its voters.

    1. A trial finds a run without progress, in which only two servers work. They are a majority of the
       servers, but not of all processes. That run is only a *doubt*.
    2. The trial is repeated for a run that fails whichever roles vote. Such a run is a failure.
    3. If there is no such run, all properties of the trial are undecided, so its row cannot hold.

    The class keeps these invariants:

    - The strict properties only become fewer. Each repetition in step 3 of the first guess removes a
      property, so the repetitions end.
    - A property stays strict until a trial has a run in which the property fails without a majority.
      The short look is the exception: it would not show that run, so it has no strict properties.
    - A property is strict only in the trials whose scope the model claims.
    - `run` never returns an excused result, and a result for any voters never lets a row hold.
    """

    def __init__(
        self,
        space: Space,
        claims: ScopeClaims,
        trials: TrialLog,
        findings: FindingLog,
        shrinker: Shrinker,
        *,
        is_short: bool,
    ) -> None:
        self._space = space
        self._claims = claims
        self._trials = trials
        self._findings = findings
        self._shrinker = shrinker
        base = space.plan(TrialScope())
        undeclared = [prop.name for prop in claims.properties if is_undeclared(base, prop)]
        #: The undeclared properties that have not yet failed for lack of a majority.
        self._strict = [] if is_short else undeclared
        #: For each of the other undeclared properties, the run in which it has failed.
        self._excused: list[DeepFinding] = []

    def is_strict(self, name: str) -> bool:
        """Whether an undeclared property has not yet needed a majority."""
        return name in self._strict

    @property
    def excused_findings(self) -> list[DeepFinding]:
        """The runs without a majority, except for the properties that fail with a majority too."""
        return [each for each in self._excused if not self._findings.is_violated(each.name)]

    def run(self, trial: Trial, upcoming: Iterable[Trial] = ()) -> TrialResult | None:
        """Run a trial as often as the two guesses require, and return its last result.

        Doubts and excused runs are recorded here. The caller records a violation or an error.
        """
        if name := self._only_known_suspect(trial):
            return self._run_for_any_voters(trial, name)
        result = self._run_strictly(trial, upcoming)
        if result is None:
            return None
        has_doubt = self._findings.add_doubt(trial, result)
        if has_doubt and result.depends_on_voters:
            return self._run_for_any_voters(trial, result.property_name)
        return result

    # -- the guess that a property needs a majority ----------------------------------------

    def _run_strictly(self, trial: Trial, upcoming: Iterable[Trial] = ()) -> TrialResult | None:
        """Run a trial with its strict properties, and again whenever a property stops being strict."""
        strict_trial = self._with_strict(trial)
        result = self._trials.run(strict_trial, map(self._with_strict, upcoming))
        if result is None or not result.is_excused:
            return result
        self._add_excused(strict_trial, result)
        return self._run_strictly(trial)

    def _with_strict(self, trial: Trial) -> Trial:
        names = [name for name in self._strict if name in trial.properties]
        strict = tuple(name for name in names if self._claims.is_claimed(trial, name))
        return trial._replace(majority=MajorityRule(strict))

    def add_early_excused(self, trial: Trial, result: TrialResult) -> None:
        """Record the excused run of a trial that a worker began early, unless the trial is outdated."""
        if all(map(self.is_strict, trial.majority.strict)):
            self._add_excused(trial, result)

    def _add_excused(self, trial: Trial, result: TrialResult) -> None:
        """Keep a run that fails for lack of a majority. Later trials excuse its property."""
        name = result.property_name
        # An exception may come from any strict property of the trial.
        shown = trial.majority.strict if name == NO_FAILURE.name else [name]
        self._strict = [each for each in self._strict if each not in shown]
        finding = self._shrinker.finding_of(trial)
        if finding is None:
            return
        if finding.is_error:
            finding.is_excused = True
            finding.limit = UNDECLARED
        elif not finding.is_suspected:
            finding = self._shrinker.shrink(self._shrinker.fitted(finding))
        if finding.is_excused:
            self._excused.append(finding)
        else:
            # A smaller scope has a failing run in which a majority works.
            self._findings.shrink_and_add(finding)

    # -- the guess of the voters -----------------------------------------------------------

    def _only_known_suspect(self, trial: Trial) -> str:
        """The property of a known doubt, if a trial would find nothing but that doubt; otherwise "".

        This concerns a suspected violation that also depends on the voters. Finding its run again
        would take many walks, so the trial first runs without looking for suspects.
        """
        doubts = [each for each in self._findings if each.doubt and not each.prevents_pass]
        names = [each.name for each in doubts if each.recurs_in(self._space, trial.scope)]
        name = next((name for name in names if name in trial.properties), "")
        if not name or trial.takes_walks or not self._claims.is_claimed(trial, name):
            return ""
        result = self._run_strictly(trial._replace(skips_suspects=True, seeks_suspect=False))
        if result is None or not result.is_complete or result.outcome is TrialOutcome.VIOLATED:
            return ""
        return name

    def _run_for_any_voters(self, trial: Trial, name: str) -> TrialResult | None:
        """Repeat a trial for a run that fails whichever roles vote.

        Args:
            name: The property whose doubtful run has ended the first search, and may hide such a run.
        """
        trial = trial._replace(majority=ANY_VOTERS)
        result = self._trials.run(trial)
        if result is None:
            return None
        # The result may be that of an earlier complete trial, which had another rule.
        result = result._replace(majority=result.majority._replace(for_any_voters=True))
        self._findings.add_doubt(trial, result)
        # The search was as lenient with the other properties, so they are all undecided.
        names = [name, *(each for each in trial.properties if each != name)]
        undecided = tuple(Undecided(each, "undetermined", GUESSED_VOTERS) for each in names)
        return result._replace(undecided=undecided)
