"""Recognises a property that is written for the conversion of releases up to 0.7.0.

Those gave a declared mapping as a set of pairs, and left the text in a declared enum. No value can
iterate over both pairs and keys, so the source of the adapter decides which one a field gets.
"""

import ast
from collections.abc import Iterable, Iterator, Mapping
from enum import Enum
from types import ModuleType

from splitbrain.implementation.shapes import Shape
from splitbrain.loading.source import module_tree

_SET_METHODS = {name for name in dir(frozenset) if not hasattr(dict, name)}
#: These functions return the items of their argument.
_COPIES = ("frozenset", "list", "set", "sorted", "tuple")


def earlier_use(modules: Iterable[ModuleType], field: str, shape: Shape) -> str:
    """The "file:line" of a use of a field that contradicts its annotation; "" if there is none."""
    if shape.kind not in (Mapping, Enum):
        return ""
    for module in modules:
        for function in ast.walk(module_tree(module.__name__) or ast.Module([], [])):
            if isinstance(function, ast.FunctionDef | ast.Lambda):
                for use in _contradictions(function, field, shape):
                    return f"{module.__file__}:{use.lineno}"
    return ""


def _contradictions(function: ast.AST, field: str, shape: Shape) -> Iterator[ast.expr]:
    aliases: set[str] = set()
    for node in ast.walk(function):
        match node:
            case ast.Assign([ast.Name(name)], ast.Attribute() as value):
                if _is_field(value, field, aliases):
                    aliases.add(name)
    for node in ast.walk(function):
        if shape.kind is Enum:
            operands = _compared_with_text(node)
        elif shape.item(0).kind is tuple:
            # Its keys can be unpacked too.
            operands = _used_as_sets(node)
        else:
            operands = [*_used_as_sets(node), *_iterated_as_pairs(node, function)]
        yield from (each for each in operands if _is_field(each, field, aliases))


def _is_field(node: ast.expr, field: str, aliases: set[str]) -> bool:
    match node:
        case ast.Attribute(owner, name):
            # The adapter's own attribute of that name is not converted.
            return name == field and not ast.unparse(owner).startswith("self")
        case ast.Name(name):
            return name in aliases
    return False


def _compared_with_text(node: ast.AST) -> list[ast.expr]:
    match node:
        case ast.Compare(left, _, [right]):
            for operand in (left, *getattr(right, "elts", [right])):
                if isinstance(operand, ast.Constant) and isinstance(operand.value, str | int):
                    return [left, right]
    return []


def _used_as_sets(node: ast.AST) -> list[ast.expr]:
    match node:
        case ast.BinOp(left, ast.BitAnd() | ast.BitXor() | ast.Sub()):
            return [left]
        case ast.Compare(left, [ast.Lt() | ast.LtE() | ast.Gt() | ast.GtE()], [right]):
            return [left, right]
        case ast.Compare(left, _, [ast.Set() | ast.Call(ast.Name("set" | "frozenset"))]):
            return [left]
        case ast.Attribute(owner, name) if name in _SET_METHODS:
            return [owner]
    return []


def _iterated_as_pairs(node: ast.AST, function: ast.AST) -> list[ast.expr]:
    if not isinstance(node, ast.For | ast.comprehension):
        return []
    is_unpacked = isinstance(node.target, ast.Tuple) and len(node.target.elts) == 2
    subscripts = [each for each in ast.walk(function) if isinstance(each, ast.Subscript)]
    takes_value = f"{ast.unparse(node.target)}[1]" in map(ast.unparse, subscripts)
    if not (is_unpacked or takes_value):
        return []
    match node.iter:
        case ast.Call(ast.Name(name), [argument]) if name in _COPIES:
            return [argument]
    return [node.iter]
