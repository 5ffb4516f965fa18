"""The interface to one node of the code under test: its inputs, and the observations of it."""

import json
import typing
from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property
from operator import attrgetter
from typing import Any, Literal, NamedTuple

import attrs

from splitbrain.errors import CallError
from splitbrain.implementation.log_capture import LogBuffer
from splitbrain.spec.protocol import Send
from splitbrain.spec.values import Id

#: The most lines of a panic that a finding shows.
MAX_PANIC_LINES = 8
#: A longer line of a panic is cut.
MAX_PANIC_LINE_CHARACTERS = 300


@attrs.frozen(cache_hash=True)
class Message:
    """A message as the engine sees it. The real one, its *payload*, is not part of any state."""

    #: Its label, with any JSON as a cut string. Stored runs depend on the order that it gives.
    label: str
    #: Identifies its content.
    digest: str = attrs.field(repr=False)
    #: The default label with the fields of any JSON text; "" if the adapter has its own label.
    expanded_label: str = attrs.field(default="", repr=False)

    @property
    def text(self) -> str:
        """Its text in traces."""
        return self.expanded_label or self.label

    def __trace__(self) -> str:
        return self.text


@attrs.frozen(cache_hash=True, slots=False)
class Input:
    """An event at a node. `start` replaces the node by a new one that has only the disk."""

    kind: Literal["start", "timeout", "request", "message"]
    #: The name of the timeout or request, or of the message's sender.
    name: str = ""
    message: Message | None = None
    #: The message in the form that the runtime delivers.
    payload: Any = attrs.field(default=None, eq=False)
    #: A JSON object with the `target` or `operation`, if the event has one.
    argument: str = ""

    def data(self, message: Any = None) -> dict[str, Any]:
        """The input in the driver protocol.

        Args:
            message: The JSON data of its message, if it has one.
        """
        if self.message:
            return {"type": "message", "from": self.name, "message": message}
        data: dict[str, Any] = {"type": self.kind}
        if self.name:
            data["name"] = self.name
        if self.argument:
            data.update(json.loads(self.argument))
        return data

    @cached_property
    def json_text(self) -> str:
        """The input as it is sent to a driver, whose payloads are JSON text already."""
        if self.message:
            return f'{{"type": "message", "from": "{self.name}", "message": {self.payload}}}'
        return json.dumps(self.data())

    def __str__(self) -> str:
        if self.message:
            return f"{self.message.text} from {self.name}"
        return f"{self.name or self.kind} {self.argument}".rstrip()


START = Input("start")
#: The inputs of one node, from an empty disk.
InputHistory = tuple[Input, ...]


@attrs.frozen
class Sent(Send):
    """An outgoing `Message` with its payload."""

    payload: Any = attrs.field(eq=False)


class Answer(NamedTuple):
    """The outcome of a client's operation. One that is refused has had no effect, and never will."""

    operation_id: str
    is_refused: bool
    result: Any = None


@attrs.frozen
class EventStatus:
    """The results of a node's guards and limits, by names such as `transfer(n2)`."""

    #: The timeouts and requests that can occur.
    enabled: frozenset[str] = frozenset()
    #: The timeouts that their `limit` puts outside the scope.
    limited: frozenset[str] = frozenset()
    #: For each other timeout with a limit, its `Subject.headroom`.
    headroom: Mapping[str, int] = attrs.field(factory=dict, eq=False)


# Nothing modifies an observation. It is not frozen because that makes its construction slow.
@attrs.define
class Observation:
    """A node after an input."""

    view: Any
    events: EventStatus
    #: The messages of the last input, ordered by destination.
    sends: tuple[Sent, ...] = ()
    #: The answers of the last input.
    answers: tuple[Answer, ...] = ()
    #: Identifies the whole state of the node; "" if the code supplies no key.
    key: str = ""
    #: Identifies the part of the state that survives a crash.
    disk: str = ""
    #: A driver's description of its state, which explains why two keys differ.
    state_text: str = attrs.field(default="", eq=False)
    #: The view as a driver reported it, serialised with `marshal`.
    reported_view: bytes = attrs.field(default=b"", eq=False)

    def with_events(self, events: EventStatus) -> Observation:
        """A copy with other results of the guards. `attrs.evolve` is too slow for every step."""
        return Observation(
            self.view,
            events,
            self.sends,
            self.answers,
            self.key,
            self.disk,
            self.state_text,
            self.reported_view,
        )

    def with_key(self, key: str) -> Observation:
        """A copy in which one key replaces all that the code has reported about its state."""
        return Observation(
            self.view, self.events, self.sends, self.answers, key, key, "", self.reported_view
        )


class PanicError(CallError):
    """The code under test has panicked or raised an exception."""

    def __init__(self, location: str, problem: str, panic: str, details: str = "") -> None:
        """
        Args:
            panic: The text for a finding.
            details: Further lines for an error message.
        """
        super().__init__(location, problem)
        self.args = (f"{self}{details}",)
        lines = panic.strip().splitlines()[:MAX_PANIC_LINES]
        lines = [" ".join(line.split())[:MAX_PANIC_LINE_CHARACTERS] for line in lines]
        #: Findings are grouped by the first line.
        self.first_line = lines[0] if lines else "no message"
        self.other_lines = "".join(f"\n{line}" for line in lines[1:])


class CodeNode(typing.Protocol):
    """A node of the real code. It begins with an empty disk, and its first input is `START`."""

    def run(self, inputs: Sequence[Input]) -> Observation:
        """Apply at least one more input. Raises CallError if the code fails."""

    def run_logged(self, input: Input, log: LogBuffer) -> Observation:
        """Like `run`, and write the library's log of this input, also if the code fails."""


_destination = attrgetter("dst")


def by_destination(sends: Iterable[Sent]) -> tuple[Sent, ...]:
    """Sort messages, because only the order of those to one destination is behaviour."""
    return tuple(sorted(sends, key=_destination))


def history_text(history: InputHistory) -> str:
    """The numbered inputs, each on a new line."""
    return "".join(f"\n    {number}. {input}" for number, input in enumerate(history, 1))


def with_inputs(error: CallError, id: Id, history: InputHistory) -> CallError:
    """A copy of the error that lists the inputs which led to it."""
    return error.copy(f"{error}\n  inputs of {id}:{history_text(history)}")
