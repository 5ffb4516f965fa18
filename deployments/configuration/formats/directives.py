"""Settings as lines of words: `min-replicas-to-write 1`, `sentinel monitor mymaster 10.0.0.1 6379 2`.

Quotes, comments, `include` and the options of the command are read as Redis reads them
(`sdssplitargs` in sds.c, `loadServerConfigFromString` in config.c, `main` in server.c).
"""

import posixpath
import re
from collections.abc import Iterator, Sequence
from fnmatch import fnmatchcase

from attrs import define, evolve, field

from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.process import Files
from splitbrain.configuration.settings import Document, Setting
from splitbrain.configuration.sources import Source
from splitbrain.traces.characters import printable

#: More directives than any file has; a sentinel that watches 500 masters writes 5,000.
MOST_DIRECTIVES = 20_000
#: More files than any other includes: those that include each other have no end.
MOST_INCLUDED = 100
INCLUDE = "include"
#: Directives whose name has a second word: `sentinel monitor`, `sentinel myid`.
GROUPS = ("sentinel",)

#: The characters that C's isspace() accepts, and those that end an unquoted word.
_BLANKS = " \t\n\v\f\r"
_ENDS = " \t\n\r"
_ESCAPED = {"n": "\n", "r": "\r", "t": "\t", "b": "\b", "a": "\a"}
_PIECE = re.compile(
    r"\\x(?P<byte>[0-9a-fA-F]{2})|\\(?P<escaped>.)|(?P<plain>[^\"\\]+|\\)", re.DOTALL
)
_SINGLE = re.compile(r"(?P<quote>\\')|(?P<plain>[^'\\]+|\\)")


def split(line: str) -> list[str] | None:
    """The words of a line; None where a quote is not closed, or where a word goes on behind one."""
    words = []
    at = 0
    while (at := _past_blanks(line, at)) < len(line):
        word: list[str] = []
        while at < len(line) and line[at] not in _ENDS:
            quote = line[at]
            if quote not in "\"'":
                word.append(quote)
                at += 1
                continue
            at += 1
            while at < len(line) and line[at] != quote:
                piece = (_PIECE if quote == '"' else _SINGLE).match(line, at)
                assert piece, "every character but the quote is a piece"
                word.append(_meant(piece))
                at = piece.end()
            at += 1
            if at > len(line) or (at < len(line) and line[at] not in _BLANKS):
                return None
            break
        words.append("".join(word))
    return words


def _past_blanks(line: str, at: int) -> int:
    while at < len(line) and line[at] in _BLANKS:
        at += 1
    return at


def _meant(piece: re.Match[str]) -> str:
    """Decode one piece of a quoted word."""
    said = piece.groupdict()
    if said.get("byte"):
        return chr(int(said["byte"], 16))
    if said.get("escaped"):
        return _ESCAPED.get(said["escaped"], said["escaped"])
    return said["plain"] or "'"


def read_directives(source: Source, files: Files | None = None) -> Document:
    """Parse a text and the files that it includes. Raises InputError on a syntax error.

    An `include` that `files` cannot resolve remains among the directives, for the caller to report.
    """
    empty = Document(source.file, {}, "directives")
    return overlay(empty, tuple(_Reading(files).lines(source)))


@define
class _Reading:
    """Reads one text with its includes, within the limits."""

    files: Files | None
    _directives: int = field(default=0, init=False)
    _includes: int = field(default=0, init=False)

    def lines(self, source: Source) -> Iterator[Setting]:
        """Yield the directives in order, expanding each include in place."""
        for number, raw in enumerate(source.text.split("\n"), 1):
            line = raw.strip(_ENDS)
            if not line or line.startswith("#"):
                continue
            place = source.place(number, len(raw) - len(raw.lstrip(_ENDS)) + 1)
            self._directives += 1
            if self._directives > MOST_DIRECTIVES:
                raise InputError(place, f"more than {MOST_DIRECTIVES:,} directives")
            missing = source.missing.get(number, ())
            words = None if "\0" in line else split(line)
            if words is None and not missing:
                raise InputError(place, "unbalanced quotes: the server would not start")
            if words := words or line.split():
                yield from self._expand(evolve(directive(words, place), missing=missing))

    def _expand(self, setting: Setting) -> Iterator[Setting]:
        sources = included(setting, self.files) if setting.name == INCLUDE else None
        if sources is None:
            yield setting
            return
        self._includes += len(sources)
        if self._includes > MOST_INCLUDED:
            message = f"more than {MOST_INCLUDED} files included: do they include each other?"
            raise InputError(setting.place, message)
        for source in sources:
            yield from self.lines(source)


def included(include: Setting, files: Files | None) -> Sequence[Source] | None:
    """Return the files that an `include` names, or None if they are not available.

    A pattern without a match counts as unavailable, because the server may have matching files.
    """
    if files is None or include.missing or not isinstance(include.value, str):
        return None
    folder, name = posixpath.split(include.value)
    names = [name]
    if re.search(r"[*?\[]", name):
        visible = (n for n in files.list(folder or ".") if n[0] != "." or name[0] == ".")
        names = [candidate for candidate in visible if fnmatchcase(candidate, name)]
    sources = (files.read(posixpath.join(folder, name)) for name in names)
    return [source for source in sources if source] or None


def directive(words: Sequence[str], place: Place, form: str = "") -> Setting:
    """Return words as a setting with a lower-case name. Several values become a tuple."""
    named = 2 if words[0].lower() in GROUPS else 1
    values = tuple(words[named:])
    value = None if not values else values[0] if len(values) == 1 else values
    return Setting(printable(" ".join(words[:named]).lower()), value, place, form=form)


def options(words: Sequence[Setting]) -> Iterator[Setting]:
    """Yield the directives of a command such as `redis-server redis.conf --port 7000 --save ""`."""
    groups: list[list[Setting]] = []
    for word in words:
        if word.text.startswith("--") and len(word.text) > 2:
            groups.append([word])
        elif groups:
            groups[-1].append(word)
    for first, *values in groups:
        given = (split(first.text[2:]) or [first.text[2:]]) + [value.text for value in values]
        missing = tuple(name for word in (first, *values) for name in word.missing)
        yield evolve(directive(given, first.place, "--"), missing=missing)


def overlay(document: Document, directives: Sequence[Setting]) -> Document:
    """The document with more directives at its end."""
    settings = {**document.settings, **{one.name: one for one in directives}}
    return evolve(document, settings=settings, directives=(*document.directives, *directives))
