"""The closure, silent steps and transitions of one process in a stored state."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from functools import cache, reduce
from itertools import chain
from operator import or_
from typing import NamedTuple

from splitbrain.errors import NotApplicableError
from splitbrain.search.deferred.cells import Cells, Leg, Numbering, bits
from splitbrain.search.deferred.steps import LOUD, SILENT, Answers, LocalStep, LocalSteps
from splitbrain.search.request import DEFERRED_REPLIES
from splitbrain.spec.properties import Property

#: The limit on one process's paths to local states, per stored state.
MAX_PATHS = 20_000

#: For each local state, the maximal sets of messages that are sent on the way there.
Closure = dict[int, list[int]]
#: For each sender, the maximal sets of offers that it can make together. An offer is a message and its
#: sender, and a set of them is a bit mask.
Offers = tuple[tuple[int, ...], ...]
#: Each process to which a closure sends, with the number of the outbox for it.
Outputs = list[tuple[int, int]]


class End(NamedTuple):
    """A transition of one process."""

    local: int
    sent: int
    #: The offers that it consumes.
    needed: int
    world: int
    history: int


class QuietReach(NamedTuple):
    """The result of quiet and then silent steps."""

    #: (sent, needed) pairs by local state.
    nodes: dict[int, list[tuple[int, int]]]
    #: The other deliveries and timeouts.
    exits: list[tuple[LocalStep, int, int]]
    #: Violated step properties, with the offers needed.
    broken: dict[Property, int]


class Closures:
    """Memoised by cell and history, which many states share."""

    def __init__(self, cells: Cells, steps: LocalSteps) -> None:
        self._cells = cells
        self._steps = steps
        #: Pairs of a sender's index and a message.
        self.offered = Numbering[tuple[int, int]]()
        self.closure = cache(self._closure)
        self.offers = cache(self._offers)
        #: The maximal sets of messages that a closure sends to one process.
        self._outboxes = Numbering[tuple[int, ...]]()
        self._steps_on = cache(self._list_steps)
        self._quiet_steps_on = cache(self._list_quiet_steps)
        self.reach = cache(self._make_reach)

    def forget_dead_messages(self) -> None:
        """Closures stay valid, because a cell has its whole inbox."""
        self.offers.cache_clear()

    def own_steps(self, local: int, inbox: int, history: int) -> list[LocalStep]:
        """The deliveries from an inbox, and the timeouts."""
        return self._steps_on(local, self._steps.effective(local, inbox), history)

    def _list_steps(self, local: int, messages: int, history: int) -> list[LocalStep]:
        """The deliveries of these effective messages, which many inboxes share, and the timeouts."""
        steps = self._steps
        arrivals = [s for m in bits(messages) for s in steps.delivery(local, m, history)]
        return arrivals + steps.timers(local, history)

    def _list_quiet_steps(self, local: int, messages: int, history: int) -> list[tuple[int, int]]:
        """The distinct pairs of a next local state and the messages sent."""
        steps = self._steps_on(local, messages, history)
        return [*dict.fromkeys((step.local, step.sends) for step in steps if step.volume != LOUD)]

    def _closure(self, cell: int, history: int) -> Closure:
        start, inbox = self._cells.cells[cell]
        found = {start: [0]}
        waiting = [(start, 0)]
        for local, sent in waiting:
            if sent not in found[local]:
                continue
            messages = self._steps.effective(local, inbox)
            for after, sends in self._quiet_steps_on(local, messages, history):
                more = sent | sends
                known = found.get(after, ())
                for each in known:
                    if not _missing(each, more):
                        break
                else:
                    found[after] = [*[each for each in known if _missing(more, each)], more]
                    waiting.append((after, more))
            _limit(waiting)
        return found

    def outputs(self, cell: int, history: int) -> Outputs:
        """What a closure sends."""
        sets = _maximal(chain.from_iterable(self.closure(cell, history).values()))
        outputs = []
        for receiver, addressed in enumerate(self._cells.addressed):
            if outbox := _maximal([sent & addressed for sent in sets]):
                outputs.append((receiver, self._outboxes.number(tuple(outbox))))
        return outputs

    def _offers(self, sender: int, outbox: int, cell: int) -> tuple[tuple[int, ...], int]:
        """The sets of messages in an outbox that are new to the process in this cell, as offers. The
        second result has all those messages."""
        local, inbox = self._cells.cells[cell]
        sets = self._outboxes[outbox]
        new = self._cells.live(local, reduce(or_, sets) & ~inbox)
        offers = tuple(
            sum(1 << self.offered.number((sender, m)) for m in bits(each))
            for each in _maximal(sent & new for sent in sets)
        )
        return offers, new

    def ways(self, process: int, cell: int, history: int, messages: int) -> list[Leg]:
        """The legs to the earliest points of a closure that have sent these messages."""
        inbox = self._cells.cells[cell][1]
        nodes = [
            (local, sent)
            for local, outputs in self.closure(cell, history).items()
            for sent in outputs
            if not messages & ~sent
        ]

        def covered(early: tuple[int, int]) -> set[tuple[int, int]]:
            if len(nodes) == 1:
                return set()
            later = self.closure(self._cells.cell[early[0], inbox], history)
            return {
                late
                for late in nodes
                if any(not _missing(early[1] | sent, late[1]) for sent in later.get(late[0], ()))
            }

        return [
            Leg(process, self._cells.cell[local, inbox], sent)
            for local, sent in _earliest(nodes, covered)
        ]

    def _make_reach(self, cell: int, history: int, offers: Offers) -> QuietReach:
        steps = self._steps
        inbox = self._cells.cells[cell][1]
        #: For each message, its offers: the offer, all of its sender, and their maximal sets.
        sources = defaultdict(list)
        messages = 0
        for sets in offers:
            of_sender = reduce(or_, sets)
            for offer in bits(of_sender):
                message = self.offered[offer][1]
                sources[message].append((1 << offer, of_sender, sets))
                messages |= 1 << message
        closure = self.closure(cell, history)
        reach = QuietReach(
            {local: [(s, 0) for s in sent] for local, sent in closure.items()}, [], {}
        )
        waiting = [(local, sent, 0) for local, outputs in closure.items() for sent in outputs]

        @cache
        def moves(local: int, needed: int) -> list[tuple[LocalStep, int]]:
            """Each step, with the offers that are needed after it."""
            found = [(step, needed) for step in self.own_steps(local, inbox, history)]
            for message in bits(steps.effective(local, messages)):
                for offer, of_sender, sets in sources[message]:
                    more = needed | offer
                    if any(not more & of_sender & ~each for each in sets):
                        found += [(step, more) for step in steps.delivery(local, message, history)]
            return found

        for local, sent, needed in waiting:
            for step, more in moves(local, needed):
                for prop in step.broken:
                    reach.broken.setdefault(prop, more)
                if step.volume == SILENT:
                    known = reach.nodes.setdefault(step.local, [])
                    if all(_missing(s, sent) or n & ~more for s, n in known):
                        known.append((sent, more))
                        waiting.append((step.local, sent, more))
                elif more or step.volume == LOUD:
                    reach.exits.append((step, sent, more))
            _limit(waiting)
        return reach

    def turn(
        self, cell: int, up: bool, world: int, history: int, offers: Offers, answers: Answers
    ) -> tuple[list[End], dict[Property, int], int]:
        """The transitions of a process, the properties that it decides with the offers needed, and the
        number of local states that its deferred steps reach."""
        start, inbox = self._cells.cells[cell]
        reach = self.reach(cell, history, offers) if up else QuietReach({start: [(0, 0)]}, [], {})
        exits = list(reach.exits)
        decided = dict(reach.broken)
        for local, pairs in reach.nodes.items():
            events = self._steps.events(local, world, history, answers)
            exits += [(step, *pair) for step in events for pair in pairs]
            for prop in self._steps.decided(local, up, history):
                decided.setdefault(prop, pairs[0][1])
            for prop in (prop for step in events for prop in step.broken):
                decided.setdefault(prop, pairs[0][1])
        ends = dict.fromkeys(
            End(s.local, sent | s.sends, needed, world if s.world is None else s.world, s.history)
            for s, sent, needed in exits
        )
        here = End(start, 0, 0, world, history)
        new = [
            end for end in ends if not (end[3:] == here[3:] and self._is_among(reach, here, end))
        ]
        new.sort(key=lambda end: (end.needed.bit_count(), end.local, -end.sent.bit_count()))
        # Deferred steps change neither the world nor the histories.
        alike: dict[tuple[int, int], list[End]] = defaultdict(list)
        for end in new:
            alike[end.world, end.history].append(end)

        def covered(early: End) -> set[End]:
            group = alike[early.world, early.history]
            rivals = [end for end in group if not early.needed & ~end.needed and end is not early]
            if not rivals:
                return set()
            later = self._reach_after(early, inbox, offers)
            return {e for e in rivals if e.local in later.nodes and self._is_among(later, early, e)}

        return _earliest(new, covered), decided, len(reach.nodes)

    def _reach_after(self, end: End, inbox: int, offers: Offers) -> QuietReach:
        cells = self._cells
        if not cells.worlds[end.world].steps(cells.locals[end.local].id):
            return QuietReach({end.local: [(0, 0)]}, [], {})
        for offer in bits(end.needed):
            inbox |= 1 << self.offered[offer][1]
        return self.reach(cells.cell[end.local, inbox], end.history, offers)

    def _is_among(self, reach: QuietReach, start: End, end: End) -> bool:
        """Whether deferred steps lead from one to the other, needing no more and sending no less."""
        return any(
            not _missing(start.sent | sent, end.sent) and not needed & ~end.needed
            for sent, needed in reach.nodes.get(end.local, ())
        )


def _missing(sent: int, wanted: int) -> int:
    return wanted & ~sent


def _maximal(sets: Iterable[int]) -> list[int]:
    """The non-empty sets that are not subsets of another."""
    kept: list[int] = []
    for each in sorted(set(sets), reverse=True):
        if each and all(each & ~other for other in kept):
            kept.append(each)
    return kept


def _earliest[T](items: Sequence[T], covered: Callable[[T], set[T]]) -> list[T]:
    """Some items that cover all. Covering is not transitive, so a dropped item may have to return."""
    kept: dict[T, set[T]] = {}
    all_covered: set[T] = set()
    for item in items:
        if item not in all_covered:
            later = covered(item)
            if not later.isdisjoint(kept):
                kept = {each: kept[each] for each in kept if each not in later}
                all_covered = set().union(*kept.values())
            kept[item] = later
            all_covered |= later
    for item in items:
        if item not in kept and item not in all_covered:
            kept[item] = covered(item)
            all_covered |= kept[item]
    return [*kept]


def _limit(nodes: Sequence[object]) -> None:
    if len(nodes) > MAX_PATHS:
        raise NotApplicableError(DEFERRED_REPLIES, "a node has too many quiet steps")
