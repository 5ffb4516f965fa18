"""Decides when a pass tests its removals, and what it learns from walks before the next pass.

A pass is refuted if it has removed a message that was only early. The first such message usually shows
within a few levels, so the pass ends there. Each decision counts states or steps, and comes between two
levels, so it is the same for both engines and any number of workers.
"""

import os
from contextlib import suppress
from itertools import islice

from splitbrain.checks.cheap_walks import STYLE_COUNT, walk
from splitbrain.errors import ModelError
from splitbrain.search.api import Exploration
from splitbrain.semantics.dead_messages import DeadMessages
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped, Watchdog

P = lambda n, d: type(d)(os.environ.get(n, d))

#: A smaller pass costs less than beginning again.
MIN_STATES = P("MINS", 1 << 10)
#: A pass is not tested until it is larger by this factor than the last that was refuted.
GROWTH = P("GROW", 2.0)
#: The steps of the walks after a refuted pass: at least this many, and one for some of its states.
MIN_STEPS = P("STEPS", 2_000)
STATES_PER_STEP = P("SPS", 8)
MAX_WALK_STEPS = P("LEN", 100)


class PassSchedule:
    """Serves all passes of one search."""

    def __init__(self, system: System, dead: DeadMessages) -> None:
        self._system = system
        self._dead = dead
        self._min_states = float(MIN_STATES)
        #: The states at the latest test. If the engine changes, the levels up to there are repeated.
        self._tested_states = 0
        # The first walks of `walk` have no faults and few requests.
        self._walks = STYLE_COUNT

    def is_refuted(self, states: int) -> bool:
        """Whether to end the pass after the level at which it has this many states."""
        if states <= self._tested_states:
            return False
        self._tested_states = states
        return self._dead.is_refuted() and states >= self._min_states

    def prepare_pass(self, refuted: Exploration, watchdog: Watchdog) -> None:
        """Learn the local transitions that lie beyond a pass which has ended early. Raises Stopped."""
        refuted_states = refuted.counts.distinct
        self._min_states = GROWTH * refuted_states
        self._tested_states = 0
        if refuted.stopped != StopReason("refuted"):
            return
        takes_echoes = self._system.takes_echoes
        self._system.remove(None)
        steps = max(MIN_STEPS, refuted_states // STATES_PER_STEP)
        while steps > 0:
            if stopped := watchdog.stop_reason():
                raise Stopped(stopped)
            self._walks += 1
            steps -= 1
            # It is for the search to report a function that fails.
            with suppress(ModelError):
                for _ in islice(walk(self._system, self._walks), MAX_WALK_STEPS):
                    steps -= 1
        self._system.remove(self._dead, takes_echoes=takes_echoes)
        self._dead.refine()
        if os.environ.get("DBG"):
            print(
                "refuted at",
                refuted_states,
                [c.__name__+':'+r[0] for c, r in self._dead._early._suspects],
                file=__import__("sys").stderr,
            )
