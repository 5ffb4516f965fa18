"""Settings as NAME=value lines, and as the options of a command: -Ename=value, -Des.name=value.

Files of environment variables, of Java properties, and a start command copied from a script or a
service are read, the variables that it gives to a container (-e) among them. Options that set nothing,
and the program's own path, are passed over.
"""

import re
import shlex
from collections.abc import Iterator, Mapping

from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.formats.substitution import Substitution
from splitbrain.configuration.settings import Document, Setting
from splitbrain.errors import ConfigurationError
from splitbrain.traces.characters import printable

#: Of a longer command the quotes are not looked at: shlex takes quadratic time.
MOST_CHARACTERS = 20_000
NAME = r"[A-Za-z_][\w.\-]*"
_ASSIGNMENT = re.compile(rf"(?:export\s+)?({NAME})\s*=\s*(.*)", re.DOTALL)
_OPTION = re.compile(rf"(-Des\.|-Delasticsearch\.|-E|-D|--)({NAME})=(.*)", re.DOTALL)
_HAS_OPTION = re.compile(rf"(?:^|[\s\"'])(?:-E\s*|-D|--|-e\s+[\"']?){NAME}=")


def is_lines(text: str) -> bool:
    """Whether every line that says something is NAME=value or a command with options that set."""
    lines = list(joined_lines(text, "#!"))
    return bool(lines) and all(
        _ASSIGNMENT.fullmatch(line) or _HAS_OPTION.search(line) for _, line in lines
    )


def read_lines(file: str, text: str, environ: Mapping[str, str]) -> Document:
    """The settings of such a text. Of a repeated NAME=value the last counts; an option may not be."""
    found: dict[str, tuple[str, str, Place]] = {}
    for number, line in joined_lines(text, "#!"):
        place = Place(file, number)
        for name, value, form in _assignments(line):
            if name in found and form == found[name][1] == "-E":
                raise ConfigurationError(
                    f"{name} is given twice, at {found[name][2]} and at {place}; remove one of them"
                )
            found[name] = value, form, place
    substitution = Substitution(environ, {name: value for name, (value, _, _) in found.items()})
    settings = {}
    for name, (raw, form, place) in found.items():
        value, missing = substitution.replace(name, place, raw)
        settings[name] = Setting(printable(name), value, place, missing, form)
    return Document(file, settings, "lines")


def joined_lines(text: str, comments: str = "#") -> Iterator[tuple[int, str]]:
    """The lines that say something and are no comments, with their numbers.

    A backslash at its end joins a line with the next; the number is that of the first.
    """
    whole = ""
    first = 0
    for number, line in enumerate((*text.split("\n"), ""), 1):
        if line.lstrip().startswith(tuple(comments)):
            continue
        first = first if whole else number
        whole += line.strip()
        if whole.endswith("\\"):
            whole = f"{whole[:-1].rstrip()} "
            continue
        if whole.strip():
            yield first, whole.strip()
        whole = ""


def _assignments(line: str) -> Iterator[tuple[str, str, str]]:
    """The name, value and form of each setting in a line."""
    single = _ASSIGNMENT.fullmatch(line)
    if single and not _HAS_OPTION.search(single[2]):
        value = single[2].strip()
        if len(value) > 1 and value[0] == value[-1] and value[0] in "\"'":
            value = value[1:-1]
        yield single[1], value, ""
        return
    yield from options(split(single[2].strip("\"'") if single else line))


def split(command: str) -> list[str]:
    """The words of a command line."""
    if len(command) > MOST_CHARACTERS:
        return command.split()
    try:
        return shlex.split(command, comments=True)
    except ValueError:  # a quote that is not closed
        return command.split()


def options(words: list[str]) -> Iterator[tuple[str, str, str]]:
    """The name, value and form of each setting in the words of a command."""
    for before, word in zip(["", *words], words, strict=False):
        if before in ("-e", "--env", "--override") and (variable := _ASSIGNMENT.fullmatch(word)):
            yield variable[1], variable[2], ""
        elif option := _OPTION.fullmatch(f"-E{word}" if before == "-E" else word):
            yield option[2], option[3], "-Des." if option[1].startswith("-De") else option[1]
