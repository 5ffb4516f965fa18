"""Glob patterns and POSIX regular expressions."""

import re
from collections.abc import Iterator

import regex

from splitbrain.configuration.shell.text import UNKNOWN, UndecidableError

Match = regex.Match[str]
BRACKET = r"\[[!^]?+\]?+(?:\[:\w+:\]|[^\]])*+\]"
_ESCAPED = {ord(char): f"\\{char}" for char in "[]\\*?.+^$(){}|"}


def escape(text: str) -> str:
    """Quote a string for a glob pattern or an extended regular expression."""
    return text.translate(_ESCAPED)


def from_glob(pattern: str) -> str:
    """Translate a glob pattern."""

    def translate(match: re.Match[str]) -> str:
        token = match[0]
        if token[0] == "[" and len(token) > 1:
            return re.sub(r"^\[!", "[^", token)
        if token == "(":  # an extended glob
            raise UndecidableError
        return {"*": ".*", "?": "."}.get(token) or re.escape(token[-1])

    return re.sub(rf"(?s)\\.|{BRACKET}|.", translate, pattern)


def from_posix(pattern: str, extended: bool) -> str:
    """Translate a regular expression of GNU sed or grep. An unknown part matches anything."""
    tokens = re.findall(rf"(?s)\\.|{BRACKET}|.", pattern)
    result: list[str] = []
    for token, following in zip(tokens, [*tokens[1:], ""], strict=False):
        at_start = not result or result[-1] in ("(", "|", "^")
        if token[0] == "[":
            token = re.sub(r"\\(?![nt])", r"\\\\", token)
        elif token in (r"\<", r"\>"):
            token = r"\m" if token == r"\<" else r"\M"
        elif token[0] == "\\" and token[-1].isalpha() and token[-1] not in "ntrsSwWbB":
            raise UndecidableError
        elif token == "$":
            token = r"\Z" if extended or following in ("", r"\)", r"\|") else r"\$"
        elif not extended and token[-1] in "(){}|+?":
            token = token[1:] or "\\" + token
        elif not extended and token == ("*" if at_start else "^"):
            token = "\\" + token
        result.append(token)
    return UNKNOWN.sub(".*", "".join(result))


def find_all(pattern: str, text: str, *, partial: bool = False) -> Iterator[Match]:
    """Yield the leftmost longest matches, except an empty match that touches the previous one."""
    end = -1
    flags = regex.S | (regex.POSIX if "|" in pattern else 0)
    size = 1
    for count in re.findall(r"\{(\d+)", pattern):  # the compiler unrolls counted repetitions
        size *= max(int(count[:9]), 1)
    if size > 10_000:
        raise UndecidableError
    try:
        for match in regex.finditer(pattern, text, flags, partial=partial):
            if match.end() != end:
                yield match
            end = match.end()
    except regex.error:
        raise UndecidableError from None


def search(pattern: str, text: str) -> Match | None:
    """Return the first match."""
    return next(find_all(pattern, text), None)


def reaches_unknown(pattern: str, text: str) -> bool:
    """Whether a match may start in known text and continue into an unknown part."""
    pattern = re.sub(r"^\^?(\(?)\.[*+]", r"\1", pattern)
    return any(
        match.partial and match[0].strip()
        for part in UNKNOWN.finditer(text)
        for match in find_all(pattern, text[: part.start()], partial=True)
    )


def matches_glob(pattern: str, text: str) -> bool:
    """Whether a glob pattern matches a whole string."""
    return bool(search(rf"\A{from_glob(pattern)}\Z", text))
