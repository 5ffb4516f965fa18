"""n1 broadcasts one message, and can crash halfway."""

from attrs import evolve, frozen

from splitbrain import (
    Budget, Environment, Id, Outcome, Protocol,
    at_rest, durable, infinitely_often, invariant, timeout, to, tolerates, upon,
)

SENDER = Id("n", 1)


@frozen
class Data:
    pass


@frozen
class Node:
    id: Id
    delivered: bool = durable(False)
    blinks: bool = False
    up: bool = True


def agree(nodes):
    return len({node.delivered for node in nodes if node.up}) <= 1


@at_rest(holds="always")
def agreement(nodes):
    """In the end, all running nodes have delivered the message, or none has."""
    return agree(nodes)


@infinitely_often(holds="always")
def keeps_agreeing(nodes):
    """The running nodes do not disagree forever."""
    return agree(nodes)


@invariant()
def no_creation(nodes):
    """Only a message that was broadcast is delivered. No loss can break this."""
    return nodes[0].delivered or not any(node.delivered for node in nodes)


@tolerates("crash-stop", max_crashes="all-but-one", bounds={"nodes": ()})
@frozen
class BestEffort(Protocol):
    """Nobody relays the message."""

    properties = (agreement,)

    def initial(self, id):
        return Node(id)

    def message(self):
        return Data()

    @timeout(when=lambda s: s.id == SENDER and not s.delivered)
    def broadcast(self, s):
        return Outcome(evolve(s, delivered=True), to(self.others(s), self.message()))

    @upon(Data)
    def receive(self, s, msg, src):
        return Outcome(evolve(s, delivered=True))


@frozen
class Eager(BestEffort):
    """Each node relays the message once."""

    @upon(Data)
    def receive(self, s, msg, src):
        if s.delivered:
            return Outcome(s)
        return Outcome(evolve(s, delivered=True), to(self.others(s), msg))


@frozen
class Abrupt(BestEffort):
    environment = Environment(crash_mode="abrupt", budget=Budget(crashes=1))


@frozen
class Clean(BestEffort):
    environment = Environment(crash_mode="clean")


@frozen
class InheritsAbrupt(Abrupt):
    """Its own environment does not set `crash_mode`."""

    environment = Environment(network="fifo", budget=Budget(crashes=1))


@frozen
class Blinking(Abrupt):
    """It never comes to rest, so a counterexample ends in a cycle."""

    properties = (keeps_agreeing,)

    @timeout(when=lambda s: s.id != SENDER and s.delivered)
    def blink(self, s):
        return Outcome(evolve(s, blinks=not s.blinks))


@frozen
class PlainValues(Abrupt):
    """Its message is a string."""

    def message(self):
        return "data"

    @upon(str)
    def receive_text(self, s, msg, src):
        return Outcome(evolve(s, delivered=True))


@frozen
class Safe(Eager):
    environment = Environment(
        network="fifo", crash_mode="abrupt", budget=Budget(crashes=1, restarts=1)
    )
    properties = (no_creation,)
