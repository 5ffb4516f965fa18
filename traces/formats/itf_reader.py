"""Reading parsed JSON with errors that say where in the file something is wrong."""

import re
from collections.abc import Sequence
from typing import Any, TypeVar

from attrs import frozen

from splitbrain.traces.errors import TraceError
from splitbrain.traces.formats.versions import version_problem
from splitbrain.traces.plain import LARGEST_NUMBER
from splitbrain.traces.trace import Trap

W = TypeVar("W", bound=str)

_CONTAINERS = ("#tup", "#set", "#map", "#bigint")
#: The values of each field of `harness` that this release can replay.
HARNESS_VALUES: dict[str, tuple[Any, ...]] = {
    "random": ("repeated", "varied"),
    "recovery": (1, 2, 3, 4),
    "locks": (1, 2, 3, 4),
}


@frozen
class ItfNode:
    """A value in a file, with its path."""

    file: str
    where: str
    value: Any

    def wrong(self, what: str) -> TraceError:
        """The error to raise for this value."""
        place = f"{self.where}: " if self.where else ""
        return TraceError(f"{self.file}: {place}{what}")

    def at(self, key: str) -> ItfNode:
        """A field that must be there."""
        child = self.maybe(key)
        if child is None:
            raise self.wrong(f'has no "{key}"')
        return child

    def maybe(self, key: str) -> ItfNode | None:
        """A field that may be missing."""
        if not isinstance(self.value, dict):
            raise self.wrong("must be an object")
        if key not in self.value:
            return None
        return ItfNode(self.file, f"{self.where}.{key}".lstrip("."), self.value[key])

    def check_version(self, newest: int) -> None:
        """Reject an object whose `version` field names a format that this release cannot read."""
        version = self.maybe("version")
        if version and (problem := version_problem(version.value, newest)):
            raise self.wrong(problem)

    def items(self) -> tuple[ItfNode, ...]:
        """The items of a list."""
        if not isinstance(self.value, list):
            raise self.wrong("must be a list")
        return tuple(
            ItfNode(self.file, f"{self.where}[{index}]", item)
            for index, item in enumerate(self.value)
        )

    def string(self) -> str:
        """A string."""
        if not isinstance(self.value, str):
            raise self.wrong("must be a string")
        self.check()
        return self.value

    def one_of(self, words: Sequence[W]) -> W:
        """Its value, which must be one of these words."""
        for word in words:
            if word == self.value:
                return word
        raise self.wrong(f"must be one of {', '.join(words)}")

    def strings(self) -> tuple[str, ...]:
        """A list of strings."""
        return tuple(item.string() for item in self.items())

    def name(self, lanes: Sequence[str]) -> str:
        """The name of a process."""
        if self.string() not in lanes:
            raise self.wrong(f"{self.value} is not a process; the processes are {', '.join(lanes)}")
        return self.string()

    def names(self, lanes: Sequence[str]) -> tuple[str, ...]:
        """A list of names of processes."""
        return tuple(item.name(lanes) for item in self.items())

    def pair(self, lanes: Sequence[str]) -> tuple[str, str]:
        """A list of two names of processes."""
        names = self.names(lanes)
        if len(names) != 2:
            raise self.wrong("must be a pair of processes")
        return names[0], names[1]

    def step(self, first: int, last: int) -> int:
        """The number of a step from `first` to `last`."""
        if type(self.value) is not int or not first <= self.value <= last:
            raise self.wrong(f"must be the number of a step from {first} to {last}")
        return self.value

    def count(self) -> int:
        """An integer that is not negative."""
        if type(self.value) is not int or self.value < 0:
            raise self.wrong("must be an integer of at least 0")
        return self.value

    def inside_set(self) -> ItfNode:
        """The list inside a set."""
        return self.at("#set")

    def inside_tuple(self) -> ItfNode:
        """The list inside a tuple."""
        return self.at("#tup")

    def mapping(self, lanes: Sequence[str]) -> list[tuple[str, ItfNode]]:
        """The pairs of a map whose keys are processes."""
        return self.at("#map").entries(lanes)

    def entries(self, lanes: Sequence[str] = ()) -> list[tuple[str, ItfNode]]:
        """A list of pairs whose keys are strings; with `lanes`, names of processes."""
        pairs = []
        for item in self.items():
            parts = item.items()
            if len(parts) != 2:
                raise item.wrong("must be a pair of a key and a value")
            pairs.append((parts[0].name(lanes) if lanes else parts[0].string(), parts[1]))
        return pairs

    def record(self) -> dict[str, Any]:
        """An object whose fields hold plain data."""
        if not isinstance(self.value, dict):
            raise self.wrong("must be an object")
        for key in self.value:
            ItfNode(self.file, f"a name in {self.where}", key).check()
            if key.startswith("#"):
                raise self.wrong(f'must be a record, not a "{key}"')
            self.at(key).check()
        return dict(self.value)

    def check(self) -> None:
        """Refuse values that are not plain data in the encoding of the format."""
        value = self.value
        if isinstance(value, str):
            try:
                value.encode()
            except UnicodeEncodeError:
                raise self.wrong("contains a lone surrogate") from None
            return
        if isinstance(value, bool):
            return
        if isinstance(value, int):
            if abs(value) > LARGEST_NUMBER:
                raise self.wrong('a number this large must be written as {"#bigint": "..."}')
            return
        if isinstance(value, list):
            for item in self.items():
                item.check()
            return
        if not isinstance(value, dict):
            raise self.wrong(f"{value!r} is not valid in the Informal Trace Format")
        special = next((key for key in value if key.startswith("#")), None)
        if special is None:
            self.record()
        elif special not in _CONTAINERS or len(value) > 1:
            raise self.wrong(f'"{special}" is not supported')
        elif special == "#bigint":
            if not re.fullmatch("-?[0-9]+", self.at(special).string()):
                raise self.wrong('"#bigint" must hold the digits of a number')
        else:
            self.at(special).check_list(pairs=special == "#map")

    def check_list(self, *, pairs: bool) -> None:
        """Refuse a list whose items are not plain data, or (for a map) not pairs of it."""
        for item in self.items():
            item.check()
            if pairs and len(item.items()) != 2:
                raise item.wrong("must be a pair of a key and a value")


def read_harness(harness: ItfNode | None) -> dict[str, Any]:
    """The rules under which real code ran. A replay under other rules could have another result."""
    if harness is None:
        return {}
    advice = "if a newer release wrote this file, upgrade splitbrain"
    rules = harness.record()
    for name, value in rules.items():
        if name not in HARNESS_VALUES:
            raise harness.wrong(f"unknown key {name!r}; {advice}")
        # In Python, True equals 1.
        if isinstance(value, bool) or value not in HARNESS_VALUES[name]:
            known = " or ".join(map(repr, HARNESS_VALUES[name]))
            raise harness.at(name).wrong(f"must be {known}, not {value!r}; {advice}")
    return rules


def read_names(table: ItfNode | None) -> dict[str, str]:
    """An optional object whose fields are strings."""
    return {name: table.at(name).string() for name in table.record()} if table else {}


def read_trap(
    first: ItfNode | None,
    loop: ItfNode | None,
    bounds: ItfNode | None,
    last: int,
    shift: ItfNode | None = None,
) -> Trap | None:
    """The trap in which a run of `last` steps ends, if it does. Only a fair lasso has a shift."""
    if first is None:
        for node in (loop, bounds, shift):
            if node:
                raise node.wrong('is valid only in a trace with a "trap"')
        return None
    if bounds is not None:
        if loop is not None:
            raise loop.wrong("a suspected trap cannot have a loop")
        return Trap(first.step(last, last), None, bounds.strings())
    trapped = first.step(0, last)
    if shift is not None:
        if type(shift.value) is not int or abs(shift.value) > 10**6:
            raise shift.wrong("must be an integer of at most a million")
        # A loop from the last state to itself is stuttering.
        begin = last if loop is None else loop.step(trapped, last)
        return Trap(trapped, None if begin == last else begin, fair=True, shift=shift.value)
    return Trap(trapped, None if loop is None else loop.step(trapped, last - 1))
