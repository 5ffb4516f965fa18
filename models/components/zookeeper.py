"""ZooKeeper's store, as its clients see it: nodes with versions, sessions, watches.

Writes are linearizable, so a handler takes one in a single step. A model that rests on it has
`Coordinated` for a base, and names the store in its handlers:

    @timeout(when=lambda s: s.session is not None)
    def become_controller(self, s: Broker, zk: ZooKeeper) -> Outcomes:
        try:
            zk = zk.create(s.session, "/controller", s.id, ephemeral=True)
        except NodeExistsError:
            return ()
        return Outcome(evolve(s, controls=True), zk=zk)

An operation returns the next state of the store, or raises ZooKeeper's error. The store is a value,
so a transaction (`multi`) is several operations in a row: where one is refused, none has happened.

A path is a text, or, where it names a process, a tuple whose last part does: ("/brokers/ids", s.id).

Left out, for models can do without: that parents must exist and may have no children when they are
deleted, access rights, quotas, and reads from a server that lags (a `sync` comes before each read).
Zxids are not counted, for they would make every state another one: where a rule needs one, let a node
count.

Source: ZooKeeper Programmer's Guide, "ZooKeeper Sessions", "ZooKeeper Watches" and "Ephemeral Nodes".
"""

from typing import Any, Literal

from attrs import evolve, frozen

from splitbrain import Expire, Id, Outcome, Outcomes, Protocol, shared, timeout, upon

Path = str | tuple[Any, ...]


class RefusedError(Exception):
    """The base class of the errors with which the store refuses an operation."""


class NodeExistsError(RefusedError):
    """There is a node of this name."""


class NoNodeError(RefusedError):
    """There is no node of this name."""


class BadVersionError(RefusedError):
    """The node has another version than the one that was expected."""


class SessionExpiredError(RefusedError):
    """The session has run out: the client must connect again."""


@frozen
class Session:
    """The session that identifies a client. A restarted client gets a new one, while the old one may
    still be alive."""

    client: Id
    number: int


@frozen
class Node:
    """A node: its data, how often these were set, and the session with which it goes, if any."""

    path: Path
    data: Any = None
    version: int = 0
    owner: Session | None = None


@frozen
class Event:
    """The one-time notification of a watch: a node was created, changed or deleted, or its
    children changed."""

    kind: Literal["created", "changed", "deleted", "children"]
    path: Path


@frozen
class Watch:
    """A client's one-time watch on a node or on its children."""

    session: Session
    path: Path
    children: bool = False


@frozen
class ZooKeeper:
    """The state of ZooKeeper, which the handlers of a `Coordinated` model take as `zk`.

    An operation takes the client's `session` and the `path` of a node. If ZooKeeper would refuse
    it, it raises `NodeExistsError`, `NoNodeError`, `BadVersionError` or `SessionExpiredError` from
    this module.

    Attributes:
        events: The pending notifications of each client, in order.
        left: The sessions that their clients have abandoned.
        counters: The number of sequential nodes that were created under each path.
    """

    id: Id
    nodes: frozenset[Node] = frozenset()
    sessions: frozenset[Session] = frozenset()
    left: frozenset[Session] = frozenset()
    watches: frozenset[Watch] = frozenset()
    events: frozenset[tuple[Session, tuple[Event, ...]]] = frozenset()
    counters: frozenset[tuple[Path, int]] = frozenset()

    # -- sessions --------------------------------------------------------------------------

    def connect(self, client: Id) -> tuple[Session, "ZooKeeper"]:
        """Return a new session of `client`, and the next state. Its earlier sessions expire later."""
        former = frozenset(s for s in self.sessions if s.client == client)
        taken = {session.number for session in former}
        number = next(n for n in range(len(taken) + 1) if n not in taken)
        session = Session(client, number)
        return session, evolve(self, sessions=self.sessions | {session}, left=self.left | former)

    def leave(self, client: Id) -> "ZooKeeper":
        """Return the state after `client` has forgotten its sessions in a crash.

        Use it if a client acts between its restart and its next connection.
        """
        return evolve(self, left=self.left | {s for s in self.sessions if s.client == client})

    def expire(self, session: Session) -> "ZooKeeper":
        """Return the state without `session` and its ephemeral nodes."""
        store = evolve(
            self,
            sessions=self.sessions - {session},
            left=self.left - {session},
            watches=frozenset(w for w in self.watches if w.session != session),
            events=frozenset(e for e in self.events if e[0] != session),
        )
        for path in sorted((n.path for n in self.nodes if n.owner == session), key=repr):
            store = store._without(path)
        return store

    def _check(self, session: Session | None) -> None:
        if session not in self.sessions:
            raise SessionExpiredError(session)

    # -- nodes -----------------------------------------------------------------------------

    def find(self, session: Session | None, path: Path) -> Node | None:
        """Return the node at `path`, or `None`, like ZooKeeper's `exists`."""
        self._check(session)
        return next((node for node in self.nodes if node.path == path), None)

    def get(self, session: Session | None, path: Path) -> Node:
        """Return the node at `path`, which has `data`, a `version` and an `owner`."""
        node = self.find(session, path)
        if node is None:
            raise NoNodeError(path)
        return node

    def children(self, session: Session | None, path: Path) -> frozenset[Node]:
        """Return the nodes directly below `path`."""
        self._check(session)
        return frozenset(node for node in self.nodes if _parent(node.path) == path)

    def create(
        self, session: Session | None, path: Path, data: Any = None, *, ephemeral: bool = False
    ) -> "ZooKeeper":
        """Return the state with a new node that holds `data`. An `ephemeral` one ends with its
        session.
        """
        if self.find(session, path) is not None:
            raise NodeExistsError(path)
        node = Node(path, data, owner=session if ephemeral else None)
        return evolve(self, nodes=self.nodes | {node})._tell("created", path)

    def create_sequential(
        self, session: Session | None, path: str, data: Any = None, *, ephemeral: bool = False
    ) -> tuple[str, "ZooKeeper"]:
        """Return the path of a new node, which is `path` with an unused number, and the next state.

        `data` and `ephemeral` are as for `ZooKeeper.create`.
        """
        count = dict(self.counters).get(path, 0)
        counters = self.counters - {(path, count)} | {(path, count + 1)}
        name = f"{path}{count}"
        return name, evolve(self, counters=counters).create(
            session, name, data, ephemeral=ephemeral
        )

    def set(
        self, session: Session | None, path: Path, data: Any, version: int | None = None
    ) -> "ZooKeeper":
        """Return the state with new `data` in a node. If a `version` is given, the node must have
        it.
        """
        node = self._expected(session, path, version)
        after = evolve(node, data=data, version=node.version + 1)
        return evolve(self, nodes=self.nodes - {node} | {after})._tell("changed", path)

    def check(self, session: Session | None, path: Path, version: int) -> "ZooKeeper":
        """Return the unchanged state if a node has this `version`. Use it in a transaction."""
        self._expected(session, path, version)
        return self

    def delete(
        self, session: Session | None, path: Path, version: int | None = None
    ) -> "ZooKeeper":
        """Return the state without a node. If a `version` is given, the node must have it."""
        self._expected(session, path, version)
        return self._without(path)

    def _expected(self, session: Session | None, path: Path, version: int | None) -> Node:
        node = self.get(session, path)
        if version not in (None, node.version):
            raise BadVersionError(path, version, node.version)
        return node

    def _without(self, path: Path) -> "ZooKeeper":
        nodes = frozenset(node for node in self.nodes if node.path != path)
        return evolve(self, nodes=nodes)._tell("deleted", path)

    # -- watches ---------------------------------------------------------------------------

    def watch(self, session: Session | None, path: Path, *, children: bool = False) -> "ZooKeeper":
        """Return the state with a one-time watch on a node, or on its `children`."""
        self._check(session)
        assert session is not None
        return evolve(self, watches=self.watches | {Watch(session, path, children)})

    def next_event(self, session: Session | None) -> tuple[Event | None, "ZooKeeper"]:
        """Return the client's oldest pending notification or `None`, and the next state."""
        self._check(session)
        told = next((events for other, events in self.events if other == session), ())
        if session is None or not told:
            return None, self
        rest = frozenset({(session, told[1:])} if told[1:] else ())
        return told[0], evolve(self, events=self.events - {(session, told)} | rest)

    def _tell(self, kind: Literal["created", "changed", "deleted"], path: Path) -> "ZooKeeper":
        """Trigger the watches on this node and on its parent."""
        found = {w: Event(kind, path) for w in self.watches if not w.children and w.path == path}
        if kind != "changed":
            above = _parent(path)
            found |= {
                w: Event("children", above) for w in self.watches if w.children and w.path == above
            }
        if not found:
            return self
        events = dict(self.events)
        for watch in sorted(found, key=lambda watch: watch.children):
            events[watch.session] = (*events.get(watch.session, ()), found[watch])
        return evolve(self, watches=self.watches - found.keys(), events=frozenset(events.items()))


def _parent(path: Path) -> Path:
    if isinstance(path, str):
        return path.rpartition("/")[0]
    return path[0] if len(path) == 2 else path[:-1]


@frozen
class Coordinated(Protocol[Any]):
    """Base of models whose processes coordinate through ZooKeeper, which is named `zk`."""

    @shared()
    def zk(self, id: Id) -> ZooKeeper:
        """The store, with no nodes."""
        return ZooKeeper(id)

    @upon(Expire)
    def expire(self, s: ZooKeeper, peer: Id) -> Outcomes:
        """A client's session times out."""
        return tuple(
            Outcome(s.expire(session))
            for session in sorted(s.sessions - s.left, key=lambda session: session.number)
            if session.client == peer
        )

    @timeout(when=lambda s: bool(s.left))
    def expire_left(self, s: ZooKeeper) -> Outcomes:
        """An abandoned session expires after its client has opened a new one."""
        ended = sorted(s.left, key=lambda session: (session.client, session.number))
        return tuple(Outcome(s.expire(session)) for session in ended)
