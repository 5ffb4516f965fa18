"""Both engines side by side, and small protocols whose handlers are drawn at random."""

from functools import lru_cache
from random import Random
from typing import Any
from zlib import crc32

import attrs
from attrs import evolve, frozen

from splitbrain import (
    DiskDamaged,
    DiskFailed,
    DiskLost,
    Drift,
    Environment,
    Expire,
    Id,
    Outcome,
    Protocol,
    Restart,
    Send,
    Suspect,
    Trust,
    durable,
    ids,
    meet,
    poll,
    request,
    shared,
    timeout,
    upon,
)
from splitbrain.search.api import Exploration, Limits, Search
from splitbrain.search.checkpoints.policy import CheckpointPolicy
from splitbrain.search.checkpoints.sharding import Sharding
from splitbrain.search.exhaustive import Explorer
from splitbrain.search.monitor import Monitor
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.search.request import SearchRequest, Until
from splitbrain.search.walks import Walker
from splitbrain.semantics.system import System
from splitbrain.spec.properties import (
    Property,
    at_rest,
    folds_of,
    history,
    invariant,
    reachable,
    step,
)
from splitbrain.table.encoding.capacities import NORMAL, Capacities
from splitbrain.table.explorer import TableExplorer


@frozen
class Question:
    """All that is asked of an engine."""

    protocol: Protocol
    environment: Environment
    properties: tuple[Property, ...]
    search: Search = "bfs"
    limits: Limits = attrs.field(factory=Limits)
    symmetry: bool = False
    until: Until = "decided"
    seed: int = 0
    workers: int = 1
    capacities: Capacities = NORMAL
    livelocks: bool = False
    checkpoints: CheckpointPolicy | None = None
    sharding: Sharding | None = None

    @property
    def request(self) -> SearchRequest:
        """The options of the search, as a user gives them."""
        options = [field.name for field in attrs.fields(SearchRequest)]
        return SearchRequest(
            **{name: getattr(self, name) for name in options if hasattr(self, name)}
        )

    def begin(self) -> tuple[System, Monitor, Symmetry | None]:
        """The objects from which either engine starts."""
        folds = folds_of(self.properties)
        system = System.checking(self.protocol, self.environment, self.properties)
        return system, Monitor(system, self.properties, folds), (
            Symmetry(system) if self.symmetry else None
        )  # fmt: skip

    def reference(self) -> tuple[Exploration, Monitor]:
        """The answer of the reference explorer."""
        system, monitor, symmetry = self.begin()
        explorer = (Walker if self.request.search == "random" else Explorer)(
            system,
            monitor,
            self.request,
            key=symmetry.key if symmetry else None,
            label=lambda action: action.name,
            views=system.views,
        )
        return explorer.explore(), monitor

    def engine(self, **more: Any) -> TableExplorer:
        """The table engine, before its search. more: internal options."""
        system, monitor, symmetry = self.begin()
        return TableExplorer(
            system, monitor, self.request, symmetry=symmetry, capacities=self.capacities, **more
        )

    def tables(self) -> tuple[Exploration, Monitor]:
        """The answer of the table engine."""
        engine = self.engine()
        return engine.explore(), engine.monitor


def told(answer: tuple[Exploration, Monitor]) -> dict[str, Any]:
    """All that an engine says, but for the time it took."""
    exploration, monitor = answer
    verdicts = {p.name: monitor.verdict(p, exploration.complete) for p in monitor.properties}
    return {
        # A check records the levels, and a bare engine does not.
        **attrs.asdict(exploration.counts, filter=lambda field, _: field.name != "totals"),
        "complete": exploration.complete,
        "stopped": exploration.stopped,
        "runs": exploration.runs,
        "failure": exploration.failure,
        "livelock": exploration.livelock,
        "decided": monitor.decided,
        "recoveries": monitor.recoveries,
        "verdicts": verdicts,
    }


@lru_cache(maxsize=32)
def _expected(question: Question) -> dict[str, Any]:
    return told(question.reference())


def expected(question: Question) -> dict[str, Any]:
    """The result of the reference engine, which has no workers or capacities. It is asked once
    for questions that differ only in these, for it is the slower one by far."""
    return _expected(evolve(question, workers=1, capacities=NORMAL))


def assert_agreement(question: Question) -> dict[str, Any]:
    """Both engines give the same answer, step for step: this one."""
    found = told(question.tables())
    assert found == expected(question)
    return found


# -- protocols drawn at random ----------------------------------------------------------------------


@frozen
class Ping:
    number: int


@frozen
class Pong:
    number: int
    whom: Id | None


@frozen
class Local:
    id: Id
    value: int = 0
    friend: Id | None = None
    memory: int = durable(0)
    #: How many events may still send something, so that there are finitely many states.
    fuel: int = durable(2)


@frozen
class Keeper:
    """A process of another kind, with handlers of its own for some of the events."""

    id: Id
    value: int = 0
    friend: Id | None = None
    memory: int = durable(0)
    fuel: int = durable(2)


@frozen
class Seen:
    id: Id
    value: int
    memory: int
    up: bool = True


@frozen
class Drawn(Protocol):
    """Every handler does what the seed says; nothing depends on which process it is."""

    seed: int = 0
    fuel: int = 2
    #: Handlers that are there at all, as bits.
    parts: int = 0xFF

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        return (self.processes(),)

    def boot(self, id: Id) -> Local:
        return Local(id, fuel=self.fuel)

    def initial(self, id: Id) -> Any:
        first = self.boot(id)
        return (first, evolve(first, value=1)) if self.seed % 5 == 0 else first

    def _drawn(
        self, part: int, s: Local | Keeper, src: Id | None, *event: Any
    ) -> tuple[Outcome, ...]:
        if not self.parts >> part & 1:
            return ()
        known = (s.value, s.memory, s.fuel, s.friend is None, src is not None and s.friend == src)
        random = Random(crc32(repr((self.seed, part, known, event)).encode()))
        found = []
        for _ in range(random.choice((0, 1, 1, 1, 2))):
            friends = [None, s.friend, src]
            after = evolve(
                s,
                value=random.choice((s.value, 0, 1, 2)),
                memory=random.choice((s.memory, s.memory, 1)),
                friend=random.choice(friends),
            )
            sends: list[Send] = []
            if s.fuel and random.random() < 0.6:
                after = evolve(after, fuel=s.fuel - 1)
                others = [id for id in self.processes() if id != s.id]
                near = [id for id in (src, s.friend) if id is not None]
                for dst in random.choice((others, near, [s.id])):
                    sends.append(Send(dst, Ping(random.randrange(2))))
                    if random.random() < 0.3:
                        sends.append(Send(dst, Pong(random.randrange(2), random.choice(friends))))
            found.append(Outcome(after, sends))
        return tuple(found)

    @upon(Ping)
    def ping(self, s: Local, msg: Ping, src: Id) -> Any:
        return self._drawn(0, s, src, "ping", msg.number)

    @upon(Pong)
    def pong(self, s: Local, msg: Pong, src: Id) -> Any:
        return self._drawn(1, s, src, "pong", msg.number, msg.whom == s.id)

    @timeout(when=lambda s: s.value < 2, limit=lambda self, s: s.fuel > 1)
    def wake(self, s: Local) -> Any:
        return self._drawn(2, s, None, "wake")

    @timeout()
    def tick(self, s: Local) -> Any:
        return self._drawn(3, s, None, "tick") if s.fuel else ()

    def answer(self, s: Local) -> Any:
        return None if s.value == 1 else (s.value, s.friend)

    @poll(reply=answer, when=lambda s: s.memory == 0, limit=lambda self, s: s.fuel > 0)
    def ask(self, s: Local, replies: dict[Id, Any]) -> Any:
        told = sorted((value, friend == s.id) for value, friend in replies.values())
        return self._drawn(4, s, None, "ask", told)

    @meet(when=lambda s: s.value != 1, limit=lambda self, s: s.memory == 0)
    def swap(self, s: Local, peer: Local) -> Any:
        found = []
        for outcome in self._drawn(8, s, peer.id, "swap", peer.value, peer.friend == s.id):
            other = evolve(peer, value=outcome.state.memory, memory=s.value & 1)
            sends = [Send(s.id, Ping(2))] if other.fuel and s.value else []
            after = Outcome(evolve(other, fuel=other.fuel - len(sends)), sends)
            changed = {"peer": after} if s.value or outcome.sends else {}
            found.append(evolve(outcome, others=tuple(changed.items())))
        return tuple(found)

    @meet(reply=answer, when=lambda s: s.memory == 1)
    def overhear(self, s: Local, told: tuple[int, Id | None]) -> Any:
        return self._drawn(10, s, told[1], "overhear", told[0], told[1] == s.id)

    @poll(when=lambda s: s.value == 2, limit=lambda self, s: s.fuel > 0)
    def rally(self, s: Local, peers: dict[Id, Any]) -> Any:
        told, found = sorted((t.value, t.memory, t.fuel) for t in peers.values()), []
        for outcome in self._drawn(9, s, None, "rally", told):
            after: dict[Id, Any] = {}
            for id, peer in peers.items():
                changed = evolve(peer, value=outcome.state.memory, memory=s.memory)
                sends = [Send(s.id, Ping(2))] if peer.fuel and peer.value == 1 else []
                after[id] = Outcome(evolve(changed, fuel=peer.fuel - len(sends)), sends)
            found.append(evolve(outcome, others=(("peers", after),)))
        return tuple(found)

    @request(when=lambda s: s.value > 0)
    def write(self, s: Local) -> Any:
        return self._drawn(5, s, None, "write")

    @upon(Suspect)
    def suspect(self, s: Local, peer: Id) -> Any:
        return self._drawn(6, s, peer, "suspect")

    @upon(Trust)
    def trust(self, s: Local, peer: Id) -> Any:
        return self._drawn(6, s, peer, "trust")

    @upon(Restart)
    def restart(self, s: Local) -> Any:
        return self._drawn(7, s, None, "restart") or Outcome(s)

    @upon(DiskDamaged)
    def damage(self, s: Local) -> Any:
        return (Outcome(evolve(s, memory=1 - s.memory)), Outcome(evolve(s, fuel=0)))

    def view(self, s: Local | Keeper) -> Seen:
        return Seen(s.id, s.value, s.memory)


@frozen
class DrawnRoles(Drawn):
    """Beside the processes of `Drawn` there are some of another kind, with fewer handlers."""

    keepers: int = 1

    def processes(self) -> tuple[Id, ...]:
        return (*ids("n", self.nodes), *ids("keeper", self.keepers))

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        return (ids("n", self.nodes), ids("keeper", self.keepers))

    def boot(self, id: Id) -> Any:
        return Keeper(id, fuel=self.fuel) if id.kind == "keeper" else super().boot(id)

    @upon(Ping)
    def kept_ping(self, s: Keeper, msg: Ping, src: Id) -> Any:
        return self._drawn(0, s, src, "kept ping", msg.number)

    @upon(Pong, Trust)
    def kept(self, s: Keeper, *event: Any) -> Any:
        return self._drawn(1, s, None, "kept")

    @upon(DiskFailed)
    def go_on(self, s: Keeper) -> Any:
        return self._drawn(3, s, None, "go on") or Outcome(s)

    @upon(DiskLost)
    def copy(self, s: Keeper) -> Any:
        return Outcome(evolve(self.boot(s.id), memory=s.memory, fuel=0))

    @timeout(limit=lambda self, s: s.fuel > 0)
    def keep(self, s: Keeper) -> Any:
        return self._drawn(2, s, None, "keep")

    @timeout(when=lambda s: s.value == 2)
    def both(self, s: Local | Keeper) -> Any:
        return Outcome(evolve(s, value=1))


@frozen
class Board:
    """A component that handlers share. `lines` may only grow."""

    id: Id
    value: int = 0
    owner: Id | None = None
    lines: int = 0
    up: bool = True

    @property
    def memory(self) -> int:
        return self.lines


@frozen
class DrawnShared(Drawn):
    """The processes of `Drawn` write on boards, which have timers, sessions and clocks of their own."""

    @shared()
    def board(self, id: Id) -> Any:
        return (Board(id), Board(id, value=1)) if self.seed % 3 == 0 else Board(id)

    @shared(cut=False)
    def clock(self, id: Id) -> Board:
        return Board(id)

    def _written(self, part: int, s: Any, board: Board | None, *event: Any) -> Any:
        """The result of `_drawn`, with the next state of the board."""
        if board is None:
            return self._drawn(part, s, None, "alone", *event)
        known = (board.value, board.owner is None, board.owner == s.id, board.lines)
        found = []
        for outcome in self._drawn(part, s, board.owner, known, *event):
            after = outcome.state
            line = evolve(board, value=after.memory, owner=after.friend or s.id)
            if after.fuel != s.fuel:
                line = evolve(line, lines=min(board.lines + 1, 2))
            found.append(evolve(outcome, others=(("board", line),)))
        return tuple(found)

    @upon(Pong)
    def pong(self, s: Local, msg: Pong, src: Id, board: Board) -> Any:
        return self._written(1, s, board, "pong", msg.number, msg.whom == s.id)

    @timeout(limit=lambda self, s: s.fuel > 0)
    def scribble(self, s: Local, board: Board | None = None) -> Any:
        return self._written(3, s, board, "scribble") if s.fuel else ()

    @timeout(when=lambda s: s.value == 2)
    def look(self, s: Local, clock: Board, board: Board) -> Any:
        after = evolve(s, value=clock.value, friend=board.owner)
        later = Outcome(evolve(clock, value=1 - clock.value), [Send(s.id, Ping(1))][: s.fuel])
        return Outcome(evolve(after, fuel=max(s.fuel - 1, 0)), clock=later)

    @request()
    def write(self, s: Local, board: Board) -> Any:
        return self._written(5, s, board, "write")

    @upon(Suspect)
    def suspect(self, s: Local, peer: Id, board: Board | None = None) -> Any:
        return self._written(6, s, board, "suspect", peer == s.friend)

    @upon(Restart)
    def restart(self, s: Local, board: Board) -> Any:
        return self._written(7, s, board, "restart") or Outcome(s)

    @meet(when=lambda s: s.value == 0)
    def swap(self, s: Local, peer: Local, board: Board) -> Any:
        if peer.value == board.value:
            return ()
        return Outcome(evolve(s, value=peer.value), peer=evolve(peer, value=board.value))

    @timeout(when=lambda s: s.value == 1)
    def wipe(self, s: Board) -> Any:
        return Outcome(evolve(s, value=0, owner=None)) if self.seed % 2 else ()

    @upon(Expire)
    def expire(self, s: Board, peer: Id) -> Any:
        return Outcome(evolve(s, owner=None)) if s.owner == peer else ()

    @upon(Drift)
    def drift(self, s: Board) -> Any:
        return Outcome(evolve(s, value=2 - s.value))


@frozen
class DrawnSeen(DrawnShared):
    """Properties see the boards too."""

    def view(self, s: Local | Keeper | Board) -> Any:
        return s if isinstance(s, Board) else super().view(s)


@reachable()
def somebody_is_at_two(views: Any) -> bool:
    """Some value is 2."""
    return any(v.value == 2 for v in views)


@reachable()
def somebody_fell(views: Any) -> bool:
    """Some process is down."""
    return not all(v.up for v in views)


@history(frozenset())
def values_shown(seen: Any, before: Any, after: Any) -> Any:
    """All (process, value) that were ever shown."""
    return seen | {(after.id, after.value)} if after.value else seen


@history(0)
def memories_lost(seen: int, before: Any, after: Any) -> int:
    """How often a value has fallen, up to twice."""
    return min(seen + (before is not None and after.value < before.value), 2)


@invariant(about=somebody_is_at_two)
def not_all_at_two(views: Any) -> bool | str:
    """Never are all values 2."""
    return "all are at two" if all(v.value == 2 for v in views) else True


@invariant(folds=[values_shown, memories_lost])
def few_values(views: Any, shown: Any, lost: int) -> bool:
    """Only few values are ever shown."""
    return len(shown) < 2 * len(views) or lost < 2


@at_rest(about=somebody_fell)
def quiet_at_zero(views: Any) -> bool | str:
    """In a quiescent state, every running node has the value 0."""
    busy = [v.id for v in views if v.up and v.value]
    return f"{busy[0]} rests above zero" if busy else True


@at_rest(about=somebody_is_at_two, healed=True, folds=[memories_lost])
def quiet_when_healed(views: Any, lost: int) -> bool:
    """At rest in a whole cluster, some value is not 1, or none was lost."""
    return lost == 0 or any(v.value != 1 for v in views)


@step(about=somebody_is_at_two)
def memories_stay(before: Any, after: Any) -> bool | str:
    """The value of a node with a non-empty memory never rises by two."""
    for old, new in zip(before, after, strict=True):
        if new.value - old.value == 2 and old.memory:
            return f"{new.id} jumps"
    return True


ALL = (
    somebody_is_at_two,
    not_all_at_two,
    few_values,
    quiet_at_zero,
    quiet_when_healed,
    memories_stay,
)
