"""A cache whose memory is bounded even if the code under test produces very large values."""

from typing import Any, TypeVar

#: The most serialised data that one cache represents.
CAPACITY_BYTES = 16 << 20
#: Added to the size of each entry, which also bounds the number of small entries.
ENTRY_OVERHEAD_BYTES = 256

Value = TypeVar("Value")


class BoundedCache(dict[Any, Value]):
    """Read it like a dictionary, and add to it with `store`. When it is full, it starts empty again.

    Unlike eviction by age, this adds nothing to the cost of a hit.
    """

    _used_bytes = 0

    def store(self, key: Any, value: Value, size_bytes: int = 0) -> Value:
        """Add a value, and return it.

        Args:
            size_bytes: The length of its serialised form.
        """
        size_bytes += ENTRY_OVERHEAD_BYTES
        if self._used_bytes + size_bytes > CAPACITY_BYTES:
            self.clear()
            self._used_bytes = 0
        self._used_bytes += size_bytes
        self[key] = value
        return value
