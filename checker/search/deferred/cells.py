"""States as numbers. A cell is a local state with its inbox, and a set of messages is a bit mask."""

from collections.abc import Callable, Hashable, Iterable, Iterator
from functools import partial
from typing import Any, Generic, NamedTuple, TypeVar

from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.semantics.world import World
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.values import Exact

K = TypeVar("K")
V = TypeVar("V")


class DeferredState(NamedTuple):
    """The numbers of each process's cell, of the world and of the histories."""

    cells: tuple[int, ...]
    world: int
    history: int


#: Makes a `DeferredState` from a tuple, in a third of the time of its constructor.
as_state: Callable[[tuple[tuple[int, ...], int, int]], DeferredState] = partial(
    tuple.__new__, DeferredState
)


class Leg(NamedTuple):
    """Some steps of one process: until it is in this cell's local state and has sent these messages."""

    process: int
    cell: int
    sent: int


class Memo(dict[K, V]):
    """A dict that computes a missing value."""

    def __init__(self, compute: Callable[[K], V]) -> None:
        self._compute = compute

    def __missing__(self, key: K) -> V:
        value = self[key] = self._compute(key)
        return value


class Numbering(list[V], Generic[V]):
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


def bits(mask: int) -> Iterator[int]:
    """The members of a bit mask."""
    while mask:
        lowest = mask & -mask
        yield lowest.bit_length() - 1
        mask ^= lowest


class Cells:
    """The numbers of one pass."""

    def __init__(self, system: System) -> None:
        self.system = system
        self.locals = Numbering[Any](id)
        self.messages = Numbering[Envelope](id)
        self.worlds = Numbering[World]()
        self.histories = Numbering[tuple[Any, ...]](Exact)
        #: Pairs of a local state and an inbox.
        self.cells = Numbering[tuple[int, int]]()
        #: For each process, the messages that are addressed to it.
        self.addressed = [0] * len(system.ids)
        #: The cell of a local state and an inbox, without the messages that are dead there.
        self.cell = Memo[tuple[int, int], int](self._cell)
        #: For messages to one process: its cell after their arrival, by its cell before.
        self._receiving = Memo[int, Memo[int, int]](lambda new: Memo(partial(self._received, new)))
        self._arrivals = Memo[int, list[tuple[int, Memo[int, int]]]](self._by_receiver)
        self._place = {id: at for at, id in enumerate(system.ids)}
        #: For each local state, the messages that were tested, and those of them that are dead.
        self._tested: dict[int, tuple[int, int]] = {}
        self._gone = Memo[int, list[int]](
            lambda world: [self._place[id] for id in sorted(self.worlds[world].dead())]
        )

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

    def _by_receiver(self, sent: int) -> list[tuple[int, Memo[int, int]]]:
        parts = [sent & addressed for addressed in self.addressed]
        return [(at, self._receiving[part]) for at, part in enumerate(parts) if part]

    def state(self, cells: list[int], sent: int, world: int, history: int) -> DeferredState:
        """The state with these cells, after these messages were sent."""
        for at, receiving in self._arrivals[sent]:
            cells[at] = receiving[cells[at]]
        for at in self._gone[world]:
            cells[at] = self.cell[self.cells[cells[at]][0], 0]
        return as_state((tuple(cells), world, history))

    def encode(self, state: ClusterState) -> DeferredState:
        """The numbers of a state."""
        cells = [self.cell[self.locals.number(local), 0] for local in state.locals]
        world = self.worlds.number(state.world)
        history = self.histories.number(state.history)
        return self.state(cells, self.mask(state.flight), world, history)

    def decode(self, state: DeferredState) -> ClusterState:
        """The inverse of `encode`."""
        contents = [self.cells[cell] for cell in state.cells]
        locals_ = tuple(self.locals[local] for local, _ in contents)
        envelopes = [self.messages[m] for _, inbox in contents for m in bits(inbox)]
        flight = self.system.network.put((), envelopes)
        return ClusterState(
            locals_, flight, self.worlds[state.world], self.histories[state.history]
        )
