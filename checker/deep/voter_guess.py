"""The guess of which roles vote, and the searches that this guess repeats."""

from collections.abc import Iterable

from splitbrain.deep.finding_log import FindingLog
from splitbrain.deep.scope_claims import ScopeClaims
from splitbrain.deep.space import Space
from splitbrain.deep.trial_log import TrialLog
from splitbrain.deep.trials import Trial, TrialOutcome, TrialResult, Undecided

GUESSED_VOTERS = "the result depends on which roles vote"


class VoterGuess:
    """Repeats a trial whose result rests on the guess that the most numerous role votes.

    Suppose that a model has three servers and two witnesses, does not name its voters, and lists a
    shipped property that needs a majority.

    1. A trial finds a run without progress, in which only two servers work. They are a majority of the
       servers, but not of all processes. That run is only a *doubt*.
    2. The trial is repeated for a run that fails whichever roles vote. Such a run is a failure.
    3. If there is no such run, all properties of the trial are undecided, so its row cannot hold.
    """

    def __init__(
        self, space: Space, claims: ScopeClaims, trials: TrialLog, findings: FindingLog
    ) -> None:
        self._space = space
        self._claims = claims
        self._trials = trials
        self._findings = findings

    def run(self, trial: Trial, upcoming: Iterable[Trial] = ()) -> TrialResult | None:
        """Run a trial as often as the guess requires, and return its last result.

        Doubts are recorded here. The caller records a violation or an error.
        """
        if name := self._only_known_suspect(trial):
            return self._run_for_any_voters(trial, name)
        result = self._trials.run(trial, upcoming)
        if result is None:
            return None
        has_doubt = self._findings.add_doubt(trial, result)
        if has_doubt and result.depends_on_voters:
            return self._run_for_any_voters(trial, result.property_name)
        return result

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
        result = self._trials.run(trial._replace(skips_suspects=True, seeks_suspect=False))
        if result is None or not result.is_complete or result.outcome is TrialOutcome.VIOLATED:
            return ""
        return name

    def _run_for_any_voters(self, trial: Trial, name: str) -> TrialResult | None:
        """Repeat a trial for a run that fails whichever roles vote.

        Args:
            name: The property whose doubtful run has ended the first search, and may hide such a run.
        """
        trial = trial._replace(for_any_voters=True)
        result = self._trials.run(trial)
        if result is None:
            return None
        # The result may be that of an earlier complete trial, which had the guessed voters.
        result = result._replace(for_any_voters=True)
        self._findings.add_doubt(trial, result)
        # The search was as lenient with the other properties, so they are all undecided.
        names = [name, *(each for each in trial.properties if each != name)]
        undecided = tuple(Undecided(each, "undetermined", GUESSED_VOTERS) for each in names)
        return result._replace(undecided=undecided)
