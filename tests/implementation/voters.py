"""Small elections as Python objects."""

from splitbrain import Implementation, timeout
from splitbrain.properties.election import election_safety, terms_never_fall
from splitbrain.properties.views.leaders import LeaderView


class Voter(Implementation):
    """A correct election of one term."""

    properties = (election_safety, terms_never_fall)

    def __init__(self, id, peers, disk, send):
        self.peers = peers
        self.disk = disk
        self.send = send
        self.voted = disk.get("voted")
        self.votes = set()
        self.leads = False

    def vote(self, candidate):
        self.voted = self.disk["voted"] = candidate

    @timeout(when=lambda self: self.voted is None)
    def stand(self):
        self.vote(self.id)
        for peer in self.peers:
            self.send(peer, {"type": "ask"})

    def receive(self, src, message):
        if message["type"] == "yes":
            self.count(src)
        elif self.voted is None:
            self.vote(src)
            self.send(src, {"type": "yes"})

    def count(self, src):
        self.votes.add(src)
        self.leads = 2 * (len(self.votes) + 1) > self.nodes

    def view(self):
        return LeaderView(
            id=self.id, leads=self.leads, term=int(bool(self.voted)), voted=self.voted
        )


class Forgetful(Voter):
    properties = (election_safety,)

    def vote(self, candidate):
        self.voted = candidate
