"""A bug in hashicorp/raft's record of the last vote. `bugs.toml` has the source."""

from attrs import frozen

from splitbrain import Id, Outcome, Outcomes, Send
from splitbrain.models.raft.model import RequestVote, Vote
from splitbrain.models.raft_vote_record.model import RaftVoteRecord, Voter


@frozen
class TrustsRecord(RaftVoteRecord):
    """A repeated vote skips the log comparison, so a torn record elects a candidate with any log."""

    def request_vote(self, s: Voter, msg: RequestVote, src: Id) -> Outcomes:
        if (s.term, s.voted) == (msg.term, src):
            return Outcome(s, [Send(src, Vote(s.term))], "has voted for it already")
        return super().request_vote(s, msg, src)
