"""The scopes and the effort that the options of `check` allow a deep check."""

from time import monotonic

import attrs
import click

from splitbrain.cli.options.check_arguments import CheckArguments
from splitbrain.cli.options.search_options import is_given
from splitbrain.cli.options.selection import Selection
from splitbrain.deep.coordinator import Effort
from splitbrain.deep.schedule import (
    MAX_MEMORY_BYTES,
    effort_of,
)
from splitbrain.deep.space import Space
from splitbrain.search.request import REDUCTIONS, SYMMETRY


def space_of(arguments: CheckArguments, selected: Selection) -> Space:
    """The scopes that keep the options of the command."""
    all_properties = arguments.model_options["all_properties"]
    return Space.around(
        selected.plan,
        selected.origins,
        selected.rules,
        selected.names,
        all_properties=all_properties,
    )


def effort_for(arguments: CheckArguments) -> Effort:
    """The effort that the options of the command allow."""
    request = arguments.request
    given = click.get_current_context().params
    reductions = frozenset(() if given["reduce"] is False else REDUCTIONS)
    if given["symmetry"] is False:
        reductions -= {SYMMETRY}
    if not is_given("memory"):
        memory = min(request.limits.memory or MAX_MEMORY_BYTES, MAX_MEMORY_BYTES)
        request = attrs.evolve(request, limits=attrs.evolve(request.limits, memory=memory))
    return effort_of(request, arguments.begun or monotonic(), reductions)
