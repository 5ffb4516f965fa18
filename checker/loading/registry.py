"""Finds models, by entry point or as `path/to/file.py:Class`, and instantiates them."""

import inspect
import sys
from collections.abc import Mapping
from importlib.machinery import ModuleSpec, SourceFileLoader
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any
from weakref import WeakSet

import attrs

from splitbrain.errors import (
    STOP_AT_FIRST,
    Attempt,
    ConnectionAtLoadError,
    ModelError,
    SplitbrainError,
    UsageError,
    did_you_mean,
    is_engine,
)
from splitbrain.host.undo import add_import_folder, restoring
from splitbrain.loading.entry_points import entry_points, kebab
from splitbrain.loading.lazy_imports import resolve_lazy_imports
from splitbrain.loading.lock_files import guarding, guarding_constructor, module_files
from splitbrain.loading.products import models_meant
from splitbrain.loading.scope import has_fixed_processes
from splitbrain.loading.source_import import install_finder
from splitbrain.spec.inspection.locations import class_location, has_location
from splitbrain.spec.inspection.missing_imports import import_advice
from splitbrain.spec.options import options_of
from splitbrain.spec.parameters import Parameter, check_value, parameters_of, parse_value
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol, declared_handlers, handlers
from splitbrain.spec.signatures import check_signatures
from splitbrain.spec.subject import subject_class
from splitbrain.spec.values import MAX_NODES, is_dataclass

if TYPE_CHECKING:
    from importlib.metadata import EntryPoint

#: The prefix of the module names of users' files.
USER_FILE_PREFIX = "splitbrain_user_"
#: The classes that have passed `_checked`.
_sound: WeakSet[type[Protocol]] = WeakSet()


@attrs.frozen
class Model:
    """A model that can be checked. name: as it is named on the command line."""

    name: str
    protocol: type[Protocol]
    #: Those that the user has given with `--invariant`. They can be selected like its own properties.
    invariants: tuple[Property, ...] = attrs.field(default=(), repr=False)

    @property
    def story(self) -> str:
        """The docstring of the model's file, or of the class for a variant."""
        cls = self.protocol
        own = Path(inspect.getfile(cls)).name == "bugs.py" or any(
            base.__module__ == cls.__module__ for base in cls.__bases__
        )
        # A class without a docstring would inherit one.
        doc = inspect.cleandoc(vars(cls).get("__doc__") or "") if own else ""
        return doc or inspect.getdoc(sys.modules[cls.__module__]) or ""

    @property
    def catalogue(self) -> Path | None:
        """The catalogue beside the file, if there is one: bugs.toml for model.py, else NAME.toml."""
        file = Path(inspect.getfile(self.protocol))
        path = file.with_name("bugs.toml") if file.name == "model.py" else file.with_suffix(".toml")
        return path if path.exists() else None

    def variant(self, name: str) -> Model:
        """A subclass from `bugs.py`, or from the file of a user's model. Raises UsageError."""
        base = self.name.rpartition(":")[0] or self.name
        return attrs.evolve(find(f"{base}:{name}"), invariants=self.invariants)

    def parameters(self) -> tuple[Parameter, ...]:
        """The parameters, in the order of definition."""
        return parameters_of(self.protocol)

    def build(self, values: Mapping[str, Any]) -> Protocol:
        """Instantiate the model with these parameters: see `values`. Raises UsageError."""
        chosen = self.values(values)
        nodes = chosen.get("nodes")
        if isinstance(nodes, int) and nodes > MAX_NODES:
            raise UsageError(f"nodes: {self.name} cannot have more than {MAX_NODES:,}")
        try:
            with guarding_constructor(self.protocol):
                protocol = self.protocol(**chosen)
        except SplitbrainError:
            raise
        except (ValueError, TypeError) as error:
            raise UsageError(f"{self.name}: {error}") from error
        # Traces also store the default.
        given = nodes not in (None, self.parameter("nodes").default)
        if given and has_fixed_processes(protocol):
            names = ", ".join(map(str, protocol.processes()))
            raise UsageError(f"nodes has no effect: {self.name} always has the nodes {names}")
        return protocol

    def values(self, values: Mapping[str, Any]) -> dict[str, Any]:
        """Resolve parameter names, and parse values that are strings. Raises UsageError."""
        for parameter in self.parameters():
            is_computed = isinstance(parameter.default, attrs.Factory)  # type: ignore[arg-type]
            if parameter.default is not attrs.NOTHING and not is_computed:
                try:
                    check_value(parameter, parameter.default)
                except UsageError as error:
                    raise ModelError(
                        f"{class_location(self.protocol, parameter.name)}: the default of {error}"
                    ) from error
        chosen: dict[str, Any] = {}
        for name, value in values.items():
            parameter = self.parameter(name)
            option = options_of(self.protocol).get(parameter.name)
            is_declared = option and any(value is each for each in option.values)
            is_text = isinstance(value, str) and not is_declared
            chosen[parameter.name] = parse_value(parameter, value) if is_text else value
            check_value(parameter, chosen[parameter.name])
        return chosen

    def parameter(self, name: str) -> Parameter:
        """Find a parameter by its name, its setting, or the last part of that setting."""
        parameters = self.parameters()
        found = [k for k in parameters if name in (k.name, k.setting) and name] or [
            k for k in parameters if k.setting and k.setting.rpartition(".")[2] == name
        ]
        if len(found) == 1:
            return found[0]
        if found:
            settings = " or ".join(k.setting for k in found)
            raise UsageError(f"{name} matches several settings: write {settings}")
        names = [
            n for k in parameters for n in (k.name, k.setting, k.setting.rpartition(".")[2]) if n
        ]
        raise UsageError(
            f"{self.name} has no parameter or setting {name!r}{did_you_mean(name, names)}; it has"
            f" {', '.join(k.name for k in parameters)}"
        )


def installed() -> tuple[Model, ...]:
    """All installed models, by name. One that cannot be loaded is an error that names it."""
    return tuple(_load(entry) for entry in entry_points().values())


@restoring
def _load(entry: EntryPoint) -> Model:
    if not entry.module.startswith("splitbrain."):
        install_finder()
    try:
        with guarding(module_files(entry.module)):
            cls = entry.load()
        return Model(kebab(entry.name), _checked(_generated(cls)))
    except Exception as error:
        raise ModelError(
            f"the installed model {entry.name} ({entry.value}) cannot be loaded:"
            f" {type(error).__name__}: {error}{import_advice(error)}"
        ) from error


def find(name: str) -> Model:
    """The model of this name: installed, `path/to/file.py:Class`, or a file that has only one class.

    Raises UsageError.
    """
    path, colon, cls = name.rpartition(":")
    if colon and path.endswith(".py"):
        return Model(name, _from_file(Path(path), cls))
    if name.endswith(".py"):
        classes = _protocols_in(_module(Path(name)))
        if len(classes) == 1:
            return Model(f"{name}:{classes[0].__name__}", _checked(classes[0]))
        options = ", ".join(f"{name}:{c.__name__}" for c in classes) or f"{name}:CLASS"
        raise UsageError(
            f"{name} contains {len(classes)} models: name the class too, as in {options}"
            if classes
            else f"{name} contains no model: a model is a subclass of splitbrain.Protocol,"
            " Implementation or Subprocess"
        )
    return find_installed(name)


def find_all(name: str) -> tuple[Model, ...]:
    """The model of this name, or all models that a file holds. Raises UsageError."""
    if name.endswith(".py") and (classes := _protocols_in(_module(Path(name)))):
        return tuple(Model(f"{name}:{cls.__name__}", _checked(cls)) for cls in classes)
    return (find(name),)


def find_installed(name: str) -> Model:
    """An installed model, or its variant NAME:CLASS. Never loads a path. Raises UsageError."""
    name, colon, variant = name.partition(":")
    name = kebab(name)
    entries = entry_points()
    if name not in entries:
        if meant := models_meant(name, entries):
            raise UsageError(
                f"unknown model {name!r}: use {' or '.join(meant)}; `splitbrain models`"
                " describes each model"
            )
        raise UsageError(
            f"unknown model {name!r}{did_you_mean(name, entries)}; installed models:"
            f" {', '.join(entries) or 'none'}; for your own model, use path/to/file.py:Class"
        )
    entry = entries[name]
    model = _load(entry)
    return _bug(model, entry, variant) if colon else model


def model_of(cls: type) -> Model:
    """The model of a class, under the name by which the command line finds it."""
    cls = _generated(cls)
    for entry in entry_points().values():
        if entry.value == f"{cls.__module__}:{cls.__name__}":
            return Model(kebab(entry.name), cls)
        if cls.__module__ == f"{entry.module.rpartition('.')[0]}.bugs":
            return Model(f"{kebab(entry.name)}:{cls.__name__}", cls)
    file = getattr(inspect.getmodule(cls), "__file__", cls.__module__)
    return Model(f"{file}:{cls.__name__}", cls)


@restoring
def _bug(model: Model, entry: EntryPoint, name: str) -> Model:
    """The class of this name in `bugs.py` beside an installed model. Raises UsageError."""
    module = f"{entry.module.rpartition('.')[0]}.bugs"
    from importlib import import_module
    from importlib.util import find_spec

    with guarding([*module_files(module), *module_files(entry.module)]):
        classes = _protocols_in(import_module(module)) if find_spec(module) else []
    for cls in classes:
        if cls.__name__ == name:
            return Model(f"{model.name}:{name}", _checked(cls))
    names = [cls.__name__ for cls in classes]
    raise UsageError(
        f"{model.name} has no variant {name!r}{did_you_mean(name, names)}; it has"
        f" {', '.join(names) or 'none'}"
    )


def _from_file(path: Path, name: str) -> type[Protocol]:
    module = _module(path)
    found = _generated(getattr(module, name, None))
    if not (isinstance(found, type) and issubclass(found, Protocol) and found is not Protocol):
        classes = [c.__name__ for c in _protocols_in(module)]
        raise UsageError(
            f"{path} has no model {name!r}{did_you_mean(name, classes)}: a model is a subclass of"
            f" splitbrain.Protocol; the file has {', '.join(classes) or 'none'}"
        )
    return _checked(found)


def _checked(cls: type[Protocol]) -> type[Protocol]:
    """Raise ModelError unless the class is decorated, and its parameters are valid.

    `@attrs.define` is as good as `@attrs.frozen`: a class with a frozen base is frozen.
    """
    if cls in _sound:
        return cls
    check_class(cls)
    _sound.add(cls)
    return cls


def check_class(cls: type[Protocol], attempt: Attempt = STOP_AT_FIRST) -> None:
    """Raise ModelError for a mistake in the declarations of a model."""
    with attempt:
        _check_parameters(cls)
    try:
        handlers(cls, attempt)
    except ModelError as error:
        if has_location(str(error)):
            raise
        raise ModelError(f"{class_location(cls)}: {error}") from error
    check_signatures(cls, attempt)
    for base in cls.__mro__:
        if not is_engine(base.__module__) and base is not object:
            with attempt:
                _check_names(base)


def _check_parameters(cls: type[Protocol]) -> None:
    if "__attrs_attrs__" not in vars(cls) and subject_class(cls).needs_decorator:
        raise ModelError(
            f"{class_location(cls)}: {cls.__name__} is not decorated: write @attrs.frozen above"
            f" the class{', in place of @dataclass' if is_dataclass(cls) else ''}"
        )
    for name in ("properties", "environment"):
        if any(field.name == name for field in attrs.fields(cls)):
            raise ModelError(
                f"{class_location(cls)}: {cls.__name__}.{name} has an annotation, which makes it a"
                f" parameter: write {name} = ... without one"
            )
    for field in attrs.fields(cls):
        # A replay does not call `search_advice`; see `Subject.check_declarations`.
        if inspect.isfunction(vars(Protocol).get(field.name)) and field.name != "search_advice":
            raise ModelError(
                f"{class_location(cls)}: the parameter {cls.__name__}.{field.name} shadows a method of"
                " Protocol: rename it"
            )
        # An unhashable default is mutable.
        if getattr(type(field.default), "__hash__", None) is None:
            raise ModelError(
                f"{class_location(cls)}: the parameter {cls.__name__}.{field.name} has the mutable"
                f" default {field.default!r}: use a tuple or a frozenset"
            )


def _check_names(cls: type[Protocol]) -> None:
    """Raise ModelError for an unused member that looks like a misspelling, such as `enviroment`."""
    known = [name for name in vars(Protocol) if not name.startswith("_")]
    used = {handler.name for handler in handlers(cls)}
    if attrs.has(cls):
        used |= {field.name for field in attrs.fields(cls)}
    for name in vars(cls):
        if name in known or name in used or name.startswith("_"):
            continue
        alike = [each for each in known if each[0] == name[0] and abs(len(each) - len(name)) < 3]
        if not alike:
            continue
        # Most models have no such name.
        from difflib import get_close_matches

        from splitbrain.loading.source import names_used

        near = get_close_matches(name, alike, n=1, cutoff=0.75)
        if near and name not in names_used(cls):
            raise ModelError(
                f"{class_location(cls)}: unused attribute {cls.__name__}.{name}"
                f"{did_you_mean(name, near)}"
            )


def unchecked_models(source: Path | ModuleType) -> list[type[Protocol]]:
    """The models of a user's file or module, which may have mistakes."""
    return _protocols_in(_module(source) if isinstance(source, Path) else source)


def _protocols_in(module: ModuleType) -> list[type[Protocol]]:
    """The models that a module defines, without the classes that are only bases of others."""
    # isinstance reads `__class__`, which evaluates a lazy object such as Django's settings.
    classes = (c for c in vars(module).values() if issubclass(type(c), type))
    own = [c for c in classes if c.__module__ == module.__name__]
    bases = {base for c in own for base in c.__mro__[1:]}
    models = (_generated(c) for c in own if not (c in bases and _is_incomplete(c)))
    return [c for c in models if issubclass(c, Protocol)]


def _is_incomplete(cls: type) -> bool:
    """Whether a class lacks something that every model or adapter needs."""
    try:
        if issubclass(cls, Protocol):
            has_state = cls.initial is not Protocol.initial or cls.clusters is not Protocol.clusters
            return not (has_state and declared_handlers(cls))
        return hasattr(cls, "__incomplete__") and bool(cls.__incomplete__())
    except ModelError:
        # Loading the class reports the mistake.
        return False


def _generated(cls: Any) -> Any:
    """The model of an `Implementation` or `Subprocess` class; anything else as it is."""
    return cls.__protocol__() if isinstance(cls, type) and hasattr(cls, "__protocol__") else cls


#: The source and module of each user file, by path.
_modules: dict[Path, tuple[bytes, ModuleType]] = {}


@restoring
def _module(path: Path) -> ModuleType:
    """Load a user's file once, and make the modules beside it importable."""
    try:
        text = path.read_bytes()
    except OSError as error:
        raise UsageError(f"{path}: {error.strerror or error}") from error
    whole = path.resolve()
    known = _modules.get(whole)
    if known is not None and known[0] == text:
        return known[1]
    name = f"{USER_FILE_PREFIX}{path.stem}"
    # Files with the same name get separate modules. An edited file replaces its module.
    if any(m.__name__ == name for where, (_, m) in _modules.items() if where != whole):
        name += f"_{len(_modules)}"
    module = ModuleType(name)
    module.__file__ = str(path)
    # Without a loader, Python warns whenever a traceback passes through the module.
    module.__spec__ = ModuleSpec(name, SourceFileLoader(name, str(path)))
    sys.modules[name] = module
    install_finder()
    add_import_folder(0, str(whole.parent))
    try:
        with guarding([path]):
            exec(compile(text, str(path), "exec"), vars(module))
            resolve_lazy_imports([name])
    except ConnectionAtLoadError:
        raise
    except SyntaxError as error:
        # A binary file has no line number.
        where = f"{error.filename}:{error.lineno}" if error.lineno else f"{path}:1"
        raise ModelError(f"{where}: {error.msg}") from error
    except ModelError as error:
        # A signature error already has a location.
        placed = has_location(str(error))
        raise ModelError(str(error) if placed else f"{_place_in(path, error)}: {error}") from error
    except (Exception, SystemExit) as error:
        what = f"{type(error).__name__}: {error}{import_advice(error)}"
        raise ModelError(f"{_place_in(path, error)}: the file cannot be loaded: {what}") from error
    _modules[whole] = (text, module)
    return module


def _place_in(path: Path, error: BaseException) -> str:
    """File and line of the innermost frame in the file."""
    # Needed only after an error.
    from traceback import extract_tb

    lines = [f.lineno for f in extract_tb(error.__traceback__) if f.filename == str(path)]
    return f"{path}:{lines[-1]}" if lines else f"{path}:1"
