"""Initial sizes and growth of a search's arrays. They never affect results."""

import attrs


@attrs.frozen
class Capacities:
    """Initial array sizes.

    Attributes:
        places: Slots of the visited set.
        needs: Misses per worker.
        successors: Per state.
        chunk, most_in_chunk: Initial and maximum successors per chunk.
        entries: Length of each table axis.
        recent: Cached canonical forms per worker.
        numbers: Size of the lists and maps. The last two must be powers of two.
        dense: The entries up to which a table of `schema.SPARSE` grows.
        gradual: Grow by an eighth instead of by a factor.
    """

    places: int = 1 << 14
    states: int = 1 << 16
    needs: int = 1 << 12
    successors: int = 64
    chunk: int = 1 << 12
    most_in_chunk: int = 1 << 20
    recent: int = 1 << 15
    entries: int = 8
    numbers: int = 1 << 10
    dense: int = 1 << 26
    gradual: bool = False

    def grown(self, size: int, least: int = 0, factor: float = 2) -> int:
        return max(least, size + size // 8 + 1 if self.gradual else int(size * factor))


NORMAL = Capacities()
#: Minimal sizes and slow growth, so that tests exercise every resize.
TINY = Capacities(
    places=8, states=1, needs=1, successors=1, chunk=1, most_in_chunk=512, recent=1, entries=1,
    numbers=2, dense=256, gradual=True,
)  # fmt: skip
