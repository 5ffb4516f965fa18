"""Collects the garbage of processes only inside the sandbox.

A finaliser may release a lock, roll a transaction back or connect again. At an arbitrary time, that
would change a suspended process, wait for ever, reach a real server, or print into the report.
"""

import gc

from splitbrain.host.undo import catch_warnings, restoring
from splitbrain.locks.runtime.process import Identity, Process


class Garbage:
    """The processes that have started since the last collection."""

    def __init__(self) -> None:
        self.count = 0
        self._has_sessions = False
        self._collector: Process | None = None

    def add(self, process: Process) -> None:
        """Count a new process."""
        self.count += 1
        self._has_sessions |= any(store.has_sessions for store in process.stores.values())
        if self._collector is None or self._collector.sites is not process.sites:
            self._collector = Process(Identity("a finaliser"), {}, process.sites, process.rules)

    def hide(self) -> None:
        """Exempt all present objects from collections, until `collect_all`."""
        if self._collector:
            gc.freeze()

    @restoring
    def collect_new(self) -> None:
        """Collect the objects since `hide`. Their finalisers can reach nothing, and stay silent."""
        if self._collector is None:
            return
        catch_warnings(action="ignore")
        self._collector.refusal = None
        self._collector.enter()
        gc.collect()

    def collect_all(self) -> None:
        """Collect the hidden objects too."""
        if self._collector:
            gc.unfreeze()
            self.collect_new()
        self.count = 0

    def finish(self) -> None:
        """End a search. No process may be suspended."""
        # A full collection takes longer than a small search, so garbage that has no real descriptors
        # stays hidden until there is enough of it.
        if self._has_sessions:
            self.collect_all()
            self._has_sessions = False
            self._collector = None


garbage = Garbage()
