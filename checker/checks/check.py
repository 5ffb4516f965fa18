"""Runs a check: one loop over its agenda."""

from contextlib import closing
from time import monotonic

import attrs

from splitbrain.checks.agenda import first_agenda
from splitbrain.checks.passing import report_of
from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import plan_searches
from splitbrain.checks.reducing.likeness import find_groups_in_time
from splitbrain.checks.report import Report
from splitbrain.checks.revision import revised
from splitbrain.checks.run import Runner
from splitbrain.checks.stored_agenda import AgendaStore
from splitbrain.search.api import Progress
from splitbrain.search.request import SYMMETRY


def check(plan: Plan, progress: Progress | None = None, begun: float | None = None) -> Report:
    """Search, and report a verdict on each property and any error in the model.

    begun: the `time.monotonic` value from which the time limit counts.

    Raises UsageError or UnsoundError if the planner refuses the options, and any error of a search that
    `revised` cannot avoid, such as the UnsoundError for a wrong `symmetric()` under `--symmetry`.
    """
    plan, begun = _prepared(plan, monotonic() if begun is None else begun)
    agenda = first_agenda(plan)
    with AgendaStore(plan) as store, closing(Runner(store, progress, begun)) as runner:
        while agenda.next_job():
            agenda = store.resumed(agenda)
            agenda = revised(agenda, runner.run(agenda))
        report = report_of(agenda)
        store.keep_if_unfinished(report)
    return report


def _prepared(plan: Plan, begun: float) -> tuple[Plan, float]:
    """The plan with the symmetry that it asks for, and the start of its time limit."""
    plan.subject.check_declarations()
    # The planner refuses options before anything is built.
    plan_searches(plan)
    # A build does not count against the time limit.
    begun += plan.subject.prepare(since=begun)
    if plan.request.symmetry or SYMMETRY in plan.request.reduce:
        plan = attrs.evolve(plan, found_groups=find_groups_in_time(plan, begun))
    return plan, begun
