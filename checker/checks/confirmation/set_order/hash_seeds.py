"""Repeats the calls of a search in processes with other hash seeds, for a model that cannot be copied.

Python orders a set by hashes, which change with `PYTHONHASHSEED`. New processes load the model again,
so the order may reach a result by any route: a library, a cache, or a constant built at import.
"""

import json
import pickle
import sys
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from subprocess import DEVNULL, PIPE, Popen, TimeoutExpired

from splitbrain.checks.confirmation.set_order.calls import (
    MAX_SUSPECT_CALLS,
    Differences,
    blame_order,
    given_parameters,
    place_of_call,
    sampled_calls,
)
from splitbrain.checks.confirmation.set_order.repeater import RepeatJob
from splitbrain.loading.transfer import TransferError, interpreter, pickled
from splitbrain.search.monitor import Monitor
from splitbrain.search.sources import model_files
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped, Watchdog

#: Between them, these put any two of n1 to n7 in both orders.
SEEDS = (1, 2, 3, 4, 9, 15)
#: Added to decide whether a differing result comes from the seed or from different code.
MORE_SEEDS = range(1_000, 1_006)


def verify_with_seeds(system: System, monitor: Monitor, watchdog: Watchdog) -> str:
    """Raise ModelError if a call has another result under another seed. Returns a note on the gaps."""
    model = type(system.protocol)
    try:
        _verify(system, monitor, watchdog)
    except (TransferError, OSError) as error:
        note = f"{model.__name__} was not checked for a dependence on the order of sets"
        print(f"warning: {note}: {error}", file=sys.stderr)
        return note
    gaps = "sets of integers"
    # A class that cannot be imported is sent with its constants, which are not computed again.
    is_exported = getattr(sys.modules.get(model.__module__), model.__name__, None) is model
    if not is_exported or model.__module__ == "__main__":
        gaps += ", or constants and defaults that were built from a set"
    return f"the order of sets was checked only with other hash seeds, which do not affect {gaps}"


def _verify(system: System, monitor: Monitor, watchdog: Watchdog) -> None:
    def run(seeds: Sequence[int], job: RepeatJob) -> list[Differences]:
        with ExitStack() as stack:
            return _run([stack.enter_context(_repeater(seed)) for seed in seeds], job, watchdog)

    job = RepeatJob(
        type(system.protocol), given_parameters(system.protocol), system.environment,
        monitor.properties, system.folds, system.observed, *sampled_calls(system, monitor),
    )  # fmt: skip
    differing = {at for found in run(SEEDS, job) for at in found}
    calls = [*job.shared, *job.dealt]
    if suspects := [calls[at] for at in sorted(differing)[:MAX_SUSPECT_CALLS]]:
        results = run((*SEEDS, *MORE_SEEDS), job._replace(shared=suspects, dealt=[]))
        blame_order(system, monitor, suspects, results)
        raise TransferError(
            f"{place_of_call(system, monitor, suspects[0])} has another result in a new process, as if"
            " its module had been changed after the import"
        )


def _run(processes: "list[Popen[bytes]]", job: RepeatJob, watchdog: Watchdog) -> list[Differences]:
    # The calls share most of their values, so one copy of all costs less than one for each process.
    payload = pickled(job)
    files = model_files(job.model)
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
    code = f"import gc; gc.disable(); import {RepeatJob.__module__} as r; r.main()"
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
