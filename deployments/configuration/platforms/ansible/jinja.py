"""Evaluates Jinja's syntax tree over values that may be unknown. Jinja itself only parses."""

import ast
import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from functools import lru_cache
from itertools import chain, repeat
from typing import Any

from attrs import define, evolve, field
from jinja2 import Environment, TemplateSyntaxError, nodes

from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError
from splitbrain.configuration.platforms.ansible import filters
from splitbrain.configuration.platforms.ansible.values import (
    FAILURES,
    Budget,
    bounded,
    certain,
    elements,
    is_opaque,
    member,
    to_text,
    truth,
)
from splitbrain.configuration.shell.text import (
    UNKNOWN,
    Argument,
    Line,
    Text,
    UndecidableError,
    concatenate,
    flatten,
    placeholder,
    split_lines,
)

_PARSER = Environment(trim_blocks=True, keep_trailing_newline=True, extensions=["jinja2.ext.do"])
_parse = lru_cache(maxsize=4096)(_PARSER.parse)
_MUTATORS = ("append", "extend", "update", "pop", "remove", "insert", "setdefault", "clear", "sort")
#: A line that gives a setting or flag one word, with the text before and after that word.
_ONE_VALUE = re.compile(r"""([ \t"'-]*\w[\w.-]*(?:=|:? +)["']?)\w+([ \t"'\\]*\n?)""")


def _terms(call: nodes.Call) -> Iterator[Any]:
    """Yield the terms that distinguish the results of two lookups."""
    return call.find_all((nodes.Name, nodes.Const))


def _update(mapping: Any, more: Any) -> None:
    dict.update(mapping, dict.copy(more))


@define
class Template:
    """One text, whose lines are at `places`."""

    #: Returns a variable.
    lookup: Callable[[str], Any]
    places: Sequence[Place]
    budget: Budget
    #: The variables of `set` and `for`.
    local: dict[str, Any] = field(factory=dict)
    #: The undecidable conditions around the current statement.
    conditions: tuple[str, ...] = ()
    #: Each variable is looked up once, so that `append` changes it for the rest of the text.
    variables: dict[str, Any] = field(factory=dict)
    #: The unknown values of the expressions that were just evaluated.
    operands: list[str] = field(factory=list)

    def render(self, text: str) -> Text:
        """Return the output, with the origin of each line. Raises InputError."""
        return self._block(self._body(text))

    def evaluate(self, text: str) -> Any:
        """Return a templated value. A lone expression keeps its type. Raises InputError."""
        match self._body(text):
            case [nodes.Output(nodes=[expression])]:
                return self._value(expression)
        lines = self.render(text)
        result = flatten(lines)
        if not text.endswith("\n") and lines and lines[-1].conditions:
            result = result.removesuffix("\n")
        if result.startswith("[") or result in ("True", "False"):
            with suppress(ValueError, SyntaxError, TypeError):
                return ast.literal_eval(result)
        return Argument(result, [line.place for line in lines] or self.places)

    def _place(self, line: int) -> Place:
        return self.places[min(line, len(self.places)) - 1]

    def _body(self, text: str) -> list[nodes.Node]:
        try:
            return _parse(str(text)).body
        except TemplateSyntaxError as error:
            raise InputError(self._place(error.lineno), "not a valid Jinja template") from None

    def _unsupported(self, node: nodes.Node) -> InputError:
        message = "this Jinja statement cannot be evaluated"
        return UnknownValueError(self._place(node.lineno), message, "Check the rendered file.")

    def _unknown(self, node: nodes.Node) -> str:
        name = node if isinstance(node, nodes.Name) else node.find(nodes.Name)
        label = name.name if name else "expression"
        if isinstance(node, nodes.Call) and label in ("lookup", "query", "q"):
            terms = (n.name if isinstance(n, nodes.Name) else n.value for n in _terms(node))
            label = re.sub(r"\W", "_", "_".join(map(str, terms)))
        # Values computed for different items of a loop must stay distinct.
        loop = self.local.get("loop")
        varies = isinstance(loop, dict) and any(
            n.name in self.local for n in node.find_all(nodes.Name)
        )
        return placeholder(f"{label}_{self.local['loop']['index']}" if varies else label)

    # -- statements --------------------------------------------------------------------------

    def _block(self, body: Sequence[nodes.Node]) -> Text:
        lines: list[Line] = []
        for node in body:
            try:
                for piece in self._statement(node):
                    self.budget.spend(1 + len(piece.text) // 100)
                    lines[-1:] = concatenate(tuple(lines[-1:]), (piece,))
            except FAILURES:
                raise self._unsupported(node) from None
        return tuple(lines)

    def _statement(self, node: nodes.Node) -> Iterator[Line]:
        match node:
            case nodes.Output():
                for part in node.nodes:
                    literal = isinstance(part, nodes.TemplateData)
                    places = self.places[part.lineno - 1 :] if literal else ()
                    places = places or [self._place(part.lineno)]
                    yield from split_lines(to_text(self._value(part)), places, self.conditions)
            case nodes.If():
                yield from self._if(node)
            case nodes.For(recursive=False):
                yield from self._for(node)
            case nodes.Assign():
                self._assign(node.target, self._value(node.node))
            case nodes.AssignBlock(filter=None):
                self._assign(node.target, flatten(self._block(node.body)))
            case nodes.Macro() if not self.conditions:
                self.local[node.name] = node
            case nodes.ExprStmt():
                self._value(node.node)
            case _:
                raise self._unsupported(node)

    def _assign(self, target: nodes.Node, value: Any) -> None:
        if self.conditions:
            value = self._unknown(target)
        match target:
            case nodes.Name():
                self.local[target.name] = value
            case nodes.NSRef():
                self.local[target.name][target.attr] = value
            case nodes.Tuple():
                for index, item in enumerate(target.items):
                    self._assign(item, member(value, index))

    def _undecided(self, node: nodes.Node) -> Template:
        condition = f"the run-time value at {self._place(node.lineno)}"
        return evolve(self, conditions=(*self.conditions, condition))

    def _if(self, node: nodes.If) -> Text:
        otherwise = node.else_
        for branch in reversed(node.elif_):
            otherwise = [nodes.If(branch.test, branch.body, [], otherwise, lineno=branch.lineno)]
        if (taken := truth(self._value(node.test))) is not None:
            return self._block(node.body if taken else otherwise)
        first, second = map(self._undecided(node)._block, (node.body, otherwise))
        texts = ["".join(line.text for line in branch) for branch in (first, second)]
        word = self._unknown(node.test)
        place = self._place(node.lineno)
        if "".join(texts).isalnum():  # It only chooses a word.
            return (Line(word, place, self.conditions),)
        one, other = map(_ONE_VALUE.fullmatch, texts)
        if one and other and one.groups() == other.groups():
            return (Line(one[1] + word + one[2], place, self.conditions),)
        return first + second

    def _for(self, node: nodes.For) -> Iterator[Line]:
        def scope(item: Any, loop: Any, outer: Template = self) -> Template:
            self.budget.spend()
            inner = evolve(outer, local={**self.local, "loop": loop})
            inner._assign(node.target, item)
            return inner

        try:
            items = [
                item
                for item in elements(self._value(node.iter))
                if not node.test or certain(scope(item, None)._value(node.test))
            ]
        except UndecidableError:
            inner = scope(None, placeholder("loop"), self._undecided(node))
            yield from inner._block([*node.body, *node.else_])
            return
        for index, item in enumerate(items):
            loop = {"index0": index, "index": index + 1, "length": len(items)}
            loop |= {"first": index == 0, "last": index + 1 == len(items)}
            loop |= {"revindex0": len(items) - index - 1, "revindex": len(items) - index}
            if index:
                loop["previtem"] = items[index - 1]
            if not loop["last"]:
                loop["nextitem"] = items[index + 1]
            yield from scope(item, loop)._block(node.body)
        yield from self._block(() if items else node.else_)

    # -- expressions -------------------------------------------------------------------------

    def _value(self, node: nodes.Node) -> Any:
        self.budget.spend()
        start = len(self.operands)
        try:
            value = bounded(self._expression(node))
        except FAILURES:
            if any(call.attr in _MUTATORS for call in node.find_all(nodes.Getattr)):
                raise self._unsupported(node) from None
            # Values computed from the facts of different hosts must stay distinct.
            value = next(iter(self.operands[start:]), None) or self._unknown(node)
        self.operands[start:] = UNKNOWN.findall(value)[:1] if isinstance(value, str) else []
        return value

    def _expression(self, node: nodes.Node) -> Any:
        match node:
            case nodes.TemplateData(data=constant) | nodes.Const(value=constant):
                return constant
            case nodes.Name(name=name):
                return self._variable(name)
            case nodes.List() | nodes.Tuple():
                return (list if isinstance(node, nodes.List) else tuple)(
                    map(self._value, node.items)
                )
            case nodes.Dict():
                return {certain(self._value(p.key)): self._value(p.value) for p in node.items}
            case nodes.Getattr():
                return member(self._value(node.node), node.attr)
            case nodes.Getitem():
                return self._item(self._value(node.node), node.arg)
            case nodes.Call():
                return self._call(node)
            case nodes.Filter(
                name="default" | "d", node=nodes.Call(args=[nodes.Const(value="env"), _]), args=[_]
            ):
                raise UndecidableError  # An unset variable is empty, so this default never applies.
            case nodes.Filter() | nodes.Test() if node.node:
                table = filters.FILTERS if isinstance(node, nodes.Filter) else filters.TESTS
                operand = self._value(node.node)
                return self._apply(table[node.name.rpartition(".")[2]], node, operand)
        return self._operation(node)

    def _variable(self, name: str) -> Any:
        if name in self.local:
            return self.local[name]
        if name not in self.variables:
            value = self.lookup(name)
            self.variables[name] = [*value] if isinstance(value, list) else value
        return self.variables[name]

    def _macro(self, node: nodes.Macro, *given: Any, **named: Any) -> str:
        names = [argument.name for argument in node.args]
        defaults = dict(zip(names[::-1], map(self._value, node.defaults[::-1]), strict=False))
        local = self.local | defaults | dict(zip(names, given, strict=False)) | named
        return flatten(evolve(self, local=local)._block(node.body))

    def _item(self, value: Any, key: nodes.Node) -> Any:
        if not isinstance(key, nodes.Slice):
            return member(value, self._value(key))
        bounds = slice(*(part and self._value(part) for part in (key.start, key.stop, key.step)))
        # Removing a trailing separator does not depend on the unknown parts before it.
        trims = bounds == slice(None, -1) and value[-1:] == ","
        return (value if trims or isinstance(value, list) else certain(value))[bounds]

    def _operation(self, node: nodes.Node) -> Any:
        match node:
            case nodes.And() | nodes.Or():
                return self._logical(node)
            case nodes.Not():
                return not certain(self._value(node.node))
            case nodes.Neg():
                return -self._value(node.node)
            case nodes.BinExpr():
                return filters.OPERATORS[node.operator](
                    self._value(node.left), self._value(node.right)
                )
            case nodes.Concat():
                return "".join(to_text(self._value(part)) for part in node.nodes)
            case nodes.Compare(ops=[other]):
                return filters.TESTS[other.op](self._value(node.expr), self._value(other.expr))
            case nodes.Compare(ops=[first, *rest]):
                pairs = nodes.Compare(node.expr, [first]), nodes.Compare(first.expr, rest)
                return self._value(nodes.And(*pairs))
            case nodes.CondExpr():
                chosen = node.expr1 if certain(self._value(node.test)) else node.expr2
                return self._value(chosen) if chosen else ""
        raise UndecidableError

    def _logical(self, node: nodes.And | nodes.Or) -> Any:
        left = self._value(node.left)
        decisive = isinstance(node, nodes.Or)
        if truth(left) is decisive:
            return left
        if not is_opaque(left):
            return self._value(node.right)
        return decisive if self._undecided(node)._value(node.right) is decisive else certain(left)

    def _call(self, node: nodes.Call) -> Any:
        match node.node:
            case nodes.Name(name="range"):
                return self._apply(filters.numbers, node)
            case nodes.Name(name="joiner"):
                return self._apply(lambda sep=", ": chain([""], repeat(sep)), node)
            case nodes.Name(name=name) if isinstance(self.local.get(name), chain):
                return next(self.local[name])
            case nodes.Name(name=name) if isinstance(self.local.get(name), nodes.Macro):
                return self._apply(self._macro, node, self.local[name])
            case nodes.Name(name="lookup"):
                value = self._apply(self._plugin, node)
                listed = node.args[0] == nodes.Const("inventory_hostnames")
                return ",".join(value) if listed else value
            case nodes.Name(name="query" | "q") if node.args[0] == nodes.Const(
                "inventory_hostnames"
            ):
                return self._apply(self._plugin, node)
            case nodes.Name(name="namespace" | "dict"):
                return self._apply(dict, node)
            case nodes.Getattr(node=nodes.Name(name=name), attr="append" | "insert" as method):
                if not self.conditions:
                    return self._apply(getattr(list, method), node, self._variable(name))
            case nodes.Getattr(
                node=nodes.Getattr(node=nodes.Name(name=name)) as owner, attr="append"
            ) if name in self.local and not self.conditions:
                return self._apply(list.append, node, self._value(owner))
            case nodes.Getattr(node=nodes.Name(name=name), attr="update") if (
                name in self.local and not self.conditions
            ):
                return self._apply(_update, node, self.local[name])
            case nodes.Getattr(node=owner, attr=method):
                return self._apply(filters.METHODS[method], node, self._value(owner))
        raise UndecidableError

    def _plugin(self, name: str, term: str) -> Any:
        return self.lookup("lookup")[name.removeprefix("ansible.builtin.")][certain(term)]

    def _apply(
        self, function: filters.Function, node: nodes.Call | nodes.Filter | nodes.Test, *first: Any
    ) -> Any:
        if node.dyn_args or node.dyn_kwargs:
            raise UndecidableError
        options = {str(option.key): self._value(option.value) for option in node.kwargs}
        return function(*first, *map(self._value, node.args), **options)
