"""Elasticsearch's consensus: elections by terms, and publications of versions in two phases.

Rules: the specification ZenWithTerms in elastic/elasticsearch-formal-models, by Yannick Welsch, David
Turner and others, as of 2019, with all its invariants. Its variable `descendant`, which records the
ancestry of values, is a history here, computed from the nodes' views.
"""

from collections.abc import Iterator, Sequence
from itertools import chain, combinations, product
from typing import Any

from attrs import evolve, frozen

from splitbrain import (
    Cluster,
    Envelope,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    Send,
    bound,
    history,
    invariant,
    timeout,
    to,
    upon,
)

Config = frozenset[Id]
#: (term, version) of a value, and of one that came out of it.
Descent = tuple[tuple[int, int], tuple[int, int]]
Messages = Sequence[Envelope]


@frozen(cache_hash=True)
class Join:
    term: int
    accepted: tuple[int, int]


@frozen(cache_hash=True)
class Publish:
    at: tuple[int, int]
    value: int
    config: Config
    committed: Config


@frozen(cache_hash=True)
class Accepted:
    at: tuple[int, int]


@frozen(cache_hash=True)
class Commit:
    at: tuple[int, int]


@frozen(cache_hash=True)
class Node:
    """first, first_version: the configuration and the version with which it is bootstrapped. accepted:
    term and version of the last accepted value. joined: whether it has asked for votes, or given one,
    since it was started."""

    id: Id
    first: Config
    first_version: int
    value: int
    accepted: tuple[int, int]
    committed: Config = frozenset()
    config: Config = frozenset()
    published_config: Config = frozenset()
    term: int = 0
    votes: Config = frozenset()
    joined: bool = False
    won: bool = False
    published: int = 0
    answers: Config = frozenset()


def quorum(votes: Config, config: Config) -> bool:
    return 2 * len(votes & config) > len(config)


def has_won(s: Node, votes: Config) -> bool:
    return quorum(votes, s.committed) and quorum(votes, s.config)


@history(frozenset())
def descent(seen: frozenset[Descent], before: Node | None, after: Node) -> frozenset[Descent]:
    """Which value came out of which."""
    if before is None or not (before.won and after.won and after.published > before.published):
        return seen
    new = (after.term, after.published)
    older = {old for old, made in seen if made == before.accepted}
    return seen | {(old, new) for old in {before.accepted, *older}}


def _sent(messages: Messages, kind: Any) -> list[Envelope]:
    return [envelope for envelope in messages if type(envelope.message) is kind]


def _committed(messages: Messages) -> set[tuple[int, int]]:
    """The published values that were committed."""
    published = {envelope.message.at for envelope in _sent(messages, Publish)}
    return published & {envelope.message.at for envelope in _sent(messages, Commit)}


@invariant()
def single_node(views: Sequence[Node]) -> bool:
    """The local state of each node is consistent. [SingleNodeInvariant]"""
    return all(
        s.accepted[0] <= s.term
        and s.won == has_won(s, s.votes)
        and (s.published >= s.accepted[1] if s.won else s.published == 0)
        and (s.joined or not s.won)
        and (s.won or not s.answers)
        for s in views
    )


@invariant()
def one_master_per_term(messages: Messages) -> bool:
    """All that is published in a term comes from one node. [OneMasterPerTerm]"""
    masters = {(e.message.at[0], e.src) for e in _sent(messages, Publish)}
    return len(masters) == len({term for term, _ in masters})


@invariant()
def log_matching(messages: Messages) -> bool:
    """A term and a version have one value. [LogMatching]"""
    values = {(e.message.at, e.message.value) for e in _sent(messages, Publish)}
    return len(values) == len({at for at, _ in values})


@invariant(folds=[descent])
def descent_is_strictly_ordered(views: Sequence[Node], descent: frozenset[Descent]) -> bool:
    """Versions rise from a value to its descendants. [DescendantRelationIsStrictlyOrdered]"""
    return all(old[0] <= new[0] and old[1] < new[1] for old, new in descent)


@invariant(folds=[descent])
def descent_is_transitive(views: Sequence[Node], descent: frozenset[Descent]) -> bool:
    """A value's descendants also descend from its ancestors. [DescendantRelationIsTransitive]"""
    return all((a, d) in descent for a, b in descent for c, d in descent if b == c)


@invariant(folds=[descent])
def newer_values_descend_from_committed_ones(
    descent: frozenset[Descent], messages: Messages
) -> bool:
    """Later publications descend from every committed value. [NewerOpsBasedOnOlderCommittedOps]"""
    published = {envelope.message.at for envelope in _sent(messages, Publish)}
    return all(
        (old, new) in descent
        for old in _committed(messages)
        for new in published
        if new[0] >= old[0] and new[1] > old[1]
    )


@invariant(folds=[descent])
def committed_values_descend_from_each_other(
    descent: frozenset[Descent], messages: Messages
) -> bool:
    """Of two committed values one comes out of the other.
    [CommittedValuesDescendantsFromCommittedValues]"""
    return all(
        (one, other) in descent or (other, one) in descent
        for one, other in combinations(_committed(messages), 2)
    )


@invariant(folds=[descent])
def committed_values_descend_from_the_first(
    views: Sequence[Node], descent: frozenset[Descent], messages: Messages
) -> bool:
    """Every committed value descends from one that is as new as a majority's initial values.
    [CommittedValuesDescendantsFromInitialValue]"""
    committed, config = _committed(messages), views[0].first
    return any(
        quorum(frozenset(s.id for s in views if s.first_version <= first), config)
        and all(((0, first), at) in descent for at in committed)
        for first in {s.first_version for s in views}
    )


@invariant()
def commits_have_a_quorum(messages: Messages) -> bool:
    """A committed value was accepted by a majority of the previously committed configuration.
    [CommitHasQuorumVsPreviousCommittedConfiguration]"""
    committed = _committed(messages)
    accepted = {at: frozenset[Id]() for at in committed}
    for envelope in _sent(messages, Accepted):
        if envelope.message.at in accepted:
            accepted[envelope.message.at] |= {envelope.src}
    published = {e.message for e in _sent(messages, Publish) if e.message.at in committed}
    return all(quorum(accepted[message.at], message.committed) for message in published)


@invariant()
def later_terms_have_later_versions(messages: Messages) -> bool:
    """A value published in a later term than a committed one has a later version.
    [P2bInvariant]"""
    published = {envelope.message.at for envelope in _sent(messages, Publish)}
    commits = {envelope.message.at for envelope in _sent(messages, Commit)}
    return all(new[1] > old[1] for old in commits for new in published if new[0] > old[0])


@frozen
class Zen(Protocol):
    nodes: int = bound(2)
    terms: int = bound(2)
    versions: int = bound(2)
    values: int = bound(1)
    #: At first some nodes may have no vote.
    any_config: bool = bound(False)
    #: The last version that a node may have accepted before it is bootstrapped.
    first_versions: int = bound(0)

    environment = Environment(network="set")
    properties = (
        single_node,
        one_master_per_term,
        log_matching,
        descent_is_strictly_ordered,
        descent_is_transitive,
        newer_values_descend_from_committed_ones,
        committed_values_descend_from_each_other,
        committed_values_descend_from_the_first,
        commits_have_a_quorum,
        later_terms_have_later_versions,
    )

    def configs(self) -> Iterator[Config]:
        ids = self.processes()
        sizes = range(1, len(ids) + 1)
        return map(frozenset, chain.from_iterable(combinations(ids, size) for size in sizes))

    def clusters(self) -> Iterator[Cluster]:
        ids, versions = self.processes(), range(self.first_versions + 1)
        for config in self.configs() if self.any_config else [frozenset(ids)]:
            for value in range(self.values):
                for firsts in product(versions, repeat=len(ids)):
                    pairs = zip(ids, firsts, strict=True)
                    yield Cluster(Node(id, config, v, value, (0, v)) for id, v in pairs)

    @timeout(when=lambda s: not s.config)
    def bootstrap(self, s: Node) -> Outcomes:
        return Outcome(evolve(s, config=s.first, committed=s.first))

    @timeout()
    def start_join(self, s: Node) -> Outcomes:
        fresh = evolve(self.started(s), joined=True)
        return tuple(
            Outcome(evolve(fresh, term=term), [Send(master, Join(term, s.accepted))])
            for term in range(s.term + 1, self.terms + 1)
            for master in self.processes()
        )

    def started(self, s: Node) -> Node:
        """A node that has lost its volatile state."""
        forgotten = {"votes": frozenset(), "answers": frozenset(), "won": False, "joined": False}
        return evolve(s, published=0, published_config=s.config, **forgotten)

    @timeout()
    def restart_node(self, s: Node) -> Outcomes:
        return Outcome(self.started(s))

    @upon(Join)
    def join(self, s: Node, msg: Join, src: Id) -> Outcomes:
        if msg.term != s.term or not (s.joined and s.config) or msg.accepted > s.accepted:
            return ()
        votes = s.votes | {src}
        won = has_won(s, votes)
        published = s.accepted[1] if won and not s.won else s.published
        return Outcome(evolve(s, votes=votes, won=won, published=published))

    @timeout(when=lambda s: s.won and s.published == s.accepted[1])
    def client_request(self, s: Node) -> Outcomes:
        return tuple(
            Outcome(
                evolve(s, published=version, published_config=config, answers=frozenset()),
                to(self.processes(), Publish((s.term, version), value, config, s.committed)),
            )
            for version in range(s.published + 1, self.versions + 1)
            for value in range(self.values)
            for config in self.configs()
            if quorum(s.votes, config) and (config == s.config or s.committed == s.config)
        )

    @upon(Publish)
    def publish(self, s: Node, msg: Publish, src: Id) -> Outcomes:
        term, version = msg.at
        if term != s.term or (term == s.accepted[0] and version <= s.accepted[1]):
            return ()
        after = evolve(
            s, accepted=msg.at, value=msg.value, config=msg.config, committed=msg.committed
        )
        return Outcome(after, [Send(src, Accepted(msg.at))])

    @upon(Accepted)
    def accepted(self, s: Node, msg: Accepted, src: Id) -> Outcomes:
        if not s.won or msg.at != (s.term, s.published):
            return ()
        answers = s.answers | {src}
        enough = quorum(answers, s.committed) and quorum(answers, s.published_config)
        sends = to(self.processes(), Commit(msg.at)) if enough else ()
        return Outcome(evolve(s, answers=answers), sends)

    @upon(Commit)
    def commit(self, s: Node, msg: Commit, src: Id) -> Outcomes:
        if msg.at != s.accepted or msg.at[0] != s.term:
            return ()
        if s.won and s.accepted[1] != s.published:
            return ()
        return Outcome(evolve(s, committed=s.config))
