"""Runs a check with its further searches, and gives a verdict for each property."""

from contextlib import ExitStack
from functools import partial
from time import monotonic

import attrs

from splitbrain.checks.agenda import Purpose, first_agenda
from splitbrain.checks.execution.tally import Tally
from splitbrain.checks.long_search import discard_interim_checkpoint
from splitbrain.checks.passing import report_of
from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import plan_searches
from splitbrain.checks.reducing.likeness import find_groups_in_time
from splitbrain.checks.report import (
    Report,
)
from splitbrain.checks.revision import revised
from splitbrain.checks.sequence import SearchSequence, Shared
from splitbrain.search.api import Counts, Progress
from splitbrain.search.hunt.modes import EPISODES_ONLY, HUNT_IN_MODEL, Mode
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SYMMETRY
from splitbrain.search.side_hunt.schedule import SideWalkers
from splitbrain.search.side_hunt.walker import Helpers, SideWalker


def check(plan: Plan, progress: Progress | None = None, begun: float | None = None) -> Report:
    """Search, and report a verdict on each property and any error in the model.

    begun: the `time.monotonic` value from which the time limit counts.

    Raises UsageError or UnsoundError if the planner refuses the options, and UnsoundError if symmetry
    reduction was requested for an asymmetric model.
    """
    begun = monotonic() if begun is None else begun
    plan.subject.check_declarations()
    agenda = first_agenda(plan)

    def tell(counts: Counts) -> None:
        assert progress
        is_tested = agenda.waiting[0].purpose in (Purpose.LAST_COPIES, Purpose.CRASHED_NODES)
        counts.violated |= bool(
            is_tested and agenda.report and agenda.report.verdict is Verdict.VIOLATED
        )
        progress(counts)

    try:
        while job := agenda.next_job():
            agenda = revised(agenda, _run_searches(job.plan, progress and tell, begun))
    except Exception:
        discard_interim_checkpoint(plan)
        raise
    report = report_of(agenda)
    if not _can_go_on(report):
        discard_interim_checkpoint(plan)
    return report


def _can_go_on(report: Report) -> bool:
    """Whether resuming the search could decide more."""
    exploration = report.exploration
    if exploration.complete or exploration.failure:
        return False
    verdicts = [result.verdict for result in report.results]
    return exploration.halted or not verdicts or Verdict.UNDETERMINED in verdicts


def _run_searches(plan: Plan, progress: Progress | None, begun: float) -> Report:
    # The planner refuses options before anything is built.
    plan_searches(plan)
    # A build does not count against the time limit.
    begun += plan.subject.prepare(since=begun)
    is_resumed = plan.request.checkpoints and plan.request.checkpoints.resume
    if (plan.request.symmetry or SYMMETRY in plan.request.reduce) and not is_resumed:
        plan = attrs.evolve(plan, found_groups=find_groups_in_time(plan, begun))
    with ExitStack() as stack:
        context = Shared(_walkers(stack, plan), Tally(), progress, begun)
        return SearchSequence(plan, context).run()


def _walkers(stack: ExitStack, plan: Plan) -> SideWalkers:
    request = plan.request
    walks = _walker(stack, plan, HUNT_IN_MODEL) if request.limits.work is None else None
    mode = attrs.evolve(EPISODES_ONLY, ends_at_finding=request.until == "violated")
    episodes = _walker(stack, plan, mode) if request.episodes == "also" else None
    return SideWalkers(walks, episodes)


def _walker(stack: ExitStack, plan: Plan, mode: Mode) -> SideWalker:
    # The states of real code are keys into a table of this process.
    can_share = plan.can_share_walks and plan.subject.is_pure
    start_helpers = partial(_start_helpers, stack, plan, mode) if can_share else None
    return SideWalker(plan.system, plan.properties, plan.request.limits.depth, mode, start_helpers)


def _start_helpers(stack: ExitStack, plan: Plan, mode: Mode) -> Helpers:
    # Imported late, because only a long search needs processes.
    from splitbrain.checks.hunt_runner.side_workers import SideWorkers

    return SideWorkers(stack, plan, mode)
