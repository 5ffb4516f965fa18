"""Runs the `build_command` of a `Subprocess` adapter, once before its first driver starts."""

import os
import shlex
import sys
from collections import deque
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from subprocess import DEVNULL, STDOUT, TimeoutExpired
from tempfile import TemporaryDirectory
from time import monotonic
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary

from splitbrain.errors import ModelError
from splitbrain.host.processes import child
from splitbrain.implementation.locations import member_folder
from splitbrain.implementation.parameters import is_command
from splitbrain.spec.subject import SKIP_BUILD_VARIABLE

#: How many of the last lines of output the error of a failed build repeats.
QUOTED_LINES = 20
#: A build that prints nothing, such as Go's, is reported at this interval.
PROGRESS_SECONDS = 10
#: The interval at which new output is shown.
POLL_SECONDS = 0.2


class _Build(NamedTuple):
    begun: float
    ended: float


_finished = WeakKeyDictionary[type, _Build]()


def ensure_built(adapter: Any, location: str) -> None:
    """Build the driver, unless this process or its parent has done so. Raises ModelError."""
    is_built = adapter in _finished or os.environ.get(SKIP_BUILD_VARIABLE)
    if is_built or not is_command(adapter.build_command):
        return
    begun = monotonic()
    command = [os.fspath(word) for word in adapter.build_command]
    folder = member_folder(adapter, "build_command")
    prefix = f"{location}: the build {shlex.join(command)}"
    last_lines = deque[str](maxlen=QUOTED_LINES)
    _show(f"building: {shlex.join(command)}")
    try:
        code = _run(command, folder, last_lines)
    except OSError as error:
        raise ModelError(f"{prefix} cannot be started in {folder}: {error.strerror}") from error
    if code != 0:
        outcome = f"exited with code {code}" if code > 0 else f"was killed by signal {-code}"
        raise ModelError("\n  ".join([f"{prefix} {outcome}", *last_lines]))
    _finished[adapter] = _Build(begun, monotonic())


def forget_build(adapter: type) -> None:
    """Let the next driver be built again, because its source may have changed."""
    _finished.pop(adapter, None)


def build_seconds(adapter: type, since: float) -> float:
    """The time that the build has taken after this value of `time.monotonic`."""
    build = _finished.get(adapter)
    if build is None or build.begun < since:
        return 0.0
    return build.ended - build.begun


def _run(command: Sequence[str], folder: Path, last_lines: deque[str]) -> int:
    """Show and collect the output of a command, and return its exit code."""
    begun = monotonic()
    shown_at = begun
    # A file, unlike a pipe, can be read to its end while a compiler's daemon keeps it open.
    with (
        TemporaryDirectory(ignore_cleanup_errors=True) as scratch,
        open(Path(scratch, "output"), "wb") as writer,
        open(writer.name, encoding="utf-8", errors="replace") as reader,
        child(command, folder, stdin=DEVNULL, stdout=writer, stderr=STDOUT) as process,
    ):
        while process.returncode is None:
            with suppress(TimeoutExpired):
                process.wait(POLL_SECONDS)
            for line in reader.read().splitlines():
                last_lines.append(line)
                _show(f"  {line}")
                shown_at = monotonic()
            if monotonic() - shown_at >= PROGRESS_SECONDS:
                shown_at = monotonic()
                _show(f"  still building after {shown_at - begun:.0f} s")
        return process.returncode


def _show(line: str) -> None:
    print(line, file=sys.stderr, flush=True)
