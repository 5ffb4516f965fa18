"""Translates tree-sitter's syntax tree of Terraform's language. It raises InputError."""

import json
import re
from collections.abc import Iterator
from typing import Any

from attrs import define, evolve, field

from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.formats.javascript_syntax import Syntax, children, text_of
from splitbrain.configuration.platforms.expressions import Expression, SyntaxReader
from splitbrain.configuration.sources import Source

_WRAPPERS = ("literal_value", "collection_value", "template_expr", "for_expr", "for_cond")
_MARKER = re.compile(r"template_(?:interpolation|(?:if|else)_intro|if_end|for_start|for_end)")
_ESCAPE = r"\$\$\{|%%\{|[$%]\{"
_END = "SPLITBRAIN_END_OF_TEMPLATE"


@define(eq=False)
class Body:
    """A file or a block."""

    place: Place
    #: The block's type, and then its labels.
    labels: tuple[str, ...] = ()
    attributes: dict[str, Expression] = field(factory=dict)
    blocks: list[Body] = field(factory=list)
    #: Its code.
    text: str = ""

    def named(self, kind: str) -> list[Body]:
        """Return the inner blocks of a type."""
        return [block for block in self.blocks if block.labels[0] == kind]


def parse(source: Source) -> Body:
    """Parse attributes and blocks."""
    try:
        reader = _Terraform(source, "", "\n")
    except InputError:
        reader = _Terraform(evolve(source, text=_upgraded(source.text)), "", "\n")
    return reader.body(reader.root)


def _upgraded(text: str) -> str:
    """Remove what blocks could have before Terraform 0.12: quoted keys, and commas after arguments."""
    lines = text.split("\n")
    openers = [""]
    heredoc = ""
    for number, line in enumerate(lines):
        if heredoc:
            heredoc = "" if line.strip() == heredoc else heredoc
            continue
        if openers[-1] == "block":
            line = re.sub(
                r'^\s*"([^"]*)"(?=\s*=)', lambda m: re.sub(r"^(?=\d)|[^\w-]", "_", m[1]), line
            )
        code = re.sub(r'"(?:[^"\\$]|\\.|\$\{[^{}]*\}|\$)*+"|#.*|//.*', "", line)
        for sign in re.findall(r"[][{}()]", code):
            if sign in "[{(":
                openers.append("block" if re.fullmatch(r"[\w\s-]+\{\s*", code) else sign)
            elif len(openers) > 1:
                openers.pop()
        lines[number] = line.rstrip().removesuffix(",") if openers[-1] == "block" else line
        heredoc = "".join(re.findall(r"<<-?(\w+)\s*$", code))
    return "\n".join(lines)


def parse_template(source: Source) -> Expression:
    """Parse text with interpolations and directives."""
    prefix = f"x = <<{_END}\n"
    suffix = f"\n{_END}\n"
    reader = _Terraform(source, prefix, suffix)
    return reader.template(reader.root, len(prefix), len(reader.data) - len(suffix))


def _markers(syntax: Syntax) -> Iterator[Syntax]:
    for child in syntax.named_children:
        yield from [child] if _MARKER.fullmatch(child.type) else _markers(child)


def _of(syntax: Syntax, kind: str) -> list[Syntax]:
    return [child for child in syntax.children if child.type == kind]


class _Terraform(SyntaxReader):
    def __init__(self, source: Source, prefix: str, suffix: str) -> None:
        import tree_sitter_hcl

        super().__init__(source, tree_sitter_hcl.language(), prefix, suffix)

    def body(self, syntax: Syntax) -> Body:
        labels = (c for c in children(syntax) if c.type in ("identifier", "string_lit"))
        names = tuple(text_of(label).strip('"') for label in labels)
        body = Body(self.place(syntax), names, text=text_of(syntax))
        if _of(syntax, "object"):
            raise self.unsupported(syntax)
        for child in (child for inner in _of(syntax, "body") for child in children(inner)):
            if child.type == "block":
                body.blocks.append(self.body(child))
            else:
                name, value = children(child)
                body.attributes[text_of(name)] = self._expression(value)
        return body

    def _node(self, syntax: Syntax, kind: str, *parts: Any) -> Expression:
        return Expression(kind, self.place(syntax), parts)

    def _inner(self, syntax: Syntax) -> list[Expression]:
        return [*map(self._expression, _of(syntax, "expression"))]

    def _term(self, parts: list[Syntax]) -> Expression:
        """Translate a value with the attributes, indexes and splats that follow it."""
        first, *rest = parts
        if first.type != "operation":
            return self._postfix(self._expression(first), rest)
        # The grammar may put the last operand's attributes after the operation.
        parts = [c for c in children(first)[0].children if c.type not in ("comment", "(", ")")]
        at = next(n for n, part in enumerate(parts) if not part.is_named)
        sign = parts[at].type
        right = self._term(parts[at + 1 :] + rest)
        if sign == "!":
            return self._node(
                first, "if", right, *(self._node(first, "value", x) for x in (False, True))
            )
        left = self._term(parts[:at]) if at else self._node(first, "value", 0)
        return self._node(first, "binary", sign, left, right)

    def _postfix(self, value: Expression, steps: list[Syntax]) -> Expression:
        for n, step in enumerate(steps):
            if step.type == "splat":
                (splat,) = children(step)
                inner = children(splat)
                after = steps[n + 1 :]
                # `.*` applies only to the attributes that follow it, and `[*]` to everything.
                dotted = (k for k, x in enumerate(inner) if not text_of(x).startswith("."))
                end = next(dotted, len(inner)) if splat.type == "attr_splat" else len(inner + after)
                item = self._postfix(self._node(step, "name", "*"), (inner + after)[:end])
                loop = self._node(
                    step, "for", ["*"], self._node(step, "splat", value), None, item, None
                )
                return self._postfix(loop, (inner + after)[end:])
            if step.type not in ("get_attr", "index"):
                raise self.unsupported(step)
            name = self._node(step, "value", text_of(step)[1:].strip())
            value = self._node(step, "index", value, *self._inner(children(step)[0]) or [name])
        return value

    def _expression(self, syntax: Syntax) -> Expression:
        text = text_of(syntax)
        parts = children(syntax)
        match syntax.type:
            case "expression":
                return self._term(parts)
            case kind if kind in _WRAPPERS:
                return self._expression(*parts)
            case "numeric_lit" | "bool_lit" | "null_lit" if "x" not in text:
                return self._node(syntax, "value", json.loads(re.sub(r"^0+(?=\d)", "", text)))
            case "variable_expr":
                return self._node(syntax, "name", text)
            case "string_lit" | "quoted_template":
                start = self.data.index(b'"', syntax.start_byte) + 1
                return self.template(syntax, start, syntax.end_byte - 1, '"')
            case "heredoc_template":
                start = self.data.index(b"\n", parts[0].end_byte) + 1
                end = self.data.rindex(b"\n", 0, syntax.end_byte) + 1
                return self.template(syntax, start, end, text_of(parts[0]))
            case "tuple":
                return self._node(syntax, "list", *self._inner(syntax))
            case "object":
                return self._node(syntax, "object", *map(self._pair, _of(syntax, "object_elem")))
            case "conditional":
                return self._conditional(self._branches(syntax))
            case "function_call":
                given = _of(syntax, "function_arguments")
                arguments = [value for part in given for value in self._inner(part)]
                spread = "..." if any(_of(part, "ellipsis") for part in given) else ""
                return self._node(syntax, "call", text_of(parts[0]) + spread, arguments)
            case "for_tuple_expr" | "for_object_expr":
                key, value = [None, *self._inner(syntax)][-2:]
                key = self._node(syntax, "call", "...", []) if _of(syntax, "ellipsis") else key
                test = next(map(self._expression, _of(syntax, "for_cond")), None)
                return self._loop(*_of(syntax, "for_intro"), key, value, test)
        raise self.unsupported(syntax)

    def _branches(self, syntax: Syntax) -> list[Syntax]:
        """Return the operands of a chain of conditionals, which the grammar nests to the left."""
        test, *rest = _of(syntax, "expression")
        chained = test.children[0].type == "conditional"
        return [*(self._branches(test.children[0]) if chained else [test]), *rest]

    def _conditional(self, operands: list[Syntax]) -> Expression:
        first = [*map(self._expression, operands[:2])]
        return (
            self._node(operands[0], "if", *first, self._conditional(operands[2:]))
            if len(first) > 1
            else first[0]
        )

    def _pair(self, syntax: Syntax) -> list[Expression]:
        key, value = self._inner(syntax)
        bare = re.fullmatch(r"(?!\d)[\w-]+", name := text_of(syntax.children[0]))
        return [self._node(syntax, "value", name) if bare else key, value]

    def _loop(self, intro: Syntax, *parts: Expression | None) -> Expression:
        names = [*map(text_of, _of(intro, "identifier"))]
        return self._node(intro, "for", names, *self._inner(intro), *parts)

    def template(self, syntax: Syntax, start: int, end: int, opening: str = "") -> Expression:
        """Translate a string. Its text is read between the markers, as the grammar omits spaces."""
        tokens: list[Any] = []
        for marker in (*_markers(syntax), None):
            stop = marker.start_byte if marker else end
            stop = self.data.index(b"{", stop) - 1 if marker else stop
            lines: list[Any] = [
                [self._unescaped(*line, opening), line[1]] for line in self.lines(start, stop)
            ]
            if lines and tokens and text_of(tokens[-1]).endswith("~}"):
                lines[0][0] = lines[0][0].lstrip()
            if lines and marker and self.data[stop + 2 : stop + 3] == b"~":
                lines[-1][0] = lines[-1][0].rstrip()
            tokens += [*lines, marker] if marker else lines
            start = marker.end_byte if marker else end
        if opening == "<<-":
            _dedent(tokens)
        text = self._nested(syntax, iter(tokens))[0]
        # A lone interpolation keeps its type.
        lone = len(tokens) == 1 and isinstance(text.parts[0], Expression) and opening == '"'
        return text.parts[0] if lone else text

    def _unescaped(self, line: str, row: int, opening: str) -> str:
        def character(match: re.Match[str]) -> str:
            if re.fullmatch(r'\\(?:[nrt"\\]|u[0-9a-fA-F]{4})', match[0]):
                return str(json.loads(f'"{match[0]}"'))
            if len(match[0]) == 2:
                raise InputError(self.line(row), "this syntax is not supported")
            return match[0][1:]

        return re.sub(
            _ESCAPE + (r"|\\u[0-9a-fA-F]{4}|\\." if opening == '"' else ""), character, line
        )

    def _nested(self, syntax: Syntax, tokens: Iterator[Any]) -> tuple[Expression, str]:
        """Return the text up to the directive that closes a block, and that directive's type."""
        parts: list[Any] = []
        for token in tokens:
            if isinstance(token, list):
                parts.append(self.located(*token))
            elif token.type == "template_interpolation":
                parts += self._inner(token)
            elif token.type == "template_if_intro":
                yes, closing = self._nested(token, tokens)
                no, _ = self._nested(token, tokens if "else" in closing else iter(()))
                parts.append(self._node(token, "if", *self._inner(token), yes, no))
            elif token.type == "template_for_start":
                loop = self._loop(token, None, self._nested(token, tokens)[0], None)
                parts.append(self._node(token, "repeated", loop))
            else:
                return self._node(syntax, "text", *parts), token.type
        return self._node(syntax, "text", *parts), ""


def _dedent(tokens: list[Any]) -> None:
    """Remove the indentation that the lines of a here-document share."""
    texts = [token[0] if isinstance(token, list) else "$" for token in tokens]
    firsts = [
        n
        for n, text in enumerate(texts)
        if (not n or texts[n - 1].endswith("\n")) and not (text.isspace() and text.endswith("\n"))
    ]
    if width := min((len(texts[n]) - len(texts[n].lstrip()) for n in firsts), default=0):
        for n in firsts:
            tokens[n][0] = texts[n][width:]
