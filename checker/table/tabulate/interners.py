"""The interners for all components of a system's states."""

from collections.abc import Iterator, Mapping, Sequence
from operator import le
from typing import Any

from splitbrain.semantics.calls.process_views import UNSEEN
from splitbrain.semantics.fair_steps import label_of
from splitbrain.semantics.network import Flight
from splitbrain.semantics.reductions.observations import Observes
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Event
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.values import Exact, Id
from splitbrain.table.encoding.interning import IdentityInterner, ValueInterner
from splitbrain.table.encoding.offsets import channel_field, history_field


class Interners:
    """Numbers local states, messages, worlds and so on, in order of first appearance.

    See splitbrain.table.encoding.schema for the fields of a state. Channel contents and groups are
    tuples of message numbers. `tally` also counts the events and replies of `HandlerTables`.
    """

    def __init__(self, system: System, tells_events: bool = False) -> None:
        """tells_events: number actions by `Event` instead of by name."""
        self.ids = system.ids
        self._system = system
        n = self.n = len(system.ids)
        self.tells_events = tells_events
        #: Whether actions are numbered by `FairnessLabel`. No search needs both.
        self._tells_labels = Observes.SENDERS in system.observed and not tells_events
        self.place = {id: i for i, id in enumerate(self.ids)}
        self.locals = [IdentityInterner() for _ in range(n)]
        self.messages = [IdentityInterner() for _ in range(n * n)]
        self.contents = [ValueInterner(()) for _ in range(n * n)]
        self.groups = [ValueInterner() for _ in range(n * n)]
        self.worlds = ValueInterner()
        self.histories = ValueInterner(key=Exact)
        #: Actions, views and poll replies, which are not stored in rows.
        self.names = ValueInterner(key=(lambda event: Exact([event])) if tells_events else None)
        self.views = IdentityInterner()
        self.replies = IdentityInterner()
        self._actions: dict[tuple[Any, ...], int] = {}
        # UNSEEN is always view 0.
        self.views(UNSEEN)
        #: Worlds as properties see them. Many worlds differ only in their remaining budgets.
        self.situations = ValueInterner()
        #: Decoded messages, by (channel, content).
        self._parts: dict[tuple[int, int], Flight] = {}
        #: The channels that have ever held a message, in the order of delivery.
        self.used_channels: list[int] = []
        #: The interned items, by table axis and by row field.
        self._on_axes = {
            "l": _items(self.locals), "m": _items(self.messages), "q": _items(self.contents),
            "g": _items(self.groups), "w": _items([self.worlds]), "y": _items([self.histories]),
        }  # fmt: skip
        self.in_fields = [items for axis in "lwyq" for items in self._on_axes[axis]]
        self._sized = [items for each in self._on_axes.values() for items in each]

    def action(
        self,
        kind: str,
        name: str,
        process: Id | None = None,
        subject: Any = None,
        local: Any = None,
    ) -> int:
        """The number of an action.

        Args:
            subject, local: See `label_of`.
        """
        if self._tells_labels:
            return self.names(label_of(self._system, kind, name, process, subject, local))
        if not self.tells_events:
            if (kind, name) not in self._actions:
                self._actions[kind, name] = self.names(self._system.event_names.key(kind, name))
            return self._actions[kind, name]
        message = subject.message if isinstance(subject, Envelope) else None
        # Messages belong to interned envelopes, so their `id()` is stable.
        key = kind, name, process, id(message)
        if key not in self._actions:
            self._actions[key] = self.names(Event(kind, name, process, message))
        return self._actions[key]

    @property
    def action_names(self) -> Iterator[str]:
        """The coverage keys of the actions, by their numbers."""
        if self.tells_events:
            return (self._system.event_names.key(e.kind, e.name) for e in self.names.items)
        return (item if isinstance(item, str) else item.name for item in self.names.items)

    def counts(self) -> list[int]:
        """How many numbers each field of a state must be able to hold."""
        return [*map(len, self.in_fields)]

    def room(self, axes: Mapping[str, int], bits: Sequence[int]) -> list[int]:
        """How many numbers each interner can give before an axis or a field is too small."""
        fields = {id(items): 1 << width for items, width in zip(self.in_fields, bits, strict=True)}
        return [
            min(axes[axis], fields.get(id(items), axes[axis]))
            for axis, each in self._on_axes.items()
            for items in each
        ]

    def are_within(self, room: Sequence[int]) -> bool:
        """Whether no interner has outgrown its `room`."""
        return all(map(le, map(len, self._sized), room))

    def axes(self) -> dict[str, int]:
        """How long each axis of the tables must be; see splitbrain.table.encoding.schema."""
        return {axis: max(map(len, each)) for axis, each in self._on_axes.items()}

    def channel(self, envelope: Envelope) -> int:
        """The channel on which an envelope travels."""
        dst, src = envelope.channel
        return self.place[dst] * self.n + self.place[src]

    def message(self, channel: int, envelope: Envelope) -> int:
        """The number of an envelope among those of its channel."""
        if not self.messages[channel].items:
            n = self.n
            ids = self.ids
            self.used_channels.append(channel)
            self.used_channels.sort(key=lambda c: (ids[c // n], ids[c % n]))
        return self.messages[channel](envelope)

    def encode(self, state: ClusterState) -> list[int]:
        """The fields of a state."""
        fields = [numbers(local) for numbers, local in zip(self.locals, state.locals, strict=True)]
        fields += [self.worlds(state.world), self.histories(state.history)]
        flights: list[list[int]] = [[] for _ in range(self.n**2)]
        for envelope in state.flight:
            c = self.channel(envelope)
            flights[c].append(self.message(c, envelope))
        return fields + [self.contents[c](tuple(flight)) for c, flight in enumerate(flights)]

    def decode(self, fields: Sequence[int]) -> ClusterState:
        """The state that has these fields."""
        n = self.n
        locals_ = tuple(self.locals[i].items[fields[i]] for i in range(n))
        flight = self.flight(fields)
        world = self.worlds.items[fields[n]]
        history = self.histories.items[fields[history_field(n)]]
        return ClusterState(locals_, flight, world, history)

    def flight(self, fields: Sequence[int]) -> Flight:
        """The messages in flight in the state that has these fields."""
        flight: Flight = ()
        for c in self.used_channels:
            if content := fields[channel_field(self.n, c)]:
                part = self._parts.get((c, content))
                if part is None:
                    items = self.messages[c].items
                    numbers = self.contents[c].items[content]
                    part = self._parts[c, content] = tuple([items[m] for m in numbers])
                flight = flight + part if flight else part
        return flight


def _items(each: Sequence[IdentityInterner | ValueInterner]) -> list[list[Any]]:
    return [numbers.items for numbers in each]
