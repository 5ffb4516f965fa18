"""The source from which a model is copied: whole modules, and excerpts of the code that runs it."""

import ast
import re
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from types import FunctionType
from typing import Any, NamedTuple

from splitbrain.checks.confirmation.set_order.excerpts import Excerpt, excerpts_for
from splitbrain.checks.confirmation.set_order.libraries import NotCopyable
from splitbrain.loading.fingerprint import reachable_functions
from splitbrain.loading.local_classes import LOCALS, scalars_around
from splitbrain.loading.source import closure_of, module_tree
from splitbrain.loading.transfer import received_files
from splitbrain.search.sources import SCRIPT_MODULES, model_files
from splitbrain.spec.ownership import Owner, ownership_of
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol

#: The names by which pytest finds its modules.
_TEST_MODULE = re.compile(r"(.*\.)?(test_\w*|\w*_test|conftest)")


class Part(NamedTuple):
    """An excerpt, and the values that the variables of its scope have in the original, if known."""

    excerpt: Excerpt
    values: Mapping[str, Any]


class ModelSource(NamedTuple):
    """Both have the names of modules as keys."""

    files: Mapping[str, str]
    #: For a module that must not run as a whole: its top level, and then the enclosing functions.
    parts: Mapping[str, Sequence[Part]]


def source_of(protocol: Protocol, properties: Iterable[Property]) -> ModelSource:
    """Raises NotCopyable."""
    model = type(protocol)
    # A worker has not loaded the modules whose code has travelled by value.
    files = received_files() | model_files(model, properties)
    parts = {}
    for cls in model.__mro__:
        if cls.__module__ not in parts and _is_beside_its_check(cls):
            parts[cls.__module__] = _parts(protocol, cls, files.get(cls.__module__, ""))
    # A script would run its `main` again.
    files = {name: files[name] for name in files if name in parts or name not in SCRIPT_MODULES}
    return ModelSource(files, parts)


def definition_of(protocol: Protocol, properties: Iterable[Property]) -> ModelSource:
    """As `source_of`, but the module of the model's class is always an excerpt."""
    files, parts = source_of(protocol, properties)
    module = type(protocol).__module__
    own = _parts(protocol, type(protocol), files.get(module, ""))
    return ModelSource(files, {**parts, module: own})


def may_have_sets(protocol: Protocol) -> bool:
    """False only if the source of all its functions is known, and has no way to make a set."""
    try:
        functions = reachable_functions(protocol)
    except Exception:
        # One of the model's objects refuses to be examined.
        return True
    ownership = ownership_of(type(protocol))
    modules = {function.__globals__.get("__name__", "") for function in functions}
    modules |= {cls.__module__ for cls in type(protocol).__mro__}
    for module in modules:
        if ownership.owner(module) in (Owner.STANDARD, Owner.ENGINE):
            continue
        tree = module_tree(module)
        if tree is None or any(map(_makes_set, ast.walk(tree))):
            return True
    return False


def _makes_set(node: ast.AST) -> bool:
    match node:
        case ast.Set() | ast.SetComp() | ast.Name("set" | "frozenset"):
            return True
        case ast.Attribute(attr="keys" | "items"):
            # As in `votes.keys() - peers`.
            return True
    return False


def _is_beside_its_check(cls: type) -> bool:
    if cls.__module__ in SCRIPT_MODULES or LOCALS in cls.__qualname__:
        return True
    return _TEST_MODULE.fullmatch(cls.__module__) is not None


def _parts(protocol: Protocol, cls: type, file: str) -> list[Part]:
    try:
        excerpts = excerpts_for(Path(file).read_bytes(), cls.__qualname__)
        functions = [each for each in reachable_functions(protocol) if _is_written_in(each, cls)]
    except Exception as error:
        # There is no file, as in a notebook, or one of the model's objects refuses to be examined.
        raise NotCopyable from error
    lines = {line for excerpt in excerpts for line in excerpt.lines}
    if any(function.__code__.co_firstlineno not in lines for function in functions):
        # Another statement has put this function into the model, so a copy would lack it.
        raise NotCopyable
    return [Part(each, _values_in(each, cls, functions)) for each in excerpts]


def _is_written_in(function: FunctionType, cls: type) -> bool:
    # attrs and dataclasses generate methods without a file.
    has_file = not function.__code__.co_filename.startswith("<")
    return has_file and function.__globals__.get("__name__") == cls.__module__


def _values_in(excerpt: Excerpt, cls: type, functions: list[FunctionType]) -> dict[str, Any]:
    values: dict[str, Any] = {}
    if excerpt.scope == cls.__qualname__.rpartition(LOCALS)[0]:
        # A name that only the body of a class reads is in no closure.
        values |= scalars_around(cls)
    for function in functions:
        if not excerpt.scope:
            values |= function.__globals__
        elif function.__code__.co_qualname.startswith(excerpt.scope + LOCALS):
            values |= closure_of(function)
    return values
