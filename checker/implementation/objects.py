"""`Implementation`: a node that is an ordinary Python object."""

import json
import os
import pickle
import traceback
from base64 import b64encode
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from copy import deepcopy
from functools import partial
from inspect import (
    isasyncgen,
    isasyncgenfunction,
    iscoroutine,
    iscoroutinefunction,
    isgenerator,
    isgeneratorfunction,
)
from typing import Any, ClassVar

import attrs

from splitbrain.errors import CallError, ModelError, SplitbrainError
from splitbrain.implementation.adapter import Adapter, Setup
from splitbrain.implementation.coroutines import NeverRunError, refusing_dropped_coroutines
from splitbrain.implementation.event_loops import EventLoops
from splitbrain.implementation.fingerprint import Fingerprint, OpaqueError
from splitbrain.implementation.isolation import Clock, Isolation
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
from splitbrain.implementation.views import json_fields, make_value, make_view
from splitbrain.spec.protocol import declared_handlers
from splitbrain.spec.signatures import check_signature
from splitbrain.spec.values import Id


class Implementation(Adapter):
    """One node of real code, as a mutable object. Subclass it; `model()` returns its model.

    Methods with `@timeout` or `@request` are its local events. They take `self`, and perhaps a `target`
    or an `operation`, whose outcome the node reports by `self.answer(id, result)` or `self.refuse(id)`.
    While they run, the functions of `time` read `self.clock`, and those of `random` are seeded.
    """

    #: The node's clock, which only `self.clock.advance(seconds)` and `time.sleep` move.
    clock: Clock
    #: The names of the attributes, at any depth, that are not state.
    ignore: ClassVar[tuple[str, ...]] = ()

    def __init__(
        self, id: str, peers: list[str], disk: dict[Any, Any], send: Callable[[str, Any], None]
    ) -> None:
        """Start or restart the node. `disk` survives crashes. `send(dst, message)` sends a copy."""

    def receive(self, src: str, message: Any) -> None:
        """Handle a message."""
        raise NotImplementedError("add a method receive(self, src, message)")

    def view(self) -> Any:
        """The state for properties and traces: an instance of a view class, such as `LeaderView`."""
        raise NotImplementedError("add a method view(self)")

    def label(self, message: Any) -> str:
        """The text of a message in traces."""
        return label_of(message)

    @classmethod
    def __incomplete__(cls) -> bool:
        has_inputs = declared_handlers(cls) or cls.receive is not Implementation.receive
        return super().__incomplete__() or cls.view is Implementation.view or not has_inputs

    @classmethod
    def _runtime(cls, setup: Setup) -> Runtime:
        ignore: Any = cls.ignore
        if isinstance(ignore, str) or not all(isinstance(name, str) for name in ignore):
            raise ModelError(f'{place_of(cls)}: ignore is {ignore!r}: write ignore = ("name",)')
        check_signature(cls.__init__, f"{cls.__name__}.__init__", "self, id, peers, disk, send")
        check_signature(cls.receive, f"{cls.__name__}.receive", "self, src, message")
        for name in ("receive", *(variant.event.name for variant in setup.events)):
            method = getattr(cls, name)
            if any(
                test(method)
                for test in (iscoroutinefunction, isgeneratorfunction, isasyncgenfunction)
            ):
                raise ModelError(
                    f"{place_of(method)}: {cls.__name__}.{name} would never run: write an ordinary"
                    " method that runs the coroutine or generator to its end"
                )
        return _Objects(setup)


class _Objects:
    def __init__(self, setup: Setup) -> None:
        self.setup, self.ignore = setup, frozenset(setup.adapter.ignore)
        self.drew = False
        #: Why the last state without a key could not be read.
        self.unreadable = ""
        #: By their digests, and by their pickles.
        self.messages: dict[str | bytes | None, Message] = {}
        self.views: dict[tuple[type, bytes], Any] = {}
        ignored = f"in an ignored attribute ({', '.join(sorted(self.ignore))}), or "
        self.key_advice = (
            f"Look for state {ignored if self.ignore else ''}outside the node, such as a global"
            " variable, a class attribute or a file, and for a dependence on the order of a set."
        )

    def node(self, id: Id, keyed: bool = True, kept: bool = False) -> "_Node":
        return _Node(self, id, keyed)

    def with_setup(self, setup: Setup) -> Runtime:
        return _Objects(setup)

    def missing_key(self) -> SplitbrainError:
        return CallError(
            place_of(self.setup.adapter),
            f"{self.unreadable}. Replace it, list it in `ignore` if it is not state, or use --search"
            " hunt, which reads no attributes",
        )

    def exported(self, input: Input) -> dict[str, Any]:
        """A message that JSON cannot hold exactly is written as its label, and pickled."""
        if not input.message:
            return input.data()
        content, data = input.payload(), input.data(input.message.label)
        with suppress(TypeError, ValueError):
            if repr(json.loads(json.dumps(content, allow_nan=False))) == repr(content):
                return input.data(content)
        with suppress(pickle.PicklingError, AttributeError):
            data["pickle"] = b64encode(pickle.dumps(content)).decode()
        return data

    def exported_view(self, result: Observation) -> Any:
        return json_fields(result.view)

    def request(self, id: Id, history: History) -> str:
        return ""

    def explain(self, id: Id, history: History) -> str:
        nodes = self.node(id), self.node(id)
        for node in nodes:
            node.run(history)
        name = _differing(nodes[0].instance, nodes[1].instance, self.ignore)
        return (
            f"{f'The value of self{name} varies. ' if name else ''}Look for id(),"
            " an unseeded Random(), or a global variable that outlives the node."
        )

    def finish(self) -> tuple[str, ...]:
        return ("other values of the random numbers that the code drew",) if self.drew else ()


def _differing(one: Any, other: Any, ignore: frozenset[str], depth: int = 5) -> str:
    """The path to the first attribute with plain data in which two objects differ."""
    attributes = getattr(other, "__dict__", {})
    for name, value in getattr(one, "__dict__", {}).items() if depth else ():
        if name in ignore or callable(value):
            continue
        if hasattr(value, "__dict__"):
            if inner := _differing(value, attributes.get(name), ignore, depth - 1):
                return f".{name}{inner}"
        elif label_of(value) != label_of(attributes.get(name)):
            return f".{name}"
    return ""


@attrs.frozen(eq=False)
class _Sender:
    setup: Setup
    outbox: list[tuple[Id, Callable[[], Any]]]
    answers: list[Answer] = attrs.field(factory=list)

    def answer(self, id: str, result: Any) -> None:
        self.answers.append(Answer(id, False, deepcopy(result)))

    def refuse(self, id: str) -> None:
        self.answers.append(Answer(id, True))

    def send(self, dst: str, message: Any) -> None:
        """The payload is a function that returns a new copy of the message as it is now."""
        try:
            payload = partial(pickle.loads, pickle.dumps(message))
        except (pickle.PicklingError, AttributeError):  # An instance of a local class.
            payload = partial(deepcopy, deepcopy(message))
        self.outbox.append((self.setup.process(dst), payload))


class _Node:
    def __init__(self, runtime: _Objects, id: Id, keyed: bool) -> None:
        self._runtime, self._setup, self._id = runtime, runtime.setup, id
        self._keyed, self._loops = keyed, EventLoops()
        self._isolation = Isolation(id.number, self._setup.varies_draws)
        self._disk: dict[Any, Any] = {}
        self._outbox: list[tuple[Id, Callable[[], Any]]] = []
        # The code must not refer to this object, or only the garbage collector would close its loops.
        self._send = _Sender(self._setup, self._outbox)
        self.instance: Any = None

    def __del__(self) -> None:
        self._loops.close()

    def run(self, inputs: Sequence[Input]) -> Observation:
        isolation, adapter = self._isolation, self._setup.adapter
        is_in_event = True
        try:
            with isolation.active(), self._loops.collecting():
                for input in inputs:
                    self._outbox.clear()
                    self._send.answers.clear()
                    isolation.next_event()
                    self._apply(input)
                is_in_event = False
                keys = self._keys() if self._keyed else ("", "")
                with isolation.observing():
                    observation = self._observe(*keys)
            if not isolation.has_started_thread:
                self._runtime.drew |= isolation.has_drawn
                return observation
        except MemoryError:
            raise
        except OpaqueError as error:
            raise CallError(place_of(adapter), f"{_unreadable(error)}, in a message") from error
        except NeverRunError as error:
            raise ModelError(
                f"{error.location or place_of(adapter)}: {error}, so that code never runs: run it to"
                " its end, or as a task of an event loop that the method drives"
            ) from error
        except (Exception, SystemExit) as error:
            if not isolation.has_started_thread:
                what = f"{adapter.__name__} raised {type(error).__name__}: {error}"
                place = _origin(error) or place_of(adapter)
                if is_in_event and not _is_ours(error):
                    panic = f"{os.path.basename(place)}: {type(error).__name__}: {error}"
                    raise PanicError(place, what, panic) from error
                raise CallError(place, what) from error
        raise CallError(
            place_of(adapter),
            f"{adapter.__name__} starts a thread, which cannot be explored: turn it off, and do its"
            " work in a @timeout method",
        )

    def _apply(self, input: Input) -> None:
        if input.kind == "start":
            self._loops.crash()
            # This discards the previous instance, which may hold coroutines that have not started.
            self.instance = self._setup.blank(self._id)
            self.instance.clock = self._isolation.clock
            if any(variant.takes == "operation" for variant in self._setup.events):
                vars(self.instance).update(answer=self._send.answer, refuse=self._send.refuse)
        with refusing_dropped_coroutines():
            result = self._call(input)
        # A future or task is awaitable too, but something else runs it.
        if iscoroutine(result) or isgenerator(result) or isasyncgen(result):
            if iscoroutine(result):
                result.close()
            method = "receive" if input.kind == "message" else input.name
            raise NeverRunError(f"{method} returned a {type(result).__name__}")

    def _call(self, input: Input) -> Any:
        if input.kind == "message":
            return self.instance.receive(input.name, input.payload())
        if input.kind == "start":
            peers = [peer for peer in self._setup.ids if peer != str(self._id)]
            return self.instance.__init__(str(self._id), peers, self._disk, self._send.send)
        return getattr(self.instance, input.name)(*json.loads(input.argument or "{}").values())

    def _keys(self) -> tuple[str, str]:
        state = Fingerprint(self._runtime.ignore, outside=[self._send])
        try:
            disk = state.digest((*self._isolation.state(), self._disk))
            return state.digest(self.instance), disk
        except OpaqueError as error:
            self._runtime.unreadable = _unreadable(error)
            return "", ""

    def _observe(self, key: str, disk: str) -> Observation:
        sends = [Sent(dst, self._message(payload), payload) for dst, payload in self._outbox]
        view, (enabled, limited, headroom) = self._view(), self._setup.guards(self.instance)
        answers = tuple([a._replace(result=make_value(a.result)) for a in self._send.answers])
        remarks = Remarks(headroom=headroom)
        return Observation(key, disk, view, enabled, limited, in_order(sends), remarks, answers)

    def _message(self, payload: Any) -> Message:
        messages = self._runtime.messages
        pickled = payload.args[0] if payload.func is pickle.loads else None
        if pickled in messages:
            return messages[pickled]
        content = payload()
        digest = Fingerprint().digest(content)
        if digest not in messages:
            messages[digest] = Message(" ".join(str(self.instance.label(content)).split()), digest)
        return messages.setdefault(pickled or digest, messages[digest])

    def _view(self) -> Any:
        view = self.instance.view()
        if not attrs.has(type(view)):
            raise TypeError(
                f"view() returned {view!r}: return a view, such as LeaderView(id=self.id)"
            )
        fields: Mapping[str, Any] = {
            field.alias: getattr(view, field.name)
            for field in attrs.fields(type(view))
            if field.init
        }
        try:
            key = type(view), pickle.dumps(fields)
        except (pickle.PicklingError, AttributeError, TypeError):
            return make_view(type(view), fields, self._setup.ids)
        if key not in (views := self._runtime.views):
            if len(views) > CACHED:
                views.clear()
            views[key] = make_view(type(view), fields, self._setup.ids)
        return views[key]


def _unreadable(error: OpaqueError) -> str:
    path = ".".join(reversed(error.path))
    subject = f"the attribute {path}" if path else "a value"
    return f"the state of {subject} cannot be read: it holds a {error.cls.__name__}"


def _is_ours(error: BaseException) -> bool:
    """Whether the adapter has misused splitbrain, as by sending to an unknown node."""
    *_, (frame, _) = traceback.walk_tb(error.__traceback__)
    return frame.f_globals.get("__name__") in (__name__, Setup.__module__)


def _origin(error: BaseException) -> str:
    """The file and line of the innermost frame outside splitbrain and the standard library."""
    ours = os.path.dirname(os.path.dirname(__file__)) + os.sep
    for frame in reversed(traceback.extract_tb(error.__traceback__)):
        is_standard = os.path.dirname(frame.filename) == os.path.dirname(os.__file__)
        if not (frame.filename.startswith((ours, "<")) or is_standard):
            return f"{frame.filename}:{frame.lineno}"
    return ""
