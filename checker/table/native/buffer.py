"""Integer arrays shared by Python and kernels. Importing NumPy would outlast many searches."""

import ctypes
import mmap
from array import array
from collections.abc import Iterable, Sequence
from typing import Any, ClassVar, Literal

from splitbrain.host import pages

#: The `array` type code and the byte width of each element type.
CODES: dict[str, Literal["q", "i", "h", "b", "Q"]] = {
    "int64": "q", "int32": "i", "int16": "h", "int8": "b", "uint64": "Q"
}  # fmt: skip
WIDTHS = {"int64": 8, "int32": 4, "int16": 2, "int8": 1, "uint64": 8}
#: The cache line size. Blocks are aligned to it to avoid false sharing.
LINE = 64
#: Blocks of at least this many bytes are mapped, so untouched pages cost nothing.
PAGED = 1 << 16


class Block:
    """A zero-initialised array in C order. Raises MemoryError if allocation fails.

    words: the data address followed by the shape. head: the address of those words, which kernels get.
    """

    __slots__ = ("_address", "_head", "_memory", "flat", "head", "kind", "shape", "words")

    #: Smaller blocks come from the heap, and others are padded to a multiple of it. With LARGE_PAGE,
    #: short-lived blocks cause far fewer page faults, but the process holds more memory.
    granule: ClassVar[int] = PAGED

    def __init__(self, kind: str, *shape: int) -> None:
        size = WIDTHS[kind]
        for length in shape:
            size *= length
        is_small = size < self.granule
        padding = -size % self.granule
        memory = bytearray(size + 2 * LINE) if is_small else pages.allocate(size + padding)
        address = ctypes.addressof(ctypes.c_char.from_buffer(memory))
        begin = -address % LINE
        flat = memoryview(memory)[begin : begin + size].cast(CODES[kind])
        self._take(kind, shape, memory, address + begin, flat)

    def _take(
        self, kind: str, shape: tuple[int, ...], memory: Any, address: int, flat: memoryview
    ) -> None:
        self.kind = kind
        self.shape = shape
        self.flat = flat
        self._memory = memory
        self._address = address
        self.words = (address, *shape)
        self._head = array("q", self.words)
        self.head = self._head.buffer_info()[0]

    @classmethod
    def from_values(cls, kind: str, numbers: Iterable[int], *shape: int) -> Block:
        """A block of these numbers, one-dimensional by default."""
        told = array(CODES[kind], numbers)
        made = cls(kind, *(shape or (len(told),)))
        made.flat[:] = told
        return made

    @classmethod
    def over(cls, kind: str, shape: tuple[int, ...], memory: memoryview, address: int) -> Block:
        """A block over existing bytes, which start at this address."""
        made = cls.__new__(cls)
        made._take(kind, shape, memory, address, memory.cast(CODES[kind]))
        return made

    def __len__(self) -> int:
        return self.shape[0]

    def part(self, begin: int, end: int) -> Block:
        """A view of [begin, end) on the first axis."""
        step = 1
        for length in self.shape[1:]:
            step *= length
        made = Block.__new__(Block)
        address = self._address + WIDTHS[self.kind] * begin * step
        flat = self.flat[begin * step : end * step]
        made._take(self.kind, (end - begin, *self.shape[1:]), self._memory, address, flat)
        return made

    def shaped(self, *shape: int) -> Block:
        """A view with another shape."""
        made = Block.__new__(Block)
        made._take(self.kind, shape, self._memory, self._address, self.flat)
        return made

    def row(self, at: int) -> list[int]:
        width = self.shape[1]
        return self.flat[at * width : (at + 1) * width].tolist()

    def set_row(self, at: int, row: Sequence[int]) -> None:
        width = self.shape[1]
        self.flat[at * width : (at + 1) * width] = array(CODES[self.kind], row)

    def copy_to(self, other: Block) -> Block:
        """Copy all numbers to the beginning of another block, which is returned."""
        other.flat[: len(self.flat)] = self.flat
        return other

    def release(self, begin: int, end: int) -> None:
        """Return the whole pages in [begin, end) of the first axis to the OS. Never read them again."""
        if isinstance(self._memory, mmap.mmap):
            width = WIDTHS[self.kind] * len(self.flat) // max(len(self), 1)
            start = self._address
            pages.release(self._memory, start, start + begin * width, start + end * width)
