"""Chain replication with reads at every replica: a read of `Craq` can fail. `AtLeastClean` repairs it.

Version: Terrace and Freedman, "Object Storage on CRAQ" (2009), section 2.3, with one object and
strongly consistent reads.

Source of the error: Whittaker, "CRAQ Bug" (2020). A replica deletes a version while the tail's reply
that names it is in flight. The paper has no rule for that reply, so the handler raises a `KeyError`.

Omitted: failures, changes of the chain, and the weaker kinds of read.
"""

from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import FrozenDict, Id, Outcome, Outcomes, Send, ids
from splitbrain.properties.linearizability import Read, Write, linearizable_register
from splitbrain.properties.views.operations import OperationView

INITIAL_VERSIONS: FrozenDict[int, int] = FrozenDict({0: 0})


@frozen
class Put:
    value: int


@frozen
class Get: ...


@frozen
class Propagate:
    version: int
    value: int
    client: Id


@frozen
class Ack:
    version: int
    client: Id


@frozen
class VersionQuery:
    client: Id


@frozen
class VersionReply:
    version: int
    client: Id


@frozen
class Answer:
    result: int | bool


@frozen
class Replica:
    id: Id
    #: The value of each stored version.
    versions: FrozenDict[int, int] = INITIAL_VERSIONS
    #: The latest version that is known to be committed.
    clean: int = 0


@frozen
class Client(OperationView):
    @property
    def is_idle(self) -> bool:
        return self.operation is None or self.answer != ()


Node = Replica | Client


@frozen
class Craq(sb.Protocol[Node]):
    """As published: a replica with a dirty version returns the version that the tail names."""

    #: The number of clients. `nodes` counts the replicas.
    clients: int = 2

    environment = sb.Environment(network="fifo", budget=sb.Budget(requests=2))
    properties = (linearizable_register,)

    @property
    def chain(self) -> tuple[Id, ...]:
        return ids("r", self.nodes)

    @property
    def head(self) -> Id:
        return self.chain[0]

    @property
    def tail(self) -> Id:
        return self.chain[-1]

    def processes(self) -> tuple[Id, ...]:
        return self.chain + ids("client", self.clients)

    def initial(self, id: Id) -> Node:
        return Client(id=id) if id.kind == "client" else Replica(id)

    def view(self, s: Node) -> OperationView:
        return s if isinstance(s, Client) else OperationView(id=s.id)

    # -- clients ------------------------------------------------------------------------------

    @sb.request(when=lambda s: s.is_idle)
    def write(self, s: Client) -> Outcomes:
        """Write a value that identifies the client and its operation."""
        value = 10 * s.id.number + s.number
        s = evolve(s, operation=Write(value), answer=(), number=s.number + 1)
        return Outcome(s, [Send(self.head, Put(value))])

    @sb.request(when=lambda s: s.is_idle)
    def read_any(self, s: Client) -> Outcomes:
        s = evolve(s, operation=Read(), answer=(), number=s.number + 1)
        return tuple(Outcome(s, [Send(replica, Get())]) for replica in self.chain)

    @sb.upon(Answer)
    def answered(self, s: Client, msg: Answer) -> Outcomes:
        return Outcome(evolve(s, answer=(msg.result,)))

    # -- writes -------------------------------------------------------------------------------

    @sb.upon(Put)
    def put(self, s: Replica, msg: Put, src: Id) -> Outcomes:
        return self.store(s, Propagate(max(s.versions) + 1, msg.value, src))

    @sb.upon(Propagate)
    def propagate(self, s: Replica, msg: Propagate) -> Outcomes:
        return self.store(s, msg)

    def store(self, s: Replica, msg: Propagate) -> Outcome:
        s = evolve(s, versions=s.versions.set(msg.version, msg.value))
        if s.id == self.tail:
            return self.commit(s, Ack(msg.version, msg.client))
        successor = Id("r", s.id.number + 1)
        return Outcome(s, [Send(successor, msg)])

    @sb.upon(Ack)
    def ack(self, s: Replica, msg: Ack) -> Outcomes:
        return self.commit(s, msg)

    def commit(self, s: Replica, msg: Ack) -> Outcome:
        """Mark a version as clean, and delete the earlier versions."""
        kept = {version: value for version, value in s.versions.items() if version >= msg.version}
        s = evolve(s, versions=FrozenDict(kept), clean=msg.version)
        if s.id == self.head:
            return Outcome(s, [Send(msg.client, Answer(result=True))])
        predecessor = Id("r", s.id.number - 1)
        return Outcome(s, [Send(predecessor, msg)])

    # -- reads --------------------------------------------------------------------------------

    @sb.upon(Get)
    def get(self, s: Replica, msg: Get, src: Id) -> Outcomes:
        if max(s.versions) == s.clean:
            return Outcome(s, [Send(src, Answer(s.versions[s.clean]))])
        return Outcome(s, [Send(self.tail, VersionQuery(src))])

    @sb.upon(VersionQuery)
    def version_query(self, s: Replica, msg: VersionQuery, src: Id) -> Outcomes:
        return Outcome(s, [Send(src, VersionReply(s.clean, msg.client))])

    def version_to_read(self, s: Replica, msg: VersionReply) -> int:
        return msg.version

    @sb.upon(VersionReply)
    def version_reply(self, s: Replica, msg: VersionReply) -> Outcomes:
        value = s.versions[self.version_to_read(s, msg)]
        return Outcome(s, [Send(msg.client, Answer(value))])


@frozen
class AtLeastClean(Craq):
    """Repaired: a later clean version was committed during the read, so the replica may return it."""

    def version_to_read(self, s: Replica, msg: VersionReply) -> int:
        return max(msg.version, s.clean)
