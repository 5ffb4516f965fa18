"""Tracks which view fields properties and bounds read, and merges views that agree on them.

Most properties read only a field or two, so this saves most calls. When a call reads a new field, views
are distinguished by that field too.

Functions receive copies of the views. Python compares by identity first (`view in START`), so an
original could be recognised without reading any field. A copy has only the fields that were read, so a
read that evades the recording fails, and ends the merging.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from copy import copy
from typing import Any

import attrs

from splitbrain.errors import ModelError
from splitbrain.host.undo import UndoScope, hold, set_attribute
from splitbrain.semantics.calls.process_views import UNSEEN
from splitbrain.semantics.calls.view_reads import (
    RECORDING_LOCK,
    can_be_recorded,
    follows_from_fields,
    intercept_reads,
)
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.values import Exact


class Projections:
    """Maps views to representatives. When `version` changes, earlier results are invalid."""

    def __init__(self, system: System, narrows: bool) -> None:
        """narrows: whether views may be merged."""
        self._ids = system.ids
        self._merged_views = system.merged_views
        self._narrows = narrows
        self.version = 0
        #: The fields read so far, by view class.
        self._read: dict[type, list[str]] = {}
        self._first: dict[tuple[Any, ...], Any] = {}
        #: By the `id()` of an interned view.
        self._copies: dict[int, Any] = {}
        #: The fields that the copies lack: each with its copy, its name and its value.
        self._withheld: list[tuple[Any, str, Any]] = []
        self._is_watching = self._takes_notes = False

    def of(self, i: int, view: Any) -> Any:
        """The representative of this view of process i."""
        if not self._narrows or view is UNSEEN:
            return view
        kind = type(view)
        if kind not in self._read:
            self._begin(kind)
        # Views of different processes must stay distinct, because a property can compare them.
        if not self._narrows or view.id != self._ids[i]:
            self._tell_all_apart()
            return view
        key = Exact((i, kind, *[getattr(view, name) for name in self._read[kind]]))
        return self._first.setdefault(key, view)

    def _begin(self, kind: Any) -> None:
        """Start tracking a view class, or stop merging if it cannot be tracked."""
        if not (can_be_recorded(kind) and "id" in attrs.fields_dict(kind)):
            self._tell_all_apart()
            return
        self._read[kind] = []
        if self._is_watching:
            intercept_reads(kind, self._reader(kind))

    def ask(self, function: Callable[..., Any], prop: Property, *args: Any) -> Any:
        """Call a model function, and record the fields that it reads. Requires `watched`."""
        given = args
        if self._narrows and not prop.blind:
            if not prop.is_shipped and self._merged_views.may_recognise(prop, args[:1], args[1:]):
                self._tell_all_apart()
            else:
                given = (tuple(map(self._private, args[0])), *args[1:])
        self._takes_notes = True
        try:
            return function(prop, *given)
        except ModelError:
            if given is args:
                raise
            self._tell_all_apart()
            return function(prop, *args)
        finally:
            self._takes_notes = False

    def _private(self, view: Any) -> Any:
        if id(view) not in self._copies:
            private = copy(view)
            self._copies[id(view)] = private
            if private is not view and type(view) in self._read:
                self._withhold_unread(private)
        return self._copies[id(view)]

    def _withhold_unread(self, private: Any) -> None:
        for name in attrs.fields_dict(type(private)):
            if name not in self._read[type(private)] and hasattr(private, name):
                self._withheld.append((private, name, getattr(private, name)))
                object.__delattr__(private, name)

    @contextmanager
    def watched(self) -> Iterator[None]:
        """Intercept attribute reads on the view classes."""
        if not self._narrows:
            yield
            return
        with UndoScope():
            hold(RECORDING_LOCK)
            set_attribute(self, "_is_watching", value=True)
            for kind in self._read:
                intercept_reads(kind, self._reader(kind))
            yield

    def _reader(self, kind: type) -> Callable[[Any, str], Any]:
        """A recording `__getattribute__` for a view class."""
        fields = attrs.fields_dict(kind)
        known = self._read[kind]
        get = object.__getattribute__

        def read(view: Any, name: str) -> Any:
            if self._takes_notes and name not in known and name != "__class__":
                if name in fields:
                    known.append(name)
                    self._renew()
                elif not follows_from_fields(view, name):
                    self._tell_all_apart()
            return get(view, name)

        return read

    def _tell_all_apart(self) -> None:
        if self._narrows:
            self._narrows = False
            self._renew()

    def _renew(self) -> None:
        self._first.clear()
        self.version += 1
        remaining = []
        for private, name, value in self._withheld:
            if self._narrows and name not in self._read[type(private)]:
                remaining.append((private, name, value))
            else:
                object.__setattr__(private, name, value)
        self._withheld = remaining
