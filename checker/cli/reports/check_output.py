"""Prints the result of a single search of `splitbrain check`, as text or as JSON."""

from typing import TYPE_CHECKING, NamedTuple

import click

from splitbrain.checks.combinations import SPILL
from splitbrain.checks.gate import Gate
from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import is_allowed
from splitbrain.checks.report import Report
from splitbrain.checks.vacuity import is_idle
from splitbrain.cli.click_extensions import WORDS
from splitbrain.cli.options.check_arguments import CheckArguments
from splitbrain.cli.options.checkpoint import resumption
from splitbrain.cli.options.search_options import without_single_search_options
from splitbrain.cli.options.selection import Selection
from splitbrain.cli.output import print_json
from splitbrain.cli.reports.answers import answer
from splitbrain.cli.reports.json_report import summary
from splitbrain.cli.reports.long_check import LongCheck
from splitbrain.cli.reports.nearby_bugs import nearby_bugs
from splitbrain.cli.reports.next_step import NextStep, changed_command, drawing_step
from splitbrain.cli.reports.pictures import Pictures
from splitbrain.search.monitor import Verdict
from splitbrain.traces.characters import printable

if TYPE_CHECKING:
    from splitbrain.failures.sweeping import Sweep


class CheckOutcome(NamedTuple):
    """All that a check has found and written."""

    plan: Plan
    selected: Selection
    report: Report
    #: If configuration files allow several clusters, the results of all. `report` is of one of them.
    sweep: Sweep | None
    #: The decision of --ci.
    gate: Gate | None
    pictures: Pictures
    long_check: LongCheck

    @property
    def exit_code(self) -> int:
        """That of the most specific result, unless it is 0 and a file could not be written."""
        decisive = self.gate or self.sweep or self.report
        return self.pictures.exit_code(decisive.exit_code)


def print_outcome(outcome: CheckOutcome, arguments: CheckArguments) -> None:
    """Print the result on stdout, and advice on stderr."""
    if arguments.prints_json:
        _print_json(outcome, arguments)
    else:
        _print_text(outcome, arguments)


def _print_json(outcome: CheckOutcome, arguments: CheckArguments) -> None:
    facts = summary(outcome.report, outcome.selected, outcome.pictures)
    if outcome.sweep:
        facts |= answer(outcome.selected, outcome.sweep)
    elif names := outcome.selected.display_names:
        facts["hosts"] = dict(names)
    if gate := outcome.gate:
        facts["ci"] = {"passed": not gate.reasons, "reasons": list(gate.reasons)}
        if gate.shortfall:
            facts["ci"]["shortfall"] = gate.shortfall
    print_json(outcome.exit_code, {"command": "check", **facts})
    _print_advice(outcome, arguments)


def _print_text(outcome: CheckOutcome, arguments: CheckArguments) -> None:
    # Importing Rich takes longer than many searches.
    from splitbrain.cli.reports.text_report import print_gate, print_report, print_verdict

    report = outcome.report
    selected = outcome.selected
    print_report(report, selected, outcome.pictures.files, outcome.sweep, arguments.verbose)
    if arguments.verbose and report.verdict is Verdict.HOLDS and not selected.configuration:
        _print_nearby_bugs(outcome.plan)
    ways_on = outcome.long_check.ways_on(report)
    next_step = ways_on.step
    for line in ways_on.lines:
        click.echo(printable(line))
    _print_advice(outcome, arguments)
    if outcome.gate:
        print_gate(outcome.gate)
    # Another hunt may not find the same run.
    if report.verdict is Verdict.VIOLATED and report.kind.is_exhaustive and not arguments.out:
        next_step = drawing_step()
    if _may_go_deeper(outcome):
        next_step = _deep_step(outcome.plan)
    print_verdict(report, selected, outcome.sweep, next_step)


def _deep_step(plan: Plan) -> NextStep | None:
    # A deep check refuses a derived form, because it chooses those itself.
    if any(prop.name != prop.declared.name for prop in plan.properties):
        return None
    words = without_single_search_options(click.get_current_context().meta[WORDS])
    command = changed_command([*words, "--deep"], {})
    return NextStep(command, "to search for the faults, sizes and bounds that break the model")


def _may_go_deeper(outcome: CheckOutcome) -> bool:
    """Whether the result is "holds", or nothing has happened, in a model to which --deep applies."""
    selected = outcome.selected
    report = outcome.report
    # A standby does nothing until a fault occurs.
    awaits_fault = report.verdict is Verdict.VACUOUS and is_idle(
        report.plan, report.system, report.exploration
    )
    if outcome.exit_code and not awaits_fault:
        return False
    if outcome.gate or selected.configuration or selected.start:
        return False
    subject = outcome.plan.subject
    can_fail = any(prop.kind != "reachable" for prop in outcome.plan.properties)
    return subject.has_plain_states and subject.nodes_are_processes and can_fail


def _print_advice(outcome: CheckOutcome, arguments: CheckArguments) -> None:
    """Print on stderr which files are missing, and how to continue the search or accept a finding."""
    outcome.pictures.report()
    _suggest_spill(outcome.plan, arguments.named, outcome.report)
    _print_resumption(outcome.plan, outcome.report)
    if arguments.hunting.findings and not arguments.hunting.accept:
        _print_acceptance(outcome.report)


def _print_acceptance(report: Report) -> None:
    # Imported late, for the start-up time of other checks.
    from splitbrain.runs.accept_advice import advice_for_command, has_findings

    if has_findings(report):
        click.echo(advice_for_command(click.get_current_context().meta[WORDS]), err=True)


def _print_nearby_bugs(plan: Plan) -> None:
    if line := nearby_bugs(plan):
        click.echo(line)


def _suggest_spill(plan: Plan, named: set[str], report: Report) -> None:
    """Print how a breadth-first search that ran out of memory can get further."""
    request = plan.request
    stopped = report.exploration.stopped
    if not stopped or stopped.kind != "memory":
        return
    if request.sharding and request.sharding.spill:
        click.echo("the model's tables cannot move to disk: raise --max-memory", err=True)
    elif not request.sharding and report.engine == "table" and is_allowed(plan, {*named, SPILL}):
        click.echo("to continue on disk when memory is full, add --spill DIR", err=True)


def _print_resumption(plan: Plan, report: Report) -> None:
    """Print the command that resumes an unfinished search, if there is a checkpoint."""
    kept = plan.request.checkpoints
    stopped = report.stopped
    if kept is None or stopped is None or stopped.kind == "decided" or not kept.exists():
        return
    words = click.get_current_context().meta[WORDS]
    click.echo(f"to resume: {resumption(words, kept, stopped)}", err=True)
