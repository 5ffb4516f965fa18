"""The source files on which a check depends."""

import sys
from collections.abc import Iterable, Iterator, Sequence
from types import FunctionType, ModuleType
from typing import Any

from splitbrain.spec.ownership import BY_LOCATION, Owner, defining_modules, ownership_of
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol

#: The names of the script that has started Python. multiprocessing gives it the second.
SCRIPT_MODULES = ("__main__", "__mp_main__")


def model_files(model: type, properties: Iterable[Property] = ()) -> dict[str, str]:
    """The files that a model may depend on, by module name: all loaded modules that are the user's
    or shipped. properties: further ones, which its class does not list."""
    ownership = ownership_of(model, properties=properties)
    files = {}
    for module, file in _loaded_files():
        # A script that defines no part of the model only starts the check.
        is_launcher = module in SCRIPT_MODULES and module not in ownership.packages
        if not is_launcher and ownership.is_model_code(module, file):
            files[module] = file
    return files


def imported_modules(model: type, properties: Sequence[Property]) -> list[ModuleType]:
    """The modules of a model, and the user's or shipped ones that they import, directly or not."""
    ownership = ownership_of(model, properties=properties)
    found = {}
    names = [*defining_modules([model], properties)]
    for name in names:
        if name not in found and name in sys.modules and ownership.is_model_code(name):
            found[name] = sys.modules[name]
            names += {_module_of(value) for value in [*vars(found[name]).values()]}
    return [*found.values()]


def _module_of(value: Any) -> str:
    if issubclass(type(value), ModuleType):
        return str(value.__name__)
    is_definition = issubclass(type(value), type | FunctionType)
    return str((value if is_definition else type(value)).__module__)


def is_shipped(model: type) -> bool:
    """Whether a model and all its base classes come with splitbrain."""
    packages = {cls.__module__.partition(".")[0] for cls in model.__mro__}
    return packages <= {"splitbrain", "builtins", "typing"}


def is_shipped_check(protocol: Protocol, properties: Sequence[Property]) -> bool:
    """Whether a model and these properties all come with splitbrain."""
    owners = {BY_LOCATION.owner(prop.function.__module__ or "") for prop in properties}
    return is_shipped(type(protocol)) and owners <= {Owner.SHIPPED}


def _loaded_files() -> Iterator[tuple[str, str]]:
    for name, module in list(sys.modules.items()):
        file = getattr(module, "__file__", None)
        if isinstance(file, str):
            yield name, file
