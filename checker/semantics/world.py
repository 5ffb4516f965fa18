"""The fault state of a cluster, and its steps.

Both engines use these steps: the reference engine for each state, and the table engine once for
each fault state. A fault that changes no process or message is a step in `World.changes`.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import cache
from typing import Any

import attrs

from splitbrain.semantics.environment import Budget
from splitbrain.semantics.rollouts import NO_ROLLOUT, Rollout
from splitbrain.semantics.shares import less, process_share, share
from splitbrain.spec.protocol import Link
from splitbrain.spec.values import Id
from splitbrain.traces.faults import FAULTS

Pair = tuple[Id, Id]
#: The process and disk faults and the steps of a rollout, each with the budget that allows it.
HARMS = {
    step: fault.budget
    for fault in FAULTS
    if fault.target == "local state"
    for step in (*fault.further_steps, fault.step, *fault.ends)
    # `World.restarts` has that step.
    if step and step != "restart"
}


@attrs.frozen(cache_hash=True)
class World:
    """The fault state. It is part of the visited state, including the budget."""

    #: The remaining faults and requests.
    budget: Budget
    down: frozenset[Id] = frozenset()
    paused: frozenset[Id] = frozenset()
    #: The (source, destination) pairs whose messages do not arrive.
    blocked: frozenset[Pair] = frozenset()
    rollout: Rollout = NO_ROLLOUT
    #: The link that the failure detector needs; None if the model leaves that open, so that it
    #: pings until a step makes it listen for heartbeats.
    detector: Link | None = "round-trip"
    #: The crashed processes that must stay down although the budget allows a restart, because the
    #: network has given up a message that it would resend for a running one.
    gone: frozenset[Id] = frozenset()

    def steps(self, id: Id) -> bool:
        """Whether the process can take a step."""
        return id not in self.down and id not in self.paused

    def answers(self, asker: Id, peer: Id, link: Link | None = None) -> bool:
        """Whether `asker` can take a step with `peer` that needs this link (default: both ways)."""
        sends = (asker, peer) not in self.blocked
        hears = (peer, asker) not in self.blocked
        if link == "unanswered":
            return self.steps(peer) and sends and not hears
        return self.steps(peer) and hears and (sends or link == "incoming")

    def joins(self, process: Id, component: Id) -> bool:
        """Whether a process can take a step together with a shared component."""
        return self.answers(component, process)

    def reach(self, ids: Sequence[Id], link: Link | None = None) -> Reach:
        """The processes that can step, and the peers that each reaches over this link."""
        stepping = tuple(id for id in ids if self.steps(id))
        heard, silent = (
            tuple(
                (id, tuple(p for p in ids if p != id and self.answers(id, p, link) is answering))
                for id in stepping
            )
            for answering in (True, False)
        )
        return Reach(stepping, heard, silent)

    def crashed(self) -> frozenset[Id]:
        """The processes that are down, except one that a rollout has stopped."""
        if self.rollout.phase == "stopped":
            return self.down - {self.rollout.current}
        return self.down

    def dead(self) -> frozenset[Id]:
        """The crashed processes for which the budget has no restart."""
        restarts = self.budget.restarts
        down = self.crashed()
        if not restarts or isinstance(restarts, int):
            return frozenset() if restarts else down
        return frozenset(id for id in down if process_share(restarts, id) is None)

    @property
    def is_transient(self) -> bool:
        """Whether a node is about to resume or stop, so that the state is not quiescent."""
        return bool(self.paused) or self.rollout.phase == "terminating"

    @property
    def situation(self) -> tuple[frozenset[Any], ...]:
        """The fields that properties see."""
        return self.down, self.paused, self.blocked

    @property
    def symmetry_key(self) -> tuple[Any, ...]:
        """All but the budget, which no renaming changes."""
        usual = self.rollout == NO_ROLLOUT and self.detector == "round-trip"
        key = self.situation if usual else (*self.situation, self.rollout, self.detector)
        return (*key, self.gone) if self.gone else key

    # -- its steps -------------------------------------------------------------------------

    def spending(self, kind: str, times: int = 1, name: str = "") -> World:
        """Return the fault state after spending this amount of a budget.

        name: the role or link, if these have their own budgets.
        """
        budget = _spent(self.budget, kind, times, name)
        return World(
            budget, self.down, self.paused, self.blocked, self.rollout, self.detector, self.gone
        )

    def allowed_faults(self, kind: str, ids: Iterable[Id]) -> Iterator[tuple[Id, World]]:
        """Yield each of these processes whose budget allows this fault, with the budget spent."""
        times = getattr(self.budget, kind)
        if not times:
            return
        for id in ids:
            name = process_share(times, id)
            if name is not None:
                yield id, self.spending(kind, 1, name)

    def restarts(self, ids: Sequence[Id], gated: bool = False) -> Iterator[tuple[Id, World]]:
        """Yield each process that can restart, with the next fault state.

        gated: whether a rollout waits for a readiness probe.
        """
        for id in (id for id in ids if id in self.down and id not in self.gone):
            if id == self.rollout.process("stopped"):
                rollout = self.rollout.at(id, "starting") if gated else self.rollout.ready()
                yield id, attrs.evolve(self, down=self.down - {id}, rollout=rollout)
                continue
            for _, left in self.allowed_faults("restarts", [id]):
                yield id, attrs.evolve(left, down=self.down - {id})

    def harms(
        self, ids: Sequence[Id], stopping: Collection[Id] = (), hooked: Collection[Id] = ()
    ) -> Iterator[tuple[str, Id, World]]:
        """Yield each process or disk fault with the next fault state, in the order of `HARMS`.

        Args:
            stopping: The processes that stop on a failed write.
            hooked: Those that handle `Terminate`.
        """
        up = [id for id in ids if id not in self.down]
        for id, left in self.allowed_faults("crashes", up):
            yield "crash", id, left.without(id)
        # The disk of a process that never restarts is irrelevant.
        back = [id for id in ids if id in self.down - self.dead()]
        for kind in ("disk-lost", "disk-damaged"):
            for id, left in self.allowed_faults(HARMS[kind], back):
                yield kind, id, left
        for id, left in self.allowed_faults("failed_disks", filter(self.steps, ids)):
            yield "disk-failed", id, left.without(id) if id in stopping else left
        steps = self._rollout_steps(ids, hooked)
        yield from sorted(steps, key=lambda step: [*HARMS].index(step[0]))

    def _rollout_steps(
        self, ids: Sequence[Id], hooked: Collection[Id]
    ) -> Iterator[tuple[str, Id, World]]:
        world = self
        rollout = self.rollout
        if id := rollout.process("terminating"):
            yield "stop", id, self.without(id)
        elif (id := rollout.process("starting")) and self.steps(id):
            yield "ready", id, attrs.evolve(self, rollout=rollout.ready())
        if rollout.current:
            return
        if not rollout.waiting:
            names = {id: process_share(self.budget.rollouts, id) for id in ids}
            rollout = Rollout(frozenset(id for id in ids if names[id] is not None))
            for name in sorted({name for name in names.values() if name is not None}):
                world = world.spending("rollouts", 1, name)
        for id in (id for id in ids if id in rollout.waiting and self.steps(id)):
            after = attrs.evolve(world, rollout=rollout.at(id, "terminating"))
            yield ("terminate", id, after) if id in hooked else ("stop", id, after.without(id))

    def without(self, id: Id) -> World:
        """Return the fault state in which this node is down."""
        rollout = self.rollout
        if id == rollout.process("terminating"):
            rollout = rollout.at(id, "stopped")
        return attrs.evolve(self, down=self.down | {id}, paused=self.paused - {id}, rollout=rollout)

    def without_restart_of(self, id: Id) -> World:
        """Return the fault state in which this crashed node never returns."""
        if id in self.gone or id in self.dead():
            return self
        return attrs.evolve(self, gone=self.gone | {id})

    def cut(self, pairs: frozenset[Pair]) -> Change:
        """Return the cut that also blocks these pairs.

        There may be millions, so each is built on demand: see `Partitions`.
        """
        left = self.spending("partitions", 1, self._link(pairs) or "")
        after = attrs.evolve(left, blocked=self.blocked | pairs)
        return Change("cut", after, pairs=pairs - self.blocked)

    def may_cut(self, pairs: frozenset[Pair]) -> bool:
        """Whether the budget, or that of their link, allows a cut of these pairs."""
        return self._link(pairs) is not None

    def _link(self, pairs: frozenset[Pair]) -> str | None:
        a, b = next(iter(pairs))
        return share(self.budget.partitions, a.kind, b.kind)

    def heal(self) -> Change:
        """Return the step that ends all partitions."""
        return Change("heal", attrs.evolve(self, blocked=frozenset()), pairs=self.blocked)

    def changes(self, ids: Sequence[Id]) -> Iterator[Change]:
        """Yield all other steps that leave every process and message as it is, in a fixed order."""
        if self.blocked:
            yield self.heal()
        for id, left in self.allowed_faults("pauses", filter(self.steps, ids)):
            yield Change("pause", attrs.evolve(left, paused=self.paused | {id}), id)
        for id in sorted(self.paused):
            yield Change("resume", attrs.evolve(self, paused=self.paused - {id}), id)
        if self.detector is None and any((b, a) not in self.blocked for a, b in self.blocked):
            yield Change("heartbeats", attrs.evolve(self, detector="incoming"))


@cache
def _spent(budget: Budget, kind: str, times: int, name: str) -> Budget:
    # Cached, because every state needs it and a new budget is validated in full.
    left: dict[str, Any] = {kind: less(getattr(budget, kind), times, name)}
    return attrs.evolve(budget, **left)


@attrs.frozen
class Change:
    """A step that changes no process or message.

    Attributes:
        kind: The action's name.
        after: The next fault state.
        process, pairs: The action's arguments.
    """

    kind: str
    after: World
    process: Id | None = None
    pairs: frozenset[Pair] = frozenset()


@attrs.frozen
class Reach:
    """Connectivity in a fault state."""

    #: The processes that can step, in order.
    stepping: tuple[Id, ...]
    #: For each, the peers that would reply.
    heard: tuple[tuple[Id, tuple[Id, ...]], ...]
    #: Those that would not.
    silent: tuple[tuple[Id, tuple[Id, ...]], ...]
