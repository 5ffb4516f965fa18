"""States as numbers. A cell is a local state with its inbox, and a set of messages is a bit mask."""

from collections.abc import Callable, Hashable, Iterable
from functools import lru_cache, partial
from struct import Struct
from typing import Any, NamedTuple

from splitbrain.search.memo import Memo
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.semantics.world import World
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.values import Exact


class DeferredState(NamedTuple):
    """The numbers of each process's cell, of the world and of the histories."""

    cells: tuple[int, ...]
    world: int
    history: int


#: A `DeferredState` as it is stored. Such keys have the same order, and are much faster in a dict.
Key = bytes


class Leg(NamedTuple):
    """Some steps of one process: until it is in this cell's local state and has sent these messages."""

    process: int
    cell: int
    sent: int


#: Pairs of a process and its next cell, by its present one.
Arrivals = list[tuple[int, Memo[int, int]]]


class Numbering[V](list[V]):
    """Values in the order of their first appearance."""

    def __init__(self, key: Callable[[V], Hashable] = lambda value: value) -> None:
        self._key = key
        self._numbers: dict[Hashable, int] = {}

    def number(self, value: V) -> int:
        """The index of a value, which is appended if it is new."""
        number = self._numbers.setdefault(self._key(value), len(self))
        if number == len(self):
            self.append(value)
        return number


@lru_cache(maxsize=1 << 12)
def bits(mask: int) -> tuple[int, ...]:
    """The members of a bit mask."""
    members = []
    while mask:
        lowest = mask & -mask
        members.append(lowest.bit_length() - 1)
        mask ^= lowest
    return tuple(members)


class Cells:
    """The numbers of one search."""

    def __init__(self, system: System) -> None:
        self.system = system
        self.locals = Numbering[Any](id)
        self.messages = Numbering[Envelope](id)
        self.worlds = Numbering[World]()
        self.histories = Numbering[tuple[Any, ...]](Exact)
        #: Pairs of a local state and an inbox.
        self.cells = Numbering[tuple[int, int]]()
        #: The layout of a `Key`: the cells, the world and the history.
        self.layout = Struct(f">{len(system.ids) + 2}I")
        #: For each process, the messages that are addressed to it.
        self.addressed = [0] * len(system.ids)
        #: The cell of a local state and an inbox, without the messages that are dead there.
        self.cell = Memo[tuple[int, int], int](self._cell)
        #: For messages to one process: its cell after their arrival, by its cell before.
        self._receiving = Memo[int, Memo[int, int]](lambda new: Memo(partial(self._received, new)))
        self._emptied = Memo[int, int](lambda cell: self.cells.number((self.cells[cell][0], 0)))
        #: By the world and then by the messages sent: the processes whose cells change.
        self._arrivals = Memo[int, Memo[int, Arrivals]](
            lambda world: Memo(partial(self._by_receiver, world))
        )
        self._place = {id: at for at, id in enumerate(system.ids)}
        #: For each local state, the messages that were tested, and those of them that are dead.
        self._tested: dict[int, tuple[int, int]] = {}

    def forget_dead_messages(self) -> None:
        """The next pass must test each removal itself."""
        for memo in self.cell, self._receiving, self._arrivals, self._tested:
            memo.clear()

    def mask(self, envelopes: Iterable[Envelope]) -> int:
        """The set of these messages."""
        mask = 0
        for envelope in envelopes:
            bit = 1 << self.messages.number(envelope)
            self.addressed[self._place[envelope.dst]] |= bit
            mask |= bit
        return mask

    def live(self, local: int, messages: int) -> int:
        """The messages that are not dead in a local state."""
        tested, dead = self._tested.get(local, (0, 0))
        if (removal := self.system.dead_messages) and messages & ~tested:
            for m in bits(messages & ~tested):
                dead |= removal.is_dead(self.locals[local], self.messages[m]) << m
            self._tested[local] = tested | messages, dead
        return messages & ~dead

    def _cell(self, key: tuple[int, int]) -> int:
        return self.cells.number((key[0], self.live(*key)))

    def _received(self, messages: int, cell: int) -> int:
        local, inbox = self.cells[cell]
        return self.cell[local, inbox | messages]

    def _by_receiver(self, world: int, sent: int) -> Arrivals:
        dead = self.worlds[world].dead()
        arrivals = []
        for at, id in enumerate(self.system.ids):
            if id in dead:
                arrivals.append((at, self._emptied))
            elif messages := sent & self.addressed[at]:
                arrivals.append((at, self._receiving[messages]))
        return arrivals

    def key(self, cells: list[int], sent: int, world: int, history: int) -> Key:
        """The state with these cells, after these messages were sent."""
        for at, receiving in self._arrivals[world][sent]:
            cells[at] = receiving[cells[at]]
        return self.layout.pack(*cells, world, history)

    def state(self, key: Key) -> DeferredState:
        """The numbers in a key."""
        numbers = self.layout.unpack(key)
        return DeferredState(numbers[:-2], numbers[-2], numbers[-1])

    def encode(self, state: ClusterState) -> Key:
        """The key of a state."""
        cells = [self.cell[self.locals.number(local), 0] for local in state.locals]
        world = self.worlds.number(state.world)
        history = self.histories.number(state.history)
        return self.key(cells, self.mask(state.flight), world, history)

    def decode(self, key: Key) -> ClusterState:
        """The inverse of `encode`."""
        state = self.state(key)
        contents = [self.cells[cell] for cell in state.cells]
        locals_ = tuple(self.locals[local] for local, _ in contents)
        envelopes = [self.messages[m] for _, inbox in contents for m in bits(inbox)]
        flight = self.system.network.put((), envelopes)
        return ClusterState(
            locals_, flight, self.worlds[state.world], self.histories[state.history]
        )
