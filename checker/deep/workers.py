"""Runs the trials of a deep check, in other processes if there are several cores.

The check asks for one result at a time. Idle workers begin the trials that will probably follow, but a
result counts only once the check asks for it. The table is therefore the same with any number of
workers. With a time limit, the table depends on the machine anyway, so the check then also takes the
`early_failures`.
"""

import gc
import json
import os
import sys
from collections import deque
from collections.abc import Callable, Iterable
from contextlib import ExitStack, suppress
from itertools import chain, islice
from time import monotonic
from typing import NamedTuple

from splitbrain.checks.report import Report
from splitbrain.deep.space import Space
from splitbrain.deep.trials import Resources, Trial, TrialResult, run_trial
from splitbrain.host.exiting import exit_quickly
from splitbrain.host.memory import resident
from splitbrain.loading.fingerprint import fingerprint
from splitbrain.loading.job_process import JobProcess, pack, read_job
from splitbrain.loading.transfer import MARK, TransferError
from splitbrain.spec.protocol import Protocol

#: The check starts only as many workers as get this much memory each, which suffices for most trials.
MIN_WORKER_BYTES = 220 << 20
#: The longest wait for an answer before the next look at signals and the time limit.
POLL_SECONDS = 0.01
#: A worker observes the time limit itself. The check gives up on a worker that has not answered this
#: long after the time limit.
LATE_SECONDS = 2.0
#: With this many upcoming trials for each worker, a worker stays busy while another worker has a long
#: trial.
TRIALS_PER_WORKER = 4
#: The tables of a search are in reference cycles. A full collection takes longer than a small search,
#: so it waits for this much work, whose tables take some tens of megabytes.
WORK_PER_COLLECTION = 400_000


class DeepJob(NamedTuple):
    """The input of a worker."""

    space: Space

    @property
    def protocol(self) -> Protocol:
        return self.space.protocol


class TrialRunner:
    """Gives each trial to an idle process. A result does not depend on the process that computes it."""

    def __init__(
        self,
        stack: ExitStack,
        space: Space,
        resources: Resources,
        workers: int,
        deadline: float | None,
        tick: Callable[[], None],
    ) -> None:
        """Prepare to start workers. They end when the stack is closed.

        Args:
            resources: The resources of all processes together.
            deadline: The `time.monotonic` value at which the check must stop, if any.
        """
        self._stack = stack.enter_context(ExitStack())
        self._space = space
        self._resources = resources
        self._deadline = deadline
        self._tick = tick
        # A module that runs a check at import would otherwise start workers without end.
        self._workers = 0 if MARK in os.environ or workers == 1 else workers
        # The fingerprint is taken before the first search, which may fill the model's caches.
        self._fingerprint = fingerprint(space.protocol) if self._workers else None
        self._may_start_workers = self._fingerprint is not None
        self._busy: dict[JobProcess, Trial] = {}
        self._results: dict[Trial, TrialResult] = {}
        self._asked: set[Trial] = set()
        self._latest_violation: dict[Trial, Report] = {}
        self._uncollected_work = 0
        self._idle: list[JobProcess] = []
        self._worker_memory: int | None = None
        #: Whether a signal has arrived. A caller whose own search is interrupted sets this too.
        self.is_interrupted = False

    def interrupt(self) -> None:
        """Handle a signal. The first signal ends the check at a safe point, and the second at once."""
        if self.is_interrupted:
            raise KeyboardInterrupt
        self.is_interrupted = True

    def must_stop(self) -> bool:
        """Whether a signal or the time limit ends the check."""
        return self.is_interrupted or self._seconds_left() == 0

    def resources(self) -> Resources:
        """The resources of a trial that begins now in this process."""
        return self._resources._replace(seconds=self._seconds_left())

    def _seconds_left(self) -> float | None:
        return None if self._deadline is None else max(self._deadline - monotonic(), 0)

    def run(self, trial: Trial, upcoming: Iterable[Trial] = ()) -> TrialResult | None:
        """The result of a trial, or None if the check must stop.

        Args:
            upcoming: The trials that will probably follow, which other processes may begin now.
        """
        trials = [*islice(chain([trial], upcoming), TRIALS_PER_WORKER * self._workers or 1)]
        result = self._first_result(trials)
        while result and result.has_lacked_memory and self._may_halve_workers():
            self._halve_workers()
            result = self._first_result(trials)
        return result

    def _may_halve_workers(self) -> bool:
        """Whether fewer workers would help a trial that has lacked memory.

        They would not help with a time limit, because the searches then grow until they reach any limit
        on memory.
        """
        return bool(self._idle or self._busy) and self._deadline is None

    def _halve_workers(self) -> None:
        """Give each worker more memory. Otherwise the result would depend on the number of cores."""
        self._stack.close()
        self._idle.clear()
        self._busy.clear()
        self._results = {
            trial: result for trial, result in self._results.items() if not result.has_lacked_memory
        }
        self._workers //= 2
        if self._workers == 1:
            self._workers = 0
        self._may_start_workers = self._workers > 0

    def _first_result(self, trials: list[Trial]) -> TrialResult | None:
        trial = trials[0]
        waiting = deque(trials)
        if len(waiting) > 1 and self._may_start_workers:
            self._start_workers()
        while not (self.is_interrupted or self._is_late()):
            self._distribute(waiting)
            if trial in self._results:
                self._asked.add(trial)
                return self._results[trial]
            if self.must_stop() and trial not in self._busy.values():
                break
            if not self._busy:
                # If the trial has ended a worker, this process meets the error and reports it.
                self._results[trial] = self.run_here(trial, self.resources())
                self._asked.add(trial)
                return self._results[trial]
            self._collect()
            self._tick()
        return None

    def early_failures(self) -> dict[Trial, TrialResult]:
        """The violations and errors of the trials that workers have begun without being asked."""
        while self._busy and not (self.is_interrupted or self._is_late()):
            self._collect()
            self._tick()
        return {
            trial: result
            for trial, result in self._results.items()
            if trial not in self._asked and (result.has_run or result.has_failed)
        }

    def _distribute(self, waiting: deque[Trial]) -> None:
        while waiting and self._idle and not self.must_stop():
            trial = waiting.popleft()
            if trial not in self._results and trial not in self._busy.values():
                process = self._idle.pop()
                self._busy[process] = trial
                self._send(process, trial)

    def _collect(self) -> None:
        for process in [*self._busy]:
            if lines := process.lines(POLL_SECONDS / len(self._busy)):
                trial = self._busy.pop(process)
                self._results[trial] = TrialResult.from_json(json.loads(lines[0]))
                self._idle.append(process)
            elif process.has_ended:
                del self._busy[process]

    def _is_late(self) -> bool:
        return self._deadline is not None and monotonic() > self._deadline + LATE_SECONDS

    def run_here(self, trial: Trial, resources: Resources) -> TrialResult:
        """Run a trial in this process."""
        if self._uncollected_work > WORK_PER_COLLECTION:
            gc.collect()
            self._uncollected_work = 0
        else:
            gc.collect(generation=1)
        result, report = run_trial(self._space, trial, resources, self._tick)
        self._latest_violation = {trial: report} if report and result.has_run else {}
        self._uncollected_work += result.work
        self.is_interrupted |= result.is_interrupted
        return result

    def report_of(self, trial: Trial) -> Report | None:
        """The report of a trial that has found a run, or None if that run does not repeat."""
        if trial not in self._latest_violation:
            # The trial's work is bounded, so the time limit does not apply.
            self.run_here(trial, self._resources)
        return self._latest_violation.get(trial)

    def _start_workers(self) -> None:
        count = self._workers
        self._may_start_workers = False
        if self._resources.memory is not None:
            free = self._resources.memory - resident()
            count = min(count, free // MIN_WORKER_BYTES)
            self._worker_memory = free // max(count, 1)
        with suppress(TransferError, OSError):
            parcel = pack(DeepJob(self._space), self._fingerprint)
            for _ in range(count):
                self._idle.append(JobProcess(self._stack, __name__, parcel))
        self._workers = len(self._idle)

    def _send(self, process: JobProcess, trial: Trial) -> None:
        engine, reductions, _, seconds = self.resources()
        order = [trial, engine, sorted(reductions), self._worker_memory, seconds]
        process.pipes.send(f"{json.dumps(order)}\n".encode())


def serve() -> None:
    """Run a worker, which reads its job from stdin, and then a trial from each line."""
    (space,), _, output = read_job()
    # The model is loaded now. With this variable, a search would not verify the order of its sets.
    del os.environ[MARK]
    gc.freeze()
    for line in sys.stdin.buffer:
        fields, engine, reductions, memory, seconds = json.loads(line)
        resources = Resources(engine, frozenset(reductions), memory, seconds)
        result = run_trial(space, Trial.from_json(fields), resources, lambda: None)[0]
        print(json.dumps(result), file=output, flush=True)
        # The tables of a search are in reference cycles, and count against the limit on memory.
        gc.collect()
    exit_quickly(0)
