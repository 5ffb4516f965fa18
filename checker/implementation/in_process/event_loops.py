"""Closes the asyncio event loops of a discarded node. A hunt discards thousands of nodes."""

import sys
from contextlib import suppress
from typing import Any

from splitbrain.host.undo import set_attribute


class EventLoops:
    """The event loops that the code of one node has created."""

    def __init__(self) -> None:
        self._loops: list[Any] = []
        self._tasks: list[Any] = []

    def collect(self) -> None:
        """Adopt the loops that are created until the enclosing `UndoScope` ends."""
        if (asyncio := sys.modules.get("asyncio")) is None:
            return
        real = asyncio.BaseEventLoop.__init__

        def adopt(loop: Any) -> None:
            real(loop)
            self._loops.append(loop)

        set_attribute(asyncio.BaseEventLoop, "__init__", adopt)

    def crash(self) -> None:
        """Keep the pending tasks alive, because their `finally` blocks must not reach the disk."""
        for loop in self._loops:
            self._tasks += sys.modules["asyncio"].all_tasks(loop)

    def close(self) -> None:
        """Release the file descriptors, and suppress the warnings about pending tasks."""
        for loop in self._loops:
            loop.set_exception_handler(lambda loop, context: None)
            with suppress(Exception):
                loop.close()
