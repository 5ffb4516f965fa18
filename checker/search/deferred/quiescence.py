"""Evaluates `@at_rest` properties on the quiescent states for which a stored state stands."""

from collections import defaultdict
from collections.abc import Sequence
from functools import cache, reduce
from itertools import product
from operator import or_

from splitbrain.search.deferred.cells import Cells, DeferredState, bits
from splitbrain.search.deferred.closures import Closures, Offers
from splitbrain.search.deferred.steps import LOUD
from splitbrain.search.monitor import Monitor

#: By the messages that a process has sent: its local states, each with the messages that it needs.
Endings = dict[int, list[tuple[int, int]]]


class Quiescence:
    """Finds no runs, so it only confirms properties. It needs closures with exact sets of messages."""

    def __init__(self, cells: Cells, closures: Closures, monitor: Monitor) -> None:
        self._cells = cells
        self._closures = closures
        self._monitor = monitor
        self._endings = cache(self._list_endings)
        self._idle_cells = cache(self._list_idle_cells)
        self._examined: set[DeferredState] = set()

    def confirmed(self) -> set[str]:
        """The properties that apply to some quiescent state so far, and that none violates."""
        return self._monitor.non_vacuous - self._monitor.decided.keys()

    def examine(self, state: DeferredState, ups: Sequence[bool], offers: Sequence[Offers]) -> None:
        """Give the monitor each combination of deferred steps after which all processes are idle."""
        cells = self._cells
        processes = [(*each, state.history) for each in zip(state.cells, ups, offers, strict=True)]
        for outputs in product(*[self._endings(*process) for process in processes]):
            sent = reduce(or_, outputs)
            choices = []
            for process, output, addressed in zip(processes, outputs, cells.addressed, strict=True):
                choices.append(self._idle_cells(process, output, sent & addressed))
                if not choices[-1]:
                    break
            for choice in product(*choices):
                idle = cells.state([*choice], 0, state.world, state.history)
                if idle not in self._examined:
                    self._examined.add(idle)
                    # It tests quiescence in full, with polls, the detector and disabled timers.
                    self._monitor.on_state(cells.decode(idle))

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

    def _list_idle_cells(
        self, process: tuple[int, bool, Offers, int], sent: int, arriving: int
    ) -> list[int]:
        """The cells in which a process can end, given what it and its peers have sent."""
        cell, up, _, history = process
        inbox = self._cells.cells[cell][1] | arriving
        return [
            self._cells.cell[local, inbox]
            for local, needed in self._endings(*process)[sent]
            if not needed & ~arriving and (not up or self._is_idle(local, inbox, history))
        ]

    def _is_idle(self, local: int, inbox: int, history: int) -> bool:
        return all(step.local == local for step in self._closures.own_steps(local, inbox, history))
