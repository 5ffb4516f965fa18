"""HCL 1 and JSON, flattened to settings with dotted names.

Parsers for HCL 2 reject ordinary HCL 1, such as quoted keys and commas between attributes.
"""

import json
import re
from collections.abc import Iterator

from attrs import define, frozen

from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.settings import Setting
from splitbrain.configuration.sources import Source

MAX_DEPTH = 50
_TOKEN = re.compile(
    r"""(?P<space>\s+)
    | (?P<comment>(?:\#|//)[^\n]* | /\*.*?\*/)
    | (?P<heredoc><<-?(?P<end>\w+)\n(?P<body>.*?)^[ \t]*(?P=end)$)
    | (?P<string>"(?:\$\{[^{}\n]*\} | (?!\$\{[^{}\n]*\})[^"\\\n] | \\.)*")
    | (?P<placeholder>\$\{[^{}\n]*\} | \$\w+ | \{\{[^{}\n]*\}\} | <%=[^%\n]*%>)
    | (?P<directive>\{% | %\{ | <% | \{\{)
    | (?P<number>-?(?:0[xX][0-9a-fA-F]+ | [0-9]+(?:\.[0-9]+)?(?:[eE][-+]?[0-9]+)?))
    | (?P<word>[^\W\d][\w.-]*)
    | (?P<mark>[{}\[\],=:])""",
    re.VERBOSE | re.DOTALL | re.MULTILINE,
)


@frozen
class _HclToken:
    kind: str
    text: str
    line: int


def read_hcl(source: Source, strict_json: bool = False) -> list[Setting]:
    """Return every scalar and list in order. Raises InputError.

    As in HCL 1, a text that starts with a brace is JSON. Blocks, objects and lists of objects are
    equivalent, and null is unset. A template's placeholder in place of a value is an unknown value.

    strict_json: require JSON, without the trailing commas that HCL's own JSON parser accepts.
    """
    tokens = list(_tokens(source))
    is_json = strict_json or tokens[0].kind == "{"
    tokens = [token for token in reversed(tokens) if is_json or token.kind != "comment"]
    names = {name for missing in source.missing.values() for name in missing}
    conditional = any(f"${{{name}}}" not in source.text for name in names)
    parser = _HclParser(source, tokens, is_json, strict_json, conditional)
    if is_json:
        parser.take("{")
    settings = list(parser.members((), "}" if is_json else "end of file"))
    if is_json:
        parser.take("end of file")
    return settings


def _tokens(source: Source) -> Iterator[_HclToken]:
    position = 0
    line = 1
    while match := _TOKEN.match(source.text, position):
        kind = match["mark"] or match.lastgroup or ""
        if kind != "space":
            yield _HclToken(kind, match["body"] if kind == "heredoc" else match[0], line)
        position = match.end()
        line = line + match[0].count("\n")
    yield _HclToken("end of file" if position == len(source.text) else "invalid", "", line)


@define
class _HclParser:
    """A recursive-descent parser. `tokens` is a stack."""

    source: Source
    tokens: list[_HclToken]
    is_json: bool
    strict: bool
    #: Whether some lines may be absent, so that the commas between them cannot be checked.
    conditional: bool

    def at(self, *kinds: str) -> bool:
        return self.tokens[-1].kind in kinds

    def take(self, *kinds: str, expected: str = "") -> _HclToken:
        if not self.at(*kinds):
            raise self.error(self.tokens[-1], f"expected {expected or kinds[0]}")
        return self.tokens.pop()

    def error(self, token: _HclToken, problem: str) -> InputError:
        place = self.source.place(token.line)
        if token.kind in ("placeholder", "directive"):
            return UnknownValueError(place, "unresolved placeholder; render the template first")
        return InputError(place, f"not valid {'JSON' if self.is_json else 'HCL'}: {problem}")

    def separator(self, closing: str, required: bool) -> None:
        if self.conditional:
            while self.at(","):
                self.tokens.pop()
        elif self.at(",") or (required and not self.at(closing)):
            comma = self.take(",", expected=f"a comma or {closing}")
            if self.strict and self.at(closing):
                raise self.error(comma, "trailing comma")

    def members(self, path: tuple[str, ...], closing: str) -> Iterator[Setting]:
        keys = ("string",) if self.is_json else ("string", "word")
        while not self.at(closing):
            key = self.take(*keys, expected=f"a name or {closing}")
            labels = []
            while not self.is_json and self.at(*keys):
                labels.append(self.tokens.pop())
            if self.is_json or not self.at("{"):
                self.take(":" if self.is_json else "{" if labels else "=")
            yield from self.value((*path, ".".join(map(self.text, (key, *labels)))), key)
            self.separator(closing, self.is_json)
        self.take(closing)

    def value(self, path: tuple[str, ...], key: _HclToken) -> Iterator[Setting]:
        if len(path) > MAX_DEPTH:
            raise self.error(key, f"nested more than {MAX_DEPTH} levels deep")
        if self.at("{", "["):
            opening = self.tokens.pop().kind
            yield from self.members(path, "}") if opening == "{" else self.elements(path, key)
        elif self.is_json and self.tokens[-1].text == "null":
            self.tokens.pop()
        else:
            token = self.scalar()
            yield self.setting(path, key, self.text(token), [token])

    def elements(self, path: tuple[str, ...], key: _HclToken) -> Iterator[Setting]:
        scalars = []
        while not self.at("]"):
            if self.at("{", "["):
                yield from self.value((*path, ""), key)
            else:
                scalars.append(self.scalar())
            self.separator("]", True)
        self.take("]")
        if scalars:
            yield self.setting(path, key, tuple(map(self.text, scalars)), scalars)

    def scalar(self) -> _HclToken:
        if self.tokens[-1].text in ("true", "false"):
            return self.tokens.pop()
        return self.take("string", "number", "heredoc", "placeholder", expected="a value")

    def text(self, token: _HclToken) -> str:
        if token.kind == "number":
            if not self.is_json and re.fullmatch(r"0[0-7]{1,20}|0[xX]\w{1,16}", token.text):
                return str(int(token.text, 8 if token.text.isdigit() else 16))
            return token.text.removesuffix(".0")
        if token.kind == "string":
            try:
                return str(json.loads(token.text, strict=False))
            except ValueError:
                # HCL has more escapes than JSON, and allows quotes inside ${...}.
                if self.is_json and "${" not in token.text:
                    raise self.error(token, "invalid escape sequence") from None
                return token.text[1:-1]
        return token.text

    def setting(
        self,
        path: tuple[str, ...],
        key: _HclToken,
        value: str | tuple[str, ...],
        tokens: list[_HclToken],
    ) -> Setting:
        missing = []
        for token in (key, *tokens):
            # A variable affects the value that contains it, and a condition its whole line.
            names = [
                name
                for name in self.source.missing.get(token.line, ())
                if f"${{{name}}}" in token.text or f"${{{name}}}" not in self.source.text
            ]
            missing += names or ([token.text] if token.kind == "placeholder" else [])
        name = ".".join(filter(None, path))
        place = self.source.place(key.line)
        return Setting(name, value, place, tuple(dict.fromkeys(missing)))
