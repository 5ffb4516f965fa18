"""World tables: the steps that faults, partitions and budgets allow, and the resulting worlds."""

from collections.abc import Iterable
from itertools import product
from typing import Any

from splitbrain.semantics.environment import Budget
from splitbrain.semantics.outages import MESSAGE_LOST
from splitbrain.semantics.shares import is_unlimited
from splitbrain.semantics.system import System
from splitbrain.semantics.world import World
from splitbrain.spec.protocol import Link
from splitbrain.spec.values import Id
from splitbrain.table.encoding import schema as a
from splitbrain.table.encoding.interning import TableLimitError
from splitbrain.table.encoding.storage import Storage
from splitbrain.table.tabulate.interners import Interners
from splitbrain.traces.faults import FAULT_STEPS

#: Budgets that are spent by handler events rather than by `add_faults`.
_OF_HANDLERS = ("requests", "suspicions", "expiries", "drifts")
_LINKS: dict[Link, int] = {
    "round-trip": a.ANSWERING,
    "incoming": a.INCOMING,
    "unanswered": a.UNANSWERED,
}


def most_lost(budget: Budget, processes: int) -> int:
    """The most drops per step that the tables must cover."""
    return processes if is_unlimited(budget.drops) else budget.drops


class WorldTables:
    """Fills world entries without calling the model."""

    def __init__(self, system: System, interners: Interners, storage: Storage) -> None:
        if system.environment.budget.partitions and not system.partitions.listable:
            raise TableLimitError(
                f"{len(system.ids)} nodes can be partitioned in {len(system.partitions):,}"
                " ways, more than the tables hold; choose --engine reference"
            )
        self.system = system
        self.ids = system.model_cache.ids
        self._components = tuple(system.model_cache.components)
        self.worlds = interners.worlds
        self._interners = interners
        self._storage = storage
        # Kernels expect the effect of a duplicate directly after that of a drop.
        storage.arena.update(drop=self._fault("drop"))
        self._fault("duplicate")
        if system.outages.remove_messages:
            storage.arena.update(outage_loss=self._fault(MESSAGE_LOST))
        for table, kind in (("poll_links", "poll"), ("meeting_links", "meet")):
            for h, handler in enumerate(system.model_cache.of(kind)):
                link = handler.link if system.environment.has_one_way_cuts else None
                storage.arena.put(table, _LINKS[link or "round-trip"], h)

    def _fault(self, name: str, process: Id | None = None) -> int:
        """The offset of an effect that changes no local state and sends nothing."""
        return self._storage.lists.intern((1, self._interners.action(name, name, process), -1, 0))

    def fill(self, w: int) -> None:
        """Fill all entries of world w."""
        arena = self._storage.arena
        n = self._interners.n
        arena.make_room(self._interners.axes())
        if arena.get("known", w):
            return
        world: World = self.worlds.items[w]
        dead = world.dead() if self.system.reductions.discards_dead_letters else frozenset()
        # This interns the successor worlds, so the tables must grow again below.
        steps = self._world_steps(world)
        moves = [
            x
            for kind, process, after in self._moves(world)
            for x in (self._fault(kind, process), after, kind in FAULT_STEPS)
        ]
        moves_at = self._storage.lists.append((len(moves) // 3, *moves))
        healing = self._healing(world)
        outages = self._outages(world)
        arena.make_room(self._interners.axes())
        put = arena.put
        put("requested", steps["requests"], w)
        put("suspected", steps["suspicions"], w)
        put("expired", steps["expiries"], w)
        put("drifted", steps["drifts"], w)
        put("doubled", steps["duplicates"], w)
        for i, id in enumerate(self._interners.ids):
            put("stepping", world.steps(id), w, i)
            put("down", id in world.down, w, i)
            put("dead", id in dead, w, i)
            for h, kind in enumerate(self.system.harmful):
                put("harmed", steps.get((kind, i), -1), w, h, i)
            put("restarted", steps.get(("restart", i), -1), w, i)
            for j, peer in enumerate(self._interners.ids):
                open_ = (peer, id) not in world.blocked and world.steps(id)
                put("opened", open_, w, i * n + j)
        self._fill_reach(w, world)
        for k in range(1, most_lost(world.budget, n) + 1):
            put("lost", steps["drops", k], w, k)
        put("graves", bool(dead), w)
        put("calm", not (world.blocked or world.is_transient), w)
        put("paused", world.is_transient, w)
        put("moves", moves_at, w)
        put("healing", healing, w)
        for channel, entry in outages.items():
            put("outages", entry, w, channel)
        able = [step for kind, step in steps.items() if kind not in _OF_HANDLERS]
        put("faulty", bool(moves or outages) or max(healing, *able) >= 0, w)
        put("situations", self._interners.situations(self.system.situation_of(world)), w)
        put("known", 1, w)

    def _fill_reach(self, w: int, world: World) -> None:
        """Fill the entries that say which peers and components each process reaches and hears."""
        arena = self._storage.arena
        put = arena.put
        place = self._interners.place
        reach = world.reach(self.ids)
        for id, peer in product(reach.stepping, self.ids):
            bits = sum(bit for link, bit in _LINKS.items() if world.answers(id, peer, link))
            bits |= a.TRUSTED if world.answers(id, peer, world.detector) else a.SUSPECTED
            put("reach", 0 if id == peer else bits, w, place[id], place[peer])
        width = arena.tables.reply_width
        for id, peers in reach.heard:
            bits = sum(((1 << width) - 1) << place[peer] * width for peer in peers)
            put("hearing", bits & (1 << a.HALF) - 1, w, place[id], 0)
            put("hearing", bits >> a.HALF, w, place[id], 1)
        for component in self._components:
            c = place[component]
            for i, id in enumerate(self.ids):
                joined = a.JOINED if world.joins(id, component) else a.APART
                put("reach", joined, w, i, c)
                put("reach", joined, w, c, i)

    def _outages(self, world: World) -> dict[int, int]:
        """The entries of `Tables.outages`, by channel."""
        outages = self.system.outages
        if not outages.remove_messages:
            return {}
        place = self._interners.place
        entries = {}
        for channel, (dst, src) in enumerate(product(self._interners.ids, repeat=2)):
            if loss := outages.loss(world, src, dst, self.ids):
                ends = [place[id] for report in loss.reports for id in report]
                removal = a.LOSES_ALL if loss.empties else a.LOSES_ONE
                entry = (self.worlds(loss.after), removal, len(loss.reports), *ends)
                entries[channel] = self._storage.lists.intern(entry)
            elif outages.can_end_copies(world, src, dst):
                entry = (self.worlds(world), a.DELIVERS_LAST_COPY, 0)
                entries[channel] = self._storage.lists.intern(entry)
        return entries

    def _healing(self, world: World) -> int:
        """The entry of `Tables.healing`."""
        if not (world.blocked and self.system.environment.heals_at_rest) or world.is_transient:
            return -1
        return self._storage.lists.append((self._fault("heal"), self.worlds(world.heal().after)))

    def _world_steps(self, world: World) -> dict[Any, int]:
        """The world after spending each budget, or -1 if that is impossible."""
        budget = world.budget
        found: dict[Any, int] = {}
        for kind in (*_OF_HANDLERS, "duplicates"):
            found[kind] = self.worlds(world.spending(kind)) if getattr(budget, kind) else -1
        for lost in range(1, most_lost(budget, self._interners.n) + 1):
            found["drops", lost] = self.worlds(world.spending("drops", lost))
        befallen = {(kind, id): after for kind, id, after in self.system.harms(world)}
        gated = self.system.environment.gate == "rejoined"
        befallen |= {("restart", id): after for id, after in world.restarts(self.ids, gated)}
        for kind in (*self.system.harmful, "restart"):
            for i, id in enumerate(self.ids):
                after = befallen.get((kind, id))
                found[kind, i] = -1 if after is None else self.worlds(after)
        return found

    def _moves(self, world: World) -> Iterable[tuple[str, Id | None, int]]:
        """The steps that change only the world, as (name, process or None, next world)."""
        for pairs in self.system.cuts(world):
            yield "cut", None, self.worlds(world.cut(pairs).after)
        for change in self.system.changes(world):
            yield change.kind, change.process, self.worlds(change.after)
