"""Evaluates Ruby. A value that it cannot compute is unknown, and an effect that it cannot
apply is an error."""

import re
from collections import ChainMap
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import Any

from attrs import Factory, define, field, frozen

from splitbrain.configuration.diagnostics import Place, UnknownValueError
from splitbrain.configuration.platforms.expressions import (
    FAILURES,
    Expression,
    is_unknown,
    spliced,
)
from splitbrain.configuration.platforms.vagrant.library import Library, created
from splitbrain.configuration.platforms.vagrant.methods import (
    METHODS,
    PURE,
    RubySymbol,
    combined,
    hashed,
    items,
    numbers,
    printed,
    spread,
)
from splitbrain.configuration.platforms.vagrant.syntax import parse
from splitbrain.configuration.shell.text import UndecidableError, limit, placeholder
from splitbrain.configuration.sources import Source
from splitbrain.configuration.workspace import Workspace
from splitbrain.host.ospath import Path

MAX_STEPS = 100_000
Variables = ChainMap[str, Any]
_ITERATING = re.compile(
    r"for|each(?:_key|_value|_pair|_with_index)?|times|(?:up|down)to|map|collect|select|reject"
    r"|with_index"
)


class _Jump(UndecidableError):
    """`next` or `return`, with its value."""


@frozen
class Block:
    """A closure."""

    ruby: Ruby
    names: Sequence[str]
    body: Expression
    variables: Variables
    #: Its parameters outlive it, as in a `for` loop.
    shared: bool = False

    def __call__(self, *values: Any) -> Any:
        variables = self.variables if self.shared else self.variables.new_child()
        if len(self.names) > 1 and len(values) == 1:
            values = tuple(spread(values[0], len(self.names)))
        padded: list[Any] = [*values, *[None] * len(self.names)]
        for name, value in zip(self.names, padded, strict=False):
            inner = re.findall(r"\w+", name)
            variables.update(
                zip(inner, spread(value, len(inner)) if name[0] == "(" else [value], strict=False)
            )
        return self.ruby.until("next", lambda: self.ruby.value(self.body, variables))


class Object:
    """An object of Vagrant's. This one accepts any call, which has no effect."""

    def call(self, name: str, arguments: Sequence[Any], block: Block | None, place: Place) -> Any:
        """Call a method."""
        if block:
            with block.ruby.possibly(place):
                block(*(self for _ in block.names))
        return self


@define
class Ruby:
    """The evaluator of one Vagrantfile."""

    source: Source
    workspace: Workspace
    constants: dict[str, Any] = field(factory=dict)
    notes: dict[str, None] = field(factory=dict)
    #: The location of a run-time condition that encloses the current statement.
    undecided: Place | None = None
    #: The blocks of `Vagrant.configure`, which run after the whole file.
    configurations: list[Block] = field(factory=list)
    _functions: dict[str, Expression] = field(factory=dict)
    _library: Library = Factory(lambda s: Library(s.source, s.workspace, s.notes), takes_self=True)
    #: By their `id`, the strings that only one variable refers to. `<<` may replace these.
    _private: dict[int, str] = field(factory=dict)
    #: The jumps that may have been taken.
    _left: dict[str, Place] = field(factory=dict)
    _required: set[Path] = field(factory=set)
    _steps: int = 0

    def value(self, node: Expression, variables: Variables) -> Any:
        """Evaluate an expression. Raises InputError and LimitError."""
        self._steps += 1
        limit(self._steps, MAX_STEPS)

        def each(parts: Sequence[Any]) -> list[Any]:
            return [self.value(p, variables) if isinstance(p, Expression) else p for p in parts]

        # One independent case for each kind of expression, so the list stays whole. The rest are calls.
        match node.kind, node.parts:
            case "value", parts:
                return parts[0]
            case "body", parts:
                for statement in parts[:-1]:
                    result = self.value(statement, variables)
                    if _assigns_literal(statement):
                        self._private[id(result)] = result
                return self.value(parts[-1], variables) if parts else None
            case "while", (test, body):
                return self._repeat(test, body, variables)
            case "append", (target, *parts):
                return self._append(target, each(parts), variables)
            case "list", parts:
                return each(parts)
            case "text", parts:
                return spliced(map(printed, each(parts)), node.place)
            case "hash", pairs:
                return hashed([*map(each, pairs)], node.place)
            case "case", (subject, clauses):
                variables["case"] = self.value(subject, variables)
                return self.value(clauses, variables)
            case "current", (target,):
                name = target.parts[0]
                unset = target.kind == "name" and name not in ChainMap(variables, self.constants)
                return None if unset else self.value(target, variables)
            case "not", parts:
                truth = _truth(*each(parts))
                return placeholder("condition") if truth is None else not truth
            case "if", (test, yes, no):
                return self._choose(self.value(test, variables), yes, no, variables)
            case "binary", (sign, left, right):
                return self._binary(sign, self.value(left, variables), right, variables)
            case "assign", (target, value):
                return self._assign(target, self.value(value, variables), variables)
            case "def", (name, *_):
                self._require_decided(node.place)
                self._functions[name] = node
                return None
            case "name", (name,):
                scope = variables if name in variables else self.constants
                self._private.pop(id(scope.get(name)), None)
                return scope[name] if name in scope else self._function(name, [], node.place)
        receiver, name, arguments, code = node.parts
        block = self._block(code, variables, name == "for") if code else None
        if receiver is not None:
            subject = self.value(receiver, variables)
            return self._method(subject, name, each(arguments), block, node.place)
        if block and name in self._functions:
            return self._invoke(self._functions[name], each(arguments), block)
        if block and name not in ("proc", "lambda"):
            raise UnknownValueError(node.place, f"{name} is not evaluated")
        if block:
            return block
        return self._function(name, each(arguments), node.place)

    def _block(self, code: Any, variables: Variables, shared: bool) -> Block:
        """Return a literal block, or the value of a `&` argument."""
        if not isinstance(code, Expression):
            return Block(self, code[0], code[1], variables, shared)
        if not isinstance(block := self.value(code, variables), Block):
            raise UnknownValueError(code.place, "this block is only known at run time")
        return block

    def _require_decided(self, place: Place) -> None:
        if self.undecided:
            raise UnknownValueError(
                place, "this depends on a condition that is decided at run time"
            )

    @contextmanager
    def possibly(self, place: Place) -> Iterator[None]:
        """Evaluate code that may or may not run."""
        outer = self.undecided
        self.undecided = self.undecided or place
        yield
        self.undecided = outer or next(iter(self._left.values()), None)

    def until(self, keyword: str, code: Callable[[], Any]) -> Any:
        """Evaluate the code that `next` or `return` leaves. After a possible jump, all is undecided."""
        outer = self.undecided
        pending = self._left.pop(keyword, None)
        try:
            value = code()
        except _Jump as jump:
            if jump.args[0] != keyword:
                raise
            value = jump.args[1]
        if left := self._left.pop(keyword, None):
            value = placeholder(f"line_{left.line}")
        if pending:
            self._left[keyword] = pending
        self.undecided = outer or next(iter(self._left.values()), None)
        return value

    def _choose(self, test: Any, yes: Expression, no: Expression, variables: Variables) -> Any:
        if (truth := _truth(test)) is not None:
            return self.value(yes if truth else no, variables)
        with self.possibly(yes.place):
            self.value(yes, variables)
            self.value(no, variables)
        return placeholder(f"line_{yes.place.line}")

    def _binary(self, sign: str, left: Any, other: Expression, variables: Variables) -> Any:
        place = other.place
        if sign in ("&&", "and", "||", "or"):
            kept = Expression("value", place, (left,))
            yes, no = (other, kept) if sign in ("&&", "and") else (kept, other)
            return self._choose(left, yes, no, variables)
        right = self.value(other, variables)
        if sign == "<<":
            return self._method(left, sign, [right], None, place)
        return combined(sign, left, right, place)

    def _append(self, target: Expression, parts: Sequence[Any], variables: Variables) -> Any:
        """Apply `<<` to a variable. Its result would be a second reference to a string."""
        old = ChainMap(variables, self.constants).get(target.parts[0])
        if id(old) in self._private and all(
            isinstance(x, str) and not isinstance(x, RubySymbol) for x in parts
        ):
            new = spliced((old, *parts), target.place)
            self._assign(target, new, variables)
            new = ChainMap(variables, self.constants)[target.parts[0]]
            self._private[id(new)] = new
            return placeholder(f"line_{target.place.line}")
        subject = self.value(target, variables)
        for part in parts:
            subject = self._method(subject, "<<", [part], None, target.place)
        return subject

    def _repeat(self, test: Expression, body: Expression, variables: Variables) -> None:
        while (truth := _truth(self.value(test, variables))) is not False:
            if truth is None:
                raise UnknownValueError(test.place, "this loop ends at run time")
            self.until("next", lambda: self.value(body, variables))

    def _assign(self, target: Expression, value: Any, variables: Variables) -> Any:
        if target.kind == "call" and target.parts[0]:
            receiver, name, keys, _ = target.parts
            arguments = [*(self.value(key, variables) for key in keys), value]
            self._method(self.value(receiver, variables), f"{name}=", arguments, None, target.place)
        elif target.kind == "list":
            for part, own in zip(target.parts, spread(value, len(target.parts)), strict=True):
                self._assign(part, own, variables)
        elif target.kind == "name":
            name = target.parts[0]
            local = next((scope for scope in variables.maps if name in scope), variables)
            scope = local if re.match("[a-z_]", name) else self.constants
            scope[name] = placeholder(name.lstrip("$@")) if self.undecided else value
        else:
            raise UnknownValueError(target.place, "this assignment is not supported")
        return value

    def _function(self, name: str, arguments: Sequence[Any], place: Place) -> Any:
        if name in ("next", "return"):
            if not self.undecided:
                raise _Jump(name, next(iter(arguments), None))
            self._left[name] = place
            return None
        if name in self._functions:
            return self._invoke(self._functions[name], arguments, None)
        if name in ("load", "require", "require_relative"):
            return self._load(name, printed(arguments[0]), place)
        return self._library.function(name, arguments, place)

    def _invoke(self, function: Expression, arguments: Sequence[Any], block: Block | None) -> Any:
        _, names, defaults, keywords, body = function.parts
        named = bool(keywords and arguments) and isinstance(arguments[-1], dict)
        if named and len(arguments) <= len(names) - keywords:
            raise UnknownValueError(function.place, "a hash may or may not be these keywords")
        if block and _returns(block.body):
            raise UnknownValueError(block.body.place, "this block leaves the method around it")
        given = dict(zip(names, arguments[: len(arguments) - named], strict=False))
        variables: Variables = ChainMap(given | (arguments[-1] if named else {}))
        for name, default in zip(names, defaults, strict=True):
            if name not in variables:
                variables[name] = self.value(default, variables)
        variables.update({"yield": block, "block_given?": bool(block)})
        return self.until("return", lambda: self.value(body, variables))

    def _load(self, method: str, name: str, place: Place) -> Any:
        path = self._library.locate(method, name, place)
        if path and (method == "load" or path not in self._required):
            self._required.add(path)
            self.value(parse(self.workspace.read(path)), ChainMap())
        return placeholder(method)

    def _method(
        self, subject: Any, name: str, arguments: Sequence[Any], block: Block | None, place: Place
    ) -> Any:
        if isinstance(subject, Object):
            return subject.call(name, arguments, block, place)
        if isinstance(subject, Block):
            if name != "call":
                raise UnknownValueError(place, f"{name} is not evaluated")
            return subject(*arguments)
        if subject == placeholder("Vagrant") and name == "configure" and block:
            if self.undecided:
                return block(self.constants["config"])
            return self.configurations.append(block)
        if name == "new" and (new := _instantiate(subject, arguments, block, place)) is not None:
            return new
        if name == "fill" and type(subject) is list and block and not arguments:
            self._require_decided(place)
            subject[:] = map(block, range(len(subject)))
            return subject
        if not (name in METHODS or PURE.fullmatch(name)):
            if block and name in ("merge!", "update"):
                raise UnknownValueError(place, f"{name} is not evaluated")
            return self._mutate(subject, name, arguments, place)
        if block:
            return self._iterate(subject, name, arguments, block, place)
        return self._pure_method(subject, name, arguments, place)

    def _pure_method(self, subject: Any, name: str, arguments: Sequence[Any], place: Place) -> Any:
        """Call a method that changes nothing and has no block. If it fails, its value is unknown."""
        with suppress(*FAILURES):
            if is_unknown(subject):
                return self._library.call(subject, name, arguments, place)
            if name in ("each", "each_with_index", "with_index", "map", "times", "upto", "downto"):
                return items(subject, name, arguments)
            return METHODS[name](subject, *arguments)
        return placeholder(f"line_{place.line}")

    def _mutate(self, subject: Any, name: str, arguments: Sequence[Any], place: Place) -> Any:
        """Apply a method that may have an effect."""
        if (
            name == "[]="
            and isinstance(subject, dict)
            and isinstance(hashed([*subject.items(), arguments], place), dict)
        ):
            subject[arguments[0]] = placeholder("value") if self.undecided else arguments[1]
            if subject is self._library.environment:
                return subject
        elif (
            name in ("merge!", "update")
            and [type(x) for x in (subject, *arguments)] == [dict, dict]
            and isinstance(hashed([*subject.items(), *arguments[0].items()], place), dict)
        ):
            subject.update(*arguments)
        elif name == "[]=" and [*map(type, (subject, *arguments[:-1]))] == [list, int]:
            subject += [None for _ in numbers(len(subject), arguments[0] + 1)]
            subject[arguments[0]] = arguments[1]
        elif name == "concat" and {*map(type, (subject, *arguments))} == {list}:
            subject += [item for more in arguments for item in more]
            limit(len(subject), MAX_STEPS)
        elif name in ("<<", "push", "append") and type(subject) is list:
            subject += arguments
            limit(len(subject), MAX_STEPS)
        else:
            raise UnknownValueError(place, f"{name} is not evaluated")
        self._require_decided(place)
        return subject

    def _iterate(
        self, subject: Any, name: str, arguments: Sequence[Any], block: Block, place: Place
    ) -> Any:
        found = None
        with suppress(*FAILURES):
            found = items(subject, name, arguments) if _ITERATING.fullmatch(name) else None
        if found is None:
            # The second pass sees what the first may have assigned.
            with self.possibly(place):
                for _ in range(2):
                    block(*map(placeholder, block.names))
            return placeholder(f"line_{place.line}")
        results = [block(item) for item in found]
        if name in ("select", "reject"):
            keep = [*map(_truth, results)]
            if None in keep:
                return placeholder(f"line_{place.line}")
            kept = [x for x, truth in zip(found, keep, strict=True) if truth == (name == "select")]
            return dict(kept) if isinstance(subject, dict) else kept
        return results if name in ("map", "collect", "with_index") else subject


def _returns(code: object) -> bool:
    return any(map(_returns, code)) if isinstance(code, list | tuple) else code == "return"


def _assigns_literal(statement: Expression) -> bool:
    """Whether a statement assigns a new string to a variable."""
    if statement.kind != "assign" or statement.parts[0].kind != "name":
        return False
    value = statement.parts[1]
    return bool(
        (value.parts[0] if value.kind == "body" and len(value.parts) == 1 else value).kind == "text"
    )


def _instantiate(subject: Any, arguments: Sequence[Any], block: Block | None, place: Place) -> Any:
    """Return the result of `subject.new`, or None if it is not evaluated."""
    if subject == placeholder("Proc") and block:
        return block
    if not block and (new := created(subject, arguments, place)) is not None:
        return new
    if subject == placeholder("Array") and [*map(type, arguments)] == [int]:
        return [block(n) if block else None for n in numbers(0, *arguments)]
    return None


def _truth(value: Any) -> bool | None:
    if is_unknown(value) or isinstance(value, Object):
        return None
    return value is not None and value is not False
