"""Splits the output of several commands into JSON documents and lines."""

import json
import re
from collections.abc import Iterator

from attrs import evolve

from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.sources import Source

#: An HTTP reply need not end its line, so a document can begin anywhere.
_DOCUMENT = re.compile(r'(?m)(?:\[\s*)?\{\s*["}]|^\[[\s\[]{0,20}["\]]')
_END_OF_LINE = re.compile(r"[ \t]*\n?")


def split_replies(source: Source) -> Iterator[Tree]:
    """Yield each JSON document, and each other line as a scalar. Malformed JSON is lines."""
    text = source.text
    start = 0
    line = 1
    while match := _DOCUMENT.search(text, start):
        before = text[start : match.start()]
        first = line + before.count("\n")
        try:
            end = json.JSONDecoder().raw_decode(text, match.start())[1]
            (document,) = load(evolve(source, text=text[match.start() : end]), offset=first - 1)
        except ValueError, RecursionError, InputError:
            break
        yield from _lines(source, before, line)
        yield document
        rest = _END_OF_LINE.match(text, end)
        start = rest.end() if rest else end
        line = first + text.count("\n", match.start(), start)
    yield from _lines(source, text[start:], line)


def _lines(source: Source, text: str, first: int) -> Iterator[Tree]:
    lines = text.removesuffix("\n").split("\n") if text else ()
    return (Tree(source.place(number), line.rstrip()) for number, line in enumerate(lines, first))
