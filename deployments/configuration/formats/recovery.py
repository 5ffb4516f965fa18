"""Recovers the outline of invalid YAML, to tell what kind of file it was meant to be."""

import re

from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.sources import Source

#: A line with a key, a list item, or both. The value ends before any syntax that could be broken.
_LINE = re.compile(r"( *)(- +)?(?:[\"']?(\w[\w./-]*)[\"']?:(?: +|$))?[\"']?(\w[\w./-]*)?")


def outline(source: Source) -> Tree:
    """Return the keys and simple values by their indentation. Never use them as settings."""
    lines: list[str] = []
    # The indentation of each open mapping or list, and whether it is a list.
    levels: list[tuple[int, bool]] = [(0, False)]
    is_open = False
    for line in source.text.expandtabs(2).split("\n"):
        match = _LINE.match(line)
        assert match is not None
        indent = len(match[1])
        item = bool(match[2])
        key = match[3]
        value = match[4] or ""
        if not (item or key):
            continue
        if is_open and (indent, item) > levels[-1]:
            levels.append((indent, item))
        while (indent, item) < levels[-1]:
            levels.pop()
        if item != levels[-1][1]:
            continue
        lines.append(
            "  " * (len(levels) - 1) + ("- " if item else "") + (f"{key}: " if key else "") + value
        )
        if item and key:
            levels.append((indent + len(match[2]), False))
        is_open = bool(key) and not line.partition(":")[2].partition("#")[0].strip()
    try:
        return next(iter(load(Source(source.file, "\n".join(lines)))), Tree(source.place()))
    except InputError:
        return Tree(source.place())
