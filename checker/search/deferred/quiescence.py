"""Evaluates `@at_rest` properties on the quiescent states for which a stored state stands."""

from collections import defaultdict
from collections.abc import Sequence
from functools import cache, partial, reduce
from itertools import product, repeat
from operator import or_

from splitbrain.search.deferred.cells import Cells, DeferredState, Key, Memo, Numbering, bits
from splitbrain.search.deferred.closures import Closures, Offers
from splitbrain.search.deferred.steps import LOUD
from splitbrain.search.monitor import Monitor

#: By the messages that a process has sent: its local states, each with the messages that it needs.
Endings = dict[int, list[tuple[int, int]]]
#: The sets of messages that a process can have sent in the end. For each of them, and by the messages
#: that then arrive: the number of its idle cells.
Ending = tuple[tuple[int, ...], dict[int, Memo[int, int]]]


class Quiescence:
    """Finds no runs, so it only confirms properties. It needs closures with exact sets of messages."""

    def __init__(self, cells: Cells, closures: Closures, monitor: Monitor) -> None:
        self._cells = cells
        self._closures = closures
        self._monitor = monitor
        self._endings = cache(self._list_endings)
        self._processes = cache(self._describe)
        #: Sets of idle cells. That of number 0 is empty.
        self._choices = Numbering[tuple[int, ...]]()
        self._choices.number(())
        #: The numbers of each process's idle cells, followed by the world and the history.
        self._combined: set[tuple[int, ...]] = set()
        self._examined: set[Key] = set()

    def confirmed(self) -> set[str]:
        """The properties that apply to some quiescent state so far, and that none violates."""
        return self._monitor.non_vacuous - self._monitor.decided.keys()

    def examine(
        self,
        state: DeferredState,
        ups: Sequence[bool],
        offers: Sequence[Offers],
        stale: Sequence[int],
    ) -> None:
        """Give the monitor each combination of deferred steps after which all processes are idle."""
        history = state.history
        addressed = self._cells.addressed
        processes = map(self._processes, state.cells, ups, offers, repeat(history), stale)
        outputs, idle_cells = zip(*processes, strict=True)
        for chosen in product(*outputs):
            sent = reduce(or_, chosen)
            numbers = []
            for at, by_output in enumerate(idle_cells):
                number = by_output[chosen[at]][sent & addressed[at]]
                if not number:
                    break
                numbers.append(number)
            else:
                key = (*numbers, state.world, history)
                if key not in self._combined:
                    self._combined.add(key)
                    self._combine(numbers, state)

    def _combine(self, numbers: list[int], state: DeferredState) -> None:
        cells = self._cells
        for choice in product(*map(self._choices.__getitem__, numbers)):
            idle = cells.key([*choice], 0, state.world, state.history)
            if idle not in self._examined:
                self._examined.add(idle)
                # It tests quiescence in full, with polls, the detector and disabled timers.
                self._monitor.on_state(cells.decode(idle))

    def _describe(self, cell: int, up: bool, offers: Offers, history: int, stale: int) -> Ending:
        """Stale messages distinguish no two endings."""
        merged: Endings = defaultdict(list)
        for sent, points in self._endings(cell, up, offers, history).items():
            merged[sent & ~stale] += points
        idle_cells = {
            sent: Memo(partial(self._number_idle_cells, cell, up, history, points))
            for sent, points in merged.items()
        }
        return tuple(merged), idle_cells

    def _list_endings(self, cell: int, up: bool, offers: Offers, history: int) -> Endings:
        """The points at which the deferred steps of a process can end."""
        closures = self._closures
        start, inbox = self._cells.cells[cell]
        if not up:
            return {0: [(start, 0)]}
        endings: Endings = defaultdict(list)
        for local, pairs in closures.reach(cell, history, offers).nodes.items():
            if not self._is_idle(local, inbox, history):
                continue
            steps = closures.own_steps(local, inbox, history)
            resent = reduce(or_, [step.sends for step in steps if step.volume != LOUD], 0)
            for sent, needed in pairs:
                # A closure also has the point after resending, which changes no quiescent state.
                if needed or not resent & ~sent:
                    messages = [1 << closures.offered[offer][1] for offer in bits(needed)]
                    endings[sent].append((local, reduce(or_, messages, 0)))
        return endings

    def _number_idle_cells(
        self, cell: int, up: bool, history: int, points: list[tuple[int, int]], arriving: int
    ) -> int:
        """The cells in which a process can end at these points, given what its peers have sent."""
        inbox = self._cells.cells[cell][1] | arriving
        idle = [
            self._cells.cell[local, inbox]
            for local, needed in points
            if not needed & ~arriving and (not up or self._is_idle(local, inbox, history))
        ]
        return self._choices.number(tuple(sorted(set(idle))))

    def _is_idle(self, local: int, inbox: int, history: int) -> bool:
        return all(step.local == local for step in self._closures.own_steps(local, inbox, history))
