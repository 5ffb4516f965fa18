"""The sleeping and idle units of each state: see splitbrain.table.kernels.sleep_sets."""

from splitbrain.host.memory import obtainable
from splitbrain.host.pages import LARGE_PAGE
from splitbrain.table.encoding.capacities import Capacities
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.state_store import enlarged

#: Blocks of up to this many masks serve several levels, because the system must clear fresh pages.
REUSED = 1 << 22
#: Untouched pages count against `ulimit -v`, so such a block is reserved only if this much is left.
AMPLE_BYTES = 1 << 30


def _rounded(room: int) -> int:
    """The length of a block for `room` masks. From a large page on, it suffices for later levels."""
    if LARGE_PAGE // 16 <= room < REUSED and obtainable() >= AMPLE_BYTES:
        return REUSED
    return room


class SleepSets:
    """The unit masks of the current and the next level. A mask of 0 is always safe."""

    def __init__(self, capacities: Capacities, *, enabled: bool) -> None:
        self.enabled = enabled
        self._capacities = capacities
        self._first = self._end = 0
        self._here = self._next = Block("int64", 0, 2)

    def begin_level(self, first: int, end: int) -> None:
        """Start the level [first, end). Without stored masks, as after resuming, nothing sleeps."""
        if self.enabled:
            count = end - first
            known = first == self._end and count <= len(self._next)
            spare = self._here
            self._here = self._next if known else Block("int64", count, 2)
            # Over-allocate: untouched pages are free, but growing needs a copy.
            room = 0 if self._capacities.gradual else 3 * count
            is_reusable = room <= len(spare) <= REUSED
            self._first = first
            self._end = end
            self._next = spare if is_reusable else Block("int64", _rounded(room), 2)

    def of(self, first: int, count: int) -> Block:
        """The masks of `count` states from `first`. Releases those of earlier states."""
        if not self.enabled:
            return self._here
        begin = first - self._first
        if len(self._here) > REUSED:
            self._here.release(0, begin)
        return self._here.part(begin, begin + count)

    def make_room(self, size: int) -> None:
        """Grow the next level's masks to cover the states below `size`."""
        count = size - self._end
        if self.enabled and count > len(self._next):
            self._next = enlarged(self._next, self._capacities.grown(len(self._next), count, 4))

    def of_new(self, begin: int, end: int) -> Block:
        """The output buffer for the masks of the new states [begin, end)."""
        return self._next.part(begin - self._end, end - self._end) if self.enabled else self._next
