"""A rule of Raft that KRaft keeps, left out. `bugs.toml` gives the consequence."""

from attrs import frozen

from splitbrain.models.kraft.model import Kraft, Voter, VoteRequest


@frozen
class VotesWithoutLog(Kraft):
    """A vote is granted without checking the candidate's log."""

    def up_to_date(self, s: Voter, msg: VoteRequest) -> bool:
        return True
