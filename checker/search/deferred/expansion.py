"""The successors of a stored state, and the properties that the states it stands for decide.

A message of a closure is *stale* in a stored state if its receiver already has it, or if it is dead.
Steps that differ only in sending stale messages lead to the same successor, so only the first is taken.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from functools import cache, partial, reduce
from itertools import chain, combinations, product, repeat
from operator import or_
from typing import Any, NamedTuple

from splitbrain.search.deferred.cells import Cells, DeferredState, Key, Leg, Numbering, bits
from splitbrain.search.deferred.closures import Closures, End, Offers, Outputs
from splitbrain.search.deferred.steps import Answers, LocalSteps, LoudChanges
from splitbrain.search.memo import Memo
from splitbrain.search.monitor import Monitor
from splitbrain.spec.properties import Property


class DecisionPath(NamedTuple):
    """The path from a stored state to a decision: these legs, then perhaps steps of `actor`."""

    legs: Sequence[Leg]
    actor: int | None = None


class Process(NamedTuple):
    """What one cell contributes to a stored state."""

    outputs: Outputs
    #: All messages that its closure sends.
    sendable: int
    #: The number of its replies to polls; None if it is down.
    replies: int | None
    #: The number of `option_sets`.
    options: int
    #: The results of `Expansion._list_options`.
    option_sets: list[int]
    choices: list[dict[int, int]]


#: The transitions of one process, each with its leg.
Moves = list[tuple[End, Leg]]
#: The legs that supply a transition with its messages, and the leg that ends with its loud step.
Route = tuple[Sequence[Leg], Leg]
#: Such legs, the cells after them, and the messages that they have sent.
Supplied = tuple[Sequence[Leg], list[int], int]


class Expansion:
    """decision_paths: the first `DecisionPath` for each property or vacuity condition."""

    def __init__(self, cells: Cells, monitor: Monitor, loud: LoudChanges) -> None:
        self._cells = cells
        self.steps = LocalSteps(cells, monitor, loud)
        self._closures = Closures(cells, self.steps)
        self._up = cache(lambda w: [cells.worlds[w].steps(id) for id in cells.system.ids])
        self._restartable = cache(self._list_restartable)
        self._processes = Memo[tuple[int, bool, int], Process](self._describe)
        self._answers = cache(_answers)
        self._option_sets = Numbering[frozenset[int]]()
        self._option_lists = Numbering[tuple[int, ...]]()
        self._projections = cache(self._project)
        self._needs = cache(self._by_sender)
        self._views: dict[int, Any] = {}
        self.begin_pass()

    def begin_pass(self) -> None:
        """Forget all findings, and all that rests on dead messages. The local steps stay."""
        self._cells.forget_dead_messages()
        self._closures.forget_dead_messages()
        self.decision_paths: dict[Property, DecisionPath] = {}
        #: The changes of the histories that transitions have made.
        self.history_changes: set[tuple[int, int]] = set()
        #: The sum, over the expanded states, of an upper bound on the states that each stands for.
        self.represented = 0
        self._turn = cache(self._take_turn)
        self._all_ways = cache(self._closures.ways)
        self._ways = cache(self._list_distinct_ways)
        self._examined: set[tuple[Any, ...]] = set()

    def successors(self, state: DeferredState) -> dict[Key, Route]:
        """Each successor, with the first route there."""
        numbers, world, history = state
        ups = self._up(world)
        processes = [*map(self._processes.__getitem__, zip(numbers, ups, repeat(history)))]
        outputs, sendable, replies, options, _, _ = zip(*processes, strict=True)
        if (history, options) not in self._examined:
            self._examined.add((history, options))
            self._examine(state, processes)
        offers, news = self._offers(state, outputs)
        stale = [messages & ~news for messages in sendable]
        found: dict[Key, Route] = {}
        represented = 1
        for actor, answers in enumerate(self._answers(replies)):
            turn = self._turn(actor, numbers[actor], world, history, offers[actor], answers)
            moves, decided, reached = turn
            represented *= reached
            for prop in decided:
                if prop not in self.decision_paths:
                    supply = next(self._supplies(state, decided[prop], stale))
                    self.decision_paths[prop] = DecisionPath(supply, actor)
            if moves is not None:
                self._add_successors(state, actor, moves[stale[actor]], stale, found)
        self.represented += represented
        return found

    def _describe(self, key: tuple[int, bool, int]) -> Process:
        cell, up, history = key
        numbers, choices = self._list_options(cell, up, history)
        options = self._option_lists.number(tuple(numbers))
        if not up:
            return Process([], 0, None, options, numbers, choices)
        outputs = self._closures.outputs(cell, history)
        sendable = reduce(or_, chain(*self._closures.closure(cell, history).values()))
        replies = self.steps.replies[self._cells.cells[cell][0]]
        return Process(outputs, sendable, replies, options, numbers, choices)

    def _offers(self, state: DeferredState, outputs: Sequence[Outputs]) -> tuple[list[Offers], int]:
        """What its peers offer to each process, and the messages whose arrival may change a cell."""
        offered = self._closures.offers
        cells = state.cells
        ups = self._up(state.world)
        offers: list[Offers] = [()] * len(cells)
        news = 0
        for sender, outboxes in enumerate(outputs):
            for receiver, outbox in outboxes:
                if ups[receiver]:
                    sets, messages = offered(sender, outbox, cells[receiver])
                    if sets:
                        offers[receiver] += (sets,)
                        news |= messages
        for receiver in self._restartable(state.world):
            news |= self._cells.addressed[receiver]
        return offers, news

    def _list_restartable(self, number: int) -> list[int]:
        """The processes that are down, and keep their messages."""
        world = self._cells.worlds[number]
        ids = self._cells.system.ids
        return [at for at, id in enumerate(ids) if not (world.steps(id) or id in world.dead())]

    def _add_successors(
        self,
        state: DeferredState,
        actor: int,
        moves: Moves,
        stale: Sequence[int],
        found: dict[Key, Route],
    ) -> None:
        key = self._cells.key
        joint_steps = self.steps.joint_steps
        #: By the offers that are needed.
        supplied: dict[int, list[Supplied]] = {0: [((), [*state.cells], 0)]}
        for end, last in moves:
            _, sends, needed, world, history = end
            if joint_steps:
                self._examine_step(state, actor, end, stale)
            if needed not in supplied:
                supplies = self._supplies(state, needed, stale)
                supplied[needed] = [_after(legs, state.cells) for legs in supplies]
            for legs, cells, sent in supplied[needed]:
                following = cells.copy()
                following[actor] = last.cell
                found.setdefault(key(following, sent | sends, world, history), (legs, last))

    def _take_turn(
        self, actor: int, cell: int, world: int, history: int, offers: Offers, answers: Answers
    ) -> tuple[Memo[int, Moves] | None, dict[Property, int], int]:
        """`Closures.turn`, with the distinct moves by the stale messages; None if it has none."""
        cells = self._cells
        up = self._up(world)[actor]
        ends, decided, reached = self._closures.turn(cell, up, world, history, offers, answers)
        self.history_changes.update((history, e.history) for e in ends if e.history != history)
        inbox = cells.cells[cell][1]
        moves = [(end, Leg(actor, cells.cell[end.local, inbox], end.sent)) for end in ends]
        return Memo(partial(_distinct_moves, moves)) if moves else None, decided, reached

    def _supplies(
        self, state: DeferredState, needed: int, stale: Sequence[int]
    ) -> Iterator[Sequence[Leg]]:
        """The earliest ways in which the senders can make these offers."""
        cells, _, history = state
        needs = self._needs(needed)
        return product(*[self._ways(at, cells[at], history, sent, stale[at]) for at, sent in needs])

    def _list_distinct_ways(
        self, process: int, cell: int, history: int, messages: int, stale: int
    ) -> list[Leg]:
        distinct: dict[tuple[int, int], Leg] = {}
        for leg in self._all_ways(process, cell, history, messages):
            distinct.setdefault((leg.cell, leg.sent & ~stale), leg)
        return [*distinct.values()]

    def _by_sender(self, needed: int) -> list[tuple[int, int]]:
        messages: dict[int, int] = defaultdict(int)
        for sender, message in map(self._closures.offered.__getitem__, bits(needed)):
            messages[sender] |= 1 << message
        return sorted(messages.items())

    def _examine(self, state: DeferredState, processes: Sequence[Process]) -> None:
        """Evaluate joint properties on every combination of the closures, which are independent."""
        *_, numbers, choices = zip(*processes, strict=True)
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

    def _list_options(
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

    def _examine_step(
        self, state: DeferredState, actor: int, end: End, stale: Sequence[int]
    ) -> None:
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
                    supply = next(self._supplies(state, end.needed, stale))
                    self.decision_paths[prop] = DecisionPath(supply, actor)


def _answers(replies: tuple[int | None, ...]) -> list[Answers]:
    """For each process, the answers of its peers to a poll."""
    answers = [(peer, number) for peer, number in enumerate(replies) if number is not None]
    return [tuple([each for each in answers if each[0] != at]) for at in range(len(replies))]


def _distinct_moves(moves: Moves, stale: int) -> Moves:
    distinct: dict[tuple[int, ...], tuple[End, Leg]] = {}
    for move in moves:
        local, sent, *rest = move[0]
        distinct.setdefault((local, sent & ~stale, *rest), move)
    return [*distinct.values()]


def _after(legs: Sequence[Leg], cells: Sequence[int]) -> Supplied:
    following = list(cells)
    sent = 0
    for process, cell, messages in legs:
        following[process] = cell
        sent |= messages
    return legs, following, sent
