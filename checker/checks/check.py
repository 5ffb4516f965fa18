"""One check: a model in a world, some properties, a search, and a verdict for each property."""

from time import monotonic

import attrs

from splitbrain.checks.engines import SearchResult, search
from splitbrain.checks.hash_seeds import HashSeeds
from splitbrain.checks.plan import Plan
from splitbrain.checks.scope import faults, without_effect
from splitbrain.checks.shortening import shorten
from splitbrain.checks.task import Task
from splitbrain.errors import ModelError, SplitbrainError, UnsoundError
from splitbrain.search.api import Exploration, Progress
from splitbrain.search.determinism import ask_again, walk_again
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.lasso import Lasso, Recovery
from splitbrain.search.livelock import COMING_TO_REST, Livelock
from splitbrain.search.monitor import Monitor, Verdict
from splitbrain.search.request import Engine
from splitbrain.search.runs import Run
from splitbrain.search.symmetry import Symmetry
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped, Watchdog
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import NAMED, Handler
from splitbrain.spec.views import check_fields

EXIT = {Verdict.HOLDS: 0, Verdict.VACUOUS: 21, Verdict.UNDETERMINED: 20, Verdict.VIOLATED: 12}
#: Where only recoverable properties are violated.
STUCK = 13
#: Why a search leaves open whether something is recoverable.
ONLY_WHOLE = "only a breadth-first search without a limit on depth can decide recoverability"


@attrs.frozen
class Result:
    """The verdict on one property.

    run: the counterexample, or the witness of a reachability property.
    found: the length of the trace as first found, unless it is a shortest one.
    lasso: for a recoverability violation, where the unrecoverable states and their cycle begin.
    bounds: for a suspected recoverability violation, the handlers whose limits end the trace.
    """

    property: Property
    verdict: Verdict
    reason: str
    run: Run | None
    found: int | None = None
    lasso: Lasso | None = None
    bounds: tuple[str, ...] = ()


@attrs.frozen
class Seconds:
    """What the time of a check went into. checking: the model, on which the verdict rests: whether its
    answers are still the same, and whether they are symmetric."""

    compiling: float = 0.0
    searching: float = 0.0
    checking: float = 0.0

    @property
    def total(self) -> float:
        """All of it."""
        return self.compiling + self.searching + self.checking


@attrs.frozen
class Report:
    """The results of a check. `verdict` is the worst of them."""

    plan: Plan
    system: System
    exploration: Exploration
    results: tuple[Result, ...]
    #: The engine that had the last word, and how many threads it ran.
    engine: Engine
    workers: int = 1
    seconds: Seconds = Seconds()
    #: How much of what the search asked was checked to be symmetric, where symmetry was asked for.
    symmetry_checked: float = 1.0
    #: Of a complete search, the handlers whose `limit` cut some run short.
    limits: tuple[str, ...] = ()

    @property
    def verdict(self) -> Verdict:
        """The worst verdict of any property; without properties, whether the search was complete."""
        if not self.results:
            return Verdict.HOLDS if self.exploration.complete else Verdict.UNDETERMINED
        order = list(Verdict)
        return max((r.verdict for r in self.results), key=order.index)

    @property
    def handlers(self) -> tuple[list[str], list[str]]:
        """The model's handlers, by the names of their actions: those that fired, and the rest."""
        names = dict.fromkeys(map(_action_name, self.system.model_cache.table))
        coverage = self.exploration.counts.coverage
        fired = [name for name in names if coverage[name]]
        return fired, [name for name in names if not coverage[name]]

    @property
    def missing(self) -> list[str]:
        """The handlers and faults that the scope allows but that never occurred."""
        coverage, silent = self.exploration.counts.coverage, self.handlers[1]
        return silent + [name for name in _faults(self.system) if not coverage[name]]

    @property
    def idle_budgets(self) -> dict[str, str]:
        """The default fault budgets of the model that have no effect, each with the reason."""
        environment = self.system.environment
        idle = without_effect(environment, self.system.model_cache.table)
        return {name: why for name, why in idle.items() if hasattr(environment.budget, name)}

    @property
    def decisive(self) -> list[Result]:
        """The results whose traces are shown, shortest first.

        These are the violations, or the witnesses if only reachability properties were checked.
        """
        found = [r for r in self.results if r.verdict is Verdict.VIOLATED]
        if all(r.property.kind == "reachable" for r in self.results):
            found = [r for r in self.results if r.run is not None]
        return sorted(found, key=lambda r: len(r.run or ()))

    @property
    def shown(self) -> list[Result]:
        """The results whose traces are shown: the decisive ones, or else the suspected violations."""
        return self.decisive or [result for result in self.results if result.bounds]

    @property
    def endless(self) -> Result | None:
        """A trace that never becomes quiescent, if there is a livelock. It is not a verdict."""
        found = self.exploration.livelock
        if not isinstance(found, Livelock):
            return None
        run = found.lasso.run
        return Result(COMING_TO_REST, Verdict.VIOLATED, "", run, lasso=found.lasso)

    @property
    def silent(self) -> list[str]:
        """The quiescence properties that are not violated but do not cover a livelock that was
        found."""
        lassos = [r.lasso for r in (*self.results, self.endless) if r and r.lasso]
        if all(lasso.loop is None for lasso in lassos):
            return []
        resting = [r for r in self.results if r.property.kind == "at_rest"]
        return [r.property.name for r in resting if r.verdict is not Verdict.VIOLATED]

    @property
    def exit_code(self) -> int:
        """The exit code for this report."""
        if self.exploration.failure is not None:
            return ModelError.exit_code
        if self.exploration.interrupted:
            return 130
        violated = {r.property.kind for r in self.results if r.verdict is Verdict.VIOLATED}
        return STUCK if violated == {"recoverable"} else EXIT[self.verdict]


def check(plan: Plan, progress: Progress | None = None, begun: float | None = None) -> Report:
    """Search, and report a verdict on each property and any error in the model.

    begun: the `time.monotonic` value from which the time limit counts.

    Raises UnsoundError if symmetry reduction was requested for an asymmetric model, or if this kind
    of search cannot decide any of the properties.
    """
    system, request = plan.system(), plan.request
    if plan.properties and all(p.kind == "recoverable" for p in plan.properties):
        _refuse_partial(plan)
    # Who wants to know what a cluster comes to at rest wants to know whether it does.
    resting = any(prop.kind == "at_rest" for prop in plan.properties)
    task = Task(
        system,
        plan.properties,
        attrs.evolve(request, livelocks=resting and request.until != "explored"),
        Watchdog(request.limits.seconds, request.limits.memory, begun),
        symmetry=Symmetry(system) if request.symmetry else None,
        progress=progress,
        coverage=(*map(_action_name, system.model_cache.table), *_faults(system)),
        unsaved=[] if request.cache and request.loaded_at is not None else None,
    )
    with task.watchdog, HashSeeds(system, plan.properties, task.watchdog) as seeds:
        found = _search(task)
        searched, limits = monotonic(), system.model_cache.limits_reached()
        confirmed = _confirm(plan, task, found, seeds)
    exploration = confirmed.exploration
    if exploration is found.exploration and not (exploration.failure or exploration.interrupted):
        for save in task.unsaved or ():
            save()
    results = [
        _recovery_result(plan, prop, exploration, found.monitor)
        if prop.kind == "recoverable"
        else _result(prop, confirmed, found.monitor)
        for prop in plan.properties
    ]
    if exploration.failure is not None:
        message, run = exploration.failure.message, exploration.failure.run
        results.append(Result(NO_FAILURE, Verdict.VIOLATED, message, run))
    return Report(
        plan,
        system,
        exploration,
        tuple(results),
        found.engine,
        found.workers,
        Seconds(found.compiling, exploration.seconds, monotonic() - searched),
        confirmed.symmetry_checked,
        limits if exploration.complete else (),
    )


def _refuse_partial(plan: Plan) -> None:
    """Raise UnsoundError unless the search may tell whether something is recoverable."""
    if not _tells_recovery(plan):
        names = ", ".join(prop.name for prop in plan.properties)
        raise UnsoundError(f"{names}: {ONLY_WHOLE}: omit --search and --depth")


def _tells_recovery(plan: Plan) -> bool:
    return plan.request.search == "bfs" and plan.request.limits.depth is None


def _search(task: Task) -> SearchResult:
    try:
        return search(task)
    except Exception as error:
        if getattr(error, "exit_code", SplitbrainError.exit_code) == SplitbrainError.exit_code:
            # It looks like a fault of ours, but a model that changes its answers leads a search astray.
            ask_again(task.system, task.monitor())
        raise


@attrs.define
class _Confirmed:
    """What is left of a search once the model was asked again. lengths: of runs, before they were
    shortened."""

    exploration: Exploration
    lengths: dict[str, int] = attrs.field(factory=dict)
    symmetry_checked: float = 1.0


def _confirm(plan: Plan, task: Task, found: SearchResult, seeds: HashSeeds) -> _Confirmed:
    """Check that the model gives the same answers again, shorten runs, and check the symmetry.

    A limit may come first, as in the search itself.
    """
    exploration = found.exploration
    confirmed = _Confirmed(exploration)
    witnesses_shown = all(prop.kind == "reachable" for prop in plan.properties)
    try:
        # What a limit has ended rests on the runs it has found, not on all that it was told.
        if not exploration.halted:
            ask_again(task.system, found.monitor)
            seeds.verify(found.monitor)
        if exploration.complete:
            check_fields(plan.properties, task.system.model_cache.views_seen())
        for prop in plan.properties:
            recovery = found.monitor.recoveries.get(prop.name)
            if recovery and recovery.lasso:
                walk_again(plan.system(), prop, recovery.lasso.run)
            elif run := exploration.runs.get(prop.name):
                walk_again(plan.system(), prop, run)
                if plan.request.search != "bfs" or prop.name in exploration.walked:
                    confirmed.lengths[prop.name] = len(run) - 1
                    if prop.kind != "reachable" or witnesses_shown:
                        exploration.runs[prop.name] = shorten(task.system, prop, run)
        # The run to a failure is a real one, whatever the processes are called.
        if task.symmetry and exploration.failure is None and not exploration.halted:
            counts = exploration.counts
            counts.phase = "checking symmetry"
            if task.progress is not None:
                task.progress(counts)
            # A counterexample is a real run. Only claims about all runs depend on the symmetry.
            stuck = any(recovery.lasso for recovery in found.monitor.recoveries.values())
            confirmed.symmetry_checked = 0.0
            confirmed.symmetry_checked = task.symmetry.verify(
                found.monitor, exploration.complete or stuck
            )
    except Stopped as stopped:
        confirmed.exploration = attrs.evolve(exploration, stopped=stopped.reason)
    except MemoryError:
        confirmed.exploration = attrs.evolve(exploration, stopped=StopReason("memory"))
    return confirmed


def _result(prop: Property, confirmed: _Confirmed, monitor: Monitor) -> Result:
    exploration = confirmed.exploration
    run = exploration.runs.get(prop.name)
    verdict = monitor.verdict(prop, exploration.complete)
    if verdict is Verdict.VIOLATED and run is None:
        # The search was stopped before it could say how it came there.
        verdict = Verdict.UNDETERMINED
    reason = ""
    match verdict:
        case Verdict.VIOLATED:
            reason = _reason(monitor, prop, run)
        case Verdict.VACUOUS:
            reason = _silence(prop)
        case Verdict.UNDETERMINED:
            reason = str(exploration.stopped)
    return Result(prop, verdict, reason, run, confirmed.lengths.get(prop.name))


def _recovery_result(
    plan: Plan, prop: Property, exploration: Exploration, monitor: Monitor
) -> Result:
    found = monitor.recoveries.get(prop.name, Recovery())
    verdict = monitor.verdict(prop, exploration.complete)
    match verdict:
        case Verdict.VIOLATED:
            assert found.lasso is not None
            reason = f"unreachable from {_counted(found.states, 'state')}"
            return Result(prop, verdict, reason, found.lasso.run, lasso=found.lasso)
        case Verdict.VACUOUS:
            reason = "every reachable state has a partition or a paused process"
            return Result(
                prop, verdict, reason if found.met else "no reachable state satisfies it", None
            )
        case Verdict.UNDETERMINED:
            reason = str(found.stopped or exploration.stopped or ONLY_WHOLE)
            if found.suspect:
                reason = (
                    f"suspected at the bound of {', '.join(found.bounds)}: no execution recovers"
                    " within it, and none was found beyond it"
                )
            return Result(prop, verdict, reason, found.suspect, bounds=found.bounds)
    return Result(prop, verdict, "", None)


def _counted(many: int, what: str) -> str:
    return f"{many:,} {what}{'' if many == 1 else 's'}"


def _faults(system: System) -> tuple[str, ...]:
    return faults(system.environment, system.model_cache.table, system.spends_drops)


def _action_name(handler: Handler) -> str:
    """The name of the actions that the handler makes."""
    if handler.message is not None:
        return handler.message.__name__
    return handler.name if handler.kind in NAMED else handler.kind


def _reason(monitor: Monitor, prop: Property, run: Run | None) -> str:
    """Why the property is broken at the end of the run, in the names of that run."""
    assert run is not None
    before = run[-2][1] if len(run) > 1 else None
    word = monitor.value(prop, run[-1][1], before, run[-1][0])
    return word if isinstance(word, str) else ""


def _silence(prop: Property) -> str:
    if prop.kind == "at_rest" and prop.about is None:
        where = " without a partition" if prop.healed else ""
        return f"no execution becomes quiescent{where}"
    if prop.about is None:
        return "no reachable state satisfies it"
    where = " in a quiescent state" if prop.kind == "at_rest" else ""
    return f"its precondition is unreachable{where}: {prop.about.sentence}"
