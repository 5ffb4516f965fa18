"""Searches large texts for keywords. Python's `re` is slow at alternatives, and fast at literals."""

import re
from collections.abc import Iterator
from functools import cache, cached_property, lru_cache

from splitbrain.configuration.vocabulary import NOTHING

#: A shorter text is searched directly.
_LONG_TEXT = 200
#: A longer word is encoded data, such as an image.
_MAX_WORD = 300
_SEPARATED = re.sub(rb"[^a-z0-9+/]", b" ", bytes(range(256)).lower())
_LETTERS = re.sub(rb"[^a-z]", b" ", bytes(range(256)))
_TOKEN = re.compile(r"\\.|\[\^?\]?(?:\\.|[^\]])*\]|\{\d*,?\d*\}|.", re.DOTALL)
_LITERAL = re.compile(r"""[\w ,:"=/-]|\\[ .:-]""", re.ASCII)
#: Flags, references and escapes that keep a pattern from being taken apart.
_INDIVISIBLE = re.compile(r"\(\?(?:[a-zA-Z]+\)|P=|\(|#)|\\[\dxuUN]")


class Scan:
    """The distinct words of a text, which rule out most patterns without a search."""

    def __init__(self, text: str) -> None:
        words = set(text.encode("ascii", "replace").translate(_SEPARATED).split())
        short = b" ".join([word for word in words if len(word) <= _MAX_WORD])
        # Most distinct words of a large file are numbers and ids.
        self._words = b" ".join({*short.translate(_LETTERS).split()})
        self._text = text
        self._results = dict[str, bool]()

    def contains(self, pattern: str) -> bool:
        """Whether a regular expression matches in the text, in any case."""
        if pattern not in self._results:
            self._results[pattern] = any(
                all(word in self._words for word in words)
                and literal in self._lower
                and part.search(self._lower)
                for words, literal, part in _alternatives(pattern)
                if words[0] in self._words
            )
        return self._results[pattern]

    @cached_property
    def _lower(self) -> str:
        # Patterns are lowered only in ASCII, which is much faster on texts in other scripts.
        return self._text.encode(errors="replace").lower().decode()


_cached_scan = lru_cache(maxsize=2048)(Scan)


def contains(pattern: str, text: str) -> bool:
    """Whether a regular expression matches in a text, in any case."""
    if pattern == NOTHING:
        return False
    if len(text) < _LONG_TEXT:
        return bool(_in_lower_case(pattern).search(text.lower()))
    return _cached_scan(text).contains(pattern)


@cache
def _in_lower_case(pattern: str) -> re.Pattern[str]:
    # Lowering both sides is several times faster than re.IGNORECASE.
    return re.compile(re.sub(r"(?<!\\)[A-Z]", lambda letter: letter[0].lower(), pattern))


@cache
def _alternatives(pattern: str) -> list[tuple[list[bytes], str, re.Pattern[str]]]:
    """Split a pattern at `|`. Each part comes with words and a text that all its matches have."""
    alternatives = []
    parts = [("", pattern)] if _INDIVISIBLE.search(pattern) else _split(pattern)
    for literals, part in parts:
        words = sorted(re.findall(b"[a-z]+", literals.encode()), key=len, reverse=True)
        # `re` skips ahead to a literal only if the pattern begins with it.
        part = re.sub(r"^\\b([A-Za-z]+)(?![?*+{])", r"\1(?<=\\b\1)", part)
        alternatives.append(
            (words or [b""], max(literals.split("\0"), key=len), _in_lower_case(part))
        )
    return alternatives


def _split(pattern: str) -> Iterator[tuple[str, str]]:
    """Yield each alternative after its literal text, which has NUL in place of anything else."""
    literals = ""
    part = ""
    depth = 0
    for token in (*_TOKEN.findall(pattern), "|"):
        if token == "|" and not depth:
            yield literals.lower(), part
            literals = part = ""
            continue
        depth += (token == "(") - (token == ")")
        literals = literals[:-1] if token[0] in "?*{" else literals
        literals += token[-1] if not depth and _LITERAL.fullmatch(token) else "\0"
        part += token
