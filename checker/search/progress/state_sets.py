"""Sets of the numbers of states, for searches with too many states for a Python set."""

from collections.abc import Iterable, Iterator

import attrs


@attrs.frozen
class StateSet:
    """An integer with a byte for each state, which is 1 for a member. Kernels use the same layout."""

    _bits: int = 0

    @classmethod
    def marked(cls, marks: bytes, mark: int = 1) -> StateSet:
        """The states whose byte has this value."""
        members = marks.translate(bytes(each == mark for each in range(256)))
        return cls(int.from_bytes(members, "little"))

    @classmethod
    def of(cls, numbers: Iterable[int]) -> StateSet:
        members = list(numbers)
        marks = bytearray(max(members, default=0) + 1)
        for at in members:
            marks[at] = 1
        return cls(int.from_bytes(marks, "little"))

    def marks(self, size: int = 0) -> bytes:
        """The bytes of at least this many states."""
        return self._bits.to_bytes(max(size, (self._bits.bit_length() + 7) // 8), "little")

    def __and__(self, other: StateSet) -> StateSet:
        return StateSet(self._bits & other._bits)

    def __or__(self, other: StateSet) -> StateSet:
        return StateSet(self._bits | other._bits)

    def __sub__(self, other: StateSet) -> StateSet:
        return StateSet(self._bits & ~other._bits)

    def __bool__(self) -> bool:
        return bool(self._bits)

    def __len__(self) -> int:
        return self._bits.bit_count()

    def first(self) -> int:
        """The lowest number."""
        return self.marks().index(1)

    def __iter__(self) -> Iterator[int]:
        """The numbers, from the highest down."""
        return self.spaced(1)

    def spaced(self, gap: int) -> Iterator[int]:
        """Some numbers, from the highest down, of which any two are at least this far apart."""
        marks = self.marks()
        end = len(marks)
        while end > 0 and (at := marks.rfind(1, 0, end)) >= 0:
            yield at
            end = at + 1 - gap
