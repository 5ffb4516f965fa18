"""Model values as plain data in the encoding of the Informal Trace Format (Apalache, ADR 015).

`plain` turns the values of a model into strings, numbers and containers of them, by their structure
alone: it knows no model and no engine. `short` writes plain data for the eyes of a person.
"""

import json
import re
from collections.abc import Iterable, Mapping
from decimal import Decimal
from enum import Enum
from typing import Any

import attrs

#: Integers up to here are written as JSON numbers: every JSON reader keeps them exactly.
LARGEST_NUMBER = 2**53 - 1

#: `None`, as Quint and Apalache write the empty case of an option type.
NOTHING: Mapping[str, Any] = {"tag": "None", "value": {"#tup": []}}

#: The property name of a trace in which the model itself fails. No function can have this name. The
#: last step of such a trace is the failing event, with the error as its note and an unchanged state.
#: If the evaluation of a state fails instead, the kind of the last action is "property",
#: "view" or "history".
MODEL_ERROR = "model-error"


class NamedItems(dict[str, Any]):
    """A named tuple. It is compared and stored as any tuple, and only `with_names` shows its names.

    Files and step labels identify a tuple by its items, so the names must not be part of the data.
    """

    class_name: str
    field_names: tuple[str, ...]

    @classmethod
    def of(cls, class_name: str, field_names: Iterable[str], items: list[Any]) -> NamedItems:
        """The constructor stays that of `dict`, with which libraries copy a mapping."""
        data = cls({"#tup": items})
        data.class_name = class_name
        data.field_names = tuple(field_names)
        return data


def plain(value: Any) -> Any:
    """`value` as data that JSON can hold; the same value gives the same data in every process."""
    if value is None:
        return dict(NOTHING)
    if isinstance(value, Enum):
        # An empty Flag has no name.
        return value.name or f"{type(value).__name__}({value.value})"
    if isinstance(value, bool):
        return value
    if isinstance(value, str):
        return str(value)
    if isinstance(value, int):
        # `str` refuses an integer of more than 4,300 digits.
        return int(value) if abs(value) <= LARGEST_NUMBER else {"#bigint": str(Decimal(value))}
    if getattr(value, "is_id", False) is True:
        return str(value)
    if getattr(value, "is_epoch", False) is True:
        return int(text) if (text := repr(value)).isdecimal() else text
    if attrs.has(type(value)):
        # A message of an implementation is shown as its label.
        if hasattr(value, "__trace__"):
            return {"type": value.__trace__()}
        fields = {name: plain(getattr(value, name)) for name in attrs.fields_dict(type(value))}
        return _record(type(value).__name__, fields)
    if isinstance(value, tuple):
        items = [plain(item) for item in value]
        if hasattr(value, "_fields"):
            return NamedItems.of(type(value).__name__, value._fields, items)
        return {"#tup": items}
    if isinstance(value, list):
        return [plain(item) for item in value]
    if isinstance(value, (frozenset, set)):
        return {"#set": sorted((plain(item) for item in value), key=order)}
    if hasattr(value, "stored_form"):
        # A mapping or a float in the view of real code, which stored traces have in this form.
        return plain(value.stored_form)
    if isinstance(value, Mapping):
        pairs = [[plain(key), plain(item)] for key, item in value.items()]
        return {"#map": sorted(pairs, key=lambda pair: order(pair[0]))}
    raise TypeError(
        f"a value of type {type(value).__qualname__} cannot be stored in a trace: {value!r} "
        "(use bool, int, str, None, tuple, list, frozenset, a mapping, an enum or an attrs class)"
    )


def _record(class_name: str, fields: Mapping[str, Any]) -> dict[str, Any]:
    record: dict[str, Any] = {"type": class_name}
    for name, value in fields.items():
        key = name
        # "type" holds the class name, so a field of that name becomes "type_".
        while name == "type" and key in fields:
            key += "_"
        record[key] = value
    return record


def with_names(data: Any) -> Any:
    """Plain data in which each named tuple is a record, for people to read."""
    if isinstance(data, NamedItems):
        fields = zip(data.field_names, with_names(data["#tup"]), strict=True)
        return _record(data.class_name, dict(fields))
    if isinstance(data, dict):
        return {key: with_names(value) for key, value in data.items()}
    if isinstance(data, list):
        return [with_names(item) for item in data]
    return data


def without_names(data: Any) -> Any:
    """Plain data as it is read from a file."""
    if isinstance(data, dict):
        return {key: without_names(value) for key, value in data.items()}
    if isinstance(data, list):
        return [without_names(item) for item in data]
    return data


def order(data: Any) -> tuple[list[str | Decimal], str]:
    """A sort key for plain data that puts n2 before n10 and never depends on hashing."""
    text = json.dumps(data, sort_keys=True)
    # The split alternates text and digits, so that lists compare text with text.
    parts = re.split("([0-9]+)", text)
    return [Decimal(part) if index % 2 else part for index, part in enumerate(parts)], text


def short(data: Any) -> str:
    """Plain data as one compact line: `{n1, n2}`, `Vote(term 2)`, `-` for nothing.

    Fields of a record that hold nothing are left out, unless all of them do. A record that tells of
    nothing but another one is written with that one's fields, and a class is not named again where
    its field is called the same: `Publish(version 2)` for `Publish(cluster Cluster(version 2))`.
    """
    if isinstance(data, bool):
        return "true" if data else "false"
    if isinstance(data, int):
        return str(data)
    if isinstance(data, str):
        return data or '""'
    if isinstance(data, (list, tuple)):
        return f"[{_joined(data)}]"
    if not isinstance(data, Mapping):
        raise TypeError(f"{data!r} is not plain data: pass it through `plain` first")
    if data == NOTHING:
        return "-"
    if "#tup" in data:
        return f"({_joined(data['#tup'])})"
    if "#set" in data:
        return f"{{{_joined(data['#set'])}}}"
    if "#map" in data:
        pairs = (f"{short(key)}: {short(value)}" for key, value in data["#map"])
        return f"{{{', '.join(pairs)}}}"
    if "#bigint" in data:
        return str(data["#bigint"])
    fields = _fields(data)
    if "type" not in data:
        return f"({fields})"
    return f"{data['type']}({fields})" if fields else str(data["type"])


def _fields(data: Mapping[str, Any]) -> str:
    fields = {key: value for key, value in data.items() if key != "type"}
    told = {key: value for key, value in fields.items() if not _empty(value)} or fields
    if len(told) == 1 and is_record(*told.values()):
        return _fields(*told.values())
    return ", ".join(field_text(key, value) for key, value in told.items())


def omitted_fields(data: Any) -> list[str]:
    """The fields of a record that `short` leaves out."""
    if not is_record(data):
        return []
    empty = [key for key, value in data.items() if _empty(value)]
    return empty if len(empty) < len(data) - 1 else []


def field_text(key: str, value: Any) -> str:
    """One field of a record, as `short` writes it."""
    text = short(value)
    if is_record(value) and value["type"].lower() == key.lower():
        return key + text.removeprefix(value["type"])
    return f"{key} {text}"


def is_record(data: Any) -> bool:
    """Whether plain data stands for an instance of a class."""
    return isinstance(data, Mapping) and "type" in data


def _empty(data: Any) -> bool:
    """Whether a record's line leaves out a field with this value: nothing, or nothing in it."""
    return data in (NOTHING, {"#set": []}, {"#tup": []}, {"#map": []}, [])


def _joined(items: Any) -> str:
    return ", ".join(short(item) for item in items)
