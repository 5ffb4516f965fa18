"""Finds the syntax tree of a function, and verifies that it is the code that Python runs."""

import ast
import builtins
import inspect
import linecache
import sys
from collections.abc import Iterator
from functools import lru_cache
from types import CodeType, FunctionType, ModuleType
from typing import Any

import attrs

from splitbrain.host.undo import catch_warnings, restoring
from splitbrain.proofs.trusted.refusal import RefusedError

Definition = ast.FunctionDef | ast.Lambda


@attrs.frozen(eq=False)
class FunctionSource:
    """A function with its syntax tree. `nodes` lists the nodes of its body, without annotations."""

    function: Any
    definition: Definition
    nodes: tuple[ast.AST, ...]
    parents: dict[ast.AST, ast.AST]

    def locate(self, node: ast.AST) -> str:
        """Return the file and line of a node."""
        while not hasattr(node, "lineno"):
            node = self.parents[node]
        return f"{self.function.__code__.co_filename}:{node.lineno}"

    def ancestors(self, node: ast.AST) -> Iterator[ast.AST]:
        """Yield the nodes that enclose a node, from its parent to the definition."""
        while node is not self.definition:
            node = self.parents[node]
            yield node

    def is_local(self, name: str) -> bool:
        """Whether a name is a parameter or a variable of the function itself."""
        code = self.function.__code__
        return name in code.co_varnames or name in code.co_cellvars

    def outer_value(self, name: str) -> Any:
        """Return the value of a name from the closure, the module or the builtins.

        Raises KeyError if it has none.
        """
        function = self.function
        if name in function.__code__.co_freevars:
            cell = (function.__closure__ or ())[function.__code__.co_freevars.index(name)]
            try:
                return cell.cell_contents
            except ValueError:
                raise KeyError(name) from None
        return (function.__globals__ if name in function.__globals__ else vars(builtins))[name]


def module_variables(module: ModuleType, name: str) -> dict[str, Any]:
    """Return the namespace of a module, in which to look for this name.

    splitbrain imports a name on first use, which may be in a handler that has not run yet. The
    `__getattr__` of any other module could return a new value each time, and is not called.
    """
    if module is sys.modules["splitbrain"] and name in module.__all__:
        return {name: getattr(module, name)}
    return vars(module)


def location_of(definition: Any) -> str:
    """Return the file and line of a function or class, or "" if they are unknown."""
    if isinstance(definition, FunctionType):
        return f"{definition.__code__.co_filename}:{definition.__code__.co_firstlineno}"
    return _find_in_source(definition) if isinstance(definition, type) else ""


@lru_cache(maxsize=256)
def _find_in_source(cls: type) -> str:
    try:
        return f"{inspect.getsourcefile(cls)}:{inspect.getsourcelines(cls)[1]}"
    except OSError, TypeError:
        return ""


def source_of(function: FunctionType) -> FunctionSource:
    """Return the source of a function. Raises RefusedError if it is missing or out of date."""
    code = function.__code__
    linecache.checkcache(code.co_filename)
    text = "".join(linecache.getlines(code.co_filename, function.__globals__))
    definitions, compiled = _parse(text)
    found = [each for each in definitions if _starts_like(each, code)]
    if len(found) > 1:
        found = [each for each in found if _contains_instruction(each, code)]
    if len(found) != 1 or code not in compiled:
        raise RefusedError(
            location_of(function),
            f"the source of {code.co_name} is unavailable, ambiguous, or differs from the loaded"
            " code: define it with def in a file",
        )
    (definition,) = found
    body = definition.body if isinstance(definition.body, list) else [definition.body]
    parents = dict(pair for node in body for pair in _descend(node, definition))
    return FunctionSource(function, definition, tuple(parents), parents)


@lru_cache(maxsize=64)
@restoring
def _parse(text: str) -> tuple[list[Definition], list[CodeType]]:
    """Return the function definitions in a file, and the code objects that it compiles to."""
    catch_warnings(action="ignore")
    try:
        tree = ast.parse(text)
        compiled = [compile(text, "<model>", "exec", dont_inherit=True)]
    except SyntaxError, ValueError:
        return [], []
    for code in compiled:
        compiled += [each for each in code.co_consts if isinstance(each, CodeType)]
    return [node for node in ast.walk(tree) if isinstance(node, Definition)], compiled


def _starts_like(definition: Definition, code: CodeType) -> bool:
    if isinstance(definition, ast.Lambda):
        return (code.co_name, code.co_firstlineno) == ("<lambda>", definition.lineno)
    first = min([definition.lineno, *(each.lineno for each in definition.decorator_list)])
    return (code.co_name, code.co_firstlineno) == (definition.name, first)


def _contains_instruction(definition: Definition, code: CodeType) -> bool:
    """Whether an instruction comes from the body of a lambda. This separates lambdas on one line."""
    body = definition.body
    if isinstance(body, list):
        return False
    start = (body.lineno, body.col_offset)
    end = (body.end_lineno or 0, body.end_col_offset or 0)
    return any(
        start <= (line or 0, column or 0) < end
        for line, _, column, end_column in code.co_positions()
        if end_column
    )


def _descend(node: ast.AST, parent: ast.AST) -> Iterator[tuple[ast.AST, ast.AST]]:
    yield node, parent
    for child in ast.iter_child_nodes(node):
        if child is not getattr(node, "annotation", None):
            yield from _descend(child, node)
