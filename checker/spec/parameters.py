"""The parameters of a model, with their types and values."""

import inspect
import linecache
import re
from annotationlib import Format
from contextlib import suppress
from enum import Enum
from functools import cache, lru_cache
from types import MemberDescriptorType, NoneType, UnionType
from typing import (
    Annotated,
    Any,
    Literal,
    Union,
    get_args,
    get_origin,
    get_type_hints,
)

import attrs

from splitbrain.errors import ModelError, UsageError, did_you_mean
from splitbrain.spec.inspection.annotations import unaliased
from splitbrain.spec.inspection.locations import class_location
from splitbrain.spec.inspection.missing_imports import import_advice
from splitbrain.spec.protocol import BODY, BOUND, SETTING, AtLeast, Protocol


@attrs.frozen
class Parameter:
    """A field of a model."""

    name: str
    type: Any
    default: Any
    model: type[Protocol]
    #: Its full name in the real system, or "".
    setting: str
    #: Whether the model has its own validator, whose message then takes precedence.
    judged: bool = False
    #: The minimum from `AtLeast`, if any.
    least: int | None = None
    #: Whether it is declared with `bound`.
    bounds: bool = False

    @property
    def role(self) -> Literal["setting", "option", "bound"]:
        """The category: a setting of the real system, an option of the algorithm, or a bound."""
        return "setting" if self.setting else "bound" if self.bounds else "option"

    @property
    def doc(self) -> str:
        """The comment above it."""
        return _docs(self.model).get(self.name, "")

    def options(self) -> tuple[Any, ...]:
        """The types of a union, or the only one."""
        return get_args(self.type) if get_origin(self.type) in (Union, UnionType) else (self.type,)

    def choices(self) -> tuple[str, ...]:
        """The possible values in command-line syntax, or () if they cannot be listed."""
        found: list[str] = []
        for option in self.options():
            if option is NoneType:
                found.append("none")
            elif get_origin(option) is Literal:
                found += map(str, get_args(option))
            elif isinstance(option, type) and issubclass(option, Enum):
                found += (member.name.lower() for member in option)
            else:
                return ()
        return tuple(found)

    def type_name(self) -> str:
        """The type as help texts show it."""
        if choices := self.choices():
            return " | ".join(choices)
        kinds = " | ".join(
            "none" if o is NoneType else getattr(o, "__name__", str(o)) for o in self.options()
        )
        return kinds if self.least is None else f"{kinds} from {self.least}"


def parameters_of(protocol: type[Protocol]) -> tuple[Parameter, ...]:
    """The parameters of a model, in the order of definition."""
    key: type = protocol  # mypy does not accept a class with `__hash__` as hashable.
    return _parameters_of(key)


@lru_cache(maxsize=64)
def _parameters_of(protocol: type[Protocol]) -> tuple[Parameter, ...]:
    try:
        hints = get_type_hints(protocol, include_extras=True)
        hints = {name: unaliased(hint, Format.VALUE) for name, hint in hints.items()}
    except NameError as error:
        raise ModelError(
            f"{class_location(protocol)}: cannot resolve the type of a parameter: {error}"
            + import_advice(error)
        ) from error
    # A model that overrides `nodes` usually omits `AtLeast`.
    least = {"nodes": 1}
    for name, hint in hints.items():
        if get_origin(hint) is Annotated:
            hints[name] = hint.__origin__
            for bound in hint.__metadata__:
                if isinstance(bound, AtLeast):
                    least[name] = bound.value
    return tuple(
        Parameter(
            f.name,
            hints.get(f.name, Any),
            f.default,
            protocol,
            f.metadata.get(SETTING, ""),
            f.validator is not None,
            least.get(f.name),
            # A model that overrides `nodes` usually omits `bound`.
            f.metadata.get(BOUND, f.name == "nodes"),
        )
        for f in attrs.fields(protocol)
    )


def check_overrides(protocol: type[Protocol]) -> None:
    """Raise ModelError if a subclass or mixin assigns a parameter in a way that attrs ignores."""
    for field in attrs.fields(protocol):
        for cls in protocol.__mro__:
            own = vars(cls).get("__attrs_attrs__", ())
            if any(f.name == field.name and not f.inherited for f in own):
                break
            value = vars(cls).get(BODY, vars(cls)).get(field.name, field.default)
            if value != field.default and type(value) is not MemberDescriptorType:
                location = class_location(cls, field.name)
                kind = getattr(field.type, "__name__", "...").replace("Annotated", "int")
                raise ModelError(
                    f"{location}: {cls.__name__}.{field.name} does not override the parameter, so the"
                    f" check would use {field.default!r}: decorate {cls.__name__} with @frozen and"
                    f" annotate every parameter in it, as in `{field.name}: {kind} = ...`"
                )


def _docs(protocol: type) -> dict[str, str]:
    """The `#:` comments above the fields of a class and its bases."""
    found: dict[str, str] = {}
    for cls in reversed(protocol.__mro__):
        if "__attrs_attrs__" in vars(cls):
            found |= _own_docs(cls)
    return found


@cache
def _own_docs(cls: type) -> dict[str, str]:
    fields = re.findall(r"(?m)((?:^[ \t]*#:.*\n)+)[ \t]*(\w+) *:", _class_source(cls))
    return {
        name: " ".join(line.strip()[2:].strip() for line in comment.splitlines())
        for comment, name in reversed(fields)
    }


def _class_source(cls: type) -> str:
    try:
        # Every report needs this, and `getsource` of a class parses the whole module.
        linecache.checkcache(file := inspect.getfile(cls))
        module = "".join(linecache.getlines(file))
        pattern = rf"(?ms)^class {re.escape(cls.__qualname__)}\b.*?(?=^class |^def |\Z)"
        return found[0] if (found := re.search(pattern, module)) else inspect.getsource(cls)
    except OSError, TypeError:
        return ""


def value_text(value: Any) -> str:
    """A value as --set takes it."""
    if isinstance(value, Enum):
        return value.name.lower()
    if value is None or isinstance(value, bool):
        return str(value).lower()
    return str(value)


def parse_value(parameter: Parameter, text: str) -> Any:
    """Parse a command-line value."""
    if NoneType in parameter.options() and text.lower() in ("none", "null", ""):
        return None
    for option in parameter.options():
        if option is bool and text.lower() in ("true", "yes", "on", "false", "no", "off"):
            return text.lower() in ("true", "yes", "on")
        if option is int and re.fullmatch("[+-]?[0-9]+", text):
            return int(text)
        if option is str:
            return text
        if get_origin(option) is Literal and text in map(str, get_args(option)):
            return next(v for v in get_args(option) if str(v) == text)
        if isinstance(option, type) and issubclass(option, Enum):
            for member in option:
                if text.lower() in (member.name.lower(), str(member.value).lower()):
                    return member
    if parameter.judged:
        return text
    if float in parameter.options():
        with suppress(ValueError):
            return float(text)
    raise _not_a_value(parameter, text)


def check_value(parameter: Parameter, value: Any) -> None:
    """Raise UsageError for a value of the wrong type, unless the model has its own validator."""
    if parameter.judged:
        return
    if parameter.least is not None and type(value) is int and value < parameter.least:
        raise _not_a_value(parameter, value)
    for option in parameter.options():
        if get_origin(option) is Literal:
            if any(value == v and type(value) is type(v) for v in get_args(option)):
                return
        elif (
            option is Any
            or not isinstance(option, type)
            or (isinstance(value, option) and (option is bool or type(value) is not bool))
        ):
            return
    raise _not_a_value(parameter, value)


def _not_a_value(parameter: Parameter, value: Any) -> UsageError:
    if choices := parameter.choices():
        wanted = f"is not one of {', '.join(choices)}{did_you_mean(str(value), choices)}"
    else:
        number = (
            "an integer" if parameter.least is None else f"an integer of at least {parameter.least}"
        )
        names = {int: number, bool: "true or false", str: "a string", NoneType: "none"}
        kinds = (names.get(o) or getattr(o, "__name__", str(o)) for o in parameter.options())
        wanted = f"is not {' or '.join(kinds)}"
    return UsageError(f"{parameter.name}: {value!r} {wanted}")
