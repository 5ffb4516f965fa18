"""The steps of a system as tables of small integers, which are filled on demand.

The numbers depend on the earlier rounds of a process, so only their equality may affect a search.
"""

from collections.abc import Callable, Hashable, Iterable
from typing import Any, NamedTuple

import attrs

from splitbrain.search.memo import Memo
from splitbrain.semantics.calls.invoke import Effect
from splitbrain.semantics.storage import memory
from splitbrain.semantics.system import System
from splitbrain.semantics.world import World
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.values import Id

#: The faults of `World.harms` that affect the disk of a crashed node.
DISK_FAULTS = ("disk-lost", "disk-damaged")


class Numbering[V]:
    """Numbers values in the order of their arrival."""

    def __init__(self, key: Callable[[V], Hashable] = id) -> None:
        self.values: list[V] = []
        self._key = key
        self._numbers: dict[Hashable, int] = {}

    def number(self, value: V) -> int:
        number = self._numbers.setdefault(self._key(value), len(self.values))
        if number == len(self.values):
            self.values.append(value)
        return number


class LocalStep(NamedTuple):
    """One outcome of an event at one node."""

    node: int
    #: The numbers of its local states, and those of the messages that it sends.
    before: int
    after: int
    sends: tuple[int, ...]
    #: The arguments with which `System.moves_of` finds the step again.
    kind: str
    name: str
    subject: Id | Envelope
    effect: Effect


class FaultState(NamedTuple):
    """What a `World` allows. Each dict maps a node to the number of the next fault state."""

    down: frozenset[int]
    #: The fault state after a request; None if the budget has none left.
    after_request: int | None
    crashes: dict[int, int]
    restarts: dict[int, int]
    disk_faults: dict[str, dict[int, int]]


class Tables:
    """Calls the model through its `ModelCache`, and only for the entry that is asked for."""

    def __init__(self, system: System) -> None:
        self.system = system
        self._model = system.model_cache
        self._nodes = {id: node for node, id in enumerate(system.ids)}
        #: The handlers that begin an episode.
        self.handlers = (*self._model.of("timeout"), *self._model.of("request"))
        classes = {type(memory(local)) for local in self._model.beginnings.locals()}
        #: The fields of the local states of all roles.
        self.fields = sorted({name for cls in classes for name in attrs.fields_dict(cls)} - {"id"})
        self.locals = Numbering[Any]()
        self.envelopes = Numbering[Envelope]()
        self.histories = Numbering[tuple[Any, ...]](lambda history: tuple(map(id, history)))
        self.worlds = Numbering[World](lambda world: world)
        #: By a message: the node to which it is sent.
        self.receivers = Memo[int, int](self._receiver)
        #: By a local state and a message: the outcomes of its delivery.
        self.deliveries = Memo[tuple[int, int], list[LocalStep]](self._deliveries)
        #: By a local state, and by whether a request is left: the handlers that may fire.
        self.enabled = Memo[tuple[int, bool], list[int]](self._enabled)
        #: By a local state and one of those handlers: the outcomes that change something.
        self.firings = Memo[tuple[int, int], list[LocalStep]](self._firings)
        #: By a local state and "crash", "restart" or one of DISK_FAULTS: the outcomes.
        self.faults = Memo[tuple[int, str], list[LocalStep]](self._faults)
        self.fault_states = Memo[int, FaultState](self._fault_state)
        #: By a local state, and by whether its node is up.
        self.views = Memo[tuple[int, bool], Any](self._view)
        #: By a history, two local states, and whether the node is up in each: the next history.
        self.next_histories = Memo[tuple[int, int, int, bool, bool], int](self._next_history)

    @property
    def size(self) -> int:
        """The number of entries, which determines the memory."""
        return len(self.deliveries) + len(self.firings) + len(self.next_histories)

    def _steps(
        self, local: int, kind: str, name: str, subject: Id | Envelope, effects: Iterable[Effect]
    ) -> list[LocalStep]:
        steps = []
        for effect in effects:
            node = self._nodes[effect.local.id]
            after = self.locals.number(effect.local)
            sends = tuple(map(self.envelopes.number, effect.sends))
            steps.append(LocalStep(node, local, after, sends, kind, name, subject, effect))
        return steps

    def _receiver(self, message: int) -> int:
        return self._nodes[self.envelopes.values[message].dst]

    def _deliveries(self, key: tuple[int, int]) -> list[LocalStep]:
        local, message = key
        envelope = self.envelopes.values[message]
        effects = self._model.deliver(self.locals.values[local], envelope)
        return self._steps(local, "deliver", type(envelope.message).__name__, envelope, effects)

    def _enabled(self, key: tuple[int, bool]) -> list[int]:
        local, has_request = key
        state = self.locals.values[local]
        model = self._model
        return [
            number
            for number, handler in enumerate(self.handlers)
            if has_request or handler.kind != "request"
            if model.guard(handler, state) and model.within_limit(handler, state)
        ]

    def _firings(self, key: tuple[int, int]) -> list[LocalStep]:
        local, number = key
        state = self.locals.values[local]
        handler = self.handlers[number]
        effects = [each for each in self._model.local_event(handler, state) if each.changes(state)]
        return self._steps(local, handler.kind, handler.name, state.id, effects)

    def _faults(self, key: tuple[int, str]) -> list[LocalStep]:
        local, kind = key
        state = self.locals.values[local]
        model = self._model
        effects = model.restart(state) if kind == "restart" else model.harmed(kind, state)
        return self._steps(local, kind, kind, state.id, effects)

    def _fault_state(self, number: int) -> FaultState:
        world = self.worlds.values[number]
        harms: dict[str, dict[int, int]] = {kind: {} for kind in ("crash", *DISK_FAULTS)}
        for kind, id, after in self.system.harms(world):
            if kind in harms:
                harms[kind][self._nodes[id]] = self.worlds.number(after)
        after_request = None
        if world.budget.requests:
            after_request = self.worlds.number(world.spending("requests"))
        restarts = world.restarts(self.system.ids)
        return FaultState(
            down=frozenset(self._nodes[id] for id in world.down),
            after_request=after_request,
            crashes=harms["crash"],
            restarts={self._nodes[id]: self.worlds.number(after) for id, after in restarts},
            disk_faults={kind: harms[kind] for kind in DISK_FAULTS},
        )

    def _view(self, key: tuple[int, bool]) -> Any:
        local, is_up = key
        return self._model.view(self.locals.values[local], is_up)

    def _next_history(self, key: tuple[int, int, int, bool, bool]) -> int:
        history, before, after, was_up, is_up = key
        old = self.views[before, was_up]
        new = self.views[after, is_up]
        if old is new:
            return history
        values = self.system.histories.after(self.histories.values[history], old, new)
        return self.histories.number(values)
