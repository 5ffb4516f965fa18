"""The stderr of a driver, in a temporary file of bounded size.

With a pipe, every line that a library logs would wake the checker.
"""

import os
import tempfile
import threading
from contextlib import suppress

#: The most that a driver may write between two replies.
MAX_REQUEST_BYTES = 64 << 20
#: The output of earlier requests is discarded when it exceeds this size.
MAX_OLD_BYTES = 1 << 20
#: How much of the output an error or a panic shows.
EXCERPT_BYTES = 2_000
#: The interval at which a thread tests the size, because a driver can write between requests too.
WATCH_SECONDS = 0.2


class StderrLog:
    """The driver inherits `file`, and shares its position with this process."""

    def __init__(self) -> None:
        """Raises OSError if there is no room for temporary files."""
        self.file = tempfile.TemporaryFile("w+b", buffering=0)  # noqa: SIM115 (see `close`)
        #: Whether the driver has exceeded `MAX_REQUEST_BYTES`.
        self.has_overflowed = False
        self._size_at_last_reply = 0
        self._lock = threading.RLock()
        self._closing = threading.Event()
        # If the system refuses a thread, the limit still applies while a reply is awaited.
        with suppress(RuntimeError):
            threading.Thread(target=self._watch, daemon=True).start()

    def close(self) -> None:
        """Delete the file, and end the thread."""
        self._closing.set()
        with self._lock:
            self.file.close()

    def _watch(self) -> None:
        while not self._closing.wait(WATCH_SECONDS):
            with self._lock:
                if not self.file.closed:
                    self.enforce_limit()

    def enforce_limit(self) -> int:
        """Discard the output if there is too much. Returns the size of the file."""
        with self._lock:
            size = self.file.seek(0, os.SEEK_END)
            if size - self._size_at_last_reply > MAX_REQUEST_BYTES:
                self.has_overflowed = True
                return self._keep_only_excerpt()
            return size

    def mark_reply(self) -> None:
        """Note that all output so far belongs to requests that were answered."""
        with self._lock:
            size = self.enforce_limit()
            if size > MAX_OLD_BYTES:
                size = self._keep_only_excerpt()
            self._size_at_last_reply = size

    def excerpt(self) -> str:
        """The end of the output."""
        return self._read_end(EXCERPT_BYTES).decode(errors="replace").strip()

    def since_last_reply(self) -> str:
        """The output of the current request."""
        output = self._read_end(MAX_REQUEST_BYTES, self._size_at_last_reply)
        return output.decode(errors="replace").strip()

    def _read_end(self, max_bytes: int, min_offset: int = 0) -> bytes:
        with self._lock:
            size = self.file.seek(0, os.SEEK_END)
            start = max(size - max_bytes, min_offset)
            self.file.seek(start)
            return self.file.read(max(size - start, 0))

    def _keep_only_excerpt(self) -> int:
        excerpt = self._read_end(EXCERPT_BYTES)
        self.file.seek(0)
        self.file.write(excerpt)
        return self.file.truncate()
