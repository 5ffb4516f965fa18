"""Looks for mistakes in an adapter with which a hunt would run, but could find nothing."""

import sys
from collections.abc import Callable
from contextlib import suppress
from time import monotonic
from typing import Any

from splitbrain.errors import CallError, ModelError
from splitbrain.search.hunt.recovery import progress
from splitbrain.search.hunt.recovery.endings import Ending
from splitbrain.search.hunt.recovery.phase import Phase
from splitbrain.search.hunt.view_fields import leads, reported
from splitbrain.search.hunt.view_types import view_mistakes
from splitbrain.search.repeating import divergence, repeated
from splitbrain.search.runs import Run
from splitbrain.semantics.system import System
from splitbrain.traces.characters import printable
from splitbrain.traces.wording.scope import listed

#: The number of walks that are examined, and the most steps that are repeated of each.
EXAMINED_WALKS = 5
MAX_REPEATED_STEPS = 60
#: No further walk is examined once the self-test has taken this long.
MAX_SECONDS = 2.0

#: The shipped properties of elections that ignore a view without a term.
_NEED_TERMS = ("one_leader_per_term", "one_vote_per_term", "terms_never_fall")

#: The likely mistake if a cluster without faults misses a stage.
_ADVICE = {
    progress.LEADER: "check `election` and `periodic` in Recovery, and that every view reports"
    " `leads`, `term` and `follows`",
    progress.CATCH_UP: "a periodic timer must send the leader's commit index",
    progress.ACCEPT: "the request named by `write` must be enabled at the leader",
    progress.COMMIT: "check that the request reaches the library, and that `version` counts the"
    " applied entries",
    progress.APPLY: "a periodic timer must send the leader's commit index, and followers must report"
    " `version`",
    progress.ANSWER: "report the outcome of an operation once it is applied",
    progress.GOAL: "check `goal` in Recovery",
    progress.READ: "answer or refuse each read, or disable the request where it is not served",
}


class SelfTest:
    """Its results are warnings. An error in the code is left to the hunt, which gives it a trace."""

    def __init__(self) -> None:
        #: The warnings by their topic, so that each appears once.
        self.warnings: dict[str, str] = {}
        #: Whether a cluster without faults has failed.
        self.is_stuck = False
        self._seconds = 0.0
        self._examined_walks = 0
        self._diverged_walks = 0

    @property
    def mostly_diverges(self) -> bool:
        """Whether findings can hardly be confirmed. Threaded code may diverge now and then."""
        return 2 * self._diverged_walks > self._examined_walks

    def run_without_faults(self, system: System) -> None:
        """Elect, write and read in a new cluster, as far as the adapter declares these."""
        start = next(system.initial_states())
        self._check_views(system, ((None, start),))
        if system.subject.recovery is None or system.continues_a_run:
            return
        begun = monotonic()
        phase = Phase(system, start, Ending(tuple(range(len(system.ids))), loses_messages=False))
        stall = None
        with suppress(ModelError):
            stall = phase.run()
        self._check_views(system, tuple(phase.walk.run[:MAX_REPEATED_STEPS]))
        if stall:
            self.is_stuck = True
            advice = _ADVICE.get(stall.stage, stall.text.partition("\n")[0])
            self.warn("stuck", f"a cluster without faults did not {stall.stage}: {advice}")
        self._seconds += monotonic() - begun

    def examine_walk(self, system: System, run: Run, new_system: Callable[[], System]) -> None:
        """If it is one of the hunt's first walks, check its views and repeat it on fresh nodes."""
        is_late = self._examined_walks > 0 and self._seconds >= MAX_SECONDS
        if is_late or self._examined_walks >= EXAMINED_WALKS or len(run) == 1:
            return
        begun = monotonic()
        self._examined_walks += 1
        run = run[: MAX_REPEATED_STEPS + 1]
        self._check_views(system, run)
        try:
            _repeat(system, run, new_system())
        except CallError:
            self._diverged_walks += 1
        except ModelError as error:
            self._diverged_walks += 1
            self.warn(
                "divergence",
                f"{error}. A finding in such a run cannot be confirmed: look for a clock, a random"
                " id, the order of a map or a global variable",
            )
        self._seconds += monotonic() - begun

    def _check_views(self, system: System, run: Run) -> None:
        distinct: dict[int, Any] = {}
        for _, state in run:
            for node, view in zip(system.ids, system.views(state), strict=False):
                distinct[id(view)] = (node, view)
        for node, view in distinct.values():
            for field, mistake in view_mistakes(view, node, system.ids):
                self.warn(f"field {field}", mistake)
            if leads(view) and reported(view, "term") is None:
                self._check_without_terms(system)

    def _check_without_terms(self, system: System) -> None:
        shipped = (prop.name for prop in system.protocol.promises() if prop.is_shipped)
        if names := [name for name in shipped if name in _NEED_TERMS]:
            self.warn(
                "terms",
                f"a leader reports no term, so {listed(names)} cannot fail. Without terms, check"
                " one_leader if two leaders must never overlap, and otherwise only recovers",
            )

    def warn(self, topic: str, text: str) -> None:
        """Print a warning, and keep it for the report, unless its topic has one."""
        if topic not in self.warnings:
            self.warnings[topic] = f"self-test: {text}"
            # The report follows only when the hunt ends.
            print(f"warning: {printable(self.warnings[topic])}", file=sys.stderr)


def _repeat(system: System, run: Run, fresh: System) -> None:
    """Raise ModelError at the first step with other messages or views."""
    for step, (_, state) in enumerate(repeated(fresh, run)):
        _, original = run[step]
        if fresh.views(state) != system.views(original):
            raise divergence(fresh, run, step, "led to another view", [state])
