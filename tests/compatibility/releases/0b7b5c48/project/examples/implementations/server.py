"""Checks the class `Elector` of election.py."""

from election import Elector

from splitbrain import Implementation, bound, timeout
from splitbrain.properties.standard import ELECTION
from splitbrain.properties.views.leaders import LeaderView


class Server(Implementation):
    terms: int = bound(2)

    properties = ELECTION
    ignore = ("messages_received",)

    def __init__(self, id, peers, disk, send):
        self.node = Elector(id, peers, store=disk, transport=send)

    def receive(self, src, message):
        self.node.on_message(src, message)

    def leads(self):
        return self.node.leader == self.id

    @timeout(when=lambda self: not self.leads(), limit=lambda self: self.node.term < self.terms)
    def election_timeout(self):
        self.clock.advance(1)
        self.node.tick()

    @timeout(when=leads, times=1)
    def heartbeat(self):
        self.node.tick()

    def view(self):
        node = self.node
        return LeaderView(id=self.id, leads=self.leads(), term=node.term, voted=node.voted_for)
