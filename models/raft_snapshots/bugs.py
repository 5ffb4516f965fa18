"""Faulty snapshots in Raft. Each class breaks one rule; `bugs.toml` has the sources."""

from attrs import frozen

from splitbrain import Outcome
from splitbrain.models.raft.model import Entry
from splitbrain.models.raft_snapshots.model import Compacted, RaftSnapshots


@frozen
class ForgetsCommit(RaftSnapshots):
    """A restarted server forgets that its snapshot is committed, treats a compacted previous entry
    as a conflict, and truncates the entries after it."""

    def restart(self, s: Compacted) -> Outcome:
        return Outcome(s)


@frozen
class DiscardsWholeLog(RaftSnapshots):
    """A snapshot replaces the whole log, so a late one discards acknowledged entries."""

    def retained(self, s: Compacted, snapshot: tuple[Entry, ...]) -> tuple[Entry, ...]:
        return ()
