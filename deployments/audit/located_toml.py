"""TOML values with their lines, which neither `tomllib` nor `tomlkit` records."""

import re
import tomllib
from collections.abc import Collection, Iterator, Mapping
from typing import Any, NoReturn

from attrs import evolve, frozen

from splitbrain.configuration.diagnostics import Place
from splitbrain.errors import UsageError, did_you_mean
from splitbrain.traces.characters import printable

_Keys = tuple[str | int, ...]


@frozen
class Located:
    """A value of a TOML file. Its accessors raise UsageError, with the line, for another type."""

    value: Any
    keys: _Keys
    file: str
    lines: Mapping[_Keys, int]

    def __bool__(self) -> bool:
        return self.value is not None

    @property
    def place(self) -> Place:
        """Where it stands; for an absent value, where its table does."""
        known = (self.keys[:n] for n in range(len(self.keys), 0, -1) if self.keys[:n] in self.lines)
        return Place(self.file, self.lines.get(next(known, ()), 1))

    def reject(self, problem: str) -> NoReturn:
        """Raise UsageError for this value."""
        name = ".".join(key for key in self.keys if isinstance(key, str))
        raise UsageError(printable(f"{self.place}: {name}: {problem}"))

    def __getitem__(self, key: str) -> Located:
        value = self._typed(dict, "a table", {}).get(key)
        return evolve(self, value=value, keys=(*self.keys, key))

    def entries(self) -> dict[str, Located]:
        """Return the entries of a table."""
        return {key: self[key] for key in self._typed(dict, "a table", {})}

    def only(self, known: Collection[str]) -> Located:
        """Return a table that has no other keys than these."""
        for key, entry in self.entries().items():
            if key not in known:
                hint = did_you_mean(key, known) or f"; the keys are {', '.join(known)}"
                entry.reject(f"unknown key{hint}")
        return self

    def elements(self) -> list[Located]:
        """Return the elements of an array."""
        items = enumerate(self._typed(list, "an array, as in [...]", []))
        return [evolve(self, value=item, keys=(*self.keys, at)) for at, item in items]

    def text(self, required: bool = False) -> str:
        """Return a string; "" if it is absent."""
        text: str = self._typed(str, "a string", "")
        if required and not text.strip():
            self.reject("a value is required")
        return text

    def choice(self, known: Collection[str], kind: str) -> str:
        """Return a string that is one of these, or "" if it is absent."""
        if self and self.text() not in known:
            self.reject(f"{self.value!r} is not {kind}{did_you_mean(self.value, known)}")
        return self.text()

    def scalar(self) -> str:
        """Return a string, an integer or a boolean as text. A float would turn 3.10 into 3.1."""
        value = self._typed(str | int, "a string, an integer or a boolean", "")
        return str(value).lower() if isinstance(value, bool) else str(value)

    def _typed(self, kind: Any, expected: str, default: Any) -> Any:
        if self and not isinstance(self.value, kind):
            self.reject(f"expected {expected}")
        return self.value if self else default


def parse(file: str, text: str) -> Located:
    """Return the root table. Raises UsageError."""
    try:
        return Located(tomllib.loads(text), (), file, _lines(text))
    except (ValueError, RecursionError) as error:
        line = re.search(r"at line (\d+)", str(error))
        number = line[1] if line else text.count("\n") + 1
        raise UsageError(printable(f"{file}:{number}: not valid TOML: {error}")) from None


def _lines(text: str) -> dict[_Keys, int]:
    lines: dict[_Keys, int] = {}
    lengths: dict[_Keys, int] = {}
    table: _Keys = ()
    for first, statement, parsed in _statements(text):
        if statement.lstrip().startswith("["):
            table = ()
            for key, value in ((keys[-1], value) for keys, value in _nested(parsed)):
                if isinstance(key, str):
                    table = (*table, key)
                    lines.setdefault(table, first)
                    if isinstance(value, list):
                        lengths[table] = lengths.get(table, -1) + 1
                    table = (*table, lengths[table]) if table in lengths else table
                    lines.setdefault(table, first)
            continue
        # Within a statement, keys and strings are found in their order.
        code = re.sub(r"(?m)^\s*?#.*", lambda comment: "\n" * comment[0].count("\n"), statement)
        at = 0
        for keys, value in _nested(parsed):
            word = keys[-1] if isinstance(keys[-1], str) else value
            word = next(iter(word), "") if isinstance(word, dict) else str(word)
            at = max(at, code.find(word, at))
            lines.setdefault((*table, *keys), first + code.count("\n", 0, at))
            if isinstance(keys[-1], str) or isinstance(value, str):
                at += len(word)
    return lines


def _statements(text: str) -> Iterator[tuple[int, str, dict[str, Any]]]:
    """Yield the shortest runs of lines that are valid on their own, each with its first line."""
    first = 1
    statement = ""
    for number, line in enumerate(text.split("\n"), 1):
        closes = not statement or re.search(r"[\]}]|'''|\"\"\"", line)
        statement += f"{line}\n"
        try:
            parsed = tomllib.loads(statement) if closes else None
        except tomllib.TOMLDecodeError:
            continue
        if parsed is not None:
            yield first, statement, parsed
            first = number + 1
            statement = ""


def _nested(value: Any, keys: _Keys = ()) -> Iterator[tuple[_Keys, Any]]:
    if isinstance(value, list):
        value = dict(enumerate(value))
    if not isinstance(value, dict):
        return
    for key, child in value.items():
        yield (*keys, key), child
        yield from _nested(child, (*keys, key))
