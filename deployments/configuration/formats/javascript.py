"""Finds the calls of a JavaScript text and their constant arguments. The text is never executed.

Constants are propagated through variables, functions and bounded loops. Any other value is unknown,
and so is anything that an unknown call or an undecided branch may have changed.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from typing import Any

from attrs import define, frozen

from splitbrain.configuration.diagnostics import Place, UnknownValueError
from splitbrain.configuration.formats.javascript_statements import Function, Jump, Statements
from splitbrain.configuration.formats.javascript_syntax import (
    Syntax,
    children,
    dotted_name,
    fields,
    parse,
    text_of,
)
from splitbrain.configuration.formats.javascript_values import (
    GAP,
    MAX_LENGTH,
    Unknown,
    Value,
    array_query,
    binary,
    doubt_of,
    string_method,
)
from splitbrain.configuration.sources import Source

_READ_ONLY = re.compile(
    r"print\w*|tojson|console\.\w+|E?JSON\.stringify|.*\.(?:join|includes|indexOf)"
)


@frozen
class Call:
    """A call of a function that the text does not define."""

    #: As in `db.getSiblingDB.runCommand`.
    name: str
    arguments: Sequence[Value]
    place: Place
    #: Missing input decides whether it happens.
    optional: bool


#: Returns the result of a call, or None if it does not know the function.
Handler = Callable[[Call], Value | None]


def analyse(source: Source, handler: Handler, environ: Mapping[str, str] | None = None) -> Value:
    """Pass each call to `handler`, and return the last statement's value. Raises InputError.

    environ: the known part of `process.env`.
    """
    analysis = _Analysis(source=source, handler=handler, environ=environ or {})
    result = Value(source.place())
    try:
        with suppress(Jump):
            result = analysis.visit(parse(source))
        while analysis.uncalled:
            with analysis.branch(Unknown.INPUT):
                analysis.invoke(next(iter(analysis.uncalled)), None)
    except RecursionError:
        raise UnknownValueError(source.place(), "the script is nested too deeply") from None
    return result


@define(kw_only=True)
class _Analysis(Statements):
    handler: Handler
    environ: Mapping[str, str]

    # -- expressions -------------------------------------------------------------------------

    def on_number(self, node: Syntax) -> Any:
        with suppress(ValueError):
            return float(text_of(node))
        return Unknown.INPUT

    def on_string(self, node: Syntax) -> str:
        return "".join(self.visit(part).text for part in children(node))[:MAX_LENGTH]

    def on_string_fragment(self, node: Syntax) -> str:
        return text_of(node)

    on_template_string = on_string
    on_property_identifier = on_string_fragment

    def on_identifier(self, node: Syntax) -> Any:
        return self.scope.get(text_of(node), Unknown.INPUT)

    on_shorthand_property_identifier = on_identifier

    def on_array(self, node: Syntax) -> Any:
        elements = []
        for child in children(node):
            if child.type != "spread_element":
                elements.append(self.visit(child))
            elif isinstance((part := self.visit(children(child)[0])).data, list):
                elements += part.elements
            else:
                return Unknown.INPUT
        return elements if len(elements) <= MAX_LENGTH else Unknown.INPUT

    def on_object(self, node: Syntax) -> Any:
        entries = {}
        for child in children(node):
            key, value = fields(child, "key value")
            if child.type == "spread_element":
                part = self.visit(children(child)[0])
                entries.update({GAP: part} if part.doubt else part.entries)
            else:
                entries[self.visit(key).text if key else text_of(child)] = self.visit(
                    value or child
                )
        return Unknown.INPUT if any(GAP in key for key in entries) else entries

    def property_of(self, node: Syntax) -> tuple[Value, str]:
        target, name, index = fields(node, "object property index")
        owner = self.visit(target)
        key = self.visit(name or index).text
        if GAP in key:
            self.spoil(owner)
        return owner, key

    def on_member_expression(self, node: Syntax) -> Any:
        owner, key = self.property_of(node)
        if dotted_name(node.child_by_field_name("object")) == "process.env":
            return self.environ.get(key, GAP + key)
        return owner.get(key)

    on_subscript_expression = on_member_expression

    def assign(self, node: Syntax, value: Value) -> Value:
        start = len(self.changes)
        if node.type == "identifier":
            name = text_of(node)
            scopes = self.scope.maps
            variables = next((scope for scope in scopes if name in scope), scopes[-1])
            variables[name] = value
            self.changes.append((variables, name))
        elif node.child_by_field_name("object"):
            owner, key = self.property_of(node)
            if isinstance(owner.data, dict):
                owner.data[key] = value
            elif isinstance(owner.data, list) and key in map(str, range(len(owner.data) + 1)):
                owner.data[int(key) : int(key) + 1] = [value]
            else:
                self.spoil(owner)
            self.changes.append((owner, None))
        else:
            self.destructure(node, value)
        if Unknown.INPUT in self.jumps:
            self.forget(start, Unknown.INPUT)
        return value

    def destructure(self, pattern: Syntax, value: Value) -> None:
        """Only `const {A, B} = process.env` gives known values."""
        self.spoil(value)
        plain = re.fullmatch(r"\{[\w\s,]*\}\s*=\s*process\.env", text_of(pattern.parent))
        for name in re.findall(r"[\w$]+", text_of(pattern)):
            data = self.environ.get(name, GAP + name) if plain else doubt_of([value])
            self.scope[name] = Value(value.place, data)

    def on_assignment_expression(self, node: Syntax) -> Value:
        left, right = fields(node, "left right")
        return self.assign(left, self.visit(right))

    def on_update_expression(self, node: Syntax) -> Value:
        argument, left, symbol, right = fields(node, "argument left operator right")
        old = self.visit(argument or left)
        operand = self.visit(right) if right else Value(old.place, 1.0)
        new = self.assign(
            argument or left, Value(old.place, binary(symbol.type[:-1], old, operand))
        )
        return old if node.children[-1] == symbol else new

    on_augmented_assignment_expression = on_update_expression

    def on_unary_expression(self, node: Syntax) -> Any:
        symbol, argument = fields(node, "operator argument")
        value = self.visit(argument)
        if symbol.type == "delete":
            self.assign(argument, Value(value.place))
        elif symbol.type == "-":
            return binary("-", Value(value.place, 0.0), value)
        return not value.truthy if symbol.type == "!" and not value.doubt else doubt_of([value])

    def on_binary_expression(self, node: Syntax) -> Any:
        first, symbol, second = fields(node, "left operator right")
        left = right = self.visit(first)
        if symbol.type not in ("&&", "||", "??"):
            return binary(symbol.type, left, self.visit(second))
        if left.doubt:
            with self.branch(left.doubt):
                right = self.visit(second)
            return doubt_of((left, right))
        decided = {"&&": not left.truthy, "||": left.truthy, "??": left.data is not None}
        return left if decided[symbol.type] else self.visit(second)

    # -- calls -------------------------------------------------------------------------------

    def on_call_expression(self, node: Syntax) -> Any:
        function, constructor, listed = fields(node, "function constructor arguments")
        callee = function or constructor
        place = self.place(node)
        is_method = callee.child_by_field_name("object")
        receiver, method = self.property_of(callee) if is_method else (Value(place), "")
        target = receiver.get(method) if is_method else self.visit(callee)
        arguments = [self.visit(child) for child in children(listed)] if listed else []
        if isinstance(target.data, Function):
            return self.invoke(target.data, arguments)
        if isinstance(receiver.data, str):
            return Value.of(place, string_method(receiver, method, arguments))
        if (result := self.array_method(receiver, method, arguments)) is not None:
            return result
        if (result := self.static_method(dotted_name(callee), arguments)) is not None:
            return result
        filters = method == "filter" and text_of(listed) == "(Boolean)"
        if filters and receiver.elements and not any(item.doubt for item in receiver.elements):
            return [item for item in receiver.elements if item.truthy]
        optional = Unknown.INPUT in (*self.conditions, *self.jumps)
        return self.external(Call(dotted_name(callee), arguments, place, optional), receiver)

    on_new_expression = on_call_expression

    def external(self, call: Call, receiver: Value) -> Any:
        if call.name in ("quit", "exit", "process.exit") and not self.jumps:
            raise Jump("quit", receiver)
        if (result := self.handler(call)) is not None:
            return result
        doubt = Unknown.RESULT if receiver.data is Unknown.RESULT else Unknown.INPUT
        if not _READ_ONLY.fullmatch(call.name):
            for value in (receiver, *call.arguments):
                self.spoil(value)
                if isinstance(value.data, Function):
                    with self.branch(doubt):
                        self.invoke(value.data, None)
        return doubt

    def static_method(self, name: str, arguments: list[Value]) -> Any:
        objects = [isinstance(argument.data, dict) for argument in arguments]
        if name == "Array.from" and objects == [True, False]:
            length = arguments[0].get("length")
            if length.data in range(MAX_LENGTH):
                array = Value.of(length.place, [None] * int(length.data))
                return self.array_method(array, "map", arguments[1:])
        if name == "Object.assign" and {*objects} == {True} and Unknown.INPUT not in self.jumps:
            for other in arguments[1:]:
                arguments[0].data |= other.entries
            self.changes.append((arguments[0], None))
            return arguments[0]
        return None

    def array_method(self, array: Value, name: str, arguments: list[Value]) -> Any:
        if not (isinstance(array.data, list) and arguments) or Unknown.INPUT in self.jumps:
            return None
        if name == "push":
            array.data += arguments
            self.changes.append((array, None))
            return float(len(array.data))
        if name == "splice" and [a.data in range(MAX_LENGTH) for a in arguments] == [True, True]:
            start, count = (int(argument.data) for argument in arguments)
            removed = array.data[start : start + count]
            array.data[start : start + count] = []
            self.changes.append((array, None))
            return removed
        function = arguments[0].data
        items = [*array.elements]
        if name not in ("forEach", "map", "filter", "find", "some") or not isinstance(
            function, Function
        ):
            return array_query(items, name, arguments)
        self.uncalled.pop(function, None)
        results = [
            self.invoke(function, [item, Value.of(item.place, n), array])
            for n, item in enumerate(items)
        ]
        if name in ("forEach", "map"):
            return results
        if any(result.doubt for result in results):
            return None
        kept = [item for item, result in zip(items, results, strict=True) if result.truthy]
        return {"filter": kept, "some": bool(kept), "find": (*kept, Value(array.place))[0]}[name]

    def invoke(self, function: Function, arguments: Sequence[Value] | None) -> Value:
        """Analyse a function's body. Without `arguments` they are unknown."""
        self.uncalled.pop(function, None)
        single, listed, body = fields(function.node, "parameter parameters body")
        place = self.place(body)
        outer = (self.scope, self.locals)
        jumps = len(self.jumps)
        self.locals = {}
        self.scope = function.scope.new_child(self.locals)
        try:
            declared = [single] if single else children(listed)
            for n, parameter in enumerate(declared):
                name, default = fields(parameter, "left right")
                value = Value(place, Unknown.INPUT if arguments is None else [*arguments]).get(
                    str(n)
                )
                self.locals[text_of(name or parameter)] = value
                self.assign(name or parameter, self.visit(default) if value.data is None else value)
            result = self.visit(body)
            result = Value(place) if body.type == "statement_block" else result
        except Jump as jump:
            if jump.kind != "return" and not self.jumps[jumps:]:
                raise
            result = jump.value
        finally:
            self.scope, self.locals = outer
        skipped = self.jumps[jumps:]
        self.jumps = self.jumps[:jumps]
        return Value(place, max(skipped)) if skipped else result
