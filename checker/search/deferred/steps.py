"""The steps of one process, classified as loud, quiet or silent, and what they decide."""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cache
from typing import Any, NamedTuple

from splitbrain.errors import CallError
from splitbrain.search.deferred.cells import Cells, Numbering, bits
from splitbrain.search.memo import Memo
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.calls.invoke import Effect
from splitbrain.semantics.world import World
from splitbrain.spec.properties import Property

LOUD, QUIET, SILENT = range(3)
#: Pairs of interned views, by `id()`: changes that are loud even if they leave the histories alone.
LoudChanges = set[tuple[int, int]]
#: For each peer that would answer a poll, its index and the number of its replies.
Answers = tuple[tuple[int, int], ...]


class LocalStep(NamedTuple):
    """A step to a local state."""

    local: int
    sends: int
    #: None if it stays.
    world: int | None
    history: int
    volume: int
    #: The violated step properties.
    broken: tuple[Property, ...]


class LocalSteps:
    """Tabulates the model. Without partitions and pauses, only crashes affect connectivity."""

    def __init__(self, cells: Cells, monitor: Monitor, loud: LoudChanges) -> None:
        self._cells = cells
        self._monitor = monitor
        self._loud = loud
        self._system = cells.system
        self._model = cells.system.model_cache
        self._merged_views = cells.system.merged_views
        self._merged_views.is_relied_on = True
        asked = dict.fromkeys(p for prop in monitor.properties for p in (prop, prop.about) if p)
        steps, states = ([p for p in asked if (p.kind == "step") == is_step] for is_step in (1, 0))
        self._own_steps = [p for p in steps if p.over == "process"]
        self._own_states = [p for p in states if p.over == "process"]
        #: The properties that relate several processes.
        self.joint_steps = [p for p in steps if p.over != "process"]
        self.joint_states = [p for p in states if p.over != "process"]
        #: How many distinct local steps each handler has.
        self.coverage = Counter[str]()
        self._keys = self._system.event_names.of_handlers
        self._polls = self._model.of("poll")
        self._replies = Numbering[tuple[Any, ...]](lambda replies: tuple(map(id, replies)))
        self.replies = Memo[int, int](self._reply)
        #: For each local state, the messages that were delivered to it, and those with an effect.
        self._tried: dict[int, tuple[int, int]] = {}
        self._deliveries: dict[tuple[int, int], list[Effect]] = {}
        self.delivery = cache(self._delivery)
        self.timers = cache(self._timers)
        self.events = cache(self._events)
        self.decided = cache(self._decided)
        self._classified = cache(self._classify)
        self._broken = cache(self._list_broken)
        self._reads_history = any(prop.folds for prop in self._own_steps)
        self._restarts = cache(lambda world: [*world.restarts(cells.system.ids)])
        self._harms = cache(lambda world: [*cells.system.harms(world)])
        self._shown = cache(self._show)
        #: For each history, the changes of views that were deferred under it.
        self._deferred: dict[int, dict[tuple[int, int], tuple[Any, Any]]] = defaultdict(dict)

    def view(self, local: int, up: bool = True) -> Any:
        """The view of a local state."""
        return self._model.view(self._cells.locals[local], up)

    def representative(self, prop: Property, view: Any) -> Any:
        """The view that stands for this one in a property."""
        return self._merged_views.representatives(self._merged_views.fields(prop))(view)

    def decides(self, prop: Property, history: int, *clusters: tuple[Any, ...]) -> bool:
        """Whether these views violate a property, or satisfy a reachable one."""
        values = self._cells.histories[history]
        seen = [values[self._system.folds.index(fold)] for fold in prop.folds]
        return (self._monitor.evaluate(prop, *clusters, *seen) is True) == (
            prop.kind == "reachable"
        )

    def _decided(self, local: int, up: bool, history: int) -> list[Property]:
        """The properties of single processes that this local state decides."""
        return [p for p in self._own_states if self.decides(p, history, (self.view(local, up),))]

    def effective(self, local: int, messages: int) -> int:
        """The messages that have an effect in a local state."""
        tried, effective = self._tried.get(local, (0, 0))
        if messages & ~tried:
            state = self._cells.locals[local]
            for m in bits(messages & ~tried):
                envelope = self._cells.messages[m]
                effects = self._model.deliver(state, envelope)
                key = self._system.event_names.key("deliver", type(envelope.message).__name__)
                if changing := self._counted(key, state, effects):
                    self._deliveries[local, m] = changing
                    effective |= 1 << m
            self._tried[local] = tried | messages, effective
        return messages & effective

    def _delivery(self, local: int, message: int, history: int) -> list[LocalStep]:
        return [self._step(local, effect, history) for effect in self._deliveries[local, message]]

    def _timers(self, local: int, history: int) -> list[LocalStep]:
        model = self._model
        state = self._cells.locals[local]
        return [
            self._step(local, effect, history)
            for handler in model.of("timeout")
            if model.guard(handler, state) and model.within_limit(handler, state)
            for effect in self._counted(
                self._keys[handler], state, model.local_event(handler, state)
            )
        ]

    def _counted(self, name: str, state: Any, effects: Iterable[Effect]) -> list[Effect]:
        changing = [effect for effect in effects if effect.changes(state)]
        self.coverage[name] += len(changing)
        return changing

    def _step(self, local: int, effect: Effect, history: int) -> LocalStep:
        after = self._cells.locals.number(effect.local)
        following, volume, broken = self._classified(local, True, after, True, history)
        if receivers := {envelope.dst for envelope in effect.sends}:
            # A closure does not read the messages that it sends.
            is_reply = len(receivers) == 1 and effect.local.id not in receivers
            volume = min(volume, QUIET if is_reply else LOUD)
        return LocalStep(after, self._cells.mask(effect.sends), None, following, volume, broken)

    def _classify(
        self, before: int, was_up: bool, after: int, up: bool, history: int
    ) -> tuple[int, int, tuple[Property, ...]]:
        """The next history, the volume if nothing is sent, and the broken properties."""
        old = self.view(before, was_up)
        new = self.view(after, up)
        following = history
        broken: tuple[Property, ...] = ()
        if old is not new:
            following = self._cells.histories.number(self._remember(history, old, new))
            broken = self._broken(before, was_up, after, up, history if self._reads_history else 0)
        volume = LOUD
        if was_up and up and following == history and (id(old), id(new)) not in self._loud:
            read, seen = self._shown(before)
            read_after, seen_after = self._shown(after)
            if read == read_after:
                volume = SILENT if seen == seen_after else QUIET
                if old is not new:
                    self._deferred[history][id(old), id(new)] = old, new
        return following, volume, broken

    def _list_broken(
        self, before: int, was_up: bool, after: int, up: bool, history: int
    ) -> tuple[Property, ...]:
        old = self.view(before, was_up)
        new = self.view(after, up)
        return tuple([p for p in self._own_steps if self.decides(p, history, (old,), (new,))])

    def _show(self, local: int) -> tuple[list[int], list[int]]:
        """The inputs from a local state to peers and joint step properties, and to other joint ones."""
        view = self.view(local)
        read = [id(self.representative(p, view) if p.triggers else view) for p in self.joint_steps]
        seen = [id(self.representative(prop, view)) for prop in self.joint_states]
        return [self.replies[local], *read], seen

    def _remember(self, history: int, old: Any, new: Any) -> tuple[Any, ...]:
        return self._system.histories.after(self._cells.histories[history], old, new)

    def _reply(self, local: int) -> int:
        state = self._cells.locals[local]
        return self._replies.number(tuple(self._model.reply(h, state) for h in self._polls))

    def _events(self, local: int, world: int, history: int, answers: Answers) -> list[LocalStep]:
        """Polls, detector reports, requests, restarts and faults, all of which are loud."""
        cells = self._cells
        found = []
        state = cells.locals[local]
        now = cells.worlds[world]
        for name, effects, later in self._enabled(state, now, answers):
            for effect in effects:
                if later != now or effect.changes(state):
                    self.coverage[name] += 1
                    after = cells.locals.number(effect.local)
                    ends = local, now.steps(state.id), after, later.steps(state.id)
                    following, _, broken = self._classified(*ends, history)
                    sends = cells.mask(effect.sends)
                    number = cells.worlds.number(later)
                    found.append(LocalStep(after, sends, number, following, LOUD, broken))
        return found

    def _enabled(
        self, state: Any, world: World, answers: Answers
    ) -> Iterator[tuple[str, Sequence[Effect], World]]:
        model = self._model
        if world.steps(state.id):
            for name, effects, later in self._own(state, world, answers):
                yield name, [effect for effect in effects if effect.changes(state)], later
        for id, later in self._restarts(world):
            if id == state.id:
                yield "restart", model.restart(state), later
        for kind, id, later in self._harms(world):
            if id == state.id:
                yield kind, model.harmed(kind, state), later

    def _own(
        self, state: Any, world: World, answers: Answers
    ) -> Iterator[tuple[str, Sequence[Effect], World]]:
        model = self._model
        ids = self._system.ids
        for at, handler in enumerate(self._polls):
            if model.guard(handler, state) and model.within_limit(handler, state):
                replies = [(ids[peer], self._replies[number][at]) for peer, number in answers]
                heard = tuple(reply for reply in replies if reply[1] is not None)
                yield self._keys[handler], model.poll(handler, state, heard), world
        if self._system.environment.detector != "none":
            for peer in ids:
                if peer != state.id:
                    kind = "trust" if world.steps(peer) else "suspect"
                    yield kind, model.report(kind, state, peer), world
                    if kind == "trust" and world.budget.suspicions:
                        later = world.spending("suspicions")
                        yield "suspect", model.report("suspect", state, peer), later
        if world.budget.requests:
            for handler in model.of("request"):
                effects = model.local_event(handler, state)
                yield self._keys[handler], effects, world.spending("requests")

    def refine(
        self, changes: Iterable[tuple[int, int]], renamings: Sequence[Callable[[Any], Any]]
    ) -> bool:
        """Make each step loud that was deferred across one of these changes of the histories, and would
        change them afterwards. Returns whether there was one."""
        wrong = [
            views
            for before, after in changes
            for views in self._deferred[before].values()
            if not self._is_neutral(after, *views)
        ]
        for old, new in wrong:
            if (id(old), id(new)) not in self._loud:
                self._loud.add((id(old), id(new)))
                wrong += [(rename(old), rename(new)) for rename in renamings]
        return bool(wrong)

    def _is_neutral(self, history: int, old: Any, new: Any) -> bool:
        try:
            return self._cells.histories.number(self._remember(history, old, new)) == history
        except CallError:
            return False
