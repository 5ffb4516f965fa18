"""Rewrites a model's code, so that every set that it makes iterates in the order of `SET_ORDER`."""

import ast
import dis
from collections.abc import Sequence
from functools import lru_cache
from types import CodeType
from typing import Any

from splitbrain.checks.confirmation.set_order.libraries import NotCopyable

#: These make a set. Passed as a value, as in `map(frozenset, ...)`, they do so outside rewritten code.
_CLASSES = {"set", "frozenset"}
_METHODS = {"union", "intersection", "difference", "symmetric_difference", "copy"}
#: These expose hashes, run code that is not rewritten, or have effects that must not be repeated.
OPAQUE = {"hash", "eval", "exec", "compile", "globals", "vars", "open", "input", "setattr"}
_HARMLESS = {
    "__name__",
    "__class__",
    "__doc__",
    "__all__",
    "__slots__",
    "__init__",
    "__attrs_post_init__",
}
#: The builtin name under which rewritten code calls `reordered`.
WRAPPER = "_splitbrain_reordered"


@lru_cache(maxsize=32)
def rewritten(source: bytes, file: str) -> CodeType:
    """The code of a module. Raises NotCopyable if a set could escape the order."""
    code = compile(_Rewriter().visit(ast.parse(source)), file, "exec", dont_inherit=True)
    if _uses_opaque_builtin(code):
        raise NotCopyable
    return code


def _uses_opaque_builtin(code: CodeType) -> bool:
    """The compiler has resolved the scopes, so a field or a parameter `input` does not count."""
    if not OPAQUE.isdisjoint(code.co_names):
        for instruction in dis.get_instructions(code):
            may_be_builtin = instruction.opname == "LOAD_NAME" or "GLOBAL" in instruction.opname
            if may_be_builtin and instruction.argval in OPAQUE:
                return True
    return any(_uses_opaque_builtin(each) for each in code.co_consts if isinstance(each, CodeType))


class _Rewriter(ast.NodeTransformer):
    """Passes each expression that can make a set through `reordered`. Raises NotCopyable."""

    def __init__(self) -> None:
        #: Annotations and patterns, which stay as they are, and the places where a maker is harmless.
        self._kept: set[ast.AST | None] = set()
        self._called: set[ast.AST] = set()
        self._makers = set(_CLASSES)
        #: These need no wrapper, because a set cannot be called.
        self._callees: set[ast.AST] = set()
        #: The classes in tests such as `type(x) is set`, which must become those of the copy's sets.
        self._compared: set[ast.AST] = set()

    def visit(self, node: ast.AST) -> Any:
        if node in self._kept or isinstance(node, ast.pattern):
            return node
        self._expose_mapped_maker(node)
        self._inspect(node)
        if isinstance(node, ast.Call):
            self._callees.add(node.func)
        self.generic_visit(node)
        match node:
            case ast.Attribute() if node in self._callees:
                return node
            case ast.Name() if node in self._compared:
                return wrapped(node)
            case (
                ast.Set() | ast.SetComp() | ast.Call() | ast.BinOp() | ast.Attribute(ctx=ast.Load())
            ):
                return wrapped(node)
            case ast.AugAssign(target=ast.Name(name)):
                old, new = (
                    ast.copy_location(ast.Name(name, c()), node) for c in (ast.Load, ast.Store)
                )
                return [node, ast.copy_location(ast.Assign([new], wrapped(old)), node)]
        return node

    def _expose_mapped_maker(self, node: ast.AST) -> None:
        """Give `map(frozenset, groups)` a call of its own, through which each set can be passed."""
        match node:
            case ast.Call(ast.Name("map"), [ast.Name(name) as maker, _]) if name in self._makers:
                function = ast.parse(f"lambda *members: {name}(*members)", mode="eval").body
                for part in ast.walk(function):
                    ast.copy_location(part, maker)
                node.args[0] = function

    def _inspect(self, node: ast.AST) -> None:
        match node:
            case (
                ast.arg(annotation=hint)
                | ast.AnnAssign(annotation=hint)
                | ast.FunctionDef(returns=hint)
            ):
                self._kept.add(hint)
            case ast.Import() | ast.ImportFrom():
                # A lazy import would give the original module, and not its copy.
                vars(node).pop("is_lazy", None)
            case ast.Call(func=ast.Name("id")) | ast.keyword("key", ast.Name("id")):
                raise NotCopyable
            case ast.Call(func=ast.Name("isinstance"), args=[_, classes]):
                self._kept.add(classes)
            case ast.Assign(
                [ast.Name(alias) as target], ast.Subscript(ast.Name("set" | "frozenset") as maker)
            ):
                self._called |= {maker, target}
                self._makers.add(alias)
            case ast.Call(func=maker) | ast.keyword("factory" | "default_factory", maker):
                self._called.add(maker)
            case ast.Subscript(ast.Name("tuple" | "dict" | "list" | "Sequence" | "Mapping"), hint):
                self._kept.add(hint)
            case ast.Subscript(maker) if node in self._called:
                self._called.add(maker)
            case ast.Compare(left, _, others):
                for operand in (left, *others):
                    self._note_compared(getattr(operand, "elts", [operand]))
            case ast.Dict(keys):
                self._note_compared(keys)
            case ast.Attribute(ctx=ast.Store()):
                raise NotCopyable
            case ast.AugAssign(
                ast.Subscript(), ast.BitOr() | ast.BitAnd() | ast.BitXor() | ast.Sub()
            ):
                raise NotCopyable
            case ast.Name(name) | ast.Attribute(attr=name):
                is_special = name.startswith("__") and name not in _HARMLESS
                makers = self._makers if isinstance(node, ast.Name) else _METHODS
                if is_special or (name in makers and node not in self._called):
                    raise NotCopyable

    def _note_compared(self, nodes: Sequence[ast.expr | None]) -> None:
        classes = {node for node in nodes if isinstance(node, ast.Name) and node.id in _CLASSES}
        self._compared |= classes
        self._called |= classes


def wrapped(node: ast.expr, *arguments: ast.expr) -> ast.expr:
    """The expression, with its value passed through the function `WRAPPER`."""
    wrapper = ast.copy_location(ast.Name(WRAPPER, ast.Load()), node)
    return ast.copy_location(ast.Call(wrapper, [node, *arguments], []), node)
