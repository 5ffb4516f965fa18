"""`option`: a parameter of an adapter whose value a hunt may choose."""

import sys
from typing import Any, NamedTuple

import attrs

from splitbrain.errors import ModelError

#: Metadata key of a parameter's `Option`.
OPTION = "splitbrain_option"
#: The same in the model that is generated from the adapter, where `OPTION` is refused.
MODEL_OPTION = "splitbrain_model_option"


class Option(NamedTuple):
    """The arguments of one call of `option`."""

    values: tuple[Any, ...]
    #: The file and line of the call.
    location: str


def option[T](*values: T) -> T:
    """Declare a parameter of an adapter that a hunt varies, as in
    `pre_vote: bool = option(False, True)`.

    A hunt does not vary a parameter that the user sets, or that a subclass overrides with a plain
    value.

    Args:
        *values: At least two values, of which each walk uses one. The first is the default, which
            every other search uses. A value that is listed twice is drawn twice as often.

    Returns:
        An attrs field.
    """
    caller = sys._getframe(1)
    location = f"{caller.f_code.co_filename}:{caller.f_lineno}"
    if len(values) < 2:
        raise ModelError(
            f"{location}: option() needs the default and at least one other value, as in"
            " option(False, True)"
        )
    return attrs.field(default=values[0], metadata={OPTION: Option(values, location)})


def option_of(member: Any) -> Option | None:
    """The option that an attribute in a class body declares, if any."""
    if isinstance(member, type(attrs.field())):
        declared: Option | None = member.metadata.get(OPTION)
        return declared
    return None


def options_of(model: Any) -> dict[str, Option]:
    """The options among the parameters of an adapter's model."""
    fields = attrs.fields(model)
    return {
        field.name: field.metadata[MODEL_OPTION]
        for field in fields
        if MODEL_OPTION in field.metadata
    }


def refuse_options(model: type) -> None:
    """Raise ModelError if the body of a model's class calls `option`."""
    for name, member in vars(model).items():
        if declared := option_of(member):
            raise ModelError(
                f"{declared.location}: {model.__name__}.{name} uses option(), but a hunt varies only"
                " the parameters of an Implementation or Subprocess: give it a plain default, and"
                " choose other values with --set"
            )
