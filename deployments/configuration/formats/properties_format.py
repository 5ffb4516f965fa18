r"""Java's `.properties` files, as `java.util.Properties.load` reads them.

A name ends at the first `=`, `:` or blank; a backslash before one of these makes it part of the name. A
backslash at the end of a line takes in the next, without its leading blanks. `\uXXXX` is a character. A
line that begins with `#` or `!` is a comment, and nothing else is: `a=1 # b` sets a to `1 # b`. Of a
repeated name the last counts.

Our own, for the readers that there are do not tell columns, and take quadratic time for a file of
continued lines.
"""

import re
from collections.abc import Iterator, Mapping

from attrs import frozen

from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.formats.substitution import Substitution
from splitbrain.configuration.formats.yaml_format import MOST_SETTINGS
from splitbrain.configuration.settings import Document, Setting
from splitbrain.traces.characters import printable

BLANKS = " \t\f"
_LINE_END = re.compile(r"\r\n|\r|\n")
_ENTRY = re.compile(r"((?:[^\\=: \t\f]|\\.)*)[ \t\f]*[=:]?[ \t\f]*(.*)", re.DOTALL)
_ESCAPE = re.compile(r"\\(u[0-9A-Fa-f]{4}|.)", re.DOTALL)
_CONTROL = {"t": "\t", "n": "\n", "f": "\f", "r": "\r"}


@frozen
class PropertyEntry:
    """A name and its text, and where the name begins."""

    name: str
    text: str
    place: Place


def read_properties(file: str, text: str, environ: Mapping[str, str]) -> Document:
    """The settings of such a text, with `${NAME}` replaced in their values."""
    found = {entry.name: entry for entry in entries(file, text)}
    substitution = Substitution(environ, {name: entry.text for name, entry in found.items()})
    settings = {}
    for name, entry in found.items():
        value, missing = substitution.replace(name, entry.place, entry.text)
        settings[printable(name)] = Setting(printable(name), value, entry.place, missing)
    return Document(file, settings, "properties")


def entries(file: str, text: str) -> Iterator[PropertyEntry]:
    """Yield the entry of each line in order, including repeated names. Raises ConfigurationError."""
    for count, (place, line) in enumerate(_logical_lines(file, text)):
        if count == MOST_SETTINGS:
            raise InputError(Place(file, 1), f"more than {MOST_SETTINGS} settings")
        match = _ENTRY.fullmatch(line)
        assert match, line  # it takes any text that does not end within an escape
        yield PropertyEntry(_unescaped(place, match[1]), _unescaped(place, match[2]), place)


def _logical_lines(file: str, text: str) -> Iterator[tuple[Place, str]]:
    """Each line that is no comment, with those that continue it, and where it begins."""
    parts: list[str] = []
    place = Place(file, 1)
    for number, line in enumerate(_LINE_END.split(text), 1):
        said = line.lstrip(BLANKS)
        if not parts:
            if said[:1] in ("", "#", "!"):
                continue
            place = Place(file, number, len(line) - len(said) + 1)
        continued = (len(said) - len(said.rstrip("\\"))) % 2 == 1
        said = said[:-1] if continued else said
        if said:
            parts.append(said)
        if parts and not continued:
            yield place, "".join(parts)
            parts = []
    if parts:
        yield place, "".join(parts)


def _unescaped(place: Place, text: str) -> str:
    def character(match: re.Match[str]) -> str:
        escape = match[1]
        if escape == "u":
            raise InputError(
                place,
                "\\u needs four hexadecimal digits, as in \\u00e9; Java refuses the file;"
                " a backslash itself is written \\\\",
            )
        return chr(int(escape[1:], 16)) if len(escape) > 1 else _CONTROL.get(escape, escape)

    return _ESCAPE.sub(character, text)
