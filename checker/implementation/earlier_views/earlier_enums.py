"""Recognises an adapter that compares a declared enum with text, as releases up to 0.7.0 allowed.

Neither the comparison of a member with text nor that of text with a member raises, so only the source
shows which one a property expects.
"""

import ast
from collections.abc import Iterable, Iterator
from enum import Enum
from types import ModuleType
from typing import NamedTuple

from splitbrain.loading.source import module_tree


class Reading(NamedTuple):
    """How the source reads a field."""

    needs_earlier_form: bool = False
    #: It begins with a location. It is "" if the source leaves no doubt.
    warning: str = ""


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


def reading_of(modules: Iterable[ModuleType], view: type, field: str, enum: type[Enum]) -> Reading:
    """Decide whether a field can follow its annotation."""
    source = _Source(modules, field)
    path = f"{view.__name__}.{field}"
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
