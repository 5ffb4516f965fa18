"""The lexical level of the shell language: quotes, expansions and words."""

import re
from abc import ABC, abstractmethod
from bisect import bisect_left
from collections.abc import Sequence
from typing import NoReturn

from splitbrain.configuration.diagnostics import Place, UnknownValueError
from splitbrain.configuration.shell.syntax import (
    ArithmeticExpansion,
    Block,
    CommandSubstitution,
    Literal,
    Parameter,
    Part,
    Parts,
    Word,
)
from splitbrain.configuration.shell.text import unescape

DELIMITERS = " \t\n;&|()<>"


class Scanner(ABC):
    """A position in a script. `places` has the origin of each line."""

    def __init__(self, text: str, places: Sequence[Place]) -> None:
        self.text = text
        self.places = places
        self.position = 0
        self._breaks = [match.start() for match in re.finditer("\n", text)]

    @abstractmethod
    def block(self, top: bool = False) -> Block:
        """Parse commands up to a closing token."""

    def script(self) -> Block:
        """Parse the whole text."""
        body = self.block(top=True)
        if self.position < len(self.text):
            self.fail()
        return body

    def span(self, start: int) -> Sequence[Place]:
        """Return the origins of the lines from `start` to the current position."""
        first, last = (bisect_left(self._breaks, at) for at in (start, self.position))
        return self.places[first : last + 1] or self.places[-1:]

    @property
    def place(self) -> Place:
        """The origin of the current line."""
        return self.span(self.position)[0]

    def fail(self) -> NoReturn:
        """Reject the script at the current position."""
        raise UnknownValueError(
            self.place, "invalid or unsupported shell syntax, so the script's effect is unknown"
        )

    def peek(self, pattern: str) -> re.Match[str] | None:
        """Match a pattern at the current position."""
        return re.compile(pattern, re.S).match(self.text, self.position)

    def take(self, pattern: str) -> re.Match[str] | None:
        """Consume a pattern if it matches."""
        if match := self.peek(pattern):
            self.position = match.end()
        return match

    def expect(self, pattern: str) -> re.Match[str]:
        """Consume a pattern that must match."""
        return self.take(pattern) or self.fail()

    def word(self, stop: str = DELIMITERS, *, optional: bool = False) -> Word:
        """Parse a word."""
        start = self.position
        parts: Parts
        if self.take(r"[<>]\("):
            parts = (CommandSubstitution(self.block(), True, as_file=True),)
            self.expect(r"\)")
        else:
            parts = self.parts(stop, nested="(" not in stop)
        if start == self.position and not optional:
            self.fail()
        return Word(parts, self.text[start : self.position], self.span(start))

    def parts(self, stop: str, escapes: str = "", *, nested: bool = False) -> Parts:
        """Parse up to a character in `stop`, outside parentheses if `nested`.

        escapes: inside double quotes or a here-document, the characters that a backslash quotes.
        """
        parts: list[Part] = []
        depth = 0
        while (char := self.text[self.position : self.position + 1]) and (
            depth or char not in stop
        ):
            if nested and char in "()":
                depth += 1 if char == "(" else -1
            if char in "\\'\"$`()" or char in stop:
                self.position += 1
                parts += self._special(char, escapes)
            else:
                text = self.expect(rf"[^\\'\"$`(){re.escape(stop)}]+")[0]
                parts.append(Literal(text, bool(escapes)))
        return tuple(parts)

    def _special(self, char: str, escapes: str) -> Parts:
        quoted = bool(escapes)
        if char == "\\":
            if self.take("\n"):
                return ()
            escaped = self.take(f"[{re.escape(escapes)}]" if quoted else ".")
            return (Literal(escaped[0] if escaped else char, True),)
        if char == "'" and not quoted:
            return (Literal(self.expect("([^']*)'")[1], True),)
        if char == '"' and (not quoted or char in escapes):
            parts = self.parts('"', '$`\\"')
            self.expect('"')
            return parts or (Literal("", True),)
        if char == "`":
            start = self.position
            text = re.sub(r"\\([$`\\])", r"\1", self.expect(r"((?:\\.|[^`\\])*)`")[1])
            return (CommandSubstitution(type(self)(text, self.span(start)).script(), quoted),)
        return (self._dollar(quoted) if char == "$" else Literal(char, quoted),)

    def _dollar(self, quoted: bool) -> Part:
        if self.take(r"\(\("):
            return ArithmeticExpansion(self.expression("))"), quoted)
        if self.take(r"\["):
            return ArithmeticExpansion(self.expression("]"), quoted)
        if self.take(r"\("):
            body = self.block()
            self.expect(r"\)")
            return CommandSubstitution(body, quoted)
        if self.take(r"\{"):
            return self._parameter(quoted)
        if name := self.take(r"[A-Za-z_][A-Za-z_0-9]*|[0-9@*#?$!-]"):
            return Parameter(name[0], quoted)
        if not quoted and (string := self.take(r"'((?:\\.|[^'\\])*)'")):
            return Literal(unescape(re.sub(r"\\(['\"])", r"\1", string[1])), True)
        return Literal("" if not quoted and self.peek('"') else "$", quoted)

    def expression(self, end: str) -> Parts:
        """Parse an arithmetic expression or a subscript, and its closing token."""
        parts = self.parts(end[0], nested=True)
        self.expect(re.escape(end))
        return parts

    def _parameter(self, quoted: bool) -> Parameter:
        prefix, name = self.expect(r"([#!](?=[\w@*])|)(\w+|[@*#?$!-]|)").groups()
        index = self.expression("]") if self.take(r"\[") else None
        operator = self.expect(r":?[-=+?]|##?|%%?|/[/#%]?|\^\^?|,,?|[^}]?")[0]
        separator = operator[0] if operator == ":" or operator.startswith("/") else ""
        inherits_quotes = quoted and operator.endswith(tuple("-=+?"))
        first = self.parts("}" + separator, '$`\\"}' if inherits_quotes else "")
        second = self.parts("}") if separator and self.take(separator) else None
        self.expect(r"\}")
        return Parameter(name, quoted, prefix, index, operator, first, second)
