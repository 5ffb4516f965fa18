"""Offers `splitbrain prove` for an @at_rest property that a search has left undecided.

The check itself never depends on the solver, so neither does this advice.
"""

import shlex
from collections.abc import Iterator, Mapping
from typing import Any

from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report
from splitbrain.cli.reports.next_step import NextStep
from splitbrain.proofs.trusted.coverage import DISK_BUDGETS, may_cover_at_rest
from splitbrain.search.monitor import Verdict
from splitbrain.semantics.environment import Environment

#: A proof depends on these rules, and the command takes them from the model.
_RULES = ("cuts", "detector")


def proof_advice(report: Report, options: Mapping[str, Any]) -> Iterator[NextStep]:
    """The command for the first such property, if there is one. options: those of `choose`."""
    plan = report.plan
    if not _has_provable_faults(plan):
        return
    for result in report.results:
        prop = result.property.declared
        is_open = result.verdict is Verdict.UNDETERMINED and result.property.name == prop.name
        if is_open and may_cover_at_rest(plan.protocol, prop):
            command = _command(plan, prop.name, options)
            yield NextStep(command, "to try a proof for this size (needs the extra `proofs`)")
            return


def _has_provable_faults(plan: Plan) -> bool:
    own = plan.protocol.world() or Environment()
    if any(getattr(each.budget, name) for each in (own, plan.environment) for name in DISK_BUDGETS):
        return False
    return all(getattr(plan.environment, rule) == getattr(own, rule) for rule in _RULES)


def _command(plan: Plan, name: str, options: Mapping[str, Any]) -> str:
    words = ["splitbrain", "prove", options["model"], "--property", name]
    if options["nodes"]:
        words += ["--nodes", str(plan.protocol.nodes)]
    for setting in options["settings"]:
        words += ["--set", setting]
    # The run that shows that the proof is not vacuous may need the faults and requests.
    for budget, times in plan.environment.budget.plain().items():
        if options.get(budget):
            words += [f"--{budget.replace('_', '-')}", str(times)]
    return shlex.join(words)
