"""The command to try after a search that ended without a verdict. It is offered, and never run."""

from collections.abc import Generator, Iterable, Iterator, Mapping, Sequence
from contextlib import redirect_stderr, redirect_stdout
from io import StringIO
from math import ceil
from typing import Any, NamedTuple

import click

from splitbrain.checks.cheap_walks import STYLE_COUNT, finish, monitored_walks
from splitbrain.checks.diagnosis.growth import Growth
from splitbrain.checks.diagnosis.variety import smaller_budget
from splitbrain.checks.plan import Plan, change_environment
from splitbrain.checks.report import Report
from splitbrain.checks.scope_words import bounding_knobs, is_maximum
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
from splitbrain.errors import ModelError
from splitbrain.loading.scope import has_fixed_processes, without_effect
from splitbrain.search.monitor import Monitor
from splitbrain.search.sources import is_shipped
from splitbrain.spec.protocol import handlers
from splitbrain.traces.scope import beyond_budget

_REDUCING_FLAGS = ("--reduce", "--no-reduce", "--auto-reduce")


class _SmallerScope(NamedTuple):
    changes: Changes
    #: What its runs lack, in words that follow "any bug that needs".
    missed: str


def next_commands(
    report: Report, options: Mapping[str, Any], growth: Sequence[Growth], budgets: Sequence[str]
) -> Iterator[NextStep]:
    """At most one command. budgets: those that a sample has shown to be costly."""
    plan = report.plan
    words = without_options(click.get_current_context().meta[WORDS], STORAGE_OPTIONS)
    resends = any(each.needs_set_network for each in growth)
    if resends and _is_valid(plan, options, {"network": "set"}):
        yield NextStep(
            changed_command(words, {"network": "set"}), "to keep one copy of each message"
        )
        return
    for changes, missed in _smaller_scopes(plan, options, budgets):
        if _is_valid(plan, options, changes):
            when = " once the model is bounded" if growth else ""
            purpose = f"to check a smaller scope{when}, which misses any bug that needs {missed}"
            yield NextStep(changed_command(words, changes), purpose)
            return
    stopped = report.exploration.stopped
    if not growth and stopped and stopped.amount and stopped.kind in ("time", "states", "depth"):
        # The limit stays, because the walks can miss that a model is unbounded.
        option = LIMIT_OPTIONS[stopped.kind].removeprefix("--")
        further: Changes = {option: ceil(FURTHER * stopped.amount)}
        if stopped.kind == "depth" and any(prop.kind == "recoverable" for prop in plan.properties):
            # No search with a limit on depth decides it.
            further = {"depth": None, "max_states": FURTHER * report.exploration.counts.distinct}
        yield NextStep(changed_command(words, further), "to search further")


def deferring_step() -> NextStep:
    """The command that searches the same scope on a set network, with deferred replies."""
    given = click.get_current_context().meta[WORDS]
    words = [word for word in given if word not in _REDUCING_FLAGS]
    command = changed_command(words, {"network": "set"})
    purpose = "to defer replies on a set network, which can save most states but adds duplicates"
    return NextStep(f"{command} --reduce", purpose)


def longer_hunt(report: Report) -> Iterator[NextStep]:
    """A command with a higher limit, if a limit has ended the walks."""
    stopped = report.exploration.stopped
    if stopped and stopped.amount and stopped.kind in ("time", "walks"):
        option = "time_limit" if stopped.kind == "time" else "walks"
        words = click.get_current_context().meta[WORDS]
        command = changed_command(words, {option: ceil(FURTHER * stopped.amount)})
        yield NextStep(command, "to sample more runs")


def _smaller_scopes(
    plan: Plan, options: Mapping[str, Any], costly: Sequence[str]
) -> Iterator[_SmallerScope]:
    """Scopes that are one step smaller. Those that keep every kind of fault come first.

    Without its partition, for example, a cluster holds with any quorum.
    """
    budgets = [name for name, times in plan.environment.budget.plain().items() if times]
    # A partition has the most alternatives.
    budgets.sort(key=lambda name: name != "partitions")
    lowered = {name: _with_smaller_budget(plan, name) for name in (*costly, *budgets)}
    yield from (scope for name, scope in lowered.items() if scope.changes[name])
    if plan.environment.budget.partitions and plan.environment.heal == "any":
        yield _SmallerScope({"heal": "at-rest"}, "a partition to heal before the cluster settles")
    yield from _with_smaller_bounds(plan, options)
    yield from _with_fewer_nodes(plan, options, range(plan.protocol.nodes - 1, 2, -1))
    yield from (scope for name, scope in lowered.items() if not scope.changes[name])
    # A majority of two nodes survives no fault, so this size hides more than any of the above.
    if plan.protocol.nodes > 2:
        yield from _with_fewer_nodes(plan, options, [2])


def _with_smaller_bounds(plan: Plan, options: Mapping[str, Any]) -> Iterator[_SmallerScope]:
    for knob in sorted(bounding_knobs(plan), key=is_maximum, reverse=True):
        value = getattr(plan.protocol, knob.name)
        # Zero often means "no bound".
        if type(value) is int and value > 1:
            half = (value + 1) // 2
            settings = (*_settings_without(options, knob.name), f"{knob.name}={half}")
            yield _SmallerScope({"settings": settings}, f"{knob.name} above {half}")


def _with_fewer_nodes(
    plan: Plan, options: Mapping[str, Any], sizes: Iterable[int]
) -> Iterator[_SmallerScope]:
    if has_fixed_processes(plan.protocol):
        return
    for nodes in sizes:
        changes = {"nodes": nodes, "settings": _settings_without(options, "nodes")}
        missed = f"more than {nodes} nodes, such as a quorum that is too small for"
        yield _SmallerScope(changes, f"{missed} {plan.protocol.nodes}")


def _with_smaller_budget(plan: Plan, name: str) -> _SmallerScope:
    times = smaller_budget(plan.environment.budget, name)
    changes: Changes = {name: times}
    table = handlers(type(plan.protocol))
    environment = change_environment(plan.environment, changes)
    # Without a crash, for example, a restart is refused.
    for idle in without_effect(environment, table).keys() - without_effect(plan.environment, table):
        changes[idle] = 0 if hasattr(environment.budget, idle) else None
    return _SmallerScope(dict(sorted(changes.items())), beyond_budget(name, times))


def _settings_without(options: Mapping[str, Any], name: str) -> tuple[str, ...]:
    settings = options["settings"]
    return tuple(text for text in settings if text.partition("=")[0].replace("-", "_") != name)


def _is_valid(plan: Plan, options: Mapping[str, Any], changes: Changes) -> bool:
    try:
        with redirect_stdout(StringIO()), redirect_stderr(StringIO()):
            changed = choose(**{**options, **changes}, request=plan.request).plan
    except Exception:
        # The model's own validators may raise anything.
        return False
    if not changed.properties:
        return False
    if is_shipped(type(changed.protocol)) or not changed.subject.is_pure:
        return True
    return not finish(_fails(changed))


def _fails(plan: Plan) -> Generator[None, None, bool]:
    """Return whether the model raises in short walks, as one for three nodes may do with two."""
    try:
        system = plan.system()
        monitor = Monitor(system, plan.properties, system.folds)
        yield from monitored_walks(system, monitor, STYLE_COUNT)
    except ModelError:
        return True
    return False
