"""Shortens a run that breaks a property: steps that it does without are left out.

Runs found by random walks or depth first pass many states that do not matter. First steps are
removed, many at a time and then one by one, as delta debugging does (Zeller, Hildebrandt: Simplifying
and isolating failure-inducing input, IEEE TSE 28, 2002). Then a breadth-first search over the steps
that are left looks for the shortest order of them. What is returned is a run of the system that breaks
the property; there may still be a shorter one that takes other steps.
"""

from collections.abc import Iterable, Sequence
from itertools import pairwise
from typing import Any

from splitbrain.search.api import Limits
from splitbrain.search.exhaustive import Explorer
from splitbrain.search.monitor import Monitor
from splitbrain.search.request import SearchRequest
from splitbrain.search.runs import Run
from splitbrain.semantics.state import Action, ClusterState, Move
from splitbrain.semantics.system import System
from splitbrain.semantics.world import Pair
from splitbrain.spec.properties import Property

#: How many states may be expanded to shorten one run. Bounded by work, never by time, so that every
#: machine shows the same run.
MOST_EXPANDED = 3_000
#: How many messages may be delivered before a step that they hold up.
MOST_DELIVERED = 8


class _SpentError(Exception):
    """The work that shortening may take is done."""


def shorten(system: System, prop: Property, run: Run) -> Run:
    """Return a run that breaks the same property in no more steps. A shortest run stays as it is."""
    return _Shortener(system, prop, run).shorten()


def _label(action: Action) -> tuple[Any, ...]:
    """What makes two steps the same although messages and states around them differ."""
    envelope = action.envelope
    message = envelope and (envelope.src, envelope.dst, type(envelope.message).__name__)
    return action.kind, action.name, action.process, action.peer, message, action.pairs


class _Shortener:
    """Runs steps again from the initial state of a run, and keeps the best run found."""

    def __init__(self, system: System, prop: Property, run: Run) -> None:
        self._system = system
        self._property = prop
        self._best = run
        self._expanded = 0
        #: The steps among which `successors` chooses.
        self._taken: set[tuple[Any, ...]] = set()
        self._monitor = Monitor(system, [prop], system.folds)
        #: Where there are too many partitions to go through them: those that the run begins with.
        self._partitions: list[frozenset[Pair]] | None = None
        if not system.partitions.listable:
            self._partitions = [
                frozenset(action.pairs)
                for (_, before), (action, _) in pairwise(run)
                if action.kind == "cut" and not before.world.blocked
            ]

    def shorten(self) -> Run:
        try:
            self._remove_steps()
            self._reorder()
        except _SpentError:
            # What was found until then is a run like any other.
            pass
        return self._best

    # -- what `Explorer` needs of a transition system ----------------------------------------

    def initial_states(self) -> Iterable[ClusterState]:
        """The state in which the run begins."""
        return (self._best[0][1],)

    def successors(self, state: ClusterState) -> list[Move]:
        """The steps from a state that the run takes too, at whatever place."""
        return [move for move in self._moves(state) if _label(move[0]) in self._taken]

    # -- removing steps ----------------------------------------------------------------------

    def _remove_steps(self) -> None:
        size = (len(self._best) - 1) // 2
        while size:
            removed = False
            begin = 0
            while begin < len(self._best) - 1:
                steps = [_label(action) for action, _ in self._best[1:]]
                shorter = self._follow(steps[:begin] + steps[begin + size :])
                if shorter is not None and len(shorter) < len(self._best):
                    self._best, removed = shorter, True
                else:
                    begin += size
            if not removed:
                size //= 2

    def _follow(self, steps: Sequence[tuple[Any, ...]]) -> Run | None:
        """Take these steps where they are possible; the run up to the violation, if there is one.

        What was removed may have left messages behind that hold up a step: they are delivered first.
        """
        run = [self._best[0]]
        if self._breaks(None, run[0][1]):
            return tuple(run)
        for step in steps:
            for move in self._way_to(step, run[-1][1]):
                run.append(move)
                if self._breaks(run[-2][1], move[1], move[0]):
                    return tuple(run)
                if len(run) >= len(self._best):
                    return None
        return None

    def _way_to(self, step: tuple[Any, ...], state: ClusterState) -> list[Move]:
        """The step, and before it the deliveries without which it is not possible; [] if it is not."""
        way: list[Move] = []
        while len(way) <= MOST_DELIVERED:
            pending: Move | None = None
            for move in self._moves(state):
                if _label(move[0]) == step:
                    return [*way, move]
                if pending is None and move[0].kind == "deliver":
                    pending = move
            if pending is None:
                return []
            way.append(pending)
            state = pending[1]
        return []

    def _breaks(
        self, before: ClusterState | None, state: ClusterState, action: Action | None = None
    ) -> bool:
        """Whether the property is decided by this state, or by the step into it."""
        monitor = Monitor(self._system, [self._property], self._system.folds)
        monitor.values = self._monitor.values
        return bool(
            (before is not None and monitor.on_step(before, state, action))
            or monitor.on_state(state)
        )

    # -- the shortest order of the steps that are left ---------------------------------------

    def _reorder(self) -> None:
        self._taken = {_label(action) for action, _ in self._best[1:]}
        monitor = Monitor(self._system, [self._property], self._system.folds)
        request = SearchRequest(limits=Limits(depth=len(self._best) - 2))
        found = Explorer(self, monitor, request).explore()
        self._best = found.runs.get(self._property.name, self._best)

    def _moves(self, state: ClusterState) -> Sequence[Move]:
        self._expanded += 1
        if self._expanded > MOST_EXPANDED:
            raise _SpentError
        return self._system.successors(state, self._partitions)
