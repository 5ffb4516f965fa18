"""The election of Redis Cluster once more, written apart from the model, for its counts.

Rules: src/cluster_legacy.c of Redis 8.0. Processes are numbers: masters first, then the replicas of
master 0. One of them may crash and stays down. A state is the nodes, who is down, and all that was
ever sent and can still arrive. Where the model reads what others say in a round of pings, this one
does, too.
"""

from collections.abc import Iterator
from typing import NamedTuple

from attrs import frozen

from tests.published.oracles import Coarse, Move, State, put

NOBODY = -1
REQUEST, VOTE, CORRECTION = range(3)


class Node(NamedTuple):
    """slots, version: the owner of the slots, and its epoch. current: the highest epoch heard of.

    own: of a master, its epoch. ballot: (epoch, candidate) of the last vote; recent: that was a
    moment ago. copies: its master. dead: masters that it takes for failed. asking: (epoch, votes)
    while it wants to be master. stopped: it serves nobody. old: its data are too old."""

    slots: int
    version: int
    current: int
    own: int
    copies: int
    ballot: tuple[int, int] = (0, NOBODY)
    recent: bool = False
    dead: frozenset[int] = frozenset()
    asking: tuple[int, frozenset[int]] | None = None
    stopped: bool = False
    old: bool = False


class Cluster(NamedTuple):
    """mail: (kind, to, from, epoch, slots, version) of all messages."""

    nodes: tuple[Node, ...]
    down: int
    mail: frozenset[tuple[int, ...]]


@frozen
class RedisCluster(Coarse):
    masters: int = 3
    replicas: int = 1
    elections: int = 2

    def initial_states(self) -> list[State]:
        masters = [Node(0, 1, self.masters, own, NOBODY) for own in range(1, self.masters + 1)]
        replicas = [Node(0, 1, self.masters, 0, 0)] * self.replicas
        return [Cluster((*masters, *replicas), NOBODY, frozenset())]

    def moves(self, s: State) -> Iterator[Move]:
        if s.down == NOBODY:
            for p, node in enumerate(s.nodes):
                yield "crash", self.crashed(s, p, node)
        for p, node in enumerate(s.nodes):
            if p != s.down:
                for name, after, mail in self.steps(s, p, node):
                    sent = frozenset(m for m in mail if m[1] != s.down)
                    yield name, s._replace(nodes=put(s.nodes, p, after), mail=s.mail | sent)

    def crashed(self, s: State, p: int, node: Node) -> State:
        """The node loses its volatile state and the messages in flight to it."""
        node = node._replace(recent=False, asking=None, stopped=p == 0, old=p >= self.masters)
        mail = frozenset(m for m in s.mail if m[1] != p)
        return s._replace(nodes=put(s.nodes, p, node), down=p, mail=mail)

    def steps(
        self, s: State, p: int, node: Node
    ) -> Iterator[tuple[str, Node, list[tuple[int, ...]]]]:
        others = {q: n for q, n in enumerate(s.nodes) if q not in (p, s.down)}
        news = self.news(p, node, others)
        yield "heartbeats", self.told(p, node, others, news), []
        if node.copies != NOBODY or node.slots == p:
            yield "silence", self.noticed(s, p, node, others, news), []
        fresh = news[0] == node.version
        able = node.copies in node.dead and node.asking is None and fresh and not node.old
        if able and node.current < self.masters + self.elections:
            epoch = node.current + 1
            voters = ({*range(1, self.masters)} | {node.slots}) - node.dead
            ask = [(REQUEST, q, p, epoch, NOBODY, node.version) for q in voters]
            yield "ask", node._replace(current=epoch, asking=(epoch, frozenset())), ask
        if node.asking:
            yield "give up", node._replace(asking=None), []
        if node.recent and fresh and not any(n.asking for n in others.values()):
            yield "rested", node._replace(recent=False), []
        for message in s.mail:
            if message[1] == p:
                yield "arrives", *self.arrived(p, node, message)

    def news(self, p: int, node: Node, others: dict[int, Node]) -> tuple[int, int]:
        """The highest claim to the slots that a round of heartbeats brings."""
        best = (node.version, node.slots)
        for q, other in others.items():
            authority = other.slots == q or node.slots == q
            mistaken = node.slots in (p, node.copies) and other.slots != node.slots
            if authority or mistaken:
                best = max(best, (other.version, other.slots))
        return best

    def told(self, p: int, node: Node, others: dict[int, Node], news: tuple[int, int]) -> Node:
        """Epochs are equal nowhere here, so no two masters collide. Masters learn of epochs as
        they vote."""
        after = self.rebound(p, node, news)
        if node.copies == NOBODY and after == node:
            return node
        return after._replace(current=max([node.current, *(n.current for n in others.values())]))

    def rebound(self, p: int, node: Node, news: tuple[int, int]) -> Node:
        if news[0] <= node.version:
            return node
        loses = node.slots in (p, node.copies) and news[1] != node.slots
        node = node._replace(version=news[0], slots=news[1])
        return node._replace(copies=news[1], asking=None, stopped=False) if loses else node

    def noticed(
        self, s: State, p: int, node: Node, others: dict[int, Node], news: tuple[int, int]
    ) -> Node:
        """cluster-node-timeout is over for all who do not answer."""
        electorate = {*range(1, self.masters)} | {node.slots}
        majority = 2 * len(electorate & {p, *others}) > self.masters
        if node.slots == p:
            if node.stopped and majority and news[0] != node.version:
                return node
            return node._replace(stopped=not majority)
        node = node._replace(dead=node.dead - {*others})
        if node.copies in others:
            return node
        return node._replace(dead=node.dead | {node.slots}) if majority else node._replace(old=True)

    def arrived(
        self, p: int, node: Node, message: tuple[int, ...]
    ) -> tuple[Node, list[tuple[int, ...]]]:
        kind, _, sender, epoch, slots, version = message
        if kind == CORRECTION:
            return self.rebound(p, node, (version, slots)), []
        if kind == VOTE:
            return self.counted(p, node, sender, epoch), []
        node = node._replace(current=max(node.current, epoch))
        votes = p in range(1, self.masters) or node.slots == p
        if not votes or epoch < node.current or node.ballot[0] == node.current or node.recent:
            return node, []
        if node.version > version:
            return node, [(CORRECTION, sender, p, 0, node.slots, node.version)]
        return node._replace(ballot=(epoch, sender), recent=True), [(VOTE, sender, p, epoch, 0, 0)]

    def counted(self, p: int, node: Node, voter: int, epoch: int) -> Node:
        if node.asking is None or epoch < node.asking[0]:
            return node
        mine, votes = node.asking[0], node.asking[1] | {voter}
        if 2 * len(votes) <= self.masters or node.copies not in node.dead:
            return node._replace(asking=(mine, votes))
        return node._replace(
            slots=p, version=mine, own=mine, copies=NOBODY, asking=None, old=False, stopped=False
        )
