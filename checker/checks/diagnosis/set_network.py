"""Decides whether a set network is good advice for a model: for its resent messages, or for speed."""

from collections.abc import Generator, Sequence
from itertools import islice

import attrs

from splitbrain.checks.cheap_walks import SHORT_WALK_STEPS, STYLE_COUNT, monitored_walks, walk
from splitbrain.checks.plan import Plan, change_environment
from splitbrain.checks.planner import plan_searches
from splitbrain.errors import CallError
from splitbrain.search.deferred.explorer import LEAST_PROCESSES
from splitbrain.search.monitor import Monitor
from splitbrain.search.request import DEFERRED_REPLIES, REDUCTIONS
from splitbrain.semantics.environment import Environment
from splitbrain.semantics.reductions import Observes
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Envelope

_WALKS_TO_GOALS = 2 * STYLE_COUNT
SET_NETWORK = (
    "--network set keeps one copy of a resent message, but may lose, duplicate and reorder any"
    " message. Only safety properties see a loss."
)


def would_defer_replies(plan: Plan) -> bool:
    """Whether `--network set --reduce` would defer replies for all properties."""
    if not _can_become_set(plan.environment) or plan.continues_a_run:
        return False
    if len(plan.protocol.processes()) < LEAST_PROCESSES:
        return False
    environment = change_environment(plan.environment, {"network": "set"})
    changed = attrs.evolve(plan, environment=environment)
    changed = changed.searched(reduce=frozenset(REDUCTIONS), reduce_when_large=frozenset())
    try:
        schedule = plan_searches(changed)
    except Exception:
        # The planner refuses some options, and a plain check does not need a valid `symmetric()`.
        return False
    return all(DEFERRED_REPLIES in search.reductions for search in schedule.searches)


def reaches_all_goals(
    system: System, properties: Sequence[Property]
) -> Generator[None, None, bool]:
    """Return whether walks reach each `@reachable` goal and precondition. Yields after each step.

    A set network has every run of a bag network, so an invariant that holds there holds on both. But a
    duplicate can reach a goal that the model's own network never reaches, and so hide a vacuous pass.
    """
    monitor = Monitor(system, properties, system.folds)
    goals = {prop.name for prop in properties if prop.kind == "reachable"}
    with_preconditions = {prop.name for prop in properties if prop.may_be_silent}
    for _ in monitored_walks(system, monitor, _WALKS_TO_GOALS):
        if goals <= monitor.decided.keys() and with_preconditions <= monitor.non_vacuous:
            return True
        yield
    return False


def _can_become_set(environment: Environment) -> bool:
    """A set network has no order, and no budgets for drops and duplicates."""
    budget = environment.budget
    return environment.network == "bag" and not (budget.drops or budget.duplicates)


def suits_set_network(system: System) -> Generator[None, None, bool]:
    """Return whether no false alarm is to be expected from it. Yields after each step."""
    if not _can_become_set(system.environment):
        return False
    # A property or a bound would take the delivered messages for ones in flight.
    if Observes.MESSAGES in system.observed:
        return False
    for number in range(STYLE_COUNT):
        sent = set[Envelope]()
        delivered = dict[Envelope, None]()
        for action, state in islice(walk(system, number), SHORT_WALK_STEPS):
            yield
            sent.update(action.sends)
            if action.kind == "deliver" and action.envelope:
                delivered[action.envelope] = None
            # A message with a copy in flight can arrive again on either network.
            gone = (envelope for envelope in delivered if envelope not in state.flight)
            if any(_acts_again(system, state, envelope, sent) for envelope in gone):
                return False
    return True


def _acts_again(
    system: System, state: ClusterState, envelope: Envelope, sent: set[Envelope]
) -> bool:
    """Whether a late duplicate changes a local state, or causes a new message."""
    with_duplicate = attrs.evolve(state, flight=(envelope,))
    try:
        moves = system.moves_of(with_duplicate, "deliver", "", envelope)
    except CallError:
        return True
    return any(
        after.locals != state.locals or not sent.issuperset(action.sends) for action, after in moves
    )
