"""Finds the failed recovery phase that a report or a replay shows after a run."""

from collections.abc import Iterator
from weakref import WeakKeyDictionary

from splitbrain.errors import CallError, ModelError
from splitbrain.search.hunt.recovery.endings import endings
from splitbrain.search.hunt.recovery.phase import Phase, Stall
from splitbrain.search.hunt.recovery.version_1 import PhaseV1, endings_v1
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System

#: A report must show the very phase that confirmed its finding, even if the code is nondeterministic.
_STALLS = WeakKeyDictionary[System, dict[ClusterState, Stall | None]]()


def first_stall(system: System, state: ClusterState) -> Stall | None:
    """The stall under the first ending of a state that has one. Raises ModelError."""
    known = _STALLS.setdefault(system, {})
    if state not in known:
        stalls = (phase.run() for phase in _phases(system, state))
        try:
            known[state] = next(filter(None, stalls), None)
        except CallError as error:
            raise ModelError(f"{error}\n  This happened in a recovery phase.") from error
    return known[state]


def _phases(system: System, state: ClusterState) -> Iterator[Phase]:
    if system.subject.harness.recovery == 1:
        return (PhaseV1(system, state, ending) for ending in endings_v1(system, state))
    return (Phase(system, state, ending) for ending in endings(system, state))
