"""Imports the application's modules once for each process.

A module that was imported before the check stays shared: a test may have changed it, or may read it.
"""

import ast
import linecache
import sys
from contextlib import suppress
from functools import lru_cache
from importlib import import_module
from importlib.machinery import ModuleSpec
from importlib.util import find_spec, module_from_spec, resolve_name
from types import CodeType, FunctionType, ModuleType
from typing import NamedTuple

from splitbrain.host.undo import on_exit
from splitbrain.loading.source_import import SourceLoader
from splitbrain.locks.runtime.overrides import Overrides
from splitbrain.locks.runtime.packages import is_application, is_application_module
from splitbrain.locks.runtime.registries import SEPARATORS


class ModuleSource(NamedTuple):
    """A compiled module. A namespace package has no code."""

    spec: ModuleSpec
    code: CodeType | None


class Application:
    """The sources of one program. Each is found and compiled once."""

    def __init__(self, main: FunctionType) -> None:
        self._main = main
        self._specs: dict[tuple[str, ...], ModuleSpec | None] = {}
        #: The modules of which some process has a copy.
        self.sources: dict[str, ModuleSource] = {}

    def source(self, name: str) -> ModuleSource | None:
        """The source of a module, or None for a library. Raises ImportError or SyntaxError."""
        key = (name, *sys.path)
        if key not in self._specs:
            self._specs[key] = find_spec(name)
        spec = self._specs[key]
        if spec is None:
            raise ModuleNotFoundError(f"No module named {name!r}", name=name)
        if name not in self.sources or self.sources[name].spec.origin != spec.origin:
            if not is_application(spec):
                return None
            code = SourceLoader(name, spec.origin).get_code(name) if spec.origin else None
            self.sources[name] = ModuleSource(spec, code)
        return self.sources[name]

    def shared_modules(self) -> list[str]:
        """The application's modules that its files import, but that were loaded before the check."""
        namespace = self._main.__globals__
        names = set(_imports(self._main.__code__.co_filename, namespace.get("__package__")))
        for spec, code in self.sources.values():
            if code:
                names.update(_imports(code.co_filename, spec.parent))
        return sorted(filter(is_application_module, names - self.sources.keys()))


def _imports(file: str, package: str | None) -> frozenset[str]:
    """The names in a file's import statements that may be modules."""
    return _imports_in("".join(linecache.getlines(file)), package)


# Each search asks again, and parsing a large file takes longer than a small search.
@lru_cache(maxsize=256)
def _imports_in(text: str, package: str | None) -> frozenset[str]:
    names: set[str] = set()
    # A notebook's cell need not be Python, and a script has no package for relative imports.
    with suppress(SyntaxError):
        for node in ast.walk(ast.parse(text)):
            if isinstance(node, ast.Import):
                names.update(alias.name for alias in node.names)
            elif isinstance(node, ast.ImportFrom):
                with suppress(ImportError):
                    module = resolve_name("." * node.level + (node.module or ""), package)
                    names.add(module)
                    names.update(f"{module}.{alias.name}" for alias in node.names)
    return frozenset(names)


class Modules:
    """The modules of one process, which are in `sys.modules` only while it runs."""

    def __init__(self, application: Application, overrides: Overrides) -> None:
        self._application = application
        self._overrides = overrides
        self._own: dict[str, ModuleType] = {}
        self._shared: dict[str, ModuleType] = {}
        self._separators = dict(SEPARATORS)

    def apply(self) -> None:
        """Use the modules of the process until the enclosing `UndoScope` ends."""
        self._replace(self._shared, self._own)

    def suspend(self) -> None:
        """After `apply`, use any shared modules of the same names until the scope ends."""
        self._replace(self._own, self._shared)

    def _replace(self, old: dict[str, ModuleType], new: dict[str, ModuleType]) -> None:
        self._save(old)
        on_exit(self._install, old)
        self._install(new)
        on_exit(self._save, new)

    def _save(self, modules: dict[str, ModuleType]) -> None:
        for name in self._application.sources:
            if name in sys.modules:
                modules[name] = sys.modules[name]
            else:
                modules.pop(name, None)

    def _install(self, modules: dict[str, ModuleType]) -> None:
        for name in self._application.sources:
            sys.modules.pop(name, None)
        sys.modules.update(modules)

    def separate_libraries(self) -> None:
        """Give the process its own state in the libraries that any process has imported by now."""
        imported = [name for name in self._separators if sys.modules.get(name)]
        for name in imported:
            separate = self._separators.pop(name)
            separate(self._overrides, sys.modules[name])

    def load(self, name: str) -> ModuleType | None:
        """Import a module of the application. Returns None for a library.

        Python's own import would keep its lock while the module waits for a store.
        """
        package, _, child = name.rpartition(".")
        parent = import_module(package) if package else None
        if name in sys.modules:
            return sys.modules[name]
        source = self._application.source(name)
        if source is None:
            return None
        sys.modules[name] = module_from_spec(source.spec)
        try:
            if source.code:
                exec(source.code, vars(sys.modules[name]))
        except BaseException:
            sys.modules.pop(name, None)
            raise
        module = sys.modules[name]
        if package in self._application.sources:
            setattr(parent, child, module)
        elif package:
            self._overrides.set(parent, child, module)
        return module
