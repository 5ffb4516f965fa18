"""Raft with hashicorp/raft's vote record, which stores the term and candidate separately.

github.com/hashicorp/raft, raft.go: `requestVote` and `persistVote`, keys LastVoteTerm and
LastVoteCand. The rest of the algorithm is `splitbrain.models.raft.model`.

The record outlives its term: a new term writes only CurrentTerm. A vote writes its term and then
its candidate. A crash between the writes leaves the new term with the previous candidate: a vote
that was never granted. In the record's term, only the recorded candidate gets the vote. The model
still compares the logs; hashicorp/raft does not, which is the bug in `bugs.py`.

Abstractions. `voted` is the recorded candidate if the record is of the current term, and otherwise
None; `last` is the candidate of an older record. The crash between the writes and the restart are
one step, outside the crash budget. It occurs at most once per term and voter, because the record
then has that term. A torn first vote has no candidate and does not count. A candidate's vote for
itself can also be torn; this is omitted.
"""

from attrs import evolve, frozen

from splitbrain import Budget, Environment, Id, Outcome, Outcomes, durable, tolerates, upon
from splitbrain.models.raft.model import Raft, RequestVote, Server


@frozen
class Voter(Server):
    #: LastVoteCand: the candidate of its last vote, in any term.
    last: Id | None = durable(None)


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "unflushed_writes",
    "failed_disks",
    "suspicions",
    limits={
        "lost_disks": "A server that loses its vote and log can vote twice, or elect a stale leader.",
    },
    properties=("one_leader_per_term",),
    bounds={"start": ("fresh", "settled"), "entries": ()},
)
@frozen
class RaftVoteRecord(Raft[Voter]):
    #: Term and candidate are written atomically. If not, as in hashicorp/raft, a crash between the
    #: two leaves a vote that was never granted.
    atomic_record: bool = True

    server_type = Voter

    environment = Environment(network="set", budget=Budget(requests=1))

    def initial(self, id: Id) -> Voter:
        s = super().initial(id)
        return evolve(s, last=s.voted)

    def campaign(self, s: Voter) -> Outcome:
        """`electSelf`: a candidate writes its own vote to the record."""
        stands = super().campaign(s)
        return evolve(stands, state=evolve(stands.state, last=s.id))

    def grant(self, s: Voter, candidate: Id) -> Outcome:
        """`persistVote`: record the vote."""
        return super().grant(evolve(s, last=candidate), candidate)

    @upon(RequestVote)
    def request_vote(self, s: Voter, msg: RequestVote, src: Id) -> Outcomes:
        """`requestVote`. If the record takes two writes, a crash between them is a second outcome."""
        outcome = super().request_vote(s, msg, src)
        s = self.newer(s, msg.term)
        vote = self.grant(s, src)
        if self.atomic_record or s.last is None or s.voted is not None or outcome != vote:
            return outcome
        torn = evolve(self.follow(s), voted=s.last, commit=0)
        note = f"crashes and restarts: has voted for {s.last} in term {s.term}, says the record"
        return vote, Outcome(torn, note=note)
