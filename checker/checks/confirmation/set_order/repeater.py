"""The process that loads a model again and repeats calls to it: see `hash_seeds`."""

import json
import os
import pickle
import sys
from typing import Any, NamedTuple

from splitbrain.checks.confirmation.set_order.calls import Call, Differences, repeat
from splitbrain.loading.transfer import prepare_process
from splitbrain.semantics.environment import Environment
from splitbrain.semantics.reductions import Observes
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Fold, Property
from splitbrain.spec.protocol import Protocol


class RepeatJob(NamedTuple):
    """A system, the calls that every process repeats, and those that one process repeats."""

    model: type[Protocol]
    parameters: dict[str, Any]
    environment: Environment
    properties: tuple[Property, ...]
    folds: tuple[Fold, ...]
    observed: Observes
    shared: list[Call]
    dealt: list[Call]


def _repeat(job: RepeatJob, share: slice) -> Differences:
    """Repeat the shared calls, and this process's share of the others."""
    system = System(job.model(**job.parameters), job.environment, job.folds, False, job.observed)
    own = [*enumerate(job.dealt, len(job.shared))][share]
    return repeat(system, job.properties, (*enumerate(job.shared), *own))


def main() -> None:
    """Read a job from stdin, and write its differences, or why it cannot be loaded, as JSON."""
    files, payload, share = pickle.load(sys.stdin.buffer)
    output = prepare_process(files)
    try:
        answer: Any = [*_repeat(pickle.loads(payload), share).items()]
    except (Exception, SystemExit) as error:
        answer = f"{type(error).__name__}: {error}"
    json.dump(answer, output)
    output.flush()
    os._exit(0)
