"""Historical bugs of Zen discovery, and a repair of the flaw that all its versions have.

`bugs.toml` gives the consequence and source of each. Most of its rows take no rule of their
own: they are a version of Elasticsearch, or a value of minimum_master_nodes.
"""

from typing import cast

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes, Send, durable, timeout, to, upon
from splitbrain.models.elasticsearch.model import Elasticsearch, Join, PingResponse
from splitbrain.models.elasticsearch.node import NOBODY, Cluster, Node
from splitbrain.models.elasticsearch.publishing import Commit, Followed
from splitbrain.properties.views.commits import UpdateView


@frozen
class ElectsStaleState(Elasticsearch):
    """The election ignores the version of a node's cluster state, as before 5.0."""

    def rank(self, version: int) -> int:
        return int(version == 0)


@frozen
class HidesVersion(Elasticsearch):
    """A master's ping reports version -1, as before 5.6.10 and 6.3.0."""

    def pinged_version(self, version: int) -> int:
        return -1


@frozen
class NeverPublishesUnasked(Elasticsearch):
    """A master publishes only on client requests."""

    def background_update(self, s: Node, replies: dict[Id, Followed]) -> Outcomes:
        return ()


@frozen
class ElectsUnreachable(Elasticsearch):
    """Any listed node can be elected, even if it is unreachable."""

    def candidates(self, s: Node, replies: dict[Id, PingResponse]) -> dict[Id, PingResponse]:
        listed = dict.fromkeys(s.cluster.nodes, PingResponse(None, s.cluster.version))
        return {**listed, **super().candidates(s, replies)}


@frozen
class Pinging(Node):
    #: The first response of each other node in this round of pings; None if no round has begun.
    answers: frozenset[tuple[Id, PingResponse]] | None = None


@frozen
class ActsOnOldAnswers(Elasticsearch[Pinging]):
    """A node's first ping response counts for the whole round, even after it becomes master."""

    def boot(self, id: Id) -> Pinging:
        return Pinging(id)

    def find_master(self, s: Pinging, replies: dict[Id, PingResponse]) -> Outcomes:
        """A round begins, if it leads to anything: then it is a step of its own to act on it."""
        acts = s.answers is None and super().find_master(s, replies)
        return Outcome(evolve(s, answers=frozenset(replies.items()))) if acts else ()

    @timeout(when=lambda s: s.answers is not None)
    def ping_timeout(self, s: Pinging) -> Outcomes:
        """The round ends (discovery.zen.ping_timeout). A node that has found a master meanwhile
        keeps it."""
        answers, s = dict(s.answers or ()), evolve(s, answers=None)
        return super().find_master(s, answers) if s.searching else Outcome(s)


# -- the repair of version 7 ---------------------------------------------------------------


@frozen
class Vote:
    """A join that is a vote in this term, by one whose last kept state is so old."""

    term: int
    age: tuple[int, int]


@frozen
class StartJoin:
    """Vote for me in this term."""

    term: int


@frozen
class Voter(Node):
    """accepted: the last state kept."""

    accepted: Cluster = durable(Cluster())


@frozen
class VoterResponse(PingResponse):
    """kept_in: the term of the last state kept. term: that of the last vote."""

    kept_in: int
    term: int


def voters(replies: dict[Id, PingResponse]) -> dict[Id, VoterResponse]:
    """The answers of nodes that all have terms."""
    return cast("dict[Id, VoterResponse]", replies)


@frozen
class WithTerms(Elasticsearch[Voter]):
    """Zen2's fix: terms make a voter's earlier promises binding.

    A join is a vote, one per term. A node accepts no state from a term older than its last vote,
    and elects no node whose last accepted state is older than its own. In every version this
    variant counts joins and publishes in two phases, because that is the protocol that terms fix.
    """

    _auxiliary_fields = ()

    @property
    def counts_joins(self) -> bool:
        return True

    @property
    def two_phase(self) -> bool:
        return True

    @property
    def joins_candidates(self) -> bool:
        """A candidate itself asks for votes."""
        return False

    def boot(self, id: Id) -> Voter:
        return Voter(id)

    def initial(self, id: Id) -> Voter:
        s = super().initial(id)
        return evolve(s, term=s.cluster.term, accepted=s.cluster)

    def view(self, s: Voter) -> UpdateView:
        return evolve(super().view(s), term=s.term)

    # -- elections -------------------------------------------------------------------------

    def ping_response(self, s: Voter) -> VoterResponse:
        return VoterResponse(s.master, s.accepted.version, s.accepted.term, s.term)

    def elect(self, candidates: dict[Id, PingResponse]) -> Id:
        found = voters(candidates)
        return min(found, key=lambda id: (-found[id].kept_in, -found[id].version, id))

    def join_request(self, s: Voter) -> Vote:
        return Vote(s.term, s.accepted.age)

    def stand(self, s: Voter, replies: dict[Id, PingResponse], note: str) -> Outcome:
        """Ask for votes in a new term."""
        term = 1 + max([s.term, *(reply.term for reply in voters(replies).values())])
        s = evolve(s, term=term, target=s.id, joins=NOBODY)
        return Outcome(s, to(sorted(replies), StartJoin(term)), note)

    @upon(StartJoin)
    def start_join(self, s: Voter, msg: StartJoin, src: Id) -> Outcomes:
        """Grant the vote to the first candidate of a term."""
        if msg.term <= s.term:
            return Outcome(s)
        s = evolve(self.rejoin(s), term=msg.term)
        return Outcome(s, [Send(src, self.join_request(s))])

    @upon(Vote)
    def vote(self, s: Voter, msg: Vote, src: Id) -> Outcomes:
        """Count a vote only in its term, and only if the voter's state is not newer."""
        if msg.term > s.term:
            return Outcome(evolve(self.rejoin(s), term=msg.term))
        elects = msg.term == s.term and s.target == s.id and msg.age <= s.accepted.age
        admitted = s.leads or (s.busy and s.target == s.id)
        return self.join(s, Join(), src) if elects or admitted else Outcome(s)

    def begin_term(self, s: Voter) -> Voter:
        """The state that it has accepted is committed with its first publication."""
        return evolve(s, cluster=s.accepted)

    # -- publishing ------------------------------------------------------------------------

    def awaiting_acks(self, s: Voter, cluster: Cluster) -> Voter:
        return super().awaiting_acks(evolve(s, accepted=cluster), cluster)

    def accepts(self, s: Voter, new: Cluster) -> bool:
        return new.term >= s.term and new.age > s.accepted.age

    def keep(self, s: Voter, new: Cluster) -> Voter:
        s = self.rejoin(s) if new.term > s.term else s
        return evolve(s, term=new.term, accepted=new)

    def commit(self, s: Voter, msg: Commit, src: Id) -> Outcomes:
        """Only a state of the own term, which is the last one kept."""
        kept = s.accepted
        if msg.term != s.term or (kept.master, *kept.age) != (src, msg.term, msg.version):
            return Outcome(s)
        return Outcome(self.apply(s, kept))

    def rejoin(self, s: Voter, clear: bool = False) -> Voter:
        """A state that is in flight is given up."""
        return evolve(super().rejoin(s, clear), publishing=None)
