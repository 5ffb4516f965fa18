"""The interface to one node of the code under test: its inputs and what can be observed of it."""

import inspect
import json
import typing
from collections.abc import Callable, Mapping, Sequence
from functools import cache
from typing import Any, Literal, NamedTuple

import attrs

from splitbrain.errors import CallError, SplitbrainError
from splitbrain.spec.values import Id

#: How many lines of a panic a finding shows.
PANIC_LINES = 8
#: The most replies or views that a runtime caches.
CACHED = 50_000


@attrs.frozen(cache_hash=True)
class Message:
    """A message in flight. label: its text in traces. digest: identifies its content."""

    label: str
    digest: str = attrs.field(repr=False)

    def __trace__(self) -> str:
        return self.label


@attrs.frozen(cache_hash=True)
class Input:
    """An event at a node. `start` replaces the node by a new one that has only the disk.

    name: of the timeout or request, or the sender. payload: the message as the node takes it.
    argument: a JSON object with the `target` or `operation`, if the event has one.
    """

    kind: Literal["start", "timeout", "request", "message"]
    name: str = ""
    message: Message | None = None
    payload: Any = attrs.field(default=None, eq=False)
    argument: str = ""

    def data(self, message: Any = None) -> dict[str, Any]:
        """The input in the driver protocol, given its message as JSON data."""
        if self.message:
            return {"type": "message", "from": self.name, "message": message}
        named = {"name": self.name} if self.name else {}
        return {"type": self.kind, **named, **json.loads(self.argument or "{}")}

    def __str__(self) -> str:
        if self.message:
            return f"{self.message.label} from {self.name}"
        return f"{self.name or self.kind} {self.argument}".rstrip()


START = Input("start")
#: The inputs of one node, from an empty disk.
History = tuple[Input, ...]


@attrs.frozen
class Sent:
    """A message that a node has sent."""

    dst: Id
    message: Message
    payload: Any = attrs.field(eq=False)


@attrs.frozen
class Remarks:
    """Parts of a reply that are not compared: the driver's `state`, and its `view` as JSON data."""

    state: str = attrs.field(default="", eq=False)
    view: Any = attrs.field(default=None, eq=False)
    #: For the events with a limit: see `Subject.headroom`.
    headroom: Mapping[str, int] = attrs.field(factory=dict, eq=False)


class Answer(NamedTuple):
    """The outcome of a client's operation. One that is refused has had no effect, and never will."""

    id: str
    is_refused: bool
    result: Any = None


class Observation(NamedTuple):
    """A node after an input.

    key, disk: digests of its whole state, and of the part that survives a crash; "" if unknown.
    enabled: the timeouts and requests whose guard holds. limited: those beyond their `limit`.
    sends: the messages of the last input, ordered by destination.
    """

    key: str
    disk: str
    view: Any
    enabled: frozenset[str]
    limited: frozenset[str]
    sends: tuple[Sent, ...]
    remarks: Remarks = Remarks()
    answers: tuple[Answer, ...] = ()


class PanicError(CallError):
    """The code under test has panicked or raised an exception. panic, rest: the lines of its text."""

    def __init__(self, place: str, what: str, panic: str, details: str = "") -> None:
        super().__init__(place, what)
        self.args = (f"{self}{details}",)
        lines = [" ".join(line.split())[:300] for line in panic.strip().splitlines()[:PANIC_LINES]]
        self.panic = lines[0] if lines else "no message"
        self.rest = "".join(f"\n{line}" for line in lines[1:])


class Node(typing.Protocol):
    """A live node, which begins with an empty disk and has not started."""

    def run(self, inputs: Sequence[Input]) -> Observation:
        """Apply at least one more input. Raises CallError if the code fails."""


class Runtime(typing.Protocol):
    """Creates the nodes of one implementation with fixed parameters."""

    #: How to repair an incomplete key.
    key_advice: str

    def node(self, id: Id, keyed: bool = True, kept: bool = False) -> Node:
        """A new node. keyed: whether keys are wanted. kept: whether a driver may keep it alive."""

    def with_setup(self, setup: Any) -> "Runtime":
        """A runtime for other parameters, which shares the driver process."""

    def missing_key(self) -> SplitbrainError:
        """The error for the last observation that lacked a wanted key."""

    def exported(self, input: Input) -> dict[str, Any]:
        """An input as JSON data, in the form of the driver protocol."""

    def exported_view(self, result: Observation) -> Any:
        """A view as JSON data."""

    def request(self, id: Id, history: History) -> str:
        """For an error, the line of a request that repeats these inputs; "" if there is no driver."""

    def explain(self, id: Id, history: History) -> str:
        """The likely reason why one history gives different results."""

    def finish(self) -> tuple[str, ...]:
        """Release resources until the next use. Returns what the runs so far have left unexplored."""


def in_order(sends: Sequence[Sent]) -> tuple[Sent, ...]:
    """Only the order of the messages to one destination is behaviour."""
    return tuple(sorted(sends, key=lambda sent: sent.dst))


def history_text(history: History) -> str:
    """The inputs, one on each line."""
    return "".join(f"\n    {number}. {input}" for number, input in enumerate(history, 1))


def with_inputs(error: CallError, id: Id, history: History) -> CallError:
    """The failure with the inputs that led to it."""
    return error.copy(f"{error}\n  inputs of {id}:{history_text(history)}")


@cache
def place_of(definition: Callable[..., Any]) -> str:
    """The file and line of a class or function."""
    try:
        return f"{inspect.getfile(definition)}:{inspect.getsourcelines(definition)[1]}"
    except (OSError, TypeError):
        return definition.__qualname__
