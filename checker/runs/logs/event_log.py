"""Reads recorded events from JSON lines, and compares them with a model's values."""

import json
from collections.abc import Iterator, Mapping, Sequence
from enum import Enum, Flag
from pathlib import Path
from typing import Any

import attrs

from splitbrain.checks.report import allowed_faults
from splitbrain.errors import UsageError, did_you_mean
from splitbrain.runs.simulation import Simulation
from splitbrain.semantics.event_names import action_name
from splitbrain.semantics.outages import MESSAGE_LOST
from splitbrain.semantics.watchdog import Stopped, Watchdog
from splitbrain.spec.epochs import Epoch
from splitbrain.spec.values import Id, is_record
from splitbrain.traces.faults import FAULTS
from splitbrain.traces.plain import plain, short

_KEYS = {
    "node": (str, "a string"),
    "event": (str, "a string"),
    "from": (str, "a string"),
    "message": (dict, "an object"),
    "state": (dict, "an object"),
    "view": (dict, "an object"),
    "time": (str | int | float, "a string or a number"),
}
#: The steps that end a fault, and need no budget of their own.
_ENDS = {fault.step: fault.ends for fault in FAULTS if fault.target in ("process", "network")}


@attrs.frozen(eq=False)
class LogLine:
    """One recorded event."""

    file: str
    number: int
    text: str
    node: Id | None
    event: str | None
    #: The key `from`.
    peer: Id | None
    message: Mapping[str, Any]
    #: Values by ("state" or "view", name).
    fields: Mapping[tuple[str, str], Any]
    time: str | float | None

    @property
    def place(self) -> str:
        """The file and line number."""
        return f"{self.file}:{self.number}"


def read_logs(
    files: Sequence[str], start: Simulation, watchdog: Watchdog | None = None
) -> list[list[LogLine]]:
    """Parse each file. Raises UsageError for a line that does not fit the model, or Stopped."""
    reader = _Reader(start)
    logs: list[list[LogLine]] = []
    owners: dict[Id, int] = {}
    for at, file in enumerate(files):
        logs.append([])
        for number, row in _rows(file):
            if watchdog and (reason := watchdog.stop_reason()):
                raise Stopped(attrs.evolve(reason, during=f"reading {file}:{number}"))
            logs[-1].append(reader.line(file, number, row))
        if not logs[-1]:
            raise UsageError(f"{file}: contains no events")
        for line in logs[-1]:
            if line.node and owners.setdefault(line.node, at) != at:
                raise UsageError(
                    f"{line.place}: {line.node} also has lines in {files[owners[line.node]]}, so"
                    " their order is unknown: put each node's lines in one file"
                )
    return logs


def _rows(file: str) -> Iterator[tuple[int, bytes]]:
    try:
        with Path(file).open("rb") as rows:
            yield from ((number, row) for number, row in enumerate(rows, 1) if row.strip())
    except OSError as error:
        raise UsageError(f"{file}: {error.strerror or error}") from error


class _Reader:
    def __init__(self, start: Simulation) -> None:
        self._start = start
        self._ids = {str(id): id for id in start.processes}
        handlers = start.system.model_cache.table
        faults = allowed_faults(start.system)
        self._messages = {h.message.__name__: h.message for h in handlers if h.message}
        ends = (end for name in faults for end in _ENDS.get(name, ()))
        self._events = [*dict.fromkeys((*map(action_name, handlers), *faults, *ends))]

    def line(self, file: str, number: int, row: bytes) -> LogLine:
        try:
            text = row.decode("utf-8-sig").strip()
            return self._parsed(file, number, text, json.loads(text))
        except json.JSONDecodeError as error:
            raise UsageError(f"{file}:{number}: not JSON: {error.msg}") from error
        except (ValueError, RecursionError) as error:
            raise UsageError(f"{file}:{number}: {error}") from error

    def _parsed(self, file: str, number: int, text: str, data: Any) -> LogLine:
        if not isinstance(data, dict):
            raise ValueError("not a JSON object")
        for key, value in data.items():
            _require(key, _KEYS, "a line has no key")
            if not isinstance(value, _KEYS[key][0]):
                raise ValueError(f"{key!r} is not {_KEYS[key][1]}")
        node, peer = (self._process(data.get(key)) for key in ("node", "from"))
        event = data.get("event")
        message = data.get("message", {})
        fields = {(part, n): v for part in ("state", "view") for n, v in data.get(part, {}).items()}
        if event is not None:
            _require(event, self._events, "the model and its fault budgets have no event")
        elif not fields or peer or message:
            raise ValueError("a line needs 'event', or else only 'node' with 'state' or 'view'")
        if event in self._messages:
            for name in message:
                _require(name, _names(self._messages[event]), f"{event} has no field")
        elif message and event not in ("drop", MESSAGE_LOST, "duplicate"):
            raise ValueError(f"{event} is not a message, so the line cannot have 'message'")
        for part, name in fields:
            if node is None:
                raise ValueError(f"a line with {part!r} needs 'node'")
            _require(name, self._fields(node, part), f"the {part} of {node} has no field")
        return LogLine(file, number, text, node, event, peer, message, fields, data.get("time"))

    def _process(self, name: str | None) -> Id | None:
        if name is not None:
            _require(name, self._ids, "the model has no node")
        return self._ids.get(name or "")

    def _fields(self, node: Id, part: str) -> list[str]:
        if part == "view":
            return _names(type(self._start.views.get(str(node))))
        if not self._start.plan.subject.has_plain_states:
            raise ValueError("an implementation has no readable 'state': use 'view'")
        return _names(type(self._start.local(node)))


def _names(cls: Any) -> list[str]:
    return [*attrs.fields_dict(cls)] if is_record(cls) else [*getattr(cls, "_fields", ())]


def _require(name: str, known: Any, problem: str) -> None:
    if name not in known:
        raise ValueError(_unknown(name, known, problem))


def _unknown(name: str, known: Any, problem: str) -> str:
    return f"{problem} {name!r}{did_you_mean(name, known)}; there are: {', '.join(known) or 'none'}"


def matches(value: Any, data: Any) -> bool:
    """Whether JSON data describes a value. An object may name only some fields of a record."""
    if isinstance(value, Enum):
        return str(data).lower() == str(value.name).lower() or matches(value.value, data)
    if isinstance(value, Id):
        return bool(data == str(value))
    if isinstance(value, Epoch):
        # A number gives the round alone. A string is as in traces, such as "2.n1".
        return data == str(value) if isinstance(data, str) else matches(value._round, data)
    if isinstance(value, Mapping) and isinstance(data, dict):
        # JSON has only strings as keys.
        entries = frozenset((short(plain(key)), part) for key, part in value.items())
        return matches(entries, [[key, part] for key, part in data.items()])
    if isinstance(data, dict):
        names = _names(type(value))
        return bool(names or not data) and all(
            name in names and matches(getattr(value, name), part) for name, part in data.items()
        )
    if not isinstance(data, list):
        return isinstance(value, bool) == isinstance(data, bool) and bool(value == data)
    if not isinstance(value, tuple | frozenset) or len(value) != len(data):
        return False
    if isinstance(value, tuple):
        return all(map(matches, value, data))
    table = [[matches(member, item) for item in data] for member in value]
    return all(map(any, table)) and all(map(any, zip(*table, strict=True)))


def wrong_type(name: str, values: Sequence[Any], data: Any, ids: Sequence[Id] = ()) -> str:
    """Why JSON data cannot describe a field, given the values that it is known to take; "" if it may.

    null fits every field, and any data fits a field that has only been None.

    Args:
        ids: All nodes.
    """
    values = [value for value in values if value is not None]
    if data is None or not values:
        return ""
    kinds = dict.fromkeys(kind for value in values for kind in _json_kinds(value))
    if _json_kinds(data)[0] not in kinds:
        given = f"{json.dumps(data, ensure_ascii=False)} is {_json_kinds(data)[0]}"
        return f"{name} has the wrong type: {given}, but the model has {' or '.join(kinds)}"
    if problem := _unknown_member(name, values, data, ids):
        return problem
    for part_name, part_values, part_data in _parts(name, values, data):
        if problem := wrong_type(part_name, part_values, part_data, ids):
            return problem
    return ""


def _unknown_member(name: str, values: Sequence[Any], data: Any, ids: Sequence[Id]) -> str:
    """The error if a field holds only nodes or enum members, and the data names none; else ""."""
    classes: dict[Any, None] = dict.fromkeys(map(type, values))
    if not all(map(_has_fixed_members, classes)):
        return ""
    members = [member for cls in classes for member in (ids if cls is Id else cls)]
    if any(matches(member, data) for member in (*members, *values)):
        return ""
    names = [str(m) if isinstance(m, Id) else m.name.lower() for m in members]
    return _unknown(str(data), names, f"{name} has no value")


def _has_fixed_members(cls: type) -> bool:
    return cls is Id or (issubclass(cls, Enum) and not issubclass(cls, Flag))


def _parts(name: str, values: Sequence[Any], data: Any) -> list[tuple[str, list[Any], Any]]:
    """The name, the known values and the data of each field of an object or item of an array."""
    if isinstance(data, dict):
        return [(f"{name}.{n}", [getattr(v, n, None) for v in values], d) for n, d in data.items()]
    if isinstance(data, list):
        items = [item for value in values if isinstance(value, tuple | frozenset) for item in value]
        return [(f"{name}[{at}]", items, item) for at, item in enumerate(data)]
    return []


def _json_kinds(value: Any) -> tuple[str, ...]:
    """The kinds of JSON data that can describe a value."""
    if isinstance(value, Enum):
        return ("a string", *_json_kinds(value.value))
    if isinstance(value, Epoch):
        return ("a number", "a string")
    if isinstance(value, bool):
        return ("a boolean",)
    if isinstance(value, int | float):
        return ("a number",)
    if isinstance(value, Id | str):
        return ("a string",)
    array = ("an array",) if isinstance(value, list | tuple | frozenset) else ()
    return array if array and not _names(type(value)) else (*array, "an object")
