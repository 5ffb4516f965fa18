"""Runs a check: one loop over its agenda."""

from contextlib import closing
from time import monotonic

from splitbrain.checks.agenda import first_agenda
from splitbrain.checks.passing import report_of
from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import plan_searches
from splitbrain.checks.report import Report
from splitbrain.checks.revision import revised
from splitbrain.checks.run import Runner
from splitbrain.checks.stored_agenda import AgendaStore
from splitbrain.search.api import Progress


def check(plan: Plan, progress: Progress | None = None, begun: float | None = None) -> Report:
    """Search, and report a verdict on each property and any error in the model.

    begun: the `time.monotonic` value from which the time limit counts.

    Raises UsageError or UnsoundError if the planner refuses the options, and any error of a search that
    `revised` cannot avoid, such as the UnsoundError for a wrong `symmetric()` under `--symmetry`.
    """
    begun = monotonic() if begun is None else begun
    plan.subject.check_declarations()
    # The planner refuses options before anything is built.
    plan_searches(plan)
    # A build does not count against the time limit.
    begun += plan.subject.prepare(since=begun)
    agenda = first_agenda(plan)
    memory = plan.request.limits.memory
    with AgendaStore(plan) as store, closing(Runner(store, progress, begun, memory)) as runner:
        while agenda.next_job():
            agenda = store.resumed(runner.prepared(agenda))
            agenda = revised(agenda, runner.run(agenda))
        report = report_of(agenda)
        store.keep_if_unfinished(report)
    return report
