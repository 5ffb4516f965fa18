"""Finds the plan and the system in which a stored trace shows its claim.

A trace stores neither the reductions of its search nor the form of its views, and threaded code does
not always repeat a run. So there may be several attempts. Each format only matches its own steps.
"""

from collections.abc import Callable, Iterable, Iterator
from typing import TypeVar

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.errors import ModelError
from splitbrain.search.hunt.baseline import is_same_explanation
from splitbrain.search.repeating import FRESH_NODE_TRIES
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.subject import subject_of
from splitbrain.traces.formats.schedule import Schedule
from splitbrain.traces.plain import MODEL_ERROR
from splitbrain.traces.replay import Replay
from splitbrain.traces.trace import Trace

Found = TypeVar("Found")


@attrs.frozen
class Attempt[Found]:
    """One replay of a stored trace."""

    plan: Plan
    system: System
    outcome: Replay
    #: What the format keeps of the run.
    found: Found


#: Replays a stored trace on one system of a plan.
ReplayOn = Callable[[Plan, System], Attempt[Found]]


class TraceOpener:
    """The plans and systems in which a trace may have been found.

    Args:
        plan: The plan that the trace describes.
        prefers_keys: Try real code with its state keys first, so that a search can continue the run.

    Raises:
        UsageError: The model does not allow that plan.
    """

    def __init__(self, stored: Trace | Schedule, plan: Plan, *, prefers_keys: bool = False) -> None:
        self._stored_reason = stored.reason
        # A trap and a failed call are only recognised in states that have keys.
        self._needs_keys = stored.trap is not None or stored.property == MODEL_ERROR
        #: The plan that is tried first.
        self.plan = plan if prefers_keys or self._needs_keys else plan.for_single_runs()
        self._systems = list(self.plan.replay_systems())

    def best_attempt(self, replay_on: ReplayOn[Found]) -> Attempt[Found]:
        """The first attempt that succeeds, or else the one that gets furthest."""
        attempt = best_of(self._attempts(self.plan, self._systems, replay_on))
        if attempt.outcome.ok:
            return attempt
        return self._in_earlier_form(replay_on) or attempt

    def best_attempt_on_plan(self, replay_on: ReplayOn[Found]) -> Attempt[Found]:
        """Like `best_attempt`, but without fresh nodes or earlier views."""
        return best_of(replay_on(self.plan, system) for system in self._systems)

    def _attempts(
        self, plan: Plan, systems: Iterable[System], replay_on: ReplayOn[Found]
    ) -> Iterator[Attempt[Found]]:
        try:
            yield from (replay_on(plan, system) for system in systems)
        except ModelError:
            # With keys, code that diverges is an error. It stands unless fresh nodes succeed.
            if plan.subject.merges_states:
                yield from self._on_fresh_nodes(plan, replay_on)
            raise
        yield from self._on_fresh_nodes(plan, replay_on)

    def _on_fresh_nodes(self, plan: Plan, replay_on: ReplayOn[Found]) -> Iterator[Attempt[Found]]:
        """Threaded code may diverge now and then, so live nodes get further tries."""
        if self._needs_keys:
            return
        for _ in range(FRESH_NODE_TRIES - 1):
            fresh = plan.for_single_runs()
            if fresh.subject.merges_states:
                return
            yield replay_on(fresh, next(fresh.replay_systems()))

    def _in_earlier_form(self, replay_on: ReplayOn[Found]) -> Attempt[Found] | None:
        """An attempt on real code with the views of an earlier release."""
        # Views matter only to a claim.
        if not (self.plan.subject.can_export and self.plan.properties):
            return None
        from splitbrain.migrations.view_forms import earlier_view_forms

        system = self.plan.system()
        for form in earlier_view_forms(system.views(next(system.initial_states()))):
            earlier = self.plan.with_view_form(form)
            try:
                attempt = best_of(self._attempts(earlier, earlier.replay_systems(), replay_on))
            except ModelError:
                # The property is not written for this form.
                continue
            finally:
                earlier.subject.close()
            if self._has_stored_claim(attempt.outcome):
                return attempt
        return None

    def _has_stored_claim(self, outcome: Replay) -> bool:
        """A property written for keys may fail on pairs for another reason, even if repaired."""
        if not (outcome.ok and outcome.claim):
            return False
        return is_same_explanation(outcome.claim.reason, self._stored_reason)


def as_stored(prop: Property, model: Protocol, reason: str) -> Property:
    """A property as it was defined when a trace with this reason was stored."""
    if not subject_of(model).can_export:
        return prop
    from splitbrain.migrations.adapter_runs import stored_property

    return stored_property(prop, reason)


def best_of[Found](attempts: Iterable[Attempt[Found]]) -> Attempt[Found]:
    """The first attempt that succeeds, after which no more are made, or the one that gets furthest."""
    failed = []
    for attempt in attempts:
        if attempt.outcome.ok:
            return attempt
        failed.append(attempt)
    return max(failed, key=lambda attempt: attempt.outcome.departs or 0)
