"""The default of a single check, from the command line or from Python: reduce once it proves large.

`checks/pace.py` decides when that is. Catalogue rows, failure tables and sweeps choose their own
reductions.
"""

from collections.abc import Collection

from splitbrain.checks.combinations import REFUSED, RULES
from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import options_of
from splitbrain.search.request import REDUCTIONS, SYMMETRY


def with_default_reductions(plan: Plan, named: Collection[str] = ()) -> Plan:
    """The plan with `--auto-reduce`, unless that option would be refused.

    Args:
        named: The options that the request does not show, such as "--no-reduce".
    """
    present = {*named, *options_of(plan.request)}
    refusals = (rule for rule in RULES if rule.effect is REFUSED)
    if any("--auto-reduce" in rule.subjects and present & {*rule.conditions} for rule in refusals):
        return plan
    return plan.searched(reduce_when_large=permitted_reductions(named))


def permitted_reductions(named: Collection[str]) -> frozenset[str]:
    """All reductions but those that these options exclude."""
    excluded = {SYMMETRY} if "--no-symmetry" in named else set()
    return frozenset(REDUCTIONS) - excluded
