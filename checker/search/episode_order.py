"""Reorders the independent steps of a run, so that each episode of its outline is together.

A breadth-first search takes steps in the order of its successors, which interleaves unrelated
exchanges. The dependencies below only propose an order. It is used if the system takes the same
actions in that order, and reaches the same state.
"""

from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

from splitbrain.errors import CallError
from splitbrain.search.repeating import retaken
from splitbrain.search.runs import Run
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.values import same_items

#: A longer run keeps its order.
MOST_STEPS = 200
#: The number of partial orders that are extended by a further episode.
BEAM_WIDTH = 50


class _Step(NamedTuple):
    """What decides the place of a step. Steps are named by their numbers in the original run."""

    #: The steps that must come before it.
    needs: frozenset[int]
    #: For a delivery, the step that sent its message; 0 for the start.
    sent: int | None
    #: For a restart, the step before it at its process, whose episode it can continue.
    crashed: int | None


class _Access(NamedTuple):
    """The parts of a state that a step reads and writes."""

    reads: set[object]
    writes: set[object]


def ordered_by_episodes(system: System, run: Run, movable: int) -> Run:
    """The run with fewer episodes, or the run itself.

    Args:
        movable: The number of steps that may move. The state after them stays, and so does the rest.
    """
    if not 1 < movable <= MOST_STEPS:
        return run
    for pins_faults in (False, True):
        # The first step that stays is planned too, because it can continue an episode.
        steps = _steps(system, run[: movable + 2], movable, pins_faults=pins_faults)
        order = _best_order(steps)
        if _count_episodes(steps, order) >= _count_episodes(steps, sorted(steps)):
            break
        if earlier := _taken(system, run, order[:movable]):
            return (*earlier, *run[movable + 1 :])
    return run


def _taken(system: System, run: Run, order: Sequence[int]) -> Run | None:
    """The first steps of the run in another order; None unless they lead to the same state."""
    wanted = [run[number] for number in order]
    moves = [run[0]]
    try:
        taken = retaken(system, run[0][1], wanted, "content")
        for move, (action, _) in zip(taken, wanted, strict=True):
            if move is None or move[0] != action or move[1] == moves[-1][1]:
                return None
            moves.append(move)
    except CallError:
        # The search has not expanded every state on this way.
        return None
    return tuple(moves) if moves[-1][1] == run[len(order)][1] else None


def _steps(system: System, run: Run, movable: int, *, pins_faults: bool) -> dict[int, _Step]:
    steps: dict[int, _Step] = {}
    accesses: dict[int, _Access] = {}
    senders: dict[Envelope, list[int]] = {}
    for envelope in run[0][1].flight:
        senders.setdefault(envelope, []).append(0)
    for number, ((_, before), (action, after)) in enumerate(pairwise(run), 1):
        access = _access(system, before, action, after)
        is_fault = action.by_world or before.world.down != after.world.down
        if action.process is None or number > movable or (pins_faults and is_fault):
            access.writes.add("everything")
        needs = {other for other, earlier in accesses.items() if _depend(earlier, access)}
        sent = None
        if action.kind == "deliver":
            sent = _sender(senders, action.envelope, before, after)
            needs.update({sent} - {0})
        crashed = None
        if action.kind == "restart":
            crashed = max((n for n in needs if run[n][0].process == action.process), default=None)
        for envelope in action.sends:
            senders.setdefault(envelope, []).append(number)
        accesses[number] = access
        steps[number] = _Step(frozenset(needs), sent, crashed)
    return steps


def _sender(
    senders: dict[Envelope, list[int]],
    envelope: Envelope,
    before: ClusterState,
    after: ClusterState,
) -> int:
    """The step that sent a delivered message. Of equal messages, the oldest arrives first."""
    waiting = senders.get(envelope) or [0]
    is_consumed = after.flight.count(envelope) < before.flight.count(envelope)
    return waiting.pop(0) if is_consumed and len(waiting) > 1 else waiting[0]


def _access(system: System, before: ClusterState, action: Action, after: ClusterState) -> _Access:
    access = _Access({"everything", *action.reads}, {action.process})
    if action.peer is not None:
        access.reads.add(action.peer)
    for id, old, new in zip(system.model_cache.ids, before.locals, after.locals, strict=False):
        if old is not new:
            access.writes.add(id)
    # A message to a process that is down is discarded.
    access.reads.update(("is down", envelope.dst) for envelope in action.sends)
    access.writes.update(("is down", id) for id in before.world.down ^ after.world.down)
    if not same_items(before.history, after.history):
        access.writes.add("history")
    return access


def _depend(one: _Access, other: _Access) -> bool:
    return bool(one.writes & (other.reads | other.writes) or other.writes & one.reads)


def _best_order(steps: dict[int, _Step]) -> tuple[int, ...]:
    """A beam search for the order with the fewest episodes. It prefers the original order."""
    orders: list[tuple[int, ...]] = [()]
    while len(orders[0]) < len(steps):
        longer: dict[frozenset[int], tuple[int, ...]] = {}
        for order in sorted(orders):
            for first in _ready(steps, set(order)):
                extended = (*order, *_episode(steps, order, first))
                longer.setdefault(frozenset(extended), extended)
        orders = sorted(longer.values(), key=len, reverse=True)[:BEAM_WIDTH]
    return orders[0]


def _ready(steps: dict[int, _Step], done: set[int]) -> Iterator[int]:
    return (number for number, step in steps.items() if number not in done and step.needs <= done)


def _episode(steps: dict[int, _Step], earlier: Sequence[int], first: int) -> list[int]:
    """The longest episode that can begin with a step, after some others."""
    episode = [first]
    while True:
        ready = _ready(steps, {*earlier, *episode})
        following = next((step for step in ready if _continues(steps, episode, step)), None)
        if following is None:
            return episode
        episode.append(following)


def _continues(steps: dict[int, _Step], episode: Sequence[int], number: int) -> bool:
    step = steps[number]
    if step.sent is None:
        return step.crashed == episode[-1]
    return step.sent in episode or step.sent == steps[episode[0]].sent


def _count_episodes(steps: dict[int, _Step], order: Sequence[int]) -> int:
    episodes = [[order[0]]]
    for number in order[1:]:
        if _continues(steps, episodes[-1], number):
            episodes[-1].append(number)
        else:
            episodes.append([number])
    return len(episodes)
