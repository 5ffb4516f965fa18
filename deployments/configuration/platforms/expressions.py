"""The syntax tree and operators that the Ruby and Terraform readers share.

Values are those of JSON. An unknown value is a string with a placeholder, as in the shell.
"""

import json
import operator
import re
from collections.abc import Callable, Iterable, Sequence
from typing import Any, NamedTuple

from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError
from splitbrain.configuration.formats.javascript_syntax import Syntax
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.shell.text import (
    MAX_WORDS,
    Argument,
    UndecidableError,
    is_known,
    limit,
    names,
    origin,
    placeholder,
    render,
)
from splitbrain.configuration.sources import Source

#: An operation on a value that is unknown, or of the wrong type, raises one of these.
FAILURES = (UndecidableError, ArithmeticError, AttributeError, LookupError, TypeError, ValueError)
_OPERATORS: dict[str, Callable[[Any, Any], Any]] = {
    "+": operator.add, "-": operator.sub, "*": operator.mul, "/": operator.floordiv,
    "%": operator.mod, "<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge,
    "==": operator.eq, "!=": operator.ne,
}  # fmt: skip


class Expression(NamedTuple):
    """A node of a syntax tree. The meaning of `parts` depends on `kind`."""

    kind: str
    place: Place
    parts: Sequence[Any]


class SyntaxReader:
    """A text, parsed by a grammar of tree-sitter. Raises InputError.

    prefix, suffix: code that is put around the text.
    """

    def __init__(self, source: Source, grammar: object, prefix: str = "", suffix: str = "") -> None:
        import tree_sitter

        self.source = source
        self._offset = prefix.count("\n")
        self.data = (prefix + source.text + suffix).encode(errors="replace")
        parser = tree_sitter.Parser(tree_sitter.Language(grammar))
        self.root: Syntax = parser.parse(self.data).root_node
        if (node := self.root).has_error:
            while faulty := [child for child in node.children if child.has_error]:
                node = faulty[0]
            raise InputError(self.place(node), "this syntax is not valid")

    def line(self, row: int) -> Place:
        """Return the location of a row of the parsed text."""
        return self.source.place(max(row + 1 - self._offset, 1))

    def place(self, syntax: Syntax) -> Place:
        """Return the location of a node."""
        return self.line(syntax.start_point[0])

    def lines(self, start: int, end: int) -> list[tuple[str, int]]:
        """Return the lines between two offsets, each with its row."""
        lines = re.findall(r"[^\n]*\n|[^\n]+", self.data[start:end].decode())
        return [(line, row) for row, line in enumerate(lines, self.data.count(b"\n", 0, start))]

    def located(self, text: str, row: int) -> Argument:
        """Return the value of a line of a string."""
        return Argument(text, [self.line(row)] * max(text.count("\n"), 1) + [self.line(row + 1)])

    def unsupported(self, syntax: Syntax) -> InputError:
        """Return the error for a node that has no translation."""
        message = f"this syntax is not supported ({syntax.type.replace('_', ' ')})"
        return UnknownValueError(self.place(syntax), message)


def is_unknown(value: Any) -> bool:
    """Whether a value is a string with an unknown part."""
    return isinstance(value, str) and not is_known(value)


def certain(value: Any) -> Any:
    """Return a value. Raises UndecidableError if any part of it is unknown."""
    if not is_known(json.dumps(value, ensure_ascii=False)):
        raise UndecidableError
    return value


def operate(sign: str, left: Any, right: Any) -> Any:
    """Apply an arithmetic or comparing operator. Only numbers are multiplied and divided."""
    if sign in "*/%" and not (isinstance(left, int) and isinstance(right, int)):
        raise UndecidableError
    result = _OPERATORS[sign](certain(left), certain(right))
    limit(abs(result) if isinstance(result, int) else 0, 2**63)
    limit(len(result) if isinstance(result, list) else 0, MAX_WORDS)
    return result


def to_text(value: Any) -> str:
    """Write a scalar as both languages interpolate it, and anything else as JSON."""
    if isinstance(value, str):
        return value
    return "" if value is None else json.dumps(value, ensure_ascii=False)


def spliced(values: Iterable[Any], place: Place) -> Argument:
    """Concatenate values. Each line keeps the location at which it begins."""
    texts = []
    size = 0
    places: list[Place] = []
    for text in map(to_text, values):
        own = origin(text, place)
        places += [own[min(n, len(own) - 1)] for n in range(bool(places), text.count("\n") + 1)]
        texts.append(text)
        limit(size := size + len(text))
    return Argument("".join(texts), places or [place])


def plain(tree: Tree) -> Any:
    """Convert YAML or JSON to a value."""
    if isinstance(tree.data, dict):
        return {key: plain(value) for key, value in tree.data.items()}
    if isinstance(tree.data, tuple):
        return [*map(plain, tree.data)]
    if tree.plain and re.fullmatch(
        r"(?i)yes|no|on|off|(?-i:True|TRUE|False|FALSE)|0\d+", tree.text
    ):
        return placeholder(tree.text)  # Its type depends on the version of YAML.
    if tree.plain and re.fullmatch(r"true|false|0|-?[1-9]\d{0,17}", tree.text):
        return json.loads(tree.text)
    return (
        None if tree.data is None else Argument(tree.text, tree.source("").places or [tree.place])
    )


def to_tree(value: Any, place: Place, printed: Callable[[Any], str] = to_text) -> Tree:
    """Convert a value to YAML whose scalars know their unknown parts."""
    if isinstance(value, dict):
        return Tree(place, {str(key): to_tree(item, place, printed) for key, item in value.items()})
    if isinstance(value, list):
        return Tree(place, tuple(to_tree(item, place, printed) for item in value))
    text = str(value).lower() if isinstance(value, bool) else printed(value)
    return Tree(
        origin(text, place)[0], render(text), plain=not isinstance(value, str), missing=names(text)
    )
