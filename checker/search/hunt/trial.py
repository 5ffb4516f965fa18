"""One walk with its recovery phase, and the findings that it produces."""

from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from random import Random
from typing import Any, NamedTuple
from zlib import adler32, crc32

from splitbrain.errors import CallError
from splitbrain.search.failure import NO_FAILURE, Failure, failed_action
from splitbrain.search.hunt.baseline import Baseline, Signature
from splitbrain.search.hunt.progress import ProgressTest
from splitbrain.search.hunt.recovery.endings import Ending, choose_ending, endings
from splitbrain.search.hunt.recovery.failover import FailoverPhase
from splitbrain.search.hunt.recovery.phase import Stall
from splitbrain.search.hunt.recovery.stalls import first_stall
from splitbrain.search.hunt.settings import Settings
from splitbrain.search.hunt.statistics import (
    FAILOVERS,
    PHASES,
    RECOVERED,
    RECOVERY_STEPS,
    SHORT_WALKS,
    UNCHECKED,
    Statistics,
)
from splitbrain.search.hunt.testbeds import Testbed
from splitbrain.search.hunt.view_fields import leads
from splitbrain.search.hunt.walk import Walk, WalkEndedError
from splitbrain.search.lasso import ProgressResult
from splitbrain.search.runs import Run, RunFilter
from splitbrain.search.work import ATTEMPTS_PER_EXPANSION, work_of_walks
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.clients import Linearizability, quick_verdict
from splitbrain.spec.properties import Property
from splitbrain.spec.real_code.panics import Panicked, panic_group
from splitbrain.spec.real_code.recovery import RECOVERS, stall_group
from splitbrain.spec.values import order_key

#: The most partial orders that the linearizability test visits for one history of real code.
MAX_ORDERS = 20_000


class Finding(NamedTuple):
    """A run that decides a property, or in which the model fails."""

    run: Run
    #: The number of steps before the run was shortened.
    original_length: int
    settings: Settings
    #: The testbed in which the walk was taken. Its system knows the states of that first run.
    testbed: Testbed
    failure: Failure | None = None
    #: Whether each repetition of the failure waits for a timeout.
    is_hang: bool = False
    #: The recovery phase that fails after the run.
    stall: Stall | None = None
    #: If the run has been confirmed on fresh nodes, their system.
    system: System | None = None
    #: If not "", only a sampled walk has shown the finding, and the run is a repetition without it.
    objection: str = ""
    #: In that case, the reason for its `Signature`.
    sampled_reason: str = ""
    #: For a property of progress, the lasso that begins with the run.
    recovery: ProgressResult | None = None


class _NodePanickedError(Exception):
    """Ends a walk."""


class RunTrial:
    """Evaluates the named properties after each step of a walk."""

    def __init__(
        self,
        testbed: Testbed,
        properties: Sequence[Property],
        names: Collection[str],
        random: Random,
        statistics: Statistics,
        is_claimed: RunFilter | None = None,
    ) -> None:
        self._is_claimed = is_claimed
        self._testbed = testbed
        self._system = testbed.system
        self._names = names
        self._properties = [prop for prop in properties if prop.name in names]
        self._progress_tests = {
            prop: ProgressTest(self._system, prop) for prop in self._properties if prop.is_progress
        }
        self._statistics = statistics
        self.found: dict[str, Finding] = {}
        self._has_unchecked_history = False
        self.walk = Walk(self._system, random.choice(testbed.starts), random, 0, self._check_step)

    def run(
        self,
        drive: Callable[[Walk], None],
        known: Collection[str],
        baseline: Baseline,
        is_brief: bool = False,
        ending: Ending | None = None,
    ) -> dict[str, Finding]:
        """Let a function take the steps.

        Args:
            known, is_brief: See `Phase.run`.
            ending: The one that the recovery phase should resemble, instead of a random one.
        """
        try:
            self._check_start()
            with suppress(WalkEndedError):
                drive(self.walk)
            self._check_recovery(known, baseline, is_brief, ending)
        except _NodePanickedError:
            pass
        except CallError as error:
            if NO_FAILURE.name in self._names:
                self.found[NO_FAILURE.name] = self._failure(error)
        self._count()
        return self.found

    def replay(self, run: Run) -> dict[str, Finding]:
        """Take the steps of a given run, and try every ending after it."""
        self.walk.max_steps = len(run)
        with suppress(_NodePanickedError):
            self._check_start()
            for move in run[1:]:
                self.walk.take(move)
            has_recovery = any(prop.kind == RECOVERS.kind for prop in self._properties)
            if has_recovery and (stall := first_stall(self._system, self.walk.state)):
                self.found[stall.group] = self.finding()._replace(stall=stall)
        return self.found

    def _accepted_groups(self, baseline: Baseline, *, has_outage: bool) -> list[str]:
        """The symptoms that would be accepted after this walk, and so need no long phase."""
        if not baseline.signatures:
            return []
        testbed = self._testbed
        own = Signature.of("", "", tuple(self.walk.run), testbed.settings, testbed.table)
        if has_outage:
            own = own.with_outage()
        names = [accepted.name for accepted in baseline.signatures]
        return [name for name in names if baseline.may_explain(own._replace(name=name))]

    def finding(self) -> Finding:
        """The run so far."""
        run = tuple(self.walk.run)
        return Finding(run, len(run) - 1, self._testbed.settings, self._testbed)

    @property
    def work(self) -> int:
        """That of the walk so far; see `search/work.py`."""
        new_states = len(self._testbed.table.reached_states)
        return work_of_walks(1, self.walk.steps_taken, new_states, self._attempts())

    def _attempts(self) -> int:
        expanded = sum(test.expanded for test in self._progress_tests.values())
        return self.walk.failed_attempts + ATTEMPTS_PER_EXPANSION * expanded

    def test_progress(self) -> None:
        """Evaluate the properties of progress at the end of the run so far."""
        for prop, test in self._progress_tests.items():
            if prop.name not in self.found and test.is_violated_by(tuple(self.walk.run)):
                self._add_finding(prop)

    def _add_finding(self, prop: Property) -> None:
        finding = self.finding()
        if self._is_claimed is None or self._is_claimed(prop, finding.run):
            self.found[prop.name] = finding

    def _failure(self, error: CallError) -> Finding:
        state = self.walk.state
        run = (*self.walk.run, (failed_action(error, self._system, state), state))
        failure = Failure(run, error.place, error.what, str(error))
        return Finding(
            run, len(run) - 1, self._testbed.settings, self._testbed, failure, error.is_hang
        )

    def _check_start(self) -> None:
        monitor = self._testbed.watcher.monitor.sharing(self._properties)
        for name in monitor.on_state(self.walk.state):
            self.found[name] = self.finding()
        self._statistics.evaluated |= monitor.non_vacuous

    def _check_step(self, before: ClusterState, action: Action, after: ClusterState) -> None:
        watcher = self._testbed.watcher
        statistics = self._statistics
        statistics.coverage[self._system.event_names.key(action.kind, action.name)] += 1
        affected = watcher.affected(before, after)
        if self._testbed.table.is_live:
            view = watcher.views[self.walk.last_actor]
            if isinstance(view, Panicked):
                self.found[panic_group(view.panic)] = self.finding()
                raise _NodePanickedError
        if not statistics.has_seen_delivery and action.kind == "deliver" and action.envelope:
            statistics.has_seen_delivery = action.envelope.src != action.envelope.dst
        if not statistics.has_seen_change and before.world.down == after.world.down:
            statistics.has_seen_change = self._system.views(before) != watcher.views
        if not statistics.has_seen_leader:
            statistics.shows_leaders |= any(hasattr(view, "leads") for view in watcher.views)
            statistics.has_seen_leader = any(map(leads, watcher.views))
        for prop in affected:
            if prop.name not in self._names or self._is_too_long(prop, after):
                continue
            if prop.name not in self.found and watcher.decides(prop, before, action, after):
                self._add_finding(prop)
            if prop.name not in statistics.evaluated and watcher.applies(prop, after):
                statistics.evaluated.add(prop.name)

    def _is_too_long(self, prop: Property, state: ClusterState) -> bool:
        """Whether this is linearizability, and the history of real code has too many orders."""
        if not (self._testbed.table.is_live and isinstance(prop, Linearizability)):
            return False
        if self._has_unchecked_history or prop.name in self.found:
            return self._has_unchecked_history
        history = state.history[self._system.folds.index(prop.folds[0])]
        # The property itself reports an exception of the user's object, with its location.
        with suppress(Exception):
            if quick_verdict(prop.service, history, MAX_ORDERS) is None:
                self._has_unchecked_history = True
                self._statistics.tallies[UNCHECKED] += 1
        return self._has_unchecked_history

    def _check_recovery(
        self, known: Collection[str], baseline: Baseline, is_brief: bool, wanted: Ending | None
    ) -> None:
        names = [prop.name for prop in self._properties if prop.kind == RECOVERS.kind]
        if not names:
            return
        possible = endings(self._system, self.walk.state)
        if not possible:
            return
        if wanted:
            ending = max(possible, key=lambda each: (each == wanted, each.core == wanted.core))
        else:
            ending = choose_ending(possible, self._system.views(self.walk.state), self.walk.random)
        has_outage = len(ending.core) < len(self._system.ids)
        known_groups = {*known, *self._accepted_groups(baseline, has_outage=has_outage)}
        known_failures = {*known, *self._accepted_groups(baseline, has_outage=True)}
        phase = FailoverPhase(self._system, self.walk.state, ending, known_failures)
        try:
            stall = phase.run(known_groups, is_brief)
        except CallError:
            # No trace has the steps of a phase. Confirming this finding raises the error again.
            self.found[stall_group("error")] = self.finding()
            return
        statistics = self._statistics
        statistics.steps += phase.walk.steps_taken
        statistics.tallies[RECOVERY_STEPS] += phase.walk.steps_taken
        if stall:
            self.found[stall.group] = self.finding()._replace(stall=stall)
        if stall or phase.has_recovered:
            statistics.tallies[PHASES] += 1
            statistics.tallies.setdefault(RECOVERED, 0)
            statistics.evaluated.update(names)
        if phase.has_recovered:
            statistics.tallies[RECOVERED] += 1
        if phase.has_tested_failover:
            statistics.tallies[FAILOVERS] += 1

    def _count(self) -> None:
        walk = self.walk
        statistics = self._statistics
        statistics.walks += 1
        statistics.steps += walk.steps_taken
        statistics.attempts += self._attempts()
        if walk.restarts:
            statistics.tallies[SHORT_WALKS] += walk.restarts
        statistics.longest_run = max(statistics.longest_run, len(walk.run) - 1)
        statistics.varied.update(self._testbed.settings)
        subject = self._system.subject
        for local in walk.state.locals:
            statistics.count_operations(subject.clients, subject.client_events(local))
        new_states = self._testbed.table.reached_states
        statistics.local_states.update(map(_digest, new_states))
        new_states.clear()


def _digest(local: Any) -> int:
    """Unlike `hash`, this is the same in every process."""
    text = repr(order_key(local)).encode(errors="replace")
    return crc32(text) << 32 | adler32(text)
