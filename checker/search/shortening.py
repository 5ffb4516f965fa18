"""Shortens a run for as long as it fails a test in the same way.

Steps are removed many at a time and then one by one, as in delta debugging (Zeller and Hildebrandt,
IEEE TSE 28, 2002). A shorter run with other steps may still exist.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from itertools import pairwise
from typing import Any, NamedTuple

from splitbrain.errors import CallError
from splitbrain.search.api import Limits
from splitbrain.search.exhaustive import Explorer
from splitbrain.search.failure import Failure
from splitbrain.search.monitor import Monitor
from splitbrain.search.repeating import Matching, is_self_loop, retaken
from splitbrain.search.request import SearchRequest
from splitbrain.search.runs import Run
from splitbrain.semantics.state import Action, ClusterState, Move
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.real_code.panics import Panicked

#: The most states that `rearrange` expands. A limit on time would make the result vary.
MAX_EXPANDED_STATES = 3_000
#: The most messages that are delivered before a step that they hold up.
MAX_DELIVERED_MESSAGES = 8


class Symptom(NamedTuple):
    """How a run fails: by this error in the model, or else by deciding the monitor's property.

    check: a further test of the whole run. It decides alone if the monitor has no property.
    """

    monitor: Monitor
    failure: Failure | None = None
    check: Callable[[Run], object] = bool


class _SpentError(Exception):
    """MAX_EXPANDED_STATES is reached."""


def shorten(system: System, prop: Property, run: Run) -> Run:
    """A run that decides the same property in no more steps. A shortest run stays as it is."""
    return Shortener(system, run, Symptom(Monitor(system, [prop], system.folds))).rearrange()


def transplanted(system: System, run: Run, symptom: Symptom) -> Run | None:
    """The steps of a run in a system with other parameters, if they have the symptom."""
    starts = system.initial_states()
    start = next(starts)
    if system.subject.has_plain_states:
        # A model may begin in several ways.
        start = next((each for each in starts if each.locals == run[0][1].locals), start)
    matchings: tuple[Matching, ...] = ("origin", "type")
    for matching in matchings:
        moves = _still_possible(system, start, run[1:], matching)
        if found := _run_with_symptom(system, ((None, start),), moves, symptom, len(run)):
            return found
    return None


def _run_with_symptom(
    system: System, prefix: Run, moves: Iterable[Move], symptom: Symptom, max_states: int
) -> Run | None:
    """Continue a prefix until it has the symptom. Returns None if it never has."""
    failure = symptom.failure
    monitor = symptom.monitor.sharing(symptom.monitor.properties)
    steps = list(prefix)
    fails = not (failure or monitor.properties)
    try:
        for action, after in moves:
            _, before = steps[-1]
            steps.append((action, after))
            has_panic = any(isinstance(view, Panicked) for view in system.views(after))
            decided = monitor.on_step(before, after, action) + monitor.on_state(after)
            if (decided and not failure) or has_panic or len(steps) > max_states:
                fails = bool(decided) and not failure
                break
    except CallError as error:
        if failure is None or error.place != failure.place or error.is_hang:
            return None
        fails = True
        failed_action, _ = failure.run[-1]
        steps.append((failed_action, steps[-1][1]))
    run = tuple(steps)
    if fails and len(run) <= max_states and symptom.check(run):
        return run
    return None


def _still_possible(
    system: System, state: ClusterState, moves: Iterable[Move], matching: Matching
) -> Iterator[Move]:
    """Take the steps of another run from a state, and skip those that are not possible."""
    for move in retaken(system, state, moves, matching):
        if move and not is_self_loop(state, move):
            yield move
            _, state = move


def spans_to_remove(step_count: Callable[[], int]) -> Iterator[range]:
    """Ever shorter ranges of steps, counted from 0. The run may shrink between two of them."""
    size = max((step_count() + 1) // 4, 1)
    while size:
        # From the end, so that consequences go before their causes are tried.
        for end in range(step_count(), 0, -size):
            if end <= step_count():
                yield range(max(end - size, 0), end)
        size //= 2


class Shortener:
    """Keeps the shortest run so far that has a symptom."""

    def __init__(self, system: System, run: Run, symptom: Symptom) -> None:
        self._system = system
        self._best = run
        self._symptom = symptom
        self._expanded = 0
        self._labels: set[tuple[Any, ...]] = set()
        cuts = (a for (_, s), (a, _) in pairwise(run) if a.kind == "cut" and not s.world.blocked)
        self._partitions = (
            None if system.partitions.listable else [frozenset(a.pairs) for a in cuts]
        )

    def _attempt(self, kept: int, moves: Iterable[Move]) -> bool:
        """Continue the first states of the best run. Returns whether that gave a better one."""
        best = self._best
        run = _run_with_symptom(self._system, best[:kept], moves, self._symptom, len(best) - 1)
        if run:
            self._best = run
        return run is not None

    def prune(self, must_stop: Callable[[], bool], by_origin: bool = False) -> Run:
        """Remove steps with their consequences. It calls the model only for the run's own events,
        so it suits large clusters and real code.

        by_origin: first identify each message by the step that sends it, because the terms and
        operations in it are renumbered if an earlier one is removed.
        """
        matchings: tuple[Matching, ...] = ("origin" if by_origin else "content", "type")
        size = len(self._best) + 1
        while len(self._best) < size:
            size = len(self._best)
            for matching in matchings:
                for removed in self._removals():
                    if must_stop():
                        return self._best
                    self._attempt_without(removed, matching)
        return self._best

    def _attempt_without(self, removed: Sequence[int], matching: Matching) -> None:
        first = removed[0]
        _, state = self._best[first - 1]
        later = [self._best[step] for step in range(first, len(self._best)) if step not in removed]
        self._attempt(first, _still_possible(self._system, state, later, matching))

    def _removals(self) -> Iterator[Sequence[int]]:
        for process in self._system.ids:
            own = [at for at, (a, _) in enumerate(self._best) if a and a.process == process]
            if own[1:]:
                yield own
        for span in spans_to_remove(lambda: len(self._best) - 1):
            yield range(span.start + 1, span.stop + 1)

    def rearrange(self) -> Run:
        """Remove steps, and search for the shortest order of the rest. It computes all successors of
        a state, so it suits the runs of searches that do."""
        # The model may fail in a state that the search of this run has not reached.
        with suppress(_SpentError, CallError):
            size = (len(self._best) - 1) // 2
            while size:
                before = self._best
                begin = 0
                while begin < len(self._best) - 1:
                    rest = self._best[1 : begin + 1] + self._best[begin + size + 1 :]
                    begin += 0 if self._attempt(1, self._following(rest)) else size
                size //= 2 if self._best is before else 1
            self._labels = {_label(action) for action, _ in self._best[1:]}
            request = SearchRequest(limits=Limits(depth=len(self._best) - 2))
            found = Explorer(self, self._symptom.monitor, request).explore()
            self._best = next(iter(found.runs.values()), self._best)
        return self._best

    def _following(self, steps: Run) -> Iterator[Move]:
        state = self._best[0][1]
        for action, _ in steps:
            for move in self._way_to(_label(action), state):
                yield move
                state = move[1]

    def _way_to(self, step: tuple[Any, ...], state: ClusterState) -> list[Move]:
        """The step, and before it the deliveries without which it is not possible; [] if it is not."""
        way: list[Move] = []
        while len(way) <= MAX_DELIVERED_MESSAGES:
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

    def initial_states(self) -> Iterable[ClusterState]:
        """For `Explorer`: the state in which the run begins."""
        return (self._best[0][1],)

    def successors(self, state: ClusterState) -> list[Move]:
        """For `Explorer`: the steps from a state that occur anywhere in the run."""
        return [move for move in self._moves(state) if _label(move[0]) in self._labels]

    def _moves(self, state: ClusterState) -> Sequence[Move]:
        self._expanded += 1
        if self._expanded > MAX_EXPANDED_STATES:
            raise _SpentError
        return self._system.successors(state, self._partitions)


def _label(action: Action) -> tuple[Any, ...]:
    """Identifies a step independently of the states and the content of its message."""
    envelope = action.envelope
    message = envelope and (envelope.src, envelope.dst, type(envelope.message).__name__)
    return action.kind, action.name, action.process, action.peer, message, action.pairs
