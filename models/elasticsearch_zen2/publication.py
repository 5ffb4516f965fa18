"""A Zen2 master: two-phase publication, reconfiguration and voting exclusions."""

from collections.abc import Iterator
from itertools import combinations

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes, Send, request, setting, timeout, to, upon
from splitbrain.models.elasticsearch_zen2.coordination import Coordination, majority
from splitbrain.models.elasticsearch_zen2.state import (
    NOBODY,
    Accepted,
    ClusterState,
    Commit,
    Node,
    Publish,
    Voters,
    with_suffix,
)
from splitbrain.models.elasticsearch_zen2.topology import numbers


@frozen
class Publication(Coordination):
    """Publishes cluster states as the master, and accepts those of the master."""

    #: Remove departed nodes from the voting configuration, as long as three remain.
    auto_shrink_voting_configuration: bool = setting(
        "cluster.auto_shrink_voting_configuration", True
    )
    #: The numbers of the nodes with the voting_only role, such as "3".
    voting_only: str = "none"
    #: The numbers of the nodes that the operator removes for good.
    retired: str = "none"
    #: The operator first excludes the retired nodes from voting, and waits until that is committed.
    exclusions: bool = True

    def among(self, id: Id, nodes: str) -> bool:
        """Whether a node is in a set that a parameter gives."""
        return self.processes().index(id) + 1 in numbers(nodes, self.nodes)

    def address(self, name: str) -> Id:
        """Return the process that has or had this node id."""
        return next(id for id in self.processes() if str(id) == name.rstrip("'"))

    def recipients(self, s: Node) -> list[Id]:
        """Return the recipients of the master's current publication."""
        return sorted(map(self.address, s.accepted.members - {s.name}))

    def publish(self, s: Node, content: ClusterState) -> Outcome:
        """Coordinator.publish. A voting-only node only hands its state over, and steps down."""
        uuid = content.uuid or s.name
        state = evolve(
            content, term=s.term, version=content.version + 1, members=s.members, uuid=uuid
        )
        proposed = self.propose(s, state)
        accepted = proposed and self.accept(proposed, state)
        if accepted is None:
            return Outcome(self.step_down(s))
        if self.among(s.id, self.voting_only):
            full = [id for id in self.recipients(accepted) if not self.among(id, self.voting_only)]
            return Outcome(self.step_down(accepted), to(full, Publish(state)))
        done = self.commit_if_quorum(evolve(accepted, acks=frozenset({s.name})))
        return Outcome(
            done.state, (*to(self.recipients(accepted), Publish(state)), *done.sends), done.note
        )

    def commit_if_quorum(self, s: Node) -> Outcome:
        """Commit and apply the published state once a quorum has accepted it."""
        committed = self.mark_committed(s, s.accepted.age) if self.publish_quorum(s) else None
        if committed is None:
            return Outcome(s)
        state = committed.accepted
        note = f"{len(s.acks & state.config)} of {len(state.config)} voters accepted"
        s = evolve(committed, published=None, acks=NOBODY, applied=state)
        return Outcome(s, to(self.recipients(s), Commit(state.age)), note)

    @upon(Publish)
    def receive_state(self, s: Node, msg: Publish, src: Id) -> Outcomes:
        """Write the state to disk and follow its master, unless it is stale or of another cluster."""
        state = msg.state
        if s.stopped or s.name not in state.members or s.accepted.cluster not in ("", state.uuid):
            return Outcome(s)
        accepted = self.accept(self.enter_term(s, state.term, src) or s, state)
        if accepted is None:
            return Outcome(s)
        s = evolve(self.step_down(accepted), master=src)
        return Outcome(s, [Send(src, Accepted(s.name, state.age, s.voted == src))])

    @upon(Accepted)
    def ack(self, s: Node, msg: Accepted, src: Id) -> Outcomes:
        """Count a publish response, and the late vote that it may carry."""
        if s.leader and msg.votes and msg.age[0] == s.term:
            s = evolve(s, votes=s.votes | {msg.name})
        counted = self.count_ack(s, msg.name, msg.age)
        return self.commit_if_quorum(counted) if counted else Outcome(s)

    @upon(Commit)
    def commit(self, s: Node, msg: Commit, src: Id) -> Outcomes:
        """Record that the voting configuration and the cluster UUID are committed."""
        return Outcome((self.mark_committed(s, msg.age) if s.master == src else None) or s)

    @timeout(when=lambda s: s.published is not None)
    def publish_timeout(self, s: Node) -> Outcomes:
        """cluster.publish.timeout: the master steps down. A later one may still commit the state."""
        return Outcome(self.step_down(s))

    @request(when=lambda s: s.idle_leader)
    def client_update(self, s: Node) -> Outcomes:
        """A client changes the cluster state. It is acknowledged when it is committed."""
        updates = s.accepted.updates
        update = with_suffix(s.name, f".{s.term}.{len(updates) + 1}")
        return self.publish(s, evolve(s.accepted, updates=updates | {update}))

    @timeout(when=lambda s: s.idle_leader)
    def reconfigure(self, s: Node) -> Outcomes:
        """Publish changed members, exclusions or voters. An excluded master abdicates."""
        if self.is_excluded(s):
            return Outcome(self.step_down(s))
        retired = frozenset(
            name for name in s.members if self.among(self.address(name), self.retired)
        )
        excluded = s.accepted.excluded | retired if self.exclusions else NOBODY
        states = (
            evolve(s.accepted, members=s.members, excluded=excluded, config=config)
            for config in dict.fromkeys(self.best_configs(s, excluded))
        )
        return tuple(self.publish(s, state) for state in states if state != s.accepted)

    def best_configs(self, s: Node, excluded: Voters) -> Iterator[Voters]:
        """Reconfigurator: an odd number of voters, live ones first. Random node ids break ties."""
        current, live = s.accepted.config, s.members & s.votes
        kept, usable = len(current - excluded), len(live - excluded)
        least = (3 if kept >= 3 else 1) if self.auto_shrink_voting_configuration else kept
        size = max(usable - 1 + usable % 2, least)
        rank = {
            n: (n != s.name, n not in live, n not in current) for n in (current | live) - excluded
        }
        best = sorted(rank.values())[:size]
        for config in map(frozenset, combinations(sorted(rank), len(best))):
            if sorted(rank[name] for name in config) == best:
                yield config if majority(live, config) else current

    def is_excluded(self, s: Node) -> bool:
        """Whether an exclusion has removed the node from both voting configurations."""
        return s.name in s.accepted.excluded - s.accepted.config - s.accepted.committed_config

    @timeout(when=lambda s: not s.stopped)
    def shut_down(self, s: Node) -> Outcomes:
        """The operator removes a retired node."""
        if not self.among(s.id, self.retired) or (self.exclusions and not self.is_excluded(s)):
            return ()
        return Outcome(evolve(self.step_down(s), stopped=True))
