"""Runs one recovery phase, and describes it if it fails."""

from collections.abc import Container
from random import Random
from typing import NamedTuple

import attrs

from splitbrain.search.hunt.recovery.background import BackgroundWork
from splitbrain.search.hunt.recovery.endings import Ending, surviving_messages
from splitbrain.search.hunt.recovery.membership import Membership
from splitbrain.search.hunt.recovery.progress import GOAL, LEADER, STAGES, Progress
from splitbrain.search.hunt.recovery.rounds import Rounds
from splitbrain.search.hunt.walk import Walk, WalkEndedError
from splitbrain.search.runs import Run
from splitbrain.semantics.environment import Budget
from splitbrain.semantics.event_names import family_of
from splitbrain.semantics.network import Flight
from splitbrain.semantics.shares import UNLIMITED
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.system import System
from splitbrain.semantics.world import World
from splitbrain.spec.real_code.panics import Panicked, panic_group
from splitbrain.spec.real_code.recovery import (
    DEFAULT_ROUNDS,
    election_rounds,
    needs_leader,
    stall_group,
)
from splitbrain.traces.trace import SURVIVE
from splitbrain.traces.wording.scope import amount, listed

#: The first rounds have equal election timeouts, which suffice for most recoveries.
EQUAL_TIMEOUT_ROUNDS = 5
#: A phase that runs out of steps in fewer rounds than this has no result.
MIN_ROUNDS = 15
#: The rounds without a further stage after which a phase's symptom is recorded.
SYMPTOM_ROUNDS = 20
#: The fewest rounds for which each other timing is tried before a stall is reported.
MIN_TIMING_ROUNDS = 20
#: The first version of the phase that waits for a slow election.
SLOW_ELECTION_VERSION = 4


class Stall(NamedTuple):
    """A phase without recovery."""

    ending: Ending
    #: The stage that was not reached.
    stage: str
    run: Run
    #: The step of `run` with which each round begins.
    round_starts: list[int]
    #: The sentence for the report.
    text: str
    #: A name that stalls with the same symptom share.
    group: str
    #: Why the adapter's goal is not reached, if that is the stage and the goal says so.
    goal_reason: str = ""
    #: The nodes that run at its end.
    core: tuple[int, ...] = ()
    #: Whether the core of `ending` had recovered first; see `FailoverPhase`.
    is_in_failover: bool = False


class Phase:
    """One recovery phase. Limits on timeouts and requests, and other properties, do not apply in it."""

    progress_class = Progress
    #: The name of the phase in the text of a panic.
    title = "recovery"
    #: Whether it begins with the crash of an established leader.
    is_failover = False
    #: The average number of steps for each node and round at which a storm of messages ends the phase.
    max_steps_per_node_round = 10

    def __init__(self, system: System, state: ClusterState, ending: Ending) -> None:
        assert system.subject.recovery
        self.system = system
        self.ending = ending
        self._recovery = system.subject.recovery
        self._restarting = [node for node in ending.core if system.ids[node] in state.world.down]
        self._stopped = [node for node in range(len(system.ids)) if node not in ending.core]
        # With no restart to spare, messages to the stopped nodes are discarded.
        budget = Budget(requests=UNLIMITED, restarts=len(self._restarting))
        world = World(budget, state.world.down | {system.ids[node] for node in self._stopped})
        start = attrs.evolve(state, world=world, flight=self.initial_messages(state))
        self._lost_messages = len(state.flight) - len(start.flight)

        node_rounds = len(ending.core) * max(self._recovery.rounds, DEFAULT_ROUNDS)
        max_steps = self.max_steps_per_node_round * node_rounds
        self.walk = Walk(system, start, Random(str(tuple(ending))), max_steps, self._notice_panic)
        self._rounds = Rounds(self.walk, self._recovery, list(ending.core))
        self.membership = Membership(self.walk)
        self._progress = self.progress_class(self._rounds, self.membership)
        self.has_recovered = False
        self._round_starts: list[int] = []
        #: The missing stage after each round.
        self._stages: list[str] = []
        self._group = ""
        self._panicked: Panicked | None = None

    def initial_messages(self, state: ClusterState) -> Flight:
        """The messages in flight when the phase begins."""
        return surviving_messages(self.system, state, self.ending)

    def has_quorum(self) -> bool:
        """Whether the core owes progress."""
        return self.membership.is_quorum(self.ending.core)

    def run(self, known_groups: Container[str] = (), is_brief: bool = False) -> Stall | None:
        """None if the core recovers, is no quorum, or runs out of steps early. Raises CallError.

        The phase ends as soon as it has a symptom if that is among `known_groups`, or if it
        `is_brief`. Such a stall is unconfirmed, and must not be reported.
        """
        if not self.has_quorum():
            return None
        try:
            for node in self._restarting:
                self._rounds.restart(node)
            self._rounds.deliver()
            while len(self._stages) < self._recovery.rounds:
                self._begin_round()
                self._rounds.run_round()
                if self._ends_after_round():
                    return None
                self._update_group()
                if self._group and (is_brief or self._group in known_groups):
                    return self._stall()
        except WalkEndedError:
            if self._panicked:
                return self._panic_stall(self._panicked)
        if len(self._stages) < min(MIN_ROUNDS, self._recovery.rounds):
            return None
        stall = self._stall()
        if is_brief:
            return stall
        # The other timings add to the stages.
        may_be_slow = self._may_be_slow_election()
        if self.ends_with_other_timings() or (may_be_slow and self._ends_with_more_rounds()):
            return None
        return stall

    def ends_with_other_timings(self) -> bool:
        """Continue with each node in turn as the fastest, with equal clocks, and with fast disks.

        A library may give some candidates a longer timeout, which random turns would defeat.
        """
        core = list(self.ending.core)
        self.walk.max_steps *= 2
        try:
            for node in core:
                if self._ends_if_fastest([node]):
                    return True
            if self._ends_if_fastest(core):
                return True
            background = BackgroundWork(self.walk)
            self._rounds.after_input = background.finish
            return bool(background.timers) and self._ends_if_fastest(core)
        except WalkEndedError:
            # Neither a panic nor a storm of messages is a recovery.
            return False

    def describe_stopped(self) -> str:
        """The clause of a stall's text about the nodes outside the core."""
        return f"{self._names(self._stopped)} stayed down"

    def describe_losses(self) -> str:
        """The clause of a stall's text about lost messages."""
        return f"{amount(self._lost_messages, 'messages')} in flight got lost"

    def _may_be_slow_election(self) -> bool:
        """Whether the core has spent its later rounds, or some of them, without a leader."""
        if self.system.subject.harness.recovery < SLOW_ELECTION_VERSION:
            return False
        # A storm of messages has ended the phase early, and would only go on.
        if len(self._stages) < self._recovery.rounds:
            return False
        # If a goal is the only stage, it stands for the election.
        if self.is_failover or not needs_leader(self._recovery):
            return True
        return LEADER in self._stages[len(self._stages) // 2 :]

    def _ends_with_more_rounds(self) -> bool:
        """Continue with ordinary rounds, because a timeout may last many ticks."""
        further_rounds = election_rounds(self._recovery) - self._recovery.rounds
        self.walk.max_steps += (
            self.max_steps_per_node_round * len(self.ending.core) * further_rounds
        )
        try:
            for _ in range(further_rounds):
                # A phase that ended at the time limit would be neither a stall nor a recovery.
                if self.system.watchdog:
                    self.system.watchdog.raise_if_aborted()
                self._discard_dead_letters()
                self._begin_round()
                self._rounds.run_round()
                if self._ends_after_round():
                    return True
        except WalkEndedError:
            # Neither a panic nor a storm of messages is a recovery.
            return False
        return False

    def _discard_dead_letters(self) -> None:
        """The messages to the stopped nodes would make each round slower than the one before."""
        walk = self.walk
        walk.in_flight = walk.messages_within(self.ending.core)
        flight = self.system.network.without(walk.state.flight, walk.state.world.down)
        walk.state = attrs.evolve(walk.state, flight=flight)

    def _ends_if_fastest(self, fastest: list[int]) -> bool:
        """Run rounds in which only these nodes start elections."""
        rounds = self._rounds
        timings = len(self.ending.core) + 2
        for _ in range(max(self._recovery.rounds // timings, MIN_TIMING_ROUNDS)):
            self._begin_round()
            if not self._recovery.election and not rounds.leaders():
                # The periodic timers also count down to the election.
                rounds.fire_all(self._recovery.periodic, fastest)
            rounds.tick()
            for _ in fastest:
                rounds.start_election(fastest)
            if self._ends_after_round():
                return True
        return False

    def _begin_round(self) -> None:
        self._round_starts.append(self.walk.next_step)
        self._rounds.varies_timeouts = len(self._stages) >= EQUAL_TIMEOUT_ROUNDS

    def _ends_after_round(self) -> bool:
        stage = self._progress.missing_stage(len(self._round_starts))
        self._stages.append(stage)
        self.has_recovered = not stage
        # A membership change that commits in the phase can leave the core without a majority.
        return self.has_recovered or not self.has_quorum()

    def _notice_panic(self, before: ClusterState, action: Action, after: ClusterState) -> None:
        view = self.walk.view(self.walk.last_actor)
        if isinstance(view, Panicked):
            self._panicked = view
            raise WalkEndedError

    def _update_group(self) -> None:
        furthest_stage = max(self._stages, key=STAGES.index)
        stuck_rounds = len(self._stages) - self._stages.index(furthest_stage)
        if stuck_rounds < SYMPTOM_ROUNDS:
            self._group = ""
        elif not self._group:
            self._group = self._symptom()

    def _missing_stage(self) -> str:
        # A deposed leader can reach a late stage in the first rounds.
        return max(self._stages[len(self._stages) // 2 :], key=STAGES.index)

    def _symptom(self) -> str:
        """Classify the stall by facts that do not depend on the library or on the names of nodes."""
        halfway_step = self._round_starts[len(self._round_starts) // 2]
        channels = {
            (action.envelope.src, action.envelope.dst)
            for action, _ in self.walk.run[halfway_step:]
            if action and action.envelope
        }
        leaders = self._rounds.leaders()
        lagging = self._progress.lagging
        if lagging and set(lagging).isdisjoint(leaders):
            ids = {self.system.ids[node] for node in lagging}
            channels = {channel for channel in channels if ids.intersection(channel)}

        if not channels:
            traffic = "no messages"
        elif all((target, source) in channels for source, target in channels):
            traffic = "answered messages"
        else:
            traffic = "unanswered messages"

        if not leaders:
            culprit = "no leader"
        elif lagging and self.membership.voters(leaders[0]).isdisjoint(lagging):
            culprit = "a learner"
        else:
            culprit = "a voter"
        return stall_group(f"{self._missing_stage()}, {culprit}, {traffic}")

    def _stall(self) -> Stall:
        stage = self._missing_stage()
        rounds = amount(len(self._round_starts), "rounds")
        facts = [f"no progress in {rounds}: {self._names(list(self.ending.core))} did not {stage}"]
        if self._progress.lagging and stage == self._stages[-1]:
            facts.append(f"the cluster waits for {self._names(self._progress.lagging)}")
        if self._stopped:
            facts.append(self.describe_stopped())
        if self.ending.loses_messages:
            facts.append(self.describe_losses())
        timers = {family_of(handler.name) for handler in self.system.model_cache.of("timeout")}
        fired = {family_of(action.name) for action, _ in self.walk.run if action}
        if timers - fired:
            facts.append(f"timers that never fired: {', '.join(sorted(timers - fired))}")
        return self._result(stage, "; ".join(facts), self._group or self._symptom())

    def _panic_stall(self, view: Panicked) -> Stall:
        node = self._names([self.walk.last_actor])
        text = f"{node} panics during {self.title}: {view.panic}{view.panic_details}"
        return self._result(SURVIVE, text, stall_group(panic_group(view.panic)))

    def _result(self, stage: str, text: str, group: str) -> Stall:
        goal_reason = self._progress.goal_reason if stage == GOAL else ""
        run = tuple(self.walk.run)
        return Stall(
            self.ending,
            stage,
            run,
            [*self._round_starts],
            text,
            group,
            goal_reason,
            self.ending.core,
        )

    def _names(self, nodes: list[int]) -> str:
        return listed([str(self.system.ids[node]) for node in nodes])
