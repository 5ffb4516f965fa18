"""Decides whether a log is a run of a model, by searching for the steps that it does not show.

The first pass is depth-first in the log's lines and breadth-first in the unobserved steps between
them. It forgets old messages, so that its cost per line is constant; a run that never delivers them
is still a run. If it fails after forgetting any, further passes keep more. They proceed line by line,
which lets states with more messages subsume the others. Only a pass that forgot nothing rejects.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress
from heapq import heappop, heappush, nlargest
from itertools import chain, count
from typing import Any, NamedTuple

import attrs

from splitbrain.errors import CallError, UsageError
from splitbrain.host.undo import restoring
from splitbrain.runs.logs.event_log import LogLine, read_logs, wrong_type
from splitbrain.runs.logs.log_matching import Cursor, Matcher
from splitbrain.runs.positions import Position, Step
from splitbrain.runs.recording import Recorder
from splitbrain.runs.simulation import Simulation
from splitbrain.search.api import Limits
from splitbrain.semantics.environment import Budget
from splitbrain.semantics.state import ClusterState, Move
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.watchdog import Stopped, Watchdog
from splitbrain.spec.subject import subject_of
from splitbrain.traces.faults import FAULTS
from splitbrain.traces.plain import plain, short

#: The first pass keeps a message in flight for this many lines of the log.
WINDOW = 16
#: Each further pass multiplies the window by this factor.
GROWTH = 4
#: An unobserved fault or request counts as this many steps, so that a run has few.
FAULT_COST = 4
#: The most states that are searched for a run with client requests, if their budget is 0.
REQUEST_STATES = 1_000


@attrs.frozen
class BlockedLine:
    """A line that the longest runs cannot match."""

    line: LogLine
    values: tuple[str, ...]
    #: The alternatives of its node.
    steps: tuple[str, ...]


@attrs.frozen
class Validation:
    """The result. The log is accepted if no line is blocked, and else rejected unless `limit` is set.

    start, run: the initial state's index, and the steps with their lines, of a longest run.
    """

    lines: int
    matched: int
    states: int
    start: int
    run: tuple[tuple[Step, tuple[LogLine, ...]], ...]
    blocked: tuple[BlockedLine, ...]
    limit: str = ""
    interrupted: bool = False


class _Node(NamedTuple):
    """A run, and how much of the log it matches."""

    position: Position
    cursor: Cursor
    #: When each message was last sent, by `id()`.
    born: dict[int, int]
    parent: _Node | None = None
    unobserved: int = 0


@restoring
def validate(
    start: Simulation, files: Sequence[str], limits: Limits, gaps: bool = False
) -> Validation:
    """Read the logs, and search for a run from any initial state.

    Raises UsageError for an invalid line, and ModelError if the model fails.
    """
    model = start.plan.protocol
    search = None
    stopped = None
    with Watchdog(limits.seconds, limits.memory) as watchdog:
        try:
            matcher = Matcher(start.system, read_logs(files, start, watchdog), gaps)
            search = _Search(start, matcher, limits, watchdog)
            window = WINDOW
            while not search.run(window) and search.forgot:
                window *= GROWTH
            subject_of(model).confirm([search.best[0].position.run()], not search.accepted)
            if not search.accepted:
                search.check_types(search.best)
                search.find_scope_limit()
        except Stopped as stop:
            stopped = stop.reason
        finally:
            subject_of(model).close()
    if search is None:
        assert stopped is not None
        return Validation(0, 0, 0, 0, (), (), str(stopped), stopped.kind == "interrupted")
    return search.result(stopped)


class _Search:
    def __init__(
        self, start: Simulation, matcher: Matcher, limits: Limits, watchdog: Watchdog
    ) -> None:
        self._system = system = start.system
        self._matcher = matcher
        self._limits = limits
        self._starts = [*Position.initial(Recorder(system, ()))]
        self._lines = sum(map(len, matcher.logs))
        environment = system.environment
        #: Whether a message in flight never disables a step.
        self._monotone = (
            environment.network != "fifo"
            and environment.timing == "asynchronous"
            and not any("messages" in bound.words for bound in system.constraints)
        )
        self._watchdog = watchdog
        #: The runs of the current pass, and the bound of the scope that cuts one of them short.
        self._searched: list[_Node] = []
        self._scope_limit = ""
        self.states = 0
        self.forgot = False
        self._roots = [_Node(p, (0,) * len(matcher.logs), {}) for p in self._starts]
        #: The runs that match the most lines.
        self.best = self._roots[:1]

    @property
    def accepted(self) -> bool:
        return sum(self.best[0].cursor) == self._lines

    def run(self, window: int) -> bool:
        """One pass. Returns whether it accepts the log. Raises Stopped."""
        self.forgot = False
        self._searched = []
        order = count()
        visited: dict[Any, list[Any]] = defaultdict(list)
        waiting: list[tuple[Any, int, _Node]] = [((), next(order), root) for root in self._roots]
        while waiting:
            node = heappop(waiting)[-1]
            if not self._is_new(node, visited):
                continue
            self._poll()
            if self.states == self._limits.states:
                raise Stopped(StopReason("states", self.states))
            self.states += 1
            self._searched.append(node)
            if sum(node.cursor) > sum(self.best[0].cursor):
                self.best = [node]
            elif sum(node.cursor) == sum(self.best[0].cursor):
                self.best.append(node)
            if self.accepted:
                return True
            for after in self._successors(node, window):
                matched = sum(after.cursor)
                flight = after.position.state.flight
                rank = (-matched, after.unobserved) if window == WINDOW else (matched, -len(flight))
                heappush(waiting, (rank, next(order), after))
        return False

    def _poll(self) -> None:
        if reason := self._watchdog.stop_reason():
            raise Stopped(reason)

    def _is_new(self, node: _Node, visited: dict[Any, list[Any]]) -> bool:
        """Whether no visited state has all steps of this one. Messages and locals are interned."""
        state = node.position.state
        key = (node.cursor, *map(id, state.locals), state.world)
        ids = [*map(id, state.flight)]
        if not self._monotone:
            key = (key, *ids)
            ids = []
        flight = frozenset((id, n) for id, copies in Counter(ids).items() for n in range(copies))
        if any(flight <= other for other in visited[key]):
            return False
        visited[key] = [other for other in visited[key] if not other <= flight] + [flight]
        return True

    def _successors(self, node: _Node, window: int) -> Iterator[_Node]:
        position, cursor, born = node[:3]
        for after in self._matcher.observations(cursor, position.state):
            yield _Node(position, after, born, node)
        for step in _steps(position):
            for after in self._matcher.cursors(cursor, step):
                sent = born | dict.fromkeys(map(id, step.sends), sum(after)) if step.sends else born
                if after != cursor:
                    state, kept = self._recent(step.state, sent, sum(after) - window)
                    yield _Node(Position(position.recorder, state, step), after, kept, node)
                elif step.changes_state:
                    cost = node.unobserved + (FAULT_COST if step.is_external else 1)
                    yield _Node(position.after(step), after, sent, node, cost)

    def _recent(
        self, state: ClusterState, born: dict[int, int], since: int
    ) -> tuple[ClusterState, dict[int, int]]:
        if not self._monotone:
            return state, {}
        flight = tuple(e for e in state.flight if born.get(id(e), 0) >= since)
        if len(flight) < len(state.flight):
            self.forgot = True
        return attrs.evolve(state, flight=flight), {id(e): born.get(id(e), 0) for e in flight}

    # -- the result ------------------------------------------------------------------------

    def result(self, stopped: StopReason | None) -> Validation:
        node = self.best[0]
        logs = self._matcher.logs
        heads = [line for line, _ in self._matcher.heads(node.cursor)]
        if len({isinstance(line.time, str) for line in heads}) == 1:
            heads.sort(key=lambda line: (line.time is None, line.time))
        ends = [other for other in self.best if other.cursor == node.cursor]
        if stopped:
            self.check_types(ends[:1])
        matched = sum(node.cursor)
        run = []
        lines: list[LogLine] = []
        while node.parent:
            for log, first, last in zip(logs, node.parent.cursor, node.cursor, strict=True):
                lines[:0] = log[first:last]
            if node.position is not node.parent.position:
                assert node.position.last is not None
                run.append((node.position.last, tuple(lines)))
                lines = []
            node = node.parent
        return Validation(
            self._lines,
            matched,
            self.states,
            self._starts.index(node.position),
            tuple(reversed(run)),
            tuple(self._blocked(line, ends[:1] if stopped else ends) for line in heads),
            str(stopped or self._scope_limit),
            stopped is not None and stopped.kind == "interrupted",
        )

    def _blocked(self, line: LogLine, ends: Sequence[_Node]) -> BlockedLine:
        def text(state: ClusterState) -> str:
            values = self._matcher.values(state, line.node) if line.node else {}
            return ", ".join(f"{name} {short(plain(value))}" for (_, name), value in values.items())

        steps: dict[str, None] = {}
        for step in chain.from_iterable(_steps(end.position) for end in ends):
            changes = line.node in self._matcher.changed(step)
            if changes or (
                step.process == line.node and (step.changes_state or step.handler == line.event)
            ):
                steps[f"{step.label}  →  {text(step.state)}" if changes else step.label] = None
        values = dict.fromkeys(text(end.position.state) for end in ends)
        return BlockedLine(line, tuple(filter(None, values)), tuple(steps))

    def check_types(self, runs: Sequence[_Node]) -> None:
        """Raise UsageError if a line that blocks these runs has a value that its field cannot take."""
        ends = [run for run in runs if run.cursor == runs[0].cursor]
        for line, _ in self._matcher.heads(runs[0].cursor):
            self._check_line(line, ends)

    def _check_line(self, line: LogLine, ends: Sequence[_Node]) -> None:
        states = [end.position.state for end in ends]
        states += (step.state for end in ends for step in end.position.steps)
        held = [self._matcher.values(state, id) for state in states for id in self._system.ids]
        sent = [
            e.message for s in states for e in s.flight if type(e.message).__name__ == line.event
        ]
        ids = self._system.ids
        problems = [wrong_type("message", sent, dict(line.message), ids)] + [
            wrong_type(".".join(field), [values.get(field) for values in held], data, ids)
            for field, data in line.fields.items()
        ]
        for problem in problems:
            if problem:
                raise UsageError(f"{line.place}: {problem}")

    def find_scope_limit(self) -> None:
        """Look for a step that the log allows and only the scope excludes. Raises Stopped.

        A run with that step might match more lines, so the log is then not rejected.
        """
        for node in (*self.best, *reversed(self._searched)):
            self._poll()
            self._scope_limit = self._excluding(node)
            if self._scope_limit:
                return
        if self._system.model_cache.of("request") and not self._system.environment.budget.requests:
            # A handler that fails only outside the scope is no error of this search.
            with suppress(CallError):
                if self._requests_match_more():
                    self._scope_limit = "the log needs a client request: raise --requests"

    def _requests_match_more(self) -> bool:
        """Whether a run with client requests matches more lines. The longest runs are tried first.

        A request is possible almost anywhere, so the test of `_excluding` would reject no log.
        """
        most = sum(self.best[0].cursor)
        order = count()
        visited: dict[Any, list[Any]] = defaultdict(list)
        waiting: list[tuple[int, int, _Node]] = []
        for node in nlargest(REQUEST_STATES, self._searched, key=lambda node: sum(node.cursor)):
            state = node.position.state
            budget = attrs.evolve(state.world.budget, requests=REQUEST_STATES)
            state = attrs.evolve(state, world=attrs.evolve(state.world, budget=budget))
            start = node._replace(position=Position(node.position.recorder, state))
            heappush(waiting, (most - sum(node.cursor), next(order), start))
        left = REQUEST_STATES
        while waiting and left:
            distance, _, node = heappop(waiting)
            if not self._is_new(node, visited):
                continue
            self._poll()
            left -= 1
            for after in self._successors(node, self._lines):
                if sum(after.cursor) > most:
                    return True
                cost = 1 if after.cursor == node.cursor else 0
                heappush(waiting, (distance + cost, next(order), after))
        return False

    def _excluding(self, node: _Node) -> str:
        system = self._system
        position = node.position
        state = position.state
        first = system.environment.budget

        def is_allowed(move: Move) -> bool:
            step = Step(*move, position)
            return next(self._matcher.cursors(node.cursor, step), None) is not None

        if not system.is_within(state):
            return "a bound of the model ends a run: raise it with --set"
        if system.is_blocked_by_limit(state):
            within = system.fault_free_steps(state)
            for move in system.fault_free_steps(state, limited=False):
                if move not in within and is_allowed(move):
                    return f"the limit of {move[0].name} cuts a run short: raise it with --set"
        budgets = [(fault.step, fault.budget) for fault in FAULTS if getattr(first, fault.budget)]
        budgets += ((handler.name, "requests") for handler in system.model_cache.of("request"))
        events = {line.event for line, _ in self._matcher.heads(node.cursor)}
        spent = [
            n for event, n in budgets if event in events and not getattr(state.world.budget, n)
        ]
        # A budget of 0 states that the fault does not occur. One that is used up is a bound.
        if not spent and state.world.budget != first:
            refilled = attrs.evolve(state, world=attrs.evolve(state.world, budget=first))
            possible = {step.action for step in _steps(position)}
            spent = [
                name
                for action, after in system.successors(refilled)
                if action not in possible and is_allowed((action, after))
                for name in attrs.fields_dict(Budget)
                if getattr(after.world.budget, name) != getattr(first, name)
            ]
        return f"the budget is spent: raise --{spent[0].replace('_', '-')}" if spent else ""


def _steps(position: Position) -> Iterator[Step]:
    return chain(position.steps, position.cuts())
