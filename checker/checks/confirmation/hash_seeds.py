"""Detects a model whose results depend on the order of a set, by repeating its calls under other seeds.

Python orders a set by hashes, which change with `PYTHONHASHSEED`. New processes load the model again,
so the order may reach a result by any route: a library, a cache, or a constant built at import.
"""

import os
import sys
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from typing import TYPE_CHECKING, Any

from splitbrain.checks.confirmation.repeater import Call, Differences, Job, conditions, named_calls
from splitbrain.errors import ModelError
from splitbrain.loading.transfer import MARK, TransferError, interpreter, pickled
from splitbrain.search.determinism import behaviour, place_of
from splitbrain.search.monitor import Monitor
from splitbrain.search.sources import is_shipped_check, model_files
from splitbrain.semantics.invoke import place
from splitbrain.semantics.memoised_call import MemoisedCall
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped, Watchdog
from splitbrain.spec.properties import Property
from splitbrain.spec.stateful import Stateful

if TYPE_CHECKING:
    from subprocess import Popen

#: Between them, these put any two of n1 to n7 in both orders.
SEEDS = (1, 2, 3, 4, 9, 15)
#: Added to decide whether a differing result comes from the seed or from different code.
MORE_SEEDS = range(1_000, 1_006)
#: Calls of each function that are repeated under every seed. The others are repeated under one.
UNDER_ALL_SEEDS = 256
#: The most differing calls that are examined.
SUSPECTS = 64


class HashSeeds:
    """Processes with other hash seeds, for the searches of one check. Each serves one verification."""

    def __init__(self) -> None:
        self._stack = ExitStack()
        self._idle: list[Popen[bytes]] = []

    def __enter__(self) -> "HashSeeds":
        return self

    def __exit__(self, *error: object) -> None:
        self._stack.close()

    def prepare(self, system: System, properties: Sequence[Property]) -> None:
        """Start the processes before a search, so that they load beside it."""
        if not (self._idle or _is_exempt(system, properties)):
            # `verify` tries again, and reports the failure.
            with suppress(OSError):
                self._idle = self._start(SEEDS)

    def verify(self, system: System, monitor: Monitor, watchdog: Watchdog) -> None:
        """Raise ModelError if a call of the search has another result under another seed."""
        if _is_exempt(system, monitor.properties):
            return
        try:
            self._verify(system, monitor, watchdog)
        except (TransferError, OSError) as error:
            name = type(system.protocol).__name__
            print(
                f"warning: {name} was not checked for a dependence on the order of sets: {error}",
                file=sys.stderr,
            )

    def _verify(self, system: System, monitor: Monitor, watchdog: Watchdog) -> None:
        shared: list[Call] = []
        dealt: list[Call] = []
        for calls in _calls(system, monitor):
            stride = len(calls) // UNDER_ALL_SEEDS + 1
            shared += calls[::stride]
            dealt += (call for at, call in enumerate(calls) if at % stride)
        job = Job(
            system.protocol, system.environment, monitor.properties, system.folds, system.observed,
            shared, dealt,
        )  # fmt: skip
        processes, self._idle = self._idle or self._start(SEEDS), []
        differing = {at for found in _run(processes, job, watchdog) for at in found}
        calls = [*shared, *dealt]
        suspects = [calls[at] for at in sorted(differing)[:SUSPECTS]]
        if not suspects:
            return
        processes = self._start((*SEEDS, *MORE_SEEDS))
        results = _run(processes, job._replace(shared=suspects, dealt=[]), watchdog)
        for at, call in enumerate(suspects):
            distinct = {found.get(at) for found in results}
            if None in distinct or len(distinct) > 1:
                location, _, name = _place(system, monitor, call).rpartition(": ")
                raise ModelError(
                    f"{location or name}: the result depends on the order in which Python iterates"
                    f" over a set, which differs from run to run. In {name.rstrip(',')}, or in what it"
                    " uses, write sorted(...), break ties in the key of min() and max(), or return"
                    f" one outcome for each choice\n  called with {', '.join(map(str, call[1]))}"
                )
        raise TransferError(
            f"{_place(system, monitor, suspects[0])} has another result in a new process, as if its"
            " module had been changed after the import"
        )

    def _start(self, seeds: Sequence[int]) -> "list[Popen[bytes]]":
        return [self._stack.enter_context(_repeater(seed)) for seed in seeds]


def _is_exempt(system: System, properties: Sequence[Property]) -> bool:
    # The slow tests check the shipped code.
    model = system.protocol
    return MARK in os.environ or isinstance(model, Stateful) or is_shipped_check(model, properties)


def _calls(system: System, monitor: Monitor) -> Iterator[list[Call]]:
    """The calls of each function, with their results."""
    for name, memoised in named_calls(system).items():
        made = _sample([*memoised.results.values(), *memoised.sampled])
        yield [(name, call[:-1], behaviour(system, call[-1])) for call in made]
    known = conditions(system, monitor.properties)
    evaluated: dict[Property, Any] = {**system.bounds_said, **monitor.values}
    for prop, values in evaluated.items():
        # The bound on the spread of epochs is none of the model's functions.
        if prop.function.__module__ == System.__module__:
            continue
        at = known.index(prop)
        yield [(at, tuple(args), v is True) for args, v in _sample([*values.items()])]


def _place(system: System, monitor: Monitor, call: Call) -> str:
    function, args, _ = call
    if isinstance(function, int):
        return place(conditions(system, monitor.properties)[function].function)
    return place_of(system, named_calls(system)[function], args)


def _run(processes: "list[Popen[bytes]]", job: Job, watchdog: Watchdog) -> list[Differences]:
    import json
    import pickle
    from subprocess import TimeoutExpired

    # The calls share most of their values, so one copy of all costs less than one for each process.
    payload, files = pickled(job), model_files(type(job.protocol))
    for at, process in enumerate(processes):
        assert process.stdin is not None
        # A process that has ended gives no answer, which is reported below.
        with suppress(OSError):
            pickle.dump((files, payload, slice(at, None, len(processes))), process.stdin)
            process.stdin.flush()
    results = []
    for process in processes:
        output = None
        while output is None:
            if reason := watchdog.stop_reason():
                raise Stopped(reason)
            with suppress(TimeoutExpired):
                output = process.communicate(timeout=0.1)[0]
        answer = json.loads(output) if output else f"exit code {process.returncode}"
        if isinstance(answer, str):
            raise TransferError(f"a new process cannot load it ({answer})")
        results.append(dict(answer))
    return results


@contextmanager
def _repeater(seed: int) -> "Iterator[Popen[bytes]]":
    # Imported late, here and below: shipped models start no process.
    from subprocess import DEVNULL, PIPE, Popen

    code = f"import gc; gc.disable(); import {Job.__module__} as r; r.main()"
    command, environment = interpreter(code)
    environment["PYTHONHASHSEED"] = str(seed)
    process = Popen(command, stdin=PIPE, stdout=PIPE, stderr=DEVNULL, env=environment)
    try:
        yield process
    finally:
        process.kill()
        # Closing its stdin fails if unsent data is left.
        with suppress(OSError), process:
            pass


def _sample(items: list[Any]) -> list[Any]:
    return items[:: len(items) // (MemoisedCall.SAMPLES + 1) + 1]
