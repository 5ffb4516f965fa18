"""`--compare`, and the control that a counterexample gets without it."""

import re
from collections.abc import Sequence
from typing import TYPE_CHECKING

import click

from splitbrain.checks.plan import Plan
from splitbrain.cli.options.selection import split_assignments
from splitbrain.errors import UsageError
from splitbrain.loading.registry import Model, find

if TYPE_CHECKING:
    from splitbrain.runs.comparisons.controls import Controls

compare_option = click.option(
    "--compare",
    multiple=True,
    metavar="FIX",
    help="Mark where a counterexample differs with this NAME=VALUE, class or model (repeatable).",
)


def named_control(plan: Plan, words: Sequence[str], usual: Controls | None) -> Controls:
    """The control that --compare names. Raises UsageError at once if it does not suit the plan.

    usual: the controls without the option, which may know the bug and this control.
    """
    # Most checks compare nothing.
    from splitbrain.runs.comparisons.controls import Control, changed_plan

    names = [word for word in words if "=" not in word]
    if len(names) > 1:
        raise UsageError(f"--compare names {' and '.join(names)}: name only one class or model")
    model = _model(plan.model, names[0]) if names else plan.model
    changes = {}
    for name, value in split_assignments([word for word in words if "=" in word], "--compare"):
        parameter = model.parameter(name).name
        if parameter in changes:
            raise UsageError(f"--compare gives {parameter} twice: give it once")
        changes[parameter] = value
    changed_plan(plan, model, changes)

    def controls(shown: Plan, violated: str) -> list[Control]:
        named = changed_plan(shown, model, changes)
        known = [*usual(shown, violated)] if usual else []
        removes_fault = any(c.removes_fault and c.plan.protocol == named.protocol for c in known)
        return [Control(named, removes_fault, known[0].bug if known else None)]

    return controls


def _model(checked: Model, name: str) -> Model:
    """The names of installed models are in lower case, so a capital marks a neighbouring class."""
    return checked.variant(name) if re.fullmatch(r"[A-Z]\w*", name) else find(name)
