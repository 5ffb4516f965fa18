"""Decides which search of a check comes next, and with which reductions."""

import gc
from collections.abc import Callable, Mapping, Sequence, Set
from functools import cache, partial
from typing import Any, NamedTuple

import attrs

from splitbrain.checks.execution.tally import Tally
from splitbrain.checks.long_search import (
    has_next_checkpoint,
    with_next_checkpoint,
    without_checkpoints,
)
from splitbrain.checks.one_search import new_task, run_search
from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import PlannedSearch, may_try_set_network, plan_searches
from splitbrain.checks.position import ATTEMPT, CHECK, Position, describe_search
from splitbrain.checks.reducing.auto_reduction import SizeTest, with_reductions
from splitbrain.checks.reducing.field_inference import FieldInference
from splitbrain.checks.reducing.likeness import Groups, GroupTest, find_groups
from splitbrain.checks.reducing.shortcuts import Shortcuts
from splitbrain.checks.reducing.turns import Turns
from splitbrain.checks.report import (
    Report,
    Seconds,
    merged,
)
from splitbrain.errors import NotApplicableError, SplitbrainError, UnsoundError
from splitbrain.search.api import Counts, Progress
from splitbrain.search.checkpoints.stage import SEARCH, Stage
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SET_NETWORK, SYMMETRY
from splitbrain.search.side_hunt.schedule import SideWalkers
from splitbrain.semantics.calls.merged_views import (
    Declaration,
    IncompleteFieldsError,
    WrongGuessError,
)
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.traces.wording.scope import listed


class Shared(NamedTuple):
    """What the searches of a check share."""

    walkers: SideWalkers | None
    tally: Tally
    progress: Progress | None
    begun: float


class SearchSequence:
    """Runs the searches of a check, and plans the rest again if one must change its reductions."""

    def __init__(
        self,
        plan: Plan,
        context: Shared,
        unusable: Mapping[str, str] | None = None,
        is_over: Callable[[Sequence[int]], bool] | None = None,
    ) -> None:
        """
        Args:
            unusable: The reductions that the check has given up.
            is_over: For an attempt on a set network; see `Turns.ends_attempt`.
        """
        self._stage = plan.request.stage or Stage()
        self._name = ATTEMPT if is_over else CHECK
        self._plan = plan
        self._context = context
        self._tally = context.tally
        self._is_over = is_over
        #: Those of the searches whose results were discarded.
        self._lost_seconds = Seconds()
        self._reports: list[Report] = []
        #: The plain search that proved large, if it has run in this process.
        self._outgrown: Report | None = None
        #: The declarations of fields that a search has relied on in vain.
        self._incomplete_fields: dict[Declaration, str] = {}
        #: The number of the pass in the latest report of progress.
        self._shown_pass = 0
        stored: Position | None = self._stage.stored.get(self._name)
        if stored:
            self._resume(stored)
        else:
            self._begin(Position(turns={}, field_corrections={}), unusable or {})

    def _resume(self, stored: Position) -> None:
        unusable = stored.unusable(self._plan)
        self._plan = stored.restore(self._plan, self._tally)
        self._begin(stored, unusable)

    def _begin(self, start: Position, unusable: Mapping[str, str]) -> None:
        plan = self._plan
        #: None once an attempt on a set network has ended by itself.
        self._turns = None if start.turns is None else Turns(self._tally, start.turns)
        self._find_groups: Callable[[], Groups] = cache(
            lambda: plan.found_groups or find_groups(plan)
        )
        #: The states of the plain search that proved large, and the reductions added since then.
        self._reduced_after = start.reduced_after
        self._automatic = frozenset(start.automatic)
        self._failed_shortcuts = {p for p in plan.properties if p.name in start.failed_shortcuts}
        self._inference = FieldInference(start.field_corrections)
        schedule = plan_searches(plan, unusable=unusable)
        self._dropped = schedule.dropped
        self._undecidable = schedule.undecidable
        # `_schedule` would drop the only search of a check without properties.
        self._waiting = schedule.searches
        if self._reports:
            self._schedule(schedule.searches)

    def run(self) -> Report:
        with self._stage.describing(self._name, self._position):
            while self._goes_on():
                report_count = len(self._reports)
                if self._name == CHECK and ATTEMPT in self._stage.stored:
                    self._try_set_network()
                else:
                    self._run_next()
                if len(self._reports) > report_count and self._goes_on():
                    self._keep_checkpoint()
        report = merged(self._plan, self._reports, self._dropped, self._undecidable)
        return attrs.evolve(
            report,
            tally=self._tally,
            seconds=report.seconds + self._lost_seconds,
            reduced_after=self._reduced_after,
        )

    def _goes_on(self) -> bool:
        return bool(self._waiting) and not (self._reports and _ends_check(self._reports[-1]))

    def _keep_checkpoint(self) -> None:
        """A checkpoint has no verdicts, so that of a search with a result must not be replaced."""
        if self._name == ATTEMPT:
            self._plan = without_checkpoints(self._plan)
            return
        self._plan = with_next_checkpoint(self._plan)
        stored = self._stage.stored
        # An attempt also has goals of its own.
        names = {prop.name for prop in self._plan.properties}
        waiting = {prop.name for prop in self._waiting[0].properties}
        if stored and names & {*stored[SEARCH]["properties"]} == waiting:
            self._resume(stored[CHECK])
        else:
            # Under other limits, the search before it may have decided other properties.
            self._stage.move_on()

    def _position(self) -> dict[str, Any]:
        position = Position.of(
            self._plan,
            self._tally,
            dropped=sorted(self._dropped),
            automatic=sorted(self._automatic),
            failed_shortcuts=sorted(prop.name for prop in self._failed_shortcuts),
            field_corrections=self._inference.corrections,
            turns=self._turns.describe() if self._turns else None,
            reduced_after=self._reduced_after,
        )
        return attrs.asdict(position)

    def _run_next(self) -> None:
        """Run the first waiting search, and decide what follows it."""
        shortcuts = Shortcuts(self._waiting[0], self._failed_shortcuts)
        search = shortcuts.search
        earlier_states = self._tally.states
        earlier_work = self._tally.work
        size_test = self._size_test(search)
        try:
            report = self._run_search(shortcuts, size_test)
        except WrongGuessError as error:
            self._inference.correct(error)
            self._stage.move_on()
            # How far that search came depends on its workers, so no report counts it.
            self._tally.rewind(earlier_states, earlier_work)
            self._name_repetition()
            return
        except IncompleteFieldsError as error:
            self._incomplete_fields |= error.incomplete
            self._name_repetition()
            return
        except Exception as error:
            if self._stage.is_unread or not self._give_up_reductions(search, error):
                raise
            self._stage.move_on()
            return
        self._tally.has_lacked_memory |= _lacks_memory(report)
        is_large = report.exploration.stopped == StopReason("large")
        is_stuck = size_test and _needs_more_memory(report) and not self._stage.is_unread
        self._stage.move_on()
        if is_large and size_test:
            self._begin_reducing(search, report)
        elif is_large and not self._is_over:
            self._lost_seconds += report.seconds
            # Its system holds the memoised calls, which count against the memory limit.
            del report
            self._try_set_network()
        elif size_test and is_stuck and size_test.can_reduce:
            # The memoised calls of its system may be what has filled the memory.
            report = attrs.evolve(report, system=report.plan.system())
            self._begin_reducing(search, report)
        elif refuted := shortcuts.refuted(report):
            self._failed_shortcuts |= refuted
            self._tally.next_reason = "a stronger form of a property does not hold"
        else:
            report, left_open = shortcuts.conclude(report)
            self._failed_shortcuts |= left_open
            self._reports.append(report)
            self._tally.next_reason = "other properties need a search of their own"
            planned, *later = self._waiting
            again = tuple(prop for prop in planned.properties if prop in left_open)
            self._schedule([planned._replace(properties=again), *later])

    def _name_repetition(self) -> None:
        """A search that has shown no progress yet keeps the number and the reason of its pass."""
        if self._shown_pass == self._tally.pass_number:
            self._tally.next_reason = "a property reads further fields"

    def _give_up_reductions(self, search: PlannedSearch, error: Exception) -> bool:
        """Plan again without the reductions that may have caused an error. False if there are none."""
        if self._plan.found_groups and _may_refute_symmetry(search, error):
            self._tally.next_reason = "the model does not treat its processes alike"
            self._drop_found_groups()
            return True
        blamed = sorted(self._blamed_reductions(search, error))
        if blamed:
            self._tally.next_reason = f"it does without {listed(blamed)}"
            self._dropped.update(dict.fromkeys(blamed, str(error)))
            self._replan()
        return bool(blamed)

    def _size_test(self, search: PlannedSearch) -> SizeTest | None:
        if self._plan.request.reduce_when_large and search.properties:
            return SizeTest(self._plan, search, self._dropped, self._tally, self._find_groups)
        return None

    def _may_take_turns(self, search: PlannedSearch) -> bool:
        request = self._plan.request
        # A limit on work is meant for one search.
        is_wanted = SET_NETWORK in request.reduce and request.limits.work is None
        return is_wanted and may_try_set_network(self._plan, search)

    def _try_set_network(self) -> None:
        """Give an attempt its turn. The properties that it leaves open return to their own search."""
        # Imported late, because only a large search needs it.
        from splitbrain.checks.reducing.set_attempt import SetAttempt

        assert self._turns
        own = attrs.evolve(self._plan, properties=self._waiting[0].properties)
        own = own.searched(reduce=own.request.reduce - {SET_NETWORK})
        attempt = SetAttempt(own)
        gc.collect()
        if not self._stage.stored:
            self._tally.next_reason = "a set network has all these runs, and may have fewer states"
        try:
            searches = SearchSequence(
                attempt.plan, self._context, self._dropped, self._turns.ends_attempt
            )
            report = searches.run()
            kept = attempt.conclude(report, self._seek_goals)
        except SplitbrainError:
            if self._stage.is_unread:
                raise
            # It has called the model with duplicates. A real error recurs without them.
            self._turns = None
            self._stage.move_on()
            return
        finally:
            self._tally.next_reason = "the set network has not decided the check"
        if report.exploration.stopped != StopReason("large"):
            self._turns = None
        if kept:
            self._reports.append(kept)
            self._schedule(self._waiting)
        else:
            self._lost_seconds += report.seconds
        del report, searches
        gc.collect()

    def _seek_goals(self, plan: Plan) -> Report:
        """Check reachability properties alone, for which a hunt does not look."""
        # The checkpoint belongs to the attempt.
        context = self._context._replace(walkers=None)
        return SearchSequence(without_checkpoints(plan), context, self._dropped).run()

    def _drop_found_groups(self) -> None:
        """Go on without a symmetry that the model has not declared. That is no error."""
        self._plan = attrs.evolve(self._plan, found_groups=()).searched(symmetry=False)
        self._find_groups = lambda: ()
        self._outgrown = self._outgrown and attrs.evolve(self._outgrown, system=self._plan.system())
        self._replan()

    def _run_search(self, shortcuts: Shortcuts, size_test: SizeTest | None) -> Report:
        search = shortcuts.search
        plan = search.narrow(self._plan)
        self._tally.begin_pass()
        task = new_task(
            plan, self._system_for(plan, search), search, self._tally, self._context.begun
        )
        task = task._replace(
            walkers=self._context.walkers,
            progress=self._context.progress and self._report_progress,
            is_large=self._is_over,
            is_attempt=self._is_over is not None,
            replaced=shortcuts.replaced,
            may_drop_symmetry=not self._plan.request.symmetry,
        )
        if size_test:
            task.system.model_cache.keeps_calls = size_test.expects_reuse
            has_ended = self._stage.is_unread and has_next_checkpoint(plan)
            task = task._replace(is_large=(lambda _: True) if has_ended else size_test.is_large)
        elif self._turns and self._may_take_turns(search):
            task = task._replace(is_large=partial(self._turns.ends_ordinary, task.symmetry))
        if plan.found_groups and plan.request.symmetry:
            task = task._replace(reduction_tests=(GroupTest(plan, self._tally),))
        merged_views = task.system.merged_views
        merged_views.incomplete.update(self._incomplete_fields)
        # A symmetry is verified only on the representatives.
        merged_views.is_relied_on = task.symmetry is not None
        try:
            describe = cache(partial(describe_search, plan, search, task.system))
            with self._stage.describing(SEARCH, describe):
                return run_search(plan, search, task, self._inference)
        except Exception:
            # The check may continue, although this has refuted the symmetry.
            self._tally.covered_if_symmetric.clear()
            raise
        finally:
            merged_views.is_relied_on = False
            task.system.assume_fields({})

    def _report_progress(self, counts: Counts) -> None:
        assert self._context.progress
        counts.earlier = self._tally.earlier_states
        counts.pass_number = self._shown_pass = self._tally.pass_number
        counts.pass_reason = self._tally.pass_reason
        counts.violated |= any(report.verdict is Verdict.VIOLATED for report in self._reports)
        self._context.progress(counts)

    def _system_for(self, plan: Plan, search: PlannedSearch) -> System:
        """A new system, or that of the plain search with its memoised calls."""
        earlier = self._outgrown
        # The other reductions derive their assumptions from all calls so far. With those of the plain
        # search, their counts would depend on how far it came.
        may_reuse = search.reductions <= {SYMMETRY} and not self._dropped
        if earlier and may_reuse and earlier.plan.properties == plan.properties:
            return earlier.system
        return plan.system()

    def _blamed_reductions(self, search: PlannedSearch, error: Exception) -> Set[str]:
        """The reductions without which a failed search is repeated. If none, the check fails."""
        if isinstance(error, NotApplicableError):
            return {error.reduction}
        is_required = self._plan.request.symmetry
        if isinstance(error, UnsoundError) and SYMMETRY in search.reductions and not is_required:
            return {SYMMETRY}
        # Reductions call the model with arguments that no run has. A real error recurs without them.
        return search.reductions & self._automatic

    def _begin_reducing(self, search: PlannedSearch, report: Report) -> None:
        self._outgrown = report
        self._reduced_after = report.exploration.counts.distinct
        self._lost_seconds += report.seconds
        self._tally.next_reason = "the search is large, so it begins again with reductions"
        self._automatic = self._plan.request.reduce_when_large - search.reductions
        self._plan = attrs.evolve(with_reductions(self._plan), found_groups=self._find_groups())
        if report.verdict is Verdict.VIOLATED:
            # A reduced search might find only longer counterexamples, or none within the limits.
            self._reports.append(report.only_violations())
        # The plain search's tables are in reference cycles, and count against the memory limit.
        gc.collect()
        self._replan()

    def _replan(self) -> None:
        """Plan the searches for the properties that have no result yet."""
        self._schedule(plan_searches(self._plan, unusable=self._dropped).searches)

    def _schedule(self, searches: list[PlannedSearch]) -> None:
        done = {result.property for report in self._reports for result in report.results}
        self._waiting = []
        for search in searches:
            if rest := tuple(prop for prop in search.properties if prop not in done):
                self._waiting.append(search._replace(properties=rest))


def _may_refute_symmetry(search: PlannedSearch, error: Exception) -> bool:
    """An asymmetric model can cause any error. One with another cause recurs without the symmetry."""
    is_another = isinstance(error, NotApplicableError) and error.reduction != SYMMETRY
    return SYMMETRY in search.reductions and not is_another


def _lacks_memory(report: Report) -> bool:
    stopped = report.exploration.stopped
    return stopped is not None and stopped.kind == "memory"


def _needs_more_memory(report: Report) -> bool:
    """Whether a lack of memory has kept a search from the answer that was asked for."""
    if not _lacks_memory(report) or report.exploration.failure:
        return False
    if report.plan.request.until == "violated" and report.verdict is Verdict.VIOLATED:
        return False
    return any(result.verdict is Verdict.UNDETERMINED for result in report.results)


def _ends_check(report: Report) -> bool:
    """Whether the remaining searches are skipped."""
    violated = report.plan.request.until == "violated" and report.verdict is Verdict.VIOLATED
    exploration = report.exploration
    gives_way = exploration.stopped in (StopReason("paused"), StopReason("large"))
    return violated or gives_way or exploration.halted or exploration.failure is not None
