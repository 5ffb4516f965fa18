"""Finds a quiescent state, without which quiescent properties are vacuous.

This runs after a complete search, because testing during it would add about a third to its time.
"""

from splitbrain.semantics.stop_reason import StopReason
from splitbrain.table.search.base import Workspace

#: How many states are evaluated in one call.
SPAN = 1024


def find_rest(workspace: Workspace) -> StopReason | None:
    """Scan backwards, because runs end in late states. Returns the reason if stopped early."""
    worker = workspace.workers[0]
    end = workspace.store.size
    while end:
        begin = max(end - SPAN, 0)
        if not workspace.evaluation.evaluate_rest(worker, begin, end):
            return None
        end = begin
        if end and (stopped := workspace.clock.stop_reason()):
            return stopped
    return None
