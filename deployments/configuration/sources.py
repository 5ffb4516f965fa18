"""Reads and decodes files and standard input."""

import os
import re
import sys
from collections.abc import Mapping
from contextlib import suppress
from stat import S_ISREG

import webencodings
from attrs import field, frozen

from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.errors import UsageError
from splitbrain.host.ospath import Path
from splitbrain.traces.characters import printable

#: Size limit of one file. It leaves room for rendered charts with their CRDs.
MOST_BYTES = 5_000_000
#: More digits than a number of any settings file has, and fewer than Python refuses to read.
MOST_DIGITS = 1_000
STANDARD_INPUT = "-"
#: Endings of files that Java reads as properties, in ISO-8859-1; it takes a byte-order mark for text.
PROPERTIES = (".properties", ".cfg")
#: Endings of files to which the answer of a running cluster is written; a shell of Windows does so in
#: UTF-16.
ANSWERS = (".json", ".txt")
#: Words in a path that mark a variant of a deployment, as opposed to one of its hosts.
_VARIANT = re.compile(
    r"(?<![a-z])(dev|prod|test|stag|qa|uat|sample|example|template|bak|bk|orig|dist)"
    r"(?:elopment|uction|ing|e)?(?![a-z])"
)
#: Size limit of a file that is only searched.
_MAX_BYTES = 500_000
#: Extensions of documentation, which is read only for its commands.
PROSE = (".md", ".adoc", ".rst")
_KEY_AND_VALUE = re.compile(r"\r[\w.]+ *[=:]")
#: A fence within a YAML value is indented.
FENCE = re.compile(r"(?m)^`{3,} ?[\w-]* *$")
_DIGITS = bytes.maketrans(b"123456789", b"0" * 9)
_COMMENT = re.compile(rb"(?m)^[ \t]*#.*")
_YAML_COMMENT = re.compile(rb"(?<!\S)#.*")


@frozen
class Source:
    """A text, and how it is called in messages."""

    file: str
    text: str
    #: Where all of it stands, if it is a quoted text with line breaks in it; else 0.
    line: int = 0
    #: The origin of each line, for a text that is embedded in a file or written by a script.
    places: tuple[Place, ...] = ()
    #: By line number, what an unresolved line depends on: a variable, which the line then has as
    #: `${NAME}`, or the condition under which it is written. Its setting is unknown.
    missing: Mapping[int, tuple[str, ...]] = field(factory=dict, hash=False)
    #: The file name that the program sees, if it is not that of `file`.
    name: str = ""

    @property
    def basename(self) -> str:
        """The file name without its folder."""
        return os.path.basename(self.name or self.file)

    def place(self, line: int = 1, column: int = 1) -> Place:
        """Return the location in the user's files of a position in the text."""
        if self.places:
            return self.places[min(line, len(self.places)) - 1]
        return Place(self.file, self.line) if self.line else Place(self.file, line, column)

    def place_at(self, offset: int) -> Place:
        """Return the location of the line with this character."""
        return self.place(self.text.count("\n", 0, offset) + 1)


def read_source(name: str, input_extension: str = "") -> Source:
    """Read a file, or standard input for `-`, which is decoded like a file with `input_extension`."""
    if name == STANDARD_INPUT:
        return Source("standard input", _decoded("standard input", _bytes(name), input_extension))
    return Source(printable(name), _decoded(name, _bytes(name), Path(name).suffix))


def _bytes(name: str | Path) -> bytes:
    file = "standard input" if name == STANDARD_INPUT else printable(str(name))
    try:
        if name == STANDARD_INPUT:
            data = sys.stdin.buffer.read(MOST_BYTES + 1)
        else:
            # One byte more than allowed tells a file that is too large, also where it has no end.
            with Path(name).open("rb") as stream:
                data = stream.read(MOST_BYTES + 1)
    except (OSError, ValueError) as error:  # ValueError: a name with a null character
        # The command names a file that is not there: nothing is wrong with the configuration.
        reason = error.strerror if isinstance(error, OSError) else error
        raise UsageError(f"{file}: cannot be read: {reason}") from None
    if len(data) > MOST_BYTES:
        raise InputError(
            Place(file, 1), f"the file is larger than the limit of {MOST_BYTES:,} bytes"
        )
    return data


def _decoded(file: str, data: bytes, ending: str) -> str:
    """The text of a file with this ending, its lines ended as on Unix: none of the systems minds."""
    text = _text(printable(file), data, ending).replace("\r\n", "\n")
    if "\r" in text.rstrip() and "\n" not in text.rstrip():
        # YAML, JSON and Java properties allow this. Scripts and files of directives do not.
        if ending == ".sh" or (ending == ".conf" and not _KEY_AND_VALUE.search(text)):
            message = "its lines end in CR alone, so a server or a shell reads them as one line"
            raise InputError(Place(printable(file), 1), message, "Convert the line ends to LF.")
        text = text.replace("\r", "\n")
    text = _without_fence(file, text, ending)
    if "\0" in text:
        line = text.count("\n", 0, text.index("\0")) + 1
        raise InputError(Place(printable(file), line), "not a text file: it contains U+0000")
    suspect = b"0" * MOST_DIGITS in text.encode("ascii", "ignore").translate(_DIGITS)
    if suspect:
        for number in re.finditer(r"\d{20,}", text):
            if len(number[0]) > MOST_DIGITS:
                place = Place(printable(file), text.count("\n", 0, number.start()) + 1)
                raise InputError(place, f"a number of {len(number[0]):,} digits")
    return text


def _without_fence(file: str, text: str, ending: str) -> str:
    """Blank the Markdown fence around standard input. Raises InputError for one in a YAML file."""
    if "```" not in text:
        return text
    fences = [*FENCE.finditer(text)]
    if file == "standard input":
        is_one_block = (
            len(fences) == 2 and not (text[: fences[0].start()] + text[fences[1].end() :]).strip()
        )
        return FENCE.sub("", text) if is_one_block else text
    if fences and ending in (".yml", ".yaml"):
        raise fence_error(Source(printable(file), text), fences[0].start())
    return text


def fence_error(source: Source, offset: int) -> InputError:
    """Return the error for a Markdown fence at this position of a text."""
    message = "this line is a Markdown code fence, which is no part of the settings"
    return InputError(
        source.place_at(offset),
        message,
        "Save only the text between the fences, under the usual name of that file.",
    )


def _text(file: str, data: bytes, ending: str) -> str:
    """Decode a file as its program does. No encoding is guessed, because that can change a setting."""
    try:
        text, encoding = webencodings.decode(data, "utf-8", "strict")
    except UnicodeDecodeError as error:
        return _undecodable_text(file, data, ending, error)
    if encoding.name != "utf-8" and ending not in ANSWERS:
        raise InputError(Place(file, 1), "this is UTF-16; save the file as UTF-8")
    # No byte of a longer character means anything to Java, so its author's text is shown.
    return data.decode() if ending in PROPERTIES else str(text)


def _undecodable_text(file: str, data: bytes, ending: str, error: UnicodeDecodeError) -> str:
    """Return the text if the file's program accepts other bytes. Otherwise raise InputError."""
    if error.encoding == "utf-8":
        if ending in PROPERTIES:
            return data.decode("iso-8859-1")
        # Only a YAML parser minds the encoding of a comment, and Maven transcodes resources.
        strict = ending in (".yml", ".yaml") and "src/main/resources/" not in file
        comment = _YAML_COMMENT if ending in (".yml", ".yaml") else _COMMENT
        if not strict and comment.sub(b"", data).isascii():
            return data.decode("utf-8", "replace")
    place = Place(file, error.object.count(b"\n", 0, error.start) + 1)
    message = f"not UTF-8 (byte 0x{error.object[error.start]:02x}); save the file as UTF-8"
    raise InputError(place, message) from None


def variant_of(path: str) -> tuple[str, ...]:
    """Return the words of a path that mark a variant, such as "dev" or "sample"."""
    return tuple(_VARIANT.findall(path.lower()))


def lower_text(path: Path) -> str:
    """Return a text file in lower case. Links and binary files are empty."""
    with suppress(OSError):
        if S_ISREG((status := path.lstat()).st_mode) and status.st_size <= _MAX_BYTES:
            data = path.read_bytes()
            return "" if b"\0" in data else data.decode("ascii", "ignore").lower()
    return ""
