"""Scopes of shipped models whose symmetry the catalogue verifies, so that a check need not.

A catalogue row stores a digest of the model's code and of the scope of each of its searches.
`splitbrain regress --slow` verifies every call of such a search under every renaming.
"""

import ast
import sys
from collections.abc import Sequence, Set
from functools import cache
from pathlib import Path

import attrs

from splitbrain.search.code_digest import code_digest, text_digest
from splitbrain.search.sources import is_shipped_check
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property

_PACKAGES = ("splitbrain.models.", "splitbrain.properties")


def is_verified(system: System, properties: Sequence[Property], reductions: Set[str]) -> bool:
    """Whether the catalogue of a shipped model has the digest of this search."""
    if not is_shipped_check(system.protocol, properties):
        return False
    catalogue = _file(type(system.protocol).__module__).with_name("bugs.toml")
    text = catalogue.read_text("utf-8") if catalogue.exists() else ""
    return "verified = " in text and f'"{digest(system, properties, reductions)}"' in text


def digest(system: System, properties: Sequence[Property], reductions: Set[str]) -> str:
    """Identifies the code of a shipped model, and the calls that a complete search makes to it."""
    model = type(system.protocol)
    facts = (
        model.__qualname__, attrs.asdict(system.protocol, recurse=False), system.environment,
        sorted(prop.name for prop in properties), sorted(reductions),
    )  # fmt: skip
    return text_digest(repr(facts).encode() + _source(model.__module__))[:16]


@cache
def _source(module: str) -> bytes:
    """The code digests of a module, and of all models and properties that it imports."""
    texts = {}
    waiting = [module]
    for name in waiting:
        if name not in texts and name.startswith(_PACKAGES) and name in sys.modules:
            texts[name] = _file(name).read_bytes()
            for node in ast.parse(texts[name]).body:
                if isinstance(node, ast.ImportFrom):
                    waiting += [str(node.module), *(f"{node.module}.{a.name}" for a in node.names)]
                elif isinstance(node, ast.Import):
                    waiting += [alias.name for alias in node.names]
    return "\0".join(code_digest(texts[name]) for name in sorted(texts)).encode()


def _file(module: str) -> Path:
    return Path(sys.modules[module].__file__ or "")
