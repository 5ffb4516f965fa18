"""A child process that answers each line on its stdin with one line on its stdout."""

import os
import re
import tempfile
import weakref
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path
from subprocess import PIPE, TimeoutExpired
from time import monotonic

from splitbrain.host.pipes import open_pipes
from splitbrain.host.processes import child

#: The longest reply in bytes, and how many bytes of stderr an error shows.
LONGEST, TAIL = 16 << 20, 2_000
#: The most seconds between two readings of the clock.
POLL = 1.0


class DriverError(Exception):
    """The driver did not answer as the protocol requires."""


class HangError(DriverError):
    """The driver did not answer in time."""


class ExitError(DriverError):
    """The driver has ended."""


class Driver:
    """One running driver. `close` ends it and all that it has started."""

    def __init__(self, command: Sequence[str], folder: Path, varies_draws: bool = False) -> None:
        environment = dict(os.environ)
        environment.pop("SPLITBRAIN_RANDOM", None)
        if varies_draws:
            environment["SPLITBRAIN_RANDOM"] = "varied"
        self.owner = os.getpid()
        #: The size of stderr at the last reply.
        self._answered = 0
        with ExitStack() as stack:
            # In append mode, reading the file does not move the driver's write position.
            self._stderr = stack.enter_context(tempfile.TemporaryFile("a+b", 0))
            started = child(
                command, folder, stdin=PIPE, stdout=PIPE, stderr=self._stderr, env=environment
            )
            try:
                self._process = process = stack.enter_context(started)
            except OSError as error:
                raise DriverError(f"cannot be started in {folder}: {error.strerror}") from error
            assert process.stdin and process.stdout
            self._pipes = open_pipes(process.stdin.fileno(), process.stdout.fileno())
            stack.callback(self._pipes.close)
            self.close = weakref.finalize(self, _close, stack.pop_all(), self.owner)

    def ask(self, line: bytes, seconds: float) -> bytes:
        """The reply to a line. Raises DriverError, after which the driver must be closed."""
        deadline, reply = monotonic() + seconds, bytearray()
        if unasked := self._read(0):
            raise DriverError(f"wrote {unasked[:200]!r} without a request")
        self._pipes.send(line + b"\n")
        while not reply.endswith(b"\n"):
            if (left := deadline - monotonic()) <= 0:
                raise HangError(f"gave no reply within reply_timeout = {seconds:g} s")
            reply += self._read(min(left, POLL))
            if len(reply) > LONGEST:
                raise DriverError(f"wrote more than {LONGEST >> 20} MiB in one reply")
        self._answered = self._stderr.seek(0, os.SEEK_END)
        return bytes(reply)

    def _read(self, seconds: float) -> bytes:
        if (chunk := self._pipes.receive(seconds)) != b"":
            return chunk or b""
        try:
            code = self._process.wait(5)
        except TimeoutExpired:
            raise DriverError("closed its stdout") from None
        raise ExitError(f"was killed by signal {-code}" if code < 0 else f"exited with code {code}")

    def panic(self, pattern: str) -> str:
        """The text from the first match in stderr since the last reply, or ""."""
        text = self.stderr(LONGEST, self._answered)
        found = pattern and re.search(pattern, text, re.MULTILINE)
        return text[found.start() :][:TAIL] if found else ""

    def stderr(self, size: int = TAIL, since: int = 0) -> str:
        """The end of what the driver has written to stderr."""
        self._stderr.seek(max(os.fstat(self._stderr.fileno()).st_size - size, since))
        return self._stderr.read(size).decode(errors="replace").strip()


def _close(stack: ExitStack, owner: int) -> None:
    # A forked process must leave its parent's driver alone.
    if os.getpid() == owner:
        stack.close()
