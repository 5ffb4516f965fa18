"""The tokens of a Puppet manifest, nested by their brackets."""

import re
from collections.abc import Sequence

from attrs import define, frozen

from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.sources import Source

_TOKEN = re.compile(
    r"""(?sx)(?P<space>(?:\s|\#[^\n]*|/\*.*?\*/)+)
    |(?P<string>'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"
        |@\(\s*"?(?P<tag>\w+)[^)\n]*\).*?\n[ \t]*\|?-?[ \t]*(?P=tag)\b)
    |(?P<variable>\$(?:::)?\w+(?:::\w+)*)
    |(?P<word>(?:::)?\w(?:[\w.]*(?<=\d)|[\w-]*)(?:::\w+)*(?<!-))
    |(?P<sign><<?\||\|>>?|=>|[=!][=~]|[<>]=|[-~+]>|.)"""
)
_PATTERN = re.compile(r"/(?:[^/\\\n]|\\.)+/")
_CLOSING = {"(": ")", "[": "]", "{": "}", "<|": "|>", "<<|": "|>>"}
_MAX_DEPTH = 40


@frozen
class Token:
    """A token of a manifest."""

    #: One of string, pattern, variable, word or sign.
    kind: str
    text: str
    place: Place
    #: The content of a bracket.
    inner: Sequence[Token] = ()
    spaced: bool = True


def tokens(source: Source) -> list[Token]:
    """Split a manifest. Raises InputError."""
    levels: list[tuple[str, list[Token]]] = [("", [])]
    at = 0
    line = 1
    spaced = True
    while match := _TOKEN.match(source.text, at):
        kind = match.lastgroup or ""
        closing, own = levels[-1]
        place = source.place(line)
        divides = own and (own[-1].kind == "variable" or own[-1].text.isdecimal())
        if match[0] == "/" and not divides and (pattern := _PATTERN.match(source.text, at)):
            kind = "pattern"
            match = pattern
        if match[0] == closing:
            levels.pop()
        elif match[0] in _CLOSING.values() or len(levels) > _MAX_DEPTH:
            raise InputError(place, "this syntax is not valid")
        elif kind != "space":
            inner: list[Token] = []
            own.append(Token(kind, match[0], place, inner, spaced))
            if match[0] in _CLOSING:
                levels.append((_CLOSING[match[0]], inner))
        at = match.end()
        line = line + match[0].count("\n")
        spaced = kind == "space"
    if len(levels) > 1:
        raise InputError(source.place(line), "a bracket is not closed")
    return levels[0][1]


def split(items: Sequence[Token], sign: str) -> list[list[Token]]:
    """Return the parts between the occurrences of a sign, without empty ones."""
    parts: list[list[Token]] = [[]]
    for token in items:
        if token.text == sign:
            parts.append([])
        else:
            parts[-1].append(token)
    return [part for part in parts if part]


@define
class Cursor:
    """A position in a list of tokens."""

    items: Sequence[Token]
    at: int = 0

    def peek(self, ahead: int = 0) -> str:
        """Return the text of a coming token, or "" at the end."""
        return self.items[self.at + ahead].text if self.at + ahead < len(self.items) else ""

    def take(self) -> Token:
        """Return the next token. Raises IndexError at the end."""
        self.at += 1
        return self.items[self.at - 1]

    def skip(self, *texts: str) -> bool:
        """Take the next token if it is one of these."""
        found = self.peek() in texts
        self.at += found
        return found

    def until(self, text: str) -> list[Token]:
        """Take the tokens before the next one with this text. Raises IndexError without one."""
        before = []
        while self.peek() != text:
            before.append(self.take())
        return before
