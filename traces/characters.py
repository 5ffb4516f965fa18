"""Characters that a terminal, a text file or an XML document can hold."""

import re

_COLOR_CODE = re.compile(r"\x1b\[[0-9;]*m")


def printable(text: str) -> str:
    r"""Write `text` on one line, its control characters as escapes such as `\x1b`.

    Names and notes come from models, traces and configuration files of others: printed as they
    stand, they could clear a terminal or make a file that no XML reader accepts.
    """
    if text.isprintable():
        return text
    return "".join(map(_printable, text))


def log_line(text: str) -> str:
    """A line of another program's log as printable text, without its colours."""
    return printable(_COLOR_CODE.sub("", text).expandtabs(4))


def _printable(letter: str) -> str:
    if letter.isprintable():
        return letter
    return " " if letter.isspace() else letter.encode("unicode_escape").decode("ascii")
