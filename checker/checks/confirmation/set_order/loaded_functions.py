"""Makes the functions that a process has already loaded iterate over sets in the order of `SET_ORDER`.

Their sets may come from anywhere, such as a library or a constant. A set is therefore reordered where
it is read, and not where it is made, so that a mutable set keeps its identity.
"""

import ast
import builtins
import gc
from collections import defaultdict
from collections.abc import Container
from pathlib import Path
from types import CodeType, FunctionType
from typing import Any

from splitbrain.checks.confirmation.set_order.orders import reordered
from splitbrain.checks.confirmation.set_order.rewriting import WRAPPER, wrapped
from splitbrain.loading.fingerprint import nested_code

#: The functions and methods that iterate over an argument, and do not keep or change it.
_READERS = {
    "Counter", "accumulate", "chain", "combinations", "cycle", "deque", "dict", "enumerate", "extend",
    "filter", "format", "fromkeys", "groupby", "islice", "iter", "join", "list", "map", "max", "min",
    "nlargest", "nsmallest", "pairwise", "permutations", "product", "reduce", "repr", "sorted", "str",
    "sum", "to", "tuple", "zip",
}  # fmt: skip
#: The builtin name under which rewritten code calls `_pop`.
POP = "_splitbrain_pop"

type Signature = tuple[str, int, str, tuple[str, ...], tuple[str, ...]]


def rewrite_loaded_functions(files: Container[str]) -> None:
    """Replace the code of every function from these files, for the rest of this process."""
    vars(builtins).update({WRAPPER: reordered, POP: _pop})
    loaded = (each for each in gc.get_objects() if type(each) is FunctionType)
    functions = [function for function in loaded if function.__code__.co_filename in files]
    versions: dict[Signature, list[CodeType]] = defaultdict(list)
    for file in {function.__code__.co_filename for function in functions}:
        tree = IterationRewriter().visit(ast.parse(Path(file).read_bytes()))
        for code in nested_code(compile(tree, file, "exec", dont_inherit=True)):
            versions[_signature(code)].append(code)
    for function in functions:
        found = versions[_signature(function.__code__)]
        if len(found) == 1:
            function.__code__ = found[0]


def _pop(collection: Any) -> Any:
    if type(collection) is not set:
        return collection.pop()
    member = reordered(collection).pop()
    collection.remove(member)
    return member


def _signature(code: CodeType) -> Signature:
    """What identifies a function both before and after the rewriting."""
    arguments = code.co_varnames[: code.co_argcount]
    return code.co_filename, code.co_firstlineno, code.co_name, arguments, code.co_freevars


class IterationRewriter(ast.NodeTransformer):
    """Passes each value over which the code iterates through `reordered`."""

    def visit(self, node: ast.AST) -> Any:
        self.generic_visit(node)
        match node:
            case ast.For() | ast.comprehension():
                node.iter = self.wrapped(node.iter)
            case (
                ast.Starred(ctx=ast.Load())
                | ast.YieldFrom()
                | ast.FormattedValue()
                | ast.Assign([ast.Tuple() | ast.List()])
            ):
                node.value = self.wrapped(node.value)
            case ast.Call(ast.Attribute(collection, "pop"), [], []):
                node.func = ast.copy_location(ast.Name(POP, ast.Load()), node)
                node.args = [collection]
            case ast.Call(ast.Name(name) | ast.Attribute(attr=name), arguments) if name in _READERS:
                node.args = [
                    a if isinstance(a, ast.Starred) else self.wrapped(a) for a in arguments
                ]
        return node

    def wrapped(self, node: ast.expr) -> ast.expr:
        """What replaces an expression over which the code iterates."""
        return wrapped(node)
