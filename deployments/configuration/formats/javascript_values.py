"""Located JavaScript values, and the operators and methods that are folded on constants."""

import operator
from collections.abc import Callable, Sequence
from enum import IntEnum
from typing import Any

from attrs import define

from splitbrain.configuration.diagnostics import Place

#: Limit on the length of a string or an array.
MAX_LENGTH = 10_000
#: Stands for an unknown part of a string.
GAP = "$_"
_NUMERIC: dict[str, Callable[[Any, Any], Any]] = {
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
}


class Unknown(IntEnum):
    """Why a value is not constant."""

    #: It is the result of a call, such as a server's response.
    RESULT = 1
    #: It depends on a missing variable or an unsupported construct.
    INPUT = 2


@define(eq=False)
class Value:
    """data: a str, float, bool, None, Unknown or function, or a list or dict of values."""

    place: Place
    data: Any = None

    @classmethod
    def of(cls, place: Place, data: Any) -> Value:
        """Return a deep copy of Python data, which may contain values."""
        if isinstance(data, Value):
            return cls.of(data.place, data.data)
        if isinstance(data, dict):
            data = {key: cls.of(place, value) for key, value in data.items()}
        elif isinstance(data, list):
            data = [cls.of(place, value) for value in data]
        return cls(place, float(data) if type(data) is int else data)

    @property
    def doubt(self) -> Unknown | None:
        """Why it is not constant, if it is not."""
        if isinstance(self.data, Unknown):
            return self.data
        return Unknown.INPUT if isinstance(self.data, str) and GAP in self.data else None

    @property
    def truthy(self) -> bool:
        return isinstance(self.data, list | dict) or bool(self.data)

    @property
    def text(self) -> str:
        """The value as a string, with a gap if it is unknown."""
        if isinstance(self.data, float):
            return f"{self.data:.15g}"
        return self.data if isinstance(self.data, str) else f"{GAP}{self.place.line}"

    @property
    def entries(self) -> dict[str, Value]:
        return self.data if isinstance(self.data, dict) else {}

    @property
    def elements(self) -> list[Value]:
        return self.data if isinstance(self.data, list) else []

    def get(self, key: str) -> Value:
        """Return a property or an element."""
        if self.doubt or GAP in key:
            return Value(self.place, self.doubt or Unknown.INPUT)
        if isinstance(self.data, list | str) and key == "length":
            return Value.of(self.place, len(self.data))
        if isinstance(self.data, list | str) and key.isdecimal() and int(key[:9]) < len(self.data):
            element = self.data[int(key[:9])]
            return element if isinstance(element, Value) else Value(self.place, element)
        return self.entries.get(key) or Value(self.place)

    def size(self, budget: int = MAX_LENGTH) -> int:
        """Count the values in it, stopping above `budget`: they may be shared or cyclic."""
        queue = [self]
        for value in queue:
            if len(queue) > budget:
                break
            queue += value.elements or value.entries.values()
        return len(queue)


def doubt_of(values: Sequence[Value]) -> Unknown:
    """Return why a value that is computed from these, and was not folded, is unknown."""
    return max(filter(None, (value.doubt for value in values)), default=Unknown.INPUT)


def binary(symbol: str, left: Value, right: Value) -> Any:
    """Fold a binary operator."""
    kinds = {type(left.data), type(right.data)}
    if symbol == "+" and str in kinds:
        return (left.text + right.text)[:MAX_LENGTH]
    if kinds == {float} and symbol in _NUMERIC:
        return _NUMERIC[symbol](left.data, right.data)
    comparable = symbol in ("===", "!==") or (symbol in ("==", "!=") and len(kinds) == 1)
    if comparable and not (left.doubt or right.doubt):
        return (len(kinds) == 1 and left.data == right.data) == (symbol[0] == "=")
    return doubt_of((left, right))


def string_method(receiver: Value, name: str, arguments: Sequence[Value]) -> Any:
    """Fold a method of a string."""
    if not any(value.doubt for value in (receiver, *arguments)):
        match name, [argument.data for argument in arguments]:
            case "split", [str(separator)] if separator:
                return receiver.text.split(separator)
            case "includes", [str(part)]:
                return part in receiver.text
            case "startsWith", [str(part)]:
                return receiver.text.startswith(part)
            case "trim", []:
                return receiver.text.strip()
    return Unknown.INPUT


def array_query(items: list[Value], name: str, arguments: Sequence[Value]) -> Any:
    """Fold a method that leaves its array unchanged, or return None."""
    data = [argument.data for argument in arguments]
    if any(argument.doubt for argument in arguments):
        return None
    if name == "concat":
        added = []
        for argument in arguments:
            if type(argument.data) is list:
                added += argument.data
            else:
                added.append(argument)
        return items + added if len(items) + len(added) <= MAX_LENGTH else None
    if name == "slice" and all(index in range(MAX_LENGTH) for index in data):
        return items[int(data[0]) : int(data[1]) if len(data) > 1 else None]
    if name == "join":
        return arguments[0].text.join(item.text for item in items)[:MAX_LENGTH]
    if name == "includes" and len(data) == 1 and not any(item.doubt for item in items):
        return any(binary("===", item, arguments[0]) for item in items)
    return None
