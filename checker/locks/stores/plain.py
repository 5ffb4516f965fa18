"""Any picklable object as a store."""

import asyncio
import io
import pickle
from collections.abc import Callable
from functools import partial
from typing import Any, NamedTuple, NoReturn

from splitbrain.errors import ModelError
from splitbrain.implementation.isolation import current
from splitbrain.locks.runtime import missing_names
from splitbrain.locks.runtime.calls import Failure, Reply, UnsupportedError
from splitbrain.locks.runtime.exceptions import DEFECTS, summary
from splitbrain.locks.runtime.process import Process
from splitbrain.locks.runtime.step_output import OpenCall
from splitbrain.locks.stores.base import Served, Store, abbreviated
from splitbrain.locks.stores.stand_in import StandIn, refusing_process

_PICKLE_ERRORS = (pickle.PickleError, AttributeError, TypeError, ValueError, RecursionError)


class _Request(NamedTuple):
    method: str
    #: The pickle of the positional and keyword arguments.
    arguments: bytes


class Plain(Store):
    """A Python object as a store. Each of its methods is one atomic call.

    `node.NAME(timeout=None, aio=False)` returns a client with the object's methods. A method may
    read the clock, and its exceptions reach the caller. A failed assertion violates `no_error`,
    even if the caller catches it.

    Args:
        value: The object in its initial state. It must be picklable.
        error: A function that converts the `OSError` of a failed call to the exception that the
            real client raises.
        loses_writes: Whether a failover can lose the last write, as with asynchronous replication.
    """

    def __init__(
        self,
        value: object,
        *,
        error: Callable[[OSError], BaseException] | None = None,
        loses_writes: bool = False,
    ) -> None:
        if isinstance(value, type):
            raise ModelError(f"Plain takes an object: write Plain({value.__name__}())")
        try:
            self.initial = pickle.dumps(value)
        except _PICKLE_ERRORS as problem:
            raise ModelError(
                f"Plain cannot pickle this {type(value).__name__} ({problem}): define its class at"
                " the top level of a module, and keep only data in it"
            ) from problem
        self.loses_writes = loses_writes
        self._class = type(value)
        self._error = error

    def client(
        self, process: Process, name: str, /, timeout: float | None = None, aio: bool = False
    ) -> Any:
        """A proxy with the object's methods.

        Args:
            timeout: In seconds.
            aio: They are coroutines.
        """

        def send(method: str, arguments: Any, on_reply: Callable[[Reply], None]) -> int:
            try:
                request = _Request(method, _pickled_by_value(arguments))
            except _PICKLE_ERRORS as problem:
                process.refuse(f"passes {method} a value that cannot be pickled: {problem}")
            return process.send(OpenCall(name, request, process.site(), lambda: timeout, on_reply))

        def call(method: str, /, *args: Any, **keywords: Any) -> Any:
            replies: list[Reply] = []
            send(method, (args, keywords), replies.append)
            process.wait(lambda: replies)
            return self._result(replies[0])

        async def call_async(method: str, /, *args: Any, **keywords: Any) -> Any:
            replies: asyncio.Queue[Reply] = asyncio.Queue()
            number = send(method, (args, keywords), replies.put_nowait)
            try:
                return self._result(await replies.get())
            finally:
                process.abandon(number)

        return _Proxy(self._class, call_async if aio else call)

    def _result(self, reply: Reply) -> Any:
        if isinstance(reply, Failure):
            raise self._error(reply.exception()) if self._error else reply.exception()
        result = pickle.loads(reply)
        if isinstance(result, Exception):
            raise result
        return result

    def serve(self, data: bytes, request: _Request, now_ms: int) -> Served:
        value = pickle.loads(data)
        args, keywords = pickle.loads(request.arguments)
        # A copy may pickle differently from its original, which must not look like a write.
        before = pickle.dumps(value)
        defect = ""
        try:
            result = getattr(value, request.method)(*args, **keywords)
        except ModelError, UnsupportedError:
            raise
        except Exception as error:
            is_gap = isinstance(error, AttributeError) and isinstance(error.obj, StandIn)
            if is_gap and refusing_process():
                raise UnsupportedError(
                    f"calls {request.method}, which uses what is not simulated: {error}"
                ) from error
            process = current()
            if isinstance(process, Process) and process.lacks_name(error, has_called=True):
                raise UnsupportedError(
                    f"calls {request.method}, which raises {summary(error)}. {missing_names.ADVICE}"
                ) from error
            result = error
            if isinstance(error, DEFECTS):
                defect = summary(error)
        try:
            after = pickle.dumps(value)
            reply = _pickled_by_value(result)
            pickle.loads(reply)
        except _PICKLE_ERRORS as problem:
            raise UnsupportedError(
                f"calls {request.method}, whose result or store cannot be pickled: {problem}"
            ) from problem
        return Served(data if after == before else after, reply, defect)

    def operation(self, request: _Request) -> str:
        return request.method

    def request_text(self, request: _Request) -> str:
        args, keywords = pickle.loads(request.arguments)
        texts = [_text(value) for value in args]
        texts += [f"{name}={_text(value)}" for name, value in keywords.items()]
        return f"{request.method}({', '.join(texts)})"

    def reply_text(self, reply: bytes) -> str:
        result = pickle.loads(reply)
        return type(result).__name__ if isinstance(result, Exception) else _text(result)

    def data_text(self, data: bytes) -> str:
        value = pickle.loads(data)
        if str(value) == object.__repr__(value):
            fields = getattr(value, "__dict__", {})
            return ", ".join(f"{name}={_text(field)}" for name, field in fields.items())
        return abbreviated(str(value), 120)


class _Proxy(StandIn):
    def __init__(self, cls: type, call: Callable[..., Any]) -> None:
        self.__class = cls
        self.__call = call

    def __getattr__(self, method: str) -> Any:
        if not callable(getattr(self.__class, method, None)):
            raise self._missing(
                method, f"the store {self.__class.__name__} has no method {method!r}"
            )
        return partial(self.__call, method)

    def __getitem__(self, *arguments: object) -> NoReturn:
        self._refuse("the items")

    __setitem__ = __getitem__
    __delitem__ = __getitem__

    def _problem(self, feature: str) -> str:
        cls = self.__class
        methods = [name for name in dir(cls) if name[0] != "_" and callable(getattr(cls, name))]
        return (
            f"uses {feature} of the store {cls.__name__}, which is not simulated: its client has only"
            f" the methods {', '.join(methods)}. Add a method to the store, or wrap the client"
        )


def _pickled_by_value(value: object) -> bytes:
    """Pickle without the memo, so that the bytes do not depend on the identity of objects."""
    file = io.BytesIO()
    pickler = pickle.Pickler(file)
    pickler.fast = True
    pickler.dump(value)
    return file.getvalue()


def _text(value: object) -> str:
    text = repr(value)
    return type(value).__name__ if " at 0x" in text else abbreviated(text, 44)
