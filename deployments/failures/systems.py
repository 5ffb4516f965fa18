"""Finds the installed systems."""

from importlib import import_module, metadata
from types import ModuleType
from typing import cast

from splitbrain.configuration.conclusions import Reader
from splitbrain.configuration.reader_adapter import adapt
from splitbrain.configuration.system import SystemSpec
from splitbrain.errors import ModelError, UsageError
from splitbrain.loading.entry_points import entry_points
from splitbrain.loading.registry import Model, find_installed

GROUP = "splitbrain.systems"
#: The shipped models without a failure table whose files are read, and the modules that read them.
_READERS = {"patroni": "splitbrain.systems.patroni"}


def readers_without_table() -> dict[str, ModuleType]:
    """Return each such model's module, which has a `READER` and the `SIGN` of its files."""
    return {name: import_module(module) for name, module in _READERS.items()}


def installed_systems() -> list[SystemSpec]:
    """Return the registered systems, then those of third-party models with a `Reader`."""
    systems = [_load(entry) for entry in _entries()]
    for name, model in entry_points().items():
        third_party = not model.module.startswith("splitbrain.")
        if third_party and (reader := find_installed(name).protocol.reader):
            systems.append(adapt(reader(), name))
    return systems


def _entries() -> list[metadata.EntryPoint]:
    return sorted(metadata.entry_points(group=GROUP), key=lambda entry: entry.name)


def _load(entry: metadata.EntryPoint) -> SystemSpec:
    try:
        return cast(SystemSpec, entry.load())
    except Exception as error:
        raise ModelError(
            f"the installed system {entry.name} ({entry.value}) cannot be loaded:"
            f" {type(error).__name__}: {error}"
        ) from error


def shipped_system(model: Model) -> SystemSpec | None:
    """Return the system of a shipped model, and load as few others as possible.

    Returns None if another package has registered a system, which may take the model over.
    """
    entries = _entries()
    if not all(entry.module.startswith("splitbrain.") for entry in entries):
        return None
    # Most models are named after their system.
    entries.sort(key=lambda entry: not model.name.startswith(entry.name))
    return next((system for system in map(_load, entries) if system.model(model.name)), None)


def system_of(model: Model, systems: list[SystemSpec]) -> tuple[SystemSpec, str]:
    """Return a model's system, and the name of the system's model that it is or extends."""
    if reader := _own_reader(model):
        return adapt(reader, model.name), model.name
    classes = {entry.value: name for name, entry in entry_points().items()}
    for base in model.protocol.__mro__:
        name = classes.get(f"{base.__module__}:{base.__name__}", "")
        for system in systems:
            if system.model(name):
                return system, name
    raise UsageError(f"{model.name} reads no configuration files: omit --config")


def _own_reader(model: Model) -> Reader | None:
    if model.protocol.reader:
        reader: Reader = model.protocol.reader()
        return reader
    modules = {base.__module__ for base in model.protocol.__mro__}
    for name, module in _READERS.items():
        # The first test saves the import of that model.
        may_extend = f"splitbrain.models.{name}.model" in modules
        if may_extend and issubclass(model.protocol, find_installed(name).protocol):
            return cast(Reader, import_module(module).READER)
    return None


def has_table(model: Model) -> bool:
    """Whether a model has a failure table. A subclass has none: a table may search other models."""
    if _own_reader(model):
        return False
    return bool(shipped_system(model)) or system_of(model, installed_systems())[1] == model.name
