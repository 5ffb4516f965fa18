"""Draws the values that one walk gives to the parameters which an adapter declares with `option`."""

from collections.abc import Mapping
from random import Random
from typing import Any

#: The values that a hunt may choose for each parameter, with the default first.
Options = Mapping[str, tuple[Any, ...]]
#: The parameters that differ from their defaults in a walk, with their values.
Settings = Mapping[str, Any]

#: A walk draws one of these as the probability with which each parameter is drawn. Most bugs need at
#: most one unusual value, and every further one can hide them.
VARIATION_PROBABILITIES = (0, 0.5, 1, 1, 1)


def draw_settings(random: Random, options: Options) -> Settings:
    """The settings of one walk."""
    if not options:
        return {}
    probability = random.choice(VARIATION_PROBABILITIES)
    settings = {}
    for name, values in options.items():
        if random.random() < probability:
            value = random.choice(values)
            if value != values[0]:
                settings[name] = value
    return settings
