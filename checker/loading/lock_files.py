"""Recognises the file of a lock's check without running it."""

import ast
import sys
from collections.abc import Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, nullcontext, suppress
from importlib.machinery import PathFinder
from importlib.util import find_spec
from pathlib import Path

from splitbrain.host.undo import catch_warnings, restoring
from splitbrain.spec.ownership import BY_LOCATION, is_library_file

#: The members of `splitbrain` that only a lock needs.
_LOCK_NAMES = ("Contenders", "locks", "stores")
_CONSTRUCTORS = ("__init__", "__attrs_pre_init__", "__attrs_post_init__")


def guarding(files: Iterable[Path], code: str = "top-level code") -> AbstractContextManager[None]:
    """The block in which to run these files: `offline` if one of them is a lock's."""
    for file in files:
        if is_lock_file(file):
            # Other models start faster without it.
            from splitbrain.loading.offline import offline

            return offline(file, code)
    return nullcontext()


def guarding_constructor(model: type) -> AbstractContextManager[None]:
    """The block in which to instantiate a model: `offline` if the user's code of a lock runs."""
    files = []
    for cls in model.__mro__:
        for name in _CONSTRUCTORS:
            code = getattr(vars(cls).get(name), "__code__", None)
            # The `__init__` that attrs generates has no file.
            if code and BY_LOCATION.is_users(cls.__module__) and code.co_filename.endswith(".py"):
                files.append(Path(code.co_filename))
    return guarding(files, "the constructor")


def is_lock_file(path: Path) -> bool:
    """Whether a file defines a lock's check, or imports a module of the user's that does.

    `sys.path` must be as it will be while the file runs.
    """
    first = path.resolve()
    files = [first]
    for file in files:
        tree = _parse(file)
        if _names_lock_api(tree) or (file == first and _has_lock_class(tree)):
            return True
        for imported in _imported_files(file, tree):
            if imported not in files and not is_library_file(str(imported)):
                files.append(imported)
    return False


@restoring
def _parse(file: Path) -> ast.AST:
    # Loading the file reports its errors and warnings.
    catch_warnings(action="ignore")
    try:
        return ast.parse(file.read_bytes())
    except OSError, SyntaxError, ValueError, RecursionError:
        return ast.Module([], [])


def _names_lock_api(tree: ast.AST) -> bool:
    aliases = {"splitbrain"}
    paths: list[list[str]] = []
    for node in ast.walk(tree):
        match node:
            case ast.alias(name="splitbrain", asname=str(alias)):
                aliases.add(alias)
            case ast.Import() | ast.ImportFrom(level=0):
                paths += [name.split(".") for name in _imported_names(node)]
            case ast.Attribute(value=ast.Name(id=owner)):
                paths.append([owner, node.attr])
    return any(path[0] in aliases and path[1] in _LOCK_NAMES for path in paths if len(path) > 1)


def _has_lock_class(tree: ast.AST) -> bool:
    """For a base class out of sight: in an installed package, or behind a change of `sys.path`."""
    subclasses = [node for node in ast.walk(tree) if isinstance(node, ast.ClassDef) and node.bases]
    for node in (node for subclass in subclasses for node in ast.walk(subclass)):
        match node:
            case ast.FunctionDef(name="main") | ast.AsyncFunctionDef(name="main"):
                if [each.arg for each in node.args.args] == ["self", "node"]:
                    return True
            case ast.withitem(context_expr=ast.Call(func=ast.Attribute(attr="holding"))):
                return True
    return False


def _imported_names(node: ast.Import | ast.ImportFrom) -> list[str]:
    prefix = f"{node.module}." if isinstance(node, ast.ImportFrom) and node.module else ""
    return [prefix + alias.name for alias in node.names]


def _imported_files(file: Path, parent: ast.AST) -> Iterator[Path]:
    """The files of the import statements outside functions."""
    for node in ast.iter_child_nodes(parent):
        if isinstance(node, ast.Import | ast.ImportFrom):
            level = getattr(node, "level", 0)
            folders = None
            if 0 < level <= len(file.parents):
                folders = [str(file.parents[level - 1])]
            for name in _imported_names(node):
                yield from module_files(name, folders)
        elif not isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.expr):
            yield from _imported_files(file, node)


def module_files(name: str, folders: Sequence[str] | None = None) -> Iterator[Path]:
    """The sources of a module's packages and of the module. folders: for a relative name."""
    package = name.partition(".")[0]
    if folders is None and (package == "splitbrain" or package in sys.stdlib_module_names):
        return
    for part in name.split("."):
        spec = None
        # With a dotted name, `find_spec` would run the packages.
        with suppress(ImportError, ValueError):
            spec = find_spec(part) if folders is None else PathFinder.find_spec(part, folders)
        if spec is None:
            return
        if spec.origin and spec.origin.endswith(".py"):
            yield Path(spec.origin).resolve()
        folders = list(spec.submodule_search_locations or ())
