"""Random runs of the real model, in the scope of an ordinary check, that are left to come to rest."""

from collections import defaultdict
from collections.abc import Callable
from contextlib import suppress
from itertools import islice
from random import Random

from splitbrain.errors import CallError
from splitbrain.search.monitor import Monitor
from splitbrain.search.runs import Run
from splitbrain.semantics.state import Action, ClusterState, Move
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property

#: How often a run is disturbed, and left to settle again.
_DISTURBANCES = 4
#: The most steps in which a cluster may settle.
_SETTLING_STEPS = 400
#: The most initial states or successors among which a run chooses.
_CHOICES = 500


class RestingRuns:
    """Takes runs, and collects what they show about a property."""

    def __init__(
        self, system: System, prop: Property, random: Random, interrupt: Callable[[], None]
    ) -> None:
        self.system = system
        self._random = random
        self._interrupt = interrupt
        self._monitor = Monitor(system, [prop])
        self._starts = list(islice(system.initial_states(), _CHOICES))
        #: The states that the runs have passed through.
        self.states: list[ClusterState] = []
        #: The last state of each period of settling.
        self.settled: list[ClusterState] = []
        #: A run to a quiescent state that violates the property.
        self.violation: Run | None = None

    def take_run(self) -> None:
        """Take one more run. Some begin with a disturbance."""
        run: list[tuple[Action | None, ClusterState]] = [(None, self._random.choice(self._starts))]
        # A proof does not cover steps in which the model raises, so the run just ends there.
        with suppress(CallError):
            for period in range(_DISTURBANCES + 1):
                self._interrupt()
                if period or self._random.random() < 0.5:
                    self._disturb(run)
                self._settle(run)
                _, state = run[-1]
                if not self.system.is_within(state):
                    break
                self.settled.append(state)
                if self._monitor.on_state(state):
                    self.violation = tuple(run)
                    break
        self.states += [state for _, state in run]

    def _disturb(self, run: list[tuple[Action | None, ClusterState]]) -> None:
        """Take a few steps, each of a random kind, so that many cuts do not crowd out a request."""
        for _ in range(self._random.randint(1, 2)):
            successors = self.system.successors(run[-1][1])
            count = len(successors)
            kinds: dict[str, list[Move]] = defaultdict(list)
            for at in sorted(self._random.sample(range(count), min(count, _CHOICES))):
                move = successors[at]
                kinds[move[0].kind].append(move)
            if kinds:
                run.append(self._random.choice(self._random.choice([*kinds.values()])))

    def _settle(self, run: list[tuple[Action | None, ClusterState]]) -> None:
        """Take steps without a fault. Timers wait for messages, or few runs would come to rest."""
        for step in range(_SETTLING_STEPS):
            _, state = run[-1]
            if not self.system.is_within(state):
                return
            moves = self.system.arrivals(state)
            # An endless exchange of messages must not hide what the timers would do.
            if not moves or 2 * step >= _SETTLING_STEPS:
                moves = self.system.fault_free_steps(state)
            if not moves:
                return
            run.append(self._random.choice(moves))
