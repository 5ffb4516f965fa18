"""Small models that each need one side condition of the reductions, where random ones rarely do."""

from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import Outcome, Send

N1, N2 = sb.ids("n", 2)


@frozen
class Node:
    id: sb.Id
    x: int = 0
    y: int = 0


@frozen
class Bit:
    value: int


@frozen
class Pair(sb.Protocol):
    """n2 collects the bits that it receives."""

    nodes: int = 2

    def initial(self, id):
        return Node(id)

    @sb.upon(Bit)
    def receive(self, s, msg):
        return Outcome(evolve(s, y=s.y | msg.value))


class Case:
    """Like `QuorumModel`."""

    seed = 2
    real = None

    def __init__(
        self, model, *properties, folds=(), most_states=30, fails_when_unreal=True, **scope
    ):
        self.fails_when_unreal = fails_when_unreal
        self.model, self.most_states, self.seen = model(), most_states, set()
        self.scope = {"network": "set", "timing": "asynchronous", **scope}

        def record(view, seen=None):
            self.seen.add((view.x, view.y, seen))
            return self.real is None or (view.x, view.y, seen) in self.real

        recorder = record if folds else lambda view: record(view)
        recorder.__name__ = recorder.__doc__ = "record"
        self.properties = (sb.invariant(over="process", folds=folds)(recorder), *properties)


@sb.at_rest()
def rests(views):
    """Vacuous unless some state is quiescent."""
    return True


@sb.reachable(fields=["y"])
def received(views):
    """A bit arrives."""
    return any(view.y for view in views)


def is_first(s):
    return s.id == N1 and not s.x


class Sends(Pair):
    @sb.timeout(when=is_first)
    def send(self, s):
        return tuple(Outcome(evolve(s, x=bit), [Send(N2, Bit(bit))]) for bit in (1, 2))


class Pings(Pair):
    @sb.timeout(when=is_first, limit=lambda self, s: self.may_ping())
    def ping(self, s):
        return Outcome(s, [Send(N2, Bit(0))])

    def may_ping(self):
        return True


class Suspects(Pair):
    @sb.upon(sb.Suspect)
    def suspect(self, s, peer):
        return Outcome(evolve(s, x=1))


def renamed_transition():
    """Without its message, a state is the mirror image of one that is stored already."""

    class Model(Pair):
        def symmetric(self):
            return (self.processes(),)

        def clusters(self):
            pairs = (0, 2), (2, 3), (2, 0), (3, 2)
            return [sb.Cluster([Node(N1, first), Node(N2, second)]) for first, second in pairs]

        @sb.timeout(when=lambda s: s.x == 0)
        def prepare(self, s):
            return Outcome(evolve(s, x=1))

        # n2 arrives first, and n1 with the message. Messages are tested on the channel of n1.
        @sb.timeout(when=lambda s: s.x in (1, 3))
        def arrive(self, s):
            return Outcome(evolve(s, x=4), [Send(s.id, Bit(2))] if s.x == 1 else ())

        @sb.timeout(when=lambda s: s.x == 4 and not s.y)
        def listen(self, s):
            return Outcome(evolve(s, y=1))

        @sb.upon(Bit)
        def receive(self, s, msg):
            return Outcome(evolve(s, y=msg.value) if s.y else s)

    return Case(Model, network="bag")


def held_step():
    class Model(Pings):
        def may_ping(self):
            return False

        # Without any step, every verdict would be vacuous.
        @sb.timeout(when=lambda s: s.id == N2 and not s.x)
        def wake(self, s):
            return Outcome(evolve(s, x=1))

    return Case(Model, rests)


def endless_timer():
    return Case(Pings, rests, network="bag", timing="synchronous")


def endless_loop():
    """It has no end, and so no verdict."""

    class Model(Pair):
        def clusters(self):
            return [sb.Cluster([Node(N1), Node(N2)], [sb.Envelope(N1, N1, Bit(1))])]

        @sb.upon(Bit)
        def receive(self, s, msg, src):
            return Outcome(s, [Send(N1, msg), Send(N2, Bit(0))] if msg.value else ())

    return Case(Model, rests, network="bag", most_states=5)


def refused_message():
    class Model(Pair):
        @sb.timeout(when=is_first)
        def send(self, s):
            return Outcome(evolve(s, x=1), [Send(N2, Bit(0)), Send(N2, Bit(1))])

        @sb.upon(Bit)
        def receive(self, s, msg):
            return Outcome(evolve(s, y=1)) if msg.value else ()

    return Case(Model, received, network="fifo")


def partition():
    return Case(Suspects, detector="perfect", partitions=1)


def pause():
    return Case(Suspects, detector="perfect", pauses=1)


def joint_poll():
    class Model(Pair):
        @sb.poll(when=is_first)
        def tell(self, s, peers):
            return Outcome(s, peers={N2: evolve(peers[N2], y=1)})

    return Case(Model)


def bound():
    class Model(Sends):
        @sb.bound()
        def unsent(self, views):
            return not views[0].x

    return Case(Model)


def changed_reply():
    class Model(Pair):
        @sb.timeout(when=is_first)
        def change(self, s):
            return Outcome(evolve(s, x=1))

        def reply(self, s):
            return s.x

        @sb.poll(reply=reply, when=lambda s: s.id == N2)
        def read(self, s, replies):
            return Outcome(evolve(s, y=replies[N1]))

    return Case(Model)


def visible_step():
    return Case(Sends, received)


def exclusive_offers():
    return Case(Sends)


def history_of_an_order():
    class Model(Pair):
        @sb.timeout(when=lambda s: not (s.x or s.y))
        def move(self, s):
            return Outcome(evolve(s, x=1) if s.id == N1 else evolve(s, y=1))

    @sb.history(0)
    def order(seen, before, after):
        return 1 if after.y else 2 if after.x and seen else seen

    return Case(Model, folds=[order])


def message_to_itself():
    """Only a node that has not sent the bit would take it."""

    class Model(Pair):
        @sb.timeout(when=is_first)
        def choose(self, s):
            return Outcome(evolve(s, x=1), [Send(N1, Bit(1))]), Outcome(evolve(s, x=2))

        @sb.upon(Bit)
        def receive(self, s, msg):
            return Outcome(evolve(s, y=s.x))

    return Case(Model)
