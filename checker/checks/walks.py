"""Runs the random walks that `splitbrain.search.portfolio` schedules."""

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, TypeVar

import attrs

from splitbrain.checks.task import Task, with_file
from splitbrain.errors import KernelError
from splitbrain.search.api import Exploration, Limits

if TYPE_CHECKING:
    from splitbrain.table.explorer import TableExplorer
    from splitbrain.table.search.table_files import TableFile

T = TypeVar("T")


class Walks:
    """Takes the random walks beside a breadth-first search of this task.

    As long as they decide nothing, each time begins with the tables that were filled before.
    """

    def __init__(
        self, task: Task, fallback: Callable[[Task], Exploration], has_code: Callable[[Task], bool]
    ) -> None:
        """fallback: takes the walks that the table engine cannot. has_code: whether it can."""
        self._task, self._fallback, self._has_code = task, fallback, has_code
        #: Who took the last walks, and for which properties.
        self._explorer: TableExplorer | None = None
        self._names: frozenset[str] = frozenset()
        #: The explorer of the announced walks, and whether `advance` has more of them to take.
        self._ahead: TableExplorer | None = None
        self.is_pending = False

    def _task_for(self, limits: Limits, seed: int, names: frozenset[str]) -> Task:
        if self._task.request.sharding and (memory := self._task.request.limits.memory):
            # The number of walks grows with the search. They must stop before they exhaust its memory.
            limits = attrs.evolve(limits, memory=memory * 3 // 4)
        request = attrs.evolve(
            self._task.request, search="random", seed=seed, limits=limits, workers=1, symmetry=False,
            livelocks=False, sharding=None,
        )  # fmt: skip
        properties = tuple(prop for prop in self._task.properties if prop.name in names)
        return self._task._replace(
            properties=properties,
            request=request,
            reductions=frozenset(),
            symmetry=None,
            progress=None,
        )

    def announce(self, limits: Limits, seed: int, names: frozenset[str]) -> None:
        """Let `advance` take the walks of the next call."""
        from splitbrain.table.native.cache import compiled

        # The search may complete before the walks are due, so it does not wait for their code.
        if compiled("random"):
            task = self._task_for(limits, seed, names)
            self._ahead, self.is_pending = self._run(task, names, lambda explorer: explorer), True

    def advance(self, pause: Callable[[], bool]) -> None:
        """Take announced walks until paused."""
        ahead, self._ahead, self.is_pending = self._ahead, None, False
        if ahead is not None:
            # After an error, `__call__` repeats the walks and handles it.
            with suppress(Exception):
                self.is_pending, self._ahead = ahead.walk_ahead(pause), ahead

    def __call__(self, limits: Limits, seed: int, names: frozenset[str]) -> Exploration:
        self.advance(lambda: False)
        ahead, self._ahead = self._ahead, None
        if ahead is not None:
            return self._walk(names, ahead)
        task = self._task_for(limits, seed, names)
        # Imported late: see `splitbrain.checks.engines`. A search that gets here is a large one.
        from splitbrain.table.encoding.interning import TableLimitError

        if self._has_code(task):
            with suppress(TableLimitError, KernelError):
                return self._run(task, names, partial(self._walk, names))
        return self._fallback(task)

    def _run(self, task: Task, names: frozenset[str], use: "Callable[[TableExplorer], T]") -> T:
        """Make the explorer of some walks, and use it."""
        from splitbrain.table.explorer import TableExplorer

        before, self._explorer = self._explorer, None
        if before is not None and names == self._names:
            return use(before.again(task.request))

        def use_new(file: "TableFile | None") -> T:
            explorer = TableExplorer(
                task.system, task.monitor(), task.request, watchdog=task.watchdog, file=file
            )
            if task.unsaved is not None:
                task.unsaved.append(explorer.save)
            return use(explorer)

        return with_file(task, use_new)

    def _walk(self, names: frozenset[str], explorer: "TableExplorer") -> Exploration:
        exploration = explorer.explore()
        if exploration.stopped and exploration.stopped.kind == "walks" and not exploration.runs:
            self._explorer, self._names = explorer, names
        return exploration
