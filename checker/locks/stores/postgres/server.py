"""Finds the installed PostgreSQL, and starts a private instance of it."""

import json
import os
import shutil
import subprocess
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from splitbrain.errors import UsageError
from splitbrain.host.services import Service, allow_many_descriptors
from splitbrain.locks.stores.postgres.connection import PORT, Connection, ServerError
from splitbrain.locks.stores.postgres.statements import TIMEOUTS

DEBIAN_FOLDER = Path("/usr/lib/postgresql")
OLDEST_VERSION = 14
START_SECONDS = 120
#: The most sessions that may have a lock, a transaction or a setting at once.
MAX_SESSIONS = 60
_INSTALL = (
    "run `sudo apt install postgresql` or `brew install postgresql`, or add its folder to PATH"
)
_SETTINGS = {
    "listen_addresses": "",
    "max_connections": 3 * MAX_SESSIONS,
    "shared_buffers": "16MB",
    "dynamic_shared_memory_type": "mmap",
    "fsync": "off",
    "synchronous_commit": "on",
    "full_page_writes": "off",
    "max_wal_size": "64MB",
    "log_min_messages": "fatal",
    "timezone": "UTC",
    "jit": "off",
    # These would act on real time.
    "autovacuum": "off",
    "deadlock_timeout": "24d",
    "max_parallel_workers": 0,
    **{f"splitbrain.{name}": 0 for name in TIMEOUTS},
}


def _candidates() -> Iterator[Path]:
    if program := shutil.which("postgres"):
        yield Path(program).resolve().parent
    with suppress(OSError, subprocess.SubprocessError):
        command = ["pg_config", "--bindir"]
        output = subprocess.run(command, capture_output=True, check=True, timeout=START_SECONDS)
        if folder := output.stdout.strip():
            yield Path(os.fsdecode(folder))
    yield from sorted(DEBIAN_FOLDER.glob("[1-9][0-9]/bin"), reverse=True)


def find_programs() -> Path:
    """The folder of the server's programs. Raises UsageError."""
    for folder in _candidates():
        # A client's package has the folder too.
        if all(shutil.which(name, path=folder) for name in ("initdb", "postgres")):
            return folder
    raise UsageError(f"checking this lock needs PostgreSQL, which was not found: {_INSTALL}")


class Server:
    """An empty instance on a Unix socket, which ends with this process. Raises UsageError."""

    def __init__(self) -> None:
        programs = find_programs()
        try:
            self._service = Service()
            try:
                self._start(programs)
            except BaseException:
                self._service.close()
                raise
        except (OSError, ServerError) as error:
            raise UsageError(f"cannot start the PostgreSQL in {programs}: {error}") from error

    def _start(self, programs: Path) -> None:
        # Each connection of a suspended contender may keep two.
        allow_many_descriptors()
        self.folder = self._service.folder
        self._context = os.open(self.folder / "context", os.O_WRONLY | os.O_CREAT, 0o600)
        self._context_size = 0
        initdb = [str(programs / "initdb"), "-N", "-Upostgres", "-Atrust", "-EUTF8", "data"]
        postgres = [str(programs / "postgres"), "-Ddata", f"-p{PORT}", f"-k{self.folder}"]
        settings = _SETTINGS | {"splitbrain.context": self.folder / "context"}
        postgres += [f"-c{name}={value}" for name, value in settings.items()]
        self._service.start([initdb, postgres])
        #: A superuser's connection, outside the databases of the stores.
        self.admin = self._first_connection()
        version = int(self.admin.query("SHOW server_version_num")[0]) // 10_000
        if version < OLDEST_VERSION:
            raise ServerError(f"it has version {version}: install {OLDEST_VERSION} or later")
        self.admin.query("CREATE ROLE app LOGIN")

    def _first_connection(self) -> Connection:
        deadline = time.monotonic() + START_SECONDS
        while True:
            self._service.check()
            try:
                return Connection(self.folder, (("user", "postgres"),))
            except OSError, ServerError:
                if time.monotonic() > deadline:
                    raise
            time.sleep(0.02)

    def set_context(self, context: object) -> None:
        """Set the result of `splitbrain.context()`. Unlike a table, a file has no snapshots."""
        data = json.dumps(context).encode().ljust(self._context_size)
        self._context_size = len(data)
        os.lseek(self._context, 0, os.SEEK_SET)
        os.write(self._context, data)

    def close(self) -> None:
        """Stop the server before this process ends."""
        self.admin.close()
        os.close(self._context)
        self._service.close()
