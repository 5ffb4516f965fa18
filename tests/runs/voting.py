"""An election in which a node votes twice, and attempts to fix it."""

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Protocol, Send, history, invariant, timeout, to, upon


@frozen
class Ask:
    term: int = 1
    objections: tuple = ()
    padding: tuple = ()


@frozen
class Vote:
    pass


@frozen
class Node:
    id: Id
    voted: bool = False
    leads: bool = False
    audited: bool = False


@history(frozenset())
def winners(seen, before, after):
    return seen | {after.id} if after.leads else seen


@invariant(folds=[winners])
def one_winner(nodes, winners):
    """At most one node ever leads."""
    return len(winners) <= 1


@frozen
class Voting(Protocol[Node]):
    nodes: int = 2
    once: bool = False
    audits: bool = False
    starts_audited: bool = False

    properties = (one_winner,)

    def initial(self, id):
        return Node(id, audited=self.starts_audited)

    @timeout(when=lambda s: not s.voted)
    def campaign(self, s):
        s = evolve(s, voted=True, audited=s.audited or self.audits)
        return Outcome(s, to(self.others(s), Ask()))

    def refuses(self, s):
        return self.once and s.voted

    @upon(Ask)
    def grant(self, s, msg, src):
        if msg.objections or self.refuses(s):
            return Outcome(s, note="refuses")
        return Outcome(evolve(s, voted=True), [Send(src, Vote())])

    @upon(Vote)
    def win(self, s, msg):
        return Outcome(evolve(s, leads=True, audited=s.audited or self.audits))


@frozen
class VotesOnce(Voting):
    """A node votes <b>once</b> [bold]."""

    def refuses(self, s):
        return s.voted


@frozen
class Failing(Voting):
    def refuses(self, s):
        raise RuntimeError("no ballot box")
