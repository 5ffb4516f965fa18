"""Finds a constant that is built from a set in an order which no other hash seed would change.

A class that cannot be imported reaches those processes with its constants as they are, and no seed
reorders integers. The statements that define the model therefore run again here, without any call of
a library, and each set over which they iterate is noted.
"""

import ast
import sys
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

from splitbrain.checks.confirmation.set_order.libraries import NotCopyable, refuse
from splitbrain.checks.confirmation.set_order.loaded_functions import POP, IterationRewriter
from splitbrain.checks.confirmation.set_order.model_source import (
    ModelSource,
    definition_of,
    may_have_sets,
)
from splitbrain.checks.confirmation.set_order.module_copies import ModuleCopies
from splitbrain.checks.confirmation.set_order.rewriting import OPAQUE, WRAPPER, wrapped
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol

#: Without a key, their results do not depend on the order of their argument.
_ORDER_FREE = {"all", "any", "frozenset", "len", "max", "min", "set", "sorted", "sum"}
#: The builtin name under which rewritten code calls `refuse`.
_REFUSE = "_splitbrain_refuse"


class Constants(NamedTuple):
    """What is known about the constants of a model."""

    #: Why no property may hold, if a constant has an order that cannot be varied.
    doubt: str = ""
    notes: tuple[str, ...] = ()


def examine_constants(protocol: Protocol, properties: Iterable[Property]) -> Constants:
    """For a model whose calls have the same results under other hash seeds."""
    model = type(protocol)
    is_exported = getattr(sys.modules.get(model.__module__), model.__name__, None) is model
    is_built_again = is_exported and model.__module__ != "__main__"
    try:
        definitions = _Definitions(definition_of(protocol, properties))
        iterated, is_whole = definitions.run(model.__module__), definitions.is_whole
    except Exception, NotCopyable:
        # There is no source, or a value of the original has no counterpart.
        iterated, is_whole = [], False
    for place, text, members in iterated:
        if not is_built_again or all(map(_ignores_seed, members)):
            return Constants(
                f"a constant may depend on the order of the set {text} in {place}, which could not"
                f" be varied: write sorted({text})"
            )
    if is_whole or is_built_again or not may_have_sets(protocol):
        return Constants()
    note = (
        "a constant that is built from a set, as in list(PEERS), was checked in one order only, and"
        f" another may fail: use sorted(...), or move {model.__name__} to the top of its own module"
    )
    return Constants(notes=(note,))


def _ignores_seed(value: Any) -> bool:
    """Whether its hash is the same under every seed."""
    if isinstance(value, tuple | frozenset):
        return all(map(_ignores_seed, value))
    return value is None or isinstance(value, int | float)


class _Iterated(NamedTuple):
    #: The file, and the function or class if there is one.
    place: str
    #: The expression whose value is the set.
    text: str
    members: frozenset[Any]


class _Definitions(ModuleCopies):
    """Runs each statement that needs no library.

    Attributes:
        is_whole: No statement has failed.
    """

    def __init__(self, source: ModelSource) -> None:
        super().__init__(source)
        self.is_whole = True
        self._iterated: list[_Iterated] = []
        self._builtins |= dict.fromkeys((*OPAQUE, _REFUSE), refuse)
        self._builtins |= {WRAPPER: self._note, POP: lambda collection: collection.pop()}

    def run(self, module: str) -> list[_Iterated]:
        """Raises NotCopyable."""
        self._module(module)
        return self._iterated

    def _note(self, value: Any, text: str) -> Any:
        frame = sys._getframe(1)
        is_shipped = frame.f_globals["__name__"].partition(".")[0] == "splitbrain"
        if isinstance(value, set | frozenset) and len(value) > 1 and not is_shipped:
            file, scope = Path(frame.f_globals["__file__"]).name, frame.f_code.co_name
            place = file if scope.startswith("<") else f"{scope} of {file}"
            self._iterated.append(_Iterated(place, text, frozenset(value)))
        return value

    def _is_own(self, module: str) -> bool:
        return module in self._files and super()._is_own(module)

    def _run(self, source: bytes, file: str, variables: dict[str, Any]) -> None:
        for statement in ast.parse(source).body:
            if not _has_run(ast.unparse(statement), file, variables):
                self.is_whole = False
                # A library, or the rest of the statement, may have iterated over these.
                for read in _read_by(statement):
                    _has_run(f"iter({ast.unparse(read)})", file, variables)


def _has_run(statement: str, file: str, variables: dict[str, Any]) -> bool:
    with suppress(Exception, SystemExit, NotCopyable):
        tree = ast.fix_missing_locations(_Rewriter().visit(ast.parse(statement)))
        exec(compile(tree, file, "exec", dont_inherit=True), variables)
        return True
    return False


def _read_by(node: ast.AST) -> Iterator[ast.expr]:
    """The arguments and the iterated expressions whose order may reach what a statement defines."""
    match node:
        case ast.FunctionDef() | ast.AsyncFunctionDef() | ast.Lambda():
            return
        case ast.Call() | ast.SetComp() if _order_free_in(node):
            return
        case ast.Call(args=arguments):
            yield from arguments
        case ast.For(iter=read) | ast.comprehension(iter=read) | ast.Starred(read):
            yield read
    for child in ast.iter_child_nodes(node):
        yield from _read_by(child)


class _Rewriter(IterationRewriter):
    """Passes the text of each iterated expression too, and refuses to change other objects."""

    def __init__(self) -> None:
        self._texts: dict[ast.AST, str] = {}
        self._order_free: set[ast.AST] = set()

    def visit(self, node: ast.AST) -> Any:
        self._order_free.update(_order_free_in(node))
        match node:
            case ast.Call(ast.Attribute(collection, "pop") as method, [], []):
                self._texts[collection] = ast.unparse(collection)
                method.value = self.wrapped(collection)
            case ast.Attribute(value, ctx=ast.Store() | ast.Del()):
                node.value = ast.Call(ast.Name(_REFUSE, ast.Load()), [value], [])
            case ast.Import() | ast.ImportFrom():
                # A lazy import would give the original module.
                vars(node).pop("is_lazy", None)
        if isinstance(node, ast.expr):
            self._texts[node] = ast.unparse(node)
        return super().visit(node)

    def wrapped(self, node: ast.expr) -> ast.expr:
        if node in self._order_free:
            return node
        return wrapped(node, ast.Constant(self._texts[node]))


def _order_free_in(node: ast.AST) -> list[ast.expr]:
    """The expressions over which a node iterates without exposing their order."""
    match node:
        case ast.Call(ast.Name(name), [argument], keywords) if name in _ORDER_FREE:
            has_key = any(keyword.arg == "key" for keyword in keywords)
            return [] if has_key else [argument, *_sources(argument)]
        case ast.SetComp():
            return _sources(node)
    return []


def _sources(node: ast.AST) -> list[ast.expr]:
    """What a comprehension iterates over."""
    return [each.iter for each in getattr(node, "generators", ())]
