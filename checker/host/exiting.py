"""Ends this process without the interpreter's shutdown, which takes seconds after a search."""

import os
from typing import Any, NoReturn
from weakref import WeakSet

#: Objects whose `close` must be called even so.
closed_at_exit: WeakSet[Any] = WeakSet()


def exit_quickly(code: int) -> NoReturn:
    """Close the registered objects, and exit. The caller flushes its streams first."""
    try:
        for resource in list(closed_at_exit):
            resource.close()
    finally:
        os._exit(code)
