"""Which steps of a model the next lines of a log allow, and which lines each step accounts for."""

from collections.abc import Iterator, Sequence
from typing import Any

from splitbrain.runs.logs.event_log import LogLine, matches
from splitbrain.runs.positions import Step
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.storage import memory
from splitbrain.semantics.system import System
from splitbrain.spec.values import Id, same
from splitbrain.traces.faults import NETWORK_STEPS

#: For each file, the number of its lines that are matched.
Cursor = tuple[int, ...]
#: The field that is false while a node is down.
_UP = ("view", "up")


class Matcher:
    """A log is assumed to be complete: in a node that has lines, every change of a mentioned
    field and every mentioned event has a line. With `gaps`, any step may be missing."""

    def __init__(self, system: System, logs: Sequence[Sequence[LogLine]], gaps: bool) -> None:
        self._system = system
        self.logs = logs
        self._gaps = gaps
        lines = [line for log in logs for line in log]
        self._index = {id: at for at, id in enumerate(system.ids)}
        self._file_of = {line.node: at for at, log in enumerate(logs) for line in log}
        self._nodes = [id for id in system.ids if id in self._file_of]
        self._fields = [*dict.fromkeys(field for line in lines for field in line.fields)]
        #: Handlers named like a step of the whole network. Only a line with a node means the handler.
        self._shared = system.event_names.shared.keys() & {*NETWORK_STEPS}
        self._events = {self._event(line.event, line.node) for line in lines}

    def _event(self, name: str | None, node: Id | None) -> tuple[str | None, bool]:
        return name, node is not None and name in self._shared

    def heads(self, cursor: Cursor) -> Iterator[tuple[LogLine, Cursor]]:
        """The next line of each file, with the cursor after it."""
        for at, (log, count) in enumerate(zip(self.logs, cursor, strict=True)):
            if count < len(log):
                yield log[count], (*cursor[:at], count + 1, *cursor[at + 1 :])

    def observations(self, cursor: Cursor, state: ClusterState) -> Iterator[Cursor]:
        """The cursors after a line without an event that is true already."""
        for line, after in self.heads(cursor):
            if line.event is None and self._is_true(line, state):
                yield after

    def cursors(self, cursor: Cursor, step: Step) -> Iterator[Cursor]:
        """The cursors that are possible after a step; none if the log excludes it."""
        pending = set() if self._gaps else self.changed(step)
        if self._event(step.handler, step.process) in self._events:
            for line, after in self.heads(cursor):
                if self._is_event(line, step):
                    yield from self._accounted(after, pending - {line.node}, step.state)
            if not self._gaps and (step.process is None or step.process in self._nodes):
                return
        for after in self._accounted(cursor, pending, step.state):
            if self._gaps or not self._is_silent_restart(cursor, step):
                yield after

    def _is_silent_restart(self, cursor: Cursor, step: Step) -> bool:
        """Whether a restart changes `up`, and the log does not say so before the node acts.

        A line about another field is usually true after a restart too, so it does not report one.
        """
        node = step.process
        if step.kind != "restart" or node is None or node not in self._nodes:
            return False
        is_up = self.values(step.state, node).get(_UP)
        if is_up == self.values(step.origin.state, node).get(_UP):
            return False
        for line in self._remaining_lines(cursor, node):
            if _UP in line.fields:
                return not matches(is_up, line.fields[_UP])
            if line.event is not None or not self._is_true(line, step.state):
                return True
        return True

    def _remaining_lines(self, cursor: Cursor, node: Id) -> Iterator[LogLine]:
        at = self._file_of[node]
        log = self.logs[at]
        for index in range(cursor[at], len(log)):
            if log[index].node == node:
                yield log[index]

    def _accounted(self, cursor: Cursor, pending: set[Id], state: ClusterState) -> Iterator[Cursor]:
        """The cursor after one line for each changed node, if the next lines are such."""
        if not pending:
            yield cursor
            return
        for line, after in self.heads(cursor):
            if line.event is None and line.node in pending and self._is_true(line, state):
                yield from self._accounted(after, pending - {line.node}, state)
                return

    def changed(self, step: Step) -> set[Id]:
        """The running nodes in which a step changes a mentioned field. A crash writes no line."""
        before = step.origin.state
        after = step.state
        changed = set()
        for id in self._nodes:
            at = self._index[id]
            if id in after.world.down:
                continue
            # A restart changes `up` in the view, even if it leaves the local state as it is.
            if before.locals[at] is not after.locals[at] or id in before.world.down:
                old = self.values(before, id)
                new = self.values(after, id)
                if not all(same(old[field], new[field]) for field in old):
                    changed.add(id)
        return changed

    def values(self, state: ClusterState, id: Id) -> dict[tuple[str, str], Any]:
        """The mentioned fields that a node has."""
        local = state.locals[self._index[id]]
        cache = self._system.model_cache
        values = {}
        for part, name in self._fields:
            holder = (
                memory(local) if part == "state" else cache.view(local, id not in state.world.down)
            )
            if hasattr(holder, name):
                values[part, name] = getattr(holder, name)
        return values

    def _is_true(self, line: LogLine, state: ClusterState) -> bool:
        if line.node is None or not line.fields:
            return True
        values = self.values(state, line.node)
        return all(
            field in values and matches(values[field], v) for field, v in line.fields.items()
        )

    def _is_event(self, line: LogLine, step: Step) -> bool:
        envelope = step.action.envelope
        return (
            self._event(line.event, line.node) == self._event(step.handler, step.process)
            and line.node in (None, step.process or (envelope and envelope.dst))
            and line.peer in (None, step.sender or step.peer)
            and matches(step.message, line.message)
            and self._is_true(line, step.state)
        )
