"""Follows the fields of views through the source of a function, and tests each comparison."""

import ast
import inspect
from collections.abc import Iterable, Mapping, Sequence, Set
from enum import Enum
from functools import cached_property
from types import FunctionType
from typing import Any

from splitbrain.errors import ModelError
from splitbrain.implementation.comparisons.inferred_types import (
    COLLECTIONS,
    NONE,
    OTHER,
    UNKNOWN,
    VIEW,
    Inferred,
    Kind,
    joined,
    mapping,
    sequence,
    type_of_constant,
    type_of_shape,
)
from splitbrain.implementation.comparisons.mismatches import (
    PAIRS_ADVICE,
    member_mismatches,
    mismatches,
)
from splitbrain.implementation.view_data.shapes import field_types
from splitbrain.loading.source import closure_of, tree_of
from splitbrain.spec.ownership import BY_LOCATION, Owner
from splitbrain.spec.values import Id

_SET_METHODS = ("isdisjoint", "issubset", "issuperset", "intersection", "difference")


class Inference:
    """Examines the functions of one adapter. Its methods raise ModelError for a mistake.

    Args:
        views: The classes of its views.
        records: The classes that a field of a view may contain.
    """

    def __init__(self, views: Sequence[type], records: Sequence[type]) -> None:
        # An attribute has a type only if all classes that may own it agree.
        records = [*records, Id]
        self._owners = {Kind.VIEW: views, Kind.RECORD: records, Kind.UNKNOWN: [*views, *records]}
        self._results: dict[Any, Inferred] = {}
        #: The functions that are being examined, so that a recursion ends.
        self.active: set[ast.AST] = set()

    def call(self, function: Any, *arguments: Inferred, **named: Inferred) -> Inferred:
        """Examine a function for these arguments, and return the type of its result."""
        function = inspect.unwrap(function)
        if not isinstance(function, FunctionType):
            return UNKNOWN
        key = (function, arguments, *named.items())
        if key not in self._results:
            self._results[key] = UNKNOWN
            closure = closure_of(function)
            if BY_LOCATION.owner(function.__module__ or "") not in (Owner.USER, Owner.LIBRARY):
                # A shipped property may have been made from a function of the user.
                for value in filter(inspect.isfunction, closure.values()):
                    self.call(value)
            elif tree := tree_of(function):
                scope = _Scope(self, function, function.__globals__ | closure, {})
                self._results[key] = scope.apply(tree, arguments, named)
        return self._results[key]

    def attribute(self, owner: Inferred, name: str) -> Inferred:
        """The type of `owner.name`."""
        if owner.kind is Enum and name in ("name", "value"):
            return Inferred(Kind.SPELLING, (owner.detail, name))
        if owner.kind is Kind.DEFINITION:
            # A guard of a `Subprocess` reads `self.view`.
            is_view = name == "view" and hasattr(owner.detail, "view_class")
            return VIEW if is_view else self._member(owner, owner.detail, name)
        found = []
        for cls in self._owners.get(owner.kind, ()):
            if name in field_types(cls):
                found.append(type_of_shape(field_types(cls)[name].shape))
            elif hasattr(cls, name):
                found.append(self._member(owner, cls, name))
        return found[0] if len(set(found)) == 1 else OTHER

    def is_unrelated(self, cls: type) -> bool:
        """Whether an instance of a class is no view, no part of one, and no collection of either."""
        return cls not in self._owners[Kind.UNKNOWN] and not hasattr(cls, "__iter__")

    def _member(self, receiver: Inferred, holder: Any, name: str) -> Inferred:
        member = inspect.getattr_static(holder, name, NotImplemented)
        if isinstance(member, property):
            return self.call(member.fget, receiver)
        if isinstance(member, cached_property):
            return self.call(member.func, receiver)
        if isinstance(member, FunctionType) and isinstance(holder, type):
            return Inferred(Kind.DEFINITION, member, (receiver,))
        return type_of_constant(member.__func__ if isinstance(member, staticmethod) else member)


class _Scope:
    """The variables of a function, or of a comprehension, at the statement that is examined."""

    def __init__(
        self,
        inference: Inference,
        function: FunctionType,
        constants: Mapping[str, Any],
        variables: dict[str, Inferred],
    ) -> None:
        self._inference = inference
        self._function = function
        self._constants = constants
        self._variables = variables
        self._returned: list[Inferred] = []

    def _inner(self) -> _Scope:
        return _Scope(self._inference, self._function, self._constants, dict(self._variables))

    def _refuse(self, node: Any, problems: Iterable[str]) -> None:
        for problem in problems:
            location = f"{self._function.__code__.co_filename}:{node.lineno}"
            raise ModelError(f"{location}: `{ast.unparse(node)}` tests nothing, because {problem}")

    def apply(
        self, tree: Any, arguments: Sequence[Inferred], named: Mapping[str, Inferred]
    ) -> Inferred:
        """Examine the body of a function or a lambda that is defined in this scope."""
        if tree in self._inference.active:
            return UNKNOWN
        inner = self._inner()
        parameters = [each.arg for each in ast.walk(tree.args) if isinstance(each, ast.arg)]
        inner._variables |= dict.fromkeys(parameters, UNKNOWN) | dict(named)
        positional = [each.arg for each in (*tree.args.posonlyargs, *tree.args.args)]
        inner._variables.update(zip(positional, arguments, strict=False))
        self._inference.active.add(tree)
        inner._run([ast.Return(tree.body)] if isinstance(tree, ast.Lambda) else tree.body)
        self._inference.active.remove(tree)
        return joined(inner._returned)

    def _run(self, statements: Iterable[ast.AST]) -> None:
        for statement in statements:
            match statement:
                case ast.Return(ast.expr() as value):
                    self._returned.append(self._type(value))
                case ast.Assign(targets, value):
                    assigned = self._type(value)
                    for target in targets:
                        self._bind(target, assigned)
                case ast.AnnAssign(target, value=ast.expr() as value):
                    self._bind(target, self._type(value))
                case ast.AugAssign(target, operator, value):
                    combined = ast.copy_location(ast.BinOp(target, operator, value), statement)
                    self._bind(target, self._type(combined))
                case ast.For(target, collection, body, otherwise):
                    item = self._type(collection).item()
                    self._forget_assigned(body)
                    self._bind(target, item)
                    self._run_one_of(body, otherwise)
                case ast.While(test, body, otherwise):
                    self._forget_assigned(body)
                    self._run_one_of([test, *body], otherwise)
                case ast.If(test, body, otherwise):
                    self._type(test)
                    self._run_one_of(body, otherwise)
                case ast.Match(subject, cases):
                    matched = self._type(subject)
                    for case in cases:
                        self._match(case.pattern, matched)
                        self._run_one_of([*filter(None, [case.guard]), *case.body], [])
                case ast.FunctionDef(name):
                    self._variables[name] = Inferred(Kind.DEFINITION, statement)
                    self.apply(statement, (), {})
                case ast.expr():
                    self._type(statement)
                case _:
                    self._run(ast.iter_child_nodes(statement))

    def _forget_assigned(self, loop_body: Sequence[ast.AST]) -> None:
        """After `last = "none"`, a later round of a loop may have another type in `last`."""
        for node in (node for statement in loop_body for node in ast.walk(statement)):
            match node:
                case ast.Name(name, ast.Store()) if not self._variables.get(name, NONE).is_empty:
                    self._variables[name] = UNKNOWN

    def _run_one_of(self, *branches: Sequence[ast.AST]) -> None:
        scopes = [self._inner() for _ in branches]
        for scope, branch in zip(scopes, branches, strict=True):
            scope._run(branch)
            self._returned += scope._returned
        for name in {name for scope in scopes for name in scope._variables}:
            self._variables[name] = joined(scope._variables.get(name, NONE) for scope in scopes)

    def _bind(self, target: ast.expr, value: Inferred) -> None:
        match target:
            case ast.Name(name):
                self._variables[name] = value
            case ast.Tuple(parts) | ast.List(parts):
                # Python would unpack the key "n1" into its two characters.
                self._refuse(target, [PAIRS_ADVICE] if value.kind is Kind.KEY else [])
                is_aligned = not any(isinstance(part, ast.Starred) for part in parts)
                for index, part in enumerate(parts):
                    self._bind(part, value.item(index if is_aligned else None))
            case ast.Starred(rest):
                self._bind(rest, sequence(value))
            case ast.Subscript(whole, key):
                self._extend(whole, mapping(self._type(key), value))

    def _extend(self, collection: ast.expr, added: Inferred) -> None:
        if isinstance(collection, ast.Name):
            self._bind(collection, joined([self._type(collection), added]))

    def _match(self, pattern: ast.pattern, subject: Inferred) -> None:
        match pattern:
            case ast.MatchValue(value):
                self._refuse(pattern, mismatches(subject, self._type(value)))
            case ast.MatchOr(patterns):
                for each in patterns:
                    self._match(each, subject)
            case ast.MatchSequence(patterns):
                is_aligned = not any(isinstance(each, ast.MatchStar) for each in patterns)
                for index, each in enumerate(patterns):
                    self._match(each, subject.item(index if is_aligned else None))
            case ast.MatchMapping(keys, patterns):
                for key, each in zip(keys, patterns, strict=True):
                    self._match(each, self._lookup(key, subject, self._type(key)))
            case ast.MatchClass(_, positional, names, patterns):
                for each in positional:
                    self._match(each, UNKNOWN)
                for name, each in zip(names, patterns, strict=True):
                    self._match(each, self._inference.attribute(subject, name))
            case ast.MatchAs(inner, name):
                if inner:
                    self._match(inner, subject)
                if name:
                    self._variables[name] = subject

    def _type(self, node: ast.expr) -> Inferred:
        """Examine an expression."""
        match node:
            case ast.Constant(value):
                return type_of_constant(value)
            case ast.Name(name, ast.Load()) if name in self._variables:
                return self._variables[name]
            case ast.Name(name, ast.Load()):
                return type_of_constant(self._constants.get(name, NotImplemented))
            case ast.Name(name, ast.Store()):
                # It is the target of an augmented assignment, or of `with`.
                return self._variables.setdefault(name, UNKNOWN)
            case ast.Attribute(owner, name):
                return self._inference.attribute(self._type(owner), name)
            case ast.Subscript(whole, ast.Slice()):
                sliced = self._type(whole)
                is_sequence = sliced.kind is Sequence
                return sliced._replace(items=(sliced.item(),)) if is_sequence else sliced
            case ast.Subscript(whole, key):
                return self._lookup(node, self._type(whole), self._type(key))
            case ast.UnaryOp(ast.USub(), ast.Constant(int(number))):
                return Inferred(int, -number)
            case ast.Compare(first, operators, others):
                types = [self._type(each) for each in (first, *others)]
                for operator, left, right in zip(operators, types, types[1:], strict=False):
                    self._compare(node, operator, left, right)
                return OTHER
            case ast.BinOp(first, operator, second):
                return self._combined(node, operator, self._type(first), self._type(second))
            case ast.BoolOp(operator, choices):
                types = [self._type(each) for each in choices]
                return joined(types) if isinstance(operator, ast.Or) else types[-1]
            case ast.IfExp(test, first, second):
                self._type(test)
                return joined([self._type(first), self._type(second)])
            case ast.NamedExpr(target, value):
                self._bind(target, self._type(value))
                return self._variables[target.id]
            case ast.JoinedStr([ast.FormattedValue(value, -1, None)]):
                return _text_of(self._type(value))
            case ast.Lambda():
                self.apply(node, (), {})
                return Inferred(Kind.DEFINITION, node)
            case ast.Yield(ast.expr() as value):
                self._returned.append(sequence(self._type(value)))
                return OTHER
            case ast.Call():
                return self._call(node)
        return self._collection(node)

    def _collection(self, node: ast.expr) -> Inferred:
        match node:
            case ast.Tuple(parts) | ast.List(parts) | ast.Set(parts):
                items = tuple(map(self._type, parts))
                if any(isinstance(part, ast.Starred) for part in parts):
                    items = (joined(items),)
                if isinstance(node, ast.Set):
                    return Inferred(Set, items=items)
                return Inferred(Sequence, list if isinstance(node, ast.List) else None, items)
            case ast.Starred(whole):
                return self._type(whole).item()
            case ast.Dict(keys, values) if all(keys):
                key_types = map(self._type, filter(None, keys))
                return mapping(joined(key_types), joined(map(self._type, values)))
            case ast.ListComp(item, loops) | ast.GeneratorExp(item, loops):
                return sequence(self._inside(loops)._type(item))
            case ast.SetComp(item, loops):
                return Inferred(Set, items=(self._inside(loops)._type(item),))
            case ast.DictComp(key, value, loops):
                inner = self._inside(loops)
                return mapping(inner._type(key), inner._type(value))
        self._run(ast.iter_child_nodes(node))
        return OTHER

    def _inside(self, loops: Sequence[ast.comprehension]) -> _Scope:
        inner = self._inner()
        for loop in loops:
            inner._bind(loop.target, inner._type(loop.iter).item())
            inner._run(loop.ifs)
        return inner

    def _compare(
        self, node: ast.expr, operator: ast.cmpop, left: Inferred, right: Inferred
    ) -> None:
        if isinstance(operator, ast.In | ast.NotIn):
            self._refuse(node, member_mismatches(sequence(left), right))
        elif isinstance(operator, ast.Eq | ast.NotEq) or left.kind is right.kind is Set:
            self._refuse(node, mismatches(left, right))

    def _combined(
        self, node: ast.expr, operator: ast.operator, left: Inferred, right: Inferred
    ) -> Inferred:
        if left.kind not in COLLECTIONS:
            return UNKNOWN
        if isinstance(operator, ast.BitAnd | ast.Sub):
            self._refuse(node, member_mismatches(left, right))
            return left
        if left.kind is Sequence:
            return sequence(joined([*left.members, *right.members]))
        return joined([left, right])

    def _lookup(self, node: ast.expr, whole: Inferred, key: Inferred) -> Inferred:
        if whole.kind is not Mapping:
            return whole.item(key.detail if key.kind is int else None)
        self._refuse(node, mismatches(whole.item(), key))
        return whole.items[1]

    def _call(self, node: ast.Call) -> Inferred:
        arguments = [self._type(each) for each in node.args]
        named = {each.arg or "": self._type(each.value) for each in node.keywords}
        if any(isinstance(each, ast.Starred) for each in node.args):
            arguments = [UNKNOWN]
        if isinstance(node.func, ast.Attribute):
            receiver = self._type(node.func.value)
            if receiver.kind in COLLECTIONS:
                return self._method(node, node.func, receiver, arguments)
            callee = self._inference.attribute(receiver, node.func.attr)
        else:
            callee = self._type(node.func)
        if isinstance(callee.detail, FunctionType | ast.AST):
            return self._result(callee, arguments, named)
        if isinstance(callee.detail, type) and self._inference.is_unrelated(callee.detail):
            return OTHER
        return self._built_in(node, arguments, named)

    def _result(
        self, callee: Inferred, arguments: Sequence[Inferred], named: Mapping[str, Inferred]
    ) -> Inferred:
        if isinstance(callee.detail, ast.AST):
            return self.apply(callee.detail, arguments, named)
        return self._inference.call(callee.detail, *callee.items, *arguments, **named)

    def _method(
        self, node: ast.Call, method: ast.Attribute, whole: Inferred, arguments: list[Inferred]
    ) -> Inferred:
        match method.attr, arguments:
            case "keys", []:
                return Inferred(Set, items=whole.members)
            case "values", []:
                return sequence(*whole.items[1:])
            case "items", []:
                return Inferred(Set, items=(sequence(*whole.items),))
            case "get" | "pop", [key, *default]:
                return joined([self._lookup(node, whole, key), *default])
            case "count" | "index", [item, *_]:
                self._refuse(node, member_mismatches(whole, sequence(item)))
            case "add" | "append", [item]:
                self._extend(method.value, whole._replace(items=(item,)))
            case "union", _:
                return Inferred(Set, items=(joined(each.item() for each in (whole, *arguments)),))
            case "update" | "extend", [other] if whole.kind is not Mapping:
                self._extend(method.value, whole._replace(items=(other.item(),)))
            case name, [other] if name in _SET_METHODS:
                self._refuse(node, member_mismatches(whole, other))
                return whole
        return UNKNOWN

    def _built_in(
        self, node: ast.Call, arguments: list[Inferred], named: Mapping[str, Inferred]
    ) -> Inferred:
        if "key" in named and arguments:
            self._result(named["key"], [arguments[0].item()], {})
        match ast.unparse(node.func).rpartition(".")[2], arguments:
            case "set" | "frozenset", _:
                return Inferred(Set, items=arguments[0].members if arguments else ())
            case "list" | "tuple" | "sorted" | "reversed" | "iter", [whole]:
                return sequence(whole.item())
            case "next" | "min" | "max", [whole, *default]:
                return joined([whole.item(), *default, named.get("default", NONE)])
            case "map", [function, whole]:
                return sequence(self._result(function, [whole.item()], {}))
            case "filter", [function, whole]:
                self._result(function, [whole.item()], {})
                return sequence(whole.item())
            case "zip", _:
                return sequence(sequence(*(each.item() for each in arguments)))
            case "enumerate", [whole, *_]:
                return sequence(sequence(OTHER, whole.item()))
            case "dict" | "FrozenDict", [whole] if whole.kind is Mapping:
                return whole
            case "Counter", [whole]:
                return mapping(whole.item(), OTHER)
            case "getattr", [owner, name, *default] if name.kind is str and name.detail:
                return joined([self._inference.attribute(owner, name.detail), *default])
            case "str", [value]:
                return _text_of(value)
            case "isinstance" | "type", [_, *_] if isinstance(node.args[0], ast.Name):
                # The code handles several types.
                self._bind(node.args[0], UNKNOWN)
        return UNKNOWN


def _text_of(value: Inferred) -> Inferred:
    return Inferred(Kind.SPELLING, (value.detail, "str")) if value.kind is Enum else OTHER
