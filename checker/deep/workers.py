"""Runs the trials of a round, in other processes if there are several cores."""

import gc
import json
import os
import sys
from collections import deque
from collections.abc import Callable, Sequence
from contextlib import ExitStack, suppress
from time import monotonic

from splitbrain.checks.hunt_workers import JobProcess, read_job
from splitbrain.deep.space import Scope, Space
from splitbrain.deep.trials import Outcome, Resources, Trial, as_tuples, run_trial
from splitbrain.host.exiting import exit_quickly
from splitbrain.host.memory import resident
from splitbrain.loading.transfer import MARK, TransferError

#: No more workers start than get this much memory each, which suffices for the default work.
MIN_WORKER_BYTES = 220 << 20
#: The longest wait for an answer before the next look at signals and the time limit.
POLL_SECONDS = 0.01
#: A worker keeps the time limit itself. It is given up if it has not answered this much later.
LATE_SECONDS = 2.0


class Runner:
    """Gives each trial to an idle process. The outcomes do not depend on who has run them."""

    def __init__(
        self,
        stack: ExitStack,
        space: Space,
        resources: Resources,
        workers: int,
        deadline: float | None,
        tick: Callable[[], None],
    ) -> None:
        """The processes end with the stack.

        Args:
            resources: For all processes together.
            deadline: A `time.monotonic` value.
        """
        self._stack = stack
        self._space = space
        self._resources = resources
        self._deadline = deadline
        self._tick = tick
        # A module that runs a check at import would otherwise start workers without end.
        self._wanted = 0 if MARK in os.environ or workers == 1 else workers
        self._idle: list[JobProcess] = []
        self._worker_memory: int | None = None
        #: Whether a signal has arrived. The caller sets this too.
        self.is_interrupted = False

    def must_stop(self) -> bool:
        """Whether a signal or the time limit ends the check."""
        return self.is_interrupted or self._seconds_left() == 0

    def resources(self) -> Resources:
        """Those of a trial that begins now in this process."""
        return self._resources._replace(seconds=self._seconds_left())

    def _seconds_left(self) -> float | None:
        return None if self._deadline is None else max(self._deadline - monotonic(), 0)

    def run(self, trials: Sequence[Trial]) -> dict[Trial, Outcome]:
        """The outcomes. Some are missing if the check must stop."""
        outcomes: dict[Trial, Outcome] = {}
        waiting = deque(dict.fromkeys(trials))
        if len(waiting) > 1:
            self._start_workers()
        busy: dict[JobProcess, Trial] = {}
        while (waiting or busy) and not self.is_interrupted and not self._is_late():
            if self.must_stop():
                waiting.clear()
            while waiting and self._idle:
                process = self._idle.pop()
                busy[process] = waiting.popleft()
                self._send(process, busy[process])
            if waiting and not busy:
                trial = waiting.popleft()
                outcomes[trial] = self._run_here(trial)
            for process, trial in [*busy.items()]:
                if lines := process.lines(POLL_SECONDS / len(busy)):
                    outcomes[busy.pop(process)] = Outcome(*as_tuples(json.loads(lines[0])))
                    self._idle.append(process)
                elif process.has_ended:
                    # If the trial was the cause, this process meets the error and reports it.
                    outcomes[trial] = self._run_here(busy.pop(process))
            self._tick()
        return outcomes

    def _is_late(self) -> bool:
        return self._deadline is not None and monotonic() > self._deadline + LATE_SECONDS

    def _run_here(self, trial: Trial) -> Outcome:
        outcome = run_trial(self._space, trial, self.resources(), self._tick)
        gc.collect()
        self.is_interrupted |= outcome.is_interrupted
        return outcome

    def _start_workers(self) -> None:
        count = self._wanted
        self._wanted = 0
        if count and self._resources.memory is not None:
            free = self._resources.memory - resident()
            count = min(count, free // MIN_WORKER_BYTES)
            self._worker_memory = free // max(count, 1)
        with suppress(TransferError, OSError):
            for _ in range(count):
                self._idle.append(JobProcess(self._stack, __name__, self._space))

    def _send(self, process: JobProcess, trial: Trial) -> None:
        engine, reductions, _, seconds = self.resources()
        order = [trial, engine, sorted(reductions), self._worker_memory, seconds]
        process.pipes.send(f"{json.dumps(order)}\n".encode())


def serve() -> None:
    """In a worker: read the space from stdin, and then one trial from each line."""
    space, _, output = read_job()
    # The model is loaded now. With this variable, a search would not verify the order of its sets.
    del os.environ[MARK]
    gc.freeze()
    for line in sys.stdin.buffer:
        (scope, *rest), engine, reductions, memory, seconds = as_tuples(json.loads(line))
        resources = Resources(engine, frozenset(reductions), memory, seconds)
        outcome = run_trial(space, Trial(Scope(*scope), *rest), resources, lambda: None)
        print(json.dumps(outcome), file=output, flush=True)
        # The tables of a search are in reference cycles, and count against the limit on memory.
        gc.collect()
    exit_quickly(0)
