"""Scopes of shipped models whose symmetry the catalogue verifies, so that a check need not.

A catalogue row stores a digest of the model's code and of the scope of each of its searches.
`splitbrain regress --slow` verifies every call of such a search under every renaming.
"""

import ast
import sys
from collections.abc import Sequence, Set
from functools import cache, partial, partialmethod
from pathlib import Path
from types import FunctionType

import attrs

from splitbrain.search.checkpoints.code_digest import code_digest, text_digest
from splitbrain.search.request import ECHOES
from splitbrain.search.sources import is_shipped_check
from splitbrain.semantics.system import System
from splitbrain.spec.ownership import BY_LOCATION, Owner
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol

_PACKAGES = ("splitbrain.models.", "splitbrain.properties")


def is_verified(system: System, properties: Sequence[Property], reductions: Set[str]) -> bool:
    """Whether the catalogue of a shipped model has the digest of this search."""
    if not is_shipped_check(system.protocol, properties):
        return False
    module = type(system.protocol).__module__
    catalogue = _file(module).with_name("bugs.toml")
    text = catalogue.read_text("utf-8") if catalogue.exists() else ""
    if "verified = " not in text or is_patched(module):
        return False
    return f'"{digest(system, properties, reductions)}"' in text


def is_patched(module: str) -> bool:
    """Whether a model has a function or a mock that is not in its files, and so not in its digest."""
    return _has_foreign_member(_modules(module))


def has_users_code(protocol: Protocol, properties: Sequence[Property] = ()) -> bool:
    """Whether a user has written these, or has patched the model's classes. It parses no file."""
    modules = {cls.__module__ for cls in type(protocol).__mro__}
    shipped = [name for name in modules if name.startswith(_PACKAGES)]
    return not is_shipped_check(protocol, properties) or _has_foreign_member(shipped)


def _has_foreign_member(modules: Sequence[str]) -> bool:
    for name in modules:
        members = [*vars(sys.modules[name]).values()]
        for cls in [each for each in members if isinstance(each, type)]:
            if cls.__module__ == name:
                members += vars(cls).values()
        if any(map(_is_foreign, members)):
            return True
    return False


def _is_foreign(member: object) -> bool:
    if isinstance(member, staticmethod | classmethod):
        return _is_foreign(member.__func__)
    if isinstance(member, property):
        return _is_foreign(member.fget)
    if isinstance(member, partial | partialmethod):
        return _is_foreign(member.func)
    if isinstance(member, FunctionType):
        # Unlike `__module__`, this is not copied by `functools.wraps`.
        origin = member.__globals__.get("__name__")
    else:
        origin = type(member).__module__
    if origin in (None, "unittest.mock"):
        return True
    # A named tuple compiles its constructor in a module that does not exist.
    return origin in sys.modules and BY_LOCATION.owner(origin) in (Owner.USER, Owner.LIBRARY)


def digest(system: System, properties: Sequence[Property], reductions: Set[str]) -> str:
    """Identifies the code of a shipped model, and the calls that a complete search makes to it."""
    model = type(system.protocol)
    # Echoes skip states, but add no call.
    facts = (
        model.__qualname__, attrs.asdict(system.protocol, recurse=False), system.environment,
        sorted(prop.name for prop in properties), sorted(reductions - {ECHOES}),
    )  # fmt: skip
    return text_digest(repr(facts).encode() + _source(model.__module__))[:16]


@cache
def _source(module: str) -> bytes:
    """The code digests of the `_modules` of a model."""
    return "\0".join(code_digest(_file(name).read_bytes()) for name in _modules(module)).encode()


@cache
def _modules(module: str) -> list[str]:
    """A module, and all models and properties that it imports."""
    found = set()
    waiting = [module]
    for name in waiting:
        if name not in found and name.startswith(_PACKAGES) and name in sys.modules:
            found.add(name)
            for node in ast.parse(_file(name).read_bytes()).body:
                if isinstance(node, ast.ImportFrom):
                    waiting += [str(node.module), *(f"{node.module}.{a.name}" for a in node.names)]
                elif isinstance(node, ast.Import):
                    waiting += [alias.name for alias in node.names]
    return sorted(found)


def _file(module: str) -> Path:
    return Path(sys.modules[module].__file__ or "")
