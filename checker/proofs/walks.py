"""Random runs of the real model, in the fault model of a proof. Each `limit` is ignored."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from random import Random
from typing import Any, NamedTuple

from splitbrain.errors import CallError
from splitbrain.proofs.trusted.receivers import Receivers
from splitbrain.proofs.trusted.source import location_of
from splitbrain.semantics.calls.handlers import ModelCache
from splitbrain.semantics.calls.histories import Histories
from splitbrain.semantics.calls.invoke import Effect, call
from splitbrain.semantics.calls.merged_views import MergedViews
from splitbrain.semantics.storage import FLUSH
from splitbrain.spec.properties import Fold, Property
from splitbrain.spec.protocol import Envelope, Handler, Protocol
from splitbrain.spec.values import Id

#: The relative frequencies of events. Each walk picks one of the values for each.
_WEIGHTS = {
    "deliver": (60, 150),
    "timeout": (2, 6, 20),
    "poll": (2, 6, 20),
    "meet": (9,),
    "suspect": (1, 5),
    "trust": (1, 3),
    "request": (2,),
    "terminate": (1,),
    "ready": (1,),
    "flush": (2, 10),
    "restart": (4, 18),
    "crash": (0, 1, 4),
}
_ATTEMPTS = 80
_REQUESTS = 2


class WalkState(NamedTuple):
    """A state of the cluster. `sent` has every message so far, oldest first."""

    locals: tuple[Any, ...]
    down: frozenset[Id]
    sent: tuple[Envelope, ...]
    history: tuple[Any, ...] = ()


class Move(NamedTuple):
    """A step. `peer` is the sender, the reported process or the partner."""

    event: str
    handler: Handler | None
    process: Id
    peer: Id | None
    envelope: Envelope | None
    effect: Effect
    before: WalkState
    after: WalkState

    @property
    def label(self) -> tuple[str, str, str]:
        """The kind of step: its event, its handler or message, and the first message that it sends."""
        received = type(self.envelope.message).__name__ if self.envelope else ""
        sent = type(self.effect.sends[0].message).__name__ if self.effect.sends else ""
        return self.event, self.handler.name if self.handler else received, sent


def check_deliveries(model: Protocol, receivers: Receivers, moves: Iterable[Move]) -> None:
    """Raise RefusedError if one of these steps sends a message to a process without a handler."""
    location = location_of(type(model))
    for move in moves:
        for envelope in move.effect.sends:
            receivers.check_delivery(location, type(envelope.message), envelope.dst.kind)


class InstanceWalker:
    """Takes random steps in one instance of a model."""

    def __init__(
        self,
        model: Protocol,
        write_back: bool,
        random: Random,
        folds: tuple[Fold, ...] = (),
        *,
        restarts: bool = True,
    ) -> None:
        self.model = model
        self._cache = ModelCache(model, "write-back" if write_back else "write-through")
        self._histories = Histories(self._cache, folds, MergedViews())
        self._random = random
        self.processes = self._cache.ids
        self._index = {id: at for at, id in enumerate(self.processes)}
        self._handlers: dict[str, list[Handler]] = defaultdict(list)
        for handler in self._cache.table:
            self._handlers["flush" if handler is FLUSH else handler.kind].append(handler)
        self._events = [e for e in _WEIGHTS if e in self._handlers or e in ("crash", "restart")]
        if not restarts:
            self._events.remove("restart")

    def initial_state(self) -> WalkState:
        """Return a random initial state."""
        beginnings = self._cache.beginnings
        choice = self._random.choice
        if type(self.model).clusters is Protocol.clusters:
            locals_ = tuple(choice(beginnings.initial(id)) for id in self.processes)
            return WalkState(locals_, frozenset(), (), self._histories.begun(locals_))
        cluster = choice(beginnings.clusters())
        history = self._histories.begun(cluster.states)
        return WalkState(cluster.states, frozenset(), cluster.messages, history)

    def local(self, state: WalkState, process: Id) -> Any:
        """Return the local state of a process."""
        return state.locals[self._index[process]]

    def satisfies(self, state: WalkState, prop: Property) -> bool:
        """Whether a state satisfies an invariant."""
        return self.evaluate(state, prop) is True

    def evaluate(self, state: WalkState, prop: Property) -> Any:
        """Return the result of a property, or the message of its exception."""
        try:
            return call(prop.function, self.views(state), *(state.history if prop.folds else ()))
        except CallError as error:
            return f"{error.place}: {error.what}"

    def views(self, state: WalkState) -> tuple[Any, ...]:
        """Return the views of all processes. Raises CallError."""
        return tuple(self._cache.view(each, each.id not in state.down) for each in state.locals)

    def repeat(self, state: WalkState, moves: Iterable[Move]) -> Iterator[Move]:
        """Take the events of earlier steps from another state, except those that are disabled."""
        for old in moves:
            is_sent = old.envelope is None or any(each is old.envelope for each in state.sent)
            pair = old.process, old.peer or old.process
            if is_sent and (move := self._take(state, old.event, old.handler, pair, old.envelope)):
                yield move
                state = move.after

    def walk(
        self, state: WalkState, length: int, accepts: Callable[[Move], bool]
    ) -> Iterator[Move]:
        """Yield up to `length` accepted steps that change the state.

        Each walk has its own frequencies and avoids some kinds of steps, which reaches more varied
        states than uniform choices do.
        """
        random = self._random
        weights = [random.choice(_WEIGHTS[event]) for event in self._events]
        if not any(weights):
            return
        liking: dict[Any, float] = defaultdict(lambda: random.choice((0.02, 1, 1)))
        recent = random.choice((4, 10, 1000))
        requests = 0
        for _ in range(length):
            for event in random.choices(self._events, weights, k=_ATTEMPTS):
                move = (
                    None
                    if event == "request" and requests == _REQUESTS
                    else self._try(state, event, recent)
                )
                if move and random.random() < liking[move.label] and accepts(move):
                    break
            else:
                return
            if event == "request":
                requests += 1
            yield move
            state = move.after

    def _try(self, state: WalkState, event: str, recent: int) -> Move | None:
        """Return a random step of this event, or None if the chosen one changes nothing."""
        random = self._random
        process = random.choice(self.processes)
        peer = random.choice(self.processes)
        envelope = handler = None
        if event == "deliver":
            if not state.sent:
                return None
            envelope = random.choice(state.sent[-recent:] if random.random() < 0.8 else state.sent)
            process = envelope.dst
            peer = envelope.src or peer
        elif self._handlers[event]:
            handler = random.choice(self._handlers[event])
        return self._take(state, event, handler, (process, peer), envelope)

    def _take(
        self,
        state: WalkState,
        event: str,
        handler: Handler | None,
        pair: tuple[Id, Id],
        envelope: Envelope | None,
    ) -> Move | None:
        process, peer = pair
        if (process in state.down) != (event == "restart"):
            return None
        try:
            effects = self._effects(state, event, handler, pair, envelope)
        except CallError:
            return None  # A proof does not cover steps in which a handler raises.
        if not effects:
            return None
        effect = self._random.choice(effects)
        # Envelopes are interned.
        known = set(map(id, state.sent)) if effect.sends else ()
        sent = tuple(each for each in effect.sends if id(each) not in known)
        is_fault = event in ("crash", "restart")
        if effect.local is self.local(state, process) and not (sent or effect.others or is_fault):
            return None
        changed = {process: effect.local, **dict(effect.others)}
        locals_ = tuple(map(changed.get, self.processes, state.locals))
        after = WalkState(
            locals_, state.down ^ {process} if is_fault else state.down, state.sent + sent
        )
        try:
            after = after._replace(history=self._history(state, after))
        except CallError:
            return None
        return Move(event, handler, process, peer, envelope, effect, state, after)

    def _history(self, before: WalkState, after: WalkState) -> tuple[Any, ...]:
        history = before.history
        if history:
            for old, new in zip(self.views(before), self.views(after), strict=True):
                history = self._histories.after(history, old, new)
        return history

    def _effects(
        self,
        state: WalkState,
        event: str,
        handler: Handler | None,
        pair: tuple[Id, Id],
        envelope: Envelope | None,
    ) -> tuple[Effect, ...]:
        cache = self._cache
        process, peer = pair
        local = self.local(state, process)
        if envelope is not None:
            return tuple(cache.deliver(local, envelope))
        if event == "restart":
            return cache.restart(local)
        if handler is None or event in ("terminate", "ready"):
            return cache.harmed(event, local)
        if event in ("suspect", "trust"):
            return cache.report(event, local, peer) if peer != process else ()
        if event not in ("poll", "meet"):
            return cache.local_event(handler, local)
        if not cache.guard(handler, local):
            return ()
        reached = [id for id in self.processes if id != process and id not in state.down]
        if event == "meet":
            other = (
                cache.reply(handler, self.local(state, peer))
                if handler.reply
                else self.local(state, peer)
            )
            return (
                cache.meet(handler, local, other) if peer in reached and other is not None else ()
            )
        share = self._random.choice((0.5, 1))
        reached = [id for id in reached if self._random.random() < share]
        replies = [(id, cache.reply(handler, self.local(state, id))) for id in reached]
        return cache.poll(handler, local, tuple(pair for pair in replies if pair[1] is not None))
