"""A hash map from packed replies and a poller to the effects of the poll. Only kernels read it.

An entry has two words: the replies, and `poll_key` above the position of the effects. The second word
of a free entry is 0.
"""

from array import array

from splitbrain.table.encoding.capacities import Capacities
from splitbrain.table.native.buffer import Block
from splitbrain.table.native.kernel import inlined, kernel
from splitbrain.table.native.record import Int64_2D

#: The width of a position in `Tables.lists`, which other tables hold as an int32.
EFFECT_BITS = 31


@inlined
def poll_key(local: int, h: int, handlers: int, i: int, n: int) -> int:
    """A positive number for a local state, handler and process; at most the size of a table."""
    return (local * handlers + h) * n + i + 1


@inlined
def home_of(polls: Int64_2D, replies: int, key: int) -> int:
    """The first slot to probe."""
    code = (replies + key * 0x7FB5D329728EA185) * -0x61C8864680B583EB
    code = ((code ^ (code >> 32)) * -0x7E25210B43D22BB3) >> 32
    return code & (polls.shape[0] - 1)  # type: ignore[no-any-return]


@inlined
def place_of(polls: Int64_2D, replies: int, key: int, home: int) -> int:
    """The slot of an entry, or the free slot for it.

    Args:
        home: See `home_of`.
    """
    at = home
    last = polls.shape[0] - 1
    while (polls[at, 0] ^ replies) | ((polls[at, 1] >> EFFECT_BITS) ^ key) and polls[at, 1]:
        at = (at + 1) & last
    return at


@inlined
def find_poll(polls: Int64_2D, replies: int, key: int, home: int) -> int:
    """The position of the effects, or -1.

    Args:
        home: See `home_of`.
    """
    entry = polls[place_of(polls, replies, key, home), 1]
    return entry & ((1 << EFFECT_BITS) - 1) if entry else -1


@kernel
def insert_polls(entries: Int64_2D, polls: Int64_2D) -> None:
    """Copy the entries that are not free into a map with enough room."""
    for x in range(entries.shape[0]):
        if entries[x, 1]:
            replies = entries[x, 0]
            key = entries[x, 1] >> EFFECT_BITS
            at = place_of(polls, replies, key, home_of(polls, replies, key))
            polls[at, 0] = entries[x, 0]
            polls[at, 1] = entries[x, 1]


class PollMap:
    """Collects entries while kernels may be running, and writes them when the map is next needed."""

    def __init__(self, capacities: Capacities) -> None:
        self._block = Block("int64", capacities.numbers, 2)
        #: The two words of every entry, in the order of arrival.
        self.entries = array("q")
        self._written = 0

    def put(self, replies: int, key: int, effects: int) -> None:
        self.entries.fromlist([replies, key << EFFECT_BITS | effects])

    @property
    def block(self) -> Block:
        """The map with all entries. No kernel may be running."""
        words = len(self.entries)
        if words > len(self._block):
            self._block = Block("int64", 1 << words.bit_length(), 2)
            self._written = 0
        if new := self.entries[self._written :]:
            insert_polls(Block.from_values("int64", new, len(new) // 2, 2), self._block)
            self._written = words
        return self._block
