"""Runs plans on a `Walk`. The harnesses must make the same draws, in the same order."""

from collections import Counter
from collections.abc import Callable, Sequence
from math import inf
from typing import Any

import attrs

from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.plans.ops import (
    DELIVER,
    DUPLICATE,
    LOOK,
    LOOK_STEP,
    REBOOT,
    SLOW_AGE,
    WIPE,
    Events,
    Op,
    Sample,
    Step,
)
from splitbrain.search.hunt.scale import Scale
from splitbrain.search.hunt.view_fields import leads, version
from splitbrain.search.hunt.walk import Walk
from splitbrain.semantics.shares import UNLIMITED
from splitbrain.spec.protocol import Envelope

#: A prompt timer that is still enabled after this many firings is a clock, and not a queue of work.
MAX_FIRINGS = 5


class PlanDraws:
    """Knuth's linear congruential generator for MMIX, which is short in every language."""

    def __init__(self, seed: int) -> None:
        self._state = seed

    def below(self, size: int) -> int:
        """A random index."""
        self._state = (self._state * 6364136223846793005 + 1442695040888963407) % 2**64
        return (self._state >> 33) % size

    def chance(self, percentage: int) -> bool:
        """A percentage of 0 draws nothing."""
        return percentage > 0 and self.below(100) < percentage

    def weighted(self, weights: Sequence[int]) -> int:
        """An index, drawn by these weights."""
        rest = self.below(sum(weights))
        index = 0
        while rest >= weights[index]:
            rest -= weights[index]
            index += 1
        return index


@attrs.define(eq=False)
class _Message:
    envelope: Envelope
    sender: int
    receiver: int
    origin: int
    ordinal: int
    age: int


class PlanInterpreter:
    """Takes over a new walk. The system decides which steps the scope allows."""

    def __init__(
        self, walk: Walk, table: EventTable, scale: Scale, seed: int, max_steps: float = inf
    ) -> None:
        """max_steps: after this many steps of the trail, not counting looks, no op takes another."""
        self._walk = walk
        self._system = walk.system
        self._table = table
        self._scale = scale
        self._draws = PlanDraws(seed)
        self._max_steps = max_steps
        self._is_limited = True
        #: Whether a reboot only crashes its node once the restarts are spent. No driver does that.
        self.may_leave_down = False
        #: It includes a step that has raised an exception.
        self.trail: list[Step] = []
        self.samples: list[Sample] = []
        self._step_count = 0
        #: The first start of a node has the node as its number.
        self._next_number = len(walk.nodes)
        self._in_flight: list[_Message] = []
        self._slow_percentage = 0
        self._is_slow_type: dict[str, bool] = {}
        self._prompt_events: list[Events] = [() for _ in walk.nodes]
        self._clocks: set[int] = set()
        #: The node of the latest operation.
        self._caller: int | None = None
        self._order_initial_messages()
        self._collect_messages(origin=None)

    @property
    def views(self) -> Sequence[Any]:
        """The views at the latest look."""
        return self.samples[-1].views

    def run(self, plan: Sequence[Op]) -> None:
        """Run ops. The exceptions of the walk pass."""
        for op in plan:
            self._run_op(op)

    def _run_op(self, op: Op) -> None:
        match op["op"]:
            case "fire":
                self._fire(op)
            case "deliver":
                self._deliver(op)
            case "hold":
                for message in self._selected(op):
                    message.age += 1
            case "release":
                for message in self._selected(op)[op["count"] :]:
                    message.age = 0
            case "slow":
                self._slow_percentage = op["delay"]
                if not self._slow_percentage:
                    self._is_slow_type = dict.fromkeys(self._is_slow_type, False)
            case "prompt":
                for node in op["nodes"]:
                    self._prompt_events[node] = op["events"]
                    self._fire_prompt_events(node)
            case "reboot":
                node = op["nodes"][self._draws.below(len(op["nodes"]))]
                self._reboot(node, wipes=op["wipe"])
            case "repeat":
                self._repeat(op)
            case "look":
                self._look()
            case "replay":
                for step in op["steps"]:
                    self._replay(step)
            case "lift":
                self._lift_limits()
            case unknown:
                raise ValueError(f"unknown op {unknown}")

    # -- ops -------------------------------------------------------------------------------

    def _fire(self, op: Op) -> None:
        pairs = [(event, node) for node in op["nodes"] for event in op["events"]]
        while pairs:
            event, node = pairs.pop(self._draws.below(len(pairs)))
            if self._take_event(event, node):
                self._fire_prompt_events(node)
                if not op.get("all"):
                    return

    def _deliver(self, op: Op) -> None:
        draws = self._draws
        is_done = self._condition(op)
        min_age = op.get("age", 0)
        max_age = inf if min_age else 0
        for _ in range(op["count"]):
            messages = [m for m in self._selected(op) if min_age <= m.age <= max_age]
            if not messages or self._is_spent() or is_done():
                return
            message = messages[0]
            if draws.chance(op.get("reorder", 0)):
                message = messages[draws.below(len(messages))]
            if draws.chance(op.get("delay", 0)):
                message.age += 1
                continue
            self._clear_channel(message)
            if draws.chance(op.get("duplicate", 0)):
                self._duplicate(message, age=draws.below(2))
            self._take_delivery(message)

    def _repeat(self, op: Op) -> None:
        is_done = self._condition(op)
        for _ in range(op["count"]):
            parts = op["ops"]
            if op.get("weights"):
                parts = [parts[self._draws.weighted(op["weights"])]]
            for part in parts:
                if is_done():
                    return
                self._run_op(part)

    def _look(self) -> None:
        self.trail.append(LOOK_STEP)
        self.samples.append(Sample(len(self.trail), self._system.views(self._walk.state)))

    def _replay(self, step: Step) -> None:
        code, node, origin, ordinal, number = step
        self._next_number = max(self._next_number, number)
        if code == LOOK:
            self._look()
        elif code in (REBOOT, WIPE):
            self._reboot(node, wipes=code == WIPE)
        elif code not in (DELIVER, DUPLICATE):
            self._take_event(code, node)
        elif message := self._find_message(node, origin, ordinal):
            self._clear_channel(message)
            if code == DUPLICATE:
                self._duplicate(message, age=0)
            else:
                self._take_delivery(message)

    def _lift_limits(self) -> None:
        self._is_limited = False
        state = self._walk.state
        budget = attrs.evolve(state.world.budget, requests=UNLIMITED)
        self._walk.state = attrs.evolve(state, world=attrs.evolve(state.world, budget=budget))

    def _condition(self, op: Op) -> Callable[[], bool]:
        view = self._walk.view
        watched = op.get("watch", ())
        match op.get("until"):
            case "leads":
                return lambda: any(leads(view(node)) for node in watched)
            case "follows":
                return lambda: not any(leads(view(node)) for node in watched)
            case "commits":
                before = sum(version(view(node)) for node in watched)
                return lambda: sum(version(view(node)) for node in watched) > before
            case "answered":
                return self._is_answered
            case "stepped":
                step_count = self._step_count
                return lambda: self._step_count > step_count
        return lambda: False

    def _is_answered(self) -> bool:
        if self._caller is None:
            return True
        events = self._system.subject.client_events(self._walk.state.locals[self._caller])
        latest = max(reversed(events), key=lambda event: event.number)
        return bool(latest.outcome != "called")

    # -- single steps ----------------------------------------------------------------------

    def _take_event(self, index: int, node: int) -> bool:
        walk = self._walk
        event = self._table.events[index]
        assert event.handler
        local = walk.state.locals[node]
        if self._is_spent() or not self._system.model_cache.guard(event.handler, local):
            return False
        if not self._scale.allows(walk, event, node):
            return False
        if not self._take([index, node, 0, 0], self._system.ids[node], event.kind, event.name):
            return False
        if event in self._table.operations:
            self._caller = node
        return True

    def _fire_prompt_events(self, node: int) -> None:
        events = [event for event in self._prompt_events[node] if event not in self._clocks]
        always_enabled = set(events)
        for _ in range(MAX_FIRINGS):
            fired = [event for event in events if self._take_event(event, node)]
            if not fired:
                return
            always_enabled.intersection_update(fired)
        self._clocks |= always_enabled

    def _take_delivery(self, message: _Message) -> None:
        if self._is_spent():
            return
        self._in_flight.remove(message)
        step = [DELIVER, message.receiver, message.origin, message.ordinal]
        if self._take(step, message.envelope, "deliver", ""):
            self._fire_prompt_events(message.receiver)

    def _clear_channel(self, message: _Message) -> None:
        """In a FIFO channel, the messages ahead are lost, or delivered once that budget is spent."""
        if self._system.environment.network != "fifo":
            return
        for other in self._in_flight[: self._in_flight.index(message)]:
            if self._is_spent():
                return
            if (other.sender, other.receiver) != (message.sender, message.receiver):
                continue
            if self._move(other.envelope, "drop", ""):
                self._in_flight.remove(other)
            else:
                self._take_delivery(other)

    def _duplicate(self, message: _Message, age: int) -> None:
        if self._is_spent():
            return
        # A set network keeps every message anyway.
        is_free = self._system.environment.network == "set"
        if is_free or self._move(message.envelope, "duplicate", ""):
            self.trail.append(
                [DUPLICATE, message.receiver, message.origin, message.ordinal, self._next_number]
            )
            self._end_step()
            copy = attrs.evolve(message, age=age)
            self._in_flight.insert(self._in_flight.index(message) + 1, copy)

    def _reboot(self, node: int, *, wipes: bool) -> None:
        budget = self._walk.state.world.budget
        if self._is_spent() or not (budget.restarts or self.may_leave_down):
            return
        if not all(self._scale.allows(self._walk, e, node) for e in self._table.faults("crash")):
            return
        id = self._system.ids[node]
        code = WIPE if wipes and budget.lost_disks else REBOOT
        self.trail.append([code, node, 0, 0, self._next_number])
        if not self._move(id, "crash", "crash"):
            self.trail.pop()
            return
        if code == WIPE:
            self._move(id, "disk-lost", "disk-lost")
        self._move(id, "restart", "restart")
        self._end_step()
        self._fire_prompt_events(node)

    def _take(self, step: Step, subject: Any, kind: str, name: str) -> bool:
        self.trail.append([*step, self._next_number])
        if not self._move(subject, kind, name):
            self.trail.pop()
            return False
        self._end_step()
        return True

    def _move(self, subject: Any, kind: str, name: str) -> bool:
        moves = self._system.moves_of(self._walk.state, kind, name, subject, self._is_limited)
        # Real code has one outcome for each input.
        return bool(moves) and self._walk.take(moves[0])

    def _end_step(self) -> None:
        self._collect_messages(self._next_number)
        self._next_number += 1
        self._step_count += 1

    def _is_spent(self) -> bool:
        return self._is_limited and self._step_count >= self._max_steps

    # -- messages --------------------------------------------------------------------------

    def _order_initial_messages(self) -> None:
        """A state has its messages sorted by content, but a driver has them as they were sent."""
        tracked = {message.envelope: message for message in self._walk.in_flight}
        if not tracked or len(self._system.from_start(tuple(self._walk.run))) > 1:
            return
        (cluster,) = self._system.protocol.clusters()
        self._walk.in_flight = [tracked[envelope] for envelope in cluster.messages]

    def _collect_messages(self, origin: int | None) -> None:
        """Take the new messages from the walk. They are ordered by receiver."""
        ordinals = Counter[tuple[int, int]]()
        for sent in self._walk.in_flight:
            type_name = sent.type_name
            if type_name not in self._is_slow_type:
                self._is_slow_type[type_name] = self._draws.chance(self._slow_percentage)
            message = _Message(
                sent.envelope,
                sent.sender,
                sent.receiver,
                origin=sent.sender if origin is None else origin,
                ordinal=ordinals[sent.channel],
                age=SLOW_AGE if self._is_slow_type[type_name] else 0,
            )
            self._in_flight.append(message)
            ordinals[sent.channel] += 1
        self._walk.in_flight.clear()

    def _selected(self, op: Op) -> list[_Message]:
        senders = op["senders"]
        receivers = op["nodes"]
        return [m for m in self._in_flight if m.sender in senders and m.receiver in receivers]

    def _find_message(self, receiver: int, origin: int, ordinal: int) -> _Message | None:
        for message in self._in_flight:
            if (message.origin, message.receiver, message.ordinal) == (origin, receiver, ordinal):
                return message
        return None
