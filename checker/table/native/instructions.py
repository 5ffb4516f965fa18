"""What compiled code does by one instruction of the processor, and how Python would do it."""

from typing import Any


def unsigned(number: Any) -> Any:
    """A number of 64 bits without a sign, which goes only with numbers of its kind."""
    # Imported late: compiled code does without, and it takes as long to load as many a search to run.
    import numpy as np

    return np.uint64(number)


def signed(number: Any) -> Any:
    """A number with a sign, made of the bits of one without."""
    import numpy as np

    return np.int64(number)


def lowest(mask: Any) -> Any:
    """The number of the lowest bit that is set; there must be one."""
    return (int(mask) & -int(mask)).bit_length() - 1


def take(taken: Any, many: int) -> Any:
    """Add to taken[0], and return what it was: no other worker comes between, and who sees the count
    sees all that was written before."""
    before = taken[0]
    taken[0] = before + many
    return before


def entry(array: Any, at: int) -> Any:
    """The entry `at` of a signed array, counted in C order."""
    return int(array.flat[at])


def load_word(array: Any, offset: int) -> Any:
    """The word at any byte offset of an int64 array."""
    return int.from_bytes(array.data.cast("B")[offset : offset + 8], "little", signed=True)


def store_word(array: Any, offset: int, word: int) -> None:
    """Write a word at any byte offset of an int64 array."""
    array.data.cast("B")[offset : offset + 8] = word.to_bytes(8, "little", signed=True)


def prefetch(array: Any, at: int) -> None:
    """Ask for the entry `at` of an array, counted in C order, before it is needed: waiting times for
    memory overlap."""
