"""A faulty variant of canAbort in 2PCwithBTM. `bugs.toml` has the source."""

from attrs import frozen

from splitbrain.models.two_phase_backup.model import COMMITTED, Phase, TwoPhaseBackup


@frozen
class AbortsWhatIsCommitted(TwoPhaseBackup):
    """A manager that sees a failure may abort even after a commit, so the backup can abort a partly
    committed transaction."""

    def may_abort(self, seen: set[Phase]) -> bool:
        return super().may_abort(seen - {COMMITTED})
