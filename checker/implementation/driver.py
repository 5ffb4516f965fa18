"""A child process that answers each line on its stdin with one line on its stdout."""

import os
import selectors
import signal
import tempfile
import weakref
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from subprocess import DEVNULL, PIPE, Popen, TimeoutExpired
from time import monotonic

#: The longest reply in bytes, and how many bytes of stderr an error shows.
LONGEST, TAIL = 16 << 20, 2_000
#: The most seconds between two readings of the clock.
POLL = 1.0
#: Leads the driver's process group, and kills it when the checker's end of a pipe closes. That
#: happens however the checker ends, also by SIGKILL.
_GUARD = ("/bin/sh", "-c", "read line; kill -s KILL 0")


class DriverError(Exception):
    """The driver did not answer as the protocol requires."""


class Driver:
    """One running driver. `close` ends it and all that it has started."""

    def __init__(self, command: Sequence[str], folder: Path) -> None:
        self.owner = os.getpid()
        with ExitStack() as stack:
            self._stderr = stack.enter_context(tempfile.TemporaryFile())
            try:
                guard = Popen(_GUARD, stdin=PIPE, stdout=DEVNULL, stderr=DEVNULL, process_group=0)
                stack.enter_context(guard)
                self._process = process = Popen(
                    command, 0, None, PIPE, PIPE, self._stderr, cwd=folder, process_group=guard.pid
                )
            except OSError as error:
                raise DriverError(f"cannot be started in {folder}: {error.strerror}") from error
            stack.enter_context(process)
            stack.callback(process.kill)
            stack.callback(_kill_group, guard.pid)
            assert process.stdin and process.stdout
            self._input, self._output = process.stdin.fileno(), process.stdout.fileno()
            os.set_blocking(self._input, False)
            self._selector = stack.enter_context(selectors.PollSelector())
            self._selector.register(self._output, selectors.EVENT_READ)
            self.close = weakref.finalize(self, _close, stack.pop_all(), self.owner)

    def ask(self, line: bytes, seconds: float) -> bytes:
        """The reply to a line. Raises DriverError, after which the driver must be closed."""
        deadline, unsent, reply = monotonic() + seconds, line + b"\n", bytearray()
        if self._selector.select(0):
            raise DriverError(f"wrote {self._read()[:200]!r} without a request")
        while not reply.endswith(b"\n"):
            with suppress(BlockingIOError):
                try:
                    unsent = unsent and unsent[os.write(self._input, unsent) :]
                except BrokenPipeError:
                    unsent = b""
            if (left := deadline - monotonic()) <= 0:
                raise DriverError(f"gave no reply within reply_timeout = {seconds:g} s")
            if self._selector.select(min(left, 0.001 if unsent else POLL)):
                reply += self._read()
            if len(reply) > LONGEST:
                raise DriverError(f"wrote more than {LONGEST >> 20} MiB in one reply")
        return bytes(reply)

    def _read(self) -> bytes:
        if chunk := os.read(self._output, 1 << 16):
            return chunk
        try:
            code = self._process.wait(5)
        except TimeoutExpired:
            raise DriverError("closed its stdout") from None
        raise DriverError(
            f"was killed by signal {-code}" if code < 0 else f"exited with code {code}"
        )

    def stderr(self) -> str:
        """The end of what the driver has written to stderr."""
        size = os.fstat(self._stderr.fileno()).st_size
        tail = os.pread(self._stderr.fileno(), TAIL, max(size - TAIL, 0))
        return tail.decode(errors="replace").strip()


def _kill_group(group: int) -> None:
    with suppress(ProcessLookupError, PermissionError):
        os.killpg(group, signal.SIGKILL)


def _close(stack: ExitStack, owner: int) -> None:
    # A forked process must leave its parent's driver alone.
    if os.getpid() == owner:
        stack.close()
