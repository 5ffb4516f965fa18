"""Recognises an unknown option that is a parameter, a value of an option, or from another tool."""

import re
import shlex
import sys
from collections.abc import Sequence
from contextlib import redirect_stdout, suppress
from itertools import pairwise
from typing import get_args

import attrs
import click

from splitbrain.cli.foreign_options import EQUIVALENTS, Equivalent
from splitbrain.errors import SplitbrainError
from splitbrain.loading.registry import find
from splitbrain.semantics.environment import CUTS, Environment
from splitbrain.spec.parameters import Parameter


def typed_option(ctx: click.Context, reported: str, args: Sequence[str]) -> str:
    """Return the unknown option as typed. Of TLC's `-workers`, Click reports only `-w`."""
    if reported.startswith("--"):
        return reported
    known_letters = "".join(flag[1] for flag in _flags(ctx) if len(flag) == 2)
    for arg in args:
        if arg.startswith("-") and arg[1:].lstrip(known_letters).startswith(reported[1:]):
            return arg.partition("=")[0]
    return reported


def intended_option(ctx: click.Context, unknown: str, args: Sequence[str]) -> str:
    """Return what to write in place of the option `unknown`, such as `--search dfs`, or ""."""
    name = unknown.lstrip("-")
    options = {option.name: option for option in ctx.command.params}
    if "settings" in options and (parameter := _parameter(ctx, name, args)):
        return f"--set {parameter.name}={_value(parameter, unknown, args)}"
    flag = "--" + name.lower().replace("_", "-")
    if flag in _flags(ctx):
        return flag
    forms = [f"{option.opts[0]} {name}" for option in options.values() if name in _choices(option)]
    return " or ".join(forms or _equivalents(ctx, name))


def _flags(ctx: click.Context) -> set[str]:
    options = [p for p in ctx.command.get_params(ctx) if isinstance(p, click.Option)]
    return {flag for option in options for flag in (*option.opts, *option.secondary_opts)}


def _equivalents(ctx: click.Context, name: str) -> list[str]:
    # SPIN has compiler switches such as -DBITSTATE. A value may be attached, as in -m100 or -Xmx4g.
    bare_name = re.sub(r"^D(?=[A-Z])|\d+[a-zA-Z]?$", "", name)
    guess = bare_name.lower().replace("_", "-")
    matches = [each for each in EQUIVALENTS if guess in each.guesses.split()]
    return [each.form for each in matches if _applies(ctx, each)]


def _applies(ctx: click.Context, equivalent: Equivalent) -> bool:
    if equivalent.commands and ctx.command.name not in equivalent.commands:
        return False
    first_word = equivalent.form.split()[0]
    return not first_word.startswith("--") or first_word in _flags(ctx)


def _choices(option: click.Parameter) -> Sequence[str]:
    if isinstance(option.type, click.Choice):
        return option.type.choices
    if option.name == "cuts":
        return CUTS
    rule = attrs.fields_dict(Environment).get(option.name or "")
    return get_args(rule.type) if rule else ()


def _parameter(ctx: click.Context, name: str, args: Sequence[str]) -> Parameter | None:
    lenient = click.Context(ctx.command, resilient_parsing=True, ignore_unknown_options=True)
    values, rest, _ = ctx.command.make_parser(lenient).parse_args(list(args))
    # If the unknown option comes first, the model is among the remaining words.
    for word in (str(values.get("model")), *rest):
        # A model file is executed only if it is certainly the model.
        if word in rest and ".py" in word:
            continue
        for spelling in (name, name.replace("-", "_")):
            with suppress(SplitbrainError), redirect_stdout(sys.stderr):
                return find(word if ".py" in word else word.partition("/")[0]).parameter(spelling)
    return None


def _value(parameter: Parameter, unknown: str, args: Sequence[str]) -> str:
    """The value that follows the option, if the parameter can have it, or else a placeholder."""
    words = [part for arg in args for part in arg.split("=", 1)]
    value = dict(pairwise(words)).get(unknown, "-")
    if parameter.choices() and value not in parameter.choices():
        return "|".join(parameter.choices())
    return "VALUE" if value.startswith("-") else shlex.quote(value)
