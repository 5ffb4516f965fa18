"""A child process that answers each line on its stdin with one line on its stdout."""

import os
import re
import weakref
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path
from subprocess import PIPE, Popen, TimeoutExpired
from time import monotonic

from splitbrain.host.exiting import closed_at_exit
from splitbrain.host.hash_seed import users_environment
from splitbrain.host.pipes import Pipes, await_exits, open_pipes
from splitbrain.host.processes import child
from splitbrain.implementation.drivers.stderr_log import EXCERPT_BYTES, MAX_REQUEST_BYTES, StderrLog
from splitbrain.implementation.log_capture import LogBuffer

#: The longest reply.
MAX_REPLY_BYTES = 16 << 20
#: While a reply is awaited, the deadline and the size of stderr are tested at this interval.
POLL_SECONDS = 0.1
#: How long a driver may take to exit after it has closed its stdout.
EXIT_SECONDS = 5
#: How long a driver may take to exit at the end of its input, for example to write its coverage.
GRACE_SECONDS = 2.0
#: Before each of this many first requests, stdout is tested for output that nobody requested.
STRAY_OUTPUT_FIRST_REQUESTS = 1_000
#: The test costs a system call, so later it precedes only one request in this many. A stray line
#: is either an invalid reply, or leaves the driver one reply ahead until a test finds that.
STRAY_OUTPUT_PERIOD = 16
#: The environment variable that tells a driver the value of `Harness.random`.
RANDOM_VARIABLE = "SPLITBRAIN_RANDOM"
#: The environment variable that is set only for a driver whose log is collected.
LOG_VARIABLE = "SPLITBRAIN_LOG"
#: The environment variable that offers a driver this version of plans. A user may set it to 0.
PLANS_VARIABLE = "SPLITBRAIN_PLANS"
PLANS_VERSION = 1

#: The folders and commands of drivers that did not exit in time. A hunt may start thousands of
#: processes, and must not wait for each.
_lingering_programs: set[tuple[str, ...]] = set()


class DriverError(Exception):
    """The driver did not answer as the protocol requires. The text completes "the driver ..."."""


class HangError(DriverError):
    """The driver did not answer in time."""


class ExitError(DriverError):
    """The driver has ended."""


class Driver:
    """One running driver."""

    def __init__(
        self,
        command: Sequence[str],
        folder: Path,
        varies_draws: bool = False,
        is_logged: bool = False,
    ) -> None:
        """Start the process. Raises DriverError."""
        environment = users_environment()
        environment.pop(RANDOM_VARIABLE, None)
        if varies_draws:
            environment[RANDOM_VARIABLE] = "varied"
        environment.pop(LOG_VARIABLE, None)
        if is_logged:
            environment[LOG_VARIABLE] = "1"
        environment.setdefault(PLANS_VARIABLE, str(PLANS_VERSION))
        #: A fork of the checker inherits this object, but must start its own driver.
        self.owner_pid = os.getpid()
        self._request_count = 0
        with ExitStack() as stack:
            try:
                self._log = StderrLog()
            except OSError as error:
                raise DriverError(f"needs a temporary file for its stderr: {error}") from error
            stack.callback(self._log.close)
            streams = {"stdin": PIPE, "stdout": PIPE, "stderr": self._log.file}
            try:
                process = stack.enter_context(child(command, folder, env=environment, **streams))
            except OSError as error:
                raise DriverError(f"cannot be started in {folder}: {error.strerror}") from error
            assert process.stdin and process.stdout
            self._process = process
            self._pipes = open_pipes(process.stdin.fileno(), process.stdout.fileno())
            stack.callback(self._pipes.close)
            stack.callback(_let_exit, process, self._pipes, (str(folder), *command))
            self._finalizer = weakref.finalize(self, _release, stack.pop_all(), self.owner_pid)
        closed_at_exit.add(self)

    def close(self) -> None:
        """End the driver and all processes that it has started. Garbage collection does so too."""
        self._finalizer()

    def ask(self, line: bytes, timeout_seconds: float, log: LogBuffer | None = None) -> bytes:
        """The reply to a line. Raises DriverError, after which the driver must be closed.

        log: receives the driver's stderr since its previous reply.
        """
        try:
            return self._exchange(line, timeout_seconds, log)
        except DriverError:
            # A driver that hangs or floods its output would only use up its time to exit.
            self._process.kill()
            self._copy_stderr(log)
            raise

    def _copy_stderr(self, log: LogBuffer | None) -> None:
        if log is not None:
            log.write(f"{self._log.since_last_reply()}\n".encode())

    def _exchange(self, line: bytes, timeout_seconds: float, log: LogBuffer | None) -> bytes:
        deadline = monotonic() + timeout_seconds
        self._refuse_stray_output()
        self._pipes.send(line + b"\n")
        reply = bytearray()
        while not reply.endswith(b"\n"):
            seconds_left = deadline - monotonic()
            if seconds_left <= 0:
                raise HangError(f"gave no reply within reply_timeout = {timeout_seconds:g} s")
            reply += self._read(min(seconds_left, POLL_SECONDS))
            if len(reply) > MAX_REPLY_BYTES:
                raise DriverError(f"wrote more than {MAX_REPLY_BYTES >> 20} MiB in one reply")
            if reply.endswith(b"\n"):
                self._copy_stderr(log)
                self._log.mark_reply()
            else:
                self._log.enforce_limit()
            if self._log.has_overflowed:
                raise DriverError(
                    f"wrote more than {MAX_REQUEST_BYTES >> 20} MiB to stderr between two replies:"
                    " look for an endless loop, or lower its log level"
                )
        return bytes(reply)

    def _refuse_stray_output(self) -> None:
        self._request_count += 1
        is_early = self._request_count <= STRAY_OUTPUT_FIRST_REQUESTS
        if is_early or self._request_count % STRAY_OUTPUT_PERIOD == 0:
            stray = self._read(0)
            if stray:
                raise DriverError(f"wrote {stray[:200]!r} without a request")

    def _read(self, seconds: float) -> bytes:
        """The output that arrives within this time, which may be none."""
        chunk = self._pipes.receive(seconds)
        if chunk is None:
            return b""
        if chunk:
            return chunk
        try:
            code = self._process.wait(EXIT_SECONDS)
        except TimeoutExpired:
            raise DriverError("closed its stdout") from None
        if code < 0:
            raise ExitError(f"was killed by signal {-code}")
        raise ExitError(f"exited with code {code}")

    def panic(self, pattern: str) -> str:
        """The text from the first match in stderr since the last reply, or ""."""
        if not pattern:
            return ""
        output = self._log.since_last_reply()
        match = re.search(pattern, output, re.MULTILINE)
        if match is None:
            return ""
        return output[match.start() : match.start() + EXCERPT_BYTES]

    def stderr(self) -> str:
        """The end of the driver's stderr."""
        return self._log.excerpt()


def _let_exit(process: Popen[bytes], pipes: Pipes, program: tuple[str, ...]) -> None:
    if program in _lingering_programs:
        return
    await_exits([(process, pipes)], GRACE_SECONDS)
    if process.poll() is None:
        _lingering_programs.add(program)


def _release(resources: ExitStack, owner_pid: int) -> None:
    # A forked process must leave its parent's driver alone.
    if os.getpid() == owner_pid:
        resources.close()
