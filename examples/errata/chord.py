"""Chord's ring maintenance: `Chord` can lose a member for ever, and `Corrected` repairs it.

Version: Stoica et al., "Chord" (2001), and Liben-Nowell et al., "Analysis of the Evolution of
Peer-to-Peer Systems" (2002), as Zave reads them: each operation reads one other node in one step.
A node has two successors.

Source of the error: Zave, "Using Lightweight Modeling to Understand Chord" (2012). Source of the
repair: Zave, "Reasoning About Identifier Spaces: How to Make Chord Correct" (2017). The repair also
assumes more: the ring starts with a stable base of three nodes, which do not fail.

Omitted: keys, lookups, finger tables, and nodes that rejoin. Failure detection is perfect.
"""

from collections.abc import Sequence

from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import Id, Outcome, Outcomes, Send


@frozen
class Notify:
    """The sender may be the receiver's predecessor."""


@frozen
class Node:
    id: Id
    #: Empty until the node has joined.
    successors: tuple[Id, ...] = ()
    predecessor: Id | None = None
    up: bool = True

    @property
    def is_member(self) -> bool:
        return self.up and bool(self.successors)


def between(start: Id, id: Id, end: Id) -> bool:
    """Whether an id lies strictly inside an arc of the ring."""
    if start < end:
        return start < id < end
    return id > start or id < end


def keeps_successors(nodes: Sequence[Node]) -> bool:
    """Whether there is a member, and each member has a live successor."""
    members = [node for node in nodes if node.is_member]
    live = {node.id for node in members}
    return bool(members) and all(live.intersection(node.successors) for node in members)


@sb.recoverable(holds="always")
def ideal_ring(nodes: Sequence[Node]) -> bool | str:
    """If failures stop, all pointers can become right."""
    members = [node for node in nodes if node.is_member]
    ring = [node.id for node in members]
    for index, node in enumerate(members):
        successors = (ring[(index + 1) % len(ring)], ring[(index + 2) % len(ring)])
        predecessor = ring[index - 1]
        if node.successors != successors:
            return f"the successors of {node.id} are {node.successors}, and should be {successors}"
        if node.predecessor != predecessor:
            return f"{node.id} has the predecessor {node.predecessor}, not {predecessor}"
    return True


# -- as published -----------------------------------------------------------------------------


@sb.tolerates("crash-stop")
@frozen
class Chord(sb.Protocol[Node]):
    """As published: a node adopts a closer successor without asking whether it is alive."""

    environment = sb.Environment(network="set")
    properties = (ideal_ring,)

    @sb.assumes()
    def live_successor(self, nodes: Sequence[Node]) -> bool:
        """No failure takes the last member, or a member's last live successor."""
        return keeps_successors(nodes)

    def initial(self, id: Id) -> Node:
        if id.number == 1:
            return Node(id, successors=(id, id), predecessor=id)
        return Node(id)

    @sb.meet(when=lambda s: not s.successors)
    def join(self, s: Node, t: Node) -> Outcomes:
        if not t.successors or not between(t.id, s.id, t.successors[0]):
            return ()
        return Outcome(evolve(s, successors=(t.successors[0],)))

    def pointers(self, s: Node) -> Node | None:
        """Only members reply to a poll."""
        return s if s.successors else None

    def live_member(self, s: Node, id: Id | None, replies: dict[Id, Node]) -> Node | None:
        if id is None:
            return None
        return s if id == s.id else replies.get(id)

    @sb.poll(reply=pointers, when=lambda s: bool(s.successors))
    def stabilize(self, s: Node, replies: dict[Id, Node]) -> Outcomes:
        """Adopt the successor's predecessor if it is closer. The error: it may be dead."""
        successor = self.live_member(s, s.successors[0], replies)
        if successor is None:
            return ()
        if successor.predecessor and between(s.id, successor.predecessor, successor.id):
            s = evolve(s, successors=(successor.predecessor, *s.successors[1:]))
        return Outcome(s, [Send(s.successors[0], Notify())])

    @sb.upon(Notify)
    def notified(self, s: Node, msg: Notify, src: Id) -> Outcomes:
        if s.predecessor is None or between(s.predecessor, src, s.id):
            s = evolve(s, predecessor=src)
        return Outcome(s)

    @sb.poll(reply=pointers, when=lambda s: bool(s.successors))
    def reconcile(self, s: Node, replies: dict[Id, Node]) -> Outcomes:
        """Copy the second successor from the first."""
        successor = self.live_member(s, s.successors[0], replies)
        if successor is None:
            return ()
        return Outcome(evolve(s, successors=(successor.id, successor.successors[0])))

    @sb.poll(reply=pointers, when=lambda s: len(s.successors) > 1)
    def update(self, s: Node, replies: dict[Id, Node]) -> Outcomes:
        """Drop a dead first successor."""
        if self.live_member(s, s.successors[0], replies):
            return ()
        return Outcome(evolve(s, successors=s.successors[1:]))

    @sb.poll(reply=pointers, when=lambda s: s.predecessor is not None)
    def flush(self, s: Node, replies: dict[Id, Node]) -> Outcomes:
        """Drop a dead predecessor."""
        if self.live_member(s, s.predecessor, replies):
            return ()
        return Outcome(evolve(s, predecessor=None))


# -- the repair -------------------------------------------------------------------------------

#: The successors and the predecessor of a member.
Pointers = tuple[tuple[Id, ...], Id]


@frozen
class CorrectedNode(Node):
    #: A closer successor, which has not been asked yet.
    candidate: Id | None = None
    #: Becomes the predecessor if the present one is dead.
    notifier: Id | None = None


def base[T](nodes: Sequence[T]) -> tuple[T, T, T]:
    """The stable base: the first, the middle and the last node."""
    return nodes[0], nodes[len(nodes) // 2], nodes[-1]


@sb.tolerates("crash-stop")
@frozen
class Corrected(sb.Protocol[CorrectedNode]):
    """Repaired: a node adopts a successor only together with that node's own successor."""

    environment = sb.Environment(network="set")
    properties = (ideal_ring,)

    @sb.assumes()
    def live_successor(self, nodes: Sequence[Node]) -> bool:
        """No failure takes a member's last live successor."""
        return keeps_successors(nodes)

    @sb.assumes()
    def stable_base(self, nodes: Sequence[Node]) -> bool:
        """The nodes of the base do not fail."""
        return all(node.up for node in base(nodes))

    def initial(self, id: Id) -> CorrectedNode:
        ring = base(self.processes())
        if id not in ring:
            return CorrectedNode(id)
        index = ring.index(id)
        successors = ring[index + 1 :] + ring[:index]
        return CorrectedNode(id, successors, predecessor=ring[index - 1])

    @sb.meet(when=lambda s: not s.successors)
    def join(self, s: CorrectedNode, t: CorrectedNode) -> Outcomes:
        if not t.successors or not between(t.id, s.id, t.successors[0]):
            return ()
        return Outcome(evolve(s, successors=t.successors, predecessor=t.id))

    def pointers(self, s: CorrectedNode) -> Pointers | None:
        """Only members reply to a poll."""
        if not s.successors:
            return None
        assert s.predecessor is not None
        return s.successors, s.predecessor

    @sb.poll(reply=pointers, when=lambda s: bool(s.successors))
    def stabilize(self, s: CorrectedNode, replies: dict[Id, Pointers]) -> Outcomes:
        if s.candidate:
            return self.ask_candidate(s, s.candidate, replies)
        return self.ask_successor(s, s.successors[0], replies)

    def ask_successor(self, s: CorrectedNode, asked: Id, replies: dict[Id, Pointers]) -> Outcomes:
        if asked not in replies:
            if len(s.successors) == 1:
                return ()
            return Outcome(evolve(s, successors=s.successors[1:]))
        successors, predecessor = replies[asked]
        s = evolve(s, successors=(asked, successors[0]))
        if between(s.id, predecessor, asked):
            return Outcome(evolve(s, candidate=predecessor))
        return Outcome(s, [Send(asked, Notify())])

    def ask_candidate(self, s: CorrectedNode, asked: Id, replies: dict[Id, Pointers]) -> Outcomes:
        s = evolve(s, candidate=None)
        if asked in replies:
            successors, _ = replies[asked]
            s = evolve(s, successors=(asked, successors[0]))
        return Outcome(s, [Send(s.successors[0], Notify())])

    @sb.upon(Notify)
    def notified(self, s: CorrectedNode, msg: Notify, src: Id) -> Outcomes:
        assert s.predecessor is not None
        if between(s.predecessor, src, s.id):
            return Outcome(evolve(s, predecessor=src))
        if src == s.predecessor:
            return Outcome(s)
        return Outcome(evolve(s, notifier=src))

    @sb.poll(reply=pointers, when=lambda s: s.notifier is not None)
    def rectify(self, s: CorrectedNode, replies: dict[Id, Pointers]) -> Outcomes:
        """Replace a dead predecessor."""
        if s.predecessor not in replies:
            s = evolve(s, predecessor=s.notifier)
        return Outcome(evolve(s, notifier=None))
