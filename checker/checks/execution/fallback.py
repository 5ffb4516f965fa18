"""Remembers that the kernels cannot be compiled or loaded, and says so once."""

import sys
from threading import Lock
from typing import Any

from splitbrain.errors import KernelError

#: Whether searches with `--engine auto` stay on the reference engine.
is_active = False
#: The first search to acquire it prints the warning. The workers of a pool share one.
warning: Any = Lock()


def activate(error: KernelError) -> None:
    """Keep this and all later searches on the reference engine."""
    global is_active
    is_active = True
    if warning.acquire(False):
        message = f"warning: {error}; continuing on the slower reference engine"
        print(message, file=sys.stderr, flush=True)
