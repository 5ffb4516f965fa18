"""Rules of ZooKeeper that are broken on purpose. `bugs.toml` describes the failures."""

from attrs import evolve, frozen

from splitbrain.models.zab_reads.model import ZabReads
from splitbrain.models.zab_reads.state import Server, Session


@frozen
class AcceptsAnySession(ZabReads):
    """A server accepts a session without comparing zxids."""

    def accepts(self, server: Server, session: Session) -> bool:
        return True


@frozen
class CommitsAlone(ZabReads):
    """A leader commits a transaction without waiting for a quorum."""

    def try_to_commit(self, leader: Server) -> Server:
        return evolve(super().try_to_commit(leader), applied=len(leader.log))
