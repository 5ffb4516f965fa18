"""Digests of Python source that ignore comments, docstrings, layout, `@tolerates` and `holds=`."""

import ast
from functools import cache

#: This decorator changes no transition, so stored searches stay valid if it is added or edited.
_DECLARATION = "tolerates"
#: Neither does the argument `holds` of these. The identity of a checkpoint has its value.
_GOALS = (
    "at_rest",
    "recoverable",
    "eventually",
    "eventually_always",
    "infinitely_often",
    "leads_to",
)


def text_digest(source: bytes) -> str:
    """A digest of the exact bytes."""
    # Imported lazily: it loads OpenSSL, which most checks do not need.
    from hashlib import sha256

    return sha256(source).hexdigest()


@cache
def code_digest(source: bytes) -> str:
    """A digest of the syntax tree, equal on every supported Python.

    A file that is not Python source, such as an extension module, gets its `text_digest`.
    """
    tree = parse_behaviour(source)
    return text_digest(source if tree is None else _dump(tree).encode())


def parse_behaviour(source: bytes) -> ast.Module | None:
    """The syntax tree without the parts that change no transition; None if it is not Python."""
    try:
        tree = ast.parse(source)
    except SyntaxError, ValueError:
        return None
    documented = (ast.Module, ast.ClassDef, ast.FunctionDef)
    for node in ast.walk(tree):
        if isinstance(node, documented) and ast.get_docstring(node):
            del node.body[0]
        if isinstance(node, ast.Call) and getattr(node.func, "id", None) in _GOALS:
            node.keywords = [each for each in node.keywords if each.arg != "holds"]
    if _remove_import(tree, _DECLARATION):
        for node in ast.walk(tree):
            if isinstance(node, ast.ClassDef):
                node.decorator_list = [d for d in node.decorator_list if not _is_declaration(d)]
    return tree


def _remove_import(tree: ast.Module, name: str) -> bool:
    """Remove a name from `from splitbrain import ...`. Returns whether it was there."""
    for node in tree.body:
        if isinstance(node, ast.ImportFrom) and node.module == "splitbrain" and not node.level:
            others = [alias for alias in node.names if alias.name != name or alias.asname]
            if len(others) < len(node.names):
                node.names = others
                if not others:
                    tree.body.remove(node)
                return True
    return False


def _is_declaration(decorator: ast.expr) -> bool:
    if not isinstance(decorator, ast.Call):
        return False
    return isinstance(decorator.func, ast.Name) and decorator.func.id == _DECLARATION


def _dump(node: object) -> str:
    """The output of `ast.dump` on Python 3.11, of which stored checkpoints have digests."""
    if isinstance(node, list):
        return f"[{', '.join(map(_dump, node))}]"
    if not isinstance(node, ast.AST):
        return repr(node)
    fields = []
    for name, value in ast.iter_fields(node):
        # None marks an absent optional field, except where it is the literal `None`.
        is_literal = name == "value" and isinstance(node, ast.Constant | ast.MatchSingleton)
        if value is None and not is_literal:
            continue
        # That format lacks these fields of definitions and imports.
        if name in ("type_params", "is_lazy") and not value:
            continue
        fields.append(f"{name}={_dump(value)}")
    return f"{type(node).__name__}({', '.join(fields)})"
