"""The database of one schema: its connections, its locks and its committed content."""

import json
from contextlib import closing
from functools import cached_property
from importlib.resources import files
from typing import NamedTuple

from splitbrain.locks.stores.postgres.connection import Connection, literal
from splitbrain.locks.stores.postgres.server import MAX_SESSIONS, Server
from splitbrain.locks.stores.postgres.statements import TIMEOUTS, translate
from splitbrain.locks.stores.postgres.states import Content, Lock, Timeouts
from splitbrain.locks.stores.postgres.wire import Settings
from splitbrain.locks.units import NEVER, UNIX_START_SECONDS

#: Dead rows are removed after this many loads.
_LOADS_PER_TRUNCATION = 25
#: Unlike a query, SHOW takes no snapshot.
_SHOW_TIMEOUTS = ";".join(f"SHOW splitbrain.{name}" for name in TIMEOUTS)


class Inspection(NamedTuple):
    """What the server shows while none of its processes runs. All keys are real process ids."""

    locks: dict[int, list[Lock]]
    #: The processes for which each one waits.
    blockers: dict[int, list[int]]
    #: The processes that keep a snapshot.
    snapshots: list[int]
    sequences: tuple[str, ...]
    #: It rises when the newest transaction that has written ends.
    next_xid: str

    def transaction(self, pid: int) -> list[Lock]:
        """A value that identifies the transaction of a process."""
        return [each for each in self.locks.get(pid, ()) if each.kind == "virtualxid"]

    def may_have_changed(self, before: Inspection) -> bool:
        """Whether a transaction may have committed, or left another effect that no rollback undoes."""
        for pid, locks in before.locks.items():
            has_written = any(each.kind == "transactionid" for each in locks)
            if has_written and self.transaction(pid) != before.transaction(pid):
                return True
        # Even a finished read can make a serializable transaction fail.
        if any(lock.mode == "SIReadLock" for locks in self.locks.values() for lock in locks):
            return True
        return self.next_xid != before.next_xid or self.sequences != before.sequences


class Database:
    """It is called "app" while it is active, so only one can be. Raises OSError and ServerError."""

    def __init__(self, server: Server, name: str) -> None:
        self.server = server
        self._name = name
        self._spare: list[tuple[Settings, Connection]] = []
        self._connections: list[Connection] = []
        self._durations_ms = {"0": NEVER}
        self._load_count = 0
        server.admin.query(f"CREATE DATABASE {name} OWNER app")

    def activate(self) -> None:
        """Allow connections."""
        self.server.admin.query(f"ALTER DATABASE {self._name} RENAME TO app")

    def deactivate(self) -> None:
        """End all connections, whatever they are doing."""
        vars(self).pop("_control", None)
        self._spare.clear()
        while self._connections:
            self._connections.pop().close()
        admin = self.server.admin
        admin.query("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'app'")
        # This waits until the processes have ended.
        admin.query(f"ALTER DATABASE app RENAME TO {self._name}")

    def install(self, schema: str) -> None:
        """Create the substitutes and the user's tables. Raises UnsupportedError too."""
        scripts = files(__package__)
        self._control.query((scripts / "simulation.sql").read_text("utf-8"))
        self.set_context(0, 0, 0, {})
        with closing(self._connect("app", ())) as owner:
            owner.query(translate(schema))
            owner.query("COMMIT; DISCARD TEMP; SELECT pg_advisory_unlock_all()")
        self._control.query((scripts / "inspection.sql").read_text("utf-8"))
        self._control.query("CALL splitbrain.seal()")

    @cached_property
    def _control(self) -> Connection:
        # In this role, loading rows fires no trigger and checks no foreign key.
        return self._connect("postgres", (("session_replication_role", "replica"),))

    def _connect(self, user: str, options: Settings) -> Connection:
        connection = Connection(self.server.folder, (("user", user), ("database", "app"), *options))
        self._connections.append(connection)
        return connection

    def acquire(self, options: Settings) -> Connection:
        """A connection that is as good as new. RESET returns to its options, so they must match."""
        for index in reversed(range(len(self._spare))):
            if self._spare[index][0] == options:
                return self._spare.pop(index)[1]
        if len(self._spare) >= MAX_SESSIONS:
            _, oldest = self._spare.pop(0)
            self._connections.remove(oldest)
            oldest.close()
        return self._connect("app", options)

    def release(self, options: Settings, connection: Connection) -> None:
        """Do what the end of a session does, but keep the process, which is slow to start."""
        connection.query("ROLLBACK; RESET ALL; SELECT builtin.pg_advisory_unlock_all()")
        self._spare.append((options, connection))

    def set_context(
        self, now_ms: int, statement_ms: int, transaction_ms: int, pids: dict[int, int]
    ) -> None:
        """Set the clocks of the process that runs next, and the simulated id of each process."""
        times_ms = {"now": now_ms, "statement": statement_ms, "transaction": transaction_ms}
        clock = {name: 1000 * UNIX_START_SECONDS + ms for name, ms in times_ms.items()}
        self.server.set_context({"clock": clock, "pids": pids})

    def is_waiting(self, connection: Connection) -> bool:
        """Whether a process sleeps until it gets a lock."""
        return self._control.query(f"SELECT splitbrain.is_waiting({connection.pid})") == ["t"]

    def inspect(self) -> Inspection:
        """The locks, and the signs of writes."""
        found = json.loads(self._control.query("SELECT splitbrain.inspect()")[0])
        locks: dict[int, list[Lock]] = {}
        blockers = {}
        for pid, kind, mode, target, blocking in found["locks"]:
            if blocking is None:
                locks.setdefault(pid, []).append(Lock(kind, target or "", mode))
            else:
                blockers[pid] = blocking
        sequences = tuple(found["sequences"])
        return Inspection(locks, blockers, found["snapshots"], sequences, found["next_xid"])

    def timeouts(self, connection: Connection) -> Timeouts:
        """The current timeouts of a session."""
        return Timeouts(*map(self.duration_ms, connection.query(_SHOW_TIMEOUTS)))

    def duration_ms(self, value: str) -> int:
        """The value of a timeout, as the server reads it."""
        if value not in self._durations_ms:
            seconds = f"extract(epoch FROM splitbrain.duration({literal(value)})::interval)"
            (text,) = self._control.query(f"SELECT (1000 * {seconds})::int")
            self._durations_ms[value] = int(text) or NEVER
        return self._durations_ms[value]

    def settings(self, connection: Connection, defaults: Timeouts) -> Settings:
        """The settings that an idle session has changed."""
        found = json.loads(connection.query("SELECT splitbrain.settings()")[0])
        for name, ms, default_ms in zip(TIMEOUTS, self.timeouts(connection), defaults, strict=True):
            if ms != default_ms:
                found[f"splitbrain.{name}"] = "0" if ms == NEVER else str(ms)
        return tuple(sorted(found.items()))

    def dump(self, inspection: Inspection) -> Content:
        """The committed content."""
        tables = map(json.loads, self._control.query("SELECT splitbrain.dump()"))
        return Content(tuple((name, tuple(rows)) for name, rows in tables), inspection.sequences)

    def load(self, content: Content) -> None:
        """Replace the content. No session may have a lock on a table."""
        self._load_count += 1
        truncates = content.has_row_order or self._load_count % _LOADS_PER_TRUNCATION == 0
        statements = [
            f"CALL splitbrain.load({literal(json.dumps(dict(content.tables)))}, {truncates})"
        ]
        statements += [f"SELECT setval({arguments})" for arguments in content.sequences]
        self._control.query(";".join(statements))
