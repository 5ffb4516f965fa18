"""Takes numbered walks and evaluates the properties on them.

A walk depends only on the seed and its number, so any process can take it again.
"""

from collections.abc import Callable, Collection, Container, Sequence
from random import Random
from typing import Any, NamedTuple
from zlib import adler32, crc32

from splitbrain.errors import CallError
from splitbrain.search.failure import NO_FAILURE, Failure, failed_action
from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.recovery.endings import draw_ending
from splitbrain.search.hunt.recovery.phase import Phase, Stall
from splitbrain.search.hunt.scale import Scale
from splitbrain.search.hunt.settings import Options, Settings, draw_settings
from splitbrain.search.hunt.statistics import OPERATIONS, PHASES, RECOVERED, Statistics
from splitbrain.search.hunt.strategies.mix import StrategyMix
from splitbrain.search.hunt.walk import Walk
from splitbrain.search.hunt.watching import Watcher
from splitbrain.search.runs import Run
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.panics import Panicked, panic_group
from splitbrain.spec.properties import Property
from splitbrain.spec.recovery import RECOVERS, stall_group
from splitbrain.spec.values import order_key

#: After this many steps the memoised calls are discarded, so that memory does not grow with time.
RENEWAL_STEPS = 200_000
#: The most combinations of settings whose systems are kept.
MAX_CACHED_SYSTEMS = 32


class Finding(NamedTuple):
    """A run that decides a property, or in which the model fails."""

    run: Run
    #: The number of steps before the run was shortened.
    original_length: int
    settings: Settings
    failure: Failure | None = None
    #: Whether each repetition of the failure waits for a timeout.
    is_hang: bool = False
    #: The recovery phase that fails after the run.
    stall: Stall | None = None
    #: If the run has been confirmed on fresh nodes, their system.
    system: System | None = None


class Testbed(NamedTuple):
    """The system for one combination of settings, with the caches that its walks share."""

    settings: Settings
    system: System
    table: EventTable
    watcher: Watcher
    starts: list[ClusterState]


class Hunter:
    """Takes the walks of one process."""

    def __init__(
        self,
        new_system: Callable[..., System],
        properties: Sequence[Property],
        seed: int,
        depth: int | None = None,
        is_hunt: bool = True,
        options: Options | None = None,
    ) -> None:
        """new_system: builds a system with fresh nodes, given settings as keyword arguments.

        is_hunt: False for `--search random`, whose walks use the whole scope and fewer strategies.
        """
        self.new_system = new_system
        self.properties = properties
        self.is_hunt = is_hunt
        self.statistics = Statistics()
        self._seed = seed
        self._options = options or {}
        must_rest = any(prop.kind == "at_rest" for prop in properties)
        self._mix = StrategyMix(depth, is_hunt, must_rest)
        #: In the order of their latest use.
        self._testbeds: dict[tuple[Any, ...], Testbed] = {}
        self._steps_since_renewal = 0

    def renew(self) -> None:
        """Discard the memoised calls, and with them all live nodes."""
        self._testbeds.clear()
        self._steps_since_renewal = 0

    def testbed(self, settings: Settings) -> Testbed:
        """The testbed for these settings. Directly after a walk, it is the one that has its run."""
        key = tuple(settings.items())
        testbed = self._testbeds.pop(key, None) or self._new_testbed(settings)
        self._testbeds[key] = testbed
        if len(self._testbeds) > MAX_CACHED_SYSTEMS:
            del self._testbeds[next(iter(self._testbeds))]
        return testbed

    def walk(
        self, number: int, names: Collection[str], known: Container[str] = (), counts: bool = True
    ) -> dict[str, Finding]:
        """Take a walk. Returns its findings for the named properties, which may include NO_FAILURE.

        A panic or a stuck cluster is returned under the name of its group, unless that is `known`.
        counts: False if the walk is a repetition, which the statistics must not count again.
        """
        if self._steps_since_renewal > RENEWAL_STEPS:
            self.renew()
        random = Random(f"{self._seed} {number}")
        testbed = self.testbed(draw_settings(random, self._options))
        scale = Scale()
        if self.is_hunt and testbed.table.is_live:
            scale = Scale.draw(random, testbed.table, number)
        statistics = self.statistics if counts else Statistics()
        steps_before = statistics.steps
        trial = _Trial(testbed, self.properties, names, random, statistics)
        found = trial.run(self._mix, scale, known)
        self._steps_since_renewal += statistics.steps - steps_before
        return {name: finding for name, finding in found.items() if name not in known}

    def extra_walk(
        self, random: Random, names: Collection[str], testbed: Testbed, scale: Scale
    ) -> dict[str, Finding]:
        """Take an uncounted walk with given settings and scale. Its stalls are unconfirmed."""
        trial = _Trial(testbed, self.properties, names, random, Statistics())
        return trial.run(self._mix, scale, is_brief=True)

    def _new_testbed(self, settings: Settings) -> Testbed:
        system = self.new_system(**settings)
        watcher = Watcher(system, [p for p in self.properties if p.kind != RECOVERS.kind])
        return Testbed(settings, system, EventTable(system), watcher, [*system.initial_states()])


class _NodePanickedError(Exception):
    """Ends a walk."""


class _Trial:
    """One walk with its recovery phase."""

    def __init__(
        self,
        testbed: Testbed,
        properties: Sequence[Property],
        names: Collection[str],
        random: Random,
        statistics: Statistics,
    ) -> None:
        self._testbed = testbed
        self._system = testbed.system
        self._names = names
        self._properties = [prop for prop in properties if prop.name in names]
        self._statistics = statistics
        self._found: dict[str, Finding] = {}
        self._walk = Walk(self._system, random.choice(testbed.starts), random, 0, self._check_step)

    def run(
        self, mix: StrategyMix, scale: Scale, known: Container[str] = (), is_brief: bool = False
    ) -> dict[str, Finding]:
        try:
            self._check_start()
            mix.drive(self._walk, self._testbed.table, scale)
            self._check_recovery(known, is_brief)
        except _NodePanickedError:
            pass
        except CallError as error:
            if NO_FAILURE.name in self._names:
                self._found[NO_FAILURE.name] = self._failure(error)
        self._count()
        return self._found

    def _finding(self) -> Finding:
        run = tuple(self._walk.run)
        return Finding(run, len(run) - 1, self._testbed.settings)

    def _failure(self, error: CallError) -> Finding:
        state = self._walk.state
        run = (*self._walk.run, (failed_action(error, self._system, state), state))
        failure = Failure(run, error.place, error.what, str(error))
        return Finding(run, len(run) - 1, self._testbed.settings, failure, error.is_hang)

    def _check_start(self) -> None:
        monitor = self._testbed.watcher.monitor.sharing(self._properties)
        for name in monitor.on_state(self._walk.state):
            self._found[name] = self._finding()
        self._statistics.evaluated |= monitor.non_vacuous

    def _check_step(self, before: ClusterState, action: Action, after: ClusterState) -> None:
        watcher = self._testbed.watcher
        statistics = self._statistics
        statistics.coverage[self._system.event_names.key(action.kind, action.name)] += 1
        affected = watcher.affected(before, after)
        if self._testbed.table.is_live:
            view = watcher.views[self._walk.last_actor]
            if isinstance(view, Panicked):
                self._found[panic_group(view.panic)] = self._finding()
                raise _NodePanickedError
        for prop in affected:
            if prop.name not in self._names:
                continue
            if prop.name not in self._found and watcher.decides(prop, before, action, after):
                self._found[prop.name] = self._finding()
            if prop.name not in statistics.evaluated and watcher.applies(prop, after):
                statistics.evaluated.add(prop.name)

    def _check_recovery(self, known: Container[str], is_brief: bool) -> None:
        names = [prop.name for prop in self._properties if prop.kind == RECOVERS.kind]
        if not names:
            return
        ending = draw_ending(self._system, self._walk.state, self._walk.random)
        if ending is None:
            return
        phase = Phase(self._system, self._walk.state, ending)
        try:
            stall = phase.run(known, is_brief)
        except CallError:
            # No trace has the steps of a phase. Confirming this finding raises the error again.
            self._found[stall_group("error")] = self._finding()
            return
        statistics = self._statistics
        statistics.steps += phase.walk.steps_taken
        if stall:
            self._found[stall.group] = self._finding()._replace(stall=stall)
        if stall or phase.has_recovered:
            statistics.tallies[PHASES] += 1
            statistics.tallies.setdefault(RECOVERED, 0)
            statistics.evaluated.update(names)
        if phase.has_recovered:
            statistics.tallies[RECOVERED] += 1

    def _count(self) -> None:
        walk = self._walk
        statistics = self._statistics
        statistics.walks += 1
        statistics.steps += walk.steps_taken
        statistics.longest_run = max(statistics.longest_run, len(walk.run) - 1)
        statistics.varied.update(self._testbed.settings)
        for local in walk.state.locals:
            for event in self._system.subject.client_events(local):
                statistics.tallies[OPERATIONS[event.outcome]] += 1
        new_states = self._testbed.table.reached_states
        statistics.local_states.update(map(_digest, new_states))
        new_states.clear()


def _digest(local: Any) -> int:
    """Unlike `hash`, this is the same in every process."""
    text = repr(order_key(local)).encode(errors="replace")
    return crc32(text) << 32 | adler32(text)
