"""The ops of a plan and the steps of a trail, in the JSON form that a driver receives.

A node is an index into `System.ids`, and an event is an index into `EventTable.events`. Probabilities
are percentages, so that every language draws alike. An absent member is zero, false or empty.

A message has an *age*. It is 0 at first, and rises each time that the message is held back.
"""

from collections.abc import Sequence
from typing import Any, Literal, NamedTuple

Op = dict[str, Any]
Nodes = Sequence[int]
Events = Sequence[int]

#: A step of a trail: [code, node, origin, ordinal, number]. The code is an event, or one of those
#: below. A message is identified by its receiver, the number of the step that sent it, and its position
#: among that step's messages to this receiver. This survives the removal of other steps.
Step = list[int]
DELIVER = -1
DUPLICATE = -2
REBOOT = -3
WIPE = -4
LOOK = -5
LOOK_STEP = [LOOK, 0, 0, 0, 0]

#: The age at which a message of a slow type begins.
SLOW_AGE = 1_000
#: The size of a seed, which must survive a JSON library that has only floats.
SEED_BITS = 53


class Sample(NamedTuple):
    """The result of a look."""

    #: The length of the trail, including the look.
    length: int
    views: tuple[Any, ...]


class Until(NamedTuple):
    """The condition that ends an op early.

    leads, follows: some or none of the nodes lead. commits: the sum of their versions has risen since
    the op began. answered: the latest operation of a client has an answer, or there was none.
    stepped: the op has taken a step.
    """

    condition: Literal["leads", "follows", "commits", "answered", "stepped"]
    nodes: Nodes = ()


def fire(events: Events, nodes: Nodes) -> Op:
    """Take a random one of these events at a random one of these nodes, if any is possible."""
    return {"op": "fire", "events": events, "nodes": nodes}


def fire_all(events: Events, nodes: Nodes) -> Op:
    """Try each event at each node, in random order."""
    return {"op": "fire", "events": events, "nodes": nodes, "all": True}


def deliver(
    senders: Nodes, receivers: Nodes, count: int, until: Until | None = None, **options: int
) -> Op:
    """Deliver at most `count` messages of age 0, oldest first. The options are:

    age: deliver those of at least this age instead. reorder: the percentage that is chosen at random.
    delay: the percentage that is held back instead. duplicate: the percentage that leaves a copy.
    """
    op = {"op": "deliver", "senders": senders, "nodes": receivers, "count": count, **options}
    return _ending(op, until)


def hold(senders: Nodes, receivers: Nodes) -> Op:
    """Raise the age of the messages in flight."""
    return {"op": "hold", "senders": senders, "nodes": receivers}


def release(senders: Nodes, receivers: Nodes, skipped: int = 0) -> Op:
    """Give the messages in flight the age 0, except for this number of the oldest."""
    return {"op": "release", "senders": senders, "nodes": receivers, "count": skipped}


def slow_types(percentage: int) -> Op:
    """Make this share of the types of messages slow that are not yet known. 0 makes all fast."""
    return {"op": "slow", "delay": percentage}


def prompt(events: Events, nodes: Nodes) -> Op:
    """Fire these timers now and after each input of these nodes, for as long as they are enabled."""
    return {"op": "prompt", "events": events, "nodes": nodes}


def reboot(nodes: Nodes, *, wipes: bool = False) -> Op:
    """Crash and restart a random one of these nodes.

    Args:
        wipes: Lose its disk, if the budget allows.
    """
    return {"op": "reboot", "nodes": nodes, "wipe": wipes}


def repeat(ops: Sequence[Op], count: int = 1, until: Until | None = None) -> Op:
    """Run ops in order, `count` times. The condition is tested before each."""
    return _ending({"op": "repeat", "ops": ops, "count": count}, until)


def mix(weighted: Sequence[tuple[Op, int]], count: int) -> Op:
    """Run `count` ops, which are drawn by their weights."""
    ops = [op for op, weight in weighted if weight]
    weights = [weight for _, weight in weighted if weight]
    return {"op": "repeat", "ops": ops, "weights": weights, "count": count}


def look() -> Op:
    """Sample the views of all nodes."""
    return {"op": "look"}


def replay(steps: Sequence[Step]) -> Op:
    """Take those steps of a trail that are possible. No other op may precede it."""
    return {"op": "replay", "steps": steps}


def lift_limits() -> Op:
    """End the limits on steps, timeouts and requests, as a recovery phase does."""
    return {"op": "lift"}


def _ending(op: Op, until: Until | None) -> Op:
    if until:
        op["until"] = until.condition
        op["watch"] = until.nodes
    return op
