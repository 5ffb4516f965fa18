"""Finds the delays that a violation needs, by repeating the run with each late message on time."""

from collections.abc import Iterator, Mapping
from functools import partial

from splitbrain.runs.explanations.needed_faults import (
    avoids_violation,
    continued,
    fault_steps,
    holds_in,
    most_experiments,
)
from splitbrain.search.repeating import Matching
from splitbrain.search.runs import Run
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Envelope
from splitbrain.traces.trace import Trap


def try_delays(
    system: System, prop: Property, run: Run, trap: Trap | None, late: Mapping[int, int]
) -> Iterator[tuple[int, bool | None]]:
    """Yield late deliveries, latest first, with whether the violation needs their delay.

    That is None if it is unknown. The faults have the first claim on the step budget.

    Args:
        late: See `late_deliveries`.
    """
    # A witness has no cause to find, and a cycle that another order breaks may only be longer.
    if prop.kind == "reachable" or (trap and trap.fair):
        return
    left = max(0, most_experiments(system, run) - len(fault_steps(run)))
    steps = sorted(late, reverse=True)[:left]
    if not steps or holds_in(system, prop, run, trap):
        return
    for step in steps:
        changed = partial(_on_time, system, run, step, late[step])
        yield step, avoids_violation(system, prop, trap, changed)


def _on_time(system: System, run: Run, step: int, after: int, matching: Matching) -> Run | None:
    """The run with one delivery moved behind an earlier step; None if that cannot be carried out."""
    message = run[step][0].envelope
    wanted = (run[step], *run[after + 1 : step], *run[step + 1 :])
    changed = continued(system, run[: after + 1], wanted, matching)
    for (action, _), (taken, state) in zip(wanted, changed[after + 1 :], strict=True):
        if taken:
            continue
        # The message cannot be on time, or a step is missing only because of the experiment.
        if not system.is_within(state) or action.envelope == message:
            return None
        if action.envelope and _is_queued(system, state, action.envelope):
            return None
    return changed


def _is_queued(system: System, state: ClusterState, wanted: Envelope) -> bool:
    """Whether a message of this class waits behind another, such as the reply that is now early."""
    deliverable = set(system.network.deliverable(state.flight))
    return any(
        (each.src, each.dst, type(each.message)) == (wanted.src, wanted.dst, type(wanted.message))
        for each in state.flight
        if each not in deliverable
    )
