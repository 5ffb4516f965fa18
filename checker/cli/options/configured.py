"""Selects a single search with the settings of a cluster, as `--config` gives them."""

import os
import sys
from collections.abc import Callable, Mapping, Sequence
from contextlib import redirect_stdout
from functools import partial
from typing import Any

import click
from attrs import evolve

from splitbrain.checks.plan import Plan
from splitbrain.cli.options.selection import Selection, split_assignments
from splitbrain.cli.output import mask_errors
from splitbrain.configuration.secrets import Secrets
from splitbrain.failures.named import prepare_named
from splitbrain.failures.preparation import Check, Prepared
from splitbrain.failures.single_search import configuration_of, reason_for
from splitbrain.failures.sweeping import cases_of
from splitbrain.loading.expressions import check_node_names
from splitbrain.loading.registry import Model

Planner = Callable[[Model, Mapping[str, Any]], Plan]


def select_search(
    model: Model, config: Sequence[str], nodes: int | None, settings: Sequence[str], plan: Planner
) -> Selection:
    """Return one search over the real cluster, with a case for each of its tables."""
    prepared, secrets = prepare_files(model, config, nodes, settings)
    first, *others = (selection_of(check, plan) for check in prepared.checks)
    assert first.configuration is not None
    warnings = (*first.configuration.warnings, *map(str, prepared.warnings))
    open_values = first.cases[0].values
    cases = [
        evolve(case, values={**open_values, **case.values}) for o in others for case in o.cases
    ]
    configuration, origins = secrets.mask(
        (evolve(first.configuration, warnings=warnings), first.origins)
    )
    if invariants := first.plan.model.invariants:
        check_node_names(invariants, configuration.host_names(first.plan.system().ids))
    return Selection(
        first.plan,
        configuration,
        origins,
        (*first.cases, *cases),
        lambda finding: secrets.mask(first.reason(finding)),
        # The fix of a catalogue row is not verified for this cluster.
        controls=None,
    )


def prepare_files(
    model: Model, config: Sequence[str], nodes: int | None, settings: Sequence[str]
) -> tuple[Prepared, Secrets]:
    """Read the files of a cluster. From then on, stderr masks their secrets."""
    size = [("nodes", str(nodes))] if nodes else []
    secrets = Secrets(os.environ)
    mask_errors(secrets.redact)
    context = click.get_current_context(silent=True)
    options = context.params if context else {}
    seconds = options.get("seconds")
    out = options.get("out", ())
    outputs = [out] if isinstance(out, str) else out
    with redirect_stdout(sys.stderr):
        return prepare_named(
            model, config, [*size, *split_assignments(settings)], secrets, seconds, outputs
        ), secrets


def selection_of(check: Check, plan: Planner) -> Selection:
    """The search for one table of a cluster."""
    configuration = configuration_of(check)
    origins = {parameter: str(origin) for parameter, origin in configuration.origins.items()}
    for choice in configuration.open:
        origins[choice.knob] = f"one of {', '.join(choice.values.values())}: {choice.why}"
    parameters = {"nodes": 1, **configuration.knobs} if check.spec.single else configuration.knobs
    cases = cases_of(configuration, parameters, partial(plan, check.model))
    reason = partial(reason_for, check)
    return Selection(cases[0].plan, configuration, origins, cases, reason)
