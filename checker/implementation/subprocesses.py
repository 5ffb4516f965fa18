"""`Subprocess`: a node in any language, behind a driver that speaks JSON lines."""

import inspect
import json
import os
import shlex
from collections.abc import Sequence
from pathlib import Path
from typing import Any, ClassVar

import attrs

from splitbrain.errors import CallError, ModelError, did_you_mean
from splitbrain.implementation.adapter import Adapter, Setup
from splitbrain.implementation.driver import Driver, DriverError
from splitbrain.implementation.labels import label_of
from splitbrain.implementation.node import (
    History,
    Input,
    Message,
    Observation,
    Runtime,
    Sent,
    call_error,
    in_order,
    place_of,
)
from splitbrain.implementation.views import make_view
from splitbrain.spec.values import Id
from splitbrain.traces.plain import plain

#: The keys of a reply and of a message in it, with their types and whether they are required.
_REPLY = {
    "key": (str, True),
    "view": (dict, True),
    "sends": (list, False),
    "enabled": (list, False),
    "disk": (str, False),
}
_SEND = {"to": (str, True), "message": (object, True), "label": (str, False)}
_JSON_NAMES = {str: "a string", dict: "an object", list: "an array"}


class Subprocess(Adapter):
    """One node of real code, which a driver program runs. Subclass it; `model()` returns its model.

    Methods with `@timeout` or `@request` name the driver's local events, and are never called. Their
    guards take `self`, which has `view`, `id` and the parameters.
    """

    #: The driver and its arguments. It runs in the folder of the file that sets this.
    command: ClassVar[Sequence[str]] = ()
    #: The class whose fields the driver reports as its view, such as `LeaderView`.
    view_class: ClassVar[Any] = None
    #: The seconds that the driver may take for one reply. The first includes its start.
    reply_timeout: ClassVar[float] = 30.0
    #: In a guard, the view of the node.
    view: Any

    @classmethod
    def _runtime(cls, setup: Setup) -> Runtime:
        command: Any = cls.command
        is_list = isinstance(command, list | tuple)
        if not (command and is_list and all(isinstance(w, str | os.PathLike) for w in command)):
            raise ModelError(
                f'{place_of(cls)}: command is {command!r}: write command = ["./driver"]'
            )
        if not (isinstance(cls.view_class, type) and attrs.has(cls.view_class)):
            raise ModelError(
                f"{place_of(cls)}: view_class is {cls.view_class!r}: name the class of the views, as"
                " in view_class = LeaderView"
            )
        return _Drivers(setup)


class _Drivers:
    key_advice = (
        "The driver's `key` must cover all state of the node and its disk, and `disk` all that"
        " survives a crash. It must keep nothing between requests."
    )

    def __init__(self, setup: Setup) -> None:
        self._setup, self._adapter = setup, setup.adapter
        self._command = [os.fspath(word) for word in self._adapter.command]
        owner = next(cls for cls in self._adapter.__mro__ if "command" in vars(cls))
        self._folder = Path(getattr(inspect.getmodule(owner), "__file__", "./_")).absolute().parent
        self._parameters = {
            name: None if value is None else plain(value)
            for name, value in setup.parameters.items()
        }
        self._driver: Driver | None = None

    def node(self, id: Id) -> "_Node":
        return _Node(self, id)

    def explain(self, id: Id, history: History) -> str:
        return (
            "The reply must depend only on the request: look for a clock, random numbers, an address"
            " or the order of a map in it."
        )

    def finish(self) -> tuple[str, ...]:
        if self._driver:
            self._driver.close()
        self._driver = None
        return ()

    def observe(self, id: Id, history: History) -> Observation:
        """The node after these inputs. Raises CallError."""
        head = {"id": str(id), "nodes": [*self._setup.ids], "parameters": self._parameters}
        inputs = ", ".join(map(_encoded, history))
        request = f'{json.dumps(head)[:-1]}, "inputs": [{inputs}]}}'
        try:
            if self._driver is None or self._driver.owner != os.getpid():
                self._driver = Driver(self._command, self._folder)
            reply = self._driver.ask(request.encode(), self._adapter.reply_timeout)
            try:
                return self._decoded(id, reply)
            except (ValueError, TypeError, RecursionError, ModelError) as error:
                text = reply.decode(errors="replace").strip()
                raise DriverError(
                    f"gave an invalid reply: {error}\n  reply: {text[:500]}"
                ) from error
        except DriverError as error:
            stderr = self._driver.stderr() if self._driver else ""
            self.finish()
            what, *details = f"the driver {shlex.join(self._command)} {error}".split("\n")
            details += [f"  stderr: {line}" for line in stderr.splitlines()]
            place = place_of(self._adapter)
            message = "\n".join([f"{place}: {what}", *details, f"  request: {request}"])
            raise call_error(place, what, message) from error
        except BaseException:
            # The reply to an interrupted request would be taken for that of the next.
            self.finish()
            raise

    def _decoded(self, id: Id, line: bytes) -> Observation:
        try:
            data = json.loads(line)
        except json.JSONDecodeError as error:
            raise ValueError(f"it is not one line of JSON ({error.msg})") from error
        reply, setup = _fields(data, _REPLY, "the reply"), self._setup
        if not reply["key"]:
            raise ValueError("`key` is empty")
        sends = []
        for send in reply.get("sends", ()):
            send = _fields(send, _SEND, "an item of `sends`")
            wire = json.dumps(send["message"], sort_keys=True)
            label = " ".join((send.get("label") or label_of(send["message"])).split())
            sends.append(Sent(setup.process(send["to"]), Message(label, wire), wire))
        instance = setup.blank(id)
        instance.view = make_view(
            self._adapter.view_class, {"id": str(id)} | reply["view"], setup.ids
        )
        try:
            enabled, limited = setup.guards(instance)
        except Exception as error:
            what = f"a guard of {self._adapter.__name__} raised {type(error).__name__}: {error}"
            raise CallError(place_of(self._adapter), what) from error
        names = [event.name for event in setup.events]
        for name in reply.get("enabled", ()):
            if name not in names:
                raise ValueError(f"`enabled` has {name!r}, which is no @timeout or @request method")
        enabled &= frozenset(reply.get("enabled", names))
        disk = reply.get("disk") or reply["key"]
        return Observation(reply["key"], disk, instance.view, enabled, limited, in_order(sends))


class _Node:
    """The driver applies all inputs of a request to one node, so that node is long-lived."""

    def __init__(self, runtime: _Drivers, id: Id) -> None:
        self._runtime, self._id = runtime, id
        self._history: History = ()

    def run(self, inputs: Sequence[Input]) -> Observation:
        self._history += tuple(inputs)
        return self._runtime.observe(self._id, self._history)


def _encoded(input: Input) -> str:
    if input.kind == "message":
        return f'{{"type": "message", "from": "{input.name}", "message": {input.payload}}}'
    return json.dumps({"type": input.kind} | ({"name": input.name} if input.name else {}))


def _fields(data: Any, expected: dict[str, tuple[Any, bool]], what: str) -> dict[str, Any]:
    """The fields of a JSON object. A null array is empty, as Go writes it. Raises ValueError."""
    if not isinstance(data, dict):
        raise ValueError(f"{what} is not an object")
    for name in data.keys() - expected.keys():
        raise ValueError(f"{what} has the unknown key `{name}`{did_you_mean(name, expected)}")
    for name, (kind, required) in expected.items():
        if name not in data:
            if required:
                raise ValueError(f"{what} lacks `{name}`")
        elif data[name] is None and kind is list:
            data[name] = []
        elif not isinstance(data[name], kind):
            raise ValueError(f"`{name}` is not {_JSON_NAMES[kind]}")
    return data
