"""An election of one term. Its only property is one of safety, so a lost message cannot break it."""

from attrs import evolve, frozen

from splitbrain import (
    Id, Outcome, Protocol, Send, durable, invariant, timeout, to, tolerates, upon,
)


@frozen
class RequestVote:
    pass


@frozen
class Vote:
    pass


@frozen
class Node:
    id: Id
    voted: bool = durable(False)
    votes: frozenset[Id] = frozenset()
    leads: bool = False


@frozen
class VolatileNode(Node):
    voted: bool = False


@invariant()
def one_leader(nodes):
    """At most one node leads."""
    return sum(node.leads for node in nodes) < 2


@tolerates(bounds={"nodes": ()})
@frozen
class Durable(Protocol):
    properties = (one_leader,)

    def initial(self, id):
        return Node(id)

    @timeout(when=lambda s: not s.voted)
    def campaign(self, s):
        s = evolve(s, voted=True, votes=frozenset({s.id}))
        return Outcome(s, to(self.others(s), RequestVote()))

    @upon(RequestVote)
    def grant(self, s, msg, src):
        if s.voted:
            return Outcome(s)
        return Outcome(evolve(s, voted=True), [Send(src, Vote())])

    @upon(Vote)
    def count(self, s, msg, src):
        votes = s.votes | {src}
        return Outcome(evolve(s, votes=votes, leads=2 * len(votes) > self.nodes))


@frozen
class Forgetful(Durable):
    """A node that restarts votes again."""

    def initial(self, id):
        return VolatileNode(id)
