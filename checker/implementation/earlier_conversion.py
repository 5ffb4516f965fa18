"""Recognises a property that is written for the conversion of releases up to 0.7.0.

Those gave a declared mapping as a set of pairs, and left the text in a declared enum. No value can
iterate over both pairs and keys, so the source of the adapter decides which one a field gets.
"""

import ast
from collections.abc import Iterable, Iterator, Mapping
from enum import Enum
from types import ModuleType
from typing import NamedTuple

from splitbrain.implementation.shapes import Shape
from splitbrain.loading.source import module_tree

_SET_METHODS = {name for name in dir(frozenset) if not hasattr(dict, name)}
#: These functions iterate over their argument.
_ITERATING = ("frozenset", "list", "max", "min", "set", "sorted", "tuple")


class Reading(NamedTuple):
    """How the source reads a field."""

    needs_earlier_form: bool = False
    #: It begins with a location. It is "" if the source leaves no doubt.
    warning: str = ""


def reading_of(modules: Iterable[ModuleType], view: type, field: str, shape: Shape) -> Reading:
    """Decide whether a field can follow its annotation."""
    if shape.kind not in (Mapping, Enum):
        return Reading()
    source = _Source(modules, field)
    path = f"{view.__name__}.{field}"
    if shape.kind is Enum:
        return _reading_of_enum(source, path, shape.cls)
    doubts = []
    for location, use, parent, function in source.uses():
        is_unpacked = _is_iterated_as_pairs(use, function)
        # A key that is a tuple can be unpacked too.
        if _is_used_as_set(use, parent) or (is_unpacked and shape.item(0).kind is not tuple):
            warning = (
                f"{location}: this reads {path} as a set of pairs, so every property gets it in that"
                " form: write .items() here, or annotate it as a frozenset"
            )
            return Reading(needs_earlier_form=True, warning=warning)
        if is_unpacked or (isinstance(parent, ast.Call) and ast.unparse(parent.func) in _ITERATING):
            doubts.append(location)
    if not doubts:
        return Reading()
    return Reading(
        warning=f"{doubts[0]}: this gets the keys of {path}, but got its pairs up to release 0.7.0:"
        " write .keys() or .items()"
    )


class _Source:
    """The places at which some modules use a field of a view."""

    def __init__(self, modules: Iterable[ModuleType], field: str) -> None:
        self._field = field
        self.nodes: list[ast.AST] = []
        self._files: dict[ast.FunctionDef | ast.Lambda, str] = {}
        for module in modules:
            if tree := module_tree(module.__name__):
                for node in ast.walk(tree):
                    self.nodes.append(node)
                    if isinstance(node, ast.FunctionDef | ast.Lambda):
                        self._files[node] = str(module.__file__)
        #: The variables and parameters that get the field, each with its function.
        self._aliases: set[tuple[ast.AST, str]] = set()
        while new := set(self._assignments()) - self._aliases:
            self._aliases |= new

    def uses(self) -> Iterator[tuple[str, ast.expr, ast.AST, ast.AST]]:
        """The location, the expression, its parent and its function."""
        for function, file in self._files.items():
            for parent in ast.walk(function):
                for node in ast.iter_child_nodes(parent):
                    if isinstance(node, ast.expr) and self._is_field(node, function):
                        yield f"{file}:{node.lineno}", node, parent, function

    def _is_field(self, node: ast.expr, function: ast.AST) -> bool:
        match node:
            case ast.Attribute(owner, name):
                # The adapter's own attribute of that name is not converted.
                return name == self._field and not ast.unparse(owner).startswith("self")
            case ast.Name(name, ast.Load()):
                return (function, name) in self._aliases
            case ast.BinOp(left, ast.BitOr()):
                return self._is_field(left, function)
        return False

    def _assignments(self) -> Iterator[tuple[ast.AST, str]]:
        helpers = {each.name: each for each in self._files if isinstance(each, ast.FunctionDef)}
        for _, use, parent, function in self.uses():
            match parent:
                case ast.Assign([ast.Name(name)]):
                    yield function, name
                case ast.Call(ast.Name(name), arguments) if name in helpers:
                    for argument, parameter in zip(
                        arguments, helpers[name].args.args, strict=False
                    ):
                        if argument is use:
                            yield helpers[name], parameter.arg


def _reading_of_enum(source: _Source, path: str, enum: type[Enum]) -> Reading:
    comparisons = [
        location
        for location, _, parent, _ in source.uses()
        if isinstance(parent, ast.Compare) and _has_text(parent)
    ]
    attributes = {node.attr for node in source.nodes if isinstance(node, ast.Attribute)}
    asks_member = any(
        isinstance(parent, ast.Attribute) and not hasattr(str, parent.attr)
        for _, _, parent, _ in source.uses()
    )
    if source.nodes and not asks_member and attributes.isdisjoint(enum.__members__):
        # Source that names no member can only compare the field with plain data.
        return Reading(needs_earlier_form=True)
    if comparisons and not issubclass(enum, str):
        return Reading(
            warning=f"{comparisons[0]}: {path} is a {enum.__name__}, which equals no text: compare"
            " it with a member"
        )
    return Reading()


def _has_text(tree: ast.AST) -> bool:
    constants = [node.value for node in ast.walk(tree) if isinstance(node, ast.Constant)]
    return any(isinstance(value, str) for value in constants)


def _is_used_as_set(use: ast.expr, parent: ast.AST) -> bool:
    match parent:
        case ast.BinOp(left, ast.BitAnd() | ast.BitXor() | ast.Sub()):
            return left is use
        case ast.Compare(_, [ast.Lt() | ast.LtE() | ast.Gt() | ast.GtE()]):
            return True
        case ast.Compare(_, _, [ast.Set() | ast.Call(ast.Name("set" | "frozenset"))]):
            return True
        case ast.Attribute(_, name):
            return name in _SET_METHODS
    return False


def _is_iterated_as_pairs(use: ast.expr, function: ast.AST) -> bool:
    nodes = list(ast.walk(function))
    subscripts = {ast.unparse(each) for each in nodes if isinstance(each, ast.Subscript)}
    for loop in nodes:
        if isinstance(loop, ast.For | ast.comprehension) and _without_copy(loop.iter) is use:
            is_unpacked = isinstance(loop.target, ast.Tuple) and len(loop.target.elts) == 2
            return is_unpacked or f"{ast.unparse(loop.target)}[1]" in subscripts
    return False


def _without_copy(node: ast.expr) -> ast.expr:
    match node:
        case ast.Call(ast.Name(name), [argument]) if name in _ITERATING:
            return argument
    return node
