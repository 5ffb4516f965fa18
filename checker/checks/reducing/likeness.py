"""Finds the processes that a model treats alike, although it has no `symmetric()`.

The groups are only a guess. A search verifies them as it verifies a declaration, and the check goes on
without them if that fails. The tests of this module only make a wrong guess cheap. They have systems of
their own, because the calls of a search decide its other reductions.
"""

from contextlib import suppress
from itertools import islice

import attrs

from splitbrain.checks.cheap_walks import STYLE_COUNT, monitored_walks
from splitbrain.checks.plan import Groups, Plan
from splitbrain.checks.reducing.gain import StateAt
from splitbrain.errors import ModelError, NotApplicableError
from splitbrain.host.undo import restoring
from splitbrain.search.monitor import Monitor
from splitbrain.search.reductions.symmetry import Symmetry, count_renamings
from splitbrain.search.request import SYMMETRY
from splitbrain.search.sources import is_shipped
from splitbrain.semantics.calls.beginnings import process_ids
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped, Watchdog
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.values import Id

_WALK_COUNT = 2 * STYLE_COUNT
#: Six processes have this many. In the worst case, a state and a call each cost all renamings.
MAX_RENAMINGS = 720
#: Each test takes the steps of this many states, from the newer half of the search.
SAMPLED_STATES = 8


def candidate_groups(plan: Plan) -> Groups:
    """The processes of each kind, if the check may look for a symmetry among them."""
    model = type(plan.protocol)
    request = plan.request
    if request.has_stored_counts or model.symmetric is not Protocol.symmetric:
        return ()
    if SYMMETRY not in request.reduce | request.reduce_when_large and not request.symmetry:
        return ()
    # A shipped model declares each symmetry that is worth its verification.
    if is_shipped(model) and not request.symmetry:
        return ()
    if not plan.subject.has_plain_states:
        return ()
    roles: dict[str, list[Id]] = {}
    for id in process_ids(plan.protocol):
        roles.setdefault(id.kind, []).append(id)
    return tuple(tuple(role) for role in roles.values() if len(role) > 1)


def find_groups(plan: Plan) -> Groups:
    """The part of each of the `candidate_groups` that the model treats alike in some walks."""
    roles = candidate_groups(plan)
    if not roles:
        return ()
    system = plan.system()
    monitor = Monitor(system, plan.properties, system.folds)
    try:
        for _ in monitored_walks(system, monitor, _WALK_COUNT):
            pass
    except ModelError:
        # The search reports that with a trace.
        return ()
    groups: list[tuple[Id, ...]] = []
    for role in roles:
        # The first or the last process is often special, as the first leader is.
        trials = (role, role[1:], role[:-1])
        groups += islice((each for each in trials if _are_alike(system, monitor, (each,))), 1)
    while count_renamings(groups) > MAX_RENAMINGS:
        largest = max(groups, key=len)
        groups[groups.index(largest)] = largest[:-1]
    return tuple(group for group in groups if len(group) > 1)


@restoring
def find_groups_in_time(plan: Plan, begun: float) -> Groups:
    """`find_groups` outside a search. There are none at a resource limit, which the search reports."""
    limits = plan.request.limits
    groups: Groups = ()
    with suppress(Stopped), Watchdog(limits.seconds, limits.memory, begun) as watchdog:
        groups = find_groups(plan)
    if watchdog.interrupted:
        raise KeyboardInterrupt
    return groups


def _are_alike(system: System, monitor: Monitor, groups: Groups) -> bool:
    try:
        symmetry = Symmetry(system, proposed=groups)
        symmetry.verify(monitor, exhaustive=False)
    except Exception:
        # Besides UnsoundError, a class of the model may refuse a value with renamed ids.
        return False
    return symmetry.groups == groups


def require_alike(plan: Plan, state_at: StateAt) -> None:
    """Raise NotApplicableError if some stored states of a search refute its found groups."""
    system = plan.system()
    monitor = Monitor(system, plan.properties, system.folds)
    value = system.model_cache.value
    try:
        for number in range(SAMPLED_STATES, 2 * SAMPLED_STATES):
            stored = state_at(number / (2 * SAMPLED_STATES))
            state = attrs.evolve(
                stored,
                locals=tuple(map(value, stored.locals)),
                flight=tuple(map(value, stored.flight)),
            )
            monitor.on_state(state)
            system.successors(state, ())
    except ModelError:
        # The search has not expanded that state yet, and will report the error.
        return
    if not _are_alike(system, monitor, plan.found_groups):
        raise NotApplicableError(SYMMETRY, "the model does not treat those processes alike")
