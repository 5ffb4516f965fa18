"""Replays a trace whose property is violated only with the views of an earlier release."""

from collections.abc import Callable
from typing import TypeVar

from splitbrain.checks.plan import Plan
from splitbrain.errors import ModelError
from splitbrain.search.hunt.baseline import is_same_explanation
from splitbrain.traces.replay import Replay

Attempt = TypeVar("Attempt")


def in_earlier_form(
    plan: Plan,
    stored_reason: str,
    replay: Callable[[Plan], Attempt],
    outcome_of: Callable[[Attempt], Replay],
) -> tuple[Plan, Attempt] | None:
    """The first such form in which a trace replays, if its failed replay depended on the form."""
    subject = plan.subject
    if not subject.form_evidence.ambiguous:
        return None
    system = plan.system()
    for form in subject.earlier_view_forms(system.views(next(system.initial_states()))):
        earlier = plan.with_view_form(form)
        try:
            attempt = replay(earlier)
        except ModelError:
            # The property is not written for this form.
            continue
        finally:
            earlier.subject.close()
        if _has_stored_claim(outcome_of(attempt), stored_reason):
            return earlier, attempt
    return None


def _has_stored_claim(outcome: Replay, stored_reason: str) -> bool:
    """A property that is written for keys may fail on pairs for another reason, even if repaired."""
    if not (outcome.ok and outcome.claim):
        return False
    return is_same_explanation(outcome.claim.reason, stored_reason)
