"""Lets a program write `splitbrain.spec.properties` after a plain `import splitbrain`."""

from importlib import import_module
from importlib.util import find_spec
from types import ModuleType


def import_submodule(package: str, name: str) -> ModuleType:
    """Import an attribute of a package, as its `__getattr__`. Raises AttributeError."""
    if name.startswith("_") or not name.isidentifier() or not find_spec(f"{package}.{name}"):
        raise AttributeError(f"module {package!r} has no attribute {name!r}")
    return import_module(f"{package}.{name}")
