"""`Subprocess`: a node in any language, behind a driver that speaks JSON lines."""

import inspect
import json
import marshal
import os
import re
import shlex
from collections.abc import Sequence
from functools import lru_cache, partial
from pathlib import Path
from typing import Any, ClassVar

import attrs

from splitbrain.errors import CallError, ModelError, SplitbrainError, UnsoundError, did_you_mean
from splitbrain.implementation.adapter import Adapter, Setup
from splitbrain.implementation.driver import Driver, DriverError, ExitError, HangError
from splitbrain.implementation.labels import label_of
from splitbrain.implementation.node import (
    CACHED,
    Answer,
    History,
    Input,
    Message,
    Observation,
    PanicError,
    Remarks,
    Runtime,
    Sent,
    in_order,
    place_of,
)
from splitbrain.implementation.views import make_value, make_view
from splitbrain.spec.values import Id
from splitbrain.traces.plain import plain

#: The keys of a reply and of a message in it, with their types and whether they are required.
_REPLY = {
    "key": (str, False),
    "view": (dict, True),
    "sends": (list, False),
    "enabled": (list, False),
    "disk": (str, False),
    "state": (str, False),
    "continue": (bool, False),
    "panic": (str, False),
    "answers": (list, False),
}
_ANSWER = {"id": (str, True), "result": (object, False), "refused": (object, False)}
_SEND = {"to": (str, True), "message": (object, True), "label": (str, False)}
_JSON_NAMES = {str: "a string", dict: "an object", list: "an array", bool: "a boolean"}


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
    #: A regular expression. If the driver exits and it matches in stderr, a panic begins there.
    panic_pattern: ClassVar[str] = ""
    #: In a guard, the view of the node.
    view: Any

    @classmethod
    def __incomplete__(cls) -> bool:
        return super().__incomplete__() or not (cls.command and cls.view_class)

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
        try:
            re.search(cls.panic_pattern, "", re.MULTILINE)
        except (re.error, TypeError, ValueError) as error:
            raise ModelError(f"{place_of(cls)}: panic_pattern is invalid: {error}") from error
        return _Drivers(setup)


class _MissingKeyError(UnsoundError, ModelError):
    """As a ModelError, it passes through the call of a handler unchanged."""


class _Shared:
    def __init__(self) -> None:
        self.driver: Driver | None = None
        #: The nodes that the driver keeps alive. Only such a driver gets `continue` and `key`.
        self.kept: dict[Id, _Node] = {}
        # Without keys, many replies and most of their parts recur. `marshal` makes the parts hashable.
        self.decode = lru_cache(CACHED)(_Drivers._decoded)
        self.view = lru_cache(CACHED)(_Drivers._viewed)
        self.enabled = lru_cache(CACHED)(_Drivers._named)
        self.sent = lru_cache(CACHED)(_Drivers._message)


class _Drivers:
    key_advice = (
        "The driver's `key` must cover all state of the node and its disk, and `disk` all that"
        " survives a crash. A request without `continue` must begin with an empty disk."
    )

    def __init__(self, setup: Setup, shared: _Shared | None = None) -> None:
        self._setup, self._adapter = setup, setup.adapter
        self._place = place_of(self._adapter)
        self._command = [os.fspath(word) for word in self._adapter.command]
        owner = next(cls for cls in self._adapter.__mro__ if "command" in vars(cls))
        self._folder = Path(getattr(inspect.getmodule(owner), "__file__", "./_")).absolute().parent
        parameters = {
            name: None if value is None else plain(value)
            for name, value in setup.parameters.items()
        }
        self._heads = {
            id: json.dumps({"id": name, "nodes": [*setup.ids], "parameters": parameters})[:-1]
            for name, id in setup.ids.items()
        }
        self._shared = shared or _Shared()
        self._kept = self._shared.kept
        self._decode = partial(self._shared.decode, self)
        self._view = partial(self._shared.view, self)
        self._enabled = partial(self._shared.enabled, self)
        self._sent = partial(self._shared.sent, self)

    def with_setup(self, setup: Setup) -> Runtime:
        return _Drivers(setup, self._shared)

    def node(self, id: Id, keyed: bool = True, kept: bool = False) -> "_Node":
        return _Node(self, id, keyed, kept)

    def missing_key(self) -> SplitbrainError:
        self.finish()
        return _MissingKeyError(
            f"{self._place}: the driver's reply lacks `key`, so an exhaustive search"
            " cannot recognise a state that it has visited: use --search hunt or --search random,"
            " or add the key"
        )

    def exported(self, input: Input) -> dict[str, Any]:
        return input.data(input.message and json.loads(input.payload))

    def exported_view(self, result: Observation) -> Any:
        return result.remarks.view

    def request(self, id: Id, history: History) -> str:
        return f"\n  request: {self._request(id, [*map(_encoded, history)])}"

    def explain(self, id: Id, history: History) -> str:
        return (
            "The reply must depend only on the request: look for a clock, random numbers, an address"
            " or the order of a map in it. Add `state` to the reply to see where two keys differ."
        )

    def finish(self) -> tuple[str, ...]:
        if self._shared.driver:
            self._shared.driver.close()
        self._shared.driver = None
        self._kept.clear()
        return ()

    def observe(self, node: "_Node", count: int) -> Observation:
        """The node after its history, whose last `count` inputs are new. Raises CallError."""
        try:
            if self._shared.driver is None or self._shared.driver.owner != os.getpid():
                self._kept.clear()
                self._shared.driver = Driver(self._command, self._folder, self._setup.varies_draws)
            options, inputs = ', "key": false' * bool(self._kept and not node.keyed), node.history
            if self._kept.pop(node.id, None) is node and node.kept:
                options, inputs = f'{options}, "continue": true', inputs[-count:]
            request = self._request(node.id, inputs, options)
            reply = self._shared.driver.ask(request.encode(), self._adapter.reply_timeout)
            try:
                result, continues = self._decode(node.id, reply)
            except (ValueError, TypeError, RecursionError, ModelError) as error:
                text = reply.decode(errors="replace").strip()
                raise DriverError(
                    f"gave an invalid reply: {error}\n  reply: {text[:500]}"
                ) from error
        except DriverError as error:
            ended = self._shared.driver if isinstance(error, ExitError) else None
            result = ended.panic(self._adapter.panic_pattern) if ended else ""
            if not result:
                raise self._failure(error, node) from error
            self.finish()
        except BaseException:
            # The reply to an interrupted request would be taken for that of the next.
            self.finish()
            raise
        if isinstance(result, str):
            what, *rest = f"the code panicked: {result.strip()}".splitlines()
            lines = *rest, f"request: {self._request(node.id, node.history)}"
            raise PanicError(self._place, what, result, "".join(f"\n  {x}" for x in lines))
        if continues:
            self._kept[node.id] = node
        return result

    def _request(self, id: Id, inputs: Sequence[str], options: str = "") -> str:
        return f'{self._heads[id]}{options}, "inputs": [{", ".join(inputs)}]}}'

    def _failure(self, error: DriverError, node: "_Node") -> CallError:
        """End the driver. The error shows a request that a new driver can repeat."""
        stderr = self._shared.driver.stderr() if self._shared.driver else ""
        self.finish()
        what, *details = f"the driver {shlex.join(self._command)} {error}".split("\n")
        details += [f"  stderr: {line}" for line in stderr.splitlines()]
        details.append(f"  request: {self._request(node.id, node.history)}")
        failure = CallError(self._place, what)
        failure.is_hang = isinstance(error, HangError)
        return failure.copy("\n".join([str(failure), *details]))

    def _decoded(self, id: Id, line: bytes) -> tuple[Observation | str, bool]:
        """The observation or the panic in a reply, and whether the driver keeps the node."""
        try:
            data = json.loads(line)
        except json.JSONDecodeError as error:
            raise ValueError(f"it is not one line of JSON ({error.msg})") from error
        if isinstance(data, dict) and isinstance(data.get("panic"), str):
            return data["panic"], False
        reply = _fields(data, _REPLY, "the reply")
        if reply.get("key") == "":
            raise ValueError("`key` is empty")
        sends = [self._sent(marshal.dumps(send, 2)) for send in reply.get("sends", ())]
        view, enabled, limited, headroom = self._view(id, marshal.dumps(reply["view"], 2))
        if "enabled" in reply:
            enabled &= self._enabled(marshal.dumps(reply["enabled"], 2))
        answers = tuple(map(_answer, reply.get("answers", ())))
        key, remarks = (
            reply.get("key", ""),
            Remarks(reply.get("state", ""), reply["view"], headroom),
        )
        disk = reply.get("disk") or key
        result = Observation(key, disk, view, enabled, limited, in_order(sends), remarks, answers)
        return result, reply.get("continue", False)

    def _named(self, data: bytes) -> frozenset[str]:
        """The events in `enabled`. A name without an argument stands for all its values."""
        found: list[str] = []
        for name in marshal.loads(data):
            found += (own := [v.name for v in self._setup.events if name in (v.name, v.event.name)])
            if not own:
                raise ValueError(f"`enabled` has {name!r}, which is no @timeout or @request method")
        return frozenset(found)

    def _message(self, data: bytes) -> Sent:
        send = _fields(marshal.loads(data), _SEND, "an item of `sends`")
        wire = json.dumps(send["message"], sort_keys=True)
        label = " ".join((send.get("label") or label_of(send["message"])).split())
        return Sent(self._setup.process(send["to"]), Message(label, wire), wire)

    def _viewed(
        self, id: Id, data: bytes
    ) -> tuple[Any, frozenset[str], frozenset[str], dict[str, int]]:
        """A view, and the results of the guards on it."""
        setup, instance = self._setup, self._setup.blank(id)
        fields = {"id": str(id)} | marshal.loads(data)
        instance.view = make_view(self._adapter.view_class, fields, setup.ids)
        try:
            return instance.view, *setup.guards(instance)
        except Exception as error:
            what = f"a guard of {self._adapter.__name__} raised {type(error).__name__}: {error}"
            raise CallError(self._place, what) from error


class _Node:
    """The driver applies all inputs of a request to one node, so that node is long-lived."""

    def __init__(self, runtime: _Drivers, id: Id, keyed: bool, kept: bool) -> None:
        self._runtime, self.id, self.keyed, self.kept = runtime, id, keyed, kept
        #: The inputs so far, as JSON.
        self.history: list[str] = []

    def run(self, inputs: Sequence[Input]) -> Observation:
        self.history += map(_encoded, inputs)
        return self._runtime.observe(self, len(inputs))


@lru_cache(CACHED)
def _encoded(input: Input) -> str:
    if input.kind == "message":
        return f'{{"type": "message", "from": "{input.name}", "message": {input.payload}}}'
    return json.dumps(input.data())


def _answer(data: Any) -> Answer:
    answer = _fields(data, _ANSWER, "an item of `answers`")
    if ("result" in answer) == bool(answer.get("refused")):
        raise ValueError('an item of `answers` needs either `result` or `"refused": true`')
    return Answer(answer["id"], "result" not in answer, make_value(answer.get("result")))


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
