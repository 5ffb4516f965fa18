"""The command to try after a search that ended without a verdict. It is offered, and never run."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import redirect_stderr, redirect_stdout
from io import StringIO
from math import ceil
from typing import Any, NamedTuple

import click

from splitbrain.checks.plan import Plan, change_environment
from splitbrain.checks.report import Report
from splitbrain.checks.scope_trials import rank_scopes
from splitbrain.checks.wording.scope_words import bounding_parameters
from splitbrain.cli.click_extensions import WORDS
from splitbrain.cli.options.checkpoint import LIMIT_OPTIONS, without_options
from splitbrain.cli.options.model_options import choose
from splitbrain.cli.reports.next_step import (
    FURTHER,
    STORAGE_OPTIONS,
    Changes,
    NextStep,
    changed_command,
)
from splitbrain.loading.scope import has_fixed_processes, without_effect
from splitbrain.semantics.shares import is_unlimited
from splitbrain.spec.protocol import handlers
from splitbrain.traces.wording.scope import amount, beyond_budget

#: A majority of fewer nodes survives no fault, so such a cluster hides more bugs than any other step.
_FEW_NODES = 3


class _SmallerScope(NamedTuple):
    #: The parameter or budget that is lower.
    name: str
    changes: Changes
    #: What its runs lack, in words that follow "one that needs".
    missed: str


def next_command(report: Report, options: Mapping[str, Any]) -> NextStep | None:
    """The command with a smaller scope, or else with a higher limit.

    Args:
        options: Those of `choose`.
    """
    words = without_options(click.get_current_context().meta[WORDS], STORAGE_OPTIONS)
    # The model's output and the warnings would belong to scopes that the user has not chosen.
    with redirect_stdout(StringIO()), redirect_stderr(StringIO()):
        for scopes in _smaller_scopes(report.plan, options):
            if step := _to_smallest(scopes, report, options, words):
                return step
    return _further_search(report, words)


def longer_hunt(report: Report) -> NextStep | None:
    """A command with a higher limit, if a limit has ended the walks."""
    stopped = report.exploration.stopped
    if not (stopped and stopped.amount and stopped.kind in ("time", "walks")):
        return None
    option = "time_limit" if stopped.kind == "time" else "walks"
    words = click.get_current_context().meta[WORDS]
    command = changed_command(words, {option: ceil(FURTHER * stopped.amount)})
    return NextStep(command, "to sample more runs")


def _to_smallest(
    scopes: Sequence[_SmallerScope], report: Report, options: Mapping[str, Any], words: list[str]
) -> NextStep | None:
    valid = [
        (scope, plan)
        for scope in scopes
        if (plan := _plan_of({**options, **scope.changes}, report.plan))
    ]
    ranking = rank_scopes([plan for _, plan in valid], report)
    if not ranking.indices:
        return None
    best, _ = valid[ranking.indices[0]]
    purpose = f"to lower {best.name}"
    if ranking.is_by_size and len(ranking.indices) > 1:
        purpose += ", which shrank the search most in short trials"
    purpose += f". A smaller scope can lose a bug, such as one that needs {best.missed}"
    return NextStep(changed_command(words, best.changes), purpose)


def _further_search(report: Report, words: list[str]) -> NextStep | None:
    stopped = report.exploration.stopped
    if not (stopped and stopped.amount and stopped.kind in ("time", "states", "depth")):
        return None
    # The limit stays, because the walks can miss that a model is unbounded.
    option = LIMIT_OPTIONS[stopped.kind].removeprefix("--")
    further: Changes = {option: ceil(FURTHER * stopped.amount)}
    properties = report.plan.properties
    if stopped.kind == "depth" and any(prop.kind == "recoverable" for prop in properties):
        # No search with a limit on depth decides it.
        further = {"depth": None, "max_states": FURTHER * report.exploration.counts.distinct}
    return NextStep(changed_command(words, further), "to search further")


def _smaller_scopes(plan: Plan, options: Mapping[str, Any]) -> Iterator[list[_SmallerScope]]:
    """Yield groups of scopes that are one step smaller. A later group is more likely to lose a bug."""
    nodes = plan.protocol.nodes
    names = [name for name, times in plan.environment.budget.plain().items() if times]
    budgets = [_with_smaller_budget(plan, name) for name in names]
    yield [
        *(scope for scope in budgets if scope.changes[scope.name]),
        *_with_smaller_bounds(plan, options),
        *_with_fewer_nodes(plan, options, range(nodes - 1, _FEW_NODES - 1, -1)),
    ]
    yield [scope for scope in budgets if not scope.changes[scope.name]]
    if nodes >= _FEW_NODES:
        yield [*_with_fewer_nodes(plan, options, [_FEW_NODES - 1])]


def _with_smaller_bounds(plan: Plan, options: Mapping[str, Any]) -> Iterator[_SmallerScope]:
    for parameter in bounding_parameters(plan):
        value = getattr(plan.protocol, parameter.name)
        # Zero often means "no bound".
        if type(value) is int and value > 1:
            settings = (
                *_settings_without(options, parameter.name),
                f"{parameter.name}={value - 1}",
            )
            missed = f"{parameter.name} above {value - 1}"
            yield _SmallerScope(parameter.name, {"settings": settings}, missed)


def _with_fewer_nodes(
    plan: Plan, options: Mapping[str, Any], sizes: Sequence[int]
) -> Iterator[_SmallerScope]:
    """Yield the first of these sizes that the model accepts. It may need an odd number, for example."""
    if has_fixed_processes(plan.protocol):
        return
    for nodes in sizes:
        changes = {"nodes": nodes, "settings": _settings_without(options, "nodes")}
        if _plan_of({**options, **changes}, plan):
            yield _SmallerScope("nodes", changes, f"more than {amount(nodes, 'nodes')}")
            return


def _with_smaller_budget(plan: Plan, name: str) -> _SmallerScope:
    present = getattr(plan.environment.budget, name)
    # A budget that is shared among roles or links becomes 0.
    times = 0
    if isinstance(present, int):
        times = 1 if is_unlimited(present) else present - 1
    changes: Changes = {name: times}
    table = handlers(type(plan.protocol))
    environment = change_environment(plan.environment, changes)
    # Without a crash, for example, a restart is refused.
    for idle in without_effect(environment, table).keys() - without_effect(plan.environment, table):
        changes[idle] = 0 if hasattr(environment.budget, idle) else None
    return _SmallerScope(name, dict(sorted(changes.items())), beyond_budget(name, times))


def _settings_without(options: Mapping[str, Any], name: str) -> tuple[str, ...]:
    settings = options["settings"]
    return tuple(text for text in settings if text.partition("=")[0].replace("-", "_") != name)


def _plan_of(options: Mapping[str, Any], original: Plan) -> Plan | None:
    """None if the options are refused, or leave nothing to check."""
    try:
        plan = choose(**options, request=original.request).plan
    except Exception:
        # The model's own validators may raise anything.
        return None
    return plan if plan.properties else None
