"""Runs the next search of an agenda, and says how it has ended. `revision.py` decides what follows."""

import gc
from collections.abc import Callable
from contextlib import ExitStack
from functools import cached_property, partial

import attrs

from splitbrain.checks.agenda import Agenda, Job, Purpose, names_of
from splitbrain.checks.execution.tally import Meter
from splitbrain.checks.execution.task import Continuation, Task
from splitbrain.checks.one_search import new_task, run_search
from splitbrain.checks.outcomes import Finished, GaveWay, Outcome, Refuted
from splitbrain.checks.pace import Pace
from splitbrain.checks.plan import Groups, Plan
from splitbrain.checks.planner import PlannedSearch
from splitbrain.checks.provisional.set_attempt import on_own_network
from splitbrain.checks.reducing.auto_reduction import Prospects
from splitbrain.checks.reducing.likeness import find_groups, find_groups_in_time
from splitbrain.checks.reducing.shortcuts import Shortcuts, WrongShortcutError
from splitbrain.checks.report import Report
from splitbrain.checks.stored_agenda import AgendaStore
from splitbrain.checks.waiting_searches import WaitingSearches
from splitbrain.search.api import Progress
from splitbrain.search.hunt.modes import EPISODES_ONLY, HUNT_IN_MODEL, Mode
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SYMMETRY
from splitbrain.search.side_hunt.schedule import SideWalkers
from splitbrain.search.side_hunt.walker import Helpers, SideWalker
from splitbrain.semantics.calls.merged_views import IncompleteFieldsError, WrongGuessError
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System


class Runner:
    """Runs the searches of one check. It must be closed."""

    def __init__(
        self, store: AgendaStore, progress: Progress | None, begun: float, memory_limit: int | None
    ) -> None:
        """begun: the `time.monotonic` value from which the time limit counts."""
        self._store = store
        self._progress = progress
        self._begun = begun
        self._memo: _JobMemo | None = None
        self._waiting = WaitingSearches[_Search](memory_limit)
        self._has_garbage = False

    def close(self) -> None:
        if self._memo:
            self._memo.stack.close()

    def prepared(self, agenda: Agenda) -> Agenda:
        """Let the first job continue its waiting search, or find the symmetry that it asks for."""
        job = self._waiting.job_for(agenda)
        if job.method.groups is None:
            groups = job.plan.found_groups
            if job.method.symmetry or SYMMETRY in job.method.reduce:
                groups = find_groups_in_time(job.plan, self._begun)
            job = job.begun(groups=names_of(groups))
        return attrs.evolve(agenda, waiting=(job, *agenda.waiting[1:]))

    def run(self, agenda: Agenda) -> Outcome:
        """Run and confirm the next search of the first job."""
        if self._memo is None or self._memo.plan is not agenda.main_job.plan:
            self.close()
            self._memo = _JobMemo(agenda.main_job.plan)
        if self._has_garbage:
            # The tables of a discarded search are in reference cycles, and count against the limit.
            gc.collect()
        search = self._waiting.take(agenda.waiting[0])
        if search and search.can_go_on:
            search.begin_turn(agenda)
        else:
            meter = Meter(agenda.tally, self._progress, agenda.is_violated)
            search = _Search(agenda, self._store, self._memo, meter, self._waiting.make_room)
        try:
            outcome = search.conclude(search.run(self._begun))
        except Exception as error:
            # Only incomplete fields, which include a wrong guess, may replace an unread checkpoint.
            if self._store.stage.is_unread and not isinstance(error, IncompleteFieldsError):
                raise
            outcome = search.refute(error)
        self._has_garbage = isinstance(outcome, GaveWay) or agenda.waiting[0].purpose.is_detour
        if search.can_go_on and not isinstance(outcome, Refuted):
            self._waiting.keep(agenda, search)
            self._has_garbage = False
        return outcome


class _Search:
    """The next search of an agenda's first job."""

    def __init__(
        self,
        agenda: Agenda,
        store: AgendaStore,
        memo: _JobMemo,
        meter: Meter,
        make_room: Callable[[], None],
    ) -> None:
        """make_room: see `Pace`."""
        self._agenda = agenda
        self._store = store
        self._memo = memo
        self._meter = meter
        job = self._job = agenda.waiting[0]
        meter.begin_pass(job.reason)
        self._shortcuts = Shortcuts(job.next_search(), job.method.failed_shortcuts)
        search = self._search = self._shortcuts.search
        self._prospects = None
        if job.method.reduce_when_large and search.properties:
            find = partial(memo.groups_for, job)
            self._prospects = Prospects(job.current_plan, search, job.method.dropped, find)
        # A hunt does not look for the goals of `@reachable`.
        walkers = None if job.purpose is Purpose.PRECONDITIONS else memo.walkers
        self._pace = Pace(
            job,
            search,
            meter,
            walkers,
            self._prospects,
            has_ended=store.has_gone_on,
            make_room=make_room,
        )
        self._task: Task | None = None
        #: The `count_calls` of its system at the end of its latest turn.
        self._calls = 0

    @property
    def can_go_on(self) -> bool:
        """Whether it has kept its states. A call since its turn would not have tested its guesses."""
        task = self._task
        if not (task and task.continuation and task.continuation.go_on):
            return False
        return task.system.count_calls() == self._calls

    def begin_turn(self, agenda: Agenda) -> None:
        """Call this before it runs again."""
        self._agenda = agenda
        self._job = agenda.waiting[0]
        self._pace.turns = self._job.method.turns
        self._meter.is_violated = agenda.is_violated
        self._meter.continue_pass(agenda.tally, self._job.reason)

    def _new_task(self, plan: Plan, begun: float) -> Task:
        system = self._memo.system_for(self._job, self._search, plan)
        if self._prospects:
            system.model_cache.keeps_calls = self._prospects.expects_reuse
        # A checkpoint has the states of one search.
        may_wait = self._pace.takes_turns and not plan.request.is_stored
        return new_task(plan, system, self._search, self._meter, begun)._replace(
            pace=self._pace,
            replaced=self._shortcuts.replaced,
            may_drop_symmetry=not self._job.method.symmetry,
            continuation=Continuation() if may_wait else None,
        )

    def run(self, begun: float) -> Report:
        job = self._job
        plan = self._store.storing(job, self._search.narrow(job.current_plan))
        task = self._task = self._task or self._new_task(plan, begun)
        system = task.system
        merged_views = system.merged_views
        merged_views.incomplete.update(job.incomplete_fields)
        # A symmetry is verified only on the representatives.
        merged_views.is_relied_on = task.symmetry is not None
        try:
            with self._store.describing(self._agenda, plan, task, self._pace):
                return run_search(plan, self._search, task, job.method.field_corrections)
        finally:
            merged_views.is_relied_on = False
            system.assume_fields({})
            self._calls = system.count_calls()

    def conclude(self, report: Report) -> Outcome:
        prospects = self._prospects
        gives_way = report.exploration.stopped == StopReason("large")
        if _lacks_memory(report):
            self._meter.record(has_lacked_memory=True)
        if prospects and _needs_more_memory(report) and not self._store.stage.is_unread:
            gives_way = prospects.actual.can_reduce
        self._store.stage.move_on()
        tally = self._meter.tally
        turns = self._pace.turns
        is_attempt = self._job.purpose is Purpose.ATTEMPT
        if gives_way and prospects:
            if _lacks_memory(report):
                # The memoised calls of its system may be what has filled the memory.
                report = attrs.evolve(report, system=report.plan.system())
            self._memo.outgrown = report
            return GaveWay(report, self._memo.groups_for(self._job), tally=tally, turns=turns)
        if gives_way and not is_attempt:
            return GaveWay(report, tally=tally, turns=turns)
        report, left_open = self._shortcuts.conclude(report)
        if is_attempt:
            report = on_own_network(self._agenda.main_job.detour_plan(), report)
        return Finished(report, left_open, tally=tally, turns=turns)

    def refute(self, error: Exception) -> Refuted:
        # If only a declaration of fields is incomplete, the stored states are still valid.
        if type(error) is not IncompleteFieldsError:
            self._store.stage.move_on()
        tally = self._meter.tally
        if not isinstance(error, WrongShortcutError):
            # The check may continue, although this has refuted the symmetry.
            tally = attrs.evolve(tally, covered_if_symmetric={})
        if isinstance(error, WrongGuessError):
            # How far that search came depends on its workers, so no report counts it.
            before = self._agenda.tally
            tally = attrs.evolve(tally, states=before.states, work=before.work)
        return Refuted(error, self._meter.is_shown, tally=tally, turns=self._pace.turns)


class _JobMemo:
    """What the searches of a job and its detours share, so that they need not compute it again."""

    def __init__(self, plan: Plan) -> None:
        self.plan = plan
        #: It has the processes that take walks.
        self.stack = ExitStack()
        #: The plain search that has given way.
        self.outgrown: Report | None = None

    def groups_for(self, job: Job) -> Groups:
        if job.method.has_wrong_groups:
            return ()
        return job.current_plan.found_groups or self._found_groups

    @cached_property
    def _found_groups(self) -> Groups:
        return find_groups(self.plan)

    def system_for(self, job: Job, search: PlannedSearch, plan: Plan) -> System:
        """A new system, or that of the plain search with its memoised calls."""
        earlier = self.outgrown
        # The other reductions derive their assumptions from all calls so far, so with those of the
        # plain search their counts would depend on how far it came.
        may_reuse = search.reductions <= {SYMMETRY} and not job.purpose.is_detour
        has_failed = job.method.dropped or job.method.has_wrong_groups
        if earlier and may_reuse and not has_failed and earlier.plan.properties == plan.properties:
            return earlier.system
        return plan.system()

    @cached_property
    def walkers(self) -> SideWalkers:
        request = self.plan.request
        walks = self._walker(HUNT_IN_MODEL) if request.limits.work is None else None
        mode = attrs.evolve(EPISODES_ONLY, ends_at_finding=request.until == "violated")
        return SideWalkers(walks, self._walker(mode) if request.episodes == "also" else None)

    def _walker(self, mode: Mode) -> SideWalker:
        plan = self.plan
        # The states of real code are keys into a table of this process.
        can_share = plan.can_share_walks and plan.subject.is_pure
        start_helpers = partial(self._start_helpers, mode) if can_share else None
        return SideWalker(
            plan.system, plan.properties, plan.request.limits.depth, mode, start_helpers
        )

    def _start_helpers(self, mode: Mode) -> Helpers:
        # Imported late, because only a long search needs processes.
        from splitbrain.checks.hunt_runner.side_workers import SideWorkers

        return SideWorkers(self.stack, self.plan, mode)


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
