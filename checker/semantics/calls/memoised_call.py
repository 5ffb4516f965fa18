"""The gate through which the transition system calls a model.

It memoises: a handler sees one node, so few calls serve many transitions. It is also the record from
which confirmation and the reductions verify the model, so a call that bypassed it would go unverified.
"""

from collections.abc import Callable
from typing import Any

from splitbrain.errors import CallError
from splitbrain.spec.protocol import Handler

#: The arguments of a call, followed by its result.
Record = tuple[Any, ...]


def _unchanged(*args: Any) -> tuple[Any, ...]:
    return args


class MemoisedCall:
    """A function of the model that runs once for each local state (or view) and event.

    Attributes:
        what: Its name in messages.
        handler: Its handler, if it has exactly one.
        results: Each call's arguments, followed by its result.
        sampled: An even sample of the calls that are not memoised, in the same form.
        in_order: Takes renamed arguments, and restores the order of ids within each.
        compute: Calls the function without memoisation.
        is_start: Whether it returns the alternatives with which something starts.
    """

    #: The maximum size of `sampled`.
    SAMPLES = 16_384

    def __init__(
        self,
        what: str,
        compute: Callable[..., Any],
        in_order: Callable[..., tuple[Any, ...]] | None = None,
        handler: Handler | None = None,
        *,
        is_start: bool = False,
    ) -> None:
        self.is_start = is_start
        self.what = what
        self.handler = handler
        self.in_order = in_order or _unchanged
        self.compute = compute
        self.results: dict[tuple[int, ...], Record] = {}
        self.sampled: list[Record] = []
        self._every = 1
        self._passed = 0

    def __call__(self, *args: Any) -> Any:
        """Return the memoised result. Arguments are interned, so their `id()` identifies them."""
        # The usual numbers of arguments are spelled out, which takes half the time.
        match args:
            case (only,):
                key: tuple[int, ...] = (id(only),)
            case (first, second):
                key = id(first), id(second)
            case (first, second, third):
                key = id(first), id(second), id(third)
            case _:
                key = tuple(map(id, args))
        found = self.results.get(key)
        if found is not None:
            return found[-1]
        try:
            result = self.compute(*args)
        except CallError as error:
            # A handler calls its guard: the innermost call is the one that failed.
            error.about(self, args)
            raise
        self.results[key] = (*args, result)
        return result

    @property
    def has_all_calls(self) -> bool:
        """Whether every call so far is in `results` or `sampled`."""
        return self._every == 1

    def once(self, *args: Any) -> Any:
        """Call without memoising the result, for a caller that keeps it itself. A sample is kept."""
        try:
            result = self.compute(*args)
        except CallError as error:
            error.about(self, args)
            raise
        self._passed += 1
        if self._passed >= self._every:
            self._passed = 0
            self.sampled.append((*args, result))
            if len(self.sampled) > self.SAMPLES:
                del self.sampled[::2]
                self._every *= 2
        return result
