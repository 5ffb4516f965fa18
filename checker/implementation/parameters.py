"""Reads the parameters of an adapter, which are its annotated class attributes with a default."""

import os
from collections.abc import Collection, Mapping
from typing import Any, ClassVar, get_origin, get_type_hints

import attrs

from splitbrain.errors import ModelError, UsageError
from splitbrain.spec.inspection.missing_imports import import_advice
from splitbrain.spec.options import MODEL_OPTION, Option, option_of
from splitbrain.spec.parameters import check_value, parameters_of
from splitbrain.spec.protocol import BOUND, Protocol

#: The class of the results of `bound(...)`, `setting(...)` and `option(...)`.
_Field = type(attrs.field())


def is_command(command: Any) -> bool:
    """Whether this is a program with its arguments."""
    if not command or not isinstance(command, list | tuple):
        return False
    return all(isinstance(word, str | os.PathLike) for word in command)


def misused_members(adapter: Any) -> dict[str, str]:
    """The problem with each option of `Subprocess` whose value has another type.

    A new check refuses these. A replay needs neither option, and takes them for the adapter's own.
    """
    if not any("build_command" in vars(cls) for cls in _our_bases(adapter)):
        return {}
    problems = {}
    if adapter.build_command not in (None, (), []) and not is_command(adapter.build_command):
        problems["build_command"] = (
            'build_command is not a list of words: write build_command = ["cargo", "build"], or'
            " rename it"
        )
    if not isinstance(adapter.process_per_node, int):
        problems["process_per_node"] = "process_per_node is not True or False: rename it"
    return problems


def _our_bases(adapter: type) -> list[type]:
    return [cls for cls in adapter.__mro__ if cls.__module__.startswith(__package__)]


def parameter_types(adapter: type, error_prefix: str) -> dict[str, Any]:
    """The type of each parameter, in the order of definition. Raises ModelError."""
    try:
        hints = get_type_hints(adapter, include_extras=True)
    except (NameError, AttributeError, SyntaxError, TypeError) as error:
        raise ModelError(
            f"{error_prefix}: cannot resolve an annotation: {error}{import_advice(error)}"
        ) from error
    # An adapter may annotate a member of our base classes, such as `reply_timeout`.
    base_members = {name for cls in _our_bases(adapter) for name in vars(cls)}
    base_members.difference_update(misused_members(adapter))
    types = {}
    for name, hint in hints.items():
        is_class_variable = ClassVar in (hint, get_origin(hint))
        if hasattr(adapter, name) and name not in base_members and not is_class_variable:
            types[name] = hint
    return types


def model_field(adapter: type, name: str) -> Any:
    """The declaration of a parameter in the generated model."""
    value = getattr(adapter, name)
    metadata = {}
    if option := option_of(value):
        value = option.values[0]
        metadata[MODEL_OPTION] = option
    if isinstance(value, _Field):
        return value
    # A value that overrides `bound(...)` or `setting(...)` keeps that role.
    for cls in adapter.__mro__:
        inherited = vars(cls).get(name)
        if isinstance(inherited, _Field) and not option_of(inherited):
            metadata.update(inherited.metadata)
            break
    return attrs.field(default=value, metadata=metadata)


def read_options(adapter: type, parameters: Collection[str]) -> dict[str, Option]:
    """The parameters that are declared with `option`, in the order of definition."""
    options = {}
    for name in (*parameters, *dir(adapter)):
        option = option_of(getattr(adapter, name, None))
        if option is None:
            continue
        if name not in parameters:
            raise ModelError(
                f"{option.location}: {adapter.__name__}.{name} is not a parameter: annotate it, as"
                f" in {name}: {type(option.values[0]).__name__} = option(...)"
            )
        options[name] = option
    return options


def check_option_values(model: type[Protocol], options: Mapping[str, Option]) -> None:
    """Raise ModelError if an option lists a value that its type does not allow."""
    parameters = {parameter.name: parameter for parameter in parameters_of(model)}
    for name, option in options.items():
        for value in option.values:
            try:
                check_value(parameters[name], value)
            except UsageError as error:
                raise ModelError(f"{option.location}: the option {error}") from error


def default_bounds(model: type[Protocol], options: Collection[str]) -> dict[str, int]:
    """The defaults of the `bound` parameters that a hunt raises."""
    bounds = {}
    for field in attrs.fields(model):
        if field.name == "nodes" or field.name in options:
            continue
        if field.metadata.get(BOUND) and type(field.default) is int:
            bounds[field.name] = field.default
    return bounds
