"""Rules of the election that are removed on purpose. `bugs.toml` describes the failures."""

from attrs import frozen

from splitbrain import Id
from splitbrain.models.mongodb_pv0_election.model import MongodbPv0Election
from splitbrain.models.mongodb_pv0_election.state import Heartbeat, Member


@frozen
class IgnoresVoteLock(MongodbPv0Election):
    """A member votes for any number of candidates."""

    def may_vote_for(self, s: Member, candidate: Id) -> bool:
        return True


@frozen
class IgnoresOptimes(MongodbPv0Election):
    """The freshness check does not compare optimes."""

    def knows_later_optime(self, s: Member, optime: int) -> bool:
        return False


@frozen
class IgnoresPrimary(MongodbPv0Election):
    """A member that knows a primary does not veto a candidate."""

    def known_primaries(self, s: Member) -> list[Heartbeat]:
        return []
