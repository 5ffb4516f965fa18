"""The sequential objects that ship with splitbrain, and their linearizability in a model."""

import re
from collections.abc import Mapping, Sequence
from types import NoneType
from typing import Any, ClassVar

import attrs

from splitbrain.properties.clients import is_client_step, of_clients
from splitbrain.spec.clients import ClientEvent, History, linearizability
from splitbrain.spec.objects import SequentialObject
from splitbrain.spec.properties import Property, history

__all__ = ["Get", "KeyValue", "Log", "Put", "Register", "SequentialObject", "linearizable"]
_Results = Mapping[str, tuple[type, ...]]


class Register(SequentialObject):
    """A single value.

    `read` returns the value, and `write` returns `True`. `compare_and_set` returns whether it
    replaced the value.

    Args:
        initial: The value before the first write.
    """

    reads: ClassVar[tuple[str, ...]] = ("read",)
    results: ClassVar[_Results] = {
        "read": (int, NoneType),
        "write": (bool,),
        "compare_and_set": (bool,),
    }

    def __init__(self, initial: Any = 0) -> None:
        self.initial = initial

    def read(self, state: Any) -> tuple[Any, Any]:
        """Returns the value."""
        return state, state

    def write(self, state: Any, value: Any) -> tuple[Any, bool]:
        """Returns True."""
        return value, True

    def compare_and_set(self, state: Any, expected: Any, value: Any) -> tuple[Any, bool]:
        """Returns whether the value was the expected one, and so was replaced."""
        return (value, True) if state == expected else (state, False)


class KeyValue(Register):
    """A `Register` for each key, with `get`, `put` and `compare_and_set`. A missing key reads
    `None`.

    Args:
        keys: The keys that clients use.
    """

    reads = ("get", "read")
    results: ClassVar[_Results] = {**Register.results, "get": (int, NoneType), "put": (bool,)}
    get, put = Register.read, Register.write

    def __init__(self, keys: Sequence[str] = ("x", "y")) -> None:
        super().__init__(None)
        self.keys = keys


class Log(SequentialObject):
    """A sequence that only grows. `read` returns all entries, and `append` the new index, from 1."""

    initial = ()
    reads = ("read",)
    results: ClassVar[_Results] = {"read": (tuple,), "append": (int,)}
    is_data_independent = True

    def read(self, state: tuple[Any, ...]) -> tuple[Any, Any]:
        """Returns all entries."""
        return state, state

    def append(self, state: tuple[Any, ...], value: Any) -> tuple[Any, int]:
        """Returns the index of the new entry, from 1."""
        return (*state, value), len(state) + 1

    def may_return(self, state: Any, name: str, result: Any) -> bool:
        """A subclass that can remove entries must override this."""
        if name == "append":
            return isinstance(result, int) and len(state) < result
        return name != "read" or (isinstance(result, tuple) and result[: len(state)] == state)


@attrs.frozen(cache_hash=True)
class Get:
    """In a model, the operation `get` of a `KeyValue`.

    Args:
        key: The key to read.
    """

    key: Any


@attrs.frozen(cache_hash=True)
class Put:
    """In a model, the operation `put` of a `KeyValue`.

    Args:
        key: The key to write.
        value: Its new value.
    """

    key: Any
    value: Any


@of_clients
@history(())
def client_history(seen: History, before: Any, after: Any) -> History:
    """Every call and answer so far."""
    if not is_client_step(before, after) or after.operation is None:
        return seen
    calls = [event for event in seen if event.node == after.id and event.outcome == "called"]
    was_answered = bool(before and before.answer)
    is_same = before and (before.operation, before.number) == (after.operation, after.number)
    if not is_same or (was_answered and not after.answer):
        fields = attrs.asdict(after.operation, recurse=False)
        name = re.sub("(?<=[a-z])(?=[A-Z])", "_", type(after.operation).__name__).lower()
        key = fields.pop("key", None)
        calls.append(ClientEvent(after.id, len(calls) + 1, name, key, tuple(fields.values())))
        seen, was_answered = (*seen, calls[-1]), False
    if after.answer and not was_answered:
        return (*seen, attrs.evolve(calls[-1], outcome="done", result=after.answer[0]))
    return seen


def linearizable(service: SequentialObject) -> Property:
    """State that a model is linearizable. The view of each client must be an `OperationView`.

    An operation `CompareAndSet(a, b)` calls the method `compare_and_set(state, a, b)`. Its field
    `key`, if it has one, selects the state. States contain the whole history, so bound the
    operations. Other processes are skipped.

    Args:
        service: The object that the model implements.

    Returns:
        A property for the model's `properties`.
    """
    return linearizability(service, client_history)
