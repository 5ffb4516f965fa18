"""Detects endless retry loops."""

from collections.abc import Callable

from splitbrain.errors import SplitbrainError


class RetryGuard:
    """Fails a search that repeats a request without any progress in between."""

    def __init__(self, search: str, sizes: Callable[[], tuple[int, ...]]) -> None:
        """
        Args:
            search: Its name.
            sizes: Progress counters, starting with states and visited-set slots.
        """
        self._search = search
        self._sizes = sizes
        self._before: tuple[int, ...] = ()
        self._wanted: set[tuple[int, ...]] = set()

    def reset(self) -> None:
        """Forget all retries, because the store now holds other states."""
        self._wanted.clear()

    def check(self, *wanted: int) -> None:
        """Call before each retry. Raises SplitbrainError if the same retry already changed nothing."""
        sizes = self._sizes()
        if sizes != self._before:
            self._before = sizes
            self._wanted.clear()
        if wanted in self._wanted:
            raise SplitbrainError(
                f"internal error: the search makes no progress ({self._search} requests {wanted}"
                f" again, with {sizes[0]} states in {sizes[1]} slots)"
            )
        self._wanted.add(wanted)
