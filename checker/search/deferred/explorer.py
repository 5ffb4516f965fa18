"""The breadth-first passes with deferred replies, and the runs to their findings."""

from collections import defaultdict
from collections.abc import Callable, Sequence
from functools import partial
from itertools import islice, pairwise
from math import inf
from time import monotonic
from typing import Any

from splitbrain.errors import CallError, NotApplicableError, SplitbrainError
from splitbrain.search import thresholds
from splitbrain.search.api import Counts, Enough, Exploration, Progress
from splitbrain.search.deferred.canonical import Canonical
from splitbrain.search.deferred.cells import Cells, Key, Leg, bits
from splitbrain.search.deferred.expansion import DecisionPath, Expansion
from splitbrain.search.deferred.renaming_cost import RenamingCost
from splitbrain.search.deferred.steps import LoudChanges
from splitbrain.search.graphs import breadth_first
from splitbrain.search.monitor import Monitor
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.search.request import DEFERRED_REPLIES, SearchRequest
from splitbrain.search.runs import Run
from splitbrain.semantics.state import ClusterState, Move
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Watchdog, run_until_stopped
from splitbrain.spec.properties import Property
from splitbrain.spec.values import same_items


class DeferringExplorer:
    """Stores canonical states only. A route to one is renamed whenever the search has renamed."""

    def __init__(
        self,
        system: System,
        monitor: Monitor,
        request: SearchRequest,
        symmetry: Symmetry | None,
        *,
        may_drop_symmetry: bool = False,
    ) -> None:
        self._renaming_cost = RenamingCost(symmetry) if symmetry and may_drop_symmetry else None
        #: The stored states of the earlier passes.
        self._earlier_states = 0
        self._system = system
        #: That of the current pass. All share their memoised values, from which symmetry is verified.
        self.monitor = monitor
        self._request = request
        self._symmetry = symmetry
        #: The changes that earlier passes found to be loud.
        self._loud: LoudChanges = set()
        self._begin_tables()
        self._begin_states()

    def _begin_tables(self) -> None:
        self._cells = Cells(self._system)
        self._orbits = Canonical(self._cells, self._symmetry) if self._symmetry else None
        self._expansion = Expansion(self._cells, self.monitor, self._loud)
        self._has_valid_steps = True

    def _begin_states(self) -> None:
        #: The successors so far whose orbit is stored under another key.
        self._renamed: set[Key] = set()
        self.counts = Counts()
        self._parents: dict[Key, Key | None] = {}
        #: The next states to expand, if `enough` has ended the pass.
        self._waiting: list[Key] = []
        #: For each decided property, the stored state that decides it.
        self._deciding: dict[Property, Key] = {}
        #: Whether the pass has removed a message wrongly, so that it only prepares the next one.
        self._is_refuted = False
        #: Since then, the messages that each local state has had in its inbox.
        self._surveyed: dict[int, int] = defaultdict(int)

    def begin_next_pass(self) -> None:
        """Keep the local steps, unless `refine` has made some of them loud."""
        self.monitor = self.monitor.sharing(self.monitor.properties)
        self._earlier_states += len(self._parents)
        if self._has_valid_steps:
            self._expansion.begin_pass()
        else:
            self._begin_tables()
        self._begin_states()

    def explore(
        self, watchdog: Watchdog, progress: Progress | None, enough: Enough | None
    ) -> Exploration:
        """Search, or go on from where `enough` has ended. The result has no runs: see `route_to`."""
        begun = monotonic()
        self.counts.state_at = self._state_at
        try:
            stopped = run_until_stopped(lambda: self._exhaust(watchdog, progress, enough))
        except CallError as error:
            raise NotApplicableError(DEFERRED_REPLIES, "the model fails") from error
        finally:
            self.counts.release_states()
        self.counts.distinct = len(self._parents)
        self.counts.coverage |= self._expansion.steps.coverage
        return Exploration(self.counts, stopped, monotonic() - begun, {})

    def _state_at(self, fraction: float) -> ClusterState:
        index = int(fraction * len(self._parents))
        return self._cells.decode(next(islice(self._parents, index, None)))

    def _exhaust(
        self, watchdog: Watchdog, progress: Progress | None, enough: Enough | None
    ) -> StopReason | None:
        counts = self.counts
        parents = self._parents
        renamed = self._renamed
        for initial in self._system.initial_states():
            parents[self._canonical(self._cells.encode(initial))] = None
        level = self._waiting or list(parents)
        limit = self._request.limits.states
        most_states = inf if limit is None else limit
        has_decided = False
        while True:
            following: list[Key] = []
            for at, state in enumerate(level):
                counts.distinct = len(parents)
                counts.frontier = len(level) - at + len(following)
                stopped = None
                if has_decided or len(parents) >= most_states:
                    stopped = self._request.find_end(self.monitor, len(parents), level_done=True)
                if stopped := stopped or watchdog.stop_reason():
                    return stopped
                if len(parents) > thresholds.DEFERRED_TRIAL_STATES and not self._is_refuted:
                    self._require_gain()
                if progress and not at % 64:
                    progress(counts)
                if self._is_refuted and not self._is_novel(state):
                    continue
                successors = self._expansion.successors(self._cells.state(state))
                counts.transitions += len(successors) - (state in successors)
                for after in successors:
                    if after in parents or after in renamed:
                        continue
                    key = self._canonical(after)
                    if key != after:
                        renamed.add(after)
                        self.require_cheap_renamings()
                    if key not in parents:
                        parents[key] = state
                        following.append(key)
                has_decided = len(self._expansion.decision_paths) > len(self._deciding)
                if has_decided:
                    self._decide(state)
            if not following:
                counts.frontier = 0
                return None
            level = following
            counts.depth += 1
            if enough and (stopped := enough(len(parents))):
                self._waiting = level
                return stopped
            dead = self._system.dead_messages
            if dead and len(parents) > thresholds.STATES_BEFORE_SURVEY and not self._is_refuted:
                self._is_refuted = dead.is_refuted()

    def _canonical(self, state: Key) -> Key:
        return self._orbits(state)[0] if self._orbits else state

    def require_cheap_renamings(self) -> None:
        """Raise NotApplicableError if the search should continue without its symmetry."""
        if self._renaming_cost and self._orbits:
            stored_states = self._earlier_states + len(self._parents)
            self._renaming_cost.require_gain(self._orbits, stored_states)

    def _is_novel(self, state: Key) -> bool:
        """Whether a process meets a message for the first time, and so may make a new transition."""
        is_novel = False
        for cell in self._cells.state(state).cells:
            local, inbox = self._cells.cells[cell]
            if local not in self._surveyed or inbox & ~self._surveyed[local]:
                self._surveyed[local] |= inbox
                is_novel = True
        return is_novel

    def _require_gain(self) -> None:
        expanded = self.counts.distinct - self.counts.frontier
        if len(self._system.ids) < thresholds.MIN_DEFERRING_PROCESSES:
            few = "nodes"
        elif self._expansion.represented < thresholds.MIN_REPRESENTED_STATES * expanded:
            few = "deferred steps"
        else:
            return
        raise NotApplicableError(
            DEFERRED_REPLIES, f"the compiled search is faster with so few {few}"
        )

    def _decide(self, state: Key) -> None:
        for found in self._expansion.decision_paths:
            self._deciding.setdefault(found, state)
        for prop in self.monitor.properties:
            if prop in self._deciding:
                self.monitor.decide(prop)
            if prop.about in self._deciding:
                self.monitor.non_vacuous.add(prop.name)

    def refine(self) -> bool:
        """End the pass and learn from it. Returns whether another pass is needed."""
        steps = self._expansion.steps
        renamings = self._symmetry.renamings if self._symmetry else ()
        self._has_valid_steps = not steps.refine(self._expansion.history_changes, renamings)
        return self._is_refuted or not self._has_valid_steps

    def route_to(self, prop: Property) -> Callable[[], Run]:
        """Plan the run that decides a property. Call the result once no messages are removed."""
        line = [self._deciding[prop]]
        while (parent := self._parents[line[-1]]) is not None:
            line.append(parent)
        start = line[-1]
        hops = list[tuple[Leg, Key]]()
        for state, key in pairwise(reversed(line)):
            moves = self._expansion.successors(self._cells.state(state))
            after = next(after for after in moves if self._canonical(after) == key)
            supply, last = moves[after]
            hops += [*((leg, state) for leg in supply), (last, after)]
            if orbits := self._orbits:
                for pair in orbits(after)[1]:
                    start = orbits.exchanged(start, *pair)
                    hops = [
                        (orbits.exchanged_leg(leg, *pair), orbits.exchanged(end, *pair))
                        for leg, end in hops
                    ]
        decision_path = self._expansion.decision_paths[prop]
        hops += [(leg, line[0]) for leg in decision_path.legs]
        return partial(self._walk, prop, start, hops, decision_path)

    def _walk(
        self,
        prop: Property,
        start: Key,
        hops: Sequence[tuple[Leg, Key]],
        decision_path: DecisionPath,
    ) -> Run:
        begin = next((s for s in self._system.initial_states() if self._is_start(s, start)), None)
        if begin is None:
            raise SplitbrainError("a renaming of an initial state is not an initial state")
        run: list[Any] = [(None, begin)]
        for leg, end in hops:
            run += self._steps(run[-1][1], leg.process, partial(self._ends_leg, leg, end))
        decides = partial(self._decides, prop)
        if decision_path.actor is not None:
            run += self._steps(run[-1][1], decision_path.actor, decides)
        for at, move in enumerate(run):
            if decides(run[at - 1][1] if at else None, move):
                return tuple(run[: at + 1])
        raise SplitbrainError(f"the deferred steps do not decide {prop.name}")

    def _is_start(self, state: ClusterState, start: Key) -> bool:
        contents = [self._cells.cells[cell] for cell in self._cells.state(start).cells]
        locals_ = [self._cells.locals[local] for local, _ in contents]
        sent = self._cells.mask(state.flight)
        return same_items(state.locals, locals_) and not any(inbox & ~sent for _, inbox in contents)

    def _ends_leg(self, leg: Leg, end: Key, before: ClusterState | None, move: Move) -> bool:
        cells = self._cells
        state = move[1]
        _, world, history = cells.state(end)
        sent = map(cells.messages.__getitem__, bits(leg.sent))
        return (
            state.locals[leg.process] is cells.locals[cells.cells[leg.cell][0]]
            and state.world == cells.worlds[world]
            and same_items(state.history, cells.histories[history])
            and all(e in state.flight or e.dst in state.world.dead() for e in sent)
        )

    def _decides(self, prop: Property, before: ClusterState | None, move: Move) -> bool:
        monitor = Monitor(self._system, [prop], self._system.folds)
        return bool(
            (before and monitor.on_step(before, move[1], move[0])) or monitor.on_state(move[1])
        )

    def _steps(
        self, start: ClusterState, process: int, is_end: Callable[[Any, Any], bool]
    ) -> list[Move]:
        """The shortest sequence of one process's steps whose last move satisfies `is_end`."""
        id = self._system.ids[process]
        successors = self._system.successors
        for path, _ in breadth_first(
            [start], lambda path: (move for move in successors(path.state) if move[0].process == id)
        ):
            if is_end(path.parent and path.parent.state, (path.action, path.state)):
                return [*path.run()[1:]]
        raise SplitbrainError(f"the deferred steps of {id} are not steps of the model")
