"""The process that loads a model again and repeats calls to it: see `hash_seeds`."""

import json
import os
import pickle
import sys
from collections import Counter
from collections.abc import Sequence
from typing import Any, NamedTuple

from splitbrain.loading.transfer import prepare_process
from splitbrain.search.determinism import behaviour, holds
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.environment import Environment
from splitbrain.semantics.memoised_call import MemoisedCall
from splitbrain.semantics.reductions import Observes
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Fold, Property
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.values import order_key

#: For each call whose result differs, by its index, a form of the result that no seed changes.
Differences = dict[int, str]
#: A function, its arguments and its result. The function is a key of `named_calls`, or an index of
#: `conditions`. Plain tuples are pickled several times faster than named ones.
Call = tuple[str | int, tuple[Any, ...], Any]


class Job(NamedTuple):
    """A system, the calls that every process repeats, and those that one process repeats."""

    protocol: Protocol
    environment: Environment
    properties: tuple[Property, ...]
    folds: tuple[Fold, ...]
    observed: Observes
    shared: list[Call]
    dealt: list[Call]


def conditions(system: System, properties: Sequence[Property]) -> list[Property]:
    """The bounds, properties and vacuity conditions that a search evaluates."""
    return [*properties, *(prop.about for prop in properties if prop.about), *system.bounds]


def named_calls(system: System) -> dict[str, MemoisedCall]:
    """The memoised functions of a system, under names that are the same in every process."""
    named, seen = {}, Counter[str]()
    for call in system.model_cache.all_calls():
        seen[call.what] += 1
        named[f"{call.what} {seen[call.what]}"] = call
    return named


def repeat(job: Job, share: slice) -> Differences:
    """Repeat the shared calls, and this process's share of the others."""
    system = System(job.protocol, job.environment, job.folds, False, job.observed)
    monitor = Monitor(system, job.properties, job.folds)
    functions, known = named_calls(system), conditions(system, job.properties)
    differences = {}
    own = [*enumerate(job.dealt, len(job.shared))][share]
    for at, (function, args, expected) in (*enumerate(job.shared), *own):
        try:
            if isinstance(function, int):
                result = holds(system, monitor, known[function], *args)
            else:
                result = behaviour(system, functions[function].compute(*args))
            if result != expected:
                differences[at] = repr(order_key(result))
        except Exception as error:
            differences[at] = type(error).__name__
    return differences


def main() -> None:
    """Read a job from stdin, and write its differences, or why it cannot be loaded, as JSON."""
    files, payload, share = pickle.load(sys.stdin.buffer)
    output = prepare_process(files)
    try:
        answer: Any = [*repeat(pickle.loads(payload), share).items()]
    except (Exception, SystemExit) as error:
        answer = f"{type(error).__name__}: {error}"
    json.dump(answer, output)
    output.flush()
    os._exit(0)
