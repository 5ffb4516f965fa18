"""Records which attributes of real views a function reads."""

from collections.abc import Callable, Iterable
from functools import cache
from threading import RLock, get_ident
from types import FunctionType
from typing import Any

import attrs

from splitbrain.host.undo import on_exit

Reader = Callable[[Any, str], Any]

#: Held while view classes have a recording `__getattribute__`, because all threads share a class.
RECORDING_LOCK = RLock()


class ReadRecorder:
    """Notices each read of a view that the declared fields do not determine."""

    def __init__(self, fields: tuple[str, ...]) -> None:
        self._fields = fields
        #: The undeclared attributes that were read since `start`.
        self.undeclared: list[str] = []
        self._reader = cache(self._new_reader)
        self._thread: int | None = None
        #: The view behind each result of `stripped`, by the `id()` of that result.
        self._originals: dict[int, Any] = {}
        #: Those results, by the `id()` of their views.
        self._stripped: dict[int, Any] = {}

    def start(self, classes: Iterable[Any]) -> None:
        """Record this thread's reads of these classes: see `intercept_reads`."""
        self.undeclared.clear()
        self._thread = get_ident()
        for cls in classes:
            if can_be_recorded(cls):
                intercept_reads(cls, self._reader(cls))

    def stripped(self, view: Any) -> Any:
        """Another instance of a view's class, in which only the declared fields are set."""
        if id(view) in self._stripped:
            return self._stripped[id(view)]
        cls: Any = type(view)
        if not can_be_recorded(cls):
            return view
        stripped = self._stripped[id(view)] = object.__new__(cls)
        for name in _stored_fields(cls, self._fields):
            object.__setattr__(stripped, name, object.__getattribute__(view, name))
        self._originals[id(stripped)] = view
        return stripped

    def _new_reader(self, cls: type) -> Reader:
        stored = {"__class__", *_stored_fields(cls, self._fields)}
        get = object.__getattribute__

        def read(view: Any, name: str) -> Any:
            if name in stored or self._thread != get_ident():
                return get(view, name)
            if name in self._fields:
                return self._computed(self._originals.get(id(view), view), name)
            if not follows_from_fields(view, name):
                self.undeclared.append(name)
            return get(view, name)

        return read

    def _computed(self, view: Any, name: str) -> Any:
        """Views are merged by the value of a declared attribute, whichever fields it comes from."""
        self._thread = None
        try:
            return getattr(view, name)
        finally:
            self._thread = get_ident()


@cache
def _stored_fields(cls: Any, names: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(name for name in attrs.fields_dict(cls) if name in names)


def intercept_reads(cls: Any, reader: Any) -> None:
    """Give a class this `__getattribute__` until the `UndoScope` ends. Requires RECORDING_LOCK."""
    # Otherwise it would be taken for the model's own.
    reader.is_recording = True
    on_exit(_restore_reads, cls, vars(cls).get("__getattribute__"))
    cls.__getattribute__ = reader


def _restore_reads(cls: Any, previous: Reader | None) -> None:
    if previous is not None:
        cls.__getattribute__ = previous
    elif "__getattribute__" in vars(cls):
        del cls.__getattribute__


@cache
def can_be_recorded(cls: Any) -> bool:
    """Whether this is an attrs class with the standard lookup of attributes."""
    lookups = [vars(base).get("__getattribute__") for base in cls.__mro__[:-1]]
    return attrs.has(cls) and all(hasattr(each, "is_recording") for each in lookups if each)


def follows_from_fields(view: Any, name: str) -> bool:
    """Whether an attribute depends only on the class and on reads that are recorded."""
    cls = type(view)
    # A cached value, such as a hash, hides the fields from which it was computed.
    if cls.__dictoffset__ and name in object.__getattribute__(view, "__dict__"):
        return False
    for base in cls.__mro__:
        if name in vars(base):
            found = vars(base)[name]
            known = isinstance(found, FunctionType | property | classmethod | staticmethod)
            return known or not hasattr(type(found), "__get__")
    return name not in attrs.fields_dict(cls)
