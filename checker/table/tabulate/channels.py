"""Channel tables: which messages may arrive next, and what a channel holds after a step."""

from collections.abc import Callable, Iterable
from typing import Any

from splitbrain.semantics.reductions.early_messages import Pair
from splitbrain.semantics.system import System
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.values import order_key
from splitbrain.table.encoding import schema as a
from splitbrain.table.encoding.storage import Storage
from splitbrain.table.tabulate.interners import Interners


class ChannelTables:
    """Transitions of channel contents. Writes wait for `flush`, because kernels may be running."""

    def __init__(self, system: System, interners: Interners, storage: Storage) -> None:
        self._kind = system.environment.network
        self._duplicates = system.environment.budget.duplicates > 0
        self._has_losses = system.outages.remove_messages
        self._interners = interners
        self._storage = storage
        self._messages = interners.messages
        self._contents = interners.contents
        #: Pending entries: table, value, index.
        self._deferred: list[tuple[str, int, tuple[int, ...]]] = []
        self._order_keys: dict[int, Any] = {}
        for channel in range(interners.n**2):
            storage.arena.put("target", channel // interners.n, channel)
            # Nothing arrives from an empty channel.
            storage.arena.put("heads", 0, channel, 0)

    @property
    def pending(self) -> bool:
        return bool(self._deferred)

    def flush(self) -> None:
        """Write deferred entries. The axes must be long enough."""
        arena = self._storage.arena
        _, contents, groups = arena.tables.pushes.shape
        for name, value, index in self._deferred:
            if name == "pushes" and (index[1] >= contents or index[2] >= groups):
                c, q, g = index
                self._storage.put_sparse(name, c, q, g, value)
            else:
                arena.put(name, value, *index)
        self._deferred.clear()

    def fill_content(self, c: int, q: int) -> None:
        """Tabulate the messages that may arrive next, and the content after each."""
        content = self._contents[c].items[q]
        contents = self._contents[c]
        heads = content[:1] if self._kind == "fifo" else tuple(dict.fromkeys(content))
        numbers = [len(heads)]
        for m in heads:
            at = content.index(m)
            rest = after_fault = q
            if self._kind != "set":
                rest = contents(content[:at] + content[at + 1 :])
                if self._duplicates:
                    after_fault = contents((*content[:at], m, *content[at:]))
            elif self._has_losses:
                after_fault = contents(content[:at] + content[at + 1 :])
            numbers += [m, rest, after_fault]
        bits = {a.bit_of(m) for m in heads}
        self._deferred.append(("heads", sum(bits), (c, q)))
        self._deferred.append(("contents", self._storage.lists.append(numbers), (c, q)))

    def fill_push(self, c: int, q: int, g: int) -> None:
        """Tabulate a channel's content after a group of messages is sent."""
        old = self._contents[c].items[q]
        group = self._interners.groups[c].items[g]
        new = [m for m in dict.fromkeys(group) if m not in old] if self._kind == "set" else group
        after = self._contents[c](self._sorted(c, (*old, *new)))
        self._deferred.append(("pushes", after, (c, q, g)))

    def is_pruned(self, c: int, local_id: int, q: int) -> bool:
        """Whether this pass has tabulated which messages of a channel's content are dead."""
        place = local_id * self._interners.n**2 + c
        return self._storage.combinations.get(a.MEMO_PRUNING, place, q) >= 0

    def pairs(self, c: int, local_id: int, q: int) -> list[Pair]:
        """Each message of a channel's content, after the local state of its receiver."""
        local = self._interners.locals[c // self._interners.n].items[local_id]
        items = self._messages[c].items
        return [(local, items[m]) for m in self._contents[c].items[q]]

    def fill_pruning(self, c: int, local_id: int, q: int, removed: int) -> None:
        """Tabulate a channel's content without the messages at the positions in this bit mask."""
        content = enumerate(self._contents[c].items[q])
        live = self._contents[c](tuple([m for at, m in content if not removed >> at & 1]))
        place = local_id * self._interners.n**2 + c
        self._storage.combinations.put(a.MEMO_PRUNING, place, q, live)

    def fill_union(self, c: int, q: int, other: int) -> None:
        """Tabulate the content of a set network's channel that has the messages of two contents."""
        place = q * self._interners.n**2 + c
        combinations = self._storage.combinations
        if combinations.get(a.MEMO_UNION, place, other) < 0:
            contents = self._contents[c]
            union = self._sorted(c, {*contents.items[q], *contents.items[other]})
            combinations.put(a.MEMO_UNION, place, other, contents(union))

    def renamed_content(self, c: int, q: int, to: int, named: Callable[[Any], Any]) -> int:
        """The number of a channel's content once its messages are renamed, in channel `to`."""
        items = self._messages[c].items
        renamed = [self._interners.message(to, named(items[m])) for m in self._contents[c].items[q]]
        return self._contents[to](self._sorted(to, renamed))

    def _sorted(self, c: int, content: Iterable[int]) -> tuple[int, ...]:
        """The messages of a channel in the order of the network."""
        if self._kind == "fifo":
            return tuple(content)
        items = self._messages[c].items
        return tuple(sorted(content, key=lambda m: self._order_key(items[m])))

    def _order_key(self, envelope: Envelope) -> Any:
        found = self._order_keys.get(id(envelope))
        if found is None:
            found = self._order_keys[id(envelope)] = order_key(envelope.message)
        return found
