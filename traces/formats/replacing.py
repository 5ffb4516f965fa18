"""Replaces a file in one move, so that nobody ever sees half of it.

The atomic writes of Click and boltons fail `tests/traces/test_replacing.py`.
"""

import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import IO


@contextmanager
def replacing(target: Path, part_name: str, *, permissions: int = 0o666) -> Iterator[IO[bytes]]:
    """Open a new file, which takes the place of the target if the block ends well. Raises OSError.

    A symbolic link is replaced, and not followed.

    Args:
        part_name: Its name until then, which no file beside the target may have.
        permissions: Its mode, from which the umask is subtracted.
    """
    part = target.parent / part_name
    try:
        with open(part, "xb", opener=partial(os.open, mode=permissions)) as file:
            yield file
        part.replace(target)
    finally:
        with suppress(OSError):
            part.unlink()
