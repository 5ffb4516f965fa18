"""The Bully election with unbounded terms, for liveness.

Garcia-Molina, "Elections in a Distributed Computing System" (1982). The model `bully` has the messages
of the election, partitions and bounded terms.

A node without a leader asks the nodes of higher priority. If none answers, it announces itself as the
coordinator. A node that restarts has no leader, so the highest node takes over whenever it comes back.

Abstractions:

- Asking the other nodes is one atomic round, and the failure detector is perfect.
- Announcements carry a term, so that a late one is ignored.
- Links are reliable, so the coordinator announces itself only once. A resignation waits for the
  announcement of its term.
- Crashes are clean for the same reason. With `--crash-mode abrupt`, a dead coordinator's term may reach
  one node but not the successor, whose lower term that node then ignores. In the paper, the successor
  announces itself again when that node asks it.
- `demote` is not in the paper: a node that has crashed ranks below all that have not, and says so.
"""

from typing import Any, cast

from attrs import evolve, frozen

from splitbrain import (
    UNLIMITED,
    Budget,
    Count,
    Environment,
    Epoch,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    Restart,
    Suspect,
    durable,
    epoch_spread,
    poll,
    to,
    tolerates,
    upon,
)
from splitbrain.properties.election import (
    a_leader_is_elected,
    a_working_leader_is_not_deposed,
    election_safety,
)
from splitbrain.properties.liveness import a_leader_is_eventually_elected, leadership_stabilises
from splitbrain.properties.views.leaders import LeaderView

#: Whether a node has never been demoted, and its id.
Rank = tuple[bool, Id]


@frozen
class Coordinator:
    term: Epoch


@frozen
class Resign:
    """The sender no longer leads this term."""

    term: Epoch


@frozen
class Node:
    id: Id
    term: Epoch = durable()
    demoted: bool = durable(False)
    leader: Id | None = None


@tolerates(
    limits={
        "lost_disks": "A node that loses its term and its demotion takes over again.",
        "unflushed_writes": (
            "The model has no separate flush: a term and a demotion must be durable at once."
        ),
        "leadership_stabilises, partitions": (
            "The model's coordinator does not announce itself again to a node that suspected it."
        ),
        "leadership_stabilises, pauses": (
            "The model's coordinator does not announce itself again to a node that suspected it."
        ),
        "leadership_stabilises, nodes=2": (
            "The model's coordinator does not announce itself again to a node that restarts."
        ),
        "leadership_stabilises, crashes>1, restarts, restarts<100": (
            "A finite budget lets any node restart, and the model's coordinator does not announce "
            "itself again."
        ),
        "leadership_stabilises, crashes>2, crashes<100": (
            "One node stays down and another restarts twice, and the model's coordinator does not "
            "announce itself again."
        ),
    },
)
@frozen
class BullyElection(Protocol[Node]):
    #: How many terms the nodes and the messages in flight may be apart.
    spread: Count = epoch_spread(2)
    #: A node that has crashed ranks below those that have not.
    demote: bool = True

    properties = (
        election_safety,
        a_leader_is_elected,
        a_leader_is_eventually_elected,
        leadership_stabilises,
        a_working_leader_is_not_deposed,
    )

    def promises(self) -> tuple[Any, ...]:
        """All except `a_working_leader_is_not_deposed`: a higher node takes over by design."""
        return tuple(p for p in self.properties if p is not a_working_leader_is_not_deposed)

    def world(self) -> Environment:
        """The highest node crashes and restarts without end."""
        unstable = {self.processes()[-1]: UNLIMITED}
        budget = Budget(crashes=unstable, restarts=unstable)
        return Environment(
            timing="synchronous",
            detector="perfect",
            network="set",
            links="reliable",
            crash_mode="clean",
            budget=budget,
        )

    def initial(self, id: Id) -> Node:
        return Node(id, Epoch())

    def status(self, s: Node) -> tuple[Rank, Epoch]:
        return (not s.demoted, s.id), s.term

    @poll(reply=status, when=lambda s: s.leader is None)
    def election(self, s: Node, replies: dict[Id, tuple[Rank, Epoch]]) -> Outcomes:
        """Become the coordinator, unless a higher node answers."""
        statuses = [self.status(s), *replies.values()]
        if max(statuses) != statuses[0]:
            return ()
        term = max(term for _, term in statuses).next(s.id)
        return Outcome(evolve(s, term=term, leader=s.id), to(self.others(s), Coordinator(term)))

    @upon(Coordinator)
    def coordinator(self, s: Node, msg: Coordinator, src: Id) -> Outcome:
        """Follow the coordinator of a later term. A higher node challenges it."""
        if msg.term <= s.term:
            return Outcome(s)
        return Outcome(evolve(s, term=msg.term, leader=src if s.demoted or src > s.id else None))

    @upon(Suspect)
    def suspect(self, s: Node, peer: Id) -> Outcomes:
        """The coordinator is down."""
        return Outcome(evolve(s, leader=None)) if peer == s.leader else ()

    @upon(Restart)
    def restart(self, s: Node) -> Outcome:
        """Come back without a leader."""
        if not self.demote:
            return Outcome(s)
        return Outcome(evolve(s, demoted=True), to(self.others(s), Resign(s.term)))

    @upon(Resign)
    def resign(self, s: Node, msg: Resign, src: Id) -> Outcomes:
        """The coordinator has restarted before it was suspected."""
        if msg.term > s.term:
            return ()
        return Outcome(evolve(s, leader=None) if (src, msg.term) == (s.leader, s.term) else s)

    def view(self, s: Node) -> LeaderView:
        # The properties only compare terms.
        term = cast(int, s.term)
        return LeaderView(id=s.id, leads=s.leader == s.id, term=term, follows=s.leader)
