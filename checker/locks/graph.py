"""The state graph that the engines search. An edge is a choice and the forced steps after it.

If a waiter oversleeps on an edge although its polls matter, one further edge leads to a second initial
state, from which no waiter oversleeps. So the search needs no restart, and its traces replay.
"""

from collections.abc import Sequence
from itertools import islice
from math import inf

from splitbrain.errors import ModelError
from splitbrain.host.undo import restoring
from splitbrain.locks.choices import Bounds, Choice, Choices
from splitbrain.locks.faults import FAULTS
from splitbrain.locks.listener import Listener
from splitbrain.locks.long_waits import Cause, LongWaits
from splitbrain.locks.program import Program
from splitbrain.locks.runtime.sandbox import sandbox
from splitbrain.locks.skipped_polls import SkippedPolls, Waiter
from splitbrain.locks.state import Habits, LockState, Timing
from splitbrain.locks.steps import LockSteps, skew_text
from splitbrain.locks.units import NEVER, seconds_text
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.watchdog import Stopped

#: The most steps of one edge. The engines look at their limits only between edges.
MAX_EDGE_STEPS = 5000
#: The most states that are expanded ahead. Entering the sandbox costs as much as expanding one.
MAX_LOOKAHEAD = 64
#: The work after which the engine gets control again, to look at its limits.
MAX_LOOKAHEAD_WORK = 1000
_CONTENDER_STEPS = {
    LockSteps.start: "starts",
    LockSteps.start_again: "starts again",
    LockSteps.start_much_later: "starts again much later",
    LockSteps.replace: "starts anew",
    LockSteps.wake: "runs",
    LockSteps.pause: "is paused",
    LockSteps.resume: "resumes",
    LockSteps.cancel: "is cancelled",
    LockSteps.reconnect: "reconnects",
}


class Graph:
    """The states of one search, by their digests."""

    def __init__(
        self,
        program: Program,
        timing: Timing,
        habits: Habits,
        bounds: Bounds,
        start: LockState,
        skipped_polls: SkippedPolls,
        long_waits: LongWaits | None = None,
    ) -> None:
        """long_waits: None if `takeover` is a deadline, which no wait may exceed."""
        self._long_waits = long_waits
        self._breaks_assumption = any(
            fault.breaks_assumption and fault.budgets.keys() & start.budgets for fault in FAULTS
        )
        #: The overdue states that do not violate `taken_over`, each with the reason.
        self.wait_causes: dict[str, Cause] = {}
        self._habits = habits
        self._program = program
        self._timing = timing
        self._choices = Choices(program, timing, bounds, habits)
        self._edges: dict[str, dict[str, Choice]] = {}
        self.start = start.digest()
        self.states = {self.start: start}
        self._skipped_polls = skipped_polls
        self._second_start = start.copy()
        self._second_start.takes_every_poll = True
        self.second_start = self._second_start.digest()
        #: The states with an edge to it.
        self._restarts: set[str] = set()
        #: Why the skipped polls prevent a pass; "" if they do not.
        self.doubt = ""
        #: The states without edges, the oldest first.
        self._unexpanded = {self.start: None}
        self._errors: dict[str, ModelError] = {}
        #: The search stops once `Program.work` exceeds this, which it does alike on every machine.
        self.max_work = inf

    @restoring
    def successors(self, key: str) -> dict[str, str]:
        """The keys of the next states, each with the label of its edge."""
        state = self.states[key]
        if key in self._errors:
            raise self._errors[key]
        if key not in self._edges:
            if self._program.work > self.max_work:
                raise Stopped(StopReason("states", len(self.states)))
            is_breadth_first = key == next(iter(self._unexpanded))
            with sandbox():
                self._expand(key)
                if is_breadth_first:
                    self._expand_ahead()
        labels = {after: self._label(state, choice) for after, choice in self._edges[key].items()}
        if key in self._restarts:
            labels[self.second_start] = "the run begins anew, and skips no poll"
        return labels

    def _expand(self, key: str) -> None:
        state = self.states[key]
        edges: dict[str, Choice] = {}
        waits_ms: dict[Waiter, int] = {}
        for choice in self._choices.at(state):
            after = self._follow(state, choice, waits_ms)
            digest = after.digest()
            if digest not in self.states:
                self._judge_wait(digest, after)
                self.states[digest] = after
                self._unexpanded[digest] = None
            edges.setdefault(digest, choice)
        self._test_skipped_polls(key, waits_ms)
        self._edges[key] = edges
        del self._unexpanded[key]

    def _test_skipped_polls(self, key: str, waits_ms: dict[Waiter, int]) -> None:
        for waiter, wait_ms in waits_ms.items():
            finding = self._skipped_polls.test(waiter, wait_ms)
            self.doubt = self.doubt or finding.doubt
            if finding.needs_every_poll:
                self._restarts.add(key)
                if self.second_start not in self.states:
                    self.states[self.second_start] = self._second_start
                    self._unexpanded[self.second_start] = None
                return

    def _judge_wait(self, key: str, state: LockState) -> None:
        if self._long_waits is None or state.vacant_ms <= self._timing.takeover_ms:
            return
        # These waits are limits, whatever their cause.
        if state.is_stalled or (state.has_fault and self._breaks_assumption):
            return
        cause = self._long_waits.cause(state)
        if cause is not Cause.STUCK:
            self.wait_causes[key] = cause
        if cause is Cause.BACKOFF:
            self._program.has_long_wait = True
            if self._long_waits.sleeps_past_takeover(state):
                self._program.has_long_sleep = True

    def _expand_ahead(self) -> None:
        max_work = self._program.work + MAX_LOOKAHEAD_WORK
        for key in list(islice(self._unexpanded, MAX_LOOKAHEAD)):
            if self._program.work > max_work:
                return
            try:
                self._expand(key)
            except ModelError as error:
                # The engine must meet it in the state that has caused it.
                self._errors[key] = error
                return

    @restoring
    def retell(self, before: str, after: str, listener: Listener) -> None:
        """Tell a listener what happens on an edge."""
        steps = LockSteps(self._program, self._timing, listener, self._habits)
        with sandbox():
            self._follow(self.states[before], self._edges[before][after], {}, steps)

    def _follow(
        self,
        start: LockState,
        choice: Choice,
        waits_ms: dict[Waiter, int],
        steps: LockSteps | None = None,
    ) -> LockState:
        """Take a choice, and continue while there is no other and the properties see no change.

        waits_ms: receives the time from the start of each waiter that has overslept to its last poll.
        """
        self._program.edge_count += 1
        state = start.copy()
        symptoms = state.symptoms(self._timing)
        may_merge = False
        for _ in range(MAX_EDGE_STEPS):
            self._choices.take(state, choice, steps)
            if choice.step is LockSteps.advance and self._habits.polling_paths:
                self._note_waits(state, waits_ms)
            self._program.step_count += 1
            if state.symptoms(self._timing) != symptoms:
                break
            # Runs often converge after an event. They can merge only where an edge ends.
            if may_merge and choice.step is LockSteps.advance:
                break
            if state.is_turning_point or choice.is_race:
                may_merge = True
            choices = self._choices.at(state)
            if len(choices) != 1:
                break
            choice = choices[0]
        state.forget_unused()
        return state

    def _note_waits(self, state: LockState, waits_ms: dict[Waiter, int]) -> None:
        for index, contender in enumerate(state.contenders):
            history = contender.history
            if not (contender.has_overslept and history and contender.timer_ms < NEVER):
                continue
            paths = self._habits.polling_paths.get(contender.outage_reply, ())
            if history.observation.path in paths and not contender.holds:
                waiter = Waiter(index, contender.outage_reply)
                wait_ms = contender.timer_ms - history.start_ms
                waits_ms[waiter] = max(waits_ms.get(waiter, 0), wait_ms)

    def _label(self, state: LockState, choice: Choice) -> str:
        """The text of a stored step. It has no line number, so that it survives edits of the file."""
        names = [contender.identity.name for contender in state.contenders]
        if choice.step is LockSteps.begin_long_run:
            return f"start {' '.join(names)}, for a run beyond the horizon"
        subject, *details = choice.arguments
        if choice.step is LockSteps.begin:
            return _beginning_text(names, *choice.arguments)
        if choice.step is LockSteps.advance:
            text = "time passes"
        elif choice.step is LockSteps.fail_over:
            text = f"{subject} fails over"
        elif choice.step is LockSteps.end_session:
            text = f"{names[subject]} loses session {details[0]}"
        elif choice.step in _CONTENDER_STEPS:
            text = f"{names[subject]} {_CONTENDER_STEPS[choice.step]}"
        elif choice.step is LockSteps.disconnect:
            text = f"{names[subject.sender]} {self._program.call_text(subject.call, *details)}"
            text += ", an outage begins"
        else:
            text = f"{names[subject.sender]} {self._program.call_text(subject.call)}"
            if choice.step is LockSteps.strike:
                text += f", {details[0].text}"
            elif choice.step is LockSteps.overlap:
                text += f", {names[details[0]]} continues before it commits"
            elif choice.step is LockSteps.arrive:
                text += ", arrives late"
        return f"at {seconds_text(state.now_ms)} {text}"


def _beginning_text(
    names: Sequence[str],
    late: Sequence[int],
    skews_ms: Sequence[int],
    is_aligned: bool,
    begin_ms: int,
) -> str:
    parts = ["start " + " ".join(name for index, name in enumerate(names) if index not in late)]
    for name, skew_ms in zip(names, skews_ms, strict=True):
        if skew_ms:
            parts.append(f"{name} {skew_text(skew_ms)}")
    if is_aligned:
        parts.append("with simultaneous first calls")
    if begin_ms:
        parts.append(f"{seconds_text(begin_ms)} after a whole second")
    return ", ".join(parts)
