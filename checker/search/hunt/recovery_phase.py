"""The phase after a walk in which the faults have ended, and a quorum must make progress.

A phase depends only on its first state and its `Ending`, and there are few endings. A stored trace
therefore has only the steps before the phase, and a replay tries every ending.
"""

from random import Random
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary

import attrs

from splitbrain.errors import CallError, ModelError
from splitbrain.search.hunt.rounds import Rounds
from splitbrain.search.hunt.walk import Walk, WalkEndedError
from splitbrain.search.runs import Run
from splitbrain.semantics.environment import Budget
from splitbrain.semantics.event_names import family_of
from splitbrain.semantics.invoke import call
from splitbrain.semantics.shares import UNLIMITED, process_share
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.system import System
from splitbrain.semantics.world import World
from splitbrain.spec.panics import Panicked
from splitbrain.traces.scope import amount, listed
from splitbrain.traces.trace import SURVIVE

#: The stages of a recovery, in order.
STAGES = LEADER, ACCEPT, COMMIT, APPLY, GOAL = (
    "agree on a leader", "accept a new write", "commit a new write",
    "apply a new write on every node", "reach the adapter's goal",
)  # fmt: skip
#: The rounds after which a write is tried again, as a client would after a timeout.
RETRY = 5
#: A phase of this many rounds suffices while shortening. Most recoveries take one or two.
QUICK = 15
#: The most steps of a phase for each node and round, which ends a storm of messages.
STEPS = 30


class Ending(NamedTuple):
    """core: the lanes that run; the others stay down. loses: whether messages in flight are lost."""

    core: tuple[int, ...]
    loses: bool


class Stall(NamedTuple):
    """A phase without recovery. begins: the step of `run` with which each round begins."""

    ending: Ending
    stage: str
    run: Run
    begins: list[int]
    text: str


def endings(system: System, state: ClusterState) -> list[Ending]:
    """The endings that the fault model allows: all nodes, or a majority of neighbouring ones."""
    recovery, environment, size = system.subject.recovery, system.environment, len(system.ids)
    assert recovery
    budget, world, majority = environment.budget, state.world, size // 2 + 1
    lost = {
        id for id in world.down if not budget.restarts or process_share(budget.restarts, id) is None
    }
    alive = [at for at, id in enumerate(system.ids) if id not in lost]
    least = size if recovery.needs_all or not recovery.election else majority
    cores = [alive, *((alive * 2)[at : at + least] for at in range(len(alive)))]
    cut = world.blocked if environment.heal == "never" else ()
    losses = [False, True] if budget.drops or environment.network == "set" else [False]
    return [
        Ending(core, loses)
        for core in dict.fromkeys(tuple(sorted(core)) for core in cores if len(alive) >= least)
        if not any((system.ids[a], system.ids[b]) in cut for a in core for b in core)
        for loses in losses
    ]


def draw_ending(system: System, state: ClusterState, random: Random) -> Ending | None:
    """Half of the phases run all nodes, which shows a straggler. The others run a bare quorum."""
    every = endings(system, state)
    size = len(random.choice((every[0], every[-1])).core) if every else 0
    return random.choice([each for each in every if len(each.core) == size]) if every else None


#: A report must show the very phase that confirmed its finding, even if the code is nondeterministic.
_STALLS = WeakKeyDictionary[System, dict[ClusterState, Stall | None]]()


def first_stall(system: System, state: ClusterState) -> Stall | None:
    """The stall that a report and a replay show for a state, if there is one. Raises ModelError."""
    known = _STALLS.setdefault(system, {})
    try:
        if state not in known:
            stalls = (Phase(system, state, ending).run() for ending in endings(system, state))
            known[state] = next(filter(None, stalls), None)
        return known[state]
    except CallError as error:
        raise ModelError(f"{error}\n  This happened in a recovery phase.") from error


class Phase:
    """One recovery phase. Limits, budgets and other properties do not apply in it."""

    def __init__(self, system: System, state: ClusterState, ending: Ending) -> None:
        assert system.subject.recovery
        self._system, self._recovery, self._ending = system, system.subject.recovery, ending
        self._core = {system.ids[lane] for lane in ending.core}
        self._restarting = [lane for lane in ending.core if system.ids[lane] in state.world.down]
        # With no restart to spare, messages to the other nodes are discarded.
        budget = Budget(requests=UNLIMITED, restarts=len(self._restarting))
        world = World(budget, state.world.down | ({*system.ids} - self._core))
        start = attrs.evolve(state, world=world, flight=() if ending.loses else state.flight)
        self.walk = Walk(system, start, Random(str(tuple(ending))), 0, self._observe)
        self._rounds = Rounds(self.walk, self._recovery, [*ending.core], obeys_limits=False)
        self._begins: list[int] = []
        #: The leader and term of the write, the version that it must exceed, and its round.
        self._reign: Any = None
        self._base, self._written = 0, -RETRY
        self._panic = ""
        self.has_recovered = False

    def _observe(self, before: ClusterState, action: Action, after: ClusterState) -> None:
        if isinstance(view := self.walk.view(self.walk.last_actor), Panicked):
            self._panic = (
                f"{action.process} panics during recovery: {view.panic}{view.panic_details}"
            )
            raise WalkEndedError

    def run(self, is_quick: bool = False) -> Stall | None:
        """None if the core recovers, is no quorum, or exceeds STEPS too early. Raises CallError."""
        least, stages = min(QUICK, self._recovery.rounds), list[str]()
        self.walk.max_steps = STEPS * len(self._core) * max(self._recovery.rounds, 10 * QUICK)
        if not self._is_quorum():
            return None
        try:
            for lane in self._restarting:
                self._rounds.fault("restart", lane)
            self._rounds.deliver()
            while len(stages) < (least if is_quick else self._recovery.rounds):
                self._begins.append(len(self.walk.run))
                self._rounds.varies_timeouts = len(stages) >= RETRY
                self._rounds.run_round()
                stages.append(self._missing())
                self.has_recovered = not stages[-1]
                if self.has_recovered or not self._is_quorum():
                    return None
        except WalkEndedError:
            if self._panic:
                return Stall(self._ending, SURVIVE, tuple(self.walk.run), self._begins, self._panic)
        # A deposed leader can reach a late stage in the first rounds.
        late = stages[len(stages) // 2 :]
        return self._stall(max(late, key=STAGES.index)) if len(stages) >= least else None

    def _voters(self, lane: int) -> list[set[str]]:
        if not self._recovery.voters:
            return [{str(v.id) for v in self._system.views(self.walk.state) if _is_member(v)}]
        sets = call(self._recovery.voters, self.walk.view(lane))
        if not all(isinstance(each, tuple | list | set | frozenset) for each in sets):
            raise ModelError(f"recovery: voters returned {sets!r}: return a list of sets of nodes")
        return [{*map(str, each)} for each in sets if each]

    def _is_quorum(self) -> bool:
        core = {*map(str, self._core)}
        return all(2 * len(v & core) > len(v) for at in self._ending.core for v in self._voters(at))

    def _missing(self) -> str:
        """The first stage that is not reached, or "". Submits the write if it is due."""
        rounds, recovery = self._rounds, self._recovery
        if recovery.election or recovery.write or not recovery.goal:
            self._field(self._ending.core[0], "leads")
            # A removed node may never learn of it, so the latest leader says who the members are.
            terms = [(getattr(self.walk.view(at), "term", 0) or 0, at) for at in rounds.leaders()]
            if not terms:
                return LEADER
            term, leader = max(terms)
            voters = set[str]().union(*self._voters(leader))
            others = [
                at for at in rounds.group if at != leader and str(self._system.ids[at]) in voters
            ]
            if not all(
                rounds.follows(at, leader) and not self.walk.view(at).leads for at in others
            ):
                return LEADER
            if recovery.write and (stage := self._write(leader, term, others)):
                return stage
        views = tuple(map(self.walk.view, rounds.group))
        return GOAL if recovery.goal and call(recovery.goal, views) is not True else ""

    def _write(self, leader: int, term: int, others: list[int]) -> str:
        def versions() -> list[int]:
            return [self._field(lane, "version") for lane in (leader, *others)]

        now, rounds = len(self._begins), self._rounds
        if self._reign != (leader, term) or (
            max(versions()) <= self._base and now >= self._written + RETRY
        ):
            base = max(*versions(), len(getattr(self.walk.view(leader), "log", None) or ()))
            if rounds.fire_one([self._recovery.write], [leader]) is not None:
                self._base = self._base if self._reign == (leader, term) else base
                self._reign, self._written = (leader, term), now
                rounds.deliver()
        if self._reign != (leader, term):
            return ACCEPT
        return (
            ""
            if min(versions()) > self._base
            else APPLY
            if max(versions()) > self._base
            else COMMIT
        )

    def _field(self, lane: int, name: str) -> Any:
        if (value := getattr(self.walk.view(lane), name, None)) is None:
            raise ModelError(
                f"{type(self._system.protocol).__name__}.recovery needs `{name}` in every view: report"
                " it, as in a LogView, or declare only periodic timers and a goal"
            )
        return value

    def _stall(self, stage: str) -> Stall:
        down = [str(id) for id in self._system.ids if id not in self._core]
        fired = {family_of(action.name) for action, _ in self.walk.run if action}
        timers = {family_of(h.name) for h in self._system.model_cache.of("timeout")}
        facts = [
            f"no progress in {amount(len(self._begins), 'rounds')}:"
            f" {listed([*map(str, sorted(self._core))])} did not {stage}",
            f"{listed(down)} stayed down" * bool(down),
            "the messages in flight were lost" * self._ending.loses,
            f"timers that never fired: {', '.join(sorted(timers - fired))}" * bool(timers - fired),
        ]
        text = "; ".join(filter(None, facts))
        return Stall(self._ending, stage, tuple(self.walk.run), self._begins, text)


def _is_member(view: Any) -> bool:
    return getattr(view, "member", True)
