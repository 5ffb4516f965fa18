"""The ABD register in the crash-recovery model (Guerraoui and Levy, 2004), with one client.

Each operation asks a majority for timestamps, and then stores a value at a majority.
A write stores the number of its operation, so later writes have greater values.
"""

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Environment,
    Id,
    Outcome,
    Protocol,
    Send,
    durable,
    ids,
    invariant,
    request,
    to,
    upon,
)

CLIENT = Id("client", 0)


@frozen
class Query:
    operation: int


@frozen
class Answer:
    operation: int
    stamp: int
    value: int


@frozen
class Store:
    operation: int
    stamp: int
    value: int


@frozen
class Stored:
    operation: int


@frozen
class Server:
    id: Id
    stamp: int = durable(0)
    value: int = durable(0)


@frozen
class Client:
    id: Id
    operation: int = durable(0)
    logged: int = durable(0)
    #: The greatest value that a completed operation has written or read.
    newest: int = durable(0)
    result: int | None = None
    kind: str | None = None
    phase: str = "idle"
    replied: frozenset[Id] = frozenset()
    stamp: int = 0
    value: int = 0


@invariant()
def reads_are_fresh(processes):
    """A read returns nothing older than what a completed operation has written or read."""
    client = processes[0]
    if client.result is not None and client.result < client.newest:
        return f"a read returns {client.result} after {client.newest}"
    return True


@frozen
class Repaired(Protocol):
    environment = Environment(budget=Budget(requests=3, crashes=1, restarts=1))
    properties = (reads_are_fresh,)

    def servers(self):
        return ids("server", self.nodes)

    def processes(self):
        return (CLIENT, *self.servers())

    def initial(self, id):
        return Client(id) if id == CLIENT else Server(id)

    def symmetric(self):
        return (self.servers(),)

    def choose_stamp(self, s):
        stamp = max(s.stamp, s.logged) + 1
        return evolve(s, stamp=stamp, logged=stamp)

    def begin(self, s, kind):
        s = Client(s.id, s.operation + 1, s.logged, s.newest, kind=kind, phase="query")
        return Outcome(s, to(self.servers(), Query(s.operation)))

    @request(when=lambda s: s.phase == "idle")
    def write(self, s: Client):
        return self.begin(s, "write")

    @request(when=lambda s: s.phase == "idle")
    def read(self, s: Client):
        return self.begin(s, "read")

    @upon(Query)
    def answer(self, s: Server, msg, src):
        return Outcome(s, [Send(src, Answer(msg.operation, s.stamp, s.value))])

    @upon(Answer)
    def collect(self, s: Client, msg, src):
        if s.phase != "query" or msg.operation != s.operation:
            return Outcome(s)
        s = evolve(s, replied=s.replied | {src})
        if msg.stamp > s.stamp:
            s = evolve(s, stamp=msg.stamp, value=msg.value)
        if 2 * len(s.replied) <= self.nodes:
            return Outcome(s)
        if s.kind == "write":
            s = evolve(self.choose_stamp(s), value=s.operation)
        s = evolve(s, phase="store", replied=frozenset())
        return Outcome(s, to(self.servers(), Store(s.operation, s.stamp, s.value)))

    @upon(Store)
    def store(self, s: Server, msg, src):
        if msg.stamp > s.stamp:
            s = evolve(s, stamp=msg.stamp, value=msg.value)
        return Outcome(s, [Send(src, Stored(msg.operation))])

    @upon(Stored)
    def finish(self, s: Client, msg, src):
        if s.phase != "store" or msg.operation != s.operation:
            return Outcome(s)
        s = evolve(s, replied=s.replied | {src})
        if 2 * len(s.replied) <= self.nodes:
            return Outcome(s)
        result = s.value if s.kind == "read" else None
        return Outcome(Client(s.id, s.operation, s.logged, max(s.newest, s.value), result))


@frozen
class Faulty(Repaired):
    """The crash-stop algorithm, unchanged: a writer does not log its timestamp before it uses it."""

    def choose_stamp(self, s):
        return evolve(s, stamp=s.stamp + 1)
