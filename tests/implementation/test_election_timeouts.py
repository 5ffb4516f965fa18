"""The recovery phase varies the order of election timeouts, as random timers do."""

import pytest

from splitbrain import Implementation, Recovery, check, timeout
from splitbrain.properties.election import election_safety
from splitbrain.properties.views.leaders import LeaderView


class Reluctant(Implementation):
    """A candidate that sees a later term steps down without a vote, so strict turns elect nobody."""

    nodes: int = 2
    #: False plants a bug: no node ever votes.
    votes: bool = True

    properties = (election_safety,)
    recovery = Recovery(periodic="heartbeat", election="campaign")

    def __init__(self, id, peers, disk, send):
        self.peers = peers
        self.send = send
        self.disk = disk
        self.role = "follower"

    @property
    def term(self):
        return self.disk.get("term", 0)

    @timeout(when=lambda self: self.role != "leader", limit=lambda self: self.term < 3)
    def campaign(self):
        self.role = "candidate"
        self.disk["term"] = self.term + 1
        for peer in self.peers:
            self.send(peer, ("ask", self.term))

    @timeout(when=lambda self: self.role == "leader", times=1)
    def heartbeat(self):
        for peer in self.peers:
            self.send(peer, ("heartbeat", self.term))

    def receive(self, src, message):
        kind, term = message
        if kind == "vote" and (self.role, term) == ("candidate", self.term):
            self.role = "leader"
        elif term > self.term:
            if kind == "ask" and self.role != "candidate" and self.votes:
                self.send(src, ("vote", term))
            self.role = "follower"
            self.disk["term"] = term

    def view(self):
        return LeaderView(id=self.id, leads=self.role == "leader", term=self.term)


class Buffered(Reluctant):
    """Messages wait for a flush, so an election takes longer than the usual timeout."""

    nodes: int = 3

    recovery = Recovery(periodic=("heartbeat", "flush"), election="campaign")

    def __init__(self, id, peers, disk, send):
        self.outbox = []
        self.transmit = send
        super().__init__(id, peers, disk, lambda *letter: self.outbox.append(letter))

    @timeout(when=lambda self: bool(self.outbox))
    def flush(self):
        while self.outbox:
            self.transmit(*self.outbox.pop(0))


def hunt(adapter=Reluctant, **parameters):
    return check(adapter.model(**parameters), search="hunt", walks=20, properties=("recovers",))


@pytest.mark.parametrize("adapter", [Reluctant, Buffered])
def test_candidates_that_fail_only_with_equal_timeouts_are_not_stuck(adapter):
    report = hunt(adapter)
    tallies = report.report.exploration.counts.tallies
    assert report.verdict == "undetermined"
    assert tallies["recovered"] == tallies["recovery_phases"] > 0


@pytest.mark.release
def test_candidates_that_fail_in_every_order_are_stuck():
    assert hunt(votes=False).traces["recovers"].recovery.stage == "agree on a leader"
