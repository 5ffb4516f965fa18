"""Sequential objects: how a replicated service must appear to its clients."""

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar


class SequentialObject:
    """The base class of specifications that say how a replicated service must appear to its
    clients.

    Each operation is a method `(self, state, *arguments)` that returns the next state and a result.
    States are immutable values. For real code, the checker generates two arguments by name: `value`
    is a new integer, and `expected` is the last value that the client has seen.
    """

    #: The initial state.
    initial: Any = None
    #: If there are keys, each has its own state, and each operation has a key.
    keys: Sequence[str] = ()
    #: The operations that never change the state.
    reads: ClassVar[tuple[str, ...]] = ()
    #: For some operations, the classes that a result can have.
    results: ClassVar[Mapping[str, tuple[type, ...]]] = {}
    #: Whether arguments are only stored and returned. Those that appear in no result are then
    #: interchangeable, which makes the test faster.
    is_data_independent: ClassVar[bool] = False

    def may_return(self, state: Any, name: str, result: Any) -> bool:
        """Rule out a result early, which speeds up the test of an object whose state only grows.

        A subclass does not inherit this shortcut, or `is_data_independent`.

        Args:
            state: The current state.
            name: The name of the operation.
            result: The result that a client received.

        Returns:
            Whether the operation can have this result in this state or a later one.
        """
        return True


def declares(service: SequentialObject, shortcut: str) -> bool:
    """Whether an object declares a shortcut itself. That of a base class may not hold for it."""
    if shortcut in vars(service):
        return True
    for cls in type(service).__mro__:
        if shortcut in vars(cls):
            return cls is not SequentialObject
        # Each key has its own state, so adding keys changes no behaviour.
        if any(name != "keys" and not name.startswith("__") for name in vars(cls)):
            break
    return False
