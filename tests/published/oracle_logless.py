"""MongoDB's logless reconfiguration protocol.

Rules: Schultz, Dardik and Tripakis, "Design and Analysis of a Logless Dynamic Reconfiguration Protocol"
(2021), as their specification MongoLoglessDynamicRaft in will62794/logless-reconfig has them. There, a
server and any majority of voters may take part in an election at once. Here it is the server and one
other: in a configuration of up to three, all that more voters add follows by `update_term`.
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
    timeout,
)

Config = frozenset[Id]


@frozen(cache_hash=True)
class Server:
    """at: term and version of its configuration, which order all of them."""

    id: Id
    config: Config
    term: int = 0
    leads: bool = False
    at: tuple[int, int] = (0, 1)


Servers = Sequence[Server]


def overlap(one: Config, other: Config) -> bool:
    """Whether every majority of one configuration has a member of each majority of the other."""
    majorities = [len(config) // 2 + 1 for config in (one, other)]
    outside = len(one - other), len(other - one)
    common = len(one & other)
    least = [max(size - out, 0) for size, out in zip(majorities, outside, strict=True)]
    return sum(least) > common


@invariant()
def one_leader_per_term(views: Servers) -> bool:
    """No two servers lead in the same term. [OneLeaderPerTerm]"""
    terms = [view.term for view in views if view.leads]
    return len(set(terms)) == len(terms)


@invariant()
def a_version_has_one_configuration(views: Servers) -> bool:
    """Configurations of the same term and version are the same. [ConfigVersionAndTermUnique]"""
    return len({view.at for view in views}) == len({(view.at, view.config) for view in views})


def may_rise(self: Logless, s: Server) -> bool:
    """Whether another term is within the bound."""
    return s.term < self.terms


@frozen
class Logless(Protocol):
    terms: int = bound(3)
    versions: int = bound(3)

    environment = Environment()
    properties = (one_leader_per_term, a_version_has_one_configuration)

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        return (self.processes(),)

    def configs(self) -> Iterator[Config]:
        ids = self.processes()
        sizes = range(1, len(ids) + 1)
        return map(frozenset, chain.from_iterable(combinations(ids, size) for size in sizes))

    def clusters(self) -> Iterator[Cluster]:
        for config in self.configs():
            yield Cluster(Server(id, config) for id in self.processes())

    def elected(self, s: Server) -> Server:
        return evolve(s, term=s.term + 1, leads=True, at=(s.term + 1, s.at[1]))

    @timeout(when=lambda s: s.config == {s.id}, limit=may_rise)
    def elect_alone(self, s: Server) -> Outcomes:
        return Outcome(self.elected(s))

    @meet(when=lambda s: s.id in s.config, limit=may_rise)
    def elect(self, s: Server, voter: Server) -> Outcomes:
        """Become the leader with the vote of another."""
        if voter.id not in s.config or voter.term > s.term or s.at < voter.at:
            return ()
        return Outcome(self.elected(s), voter=evolve(voter, term=s.term + 1, leads=False))

    def term_of(self, s: Server) -> int:
        return s.term

    @meet(reply=term_of)
    def update_term(self, s: Server, term: int) -> Outcomes:
        return Outcome(evolve(s, term=term, leads=False)) if term > s.term else ()

    def config_of(self, s: Server) -> tuple[tuple[int, int], Config]:
        return s.at, s.config

    @meet(reply=config_of, when=lambda s: not s.leads)
    def take_config(self, s: Server, newest: tuple[tuple[int, int], Config]) -> Outcomes:
        """Take over the configuration of another, if that is newer."""
        at, config = newest
        return Outcome(evolve(s, at=at, config=config)) if at > s.at else ()

    def is_committed(self, s: Server, members: list[Server]) -> bool:
        """Whether a majority has the configuration of this server, and one has its term."""
        same_config = sum(m.at == s.at for m in members)
        same_term = sum(m.term == s.term for m in members)
        return 2 * min(same_config, same_term) > len(s.config)

    def stand(self, s: Server) -> Server:
        return s

    @poll(reply=stand, when=lambda s: s.leads, limit=lambda self, s: s.at[1] < self.versions)
    def reconfigure(self, s: Server, replies: dict[Id, Server]) -> Outcomes:
        """Choose another configuration, once this one and the term have reached a majority."""
        members = [s, *(peer for id, peer in replies.items() if id in s.config)]
        if not self.is_committed(s, members):
            return ()
        after = (s.term, s.at[1] + 1)
        return tuple(
            Outcome(evolve(s, config=config, at=after))
            for config in self.configs()
            if s.id in config and overlap(s.config, config)
        )
