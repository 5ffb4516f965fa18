"""Repeats a reduced search until a pass confirms its assumptions, or real runs settle the check."""

from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from copy import deepcopy
from functools import partial
from typing import Any, NamedTuple

import attrs

from splitbrain.checks.execution.engines import SearchResult, search
from splitbrain.checks.execution.pass_schedule import PassSchedule
from splitbrain.checks.execution.task import Task
from splitbrain.errors import ModelError, NotApplicableError, SplitbrainError
from splitbrain.search import thresholds
from splitbrain.search.api import Enough, Exploration
from splitbrain.search.checkpoints.stage import Stage
from splitbrain.search.deferred.explorer import DeferringExplorer
from splitbrain.search.failure import NO_FAILURE, Failure, find_failure
from splitbrain.search.livelock import Livelock
from splitbrain.search.monitor import Monitor
from splitbrain.search.progress.fair_lassos import lasso_objection
from splitbrain.search.reductions.lifting import lift, lift_lasso
from splitbrain.search.request import DEAD_MESSAGES, DEFERRED_REPLIES, ECHOES
from splitbrain.search.runs import Run
from splitbrain.search.shortening import Shortener, Symptom
from splitbrain.semantics.reductions.dead_epochs import DeadEpochs
from splitbrain.semantics.reductions.dead_messages import DeadMessages
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.watchdog import Stopped
from splitbrain.spec.properties import Property

#: The name of a pass's description in a `Stage`.
_PASS = "pass"
#: By property, a function that builds its run once the system is unreduced.
Routes = dict[str, Callable[[], Run]]


class _Decision(NamedTuple):
    """A run of the unreduced model that decides a property, whatever the assumptions of its pass."""

    run: Run
    #: As in `Monitor.decided`.
    reason: str


def search_in_passes(task: Task) -> SearchResult:
    """Search. The runs of the result are those of the unreduced model, and so is the system afterwards.

    Raises NotApplicableError if the search must be repeated without one of the reductions.
    """
    return _next_result(task, _results(task))


def _next_result(task: Task, results: Iterator[SearchResult]) -> SearchResult:
    found = next(results)
    if task.continuation and found.go_on and found.exploration.stopped == StopReason("large"):
        task.continuation.go_on = partial(_next_result, task, results)
    return found._replace(go_on=None)


def _results(task: Task) -> Iterator[SearchResult]:
    """The result of the search. If that has `go_on`, the next result is that of its next turn."""
    reduce = task.reductions
    spread = task.system.spread
    stage = task.request.stage or Stage()
    stored = stage.stored.get(_PASS, {})
    schedule = PassSchedule(**stored.get("schedule", {}))
    dead = _begin_removal(task, stored.get("look_ahead", {})) if DEAD_MESSAGES in reduce else None
    explorer = go_on = None
    kept: dict[str, _Decision] = {}
    seconds = compiling = 0.0
    while schedule.number <= thresholds.MAX_PASSES:
        if dead and _tests_each_level(task):
            task = task._replace(schedule=schedule)
        with stage.describing(_PASS, partial(_describe, schedule, dead)):
            found, explorer = (go_on(), explorer) if go_on else _one_pass(task, explorer)
        go_on = found.go_on
        decided = found.monitor.decided.items()
        own_decisions = {name: why for name, why in decided if name not in found.exploration.walked}
        # A state that takes its echoes takes no other step, so a run may need more levels than steps.
        if ECHOES not in reduce and task.request.has_levels:
            task.cover(_is_about_runs, found.monitor, schedule.sound_levels)
        seconds += found.exploration.seconds
        compiling += found.compiling
        exploration = attrs.evolve(found.exploration, seconds=seconds)
        task = task._replace(earlier_tables=found.tables)
        found = found._replace(
            exploration=exploration, compiling=compiling, passes=schedule.number, tables=None
        )
        try:
            result = _concluded(task, found, explorer, kept)
        except Stopped as stopped:
            result = _undecided(task, found, stopped.reason)
        except MemoryError:
            result = _undecided(task, found, StopReason("memory"))
        if result:
            yield _with_decisions(result, kept)
            # The pass goes on as it was before its runs were lifted.
            found.monitor.decided = own_decisions
            _reduce_again(task, dead, spread)
            seconds = compiling = 0.0
            continue
        schedule = PassSchedule(schedule.number + 1, exploration.counts.distinct)
        stage.move_on()
        task.meter.begin_pass("the last pass left out a message that matters")
    name = DEAD_MESSAGES if DEAD_MESSAGES in reduce else DEFERRED_REPLIES
    raise NotApplicableError(name, f"{thresholds.MAX_PASSES} passes did not confirm it")


def _begin_removal(task: Task, look_ahead: Mapping[str, Any]) -> DeadMessages:
    """look_ahead: what the passes before a checkpoint have learnt about early messages."""
    system = task.system
    renamings = task.symmetry.renamings if task.symmetry else ()
    removal = DeadMessages if system.spread is None else DeadEpochs
    dead = removal(system.model_cache, system.environment, system.observed, renamings)
    dead.early.steps |= deepcopy(look_ahead)
    if task.request.is_stored:
        # A checkpoint refers to an initial state by its index, so all passes need the same ones.
        for state in system.initial_states():
            dead.keep_always(state.locals, state.flight)
    system.remove(dead, takes_echoes=ECHOES in task.reductions)
    return dead


def _tests_each_level(task: Task) -> bool:
    """The look ahead knows no shifts of epochs, and a pass with deferred replies has its own test."""
    may_look_ahead = task.system.spread is None and not task.request.has_stored_counts
    return may_look_ahead and DEFERRED_REPLIES not in task.reductions


def _describe(schedule: PassSchedule, dead: DeadMessages | None) -> dict[str, Any]:
    look_ahead = deepcopy(dead.early.steps) if dead else {}
    return {"schedule": attrs.asdict(schedule), "look_ahead": look_ahead}


def _is_about_runs(prop: Property) -> bool:
    """Without a message that is only later known to matter, a state may seem quiescent."""
    return prop.kind in ("invariant", "step")


def _one_pass(
    task: Task, explorer: DeferringExplorer | None
) -> tuple[SearchResult, DeferringExplorer | None]:
    if DEFERRED_REPLIES not in task.reductions:
        return search(task), None
    if explorer:
        explorer.begin_next_pass()
    else:
        explorer = _deferring_explorer(task)
    enough = task.pace.begin(task, explorer.monitor, thresholds.DEFERRED_STATE_COST)
    return _deferred(task, explorer, enough), explorer


def _deferred(task: Task, explorer: DeferringExplorer, enough: Enough | None) -> SearchResult:
    monitor = explorer.monitor
    explorer.counts.coverage.update(dict.fromkeys(task.coverage, 0))
    task.meter.counts = explorer.counts
    exploration = explorer.explore(task.watchdog, task.progress_of(monitor), enough)
    has_given_way = exploration.stopped == StopReason("large")
    go_on = partial(_deferred, task, explorer, enough) if has_given_way else None
    return SearchResult(task.pace.complete(exploration), monitor, "reference", go_on=go_on)


def _deferring_explorer(task: Task) -> DeferringExplorer:
    explorer = DeferringExplorer(
        task.system,
        task.monitor(),
        task.request,
        task.symmetry,
        may_drop_symmetry=task.may_drop_symmetry,
    )
    if dead := task.system.dead_messages:
        dead.after_renaming = explorer.require_cheap_renamings
    return explorer


def _concluded(
    task: Task, found: SearchResult, explorer: DeferringExplorer | None, kept: dict[str, _Decision]
) -> SearchResult | None:
    """The result of a pass with its real runs; None if there must be another pass.

    Args:
        kept: Gains the real runs of a refuted pass, because a limit may end the next one sooner.
    """
    exploration = found.exploration
    dead = task.system.dead_messages
    task.meter.show(attrs.evolve(exploration.counts, phase="confirming the reductions"))
    routes = _routes(task, found, explorer)
    # After a limit, another pass would get no further.
    is_limited = exploration.stopped and exploration.stopped.kind in ("states", "large", "paused")
    last = exploration.halted or is_limited or exploration.walked or exploration.failure
    is_unconfirmed = exploration.halted or exploration.stopped == StopReason("large")
    refuted = is_unconfirmed or _learn(task, explorer)
    if refuted and not last:
        if found.monitor.violated:
            kept |= _real_decisions(task, found, routes)
        if not _are_enough(task, kept):
            return None
        # The pass may have ended with its last state, but has not shown that anything holds.
        reason = None if exploration.stopped == StopReason("refuted") else exploration.stopped
        return _undecided(task, found, reason or StopReason("violated"))
    _unreduce(task)
    if exploration.failure and NO_FAILURE.name not in exploration.systems:
        failure = _lifted_failure(task, found.monitor, exploration.failure)
        found = found._replace(exploration=attrs.evolve(exploration, failure=failure))
    if refuted:
        return found._replace(exploration=_unconfirmed(task, found, routes))
    lifted = _lifted(task, found, routes, had_dead_messages=bool(dead))
    return found._replace(exploration=lifted)


def _learn(task: Task, explorer: DeferringExplorer | None) -> bool:
    """Correct the assumptions of a pass for the next one. Returns whether some were wrong."""
    dead = task.system.dead_messages
    has_wrong_removals = bool(dead and dead.refine())
    has_wrong_deferrals = bool(explorer and explorer.refine())
    return has_wrong_removals or has_wrong_deferrals


def _lifted_failure(task: Task, monitor: Monitor, failure: Failure) -> Failure:
    """A failure at the end of a short run of the unreduced model. Raises NotApplicableError."""
    system = task.system
    real = None
    # The run may need a removed message, or the model may fail on one.
    with suppress(NotApplicableError, ModelError):
        real = find_failure(system, monitor, lift(system, failure.run[:-1]))
    if real is None:
        raise NotApplicableError(DEAD_MESSAGES, "the model fails")
    undecided = monitor.sharing(p for p in task.properties if p.name not in monitor.decided)
    run = Shortener(system, real.run, Symptom(undecided, real)).prune(task.watchdog.is_aborted)
    return find_failure(system, monitor, run[:-1]) or real


def _real_decisions(task: Task, found: SearchResult, routes: Routes) -> dict[str, _Decision]:
    """Those of a refuted pass that can be lifted. The system is then reduced again."""
    system = task.system
    dead = system.dead_messages
    spread = system.spread
    _unreduce(task)
    decisions = {}
    for prop in task.properties:
        run = found.exploration.runs.get(prop.name)
        # Without a message that was wrongly removed, a state may seem quiescent.
        if prop.kind == "at_rest" or prop.is_progress or not (run or prop.name in routes):
            continue
        # The run may need a removed message, or the model may fail on one. The next pass shows which.
        with suppress(NotApplicableError, SplitbrainError):
            real_run = lift(system, run) if run else routes[prop.name]()
            decisions[prop.name] = _Decision(real_run, found.monitor.decided[prop.name])
    _reduce_again(task, dead, spread)
    return decisions


def _are_enough(task: Task, decisions: dict[str, _Decision]) -> bool:
    """Whether the request ends a search that has these results."""
    decided = [prop for prop in task.properties if prop.name in decisions]
    if task.request.until == "explored" or all(prop.kind == "reachable" for prop in decided):
        return False
    return task.request.until == "violated" or len(decided) == len(task.properties)


def _with_decisions(found: SearchResult, decisions: dict[str, _Decision]) -> SearchResult:
    """Add those that the last pass lacks."""
    runs = dict(found.exploration.runs)
    for name, decision in decisions.items():
        if name not in found.monitor.decided:
            found.monitor.decided[name] = decision.reason
            runs[name] = decision.run
    return found._replace(exploration=attrs.evolve(found.exploration, runs=runs))


def _routes(task: Task, found: SearchResult, explorer: DeferringExplorer | None) -> Routes:
    """The runs that need no lifting."""
    exploration = found.exploration
    routes: Routes = {}
    if explorer:
        decided = [prop for prop in task.properties if prop.name in found.monitor.decided]
        routes = {p.name: explorer.route_to(p) for p in decided if p.name not in exploration.walked}
    # A hunt finds runs of the unreduced model.
    routes |= {name: partial(exploration.runs.__getitem__, name) for name in exploration.walked}
    return routes


def _lifted(
    task: Task, found: SearchResult, routes: Routes, *, had_dead_messages: bool
) -> Exploration:
    """Turn all runs of a confirmed pass, and of its monitor, into runs of the unreduced model."""
    exploration = found.exploration
    monitor = found.monitor
    runs = {name: route() for name, route in routes.items()}
    for prop in task.properties:
        if prop.name not in runs and (run := exploration.runs.get(prop.name)):
            runs[prop.name] = lift(task.system, run, settled=prop.kind == "at_rest")
    for name, recovery in monitor.recoveries.items():
        monitor.recoveries[name] = attrs.evolve(
            recovery,
            lasso=recovery.lasso and lift_lasso(task.system, recovery.lasso),
            suspect=recovery.suspect and lift(task.system, recovery.suspect),
        )
    for prop in (prop for prop in task.properties if prop.is_liveness):
        lasso = prop.name in monitor.recoveries and monitor.recoveries[prop.name].lasso
        if lasso and had_dead_messages and lasso_objection(task.system, prop, lasso):
            raise NotApplicableError(DEAD_MESSAGES, "a cycle is unfair to dead messages")
    if isinstance(livelock := exploration.livelock, Livelock):
        livelock = attrs.evolve(livelock, lasso=lift_lasso(task.system, livelock.lasso))
    return attrs.evolve(exploration, runs=runs, livelock=livelock)


def _unreduce(task: Task) -> None:
    task.system.remove(None)
    # The messages that are kept now would exceed it.
    task.system.spread = None


def _reduce_again(task: Task, dead: DeadMessages | None, spread: int | None) -> None:
    task.system.remove(dead, takes_echoes=ECHOES in task.reductions)
    task.system.spread = spread


def _unconfirmed(task: Task, found: SearchResult, routes: Routes) -> Exploration:
    """After a limit ends a pass, keep only the runs that exist in the unreduced model."""
    monitor = found.monitor
    runs = {name: route() for name, route in routes.items()}
    for prop in task.properties:
        run = found.exploration.runs.get(prop.name)
        if run and prop.name not in runs and prop.kind != "at_rest":
            try:
                runs[prop.name] = lift(task.system, run)
            except NotApplicableError:
                continue
    monitor.recoveries.clear()
    monitor.judged.clear()
    monitor.decided = {name: monitor.decided[name] for name in runs}
    return attrs.evolve(found.exploration, runs=runs, livelock=None)


def _undecided(task: Task, found: SearchResult, reason: StopReason) -> SearchResult:
    _unreduce(task)
    exploration = attrs.evolve(found.exploration, stopped=reason, runs={}, walked={}, livelock=None)
    return found._replace(exploration=exploration, monitor=task.monitor())
