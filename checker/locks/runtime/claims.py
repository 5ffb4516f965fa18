"""The `holding` blocks of one process, and which of them are rivals."""

from collections.abc import Callable
from contextvars import ContextVar
from itertools import combinations
from typing import Any

from attrs import frozen


@frozen(eq=False)
class Claim:
    """One `holding` block, and those inside which it, its thread or its task has started."""

    end_ms: int
    enclosing: tuple[Claim, ...]


# Each thread has its own value, and a task inherits that of its creator.
_entered: ContextVar[tuple[Claim, ...]] = ContextVar("entered", default=())


class Claims:
    """The open blocks of a process."""

    def __init__(self) -> None:
        self._open: list[Claim] = []

    def enter(self, end_ms: int) -> Claim:
        """Enter a block in the running thread or task."""
        enclosing = tuple(each for each in _entered.get() if each in self._open)
        claim = Claim(end_ms, enclosing)
        _entered.set((*enclosing, claim))
        self._open.append(claim)
        return claim

    def leave(self, claim: Claim) -> None:
        """Leave a block. An elector's callbacks may do so in another thread."""
        self._open.remove(claim)

    def is_inside(self) -> bool:
        """Whether an open block encloses the running thread or task."""
        return any(each in self._open for each in _entered.get())

    def holds_until_ms(self) -> int:
        """The end of the last block."""
        return max([claim.end_ms for claim in self._open], default=0)

    def doubly_holds_until_ms(self) -> int:
        """The end of the last overlap of two blocks of which neither encloses the other."""
        ends_ms = [
            min(earlier.end_ms, later.end_ms)
            for earlier, later in combinations(self._open, 2)
            if earlier not in later.enclosing
        ]
        return max(ends_ms, default=0)


def inside_current_blocks(function: Callable[..., Any]) -> Callable[..., Any]:
    """Wrap a function for another thread, so that the caller's blocks enclose it."""
    entered = _entered.get()

    def run(*args: Any, **keywords: Any) -> Any:
        _entered.set(entered)
        return function(*args, **keywords)

    return run
