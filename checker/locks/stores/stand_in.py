"""Objects that have only a part of the interface of a real client or result."""

from abc import ABC, abstractmethod
from typing import Any, NoReturn

from splitbrain.implementation.isolation import current
from splitbrain.locks.rules import STRICT_STORES
from splitbrain.locks.runtime.process import Process


def refusing_process() -> Process | None:
    """The running process, unless it replays a trace in which a store's gap was an exception."""
    process = current()
    return process if isinstance(process, Process) and STRICT_STORES.is_in(process.rules) else None


class StandIn(ABC):
    """What this object lacks is a limit of the check, and no bug in the checked code."""

    @abstractmethod
    def _problem(self, feature: str) -> str:
        """A verb phrase with its fix, about code that uses a missing feature."""

    def _missing(self, name: str, message: str) -> AttributeError:
        """The exception for `__getattr__` to raise."""
        error = AttributeError(message)
        process = refusing_process()
        if process and not name.startswith("__"):
            process.reject_unless_probe(error, self._problem(f"`{name}`"))
        return error

    def _refuse(self, feature: str) -> NoReturn:
        if process := refusing_process():
            process.refuse(self._problem(feature))
        raise TypeError(f"the code {self._problem(feature)}")

    def __getattr__(self, name: str) -> Any:
        raise self._missing(name, f"{type(self).__name__!r} object has no attribute {name!r}")

    def __enter__(self, *error: object) -> NoReturn:
        self._refuse("the context manager")

    __exit__ = __enter__
    __aenter__ = __enter__
    __aexit__ = __enter__
