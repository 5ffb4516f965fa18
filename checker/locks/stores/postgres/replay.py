"""Makes the server a function from a state and an event to the next state."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from itertools import count

from splitbrain.errors import UsageError
from splitbrain.host.undo import UndoScope
from splitbrain.implementation.isolation import set_current
from splitbrain.locks.runtime.calls import UnsupportedError
from splitbrain.locks.stores.postgres.connection import ServerError
from splitbrain.locks.stores.postgres.database import Database
from splitbrain.locks.stores.postgres.execution import Executor
from splitbrain.locks.stores.postgres.server import Server
from splitbrain.locks.stores.postgres.states import (
    Answer,
    Clocks,
    Event,
    State,
    Timeouts,
    state_after,
)
from splitbrain.locks.stores.postgres.wire import Message, Settings

_MAX_RESULTS = 200_000
#: The sandbox replaces the attribute of `os`.
_real_pid = os.getpid

Result = tuple[State, tuple[Answer, ...]]


class Replayer:
    """The server of this process, with a database for each schema."""

    def __init__(self) -> None:
        self.server = Server()
        self._numbers = count()
        self._databases: dict[str, tuple[Database, State]] = {}
        self._results: dict[tuple[str, State, Event, Clocks], Result] = {}
        self._active: Database | None = None
        self._executor: Executor | None = None
        #: The state of the active database, if it is known.
        self._state: State | None = None

    def initial(self, schema: str) -> State:
        """The state after the schema's statements. Raises UsageError."""
        if schema not in self._databases:
            try:
                database = Database(self.server, f"schema{next(self._numbers)}")
                self._activate(database)
                database.install(schema)
                self._executor = Executor(database)
                self._databases[schema] = (database, State(self._executor.content()))
            except UnsupportedError as error:
                raise UsageError(f"the schema of Postgres() {error}") from None
            except (OSError, ServerError) as error:
                raise UsageError(f"the schema of Postgres() fails: {error}") from None
        return self._databases[schema][1]

    def _activate(self, database: Database) -> None:
        self._executor = None
        self._state = None
        if self._active:
            self._active.deactivate()
        database.activate()
        self._active = database

    @contextmanager
    def _using(self, schema: str) -> Iterator[Executor]:
        database, _ = self._databases[schema]
        try:
            with UndoScope():
                # The guards would refuse our own sockets and signals.
                set_current(None)
                if self._active is not database or self._executor is None:
                    self._activate(database)
                executor = self._executor or Executor(database)
                # An exception leaves the sessions in an unknown state.
                self._executor = None
                yield executor
                self._executor = executor
        except (OSError, ServerError) as error:
            raise UnsupportedError(f"cannot be run on the private PostgreSQL: {error}") from None

    def greeting(self, schema: str, options: Settings) -> tuple[list[Message], Timeouts]:
        """The first replies to a new session, and its timeouts. Raises UnsupportedError."""
        with self._using(schema) as executor:
            return executor.greeting(options)

    def after(self, schema: str, state: State, event: Event, clocks: Clocks) -> Result:
        """The next state, and the requests that have progressed. Raises UnsupportedError."""
        for read in (Clocks(), clocks):
            if result := self._results.get((schema, state, event, read)):
                return result
        with self._using(schema) as executor:
            self._visit(executor, state)
            step = executor.apply(event, clocks)
            backends = executor.backends()
            is_opaque = any(each.is_opaque for each in backends)
            content = state.content if is_opaque else executor.content()
            self._state = state_after(state, step, backends, content)
        if len(self._results) >= _MAX_RESULTS:
            self._results.clear()
        self._results[schema, state, event, step.clocks] = (self._state, step.answers)
        return self._state, step.answers

    def _visit(self, executor: Executor, state: State) -> None:
        steps = []
        while state.origin and state != self._state:
            state, step = state.origin
            steps.append(step)
        if state.origin is None:
            executor.restore(state.content, state.backends)
        for step in reversed(steps):
            if executor.apply(step.event, step.clocks).answers != step.answers:
                raise UnsupportedError(
                    f"depends on an earlier statement of session {step.event.session} whose result"
                    " differs between runs: add ORDER BY, and read nothing about the server itself"
                )


def replayer() -> Replayer:
    """Start the server, unless it runs. Raises UsageError."""
    return _replayer_of(_real_pid())


@cache
def _replayer_of(pid: int) -> Replayer:
    """A forked process must not use the connections of its parent."""
    return Replayer()
