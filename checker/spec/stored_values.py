"""The form in which a trace stores the value of a parameter, and how the value is recognised again."""

from collections.abc import Mapping
from itertools import combinations
from typing import Any

import attrs

from splitbrain.errors import ModelError
from splitbrain.spec.options import Option, options_of
from splitbrain.spec.values import is_dataclass, value_type
from splitbrain.traces.plain import NOTHING, plain, without_names


def stored_value(value: Any) -> Any:
    """Plain data. A value that no state can contain, such as a float, is stored as its `repr`."""
    # `plain` knows a dataclass only once a state has contained it, and a replay comes before that.
    if _has_dataclass(value):
        return repr(value)
    try:
        return without_names(plain(value))
    except TypeError:
        return repr(value)


def _has_dataclass(value: Any) -> bool:
    parts = value_type(value.__class__).parts
    if parts is None:
        return False
    return is_dataclass(type(value)) or any(map(_has_dataclass, parts(value)))


def is_stored_as(value: Any, stored: Any) -> bool:
    """Whether this is the stored form of a value."""
    if value is None:
        return stored in ("none", NOTHING)
    own = stored_value(value)
    return type(own) is type(stored) and own == stored


def restored(model: Any, parameters: Mapping[str, Any]) -> dict[str, Any]:
    """Stored parameters, with the declared value in place of each stored form of one."""
    options = options_of(model)
    values = dict(parameters)
    for field in attrs.fields(model):
        declared = options[field.name].values if field.name in options else (field.default,)
        for value in declared:
            if is_stored_as(value, parameters.get(field.name)):
                values[field.name] = value
    return values


def check_storable(name: str, option: Option) -> None:
    """Raise ModelError unless a trace can say which value of an option its run has."""
    prefix = f"{option.location}: a saved run could not restore the option {name}"
    advice = "use booleans, numbers, strings or an enum"
    for value in option.values:
        if type(value).__hash__ is None or " at 0x" in str(stored_value(value)):
            raise ModelError(f"{prefix}, which has a {type(value).__name__}: {advice}")
    for first, second in combinations(option.values, 2):
        if type(first) is type(second) and first == second:
            continue
        look_alike = is_stored_as(first, stored_value(second))
        if first == second or look_alike or is_stored_as(second, stored_value(first)):
            raise ModelError(f"{prefix}, in which {first!r} resembles {second!r}: {advice}")
