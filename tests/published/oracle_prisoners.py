"""Prisoners who learn from two switches that all of them have visited a room.

Rules: the specification Prisoners of tlaplus/Examples. The first prisoner counts. Each of the others
raises the first switch twice, because its initial position is unknown.
"""

from collections.abc import Sequence

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes, Protocol, eventually, shared, timeout, weak


@frozen
class Prisoner:
    """moves: how often it has lowered (the counter) or raised (the others) the signal."""

    id: Id
    moves: int = 0


@frozen
class Room:
    id: Id
    signal: bool
    spare: bool


@eventually()
def all_are_counted(views: Sequence[Prisoner]) -> bool:
    """The counter has counted two signals for each other prisoner. [Liveness]"""
    return views[0].moves == 2 * (len(views) - 1)


@frozen
class Prisoners(Protocol[Prisoner]):
    #: One weak fairness condition for each prisoner, or one for all.
    each_is_fair: bool = True

    def initial(self, id: Id) -> Prisoner:
        return Prisoner(id)

    @shared()
    def room(self, id: Id) -> tuple[Room, ...]:
        return tuple(Room(id, signal, spare) for signal in (False, True) for spare in (False, True))

    @timeout()
    def visit(self, s: Prisoner, room: Room) -> Outcomes:
        moves_signal = room.signal if s.id.number == 1 else not room.signal and s.moves < 2
        if moves_signal:
            return Outcome(evolve(s, moves=s.moves + 1), room=evolve(room, signal=not room.signal))
        return Outcome(s, room=evolve(room, spare=not room.spare))

    def fairness(self):
        return () if self.each_is_fair else (weak(),)
