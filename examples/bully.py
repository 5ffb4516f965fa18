"""The Bully election: the running node with the highest id leads.

Source: Garcia-Molina, "Elections in a Distributed Computing System" (1982), in the form with
three messages that is usually taught. It omits the paper's step that halts the lower nodes
before a takeover, so two nodes can lead until a Victory arrives. A failure detector stands for
the heartbeats, and for the long timeout of a node that waits for a Victory. Elections have no
numbers: `accepts` guards against a late Victory instead.
"""

from attrs import evolve, frozen

from splitbrain import (
    Environment,
    Id,
    Outcome,
    Protocol,
    Restart,
    Send,
    Suspect,
    at_rest,
    timeout,
    to,
    tolerates,
    upon,
)


@frozen
class Election:
    """Is any higher node running?"""


@frozen
class Alive:
    """Yes, and it takes over the election."""


@frozen
class Victory:
    """The sender leads."""


@frozen
class Node:
    id: Id
    leader: Id | None = None
    electing: bool = False
    waits_for: Id | None = None  # A higher node that has replied in this election.
    up: bool = True  # Properties see False here while the node is down.


@at_rest(holds="always")
def no_lasting_split_brain(nodes):
    """When the elections are over, at most one node leads."""
    leaders = [node.id for node in nodes if node.up and node.leader == node.id]
    return len(leaders) < 2 or f"{leaders[0]} and {leaders[1]} both lead"


@at_rest(holds="always")
def highest_node_leads(nodes):
    """When the elections are over, all running nodes follow the highest of them."""
    running = [node for node in nodes if node.up]
    highest = max((node.id for node in running), default=None)
    for node in running:
        if node.leader != highest:
            return f"the leader of {node.id} is {node.leader}, not {highest}"
    return True


@tolerates(
    limits={
        "partitions": "Bully assumes that a silent node has crashed.",
        "drops": "Bully assumes that every message arrives.",
    }
)
@frozen
class Bully(Protocol[Node]):
    # Messages arrive in order and before any timeout, and only a silent node is suspected.
    # Even a crash loses no message.
    environment = Environment(
        network="fifo", links="reliable", timing="synchronous", detector="perfect"
    )
    properties = (no_lasting_split_brain, highest_node_leads)

    def initial(self, id):
        return Node(id)

    def challenge(self, s):
        """Start an election, by asking all higher nodes."""
        higher = [peer for peer in self.others(s) if peer > s.id]
        return Outcome(Node(s.id, electing=True), to(higher, Election()))

    @timeout(when=lambda s: s.leader is None and not s.electing)
    def start(self, s):
        """A node that starts knows no leader."""
        return self.challenge(s)

    @upon(Restart)
    def recover(self, s):
        """Start an election at once, because an old Victory may be waiting for this node."""
        return self.challenge(s)

    @upon(Suspect)
    def suspect(self, s, peer):
        """Start again if the leader, or the node that took over the election, is silent."""
        if peer not in (s.leader, s.waits_for):
            return Outcome(s)
        return self.challenge(s)

    @upon(Election)
    def election(self, s, msg, src):
        """Reply to the lower node, and start an election unless one is under way."""
        reply = Send(src, Alive())
        if s.electing:
            return Outcome(s, [reply])
        started = self.challenge(s)
        return Outcome(started.state, [reply, *started.sends])

    @upon(Alive)
    def alive(self, s, msg, src):
        """Leave the election to the higher node."""
        if not s.electing:
            return Outcome(s)
        return Outcome(evolve(s, waits_for=src))

    @timeout(when=lambda s: s.electing and s.waits_for is None)
    def win(self, s):
        """No higher node has replied."""
        return Outcome(Node(s.id, leader=s.id), to(self.others(s), Victory()))

    @upon(Victory)
    def victory(self, s, msg, src):
        """Follow the winner, or call a new election."""
        if self.accepts(s, src):
            return Outcome(Node(s.id, leader=src))
        return self.challenge(s)

    def accepts(self, s, winner):
        """Neither this node nor its leader may outrank the winner."""
        return winner > s.id and (s.leader is None or winner >= s.leader)
