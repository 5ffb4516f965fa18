"""The states of a database, and the rules by which requests are dropped from them.

A session is *described* if a few statements can rebuild it: its settings, its advisory locks, and a
transaction that has neither written nor kept a snapshot. Any other session is *opaque*. While all
sessions are described, a state is those descriptions and the rows. Otherwise it is an earlier state
and every event since, except for series of events that are known to have changed nothing.
"""

from collections.abc import Collection, Sequence
from enum import Enum, auto
from typing import NamedTuple

from splitbrain.locks.runtime.calls import SessionId
from splitbrain.locks.runtime.sites import stable_hash
from splitbrain.locks.stores.postgres import wire
from splitbrain.locks.stores.postgres.wire import Message, Settings
from splitbrain.locks.units import NEVER

#: The locks that ordinary statements take on tables, as LOCK names them. No two of them conflict.
WEAK_MODES = {
    "AccessShareLock": "ACCESS SHARE",
    "RowShareLock": "ROW SHARE",
    "RowExclusiveLock": "ROW EXCLUSIVE",
}
#: The commands whose effects all show as locks, snapshots, transaction ids, sequences or reports.
_PLAIN_TAGS = frozenset(["DELETE", "INSERT", "SELECT", "SHOW", "UPDATE"])


class Lock(NamedTuple):
    """A row of pg_locks."""

    kind: str
    #: An advisory key, or one of the user's tables.
    target: str
    mode: str

    @property
    def is_weak(self) -> bool:
        """Whether no ordinary statement waits for it."""
        is_own = self.kind == "virtualxid" or self.mode == "SIReadLock"
        return is_own or self.mode in WEAK_MODES


class Timeouts(NamedTuple):
    """The values of `statements.TIMEOUTS`."""

    lock_ms: int = NEVER
    statement_ms: int = NEVER
    idle_ms: int = NEVER
    idle_in_transaction_ms: int = NEVER


class Content(NamedTuple):
    """The rows of each table, and the arguments of `setval` for each sequence."""

    tables: tuple[tuple[str, tuple[str, ...]], ...] = ()
    sequences: tuple[str, ...] = ()

    @property
    def has_row_order(self) -> bool:
        """Whether a result can depend on the places of rows, and so on dead rows between them."""
        return any(len(rows) > 1 for _, rows in self.tables)


class Backend(NamedTuple):
    """The server's side of a session. While it waits, this describes it before that request."""

    session: SessionId
    options: Settings = ()
    #: Those outside its transaction.
    settings: Settings = ()
    #: Its advisory locks that outlast a transaction, each as often as it has taken it.
    session_locks: tuple[Lock, ...] = ()
    transaction_locks: tuple[Lock, ...] = ()
    #: The request that has begun its transaction, and whether a query has followed.
    begin: tuple[Message, ...] = ()
    has_queried: bool = False
    waiting: tuple[Message, ...] = ()
    is_opaque: bool = False

    @property
    def is_new(self) -> bool:
        """Whether a new connection can take its place."""
        return self == Backend(self.session, self.options)

    @property
    def strong_locks(self) -> tuple[Lock, ...]:
        """The locks for which other sessions may wait."""
        return tuple(
            each for each in self.session_locks + self.transaction_locks if not each.is_weak
        )


class Activity(NamedTuple):
    """What the server shows of a session after a request, or once the request waits."""

    request: tuple[Message, ...]
    #: None while it waits.
    status: bytes | None
    tags: Sequence[str] = ()
    #: The arguments of each `splitbrain.report`.
    reports: Sequence[Sequence[str]] = ()
    locks: Collection[Lock] = ()
    has_snapshot: bool = False

    @property
    def may_change_settings(self) -> bool:
        """Whether the request has used anything that changes settings."""
        is_reported = any(kind == "setting" for kind, *_ in self.reports)
        return is_reported or not {"DISCARD", "RESET", "SET"}.isdisjoint(self.tags)

    @property
    def failed_unlocks(self) -> tuple[str, ...]:
        """The advisory keys that the request has tried to release without owning them."""
        attempts = [details for kind, *details in self.reports if kind == "attempt"]
        return tuple(key for function, key in attempts if "unlock" in function)

    @property
    def requests_lock(self) -> bool:
        """Whether the request has asked for an advisory lock, with any result."""
        functions = [details[0] for kind, *details in self.reports if kind in ("attempt", "lock")]
        if functions:
            return any("unlock" not in function for function in functions)
        return any(kind == "wait" for kind, *_ in self.reports)


def backend_after(before: Backend, activity: Activity) -> Backend:
    """The description of a session after a request, apart from its settings."""
    others = {each for each in activity.locks if each.kind != "advisory"}
    has_written = not all(each.is_weak for each in others)
    if activity.status is None:
        # Repeating the request leads to the same wait only if that is the first thing that it does.
        waits_at_once = [kind for kind, *_ in activity.reports] == ["wait"] and not activity.tags
        is_opaque = before.is_opaque or has_written or not waits_at_once
        return before._replace(waiting=activity.request, is_opaque=is_opaque)

    session_locks, transaction_locks = _advisory_locks(before, activity)
    after = Backend(before.session, before.options, before.settings, session_locks)
    if activity.status == wire.IDLE:
        return after
    for lock in others:
        if not lock.is_weak or (lock.target and lock.mode in WEAK_MODES):
            transaction_locks.add(lock)
    after = after._replace(transaction_locks=tuple(sorted(transaction_locks)))
    has_hidden_state = has_written or activity.has_snapshot or activity.may_change_settings
    if before.is_opaque or has_hidden_state or activity.status == wire.FAILED:
        return after._replace(is_opaque=True)
    if not before.begin and list(activity.tags) in (["BEGIN"], ["START"]):
        return after._replace(begin=activity.request)
    if before.begin and _PLAIN_TAGS.issuperset(activity.tags):
        has_queried = before.has_queried or bool(activity.reports or set(activity.tags) - {"SHOW"})
        return after._replace(begin=before.begin, has_queried=has_queried)
    return after._replace(is_opaque=True)


def _advisory_locks(before: Backend, activity: Activity) -> tuple[tuple[Lock, ...], set[Lock]]:
    of_session = list(before.session_locks)
    of_transaction = set(before.transaction_locks)
    for kind, *details in activity.reports:
        if kind != "lock":
            continue
        function, key = details
        lock = Lock("advisory", key, "ShareLock" if "shared" in function else "ExclusiveLock")
        if "unlock_all" in function:
            of_session.clear()
        elif "unlock" in function:
            of_session.remove(lock)
        elif "xact" in function:
            of_transaction.add(lock)
        else:
            of_session.append(lock)
    # DISCARD and rollbacks release locks without a report.
    remaining = sorted(each for each in of_session if each in activity.locks)
    return tuple(remaining), of_transaction.intersection(activity.locks)


class Action(Enum):
    """What can happen to a session."""

    EXECUTE = auto()
    END = auto()
    CANCEL = auto()
    LOCK_TIMEOUT = auto()
    STATEMENT_TIMEOUT = auto()


class Event(NamedTuple):
    """One input of the server."""

    action: Action
    session: SessionId
    options: Settings = ()
    messages: tuple[Message, ...] = ()


class Clocks(NamedTuple):
    """The time, and the starts of the statement and the transaction of each session that may run."""

    now_ms: int = 0
    starts_ms: tuple[tuple[SessionId, int, int], ...] = ()


class Answer(NamedTuple):
    """The progress of a request."""

    session: SessionId
    #: None if it has begun to wait for a lock.
    reply: bytes | None
    timeouts: Timeouts
    is_in_transaction: bool
    has_begun_transaction: bool
    #: See `Activity`.
    requests_lock: bool = False
    failed_unlocks: tuple[str, ...] = ()


class Step(NamedTuple):
    """An event with its result. The clocks are 0 unless the server has read them."""

    event: Event
    clocks: Clocks
    answers: tuple[Answer, ...]
    #: Whether the descriptions of the sessions show its whole effect.
    is_described: bool
    may_have_committed: bool = False


class State:
    """One state of a database.

    Args:
        backends: All but the new ones; those that wait come last, in their order of arrival.
        content: That of the last state without a parent.
    """

    __slots__ = ("_digest", "backends", "commit_count", "content", "origin")

    def __init__(
        self,
        content: Content,
        backends: tuple[Backend, ...] = (),
        origin: tuple[State, Step] | None = None,
    ) -> None:
        self.content = content
        self.backends = backends
        #: The parent and the step from it, unless the other attributes suffice to rebuild it.
        self.origin = origin
        #: How many steps may have changed the content since.
        self.commit_count: int = 0
        if origin:
            parent, step = origin
            self.commit_count = parent.commit_count
            if step.may_have_committed:
                self.commit_count += 1
        self._digest = stable_hash(origin or (content, backends))

    def __repr__(self) -> str:
        return f"State({self._digest:x})"

    def __eq__(self, other: object) -> bool:
        return isinstance(other, State) and self._digest == other._digest

    def __hash__(self) -> int:
        return hash(self._digest)


def state_after(
    before: State, step: Step, backends: tuple[Backend, ...], content: Content
) -> State:
    """The state after a step.

    Args:
        content: The current one, unless a session is opaque.
    """
    if not any(each.is_opaque for each in backends):
        return State(content, backends)
    earlier = before
    last = step
    while last.is_described and earlier.origin:
        if earlier.backends == backends:
            return earlier
        earlier, last = earlier.origin
    return State(before.content, backends, (before, step))


def simulated_pid(session: SessionId) -> int:
    """The result of `pg_backend_pid()`."""
    return 1000 + stable_hash(session) % 2_000_000_000
