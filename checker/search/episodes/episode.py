"""One timeout, request, crash, restart or late wave, with its consequences.

The messages of one step are a *wave*. They arrive one by one, each followed by all that it causes.
When their sender sends again, it has had its quorum, and the rest of its wave is put off. That finds a
smallest quorum without knowing the roles or the quorum system.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from random import Random
from typing import NamedTuple

from splitbrain.search.episodes.position import Position, Trail
from splitbrain.search.episodes.screening import Scene, Screening
from splitbrain.search.episodes.settings import Settings
from splitbrain.search.episodes.step_kinds import StepKinds
from splitbrain.search.episodes.tables import LocalStep, Tables
from splitbrain.semantics.reductions.observations import Observes
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Envelope
from splitbrain.traces.faults import FAULT_STEPS

#: Ends the episode of a protocol whose messages never cease.
MAX_DELIVERIES = 60
#: The late waves that an episode tries, because most have no effect any more.
MAX_TRIED_WAVES = 4
#: The probability of each disk fault that the budget allows before a restart.
DISK_FAULT_PROBABILITY = 0.5
#: Beside the numbers of handlers, these stand for the other events that begin an episode.
_CRASH = -1
_RESTART = -2


class Stage(NamedTuple):
    """What the episodes of one round share."""

    tables: Tables
    screening: Screening
    #: None if no cell depends on them.
    kinds: StepKinds | None
    settings: Settings
    random: Random
    #: The most steps of a run.
    max_steps: int
    #: Receives each step.
    record: Callable[[LocalStep], None]
    #: Receives the properties that seem to fail at the end of a trail, and its fault state.
    suspect: Callable[[Iterable[Property], Trail, int], None]


class Episode:
    """A mutable position."""

    def __init__(self, stage: Stage, position: Position) -> None:
        self._stage = stage
        self._tables = stage.tables
        self._settings = stage.settings
        self._random = stage.random
        system = stage.tables.system
        self._network = system.network
        self._has_histories = bool(system.folds)
        # Otherwise a message that has no effect may as well stay in flight forever.
        self._takes_no_ops = position.flight is not None or Observes.STUTTERING in system.observed

        self._locals = [*position.locals]
        self._history = position.history
        self._world = position.world
        self._fault_state = stage.tables.fault_states[position.world]
        self._late = position.late
        self._flight = position.flight
        self._lives = [*position.lives]
        self._episodes = position.episodes + 1
        self._steps = position.steps
        #: The run so far. If the model raises an exception, it leads to that state.
        self.trail = position.trail
        #: The waves of this episode, the latest last. Each is delivered from its end.
        self._waves: list[tuple[int, list[int]]] = []
        #: Waves arrive in the order of these numbers, so that each phase has the same quorum.
        self._ranks: list[float] = []
        #: Whether the state is beyond a bound or the length of a run, and so has no successors.
        self._is_at_end = False

    def run(self) -> Iterator[Position]:
        """Yield each position at which the episode can be cut off."""
        self._draw_quorum()
        has_resumed = self._chance(self._settings.resuming) and self._resume()
        if not has_resumed and self._begin():
            if self._is_at_end:
                return
            yield self._position()
        elif not has_resumed:
            # All timeouts and requests are spent.
            self._resume()
        waves = self._waves
        for _ in range(MAX_DELIVERIES):
            while waves and not waves[-1][1]:
                waves.pop()
            if not waves:
                return
            is_cut_point = self._deliver_next()
            if self._is_at_end:
                return
            if is_cut_point:
                yield self._position()

    def _chance(self, probability: float) -> bool:
        return self._random.random() < probability

    def _choice(self, steps: list[LocalStep]) -> LocalStep:
        return steps[0] if len(steps) == 1 else self._random.choice(steps)

    def _position(self) -> Position:
        """All that is still in flight is put off."""
        in_flight = [(sender, tuple(messages)) for sender, messages in self._waves if messages]
        return Position(
            tuple(self._locals),
            self._history,
            self._world,
            (*self._late, *in_flight),
            self._flight,
            tuple(self._lives),
            self.trail,
            self._episodes,
            self._steps,
        )

    # -- the first step --------------------------------------------------------------------

    def _resume(self) -> bool:
        """Continue a late wave that still has an effect. Returns whether one was found."""
        late = self._late
        if not late:
            return False
        for index in self._random.sample(range(len(late)), min(MAX_TRIED_WAVES, len(late))):
            sender, messages = late[index]
            _, steps = self._arrival(self._random.choice(messages))
            if steps and (self._takes_no_ops or _has_effect(steps[0])):
                self._late = late[:index] + late[index + 1 :]
                self._add_wave(sender, messages)
                return True
        return False

    def _begin(self) -> bool:
        """Draw an event and then a node, so that a rare event is as likely as a common one."""
        random = self._random
        nodes_by_event = self._possible_events()
        while nodes_by_event:
            event = random.choice([*nodes_by_event])
            nodes = nodes_by_event[event]
            node = nodes.pop(random.randrange(len(nodes)))
            if not nodes:
                del nodes_by_event[event]
            if self._take_event(event, node):
                return True
        return False

    def _possible_events(self) -> dict[int, list[int]]:
        faults = self._fault_state
        has_request = faults.after_request is not None
        nodes_by_event: dict[int, list[int]] = {}
        for node, local in enumerate(self._locals):
            if node not in faults.down:
                for handler in self._tables.enabled[local, has_request]:
                    nodes_by_event.setdefault(handler, []).append(node)
        if faults.crashes:
            nodes_by_event[_CRASH] = [*faults.crashes]
        if faults.restarts:
            nodes_by_event[_RESTART] = [*faults.restarts]
        return nodes_by_event

    def _take_event(self, event: int, node: int) -> bool:
        """Returns whether it has taken a step."""
        if event == _RESTART:
            return self._restart(node)
        if event == _CRASH:
            if not self._take_fault("crash", node, self._fault_state.crashes):
                return False
            if self._chance(self._settings.rebooting):
                self._restart(node)
            return True
        steps = self._tables.firings[self._locals[node], event]
        if not steps:
            return False
        step = self._choice(steps)
        self._take(step, self._fault_state.after_request if step.kind == "request" else None)
        self._add_wave(node, step.sends)
        return True

    def _restart(self, node: int) -> bool:
        steps_before = self._steps
        for kind in self._fault_state.disk_faults:
            worlds = self._fault_state.disk_faults[kind]
            if node in worlds and self._chance(DISK_FAULT_PROBABILITY):
                self._take_fault(kind, node, worlds)
        self._take_fault("restart", node, self._fault_state.restarts)
        return self._steps > steps_before

    def _take_fault(self, kind: str, node: int, worlds: dict[int, int]) -> bool:
        """Returns whether it has taken a step.

        worlds: the next fault state for each node that may have this fault.
        """
        if self._is_at_end or node not in worlds:
            return False
        steps = self._tables.faults[self._locals[node], kind]
        if not steps:
            return False
        step = self._choice(steps)
        if kind in FAULT_STEPS and not self._is_assumed(step, worlds[node]):
            return False
        self._take(step, worlds[node])
        self._add_wave(node, step.sends)
        return True

    def _is_assumed(self, fault: LocalStep, world: int) -> bool:
        """Whether the model's assumptions allow a fault that leads to this fault state."""
        if not self._tables.system.assumptions:
            return True
        locals_ = [*self._locals]
        locals_[fault.node] = fault.after
        flight = self._flight
        if flight is not None:
            flight = self._network.put(flight, fault.effect.sends)
        down = self._tables.fault_states[world].down
        after = Scene(locals_, self._history, world, down, flight)
        return self._stage.screening.allows_fault(self._scene(self._locals), after)

    # -- its consequences ------------------------------------------------------------------

    def _draw_quorum(self) -> None:
        draw = self._random.random
        self._ranks = [draw() for _ in self._locals]

    def _add_wave(self, sender: int, messages: tuple[int, ...]) -> None:
        # The messages to one node arrive in the order in which they were sent.
        wave = [*reversed(messages)]
        if len(wave) > 1:
            ranks = self._ranks
            receivers = self._tables.receivers
            wave.sort(key=lambda message: ranks[receivers[message]])
        self._waves.append((sender, wave))

    def _put_off(self, sender: int, messages: Iterable[int]) -> None:
        self._late = (*self._late, (sender, tuple(messages)))

    def _arrival(self, message: int) -> tuple[int | None, list[LocalStep]]:
        """The message that must arrive next for this one to do so, and the outcomes of that.

        The first is None if a FIFO channel has already delivered this message, ahead of a later one.
        """
        tables = self._tables
        if self._flight is not None and self._network.kind == "fifo":
            envelope = tables.envelopes.values[message]
            dst, src = envelope.channel
            channel = [each for each in self._flight if each.dst == dst and each.src == src]
            if not any(each is envelope for each in channel):
                return None, []
            message = tables.envelopes.number(channel[0])
        node = tables.receivers[message]
        if node in self._fault_state.down:
            return message, []
        return message, tables.deliveries[self._locals[node], message]

    def _deliver_next(self) -> bool:
        """Deliver or put off one message. Returns whether that is worth a position."""
        sender, wave = self._waves[-1]
        wanted = wave.pop()
        message, steps = self._arrival(wanted)
        if message is None:
            return False
        if not steps or self._chance(self._settings.skipping):
            self._put_off(sender, (wanted,))
            return False
        if message != wanted:
            wave.append(wanted)
        step = self._choice(steps)
        if not (self._takes_no_ops or _has_effect(step)):
            return False
        if self._network.kind == "set":
            # It may arrive again.
            self._put_off(sender, (message,))
        history = self._history
        self._take(step)
        has_progressed = self._history != history
        if step.sends:
            has_progressed |= self._end_waves_of(step.node)
            if has_progressed and self._chance(self._settings.new_quorum):
                self._draw_quorum()
            self._add_wave(step.node, step.sends)
        # A position after a plain reply differs little from the one in which that has arrived.
        return has_progressed or len(step.sends) != 1

    def _end_waves_of(self, node: int) -> bool:
        """Put off the rest of what a node has sent. Returns whether it has sent in this episode."""
        has_sent = False
        for sender, rest in self._waves:
            if sender == node:
                has_sent = True
                if rest and self._chance(self._settings.cutting):
                    self._put_off(sender, reversed(rest))
                    rest.clear()
        return has_sent

    # -- one step --------------------------------------------------------------------------

    def _take(self, step: LocalStep, world: int | None = None) -> None:
        """world: the next fault state, if it changes."""
        stage = self._stage
        screening = stage.screening
        node = step.node
        before = None
        if screening.has_step_properties:
            before = self._scene(tuple(self._locals))
        self.trail = self.trail, step
        self._steps += 1
        stage.record(step)

        was_up = node not in self._fault_state.down
        if world is not None:
            self._world = world
            self._fault_state = self._tables.fault_states[world]
        self._locals[node] = step.after
        if self._has_histories:
            is_up = node not in self._fault_state.down
            change = self._history, step.before, step.after, was_up, is_up
            self._history = self._tables.next_histories[change]
        if self._flight is not None:
            if isinstance(step.subject, Envelope):
                self._flight = self._network.delivered(self._flight, step.subject)
            self._flight = self._network.put(self._flight, step.effect.sends)
        if stage.kinds:
            self._lives[node] = self._lives[node].after(stage.kinds.number(step))

        after = self._scene(self._locals)
        suspects = screening.failing_in(after)
        if before:
            suspects += screening.failing_on(before, step, after)
        if suspects:
            stage.suspect(suspects, self.trail, self._world)
        self._is_at_end = self._steps >= stage.max_steps or not screening.is_within_bounds(after)

    def _scene(self, locals_: Sequence[int]) -> Scene:
        return Scene(locals_, self._history, self._world, self._fault_state.down, self._flight)


def _has_effect(step: LocalStep) -> bool:
    return step.after != step.before or bool(step.sends)
