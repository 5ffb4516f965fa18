"""Models in which a message seems dead at first, because its receiver listens only later."""

from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import Environment
from tests.oracle.witnesses import N1, N2, Bit, Pair, is_first


@frozen
class Go:
    pass


@sb.invariant(over="process")
def never_gets_1(view):
    return view.y != 1


@sb.invariant(over="process")
def never_gets_2(view):
    return view.y != 2


@sb.history(initial=False)
def second_has_moved(seen, before, after):
    return seen or (after.id == N2 and bool(after.x))


@sb.step(over="process", folds=[second_has_moved])
def first_moves_first(before, after, seen):
    return not (seen and after.id == N1)


@frozen
class Choosing(Pair):
    """n1 sends one of two bits, and does not remember which. n2 takes it only once it listens."""

    environment = Environment(network="set")
    properties = (never_gets_1, never_gets_2, first_moves_first)

    @sb.timeout(when=is_first)
    def choose(self, s):
        return tuple(sb.Outcome(evolve(s, x=1), [sb.Send(N2, Bit(bit))]) for bit in (1, 2))

    @sb.upon(Bit)
    def receive(self, s, msg):
        return sb.Outcome(evolve(s, y=msg.value) if s.x else s)

    @sb.upon(Go)
    def listen(self, s, msg):
        return sb.Outcome(evolve(s, x=2))

    def announce(self, s):
        return sb.Outcome(evolve(s, x=2), sb.to(self.processes(), Go()))


@frozen
class ListensAlone(Choosing):
    @sb.timeout(when=lambda s: s.id == N2 and not s.x)
    def wake(self, s):
        return sb.Outcome(evolve(s, x=1))


@frozen
class AnnouncesAtOnce(Choosing):
    @sb.timeout(when=lambda s: s.id == N1 and s.x == 1)
    def go(self, s):
        return self.announce(s)


@frozen
class AnnouncesDuringAnOutage(Choosing):
    environment = Environment(
        network="set", detector="perfect", budget=sb.Budget(crashes={"n2": 1}, restarts=1)
    )

    @sb.upon(sb.Suspect)
    def suspect(self, s, peer):
        return self.announce(s) if s.x == 1 else sb.Outcome(s)
