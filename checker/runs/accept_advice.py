"""Says how to accept the new findings of a hunt."""

import shlex
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report
from splitbrain.errors import UsageError
from splitbrain.search.api import ENDLESS
from splitbrain.spec.parameters import value_text
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.shorthands import name_of

_INTRODUCTION = "to accept the findings as known bugs"


def has_findings(report: Report) -> bool:
    """Whether there is anything to accept. An error in the adapter is not a finding."""
    return any(result.property.kind != "error" for result in report.decisive)


def advice_for_command(words: Sequence[str]) -> str:
    """words: the arguments of `splitbrain check`."""
    return f"{_INTRODUCTION}: {shlex.join(['splitbrain', 'check', *words, '--accept'])}"


def advice_for_call(
    plan: Plan,
    model: Protocol,
    folder: Path,
    world: Mapping[str, Any],
    properties: Sequence[str | Property],
    all_properties: bool,
) -> str:
    """The advice for these arguments of `splitbrain.check`.

    The command has only what the caller gave, because a hunt varies or raises the other values.
    """
    settings = _settings(plan, model)
    if settings is None:
        return f"{_INTRODUCTION}, move their files into {folder / 'accepted'}"
    request = plan.request
    limits = request.limits
    options = {
        "search": "hunt",
        "findings": folder.absolute(),
        "walks": None if limits.walks == ENDLESS else limits.walks,
        "seed": request.seed or None,
        "workers": request.workers,
        "depth": limits.depth,
        "time_limit": limits.seconds,
    }
    budgets = plan.environment.budget.plain()
    for name, value in world.items():
        options[name] = ",".join(value) if name == "cuts" else budgets.get(name, value)
    words = [plan.model.name, *settings]
    for name, value in options.items():
        if value is not None:
            words += [f"--{name.replace('_', '-')}", str(value)]
    for prop in properties:
        words += ["--property", name_of(prop)]
    if all_properties and not properties:
        words.append("--all-properties")
    return advice_for_command(words)


def _settings(plan: Plan, model: Any) -> list[str] | None:
    """The options that build the adapter's model again; None if no command can."""
    cls = type(model)
    module = sys.modules.get(cls.__module__)
    # A class in a function or a notebook has no name by which a command could load it.
    if not (hasattr(module, "__file__") and hasattr(module, cls.__name__)):
        return None
    values = {name: getattr(model, name) for name in model.given_parameters}
    texts = {name: value_text(value) for name, value in values.items()}
    try:
        parsed = plan.model.values(texts)
    except UsageError:
        return None
    if parsed != values:
        return None
    return [word for name, text in texts.items() for word in ("--set", f"{name}={text}")]
