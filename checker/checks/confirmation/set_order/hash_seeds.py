"""Repeats the calls of a search in processes with other hash seeds, for a model that cannot be copied.

Python orders a set by hashes, which change with `PYTHONHASHSEED`. New processes load the model again,
so the order may reach a result by any route: a library, a cache, or a constant built at import.
No seed changes the hash of an integer, so each process also uses `loaded_functions.py`.
"""

import json
from collections.abc import Sequence
from contextlib import ExitStack

from splitbrain.checks.confirmation.set_order.calls import (
    MAX_SUSPECT_CALLS,
    Differences,
    blame_order,
    given_parameters,
    place_of_call,
    sampled_calls,
)
from splitbrain.checks.confirmation.set_order.repeater import RepeatJob
from splitbrain.loading.job_process import JobProcess, pack_unverified
from splitbrain.loading.transfer import TransferError
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped, Watchdog

#: Between them, these put any two of n1 to n7 in both orders.
SEEDS = (1, 2, 3, 4, 9, 15)
#: Added to decide whether a differing result comes from the seed or from different code.
MORE_SEEDS = range(1_000, 1_006)
#: The longest wait for answers before the next look at the limits.
POLL_SECONDS = 0.1


def verify_with_seeds(system: System, monitor: Monitor, watchdog: Watchdog) -> None:
    """Raise ModelError if a call has another result under another seed.

    Raises TransferError or OSError if no new process can repeat the calls.
    """
    job = RepeatJob(
        type(system.protocol), given_parameters(system.protocol), system.environment,
        monitor.properties, system.folds, system.observed, *sampled_calls(system, monitor),
    )  # fmt: skip
    differing = {at for found in _run(SEEDS, job, watchdog) for at in found}
    calls = [*job.shared, *job.dealt]
    if suspects := [calls[at] for at in sorted(differing)[:MAX_SUSPECT_CALLS]]:
        results = _run((*SEEDS, *MORE_SEEDS), job._replace(shared=suspects, dealt=[]), watchdog)
        blame_order(system, monitor, suspects, results)
        raise TransferError(
            f"{place_of_call(system, monitor, suspects[0])} has another result in a new process, as if"
            " its module had been changed after the import"
        )


def _run(seeds: Sequence[int], job: RepeatJob, watchdog: Watchdog) -> list[Differences]:
    # The calls share most of their values, so one copy of all costs less than one for each process.
    parcel = pack_unverified(job, job.model, job.properties)
    results: dict[JobProcess, Differences] = {}
    with ExitStack() as stack:
        processes = [
            JobProcess(stack, RepeatJob.__module__, parcel, at, len(seeds), hash_seed=seed)
            for at, seed in enumerate(seeds)
        ]
        while waiting := [process for process in processes if process not in results]:
            if reason := watchdog.stop_reason():
                raise Stopped(reason)
            for process in waiting:
                if lines := process.lines(POLL_SECONDS / len(waiting)):
                    results[process] = dict(json.loads(lines[0]))
                elif process.has_ended:
                    raise TransferError(process.refusal or "a new process has given no answer")
    return [results[process] for process in processes]
