"""The sessions of a PostgreSQL store, and their timeouts on simulated time."""

import re
from collections.abc import Hashable
from pathlib import Path
from typing import Any, NamedTuple

from splitbrain.errors import UsageError
from splitbrain.host.undo import restoring
from splitbrain.loading.offline import suspend_guard
from splitbrain.locks.extra import require
from splitbrain.locks.runtime.calls import Failure, SessionId, UnsupportedError
from splitbrain.locks.runtime.process import Process
from splitbrain.locks.runtime.routes import host_of
from splitbrain.locks.stores.base import Served, SessionStore
from splitbrain.locks.stores.postgres import narration, wire
from splitbrain.locks.stores.postgres.frontend import Cancel, Connect, Frontend, Query, Request
from splitbrain.locks.stores.postgres.replay import replayer
from splitbrain.locks.stores.postgres.statements import is_routine
from splitbrain.locks.stores.postgres.states import (
    Action,
    Answer,
    Clocks,
    Event,
    State,
    simulated_pid,
)
from splitbrain.locks.stores.postgres.wire import Message, Settings
from splitbrain.locks.units import NEVER

_BEGIN = (Message(wire.QUERY, b"BEGIN\0"),)
_COMMIT = (Message(wire.QUERY, b"COMMIT\0"),)
_VALUE = re.compile(r"'[^']*'|\d+")


class Client(NamedTuple):
    """The part of a session that the real server does not keep."""

    session: SessionId
    options: Settings
    #: The starts of its running statement and of its transaction.
    statement_ms: int | None = None
    transaction_ms: int | None = None
    #: Its next timeout.
    deadline_ms: int = NEVER
    on_deadline: Action = Action.END
    #: The reply that it has yet to get.
    reply: bytes | None = None
    #: The server notices a closed connection only after the running statement.
    is_closed: bool = False
    #: Whether its statement has run in a transaction of ours, which stands for the implicit one.
    is_committing: bool = False
    has_requested_lock: bool = False
    #: The advisory keys that the statement of `reply` has failed to release.
    failed_unlocks: tuple[str, ...] = ()


class Data(NamedTuple):
    """The data of the store."""

    state: State
    clients: tuple[Client, ...] = ()
    #: The name under which clients know it.
    database: str = ""

    def client(self, session: SessionId) -> Client | None:
        """None if the session has ended."""
        return next((each for each in self.clients if each.session == session), None)

    def without(self, session: SessionId) -> Data:
        """The data without one client."""
        return self._replace(
            clients=tuple(each for each in self.clients if each.session != session)
        )

    def updated(self, client: Client) -> Data:
        """The data with a new or changed client."""
        return self._replace(clients=tuple(sorted([*self.without(client.session).clients, client])))


class Postgres(SessionStore):
    """A private instance of the installed PostgreSQL, on simulated time.

    Every connection of psycopg, psycopg2 or asyncpg leads to it, whatever its address.

    Args:
        schema: The statements that create the tables, the functions and the first rows.
        port: The port that leads to this store, if there are several.
    """

    scheme = "postgresql"
    client_packages = frozenset(["asyncpg", "psycopg", "psycopg2"])

    def __init__(self, schema: str = "", *, port: int = 5432) -> None:
        if not isinstance(schema, str):
            raise UsageError(f"Postgres() takes SQL statements as one string, not {schema!r}")
        self._schema = schema
        self.port = port

    @restoring
    def start(self) -> None:
        suspend_guard()
        self.initial = Data(replayer().initial(self._schema))

    def socket_folder(self) -> Path:
        # The bridge for libpq listens here, so that its socket is removed with the server.
        return replayer().server.folder

    def client(self, process: Process, name: str, /, **options: Any) -> Any:
        return require("psycopg", "'psycopg[binary]'").connect(host=host_of(name), **options)

    def session(self, process: Process, name: str) -> Frontend:
        return Frontend(process.sessions.new_id())

    def serve(self, data: Data, request: Request, now_ms: int) -> Served:
        if isinstance(request, Connect):
            return self._connect(data, request, now_ms)
        if isinstance(request, Cancel):
            return Served(self._cancel(data, request.pid, now_ms), b"")
        client = data.client(request.session)
        if client is None:
            return Served(data, Failure.RESET)
        # The search repeats a blocked request to ask for its reply.
        if client.statement_ms is None and client.reply is None:
            data, client = self._execute(data, client, request.messages, now_ms)
        elif client.is_committing:
            data, client = self._commit(data, client, now_ms)
        after = data.updated(client._replace(reply=None, failed_unlocks=()))
        return Served(after, client.reply, misdirected_unlock(client, data.state))

    def _execute(
        self, data: Data, client: Client, messages: tuple[Message, ...], now_ms: int
    ) -> tuple[Data, Client]:
        data = data.updated(client._replace(statement_ms=now_ms, reply=None))
        data = self._apply(
            data, Event(Action.EXECUTE, client.session, client.options, messages), now_ms
        )
        after = data.client(client.session)
        assert after
        return data, after

    def before_commit(self, data: Data, request: Request, now_ms: int) -> Data | None:
        client = data.client(request.session)
        if not (isinstance(request, Query) and client and client.transaction_ms is None):
            return None
        after, done = self._execute(data, client, request.messages, now_ms)
        if done.reply is None or done.transaction_ms is not None or after.state == data.state:
            return None
        data, client = self._execute(data, client, _BEGIN, now_ms)
        data, client = self._execute(data, client, request.messages, now_ms)
        own = [each for each in data.state.backends if each.session == client.session]
        if all(lock.is_weak for backend in own for lock in backend.transaction_locks):
            return None
        return data.updated(client._replace(is_committing=True))

    def _commit(self, data: Data, client: Client, now_ms: int) -> tuple[Data, Client]:
        assert client.reply
        *results, _ = wire.unpack(client.reply)[0]
        data, client = self._execute(data, client._replace(is_committing=False), _COMMIT, now_ms)
        if client.reply is None:
            raise UnsupportedError(
                "waits for a deferred constraint outside a transaction, which is not simulated: use"
                " BEGIN and COMMIT"
            )
        results += [each for each in wire.unpack(client.reply)[0] if each.kind != wire.COMPLETE]
        return data, client._replace(reply=wire.pack(results))

    def _connect(self, data: Data, request: Connect, now_ms: int) -> Served:
        if data.database not in ("", request.database):
            raise UnsupportedError(
                f"connects to the databases {data.database} and {request.database}, which share no"
                " locks: use one, or declare a store with its own port for each"
            )
        greeting, timeouts = replayer().greeting(self._schema, request.options)
        key = Message(wire.KEY, simulated_pid(request.session).to_bytes(4) + bytes(4))
        reply = wire.pack(key if each.kind == wire.KEY else each for each in greeting)
        deadline_ms = min(NEVER, now_ms + timeouts.idle_ms)
        client = Client(request.session, request.options, deadline_ms=deadline_ms)
        return Served(data.updated(client)._replace(database=request.database), reply)

    def _cancel(self, data: Data, pid: int, now_ms: int) -> Data:
        for client in data.clients:
            if client.statement_ms is not None and simulated_pid(client.session) == pid:
                return self._apply(data, Event(Action.CANCEL, client.session), now_ms)
        return data

    def _apply(self, data: Data, event: Event, now_ms: int) -> Data:
        starts_ms = []
        for each in data.clients:
            if each.statement_ms is not None:
                begin_ms = each.statement_ms if each.transaction_ms is None else each.transaction_ms
                starts_ms.append((each.session, each.statement_ms, begin_ms))
        clocks = Clocks(now_ms, tuple(starts_ms))
        state, answers = replayer().after(self._schema, data.state, event, clocks)
        data = data._replace(state=state)
        for answer in answers:
            client = data.client(answer.session)
            assert client
            data = data.updated(answered(client, answer, now_ms))
        for each in data.clients:
            if each.is_closed:
                data = self.end_session(data, each.session, now_ms)
        return data

    def end_session(self, data: Data, session: SessionId, now_ms: int) -> Data:
        client = data.client(session)
        if client and client.statement_ms is not None:
            return data.updated(client._replace(is_closed=True))
        data = data.without(session)
        if any(each.session == session for each in data.state.backends):
            return self._apply(data, Event(Action.END, session), now_ms)
        return data

    def sessions(self, data: Data) -> list[SessionId]:
        return [each.session for each in data.clients if not each.is_closed]

    def lock_owners(self, data: Data) -> list[SessionId]:
        return [each.session for each in data.state.backends if each.strong_locks]

    def lasting_lock(self, data: Data, session: SessionId) -> str:
        for backend in data.state.backends:
            if backend.session == session and backend.session_locks:
                return f"advisory lock {backend.session_locks[0].target}"
        return ""

    def session_of(self, request: Request) -> SessionId:
        return request.session

    def is_preparation(self, request: Request) -> bool:
        return isinstance(request, Query) and request.is_preparation

    def may_acquire(self, request: Request) -> bool:
        return isinstance(request, Query) and not (
            request.is_preparation or is_routine(request.sql)
        )

    def shared_part(self, data: Data) -> Hashable:
        return data.state.content.tables, data.state.commit_count, narration.locks_text(data.state)

    def next_expiry_ms(self, data: Data) -> int:
        return min((each.deadline_ms for each in data.clients), default=NEVER)

    def expire(self, data: Data, now_ms: int) -> Data:
        while (time_ms := self.next_expiry_ms(data)) <= now_ms:
            client = next(each for each in data.clients if each.deadline_ms == time_ms)
            if client.on_deadline is Action.END:
                data = self.end_session(data, client.session, time_ms)
            else:
                data = self._apply(data, Event(client.on_deadline, client.session), time_ms)
        return data

    def is_rejection(self, reply: bytes) -> bool:
        errors = [each for each in wire.unpack(reply)[0] if each.kind == wire.ERROR]
        # These are the classes of invalid data and of invalid statements.
        return any(wire.fields(each)["C"].startswith(("22", "42")) for each in errors)

    def operation(self, request: Request) -> str:
        return _VALUE.sub("?", narration.statement_text(request))

    def request_text(self, request: Request) -> str:
        return narration.request_text(request)

    def reply_text(self, reply: bytes) -> str:
        return narration.reply_text(reply)

    def data_text(self, data: Data) -> str:
        return narration.state_text(data.state)

    def locks_text(self, data: Data) -> str:
        return narration.locks_text(data.state)


def misdirected_unlock(client: Client, state: State) -> str:
    """The defect of a client that has tried to release a lock of another session of its contender."""
    # It is harmless to unlock after a failed attempt, or twice, while another thread has the lock.
    if client.has_requested_lock:
        return ""
    for backend in state.backends:
        if backend.session.contender != client.session.contender:
            continue
        for lock in backend.session_locks:
            if lock.target in client.failed_unlocks:
                return (
                    f"a warning: session {client.session} cannot release advisory lock {lock.target},"
                    f" so session {backend.session} keeps it. Lock and unlock on one connection"
                )
    return ""


def answered(client: Client, answer: Answer, now_ms: int) -> Client:
    """A client whose statement has ended or begun to wait, with its next timeout."""
    assert client.statement_ms is not None
    timeouts = answer.timeouts
    client = client._replace(
        has_requested_lock=client.has_requested_lock or answer.requests_lock,
        failed_unlocks=answer.failed_unlocks,
    )
    if not answer.is_in_transaction:
        client = client._replace(transaction_ms=None)
    elif answer.has_begun_transaction:
        client = client._replace(transaction_ms=client.statement_ms)
    if answer.reply is not None:
        idle_ms = timeouts.idle_in_transaction_ms if answer.is_in_transaction else timeouts.idle_ms
        client = client._replace(statement_ms=None, reply=answer.reply)
        return client._replace(deadline_ms=min(NEVER, now_ms + idle_ms), on_deadline=Action.END)
    assert client.statement_ms is not None
    deadline_ms = min(NEVER, client.statement_ms + timeouts.statement_ms)
    if now_ms + timeouts.lock_ms < deadline_ms:
        return client._replace(
            deadline_ms=now_ms + timeouts.lock_ms, on_deadline=Action.LOCK_TIMEOUT
        )
    return client._replace(deadline_ms=deadline_ms, on_deadline=Action.STATEMENT_TIMEOUT)
