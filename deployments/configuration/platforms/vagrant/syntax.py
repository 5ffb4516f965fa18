"""Translates tree-sitter's syntax tree of Ruby. A node of any other type raises InputError."""

import re
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from splitbrain.configuration.formats.javascript_syntax import Syntax, fields, text_of
from splitbrain.configuration.platforms.expressions import Expression, SyntaxReader
from splitbrain.configuration.platforms.vagrant.methods import RubySymbol
from splitbrain.configuration.shell.text import placeholder, unescape
from splitbrain.configuration.sources import Source

_BODIES = (
    *("program", "body_statement", "block_body", "then", "else", "do", "begin", "in", "pattern"),
    *("parenthesized_statements", "interpolation", "empty_statement"),
)
_NAMES = ("identifier", "constant", "global_variable", "instance_variable", "scope_resolution")
_LISTS = ("array", "string_array", "right_assignment_list", "left_assignment_list")
#: Regular expressions that mean the same in Python, and need little backtracking.
_PATTERN = re.compile(
    r"(?:/|%r\{)((?:[\w^$|. ()-]|\\[dws.A-]|\[\^?[\w-]+\]|(?<![)*+?])[*+?]){1,100})[/}](i?)"
)
_NAMED = ("optional_parameter", "keyword_parameter")
_ORDER = " ".join(("identifier", *_NAMED))
_ESCAPE = re.compile(r"(?s)\\(?:([abefnrtv]|x[0-7][0-9a-fA-F]|[01]?[0-7]{1,2}(?![0-7]))|(.))")


def parse(source: Source) -> Expression:
    """Parse a file. A call has a receiver, a name, arguments and a block."""
    import tree_sitter_ruby

    reader = _Ruby(source, tree_sitter_ruby.language())
    return reader.expression(reader.root)


def _children(syntax: Syntax) -> list[Syntax]:
    children = syntax.named_children if syntax else ()
    return [child for child in children if child.type not in ("comment", "heredoc_body")]


def _find(syntax: Syntax, kind: str) -> Iterator[Syntax]:
    if syntax.type == kind:
        yield syntax
    for child in syntax.named_children:
        yield from _find(child, kind)


def _only_predicates(module: Syntax) -> bool:
    """Whether a module only defines tests such as `OS.windows?`, which run no commands."""
    methods = _children(module.child_by_field_name("body"))
    names = (m.type == "singleton_method" and text_of(*fields(m, "name")) for m in methods)
    return all(name and name.endswith("?") for name in names) and not re.search(
        r"`|%x|\b(?:system|exec|File)\b|[$@]\w+ *=", text_of(module)
    )


def pattern(text: str) -> re.Pattern[str] | str:
    """Compile the literal of a regular expression, or return an unknown value."""
    simple = _PATTERN.fullmatch(text)
    with suppress(re.error):
        if simple and len(re.findall("[*+]", text)) < 3 and len(re.findall("[?(]", text)) < 5:
            return re.compile(simple[1], re.M | re.A | (re.I if simple[2] else 0))
    return placeholder("pattern")


def _escaped(match: re.Match[str]) -> str:
    if match[1]:
        return unescape(match[0])
    other = placeholder("character") if re.match(r"[\dcCMux]", match[2]) else match[2]
    return {"s": " ", "\n": ""}.get(match[2], other)


class _Ruby(SyntaxReader):
    def __init__(self, source: Source, grammar: object) -> None:
        super().__init__(source, grammar)
        found = (_find(self.root, f"heredoc_{part}") for part in ("beginning", "body"))
        self._bodies = dict(zip(*found, strict=False))

    def expression(self, syntax: Syntax) -> Expression:
        if syntax is None:
            return Expression("body", self.source.place(), ())
        kind, *parts = self._literal(syntax) or self._control(syntax) or self._operation(syntax)
        return Expression(kind, self.place(syntax), parts)

    def _node(self, syntax: Syntax, kind: str, *parts: Any) -> Expression:
        return Expression(kind, self.place(syntax), parts)

    def _fields(self, syntax: Syntax, names: str) -> list[Expression]:
        return [*map(self.expression, fields(syntax, names))]

    def _literal(self, syntax: Syntax) -> tuple[Any, ...]:
        text = text_of(syntax)
        children = _children(syntax)
        match syntax.type:
            case "true" | "false" | "nil":
                return "value", {"true": True, "false": False}.get(text)
            case "integer":
                return "value", int(re.sub(r"^0[dD]", "", re.sub(r"^0(?=[\d_])", "0o", text)), 0)
            case "float":
                return "value", float(text)
            case "simple_symbol" | "hash_key_symbol":
                return "value", RubySymbol(text.removeprefix(":"))
            case "regex" if not any(child.type == "interpolation" for child in children):
                return "value", pattern(text)
            case "regex":
                return (
                    "body",
                    self._string(syntax),
                    self._node(syntax, "value", placeholder("pattern")),
                )
            case "bare_string" if not re.search(r"[\\#]", text):
                return "value", text
            case "string":
                return "body", self._string(syntax)
            case "delimited_symbol":
                return "call", self._string(syntax), "to_sym", [], None
            case "subshell":
                return "call", None, "system", [self._string(syntax)], None
            case "chained_string":
                return "text", *map(self.expression, children)
            case "heredoc_beginning":
                return "text", *self._heredoc(text, self._bodies[syntax])
            case "hash":
                return "body", self._hash(syntax, children)
            case kind if kind in _LISTS:
                return "list", *self._arguments(children)
        return ()

    def _control(self, syntax: Syntax) -> tuple[Any, ...]:
        match syntax.type:
            case "if" | "elsif" | "conditional" | "unless" | "if_modifier" | "unless_modifier":
                body = "body" if "modifier" in syntax.type else "consequence"
                test, yes, no = self._fields(syntax, f"condition {body} alternative")
                return ("if", test, no, yes) if "unless" in syntax.type else ("if", test, yes, no)
            case "case" if subject := syntax.child_by_field_name("value"):
                clauses = self._when_clauses(syntax)
                return "case", self.expression(subject), clauses
            case "for":
                (names,) = fields(syntax, "pattern")
                items, loop = self._fields(syntax, "value body")
                return (
                    "call",
                    items,
                    "for",
                    [],
                    (self._names(_children(names) or [names]), loop),
                )
            case "while" | "until":
                test, loop = self._fields(syntax, "condition body")
                return (
                    "while",
                    test if syntax.type == "while" else self._node(syntax, "not", test),
                    loop,
                )
            case "method":
                return self._definition(syntax)
            case "next" | "return":
                values = self._operands(syntax)
                several = [self._node(syntax, "list", *values)] if len(values) > 1 else values
                return "call", None, syntax.type, several, None
            case "yield":
                values = self._operands(syntax)
                return "call", self._node(syntax, "name", "yield"), "call", values, None
            case "module" if _only_predicates(syntax):
                return "value", None  # A call of one is unknown.
            case "begin" if rescues := [c for c in _children(syntax) if c.type == "rescue"]:
                # Each part may or may not run.
                parts = [fields(c, "body")[0] if c in rescues else c for c in _children(syntax)]
                maybe = self._node(syntax, "value", placeholder("error"))
                nothing = self.expression(None)
                return "body", *(
                    self._node(syntax, "if", maybe, self.expression(x), nothing) for x in parts
                )
            case kind if kind in _BODIES:
                return "body", *map(self.expression, _children(syntax))
        return ()

    def _when_clauses(self, syntax: Syntax) -> Expression:
        """Convert the clauses of `case` to nested conditions on a variable named `case`."""
        name = self._node(syntax, "name", "case")
        rest = self.expression(None)
        for clause in reversed(_children(syntax)[1:]):
            if clause.type == "else":
                rest = self.expression(clause)
                continue
            cases = map(self.expression, clause.children_by_field_name("pattern"))
            fits = (self._node(clause, "list", *cases), "when", [name], None)
            chosen = self._node(clause, "call", *fits), *self._fields(clause, "body")
            rest = self._node(clause, "if", *chosen, rest)
        return rest

    def _definition(self, syntax: Syntax) -> tuple[Any, ...]:
        label, parameters = fields(syntax, "name parameters")
        given = _children(parameters)
        names = [p.children[0] if p.type in _NAMED else p for p in given]
        defaults = [self._fields(p, "value")[0] for p in given]
        if (kinds := [p.type for p in given]) != sorted(kinds, key=_ORDER.find):
            raise self.unsupported(parameters)
        return (
            "def",
            text_of(label),
            self._names(names),
            defaults,
            kinds.count("keyword_parameter"),
            *self._fields(syntax, "body"),
        )

    def _operands(self, syntax: Syntax) -> list[Expression]:
        """Return the values after `next`, `return` or `yield`."""
        return self._arguments([x for c in _children(syntax) for x in _children(c)])

    def _operation(self, syntax: Syntax) -> tuple[Any, ...]:
        sign = text_of(syntax.child_by_field_name("operator"))
        match syntax.type:
            case kind if kind in _NAMES:
                return "name", text_of(syntax)
            case "binary":
                left, right = self._fields(syntax, "left right")
                if sign == "<<" and left.kind in ("name", "append"):
                    return "append", *(left.parts if left.kind == "append" else [left]), right
                return "binary", sign, left, right
            case "range":
                return "binary", sign, *self._fields(syntax, "begin end")
            case "unary" if sign in ("!", "not"):
                return "not", *self._fields(syntax, "operand")
            case "unary" if sign == "-":
                return (
                    "binary",
                    sign,
                    self._node(syntax, "value", 0),
                    *self._fields(syntax, "operand"),
                )
            case "unary" if sign == "defined?":
                return "value", placeholder("defined")
            case "assignment":
                return "assign", *self._fields(syntax, "left right")
            case "operator_assignment":
                left, right = self._fields(syntax, "left right")
                if sign in ("||=", "&&="):
                    return (
                        "binary",
                        sign[:-1],
                        self._node(syntax, "current", left),
                        self._node(syntax, "assign", left, right),
                    )
                return "assign", left, self._node(syntax, "binary", sign[:-1], left, right)
            case "element_reference" if not syntax.child_by_field_name("block"):
                subject, *keys = self._arguments(_children(syntax))
                return "call", subject, "[]", keys, None
            case "call":
                return self._call(syntax)
        raise self.unsupported(syntax)

    def _call(self, syntax: Syntax) -> tuple[Any, ...]:
        receiver, name, arguments, code = fields(syntax, "receiver method arguments block")
        given = _children(arguments)
        block: Any = None
        if code:
            names = self._names(_children(code.child_by_field_name("parameters")))
            block = names, *self._fields(code, "body")
        elif given and (method := re.fullmatch(r"&:(\w+\??)", text_of(given[-1]))):
            item = self._node(given.pop(), "name", "item")
            block = ["item"], self._node(syntax, "call", item, method[1], [], None)
        elif given and given[-1].type == "block_argument" and _children(given[-1]):
            block = self.expression(*_children(given.pop()))
        if not receiver and text_of(name) == "block_given?":
            return "name", "block_given?"
        subject = self.expression(receiver) if receiver else None
        return "call", subject, text_of(name), self._arguments(given), block

    def _names(self, parameters: list[Syntax]) -> list[str]:
        for parameter in parameters:
            if not re.fullmatch(r"\w+|\([\w\s,]+\)", text_of(parameter)):
                raise self.unsupported(parameter)
        return [*map(text_of, parameters)]

    def _arguments(self, given: list[Syntax]) -> list[Expression]:
        """Translate a list, whose trailing pairs become one hash."""
        keywords = [x for x in given if x.type in ("pair", "hash_splat_argument")]
        values = [self.expression(x) for x in given if x not in keywords]
        return [*values, self._hash(given[-1], keywords)] if keywords else values

    def _hash(self, syntax: Syntax, entries: list[Syntax]) -> Expression:
        """Translate pairs. `**other` merges a hash."""
        if all(entry.type != "hash_splat_argument" for entry in entries):
            return self._node(syntax, "hash", *map(self._pair, entries))
        result = self._node(syntax, "hash")
        for entry in entries:
            inner = _children(entry) if entry.type == "hash_splat_argument" else None
            more = (
                self.expression(*inner) if inner else self._node(entry, "hash", self._pair(entry))
            )
            result = self._node(syntax, "call", result, "merge", [more], None)
        return result

    def _pair(self, syntax: Syntax) -> list[Expression]:
        if not syntax.child_by_field_name("value") or syntax.type != "pair":
            raise self.unsupported(syntax)
        key, value = self._fields(syntax, "key value")
        label = any(child.type == ":" for child in syntax.children)
        return [self._node(syntax, "call", key, "to_sym", [], None) if label else key, value]

    def _string(self, syntax: Syntax) -> Expression:
        opening = syntax.children[0]
        closing = syntax.children[-1]
        raw = re.fullmatch(r":?'|%q.", text_of(opening))
        quotes = re.escape(text_of(opening)[-1] + text_of(closing))
        escape = re.compile(rf"\\()([\\{quotes}])") if raw else _ESCAPE
        pieces = self._pieces(syntax, opening.end_byte, closing.start_byte)
        return self._node(syntax, "text", *(self._piece(piece, escape) for piece in pieces))

    def _heredoc(self, opening: str, body: Syntax) -> list[Any]:
        last = body.children[-1]
        if text_of(last).strip() != opening.lstrip("<~-").strip("'\""):
            raise self.unsupported(body)
        start = self.data.index(b"\n", body.start_byte) + 1
        pieces = self._pieces(body, start, self.data.rindex(b"\n", 0, last.end_byte) + 1)
        raw = "'" in opening
        texts = [p[0] if isinstance(p, tuple) else "#" for p in pieces]
        if "~" in opening:
            firsts = [n for n in range(len(texts)) if not n or texts[n - 1].endswith("\n")]
            margins = [texts[n][: len(texts[n]) - len(texts[n].lstrip(" \t"))] for n in firsts]
            widths = (
                len(m.expandtabs())
                for n, m in zip(firsts, margins, strict=True)
                if texts[n] != m + "\n"
            )
            width = min(widths, default=0)
            for n, margin in zip(firsts, margins, strict=True):
                cut = max(
                    k for k in range(len(margin) + 1) if len(margin[:k].expandtabs()) <= width
                )
                pieces[n] = (texts[n][cut:], pieces[n][1]) if cut else pieces[n]
        return [self._piece(piece, None if raw else _ESCAPE) for piece in pieces]

    def _pieces(self, syntax: Syntax, start: int, end: int) -> list[Any]:
        """Split a string into its interpolations and the lines between them."""
        pieces: list[Any] = []
        for child in syntax.children:
            if child.type == "interpolation":
                pieces += [*self.lines(start, child.start_byte), child]
                start = child.end_byte
        return pieces + self.lines(start, end)

    def _piece(self, piece: Any, escape: re.Pattern[str] | None) -> Any:
        if not isinstance(piece, tuple):
            return self.expression(piece)
        return self.located(escape.sub(_escaped, piece[0]) if escape else piece[0], piece[1])
