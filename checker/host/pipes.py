"""Talks to a child process through its stdin and stdout, without waiting longer than asked."""

import os
import select
from collections.abc import Sequence
from contextlib import suppress
from queue import Empty, Queue, SimpleQueue
from subprocess import Popen
from threading import Thread
from time import monotonic, sleep

_CHUNK = 1 << 16
_EXIT_POLL_SECONDS = 0.002


class _PolledPipes:
    def __init__(self, input: int, output: int) -> None:
        self._input = input
        self._output = output
        self._unsent = b""
        os.set_blocking(input, False)
        self._poll = select.poll()
        self._poll.register(output, select.POLLIN)

    def send(self, data: bytes) -> None:
        """Queue data for the child. It is dropped if the child has closed its stdin."""
        self._unsent += data

    def receive(self, seconds: float) -> bytes | None:
        """Some output, b"" at its end, or None if none arrives. May return before the time is up."""
        with suppress(BlockingIOError):
            try:
                self._unsent = self._unsent and self._unsent[os.write(self._input, self._unsent) :]
            except BrokenPipeError:
                self._unsent = b""
        if self._poll.poll(1000 * (min(seconds, 0.001) if self._unsent else seconds)):
            return os.read(self._output, _CHUNK)
        return None

    def close(self) -> None:
        """Release all but the descriptors, which belong to the caller."""
        self._unsent = b""


class _ThreadedPipes:
    """Pipes for Windows, which cannot poll them. Each message takes longer than with polling."""

    def __init__(self, input: int, output: int) -> None:
        self._unsent: SimpleQueue[bytes | None] = SimpleQueue()
        # Bounded, so that a child that writes without end cannot fill the memory.
        self._received: Queue[bytes] = Queue(16)
        self._is_closed = False
        # The threads own copies: closing a descriptor blocks while a thread waits on it.
        Thread(target=self._write, args=(os.dup(input),), daemon=True).start()
        Thread(target=self._read, args=(os.dup(output),), daemon=True).start()

    def send(self, data: bytes) -> None:
        self._unsent.put(data)

    def receive(self, seconds: float) -> bytes | None:
        with suppress(Empty):
            return self._received.get(timeout=seconds)
        return None

    def close(self) -> None:
        self._is_closed = True
        self._unsent.put(None)
        while self.receive(0):
            pass

    def _write(self, descriptor: int) -> None:
        with suppress(OSError), open(descriptor, "wb") as stream:
            while (data := self._unsent.get()) is not None:
                stream.write(data)
                stream.flush()

    def _read(self, descriptor: int) -> None:
        with suppress(OSError), open(descriptor, "rb", buffering=0) as stream:
            while not self._is_closed and (chunk := stream.read(_CHUNK)):
                self._received.put(chunk)
        self._received.put(b"")


Pipes = _PolledPipes | _ThreadedPipes


def open_pipes(input: int, output: int) -> Pipes:
    """Connect to the descriptors of a child's stdin and stdout."""
    return (_PolledPipes if hasattr(select, "poll") else _ThreadedPipes)(input, output)


def await_exits(children: Sequence[tuple[Popen[bytes], Pipes]], seconds: float) -> None:
    """End the input of child processes, and wait at most this long until all have exited."""
    for process, pipes in children:
        assert process.stdin
        pipes.close()
        process.stdin.close()
    deadline = monotonic() + seconds
    while monotonic() < deadline:
        running = [pipes for process, pipes in children if process.poll() is None]
        if not running:
            return
        for pipes in running:
            # A child cannot exit while it waits to write to a full pipe.
            pipes.receive(0)
        sleep(_EXIT_POLL_SECONDS)
