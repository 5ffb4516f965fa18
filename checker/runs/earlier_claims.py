"""Helps to replay a trace whose property is violated only with the views of an earlier release."""

from collections.abc import Iterator

from splitbrain.checks.plan import Plan
from splitbrain.search.hunt.baseline import is_same_explanation
from splitbrain.traces.replay import Replay


def earlier_plans(plan: Plan) -> Iterator[Plan]:
    """The plan in each earlier form, if a replay has shown that the property depends on the form."""
    subject = plan.subject
    if not subject.form_evidence.ambiguous:
        return
    system = plan.system()
    for form in subject.earlier_view_forms(system.views(next(system.initial_states()))):
        earlier = plan.with_view_form(form)
        try:
            yield earlier
        finally:
            earlier.subject.close()


def has_stored_claim(outcome: Replay, stored_reason: str) -> bool:
    """Whether a replay ends with the stored explanation.

    A property that is written for keys may fail on pairs for another reason, also in repaired code.
    """
    if not (outcome.ok and outcome.claim):
        return False
    return is_same_explanation(outcome.claim.reason, stored_reason)
