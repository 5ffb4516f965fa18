"""Evaluates Puppet manifests far enough to find the classes of a machine, with their parameters.

Other resources are not applied. A value that is not computed is unknown.
"""

import re
from collections import ChainMap
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

from attrs import define, field

from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.platforms.expressions import (
    FAILURES,
    certain,
    is_unknown,
    operate,
    spliced,
    to_text,
    to_tree,
)
from splitbrain.configuration.platforms.vagrant import hiera
from splitbrain.configuration.platforms.vagrant.puppet_syntax import Cursor, Token, split, tokens
from splitbrain.configuration.platforms.vagrant.syntax import pattern
from splitbrain.configuration.settings import Guess, Workload
from splitbrain.configuration.shell.text import UndecidableError, limit, placeholder
from splitbrain.configuration.workspace import Workspace
from splitbrain.host.ospath import Path

#: The prefix of the kind of a declared class.
CLASS = "Puppet class "
GUESS = Guess("Puppet's other resources change no server", "puppet/other-resources")
_MAX_STEPS = 200_000
_Scope = ChainMap[str, Any]
#: Binary operators, weakest first.
_LEVELS = [s.split() for s in ("or", "and", "< <= > >=", "== !=", "+ -", "* / %", "=~ !~ in")]
_LITERALS = {"true": True, "false": False, "undef": None}
_INCLUDES = ("include", "contain", "require")


def _concat(*values: Any) -> list[Any]:
    items = []
    for value in values:
        if type(value) is list:
            items += value
        else:
            items.append(value)
    return items


_FUNCTIONS: dict[str, Callable[..., Any]] = {
    **dict.fromkeys(("length", "size", "count"), lambda items: len(items.copy())),
    "concat": _concat,
    "merge": lambda *hashes: {key: value for own in hashes for key, value in own.items()},
    "keys": lambda own: [*own.keys()],
    "values": lambda own: [*own.values()],
    "split": lambda text, glue: certain(text).split({",": ",", " ": " "}[glue]),
    "str2bool": lambda text: {"true": True, "false": False}[to_text(text)],
}


def classes(
    options: Mapping[str, Any], hostname: str, folder: Path, workspace: Workspace, place: Place
) -> list[Resource]:
    """Return the classes that a provisioner declares. Raises InputError and one of `FAILURES`."""
    base = folder
    if "environment_path" in options:
        base = folder / options["environment_path"] / options.get("environment", "production")
    path = (folder if "manifests_path" in options else base) / options.get(
        "manifests_path", "manifests"
    )
    path /= options.get("manifest_file", "default.pp" if base == folder else "")
    names = {"hostname": hostname.partition(".")[0]} if hostname else {}
    names |= dict.fromkeys(("fqdn", "clientcert", "certname") if "." in hostname else (), hostname)
    run = _PuppetRun(workspace, place, ChainMap(names | dict(options.get("facter", {}))))
    if config := options.get("hiera_config_path") or (base != folder and base / "hiera.yaml"):
        with suppress(*(() if "hiera_config_path" in options else (KeyError,))):
            run.data += hiera.levels(folder / config, folder, run.top, workspace, place)
    files = sorted(path.rglob("*.pp")) if workspace.find(path, place) and path.is_dir() else [path]
    for body in [*map(run.load, files)]:
        run.block(body, run.top)
    run.node(hostname)
    return run.declared


@define
class _PuppetRun:
    """One evaluation of a machine's manifests."""

    workspace: Workspace
    place: Place
    top: _Scope
    data: list[dict[str, Any]] = field(factory=list)
    #: Each class's header and body.
    definitions: dict[str, tuple[Sequence[Token], Sequence[Token]]] = field(factory=dict)
    nodes: list[tuple[Token, str, Sequence[Token]]] = field(factory=list)
    #: The variables of the declared ones.
    scopes: dict[str, _Scope] = field(factory=dict)
    declared: list[Resource] = field(factory=list)
    undecided: bool = False
    steps: int = 0

    def load(self, path: Path) -> list[Token]:
        """Record the definitions of a file, and return its other statements."""
        if not (found := self.workspace.find(path, self.place)):
            raise KeyError(path)
        cursor = Cursor(tokens(self.workspace.read(found)))
        rest = []
        while keyword := cursor.peek():
            if keyword not in ("class", "define", "node") or cursor.peek(1) == "{":
                rest.append(cursor.take())
                continue
            header = cursor.until("{")[1:]
            body = cursor.take().inner
            if keyword == "class":
                self.definitions[header[0].text.lstrip(":")] = header[1:], body
            elif keyword == "node":
                names, *parent = split(header, "inherits")
                inherited = parent[0][0].text.strip("'\"") if parent else ""
                self.nodes += ((name, inherited, body) for (name,) in split(names, ","))
        if any(token.text == "import" for token in rest):
            raise UndecidableError
        return rest

    def node(self, hostname: str) -> None:
        """Run the definition that matches a host best. The host may have a domain of the user's."""
        named = {node[0].text.strip("'\"").lower(): node for node in self.nodes}
        short = [own for name, own in named.items() if name.split(".")[0] == hostname.split(".")[0]]
        patterns = (own for own in self.nodes if own[0].kind == "pattern")
        matching = (own for own in patterns if _fits(hostname, pattern(own[0].text)))
        found = named.get(hostname.lower()) or next(iter(short or matching), named.get("default"))
        self.top = self.top.new_child()
        for _, _, body in filter(None, (found and named.get(found[1]), found)):
            self.block(body, self.top)

    def block(self, body: Sequence[Token], scope: _Scope) -> None:
        """Run statements."""
        cursor = Cursor(body)
        while first := cursor.peek():
            token = cursor.items[cursor.at]
            if cursor.skip("if", "unless", "case"):
                branches = self._cases if first == "case" else self._conditions
                self._choose([*branches(cursor, scope, first)], scope)
            elif token.kind == "variable" and cursor.peek(1) == "=":
                cursor.at += 2
                value = self._expression(cursor, scope)
                scope[first[1:]] = placeholder(first[1:]) if self.undecided else value
            elif token.kind == "word" and cursor.peek(1) == "{":
                cursor.at += 2
                if first == "class":
                    self._declare_each(cursor.items[cursor.at - 1], scope)
            elif first in _INCLUDES and cursor.peek(1) != "(":
                while cursor.skip(first, ","):
                    self._include(self._expression(cursor, scope), token.place)
                    first = ","
            elif token.kind == "sign":
                cursor.take()
            else:
                self._expression(cursor, scope)

    def _conditions(self, cursor: Cursor, scope: _Scope, word: str) -> Iterator[tuple[Any, Token]]:
        while word:
            test = _truth(self._expression(cursor, scope))
            yield (not test if word == "unless" and test is not None else test), cursor.take()
            word = "elsif" if cursor.skip("elsif") else ""
        if cursor.skip("else"):
            yield True, cursor.take()

    def _cases(self, cursor: Cursor, scope: _Scope, word: str) -> Iterator[tuple[Any, Token]]:
        subject = self._expression(cursor, scope)
        inner = Cursor(cursor.take().inner)
        default = []
        while inner.peek():
            labels = inner.until(":")
            _ = inner.take()
            body = inner.take()
            if any(label.text == "default" for label in labels):
                default.append((True, body))
            else:
                yield _matches(subject, self._values(labels, scope)), body
        yield from default

    def _choose(self, branches: Sequence[tuple[Any, Token]], scope: _Scope) -> None:
        outer = self.undecided
        for test, body in branches:
            if test is False:
                continue
            self.undecided |= test is None
            self.block(body.inner, scope)
            if test:
                break
        self.undecided = outer

    def _declare_each(self, body: Token, scope: _Scope) -> None:
        for part in split(body.inner, ";"):
            cursor = Cursor(part)
            names = self._expression(cursor, scope)
            given = self._hash(part[cursor.at + 1 :], scope)
            self._include(names, body.place, given | given.pop("*", {}))

    def _include(self, name: Any, place: Place, given: Mapping[str, Any] | None = None) -> None:
        if isinstance(name, list):
            for own in name:
                self._include(own, place, given)
            return
        name = certain(name).lstrip(":")
        if name in self.scopes:
            if self.undecided and given:
                raise UndecidableError
            return
        keys = (k for level in self.data for k in level if k.rpartition("::")[0] == name)
        values = {key.rpartition("::")[2]: self._lookup(key) for key in keys}
        values |= {key: value for key, value in (given or {}).items() if value is not None}
        scope = self.scopes[name] = self.top.new_child()
        tree = to_tree(placeholder("condition") if self.undecided else values, place)
        self.declared.append(Resource(CLASS + name, Workload(place), tree))
        header, body = map(Cursor, self._definition(name))
        parameters = split(header.take().inner, ",") if header.peek() == "(" else []
        if header.skip("inherits"):
            self._include(header.peek(), place)
            scope.maps[1:] = self.scopes[header.peek().lstrip(":")].maps
        for parameter in parameters:
            cursor = Cursor(parameter, [token.kind for token in parameter].index("variable"))
            key = cursor.take().text[1:]
            default = self._expression(cursor, scope) if cursor.skip("=") else placeholder(key)
            scope[key] = values.get(key, default)
        self.block(body.items, scope)

    def _definition(self, name: str) -> tuple[Sequence[Token], Sequence[Token]]:
        """Return a class of the project's own. Published modules have many of them."""
        module, *rest = name.split("::")
        ending = Path(module, "manifests", *rest or ["init"]).with_suffix(".pp").parts
        paths = self.workspace.by_name.get(ending[-1], ())
        found = [path for path in paths if path.parts[-len(ending) :] == ending]
        if name not in self.definitions and found:
            (path,) = found
            root = path.parents[len(ending) - 2]
            if not (root / "spec").is_dir() or re.search("role|profile|site", module):
                self.load(path)
        return self.definitions.get(name, ((), ()))

    def _lookup(self, key: str, *default: Any, merges: bool = False) -> Any:
        found = [level[key] for level in self.data if certain(key) in level]
        if merges and found:
            return _FUNCTIONS["merge"](*found[::-1])
        if len(found) > 1 and any("lookup_options" in level for level in self.data):
            return placeholder(key)
        return (*found, *default)[0]

    def _values(self, items: Sequence[Token], scope: _Scope) -> list[Any]:
        return [self._whole(part, scope) for part in split(items, ",")]

    def _whole(self, items: Sequence[Token], scope: _Scope) -> Any:
        value = self._expression(cursor := Cursor(items), scope)
        return placeholder("value") if cursor.peek() else value

    def _hash(self, items: Sequence[Token], scope: _Scope) -> dict[str, Any]:
        pairs = (split(pair, "=>") for pair in split(items, ","))
        return {
            "*" if key[0].text == "*" else certain(self._whole(key, scope)): self._whole(own, scope)
            for key, own in pairs
        }

    def _expression(self, cursor: Cursor, scope: _Scope, level: int = 0) -> Any:
        if level == len(_LEVELS):
            return self._operand(cursor, scope)
        value = self._expression(cursor, scope, level + 1)
        while (sign := cursor.peek()) in _LEVELS[level] and cursor.skip(sign):
            value = _attempt(_operate, sign, value, self._expression(cursor, scope, level + 1))
        return value

    def _operand(self, cursor: Cursor, scope: _Scope) -> Any:
        self.steps += 1
        limit(self.steps, _MAX_STEPS)
        if cursor.skip("!"):
            truth = _truth(self._operand(cursor, scope))
            return placeholder("condition") if truth is None else not truth
        token = cursor.take()
        if token.kind == "word" and cursor.peek() == "(":
            value = self._call(token, self._values(cursor.take().inner, scope))
        else:
            value = self._atom(token, scope)
        while cursor.peek() in (".", "?", "|") or (
            cursor.peek() == "[" and not cursor.items[cursor.at].spaced
        ):
            value = self._suffix(cursor.take(), value, cursor, scope)
        return value

    def _suffix(self, token: Token, value: Any, cursor: Cursor, scope: _Scope) -> Any:
        if token.text == "[":
            keys = self._values(token.inner, scope)
            return _attempt(lambda: value.copy()[certain(*keys)])
        if token.text == ".":
            name = cursor.take()
            more = self._values(cursor.take().inner, scope) if cursor.peek() == "(" else []
            return self._call(name, [value, *more])
        if token.text == "|":  # A lambda runs any number of times.
            cursor.until("{")
            self._choose([(None, cursor.take())], scope.new_child())
            return placeholder("value")
        pairs = [split(pair, "=>") for pair in split(cursor.take().inner, ",")]
        for label, result in sorted(pairs, key=lambda pair: pair[0][0].text == "default"):
            test = label[0].text == "default" or _matches(value, self._values(label, scope))
            if test is not False:
                return self._whole(result, scope) if test else placeholder("value")
        return placeholder("value")

    def _call(self, name: Token, arguments: Sequence[Any]) -> Any:
        if name.text == "hiera_include":
            lists = [level[arguments[0]] for level in self.data if arguments[0] in level]
            self._include(lists, name.place)
        elif name.text in _INCLUDES:
            self._include([*arguments], name.place)
        elif name.text == "create_resources" and arguments[0] == "class":
            raise UndecidableError
        elif name.text in ("hiera", "hiera_hash") or (name.text, len(arguments)) == ("lookup", 1):
            return _attempt(lambda: self._lookup(*arguments, merges=name.text == "hiera_hash"))
        return _attempt(lambda: _FUNCTIONS[name.text](*arguments))

    def _atom(self, token: Token, scope: _Scope) -> Any:
        text = token.text
        if token.kind == "variable":
            return self._variable(text[1:], scope)
        if token.kind == "pattern":
            return pattern(text)
        if token.kind == "string" and text[0] != "@":
            parts = re.split(r"\$(\{[^{}]*\}|[\w:]+)" if text[0] == '"' else "(?!)", text[1:-1])
            parts[1::2] = (self._variable(name.strip("{$}"), scope) for name in parts[1::2])
            return placeholder("text") if "\\" in text else spliced(parts, token.place)
        if token.kind == "word" and not text[0].isupper():
            return int(text) if text.isdecimal() else _LITERALS.get(text, text)
        if text in ("(", "["):
            values = self._values(token.inner, scope)
            return _attempt(list, values) if text == "[" else values[0]
        return _attempt(self._hash, token.inner, scope) if text == "{" else placeholder("value")

    def _variable(self, name: str, scope: _Scope) -> Any:
        owner, qualified, key = name.rpartition("::")
        scope = self.scopes.get(owner.lstrip(":"), ChainMap()) if owner else scope
        scope = self.top if qualified and not owner else scope
        return scope.get(key, placeholder(re.sub(r"\W", "_", key)))


def _attempt(function: Callable[..., Any], *arguments: Any) -> Any:
    with suppress(*FAILURES):
        value = function(*arguments)
        limit(len(to_text(value)) if isinstance(value, list | dict) else 0)
        return value
    return placeholder("value")


def _truth(value: Any) -> bool | None:
    """The empty string was false before Puppet 4."""
    return None if is_unknown(value) or value == "" else value is not None and value is not False


def _fits(value: Any, label: Any) -> bool:
    if isinstance(label, re.Pattern):
        return bool(label.search(certain(value)))
    return to_text(certain(value)).lower() == to_text(certain(label)).lower()


def _matches(value: Any, labels: Sequence[Any]) -> bool | None:
    return _truth(_attempt(lambda: any(_fits(value, label) for label in labels)))


def _operate(sign: str, left: Any, right: Any) -> Any:
    if sign in ("and", "or"):
        truths = {_truth(left), _truth(right)}
        decisive = sign == "or"
        return decisive if decisive in truths else {False: not decisive}[None in truths]
    if sign in ("==", "!=") or (sign in ("=~", "!~") and isinstance(right, re.Pattern)):
        return _fits(left, right) == (sign[0] == "=")
    if sign == "in":
        return any(_fits(left, item) for item in right.copy())
    if sign == "+" and type(left) is type(right) is dict:
        return left | right
    if isinstance(left, str):  # Puppet converts it to a number.
        raise UndecidableError
    return operate(sign, left, right)
