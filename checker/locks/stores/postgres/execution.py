"""Executes events on the real sessions of a database.

A statement really waits for its lock, so it keeps its snapshot and its place in the queue. To make
that repeatable, only one process of the server runs at a time: the waiting ones are suspended, and
continue in their order of arrival.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from graphlib import CycleError, TopologicalSorter
from time import monotonic

from attrs import define

from splitbrain.host import services
from splitbrain.locks.runtime.calls import SessionId, UnsupportedError
from splitbrain.locks.stores.postgres import replies, wire
from splitbrain.locks.stores.postgres.connection import STATEMENT_SECONDS, Connection, literal
from splitbrain.locks.stores.postgres.database import Database
from splitbrain.locks.stores.postgres.server import MAX_SESSIONS
from splitbrain.locks.stores.postgres.states import (
    WEAK_MODES,
    Action,
    Activity,
    Answer,
    Backend,
    Clocks,
    Content,
    Event,
    Lock,
    Step,
    Timeouts,
    backend_after,
    simulated_pid,
)
from splitbrain.locks.stores.postgres.wire import Message, Settings

#: The silence after which the server is asked whether a statement waits. No result depends on it.
_POLL_SECONDS = 0.001


@define
class _Session:
    backend: Backend
    connection: Connection
    timeouts: Timeouts
    #: The timeouts after a rollback.
    committed_timeouts: Timeouts
    has_changed_settings: bool = False


class Executor:
    """The sessions of an active database. After an exception, it must not be used again."""

    def __init__(self, database: Database) -> None:
        self._database = database
        self._sessions: dict[SessionId, _Session] = {}
        #: The sessions that wait, in their order of arrival.
        self._queue: list[SessionId] = []
        self._greetings: dict[Settings, tuple[list[Message], Timeouts]] = {}
        self._inspection = database.inspect()
        #: The content of the tables; None if it must be loaded again.
        self._content: Content | None = None
        self._has_read_clock = False
        self._is_described = True

    def greeting(self, options: Settings) -> tuple[list[Message], Timeouts]:
        """The first replies to a new session, and its timeouts."""
        if options not in self._greetings:
            connection = self._database.acquire(options)
            self._greetings[options] = (connection.greeting, self._database.timeouts(connection))
            self._database.release(options, connection)
        return self._greetings[options]

    def backends(self) -> tuple[Backend, ...]:
        """See `State.backends`."""
        names = [*sorted(self._sessions.keys() - self._queue), *self._queue]
        return tuple(self._sessions[name].backend for name in names)

    def content(self) -> Content:
        """The committed content, while no session is opaque."""
        content = self._content or self._database.dump(self._inspection)
        if not content.has_row_order:
            self._content = content
        return content

    def restore(self, content: Content, backends: tuple[Backend, ...]) -> None:
        """Rebuild a state in which no session is opaque."""
        if content == self._content and backends == self.backends():
            return
        if any(each.is_opaque for each in self.backends()):
            # A rollback leaves dead rows, and a cancelled function may continue.
            self._content = None
        with self._one_at_a_time():
            for name in self._queue:
                services.interrupt(self._sessions[name].connection.pid)
        while self._queue:
            self._sessions[self._queue.pop()].connection.finish()
        for name, session in list(self._sessions.items()):
            backend = session.backend
            if backend.waiting or backend not in backends or content != self._content:
                self._end(name)
        if content != self._content:
            self._database.load(content)
            self._content = content
        for backend in backends:
            if backend.session not in self._sessions:
                self._rebuild(backend)
        for backend in backends:
            if backend.waiting:
                self._wait_again(self._sessions[backend.session])
        self._inspection = self._database.inspect()

    def _open(self, backend: Backend) -> _Session:
        if len(self._sessions) >= MAX_SESSIONS:
            raise UnsupportedError(
                f"has more than {MAX_SESSIONS} sessions with a lock, a transaction or a setting:"
                " close unused connections, or make the pools smaller"
            )
        _, timeouts = self.greeting(backend.options)
        session = _Session(backend, self._database.acquire(backend.options), timeouts, timeouts)
        self._sessions[backend.session] = session
        return session

    def _end(self, name: SessionId) -> None:
        session = self._sessions.pop(name)
        self._database.release(session.backend.options, session.connection)

    def _rebuild(self, backend: Backend) -> None:
        session = self._open(backend)
        connection = session.connection
        statements = [_locking(lock, "lock") for lock in backend.session_locks]
        for name, value in backend.settings:
            statements.append(
                f"SELECT builtin.set_config({literal(name)}, {literal(value)}, false)"
            )
        if statements:
            connection.query(";".join(statements))
        if backend.settings:
            session.timeouts = self._database.timeouts(connection)
            session.committed_timeouts = session.timeouts
        if backend.begin:
            connection.send(backend.begin)
            connection.finish()
        statements = [_locking(lock, "xact_lock") for lock in backend.transaction_locks]
        if backend.has_queried:
            statements.append("SELECT 1")
        if statements:
            connection.query(";".join(statements))

    def _wait_again(self, session: _Session) -> None:
        session.connection.send(session.backend.waiting)
        self._run(session.connection)
        if session.connection.is_ready:
            raise UnsupportedError("waits for a lock in a way that cannot be repeated")
        self._queue.append(session.backend.session)

    def apply(self, event: Event, clocks: Clocks) -> Step:
        """Execute an event, and then the requests that it unblocks. Raises UnsupportedError."""
        before = self._inspection
        session = self._sessions.get(event.session) or self._open(
            Backend(event.session, event.options)
        )
        self._has_read_clock = False
        self._is_described = not session.backend.is_opaque
        answers = []
        with self._one_at_a_time():
            if event.action is Action.END:
                self._end(event.session)
                self._inspection = self._database.inspect()
            else:
                answers.append(self._continue(session, event, clocks))
            while unblocked := self._first_unblocked():
                resumption = Event(Action.EXECUTE, unblocked.backend.session)
                answers.append(self._continue(unblocked, resumption, clocks))
        _check_deadlock(self._inspection.blockers)
        may_have_committed = self._inspection.may_have_changed(before)
        is_described = self._is_described and not may_have_committed
        if may_have_committed:
            self._content = None
            # A waiting statement has a snapshot from before this event.
            for name in self._queue:
                waiter = self._sessions[name]
                waiter.backend = waiter.backend._replace(is_opaque=True)
        return Step(
            event,
            clocks if self._has_read_clock else Clocks(),
            tuple(answers),
            is_described,
            may_have_committed,
        )

    @contextmanager
    def _one_at_a_time(self) -> Iterator[None]:
        try:
            for name in self._queue:
                services.suspend(self._sessions[name].connection.pid)
            yield
        finally:
            for name in self._queue:
                services.resume(self._sessions[name].connection.pid)

    def _first_unblocked(self) -> _Session | None:
        for name in self._queue:
            if self._sessions[name].connection.pid not in self._inspection.blockers:
                return self._sessions[name]
        return None

    def _continue(self, session: _Session, event: Event, clocks: Clocks) -> Answer:
        """Let one process run until it is ready or waits."""
        connection = session.connection
        pids = {each.connection.pid: simulated_pid(name) for name, each in self._sessions.items()}
        starts_ms = next(
            (each[1:] for each in clocks.starts_ms if each[0] == event.session), (0, 0)
        )
        self._database.set_context(clocks.now_ms, *starts_ms, pids)
        if event.action is not Action.EXECUTE:
            services.interrupt(connection.pid)
        if session.backend.waiting:
            services.resume(connection.pid)
            self._queue.remove(event.session)
        else:
            connection.send(event.messages)
        if event.action is Action.EXECUTE:
            self._run(connection)
        else:
            connection.finish()
            connection.replies = replies.interrupted(connection.replies, event.action)
        if not connection.is_ready:
            self._queue.append(event.session)
            services.suspend(connection.pid)
        return self._answer(session, session.backend.waiting or event.messages)

    def _run(self, connection: Connection) -> None:
        deadline = monotonic() + STATEMENT_SECONDS
        while not connection.is_ready:
            if not connection.receive(_POLL_SECONDS) and self._database.is_waiting(connection):
                while connection.receive(0):
                    pass
                return
            if monotonic() > deadline:
                raise UnsupportedError("sends a statement that does not end: wait in the client")

    def _answer(self, session: _Session, request: tuple[Message, ...]) -> Answer:
        connection = session.connection
        name = session.backend.session
        messages, reports = replies.separate(connection.replies)
        transaction = self._inspection.transaction(connection.pid)
        self._inspection = self._database.inspect()
        has_begun = transaction != self._inspection.transaction(connection.pid)
        activity = Activity(
            request,
            messages[-1].body if connection.is_ready else None,
            wire.tags(messages),
            reports,
            self._inspection.locks.get(connection.pid, ()),
            connection.pid in self._inspection.snapshots,
        )
        after = backend_after(session.backend, activity)
        if session.backend.is_opaque or after.is_opaque:
            self._is_described = False
        if ["clock"] in reports:
            self._has_read_clock = True
        session.backend = after
        if activity.status is None:
            timeouts = self._timeouts_of_wait(session, activity)
            return Answer(
                name, None, timeouts, is_in_transaction=True, has_begun_transaction=has_begun
            )
        self._read_settings(session, activity)
        if session.backend.is_new:
            self._end(name)
        reply = wire.pack(wire.expected(request, messages))
        return Answer(
            name,
            reply,
            session.timeouts,
            activity.status != wire.IDLE,
            has_begun,
            activity.requests_lock,
            activity.failed_unlocks,
        )

    def _read_settings(self, session: _Session, activity: Activity) -> None:
        if not (session.has_changed_settings or activity.may_change_settings):
            return
        # The end of the transaction may change them again.
        session.has_changed_settings = activity.status != wire.IDLE
        if activity.status == wire.FAILED:
            session.timeouts = session.committed_timeouts
            return
        session.timeouts = self._database.timeouts(session.connection)
        if activity.status == wire.IDLE:
            session.committed_timeouts = session.timeouts
            _, defaults = self.greeting(session.backend.options)
            settings = self._database.settings(session.connection, defaults)
            session.backend = session.backend._replace(settings=settings)

    def _timeouts_of_wait(self, session: _Session, activity: Activity) -> Timeouts:
        """A waiting session cannot be asked, but an advisory lock reports its timeout before."""
        text = f"{activity.request} {activity.reports}".lower()
        has_report = bool(activity.reports) and activity.reports[-1][0] == "wait"
        if "statement_timeout" in text or ("lock_timeout" in text and not has_report):
            raise UnsupportedError(
                "sets a timeout in the request that waits, which is not simulated: send it separately"
            )
        if has_report:
            return session.timeouts._replace(
                lock_ms=self._database.duration_ms(activity.reports[-1][1])
            )
        return session.timeouts


def _locking(lock: Lock, function: str) -> str:
    """The statement that takes a lock of a described session."""
    if lock.kind != "advisory":
        return f"LOCK ONLY {lock.target} IN {WEAK_MODES[lock.mode]} MODE"
    suffix = "_shared" if lock.mode == "ShareLock" else ""
    return f"SELECT builtin.pg_advisory_{function}{suffix}({lock.target})"


def _check_deadlock(blockers: dict[int, list[int]]) -> None:
    try:
        TopologicalSorter(blockers).prepare()
    except CycleError:
        raise UnsupportedError(
            "deadlocks with another session, and the server's choice of a victim is not simulated:"
            " take locks in one order"
        ) from None
