"""Small models that each need one condition of echoes, of a set network, or of a found symmetry."""

from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import Outcome, Send
from tests.oracle.witnesses import N1, N2, Bit, Case, Node, Pair, is_first


class Beats(Pair):
    """n1 sends until it stops, and n2 may time out before anything has arrived."""

    @sb.timeout(when=is_first)
    def beat(self, s):
        return Outcome(s, [Send(N2, Bit(1))])

    @sb.timeout(when=is_first)
    def stop(self, s):
        return Outcome(evolve(s, x=1))

    @sb.timeout(when=lambda s: s.id == N2 and not s.y)
    def give_up(self, s):
        return Outcome(evolve(s, x=2))


def synchronous_echo():
    return Case(Beats, timing="synchronous")


def echo_before_rest():
    @sb.at_rest()
    def has_arrived(views):
        """n2 has the bit."""
        return views[1].y == 1

    return Case(Beats, has_arrived)


def echo_on_a_bag():
    class Waits(Pair):
        """If the bit arrives too early, it is used up."""

        @sb.timeout(when=lambda s: s.id == N1 and s.x < 2)
        def advance(self, s):
            return Outcome(evolve(s, x=s.x + 1), [] if s.x else [Send(N1, Bit(4))])

        @sb.upon(Bit)
        def receive(self, s, msg):
            return Outcome(evolve(s, y=msg.value) if s.x == 2 else s)

    return Case(Waits, network="bag")


def echo_before_healing():
    class Restless(Pair):
        """A note to itself keeps n1 from resting, so the partition heals only if it sends none."""

        @sb.timeout(when=is_first)
        def note(self, s):
            return Outcome(s, [Send(N1, Bit(1))])

        @sb.timeout(when=is_first)
        def stop(self, s):
            return Outcome(evolve(s, x=1))

        @sb.upon(Bit)
        def receive(self, s, msg):
            return Outcome(evolve(s, y=3 - s.y if s.y else 1))

        @sb.upon(sb.Suspect)
        def suspect(self, s, peer):
            return Outcome(evolve(s, x=5)) if s.id == N2 and not s.x else ()

        @sb.upon(sb.Trust)
        def trust(self, s, peer):
            return Outcome(evolve(s, x=6)) if s.x == 5 else ()

    return Case(Restless, most_states=200, partitions=1, heal="at-rest", detector="perfect")


def request_that_only_sends():
    class Chooses(Pair):
        @sb.request(when=is_first)
        def send(self, s):
            return Outcome(s, [Send(N2, Bit(1))])

        @sb.request(when=is_first)
        def write(self, s):
            return Outcome(evolve(s, x=1))

    return Case(Chooses, requests=1)


class Counts(Pair):
    """n2 counts the copies of one message."""

    @sb.timeout(when=is_first)
    def send(self, s):
        return Outcome(evolve(s, x=1), [Send(N2, Bit(1))])

    @sb.upon(Bit)
    def receive(self, s, msg):
        return Outcome(evolve(s, y=min(s.y + 1, 2)))


@sb.reachable()
def has_two_copies(views):
    """n2 has had the message twice."""
    return views[1].y == 2


def violation_by_a_duplicate():
    return Case(Counts, network="bag")


def goal_by_a_duplicate():
    return Case(Counts, has_two_copies, network="bag", fails_when_unreal=False)


def precondition_by_a_duplicate():
    @sb.invariant(about=has_two_copies)
    def sender_is_done(views):
        """Always true."""
        return views[1].y == 0 or views[0].x == 1

    return Case(Counts, sender_is_done, network="bag", fails_when_unreal=False)


def lost_reply():
    class Polls(Counts):
        def value(self, s):
            return s.x

        @sb.poll(value, when=lambda s: s.id == N2 and not s.x)
        def survey(self, s, replies):
            return Outcome(evolve(s, x=5 + len(replies)))

    return Case(Polls, network="bag", drops=1, fails_when_unreal=False)


def synchronous_duplicates():
    class Toggles(Counts):
        """On a set network the message would hold the timer back forever."""

        @sb.upon(Bit)
        def receive(self, s, msg):
            return Outcome(evolve(s, y=3 - s.y if s.y else 1))

        @sb.timeout(when=lambda s: s.y and not s.x)
        def note(self, s):
            return Outcome(evolve(s, x=7))

    return Case(Toggles, network="bag", timing="synchronous", fails_when_unreal=False)


@frozen
class Climbs(sb.Protocol):
    """It is symmetric until one node has taken ten steps."""

    nodes: int = 2

    def initial(self, id):
        return Node(id)

    @sb.request()
    def climb(self, s):
        return Outcome(evolve(s, x=s.x + 1))

    @sb.timeout(when=lambda s: s.x == 10)
    def jump(self, s):
        return Outcome(evolve(s, y=1)) if s.id == N2 else ()


def symmetric_for_ten_steps():
    return Case(Climbs, most_states=200, requests=10)
