"""Replays the saved runs before a hunt: accepted ones form its baseline, and the others are tests."""

from collections.abc import Iterable

from splitbrain.checks.hunt_runner.queue import FindingQueue
from splitbrain.search.hunt.baseline import Baseline
from splitbrain.search.hunt.hunter import Hunter
from splitbrain.search.hunt.saved_runs import ReplayOutcome, replay
from splitbrain.search.hunt_outcome import SavedRun


class SavedRunReplays:
    """The results of those replays. A failure that is not accepted becomes a finding."""

    def __init__(self, hunter: Hunter, queue: FindingQueue) -> None:
        self._hunter = hunter
        self._queue = queue
        self.notes: list[str] = []
        #: A note on each saved run that could not be followed, unless it is accepted.
        self.unfollowed: list[str] = []

    def replay_all(self, runs: Iterable[SavedRun]) -> None:
        # The whole baseline is needed to decide whether another failure is new.
        others = [saved for saved in runs if not self._adds_to_baseline(saved)]
        for saved in others:
            self._replay(saved)

    def _adds_to_baseline(self, saved: SavedRun) -> bool:
        """Accept the failure of a run, if it is the one that the user has accepted."""
        if not saved.is_accepted:
            return False
        hunter = self._hunter
        result = replay(hunter, saved)
        if result.outcome is not ReplayOutcome.SAME_FAILURE:
            return False
        signatures = [
            hunter.accepted_signature(name, finding) for name, finding in result.findings.items()
        ]
        hunter.baseline = Baseline((*hunter.baseline.signatures, *signatures))
        return True

    def _replay(self, saved: SavedRun) -> None:
        result = replay(self._hunter, saved)
        note = result.describe(saved)
        self.notes.append(note)
        if result.outcome is ReplayOutcome.NOT_FOLLOWED and not saved.is_accepted:
            self.unfollowed.append(f"{saved.file} was not tested")
        for name, finding in result.findings.items():
            is_accepted = self._hunter.is_accepted(name, finding, strictly=True)
            if not is_accepted and name not in self._queue.findings:
                self._queue.confirm(name, finding)
