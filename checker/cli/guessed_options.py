"""Recognises an unknown option that is a parameter of the model, or a value of another option."""

import shlex
import sys
from collections.abc import Sequence
from contextlib import redirect_stdout, suppress
from itertools import pairwise
from typing import get_args

import attrs
import click

from splitbrain.errors import SplitbrainError
from splitbrain.loading.registry import find
from splitbrain.semantics.environment import CUTS, Environment
from splitbrain.spec.knobs import Knob


def intended_option(ctx: click.Context, unknown: str, args: Sequence[str]) -> str:
    """Return what to write in place of the option `unknown`, such as `--search dfs`, or ""."""
    name = unknown.lstrip("-")
    options = {option.name: option for option in ctx.command.params}
    if "settings" in options and (knob := _parameter(ctx, name, args)):
        return f"--set {knob.name}={_value(knob, unknown, args)}"
    return " or ".join(
        f"{option.opts[0]} {name}" for option in options.values() if name in _choices(option)
    )


def _choices(option: click.Parameter) -> Sequence[str]:
    if isinstance(option.type, click.Choice):
        return option.type.choices
    if option.name == "cuts":
        return CUTS
    rule = attrs.fields_dict(Environment).get(option.name or "")
    return get_args(rule.type) if rule else ()


def _parameter(ctx: click.Context, name: str, args: Sequence[str]) -> Knob | None:
    lenient = click.Context(ctx.command, resilient_parsing=True, ignore_unknown_options=True)
    values, rest, _ = ctx.command.make_parser(lenient).parse_args(list(args))
    # If the unknown option comes first, the model is among the remaining words.
    for word in (str(values.get("model")), *rest):
        # A model file is executed only if it is certainly the model.
        if word in rest and ".py" in word:
            continue
        for spelling in (name, name.replace("-", "_")):
            with suppress(SplitbrainError), redirect_stdout(sys.stderr):
                return find(word if ".py" in word else word.partition("/")[0]).knob(spelling)
    return None


def _value(knob: Knob, unknown: str, args: Sequence[str]) -> str:
    """The value that follows the option, if the parameter can have it, or else a placeholder."""
    words = [part for arg in args for part in arg.split("=", 1)]
    value = dict(pairwise(words)).get(unknown, "-")
    if knob.choices() and value not in knob.choices():
        return "|".join(knob.choices())
    return "VALUE" if value.startswith("-") else shlex.quote(value)
