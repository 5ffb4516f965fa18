"""Collects the garbage of processes with sessions only inside the sandbox.

The finaliser of a database connection closes it, rolls it back or connects again. At an arbitrary time,
that would change a suspended process, wait for ever, or reach a real server.
"""

import gc
import sys

from splitbrain.host.undo import catch_warnings, restoring, set_attribute
from splitbrain.locks.runtime.process import Identity, Process

#: The processes after which all are discarded and collected. Their drivers keep real descriptors.
MAX_UNCOLLECTED = 500


class Garbage:
    """The processes with sessions that have started since the last collection."""

    def __init__(self) -> None:
        self._count = 0
        self._collector: Process | None = None

    def add(self, process: Process) -> None:
        """Count a new process."""
        self._count += 1
        if self._collector is None:
            self._collector = Process(Identity("a finaliser"), {}, process.sites, process.rules)

    def is_due(self) -> bool:
        """Whether it is time to discard all processes."""
        return self._count >= MAX_UNCOLLECTED

    def hide(self) -> None:
        """Exempt all present objects from collections, until `collect_all`."""
        if self._collector:
            gc.freeze()

    @restoring
    def collect_new(self) -> None:
        """Collect the objects since `hide`. Their finalisers can reach nothing, and stay silent."""
        if self._collector is None:
            return
        set_attribute(sys, "unraisablehook", lambda error: None)
        catch_warnings(action="ignore")
        self._collector.refusal = None
        self._collector.enter()
        gc.collect()

    def collect_all(self) -> None:
        """Collect everything. No process may be suspended."""
        if self._collector:
            gc.unfreeze()
            self.collect_new()
        self._count = 0
        self._collector = None


garbage = Garbage()
