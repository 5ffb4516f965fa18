"""Decides properties on the states and transitions that a search visits."""

from collections.abc import Callable, Iterable, Sequence
from typing import Any

from splitbrain.errors import SplitbrainError
from splitbrain.search.monitor import Monitor
from splitbrain.search.request import SearchRequest
from splitbrain.search.runs import Run
from splitbrain.spec.properties import Event, Property
from splitbrain.table.kernels import evaluate
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.buffers import WorkerBuffers
from splitbrain.table.search.misses import MissResolver
from splitbrain.table.search.retries import RetryGuard
from splitbrain.table.search.runs import RunFinder
from splitbrain.table.search.state_store import StateStore
from splitbrain.table.tabulate.properties import PropertyTables


class PropertyEvaluation:
    """Evaluates properties with kernels, and has the monitor confirm each hit.

    Attributes:
        runs: The deciding run of each property.
        events: The confirmed hits in order, as (state, fields of the successor or None, action).
    """

    def __init__(
        self,
        request: SearchRequest,
        monitor: Monitor,
        tables: PropertyTables,
        store: StateStore,
        run_finder: RunFinder,
        misses: MissResolver,
        retries: RetryGuard,
    ) -> None:
        self._request = request
        self._monitor = monitor
        self._store = store
        self.tables = tables
        self._tables = tables.tables
        misses.row_holders.append(tables.groups)
        self._run_finder = run_finder
        self._misses = misses
        self._retries = retries
        #: How much the monitor had decided when `_open` was computed.
        self._progress: tuple[int, ...] = ()
        self._open = Block("int64", 0)
        self.runs: dict[str, Run] = {}
        self.events: list[tuple[int, list[int] | None, int]] = []

    @property
    def decided(self) -> bool:
        """Whether the properties let the search end before the next state is expanded."""
        return self._request.find_end(self._monitor) is not None

    @property
    def said(self) -> int:
        """The number of cached results of grouped and local properties."""
        return self.tables.groups.used + self.tables.local.resolved

    @property
    def open_properties(self) -> Block:
        """The masks of undecided properties: see splitbrain.table.kernels.evaluate."""
        progress = len(self._monitor.decided), len(self._monitor.non_vacuous)
        if progress != self._progress:
            self._progress = progress
            self._open = Block.from_values("int64", self.tables.open_bits())
        return self._open

    def fill_states(self, rows: Block, begin: int = 0, end: int | None = None) -> None:
        """Tabulate the properties for state `begin`, and speculatively for some up to `end`."""
        self.tables.evaluate_states(rows, begin, begin + 1 if end is None else end)
        self._misses.flush()

    def fill_scattered(self, rows: Iterable[tuple[Block, int]]) -> None:
        """Tabulate the properties for states given as (rows, index)."""
        for block, at in rows:
            self.tables.evaluate_states(block, at, at + 1)
        # Flush last, because a change of layout would not repack these rows.
        self._misses.flush()

    def bit_of(self, prop: Property) -> int:
        """The result bit of a state property."""
        return self.tables.bit_of(prop)

    def fill_transitions(
        self, before: Sequence[int], after: Sequence[tuple[Sequence[int], int]]
    ) -> None:
        """Tabulate the step properties from a state to each (successor, action)."""
        self.tables.evaluate_transitions(before, after)
        self._misses.flush()

    def arguments(
        self, worker: WorkerBuffers, begin: int, end: int, open_properties: Block
    ) -> tuple[Any, ...]:
        """The arguments of the kernel `evaluate_states`."""
        return (
            self._tables.storage.arrays,
            worker.scratch,
            self._store.rows,
            begin,
            end,
            open_properties,
        )

    def respond(self, answer: int, worker: WorkerBuffers, at: int, end: int) -> bool:
        """Handle a kernel's return code for state `at`. Returns whether that state is finished."""
        match answer:
            case evaluate.MISSING:
                return not self._misses.resolve_rest(worker.take_misses(), at)
            case evaluate.ROOM:
                worker.grow()
            case evaluate.UNSEEN:
                self.fill_states(self._store.rows, at, end)
            case _:
                self.confirm_state(at)
                return True
        self._retries.check(answer, at, len(worker.successors))
        return False

    def evaluate_all(self, worker: WorkerBuffers, begin: int, end: int) -> None:
        """Evaluate the states from begin to end, as long as any property is open."""
        self._evaluate(worker, begin, end, self.tables.open_bits)

    def evaluate_rest(self, worker: WorkerBuffers, begin: int, end: int) -> bool:
        """Seek quiescent states for properties that are vacuous without one. True if any remain."""
        return self._evaluate(worker, begin, end, self.tables.open_bits_of_rest)

    def _evaluate(
        self, worker: WorkerBuffers, begin: int, end: int, open_bits: Callable[[], tuple[int, ...]]
    ) -> bool:
        at = begin
        while any(bits := open_bits()):
            answer = evaluate.evaluate_states(
                *self.arguments(worker, at, end, Block.from_values("int64", bits))
            )
            at = worker.found.flat[0]
            if answer == evaluate.NOTHING:
                return True
            if self.respond(answer, worker, at, end):
                at += 1
        return False

    def confirm_state(self, at: int) -> None:
        """Have the monitor confirm a state that the tables flag."""
        state = self._tables.decode(self._store.rows.row(at))
        self.confirm(self._monitor.on_state, (state,), lambda _: self._run_finder.run_to(at))
        self.events.append((at, None, 0))

    def confirm_transition(self, at: int, row: Sequence[int], action: int) -> None:
        """Have the monitor confirm a transition that the tables flag."""
        before = self._tables.decode(self._store.rows.row(at))
        after = self._tables.decode(row)
        self.confirm(
            self._monitor.on_step,
            (before, after, self.event(action)),
            lambda name: self._run_finder.run_to(at, after, self._monitor.choice_of(name)),
        )
        self.events.append((at, self._tables.layout.unpack(row), action))

    def event(self, action: int) -> Event | None:
        """The `Event` for an action number, or None if no property reads actions."""
        found = self._tables.interners.names.items[action]
        return found if isinstance(found, Event) else None

    def confirm(
        self, decide: Callable[..., list[str]], seen: tuple[Any, ...], run: Callable[[str], Run]
    ) -> None:
        """Call the monitor, and store a run for each decision. It is an error if nothing changes."""
        non_vacuous = set(self._monitor.non_vacuous)
        excused_count = self._monitor.excused_count
        names = decide(*seen)
        is_excused = self._monitor.excused_count > excused_count
        if not (names or is_excused) and self._monitor.non_vacuous == non_vacuous:
            raise SplitbrainError(f"the tables and the monitor disagree on {seen}")
        for name in names:
            self.runs[name] = run(name)
