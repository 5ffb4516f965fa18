"""The model that an adapter becomes: its local states are keys into a table of histories."""

import json
from collections.abc import Callable, Iterator, Sequence
from functools import cache, cached_property
from types import MethodType
from typing import Any, ClassVar, NamedTuple

import attrs

from splitbrain.errors import CallError
from splitbrain.implementation.clients import answered, next_call, with_events
from splitbrain.implementation.events import Variant, variants
from splitbrain.implementation.histories import Histories, Place, Steps
from splitbrain.implementation.node import START, Input, Message, Runtime, place_of, with_inputs
from splitbrain.implementation.subject import RealCode
from splitbrain.spec.clients import History
from splitbrain.spec.events import DiskLost, Restart
from splitbrain.spec.harness import Harness
from splitbrain.spec.objects import SequentialObject
from splitbrain.spec.protocol import (
    Cluster,
    Envelope,
    Handler,
    Outcome,
    Protocol,
    Send,
    declared_handlers,
    handlers,
    request,
    timeout,
    upon,
)
from splitbrain.spec.recovery import Recovery
from splitbrain.spec.values import Id, durable


@attrs.frozen(cache_hash=True)
class Local:
    """A node. A crash clears its key. fired: the names of the counted timeouts so far, sorted."""

    id: Id
    key: str = attrs.field(default="", repr=False)
    disk: str = durable("")
    fired: tuple[str, ...] = durable(())
    #: The calls and answers of its clients.
    events: History = durable(())

    @property
    def place(self) -> Place:
        """The state without the counts, which the code does not see."""
        return Place(self.id, self.key, self.disk)


class Declarations(NamedTuple):
    """The user's class, and what it declares."""

    adapter: type
    events: Sequence[Handler]
    recovery: Recovery | None
    clients: SequentialObject | None
    options: dict[str, tuple[Any, ...]]


@attrs.frozen(slots=False)
class Replayed(Protocol[Any]):
    """The base of the generated models, which add parameters, timeouts and requests."""

    __subject__ = RealCode
    __adapter__: ClassVar[Declarations]
    #: The parameters that the caller has set, which a hunt does not raise.
    given_parameters: ClassVar[tuple[str, ...]] = ()
    _harness: ClassVar[Harness] = Harness()

    def _runtime(self, sibling: Runtime | None = None) -> tuple[type, Runtime]:
        """The user's class, and a runtime for it."""
        raise NotImplementedError

    @cached_property
    def _histories(self) -> Steps:
        adapter, runtime = self._runtime()
        return Histories(runtime, f"{place_of(adapter)}: {adapter.__name__}")

    @cached_property
    def _variants(self) -> dict[str, Variant]:
        return _event_table(type(self), self.processes())[0]

    @cached_property
    def _handlers(self) -> tuple[Handler, ...]:
        """The handlers of the class, with one for each variant of an event that has an argument."""
        _, methods, table = _event_table(type(self), self.processes())
        vars(self).update({name: MethodType(method, self) for name, method in methods.items()})
        return table

    def _input(self, s: Local, name: str) -> tuple[History, Input]:
        """The call of a client that an event makes, if any, and its input."""
        event, _, takes, value = self._variants[name]
        if takes == "operation" and (service := self.__adapter__.clients):
            call, input = next_call(service, s.events, s.id, self.nodes, event.name, value)
            return (call,), input
        kind: Any = event.kind
        return (), Input(kind, event.name, argument=takes and json.dumps({takes: value}))

    def boot(self, id: Id) -> Local:
        """A node that is down, with an empty disk."""
        return Local(id)

    def clusters(self) -> Iterator[Cluster]:
        """All nodes have started, and may have sent messages."""
        started = [self._step(Local(id), START) for id in self.processes()]
        sent = [Envelope(o.state.id, s.dst, s.message) for o in started for s in o.sends]
        yield Cluster([outcome.state for outcome in started], sent)

    @upon(Message)
    def receive(self, s: Local, msg: Message, src: Id) -> Outcome:
        """The node receives a message."""
        return self._step(s, self._histories.delivery(src, msg))

    @upon(Restart)
    def restart(self, s: Local) -> Outcome:
        """A new node starts from the disk."""
        return self._step(s, START)

    def _step(self, s: Local, input: Input, counted: bool = False, calls: History = ()) -> Outcome:
        result = self._histories.step(s.place, input)
        fired = tuple(sorted((*s.fired, input.name))) if counted else s.fired
        sends = [Send(sent.dst, sent.message) for sent in result.sends]
        events, note = s.events, ""
        if calls or result.answers:
            try:
                events = answered(self.__adapter__.clients, events + calls, result.answers)
            except ValueError as error:
                raise self._misreported(s, input, str(error)) from error
            latest = {event.number: event for event in events[len(s.events) :]}
            note = ", ".join(map(str, latest.values()))
        return Outcome(Local(s.id, result.key, result.disk, fired, events), sends, note)

    def _misreported(self, s: Local, input: Input, what: str) -> CallError:
        history = (*self._histories.first(s.place), input)
        error = CallError(place_of(self.__adapter__.adapter), f"{s.id} {what}")
        error = error.copy(f"{error}{self._histories.runtime.request(s.id, history)}")
        return with_inputs(error, s.id, history)

    def view(self, s: Local) -> Any:
        """The view of a crashed node is that of a node built from its disk."""
        return self._histories.observed(s.place).view

    def objection(self, environment: Any) -> str:
        """The disk has no flush, so faults between memory and disk cannot be explored."""
        if environment.storage != "write-through" or environment.budget.failed_disks:
            return (
                "every write of an implementation to its disk is durable at once: omit --storage and"
                " --failed-disks"
            )
        return ""


@attrs.frozen(slots=False)
class Serving(Replayed):
    """The base of the models of adapters that have clients."""

    def view(self, s: Local) -> Any:
        """The view of the code, with the events of the node's clients."""
        return with_events(super().view(s), s.events)

    @upon(DiskLost)
    def _wipe(self, s: Local) -> Outcome:
        """The node loses its disk, but its clients remember their operations."""
        return Outcome(Local(s.id, events=s.events))


def event_handler(variant: Variant, doc: str | None) -> Callable[[Replayed, Local], Outcome]:
    """The model's handler for a timeout or request of the adapter."""
    event, name, times = variant.event, variant.name, variant.event.times

    def fire(self: Replayed, s: Local) -> Outcome:
        calls, input = self._input(s, name)
        return self._step(s, input, times is not None, calls)

    def when(self: Replayed, s: Local) -> bool:
        return name in self._histories.observed(s.place).enabled

    def limit(self: Replayed, s: Local) -> bool:
        most = getattr(self, times) if isinstance(times, str) else times
        if most is not None and s.fired.count(event.name) >= most:
            return False
        return name not in self._histories.observed(s.place).limited

    fire.__name__, fire.__qualname__, fire.__doc__ = name, name, doc
    # `splitbrain show` prints these names.
    when.__name__ = "the node enables it"
    limit.__name__ = "set by the adapter" if times is None else f"{times} times"
    if event.kind == "request":
        return request(when)(fire)
    return timeout(when, limit if event.limit or times is not None else None)(fire)


@cache
def _event_table(
    model: Any, ids: tuple[Id, ...]
) -> tuple[dict[str, Variant], dict[str, Any], tuple[Handler, ...]]:
    found = {v.name: v for v in variants(*model.__adapter__[:2], [*map(str, ids)])}
    table: list[Handler] = []
    all_methods = {}
    for handler in handlers(model):
        own = [v for v in found.values() if v.takes and v.event.name == handler.name]
        methods = {variant.name: event_handler(variant, None) for variant in own}
        all_methods.update(methods)
        table += declared_handlers(type("Variants", (), methods)) or [handler]
    return found, all_methods, tuple(table)
