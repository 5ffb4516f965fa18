"""Finds the failed recovery phase that a report or a replay shows after a run."""

import re
from collections.abc import Callable, Iterator
from weakref import WeakKeyDictionary

from splitbrain.errors import CallError, ModelError
from splitbrain.search.hunt.recovery.endings import endings
from splitbrain.search.hunt.recovery.failover import FailoverPhase
from splitbrain.search.hunt.recovery.phase import Phase, Stall
from splitbrain.search.hunt.recovery.version_1 import PhaseV1, endings_v1
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System

StallTest = Callable[[Stall], bool]

#: A report must show the very phase that confirmed its finding, even if the code is nondeterministic.
_STALLS = WeakKeyDictionary[System, dict[ClusterState, Stall | None]]()


def first_stall(
    system: System, state: ClusterState, is_preferred: StallTest | None = None
) -> Stall | None:
    """The stall after a state, if some ending has one. Later calls return the same. Raises ModelError.

    is_preferred: selects among the endings, which may fail for different reasons.
    """
    known = _STALLS.setdefault(system, {})
    if state not in known:
        stalls = (phase.run() for phase in _phases(system, state, is_preferred))
        try:
            known[state] = next(filter(None, stalls), None)
        except CallError as error:
            raise ModelError(f"{error}\n  This happened in a recovery phase.") from error
    return known[state]


def described_by(reason: str) -> StallTest:
    """A test for the stall that a stored trace has as its reason."""
    return lambda stall: _essence(stall.text) == _essence(reason)


def _essence(text: str) -> str:
    """The text of a stall without the parts that depend on the length of its phase."""
    first_line, _, _ = text.partition("\n")
    return re.sub(r"^no progress in \d+ rounds?|; timers that never fired.*", "", first_line)


def _phases(system: System, state: ClusterState, is_preferred: StallTest | None) -> Iterator[Phase]:
    if system.subject.harness.recovery == 1:
        yield from (PhaseV1(system, state, ending) for ending in endings_v1(system, state))
        return
    others = []
    for ending in endings(system, state):
        brief = FailoverPhase(system, state, ending).run(is_brief=True)
        if brief is None:
            continue
        if is_preferred is None or is_preferred(brief):
            yield FailoverPhase(system, state, ending)
        else:
            others.append(ending)
    yield from (FailoverPhase(system, state, ending) for ending in others)
