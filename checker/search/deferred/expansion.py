"""The successors of a stored state, and the properties that the states it stands for decide."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from functools import cache
from itertools import combinations, compress, product, repeat
from typing import Any, NamedTuple

from splitbrain.search.deferred.cells import Cells, DeferredState, Leg, Numbering, bits
from splitbrain.search.deferred.closures import Closures, End, Offers
from splitbrain.search.deferred.quiescence import Quiescence
from splitbrain.search.deferred.steps import Answers, LocalSteps, LoudChanges
from splitbrain.search.monitor import Monitor
from splitbrain.spec.properties import Property


class DecisionPath(NamedTuple):
    """The path from a stored state to a decision: these legs, then perhaps steps of `actor`."""

    legs: Sequence[Leg]
    actor: int | None = None


class Expansion:
    """decision_paths: the first `DecisionPath` for each property or vacuity condition."""

    def __init__(self, cells: Cells, monitor: Monitor, loud: LoudChanges) -> None:
        self._cells = cells
        self.steps = LocalSteps(cells, monitor, loud)
        resting = [prop for prop in monitor.properties if prop.kind == "at_rest"]
        self._closures = Closures(cells, self.steps, is_exact=bool(resting))
        self.quiescence: Quiescence | None = None
        if resting:
            self.quiescence = Quiescence(cells, self._closures, monitor.sharing(resting))
        self.decision_paths: dict[Property, DecisionPath] = {}
        #: The changes of the histories that transitions have made.
        self.history_changes: set[tuple[int, int]] = set()
        #: The sum, over the expanded states, of an upper bound on the states that each stands for.
        self.represented = 0
        self._up = cache(lambda w: [cells.worlds[w].steps(id) for id in cells.system.ids])
        self._options = cache(self._make_options)
        self._turn = cache(self._take_turn)
        self._option_sets = Numbering[frozenset[int]]()
        self._projections = cache(self._project)
        self._needs = cache(self._by_sender)
        self._views: dict[int, Any] = {}
        self._examined: set[tuple[Any, ...]] = set()

    def successors(self, state: DeferredState) -> Iterator[tuple[DeferredState, Sequence[Leg]]]:
        """Each successor, with the legs that lead there. The last one takes the loud step."""
        cells = self._cells
        closures = self._closures
        numbers, world, history = state
        self._examine(state)
        ups = self._up(world)
        replies = []
        offers: list[list[tuple[int, ...]]] = [[] for _ in numbers]
        for sender, cell in compress(enumerate(numbers), ups):
            replies.append((sender, self.steps.replies[cells.cells[cell][0]]))
            for receiver, outbox in closures.outputs(cell, history):
                is_peer = receiver != sender and ups[receiver]
                if is_peer and (sets := closures.offers(sender, outbox, numbers[receiver])):
                    offers[receiver].append(sets)
        if self.quiescence:
            self.quiescence.examine(state, ups, [*map(tuple, offers)])
        represented = 1
        for actor, cell in enumerate(numbers):
            answers = tuple([reply for reply in replies if reply[0] != actor])
            moves, decided, reached = self._turn(
                actor, cell, world, history, tuple(offers[actor]), answers
            )
            represented *= reached
            for prop, needed in decided.items():
                if prop not in self.decision_paths:
                    supply = next(self._supplies(state, needed))
                    self.decision_paths[prop] = DecisionPath(supply, actor)
            for end, last in moves:
                if self.steps.joint_steps:
                    self._examine_step(state, actor, end)
                for supply in self._supplies(state, end.needed) if end.needed else [()]:
                    legs = (*supply, last)
                    following = list(numbers)
                    sent = 0
                    for process, after, messages in legs:
                        following[process] = after
                        sent |= messages
                    yield cells.state(following, sent, end.world, end.history), legs
        self.represented += represented

    def _take_turn(
        self, actor: int, cell: int, world: int, history: int, offers: Offers, answers: Answers
    ) -> tuple[list[tuple[End, Leg]], dict[Property, int], int]:
        """`Closures.turn`, with the leg of each transition."""
        cells = self._cells
        up = self._up(world)[actor]
        ends, decided, reached = self._closures.turn(cell, up, world, history, offers, answers)
        self.history_changes.update((history, e.history) for e in ends if e.history != history)
        inbox = cells.cells[cell][1]
        moves = [(end, Leg(actor, cells.cell[end.local, inbox], end.sent)) for end in ends]
        return moves, decided, reached

    def _supplies(self, state: DeferredState, needed: int) -> Iterator[Sequence[Leg]]:
        """The earliest ways in which the senders can make these offers."""
        ways = self._closures.ways
        numbers, _, history = state
        return product(*[ways(at, numbers[at], history, sent) for at, sent in self._needs(needed)])

    def _by_sender(self, needed: int) -> list[tuple[int, int]]:
        messages: dict[int, int] = defaultdict(int)
        for sender, message in map(self._closures.offered.__getitem__, bits(needed)):
            messages[sender] |= 1 << message
        return sorted(messages.items())

    def _examine(self, state: DeferredState) -> None:
        """Evaluate joint properties on every combination of the closures, which are independent."""
        ups = self._up(state.world)
        options = map(self._options, state.cells, ups, repeat(state.history))
        numbers, choices = zip(*options, strict=True)
        for index, column in enumerate(zip(*numbers, strict=True)):
            prop = self.steps.joint_states[index]
            history = state.history if prop.folds else -1
            if prop in self.decision_paths or (prop, history, column) in self._examined:
                continue
            places = range(len(column))
            for group in combinations(places, 2) if prop.over == "pair" else [places]:
                key = prop, history, tuple([column[at] for at in group])
                if key not in self._examined:
                    self._examined.add(key)
                    self._combine(prop, state, {at: choices[at][index] for at in group})
            self._examined.add((prop, history, column))

    def _combine(
        self, prop: Property, state: DeferredState, options: dict[int, dict[int, int]]
    ) -> None:
        cells = self._cells
        for keys in product(*options.values()):
            if self.steps.decides(prop, state.history, tuple(map(self._views.__getitem__, keys))):
                legs = [
                    Leg(at, cells.cells.number((options[at][key], 0)), 0)
                    for at, key in zip(options, keys, strict=True)
                ]
                self.decision_paths.setdefault(prop, DecisionPath(legs))
                return

    def _make_options(
        self, cell: int, up: bool, history: int
    ) -> tuple[list[int], list[dict[int, int]]]:
        """For each property, the set of projected views in a closure: first as its number, and then
        as a local state for the `id()` of each view."""
        locals_ = self._closures.closure(cell, history) if up else self._cells.cells[cell][:1]
        options: list[dict[int, int]] = [{} for _ in self.steps.joint_states]
        for local in locals_:
            for found, key in zip(options, self._projections(local, up), strict=True):
                found.setdefault(key, local)
        return [self._option_sets.number(frozenset(found)) for found in options], options

    def _project(self, local: int, up: bool) -> list[int]:
        """For each property, the `id()` of the projected view of a local state."""
        views = [
            self.steps.representative(prop, self.steps.view(local, up))
            for prop in self.steps.joint_states
        ]
        self._views.update((id(view), view) for view in views)
        return list(map(id, views))

    def _examine_step(self, state: DeferredState, actor: int, end: End) -> None:
        """Quiet steps change nothing that these properties read, so the stored views stand for all."""
        locals_ = [self._cells.cells[cell][0] for cell in state.cells]
        before = tuple(map(self.steps.view, locals_, self._up(state.world)))
        view = self.steps.view(end.local, self._up(end.world)[actor])
        after = (*before[:actor], view, *before[actor + 1 :])
        if view is not before[actor]:
            for prop in self.steps.joint_steps:
                if prop in self.decision_paths:
                    continue
                if self.steps.decides(prop, state.history, before, after):
                    supply = next(self._supplies(state, end.needed))
                    self.decision_paths[prop] = DecisionPath(supply, actor)
