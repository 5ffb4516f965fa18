"""Replicated register: a majority is enough to read or to write. [Attiya, Bar-Noy and Dolev 1995]"""

from attrs import evolve, frozen

from splitbrain import Budget, Environment, Outcome, Protocol, Send, poll, to, upon
from splitbrain.properties.linearizability import Read, Write, linearizable_register
from splitbrain.properties.views.operations import OperationView


@frozen
class Store:
    version: int


@frozen
class Stored:
    version: int


@frozen
class Node(OperationView):
    version: int = 0
    stored: int = 1


@frozen
class ReplicatedRegister(Protocol):
    #: A read is written back to a majority before it is answered.
    write_back: bool = True

    environment = Environment(budget=Budget(drops=2))
    properties = (linearizable_register,)

    def initial(self, id):
        return Node(id=id)

    @poll(when=lambda s: s.operation is None)
    def ask(self, s, peers):
        versions = [s.version, *(peer.version for peer in peers.values())]
        if 2 * len(versions) <= self.nodes:
            return ()
        writes = s.id == self.processes()[0]
        version, operation = (1, Write(1)) if writes else (max(versions), Read())
        if not (writes or self.write_back):
            return Outcome(evolve(s, operation=operation, answer=(version,)))
        s = evolve(s, version=version, operation=operation)
        return Outcome(s, to(self.others(s), Store(version)))

    @upon(Store)
    def store(self, s, msg, src):
        s = evolve(s, version=max(s.version, msg.version))
        return Outcome(s, [Send(src, Stored(msg.version))])

    @upon(Stored)
    def stored(self, s, msg):
        s = evolve(s, stored=s.stored + 1)
        answer = (True if s.operation == Write(1) else msg.version,)
        return Outcome(evolve(s, answer=answer) if 2 * s.stored > self.nodes else s)
