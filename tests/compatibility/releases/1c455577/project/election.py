"""An election that declares no symmetry, and whose nodes forget their votes in a crash."""

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Protocol, Send, invariant, reachable, timeout, to, upon


@frozen
class RequestVote:
    pass


@frozen
class Vote:
    pass


@frozen
class Node:
    id: Id
    voted: Id | None = None
    votes: frozenset[Id] = frozenset()
    leads: bool = False


@reachable()
def has_leader(nodes):
    """Some node becomes leader."""
    return any(node.leads for node in nodes)


@invariant(about=has_leader)
def one_leader(nodes):
    """At most one node leads."""
    leaders = [node.id for node in nodes if node.leads]
    return len(leaders) < 2 or f"{leaders[0]} and {leaders[1]} both lead"


@frozen
class Election(Protocol[Node]):
    properties = (one_leader,)

    def initial(self, id):
        return Node(id)

    @timeout(when=lambda s: s.voted is None)
    def campaign(self, s):
        s = evolve(s, voted=s.id, votes=frozenset({s.id}))
        return Outcome(s, to(self.others(s), RequestVote()))

    @upon(RequestVote)
    def grant(self, s, msg, src):
        if s.voted is not None:
            return Outcome(s)
        return Outcome(evolve(s, voted=src), [Send(src, Vote())])

    @upon(Vote)
    def count(self, s, msg, src):
        votes = s.votes | {src}
        return Outcome(evolve(s, votes=votes, leads=2 * len(votes) > self.nodes))
