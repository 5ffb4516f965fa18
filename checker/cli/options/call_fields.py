"""For `--profile`: the fields of a handler's arguments that make its calls distinct."""

from collections import defaultdict
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import attrs

from splitbrain.spec.inspection.annotations import signature_of
from splitbrain.spec.values import Id, Interned

#: The number of a handler's first calls that are analysed. An even sample would be too sparse to
#: contain calls that differ in one field.
KEPT = 20_000


class Field(NamedTuple):
    """without: the calls that are distinct if the field is ignored. values: its distinct values."""

    name: str
    without: int
    values: int


class CallLog:
    """The number of calls of one handler, and the arguments of the first ones."""

    def __init__(self, method: Callable[..., Any]) -> None:
        self._names = dict(enumerate(signature_of(method).parameters))
        self.count = 0
        self.kept: list[tuple[Any, ...]] = []

    def add(self, arguments: tuple[Any, ...]) -> None:
        """Record a call. The replies of a poll are copied, because the handler may change them."""
        self.count += 1
        if self.count <= KEPT:
            self.kept.append(tuple(dict(a) if isinstance(a, dict) else a for a in arguments))

    def analyse(self) -> tuple[int, list[Field]]:
        """Return the number of distinct calls, and the fields that vary, the most costly first."""
        number = Interned[Any]().number
        # For each field and call, the numbers of its values. A poll has one value per reply.
        columns: dict[str, list[tuple[int, ...]]] = defaultdict(lambda: [()] * len(self.kept))
        for row, arguments in enumerate(self.kept):
            for at, argument in enumerate(arguments):
                for name, value in _fields(self._names.get(at, f"argument {at + 1}"), argument):
                    columns[name][row] += (number(value),)

        def distinct(ignored: str = "") -> int:
            others = (column for name, column in columns.items() if name != ignored)
            return len(set(zip(*others, strict=True)))

        fields = [
            Field(name, distinct(name), values)
            for name, column in columns.items()
            if (values := len(set().union(*column))) > 1
        ]
        return distinct(), sorted(fields, key=lambda field: (field.without, -field.values))


def _fields(name: str, value: Any) -> Iterator[tuple[str, Any]]:
    """Yield the named parts of an argument, which together determine it."""
    if isinstance(value, dict):
        yield f"{name}.keys()", tuple(value)
        for reply in value.values():
            yield from _fields(f"{name}[*]", reply)
        return
    cls = type(value)
    names = attrs.fields_dict(cls) if attrs.has(cls) else getattr(cls, "_fields", None)
    yield f"type({name})", cls.__qualname__
    if names is None or cls is Id:
        yield name, value
    else:
        yield from ((f"{name}.{field}", getattr(value, field)) for field in names)
