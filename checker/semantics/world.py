"""The fault state of a cluster, and its steps.

Both engines use these steps: the reference engine for each state, and the table engine once for
each fault state. A fault that changes no process or message is a step in `World.changes`.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import cache
from typing import Any

import attrs

from splitbrain.semantics.environment import Budget
from splitbrain.semantics.shares import less, process_share, share
from splitbrain.spec.values import Id

Pair = tuple[Id, Id]
#: The process and disk faults, and the budget that each spends.
HARMS = {
    "crash": "crashes",
    "disk-lost": "lost_disks",
    "disk-damaged": "damaged_disks",
    "disk-failed": "failed_disks",
}


@attrs.frozen(cache_hash=True)
class World:
    """The fault state. It is part of the visited state, including the budget.

    blocked: the (source, destination) pairs whose messages do not arrive. budget: the remaining
    faults and requests.
    """

    budget: Budget
    down: frozenset[Id] = frozenset()
    paused: frozenset[Id] = frozenset()
    blocked: frozenset[Pair] = frozenset()

    def steps(self, id: Id) -> bool:
        """Whether the process can take a step."""
        return id not in self.down and id not in self.paused

    def answers(self, asker: Id, peer: Id) -> bool:
        """Whether `asker` would now get a reply from `peer`."""
        return (
            self.steps(peer)
            and (asker, peer) not in self.blocked
            and (peer, asker) not in self.blocked
        )

    def joins(self, process: Id, component: Id) -> bool:
        """Whether a process can take a step together with a shared component."""
        return self.answers(component, process)

    def reach(self, ids: Sequence[Id]) -> "Reach":
        """The processes that can step, and the peers that each reaches."""
        stepping = tuple(id for id in ids if self.steps(id))
        return Reach(
            stepping,
            tuple(
                (id, tuple(p for p in ids if p != id and self.answers(id, p))) for id in stepping
            ),
            tuple(
                (id, tuple(p for p in ids if p != id and not self.answers(id, p)))
                for id in stepping
            ),
        )

    def dead(self) -> frozenset[Id]:
        """The processes that can never restart."""
        restarts = self.budget.restarts
        if not restarts or isinstance(restarts, int):
            return frozenset() if restarts else self.down
        return frozenset(id for id in self.down if process_share(restarts, id) is None)

    @property
    def situation(self) -> tuple[frozenset[Any], ...]:
        """The fields that name processes: all but the budget."""
        return self.down, self.paused, self.blocked

    # -- its steps -------------------------------------------------------------------------

    def spending(self, kind: str, times: int = 1, name: str = "") -> "World":
        """Return the fault state after spending this amount of a budget.

        name: the role or link, if these have their own budgets.
        """
        return World(_spent(self.budget, kind, times, name), self.down, self.paused, self.blocked)

    def befalling(self, kind: str, ids: Iterable[Id]) -> Iterator[tuple[Id, "World"]]:
        """Yield each of these processes whose budget allows this fault, with the budget spent."""
        times = getattr(self.budget, kind)
        for id in ids if times else ():
            name = process_share(times, id)
            if name is not None:
                yield id, self.spending(kind, 1, name)

    def restarts(self, ids: Sequence[Id]) -> Iterator[tuple[Id, "World"]]:
        """Yield each process that can restart, with the next fault state."""
        crashed = [id for id in ids if id in self.down]
        for id, left in self.befalling("restarts", crashed):
            yield id, attrs.evolve(left, down=self.down - {id})

    def harms(
        self, ids: Sequence[Id], stopping: Collection[Id] = ()
    ) -> Iterator[tuple[str, Id, "World"]]:
        """Yield each process or disk fault with the next fault state, in the order of `HARMS`.

        stopping: the processes that stop on a failed write.
        """
        up = [id for id in ids if id not in self.down]
        for id, left in self.befalling("crashes", up):
            yield "crash", id, left.without(id)
        # The disk of a process that never restarts is irrelevant.
        back = [id for id in ids if id in self.down - self.dead()]
        for kind in ("disk-lost", "disk-damaged"):
            for id, left in self.befalling(HARMS[kind], back):
                yield kind, id, left
        for id, left in self.befalling("failed_disks", filter(self.steps, ids)):
            yield "disk-failed", id, left.without(id) if id in stopping else left

    def without(self, id: Id) -> "World":
        """Return the world in which this process is down."""
        return attrs.evolve(self, down=self.down | {id}, paused=self.paused - {id})

    def cut(self, pairs: frozenset[Pair]) -> "Change":
        """Return the cut that also blocks these pairs.

        There may be millions, so each is built on demand: see `Partitions`.
        """
        left = self.spending("partitions", 1, self._link(pairs) or "")
        after = attrs.evolve(left, blocked=self.blocked | pairs)
        return Change("cut", after, pairs=pairs - self.blocked)

    def may_cut(self, pairs: frozenset[Pair]) -> bool:
        """Whether the budget has a cut of these pairs left; where links have their own, of one link."""
        return self._link(pairs) is not None

    def _link(self, pairs: frozenset[Pair]) -> str | None:
        a, b = next(iter(pairs))
        return share(self.budget.partitions, a.kind, b.kind)

    def changes(self, ids: Sequence[Id]) -> Iterator["Change"]:
        """Yield all other steps that leave every process and message as it is, in a fixed order."""
        if self.blocked:
            healed = attrs.evolve(self, blocked=frozenset())
            yield Change("heal", healed, pairs=self.blocked)
        for id, left in self.befalling("pauses", filter(self.steps, ids)):
            yield Change("pause", attrs.evolve(left, paused=self.paused | {id}), id)
        for id in sorted(self.paused):
            yield Change("resume", attrs.evolve(self, paused=self.paused - {id}), id)


@cache
def _spent(budget: Budget, kind: str, times: int, name: str) -> Budget:
    # Cached, because every state needs it and a new budget is validated in full.
    left: dict[str, Any] = {kind: less(getattr(budget, kind), times, name)}
    return attrs.evolve(budget, **left)


@attrs.frozen
class Change:
    """A step that changes no process or message.

    kind: the action's name. after: the next fault state. process, pairs: the action's arguments.
    """

    kind: str
    after: World
    process: Id | None = None
    pairs: frozenset[Pair] = frozenset()


@attrs.frozen
class Reach:
    """Connectivity in a fault state. stepping: the processes that can step, in order. For each,
    heard: the peers that would reply; silent: those that would not."""

    stepping: tuple[Id, ...]
    heard: tuple[tuple[Id, tuple[Id, ...]], ...]
    silent: tuple[tuple[Id, tuple[Id, ...]], ...]
