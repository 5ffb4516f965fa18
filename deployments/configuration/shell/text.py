"""Strings with unknown parts, and lines that keep their origin.

An unknown part is its name, shifted into a private-use plane of Unicode. It therefore survives
concatenation, quoting and word splitting, and no literal in a pattern matches it.
"""

import re
from collections.abc import Iterable, Sequence
from functools import lru_cache
from typing import NamedTuple, Self

from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.settings import Setting
from splitbrain.configuration.sources import Source

#: The most characters in a value or a file, and the most words in a list.
MAX_SIZE = 500_000
MAX_WORDS = 2_000

_PLANE = 0xF0000
_OPEN = "\U000ffffd"
_UNSET = "\U000ffffc"
_NAME = "[\U000f0000-\U000ffffb]"
UNKNOWN = re.compile(f"[{_OPEN}{_UNSET}]{_NAME}*|{_NAME}+")
UNSET = re.compile(f"{_UNSET}{_NAME}*")


class UndecidableError(Exception):
    """An operation is unsupported, or needs a value that is unknown."""


class LimitError(Exception):
    """A script needs too many steps or too much memory."""


def limit(size: int, maximum: int = MAX_SIZE) -> None:
    """Raise LimitError if a size is above its maximum."""
    if size > maximum:
        raise LimitError


@lru_cache(maxsize=1024)
def placeholder(name: str) -> str:
    """Return an unknown value."""
    return _OPEN + "".join(chr(_PLANE + min(ord(char), 0xFFFB)) for char in name)


def unset(name: str) -> str:
    """Return the value of a variable that only the image could set: empty in tests, else unknown."""
    return _UNSET + placeholder(name)[1:]


def is_known(text: str) -> bool:
    """Whether a string has no unknown part."""
    return text.isascii() or not UNKNOWN.search(text)


def known(text: str) -> str:
    """Return a string, or raise UndecidableError if it has an unknown part."""
    if not is_known(text):
        raise UndecidableError
    return text


def derived(text: str, fallback: str) -> str:
    """Return an unknown value that is named after the first unknown part of `text`."""
    return placeholder(next(iter(names(text)), fallback))


def names(text: str) -> tuple[str, ...]:
    """Return the names of the unknown parts."""
    return tuple(dict.fromkeys(map(_name, UNKNOWN.finditer(text))))


def _name(match: re.Match[str]) -> str:
    return "".join(chr(ord(char) - _PLANE) for char in match[0].lstrip(_OPEN + _UNSET)) or "value"


def render(text: str) -> str:
    """Write unknown parts as `${NAME}`."""
    return UNKNOWN.sub(lambda match: f"${{{_name(match)}}}", text)


def _encode(text: str, missing: Iterable[str]) -> tuple[str, tuple[str, ...]]:
    conditions = tuple(name for name in missing if f"${{{name}}}" not in text)
    for name in missing:
        text = text.replace(f"${{{name}}}", placeholder(name))
    return text, conditions


def from_setting(setting: Setting) -> str:
    """Return the value of a setting, with its unresolved variables as unknown parts."""
    value = setting.value if isinstance(setting.value, str) else " ".join(setting.value or ())
    text, conditions = _encode(value, setting.missing)
    return placeholder(conditions[0]) if conditions else text


def to_setting(name: str, text: str, place: Place, conditions: tuple[str, ...] = ()) -> Setting:
    """The inverse of `from_setting`."""
    return Setting(name, render(text), place, names(text) + conditions)


class Argument(str):
    """An expanded word, with the origin of each of its lines."""

    places: Sequence[Place]

    def __new__(cls, text: str, places: Sequence[Place]) -> Self:
        argument = super().__new__(cls, text)
        argument.places = places
        return argument


def origin(word: str, fallback: Place) -> Sequence[Place]:
    """Return the locations of the lines of a word."""
    return word.places if isinstance(word, Argument) else (fallback,)


class Line(NamedTuple):
    """A line, including its line break. It may be absent if it has `conditions`."""

    text: str
    place: Place
    conditions: tuple[str, ...] = ()

    @property
    def opaque(self) -> bool:
        """Whether it starts with an unknown part, and so may stand for any number of lines."""
        return bool(UNKNOWN.match(self.text.lstrip()))


Text = tuple[Line, ...]


def split_lines(text: str, places: Sequence[Place], conditions: tuple[str, ...] = ()) -> Text:
    """Split a string into lines. The last location applies to all remaining lines."""
    limit(len(text))
    return tuple(
        Line(line, places[min(index, len(places) - 1)], conditions)
        for index, line in enumerate(re.findall(r"[^\n]*\n|[^\n]+", text))
    )


def concatenate(first: Text, second: Text) -> Text:
    """Append a text, continuing an unterminated last line."""
    limit(sum(len(line.text) + 10 for line in first + second))
    if not first or not second or first[-1].text.endswith("\n"):
        return first + second
    last = first[-1]
    following = second[0]
    conditions = last.conditions + (following.conditions if following.text.strip() else ())
    return (*first[:-1], Line(last.text + following.text, last.place, conditions), *second[1:])


def flatten(lines: Text) -> str:
    """Join lines. A conditional line becomes unknown."""
    return "".join(
        derived(line.text, f"line_{line.place.line}") + "\n" if line.conditions else line.text
        for line in lines
    )


@lru_cache(maxsize=32)
def from_source(source: Source) -> Text:
    """Split a source into lines."""
    lines = []
    for number, line in enumerate(re.findall(r"[^\n]*\n|[^\n]+", source.text), 1):
        text, conditions = _encode(line, source.missing.get(number, ()))
        lines.append(Line(text, source.place(number), conditions))
    return tuple(lines)


def to_source(lines: Text, name: str, fallback: Place) -> Source:
    """The inverse of `from_source`."""
    places = tuple(line.place for line in lines) or (fallback,)
    missing = {
        number: names(line.text) + line.conditions
        for number, line in enumerate(lines, 1)
        if (line.conditions or not is_known(line.text)) and line.text.strip()
    }
    text = render("".join(line.text for line in lines))
    return Source(places[0].file, text, places=places, missing=missing, name=render(name))


def unescape(text: str) -> str:
    """Apply the backslash escapes of C."""
    letters = dict(zip("abefnrtv\\", "\a\b\x1b\f\n\r\t\v\\", strict=True))

    def character(match: re.Match[str]) -> str:
        code = match[1]
        return letters.get(code) or chr(int(code[1:], 16) if code[0] == "x" else int(code, 8))

    return re.sub(r"\\([abefnrtv\\]|x[0-9a-fA-F]{1,2}|0?[0-7]{1,3})", character, text)
