"""MongoDB's replication, in which servers pull from each other, without reconfiguration.

Rules: the specification MongoStaticRaft in will62794/logless-reconfig, by William Schultz, with its
three invariants and its bounds. A quorum gives its votes in one step.
"""

from collections.abc import Iterator, Sequence
from itertools import chain, combinations

from attrs import evolve, frozen

from splitbrain import (
    Cluster,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    bound,
    invariant,
    meet,
    poll,
    shared,
    timeout,
)

Config = frozenset[Id]
#: The term of each entry.
Log = tuple[int, ...]


@frozen(cache_hash=True)
class Server:
    id: Id
    config: Config
    term: int = 0
    leads: bool = False
    log: Log = ()


@frozen(cache_hash=True)
class Committed:
    """Index and term of every entry that was ever committed."""

    id: Id
    entries: frozenset[tuple[int, int]] = frozenset()


Views = Sequence[Server | Committed]


@invariant()
def one_leader_per_term(views: Views) -> bool:
    """No two servers lead in the same term. [OnePrimaryPerTerm]"""
    terms = [s.term for s in views if isinstance(s, Server) and s.leads]
    return len(set(terms)) == len(terms)


@invariant()
def leader_completeness(views: Views) -> bool:
    """A leader has all entries that were committed in earlier terms. [LeaderCompleteness]"""
    *servers, committed = views
    assert isinstance(committed, Committed)
    return all(
        term >= s.term or s.log[index - 1 : index] == (term,)
        for s in servers
        if isinstance(s, Server) and s.leads
        for index, term in committed.entries
    )


@invariant()
def state_machine_safety(views: Views) -> bool:
    """No two entries are committed at the same index. [StateMachineSafety]"""
    committed = views[-1]
    assert isinstance(committed, Committed)
    return len({index for index, _ in committed.entries}) == len(committed.entries)


def rank(log: Log) -> tuple[int, int]:
    """The key by which two logs are compared."""
    return log[-1] if log else 0, len(log)


@frozen
class StaticRaft(Protocol[Server]):
    terms: int = bound(3)
    entries: int = bound(2)

    environment = Environment()
    properties = (one_leader_per_term, leader_completeness, state_machine_safety)

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        return (self.processes(),)

    @shared(cut=False)
    def committed(self, id: Id) -> Committed:
        return Committed(id)

    def clusters(self) -> Iterator[Cluster]:
        ids = self.processes()
        sizes = range(1, len(ids) + 1)
        for config in chain.from_iterable(combinations(ids, size) for size in sizes):
            yield Cluster(Server(id, frozenset(config)) for id in ids)

    def view(self, s: Server | Committed) -> Server | Committed:
        return s

    @timeout(when=lambda s: s.leads, limit=lambda self, s: len(s.log) < self.entries)
    def write(self, s: Server) -> Outcomes:
        return Outcome(evolve(s, log=(*s.log, s.term)))

    @meet(when=lambda s: not s.leads)
    def pull(self, s: Server, source: Server) -> Outcomes:
        """Take the next entry of another, if its log goes on from the own."""
        at = len(s.log)
        if len(source.log) <= at or source.log[at - 1 : at] != s.log[-1:]:
            return ()
        return Outcome(evolve(s, log=source.log[: at + 1]))

    @meet(when=lambda s: not s.leads and s.log)
    def roll_back(self, s: Server, source: Server) -> Outcomes:
        """Give up the last entry for a log that ends in a later term."""
        if rank(s.log)[0] >= rank(source.log)[0] or source.log[: len(s.log)] == s.log:
            return ()
        return Outcome(evolve(s, log=s.log[:-1]))

    def may_vote(self, s: Server, candidate: Server) -> bool:
        return s.term <= candidate.term and rank(s.log) <= rank(candidate.log)

    @poll(when=lambda s: s.id in s.config, limit=lambda self, s: s.term < self.terms)
    def elect(self, s: Server, peers: dict[Id, Server]) -> Outcomes:
        """Become the leader of the next term, with the votes of some quorum."""
        able = [t for id, t in peers.items() if id in s.config and self.may_vote(t, s)]
        least = len(s.config) // 2
        return tuple(
            Outcome(
                evolve(s, term=s.term + 1, leads=True),
                peers={t.id: evolve(t, term=s.term + 1, leads=False) for t in voters},
            )
            for size in range(least, len(able) + 1)
            for voters in combinations(able, size)
        )

    def standing(self, s: Server) -> tuple[int, Log]:
        return s.term, s.log

    @poll(reply=standing, when=lambda s: s.leads and s.log[-1:] == (s.term,))
    def commit(
        self, s: Server, replies: dict[Id, tuple[int, Log]], committed: Committed
    ) -> Outcomes:
        at = len(s.log)
        newest = s.term, (s.term,)
        have = [id for id, (term, log) in replies.items() if (term, log[at - 1 : at]) == newest]
        if 2 * len(s.config & {s.id, *have}) <= len(s.config):
            return ()
        return Outcome(s, committed=evolve(committed, entries=committed.entries | {(at, s.term)}))

    @meet()
    def hear_of_term(self, s: Server, peer: Server) -> Outcomes:
        return Outcome(evolve(s, term=peer.term, leads=False)) if peer.term > s.term else ()
