"""The safety core of Zen2: the class CoordinationState, specified by ZenWithTerms.

A method returns None if the node rejects the request, or cannot write the result to its disk.
"""

from attrs import evolve, frozen

from splitbrain import Id, Protocol
from splitbrain.models.elasticsearch_zen2.state import NOBODY, Age, ClusterState, Join, Node, Voters
from splitbrain.spec.added_fields import rebuilt


def majority(votes: Voters, config: Voters) -> bool:
    """Whether the votes include more than half of a voting configuration."""
    return 2 * len(votes & config) > len(config)


@frozen
class Coordination(Protocol[Node]):
    """Votes, publications and commits, without the decision of when to start them."""

    def election_quorum(self, s: Node, votes: Voters) -> bool:
        """An election needs a majority of the committed and of the accepted configuration."""
        return majority(votes, s.accepted.committed_config) and majority(votes, s.accepted.config)

    def publish_quorum(self, s: Node) -> bool:
        """A commit needs a majority of the committed and of the published configuration."""
        config = (s.published or s.accepted).config
        return majority(s.acks, s.accepted.committed_config) and majority(s.acks, config)

    def up_to_date(self, s: Node, voter: Age) -> bool:
        """Whether a candidate's accepted state is at least as recent as a voter's."""
        return voter <= s.accepted.age

    def with_initial_config(self, s: Node, config: Voters) -> Node:
        """setInitialState."""
        return evolve(s, accepted=evolve(s.accepted, config=config, committed_config=config))

    def step_down(self, s: Node) -> Node:
        """Become a candidate, which can lead again only in a later term."""
        voted = None if s.won else s.voted
        candidate = Node(
            s.id,
            s.name,
            s.term,
            s.accepted,
            s.stopped,
            voted,
            attempts=s.attempts,
            stalled=s.stalled,
        )
        return rebuilt(s, candidate)

    def enter_term(self, s: Node, term: int, candidate: Id) -> Node | None:
        """handleStartJoin: vote once in each term."""
        if term <= s.term or s.stalled:
            return None
        return evolve(self.step_down(s), term=term, voted=candidate)

    def count_vote(self, s: Node, vote: Join) -> Node | None:
        """handleJoin."""
        if vote.term != s.term or s.voted is None or not s.accepted.config:
            return None
        if vote.accepted is None or not self.up_to_date(s, vote.accepted):
            return None
        votes = s.votes | {vote.name}
        return evolve(s, votes=votes, won=self.election_quorum(s, votes))

    def propose(self, s: Node, state: ClusterState) -> Node | None:
        """handleClientValue: one publication, and one reconfiguration, at a time."""
        last = s.accepted
        if not s.won or (s.published or last).version != last.version:
            return None
        if state.config != last.config != last.committed_config:
            return None
        return evolve(s, published=state, acks=NOBODY) if majority(s.votes, state.config) else None

    def accept(self, s: Node, state: ClusterState) -> Node | None:
        """handlePublishRequest."""
        newer = state.term == s.term and state.age > s.accepted.age
        return evolve(s, accepted=state) if newer and not s.stalled else None

    def count_ack(self, s: Node, name: str, age: Age) -> Node | None:
        """handlePublishResponse."""
        return evolve(s, acks=s.acks | {name}) if s.published and age == s.published.age else None

    def mark_committed(self, s: Node, age: Age) -> Node | None:
        """handleCommit."""
        state = s.accepted
        if age != state.age or state.term != s.term or (s.published or state).age != age:
            return None
        state = evolve(state, committed_config=state.config, uuid_committed=bool(state.uuid))
        return evolve(s, accepted=state)
