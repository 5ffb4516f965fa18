"""After a plain check holds or is idle: a short look for a tolerated fault that breaks the model."""

import sys
from contextlib import redirect_stdout
from time import monotonic
from typing import NamedTuple

from splitbrain.checks.grades import Grade
from splitbrain.checks.report import Report
from splitbrain.checks.summary import is_short
from splitbrain.cli.options.check_arguments import CheckArguments
from splitbrain.cli.options.deep_options import effort_for, space_of
from splitbrain.cli.options.selection import Selection
from splitbrain.cli.reports.next_step import NextStep
from splitbrain.cli.reports.status import StatusLine
from splitbrain.deep.coverage import row_title
from splitbrain.deep.ledger import DeepListener
from splitbrain.deep.next_steps import next_steps
from splitbrain.deep.schedule import deep_table
from splitbrain.deep.table import Table
from splitbrain.deep.wording import causes_of, has_faults
from splitbrain.traces.scope import listed

#: The counted work usually ends the look long before this. A slow handler must not delay a verdict.
MAX_SECONDS = 15.0


class Look(NamedTuple):
    """The result of a short look."""

    #: What it has tried or found.
    remarks: list[str]
    #: If a fault breaks the model: what replaces the plain verdict, and the sentence after that.
    verdict: str = ""
    sentence: str = ""
    next_step: NextStep | None = None


def short_look(arguments: CheckArguments, selected: Selection, report: Report) -> Look:
    """Search other scopes briefly. It raises nothing, because the plain result stands."""
    effort = effort_for(arguments)
    deadline = min(effort.deadline or float("inf"), monotonic() + MAX_SECONDS)
    # Starting workers would take much of the time.
    effort = effort._replace(workers=1, deadline=deadline, is_short=True)
    try:
        space = space_of(arguments, selected)
        with redirect_stdout(sys.stderr), StatusLine() as status:
            table = deep_table(space, effort, DeepListener(status.show), report)
    except Exception as error:
        return Look([f"other faults were not tried: {error}"])
    if table.failures:
        return _failure(table, report)
    if table.is_interrupted:
        return Look(["the look at other faults was interrupted"])
    if table.blocking_doubts:
        return Look([f"{table.failure_text(table.blocking_doubts[0])}; --deep shows why"])
    if table.verdict == "error" or table.lacks_losses:
        return Look([table.conclusion()])
    rows = [row for row in table.rows[1:] if row.grade in (Grade.HOLDS, Grade.SAMPLED)]
    if not rows:
        return Look([])
    tried = listed([row_title(row) for row in rows])
    return Look([f"also tried {tried}; it found no failure, which proves nothing"])


def _failure(table: Table, report: Report) -> Look:
    space = table.space
    finding = table.failures[0]
    held = "in this scope" if has_faults(report.plan) else "without faults"
    fails = "raises an exception" if finding.is_error else "fails"
    failure = table.failure_text(finding)
    if finding.is_error or finding.name in {prop.name for prop in report.plan.properties}:
        failure = f"{fails} with {causes_of(space, finding) or 'lower bounds'}"
    remarks = [table.failure_text(finding)]
    if finding.loss_remark:
        remarks.append(finding.loss_remark)
    with redirect_stdout(sys.stderr):
        remarks += next_steps(table)
    sentence = "The next step shows that run."
    verdict = f"{report.verdict} {held}, but {failure}"
    if not is_short(verdict, sentence):
        verdict = f"{report.verdict} {held}, but {fails} with other faults"
    step = NextStep(finding.command(space), "to see the failure")
    return Look(remarks, verdict, sentence, step)
