"""The source files on which a check depends."""

import os
import sys
from collections.abc import Iterator, Sequence

from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol

#: Folders of installed libraries, which are identified by their versions.
_LIBRARIES = {"site-packages", "dist-packages"}
#: The folders of the standard library. Windows keeps its extension modules apart.
_LIBRARY = os.path.dirname(os.__file__) + os.sep, os.path.join(sys.base_exec_prefix, "DLLs", "")
#: The parts of splitbrain that count as model code.
_MODELS = ("splitbrain.models", "splitbrain.properties")


def model_files(model: type) -> dict[str, str]:
    """The files that a model may depend on, by module name: all loaded modules except the engine,
    the standard library and other libraries. Its own package counts wherever it is installed."""
    packages = own_packages(model)
    return {
        module: file
        for module, file in _loaded_files()
        if module.partition(".")[0] in packages or is_model_module(module, file)
    }


def own_packages(model: type) -> set[str]:
    """The packages of a model and its base classes, except splitbrain and the standard library."""
    packages = {cls.__module__.partition(".")[0] for cls in model.__mro__}
    return packages - {"splitbrain", *sys.stdlib_module_names}


def is_model_module(module: str, file: str) -> bool:
    """Whether a module belongs neither to the engine nor to a library."""
    if module.partition(".")[0] == "splitbrain":
        return module.startswith(_MODELS)
    return not _is_of_library(file)


def is_users_module(name: str) -> bool:
    """Whether a loaded module belongs neither to splitbrain nor to a library."""
    package = name.partition(".")[0]
    if name not in sys.modules or package == "splitbrain" or package in sys.builtin_module_names:
        return False
    return not _is_of_library(str(getattr(sys.modules[name], "__file__", "")))


def is_shipped(model: type) -> bool:
    """Whether a model and all its base classes come with splitbrain."""
    packages = {cls.__module__.partition(".")[0] for cls in model.__mro__}
    return packages <= {"splitbrain", "builtins", "typing"}


def is_shipped_check(protocol: Protocol, properties: Sequence[Property]) -> bool:
    """Whether a model and these properties all come with splitbrain."""
    modules = (prop.function.__module__ or "" for prop in properties)
    return is_shipped(type(protocol)) and all(module.startswith(_MODELS) for module in modules)


def _is_of_library(file: str) -> bool:
    return file.startswith(_LIBRARY) or not _LIBRARIES.isdisjoint(file.split(os.sep))


def _loaded_files() -> Iterator[tuple[str, str]]:
    for name, module in list(sys.modules.items()):
        file = getattr(module, "__file__", None)
        # The main module is only the script that starts splitbrain. multiprocessing gives it an alias.
        if isinstance(file, str) and name not in ("__main__", "__mp_main__"):
            yield name, file
