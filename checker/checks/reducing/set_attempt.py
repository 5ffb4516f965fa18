"""Checks properties on a set network, and keeps the results that are true of the model's own network.

A set network has every run of a bag or FIFO network, and often far fewer states. Whatever is true of
all its runs is therefore true on the model's own network. A single run, such as a counterexample or the
witness of a goal, may need a duplicate, and counts only once it has been repeated there.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence

import attrs

from splitbrain.checks.plan import Plan, change_environment
from splitbrain.checks.report import Report, Result, SearchSummary
from splitbrain.checks.verdicts import silence, violation_reason
from splitbrain.search.determinism import walk_again
from splitbrain.search.failure import NO_FAILURE, Failure, find_failure
from splitbrain.search.monitor import Monitor, Verdict
from splitbrain.search.request import SET_NETWORK
from splitbrain.search.shortening import Symptom, shorten, transplanted
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.spec.properties import Property

_NOT_REPEATED = "a set network decides it, but by a run that may need a duplicate"


class SetAttempt:
    """One attempt for the properties of a plan.

    Attributes:
        plan: The one to check in its place. It also seeks each precondition, to get a run to it.
    """

    def __init__(self, own: Plan) -> None:
        self._own = own
        self._system = own.system()
        self._goals = {
            prop: attrs.evolve(prop.about, name=f"the precondition of {prop.name}")
            for prop in own.properties
            if prop.about
        }
        changes = {"network": "set", "drops": 0, "duplicates": 0}
        self.plan = attrs.evolve(
            own,
            environment=change_environment(own.environment, changes),
            properties=(*own.properties, *self._goals.values()),
        )

    def conclude(self, report: Report, search: Callable[[Plan], Report]) -> Report | None:
        """The report on the properties that need no further search; None if there is none.

        Args:
            report: That of `plan`.
            search: Checks a plan on the model's own network.
        """
        found = {result.property: result for result in report.results}
        results = [self._if_real(report, found[prop]) for prop in self._own.properties]
        stopped = report.exploration.stopped
        if untested := self._untested(report, found, results):
            goals = search(attrs.evolve(self._own, properties=untested))
            results = [self._with_precondition(result, goals) for result in results]
            stopped = goals.exploration.stopped if goals.exploration.halted else stopped
        failure = self._real_failure(report)
        is_violated = any(result.verdict is Verdict.VIOLATED for result in results)
        if failure:
            error = Result(NO_FAILURE, Verdict.VIOLATED, failure.message, failure.run)
            results.append(attrs.evolve(error, found=len(failure.run) - 1, system=self._system))
        elif is_violated and self._own.request.until == "violated":
            stopped = stopped if self._is_final(stopped) else StopReason("violated")
        elif not self._is_final(stopped):
            results = [each for each in results if each.verdict is not Verdict.UNDETERMINED]
            stopped = stopped and StopReason("decided")
        if not results:
            return None
        return attrs.evolve(
            report,
            plan=self._own.searched(symmetry=report.plan.request.symmetry),
            exploration=attrs.evolve(report.exploration, stopped=stopped, failure=failure, runs={}),
            results=tuple(results),
            searches=tuple(_summaries(report, results)),
        )

    def _is_final(self, stopped: StopReason | None) -> bool:
        """Whether the ordinary search would get no further. It may need less memory."""
        kinds = ["time", "interrupted"]
        if self._own.request.is_stored:
            # That search would replace the checkpoint, from which the attempt can go on.
            kinds += ["memory", "states", "disk", "cluster"]
        return stopped is not None and stopped.kind in kinds

    def _if_real(self, report: Report, result: Result) -> Result:
        """The result with its run on the model's own network, or undetermined if it has none there."""
        prop = result.property
        system = result.system or report.system
        # The hunt beside the search takes its walks on that network.
        if result.run is None or system.network.kind != "set":
            return result
        run = shorten(system, prop, result.run) if prop.kind == "reachable" else result.run
        monitor = Monitor(self._system, [prop], self._system.folds)
        real_run = transplanted(self._system, run, Symptom(monitor))
        if real_run is None:
            return Result(prop, Verdict.UNDETERMINED, _NOT_REPEATED, None)
        walk_again(self._own.system(), prop, real_run)
        reason = violation_reason(monitor, prop, real_run) if result.reason else ""
        found = result.found or len(real_run) - 1
        return attrs.evolve(result, reason=reason, run=real_run, found=found, system=self._system)

    def _untested(
        self, report: Report, found: Mapping[Property, Result], results: Sequence[Result]
    ) -> tuple[Property, ...]:
        """The preconditions of the properties that hold, unless a real run has reached them."""
        holding = (each.property for each in results if each.verdict is Verdict.HOLDS)
        goals = (self._goals[prop] for prop in holding if prop.about)
        return tuple(goal for goal in goals if not self._if_real(report, found[goal]).run)

    def _with_precondition(self, result: Result, goals: Report) -> Result:
        """A property that holds gets the verdict of the search for its precondition."""
        prop = result.property
        for goal in goals.results:
            if goal.property is self._goals.get(prop) and goal.verdict is not Verdict.HOLDS:
                reason = silence(prop) if goal.verdict is Verdict.VACUOUS else goal.reason
                return Result(prop, goal.verdict, reason, None)
        return result

    def _real_failure(self, report: Report) -> Failure | None:
        """The error in the model, if its run can be repeated on the model's own network."""
        failure = report.exploration.failure
        if failure is None:
            return None
        monitor = Monitor(self._system, self._own.properties, self._system.folds)
        run = transplanted(self._system, failure.run, Symptom(monitor, failure))
        return find_failure(self._system, monitor, run[:-1]) if run else None


def _summaries(report: Report, results: Sequence[Result]) -> Iterator[SearchSummary]:
    kept = {result.property.name for result in results}
    for search in report.searches:
        if names := tuple(name for name in search.properties if name in kept):
            yield attrs.evolve(
                search, properties=names, reductions=(*search.reductions, SET_NETWORK)
            )
