
from attrs import evolve, frozen

from splitbrain import Id, Outcome, Protocol, Restart, Send, durable, to
from splitbrain import check, invariant, reachable, timeout, upon


@frozen
class RequestVote:
    pass


@frozen
class Vote:
    pass


@frozen
class Node:
    id: Id
    voted: Id | None = durable(None)
    votes: frozenset[Id] = frozenset()
    leads: bool = False


@reachable()
def has_leader(views):
    """Some node becomes leader."""
    return any(view.leads for view in views)


@invariant(about=has_leader)
def one_leader(views):
    """At most one node leads."""
    leaders = [view.id for view in views if view.leads]
    return len(leaders) < 2 or f"{leaders[0]} and {leaders[1]} both lead"


@frozen
class Election(Protocol[Node]):
    #: Keep the vote across a restart.
    durable_vote: bool = False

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

    @upon(Restart)
    def restart(self, s):
        return Outcome(s if self.durable_vote else evolve(s, voted=None))


def test_one_leader():
    check(Election(durable_vote=True), crashes=1, restarts=1).assert_holds()

