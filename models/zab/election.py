"""ZAB's phase 0: leader election, by FastLeaderElection (ZooKeeper 3.9) or by an oracle.

A LOOKING server increments its logical clock (the round), votes for itself and notifies all voters.
Votes are ordered by the candidate's currentEpoch, last zxid and server id (totalOrderPredicate). On
a notification from a newer round, a server enters that round with the better of the received vote
and its initial vote. In its own round, it adopts and broadcasts any better vote. A notification
from an older round is answered but not counted. Once a quorum shares its vote and no better one
arrives within finalizeWait (200 ms), the server becomes LEADING or FOLLOWING.

A server that is not LOOKING replies with its final vote. The sender joins a leader that a quorum
names and that reports itself as LEADING, or leads if a quorum elected it in its own round. The
rounds of such votes are not compared (ZOOKEEPER-1732). ZooKeeper compares their epochs; the model
omits this, because an epoch has one leader.

The paper (section IV) assumes only a leader oracle, which may be wrong. With `election = "oracle"`
an election is one step. A server leads if its initial vote is at least as good as those of a quorum
of LOOKING servers. A LOOKING server follows a leader that has completed discovery, or whose vote is
at least as good as its own. A quorum that enters an epoch is thus no more recent than its leader,
which is all that the election contributes to safety. Like the real election, the oracle can name
two leaders or a crashed one. With `election = "anybody"` it compares no votes, which covers every
outcome of any election and leaves safety to discovery alone.

finalizeWait is a timeout: it expires when no notification is in flight with synchronous timing, and
at any time with asynchronous timing. Resent notifications and their replies are one step
(`hear_again`). FastLeaderElection is modelled without weights, hierarchical quorums,
reconfiguration and observers, whose votes never count; with observers, only the oracle elects.
"""

from typing import Literal

from attrs import evolve, frozen

from splitbrain import Count, Id, Outcome, Outcomes, Send, bound, poll, timeout, to, upon
from splitbrain.models.zab.server import Ensemble, Heard, Phase, Role, S, Vote, last


@frozen
class Notification:
    """The sender's vote, round and role."""

    vote: Vote
    round: int
    role: Role


@frozen
class Standing:
    """A server's status for the oracle: its initial vote, role, and whether discovery is over."""

    vote: Vote
    role: Role
    past_discovery: bool


@frozen
class Election(Ensemble[S]):
    #: "oracle": an election is one step, won by a vote as good as those of a quorum. "anybody": one
    #: step, won by any server. "fast": the notifications of FastLeaderElection.
    election: Literal["oracle", "anybody", "fast"] = "oracle"
    #: The maximum number of elections per server, with election=fast.
    rounds: Count = bound(1)

    def better(self, a: Vote, b: Vote) -> bool:
        """Whether vote `a` beats vote `b` (totalOrderPredicate)."""
        return (a.epoch, a.zxid, a.leader) > (b.epoch, b.zxid, b.leader)

    def own_vote(self, s: S) -> Vote:
        """The server's initial vote, for itself."""
        return Vote(s.id, s.current, last(s.data))

    # -- the oracle ------------------------------------------------------------------------

    def standing(self, s: S) -> Standing:
        past = s.phase in (Phase.SYNCHRONIZATION, Phase.BROADCAST)
        return Standing(self.own_vote(s), s.role, past)

    def accepts(self, own: Vote, leader: Vote) -> bool:
        """Whether a server with this initial vote may follow this leader."""
        return self.election == "anybody" or not self.better(own, leader)

    @poll(reply=standing, when=lambda s: s.role is Role.LOOKING)
    def oracle(self, s: S, replies: dict[Id, Standing]) -> Outcomes:
        """Lead if a quorum of LOOKING servers has no better vote, or follow an existing leader."""
        if self.election == "fast":
            return ()
        own = self.own_vote(s)
        electorate = self.electorate(s.id, replies)
        behind = [
            id
            for id, peer in replies.items()
            if id in electorate and peer.role is Role.LOOKING and self.accepts(peer.vote, own)
        ]
        found = [
            Outcome(self.joins(s, id))
            for id, peer in sorted(replies.items())
            if peer.role is Role.LEADING
            and s.id in self.electorate(id, [s.id, *replies])
            and (peer.past_discovery or s.observes or self.accepts(own, peer.vote))
        ]
        if not s.observes and self.quorum_for(s, [s.id, *behind]):
            found.append(Outcome(self.leads(s)))
        return tuple(found)

    # -- FastLeaderElection ----------------------------------------------------------------

    @timeout(
        when=lambda s: s.role is Role.LOOKING and s.vote is None,
        limit=lambda self, s: s.round < self.rounds,
    )
    def look_for_leader(self, s: S) -> Outcomes:
        """lookForLeader: the server starts a new round and votes for itself."""
        if self.election != "fast":
            return ()
        return self.votes_for(evolve(s, round=s.round + 1), self.own_vote(s))

    def votes_for(self, s: S, vote: Vote) -> Outcome:
        """Adopt a vote and notify all voters."""
        own = Heard(s.id, vote, s.round, s.role)
        s = evolve(s, vote=vote, votes=self.heard(s.votes, own))
        return Outcome(s, to(self.others(s), Notification(vote, s.round, s.role)))

    def heard(self, table: frozenset[Heard], new: Heard) -> frozenset[Heard]:
        """Record a server's latest notification."""
        return frozenset(h for h in table if h.sender != new.sender) | {new}

    @upon(Notification)
    def notification(self, s: S, msg: Notification, src: Id) -> Outcomes:
        """WorkerReceiver: a server that has decided, or is in a later round, answers the sender."""
        if s.vote is None:
            return ()  # it stays in recvqueue until lookForLeader begins
        looks = msg.role is Role.LOOKING
        if s.role is not Role.LOOKING or (looks and msg.round < s.round):
            return Outcome(s, [Send(src, Notification(s.vote, s.round, s.role))] if looks else ())
        return self.counted(s, msg, src)

    def counted(self, s: S, msg: Notification, src: Id) -> Outcome:
        """The loop of lookForLeader: process a LOOKING server's notification."""
        word = Heard(src, msg.vote, msg.round, msg.role)
        if msg.role is not Role.LOOKING:
            return self.outside_word(s, word)
        after = Outcome(s)
        if msg.round > s.round:
            own = self.own_vote(s)
            s = evolve(s, round=msg.round, votes=frozenset())
            after = self.votes_for(s, msg.vote if self.better(msg.vote, own) else own)
        elif s.vote and self.better(msg.vote, s.vote):
            after = self.votes_for(s, msg.vote)
        votes = self.heard(after.state.votes, word)
        return Outcome(evolve(after.state, votes=votes), after.sends)

    def word(self, s: S) -> Notification | None:
        """The server's current notification."""
        return Notification(s.vote, s.round, s.role) if s.vote else None

    @poll(reply=word, when=lambda s: s.role is Role.LOOKING and s.vote is not None)
    def hear_again(self, s: S, replies: dict[Id, Notification]) -> Outcomes:
        """After a timeout, resend notifications. Servers that have decided answer."""
        sends: list[Send] = []
        for id, word in sorted(replies.items()):
            known = word.role is Role.LOOKING and word.round < s.round
            if s.role is Role.LOOKING and not known:
                outcome = self.counted(s, word, id)
                s = outcome.state
                sends += outcome.sends
        return Outcome(s, sends)

    def outside_word(self, s: S, word: Heard) -> Outcome:
        """Process a FOLLOWING or LEADING server's notification: join a leader that a quorum names."""
        if word.round == s.round:
            s = evolve(s, votes=self.heard(s.votes, word))
            if self.elected(s, s.votes, word):
                return self.join(s, word)
        s = evolve(s, outside=self.heard(s.outside, word))
        if self.elected(s, s.outside, word):
            return self.join(evolve(s, round=word.round), word)
        return Outcome(s)

    def agree(self, a: Heard, b: Heard) -> bool:
        """Whether two servers that have decided name the same leader."""
        return a.vote.leader == b.vote.leader

    def elected(self, s: S, table: frozenset[Heard], word: Heard) -> bool:
        """Whether a quorum names this leader, and it reports itself as LEADING. For this server
        itself, a quorum in the current round suffices (checkLeader)."""
        same = [h for h in table if self.agree(h, word)]
        if word.vote.leader == s.id:
            leads = word.round == s.round
        else:
            leads = any(h.sender == word.vote.leader and h.role is Role.LEADING for h in table)
        return self.quorum_for(s, (h.sender for h in same)) and leads

    def join(self, s: S, word: Heard) -> Outcome:
        """Follow the leader that a quorum has elected, or lead if that is this server."""
        s = evolve(s, vote=word.vote, outside=frozenset())
        mine = word.vote.leader == s.id
        return Outcome(self.leads(s) if mine else self.joins(s, word.vote.leader))

    @timeout(when=lambda s: s.role is Role.LOOKING and s.vote is not None)
    def finalize_wait(self, s: S) -> Outcomes:
        """A quorum has this vote, and no better one has arrived within finalizeWait."""
        vote = s.vote
        assert vote is not None
        same = [h.sender for h in s.votes if h.vote == vote and h.round == s.round]
        if not self.quorum_for(s, same):
            return ()
        s = evolve(s, outside=frozenset())
        note = f"votes {len(same)} of {self.nodes}"
        mine = vote.leader == s.id
        return Outcome(self.leads(s) if mine else self.joins(s, vote.leader), note=note)
