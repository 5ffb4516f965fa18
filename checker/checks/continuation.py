"""Searches from the end of a run: `check --from`, and the explorer's search."""

from collections.abc import Iterator
from functools import cached_property

import attrs

from splitbrain.checks.check import Report, Result, check
from splitbrain.checks.plan import Plan
from splitbrain.checks.positions import Position, retrace
from splitbrain.checks.recording import Recorder
from splitbrain.errors import ModelError, UnsoundError
from splitbrain.search.api import Progress
from splitbrain.search.lasso import Lasso
from splitbrain.search.livelock import Livelock
from splitbrain.search.monitor import Monitor, Verdict
from splitbrain.search.runs import Run
from splitbrain.semantics.reductions import Observes
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System


class _ContinuedSystem(System):
    """A system whose only initial state is the end of a run."""

    prefix: Run

    def initial_states(self) -> Iterator[ClusterState]:
        end, dead = self._end, self.dead_messages
        yield attrs.evolve(end, flight=dead.live(end.locals, end.flight)) if dead else end

    @cached_property
    def _end(self) -> ClusterState:
        # The search needs the values that this system interns, so it takes the steps itself.
        starts = super().initial_states()
        end = retrace((Position(Recorder(self, ()), state) for state in starts), self.prefix)
        if end is None:
            raise ModelError(
                f"{type(self.protocol).__name__} is not deterministic: it did not repeat the run"
                " from which the search starts"
            )
        return end.state


@attrs.frozen(kw_only=True)
class _ContinuedPlan(Plan):
    """prefix: a run of `whole`, the system with the usual initial states."""

    whole: System
    prefix: Run

    def system(self) -> System:
        whole = self.whole
        system = _ContinuedSystem(
            whole.protocol, whole.environment, whole.folds, False, whole.observed
        )
        system.prefix = self.prefix
        # The run is retraced before any reduction is turned on.
        next(system.initial_states())
        return system

    def from_start(self, run: Run) -> Run:
        return (*self.prefix, *run[1:])


def check_from(
    run: Run, plan: Plan, progress: Progress | None = None, begun: float | None = None
) -> Report:
    """Like `check`, but only for the continuations of a run. Counterexamples begin with that run.

    Raises UnsoundError for an option that assumes the model's own initial states.
    """
    request = plan.request
    if request.symmetry or request.reduce or request.checkpoints or request.sharding:
        raise UnsoundError(
            "a search from the end of a run cannot use symmetry, --reduce, checkpoints, --spill or"
            " --cluster, because they assume the model's initial states: omit them"
        )
    whole, prefix = _most_reduced(plan, run)
    # The key of the table cache does not include the initial states.
    fields = attrs.asdict(plan.searched(cache=False), recurse=False)
    report = check(_ContinuedPlan(**fields, whole=whole, prefix=prefix), progress, begun)
    exploration = report.exploration
    if isinstance(found := exploration.livelock, Livelock):
        livelock = attrs.evolve(found, lasso=_lasso(prefix, found.lasso))
        exploration = attrs.evolve(exploration, livelock=livelock)
    results = tuple(_result(whole, prefix, result) for result in report.results)
    return attrs.evolve(report, plan=plan, system=whole, exploration=exploration, results=results)


def _most_reduced(plan: Plan, run: Run) -> tuple[System, Run]:
    """The system with all reductions that hide no step of the run, and the run in that system."""
    usual = plan.system()
    messages, stuttering = Observes.MESSAGES, Observes.STUTTERING
    for more in Observes.NOTHING, messages, stuttering, messages | stuttering:
        system = System(plan.protocol, plan.environment, usual.folds, False, usual.observed | more)
        if end := retrace(Position.initial(Recorder(system, ())), run):
            return system, end.run()
    raise UnsoundError("the run depends on a reduction that these properties do not allow")


def _result(whole: System, prefix: Run, result: Result) -> Result:
    prop, monitor = result.property, Monitor(whole, (), whole.folds)
    if prop.kind == "eventually" and any(monitor.value(prop, state) is True for _, state in prefix):
        return Result(prop, Verdict.HOLDS, "", None)
    if result.run is None:
        return result
    return attrs.evolve(
        result,
        run=(*prefix, *result.run[1:]),
        found=None if result.found is None else result.found + len(prefix) - 1,
        lasso=result.lasso and _lasso(prefix, result.lasso),
    )


def _lasso(prefix: Run, lasso: Lasso) -> Lasso:
    steps = len(prefix) - 1
    loop = None if lasso.loop is None else lasso.loop + steps
    run = (*prefix, *lasso.run[1:])
    return attrs.evolve(lasso, run=run, trapped=lasso.trapped + steps, loop=loop)
