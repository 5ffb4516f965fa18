"""Tests a history of operations for linearizability (Herlihy and Wing, 1990).

The search orders the answered operations depth first, with memoisation (Wing and Gong, 1993; Lowe,
2017). It adds unanswered ones breadth first, because an order that needs fewer of them makes those
that need more redundant.
"""

from bisect import bisect_left
from collections import deque
from collections.abc import Iterable, Mapping, Sequence
from itertools import combinations
from math import inf
from typing import Any, NamedTuple

import attrs

from splitbrain.errors import CallError
from splitbrain.spec.inspection.locations import class_location
from splitbrain.spec.linearizability.answers import matches
from splitbrain.spec.objects import SequentialObject, declares

#: The most partial orders that one test visits.
MOST_ORDERS = 2_000_000
#: An explanation also runs after the time limit, and must be the same on every machine. It is
#: therefore limited by work: in all, and for each subset of the answers that it tests.
WORK_PER_EXPLANATION = 400_000
WORK_PER_SUBSET = 100_000
_COMPARISONS_PER_OPERATION = 8
#: A history with more answers has too many subsets to try.
LONG_HISTORY = 24
#: In a shorter history, a conflict of up to this many answers is a smallest one.
SMALL_CONFLICT = 3


class TooManyOrdersError(Exception):
    """A history has too many concurrent operations to be tested."""


class Operation(NamedTuple):
    """begin, end: positions in the history. Without an end, it may take effect later, or never."""

    name: str
    arguments: tuple[Any, ...]
    begin: int
    end: float = inf
    result: Any = None
    is_refused: bool = False


@attrs.define
class _Budget:
    """The work that a test may still do, in units of about one applied operation."""

    remaining: float

    def spend(self, work: int) -> None:
        self.remaining -= work
        if self.remaining < 0:
            raise TooManyOrdersError


def is_linearizable(
    service: SequentialObject, history: Sequence[Operation], limit: int = MOST_ORDERS
) -> bool:
    """Whether some sequential order of the operations on one key explains their results."""
    return _search(service, history, limit, _Budget(inf))


def _by_end(history: Sequence[Operation]) -> list[Operation]:
    """The answered operations that took effect, in the order of their answers."""
    answered = [op for op in history if op.end < inf and not op.is_refused]
    return sorted(answered, key=lambda op: op.end)


def _concurrent(answered: Sequence[Operation]) -> list[list[int]]:
    """For each operation, those from itself on that began before its end, and so may precede it."""
    return [
        [index for index in range(first, len(answered)) if answered[index].begin < op.end]
        for first, op in enumerate(answered)
    ]


def _rules_out_a_result(
    service: SequentialObject, state: Any, answered: Sequence[Operation], done: int, first: int
) -> bool:
    """Whether an operation from `first` on, outside the bit set `done`, can never get its result."""
    pending = (answered[i] for i in range(first, len(answered)) if not done >> i & 1)
    # A missing `return` must not rule an order out.
    return any(service.may_return(state, op.name, op.result) is False for op in pending)


def _search(
    service: SequentialObject, history: Sequence[Operation], limit: int, budget: _Budget
) -> bool:
    budget.spend(len(history))
    answered = _by_end(history)
    groups = _group_unanswered(service, answered, [op for op in history if op.end == inf])
    concurrent = _concurrent(answered)
    prunes = declares(service, "may_return")
    # A partial order is the bit sets of its answered and unanswered operations, and the state.
    queue = deque([(0, 0, service.initial)])
    visited: dict[Any, list[int]] = {}
    for _ in range(limit):
        if not queue:
            return False
        done, used, state = queue.popleft()
        # The lowest bit that is not set.
        first = (~done & (done + 1)).bit_length() - 1
        if first == len(answered):
            return True
        earlier = visited.setdefault((done, state), [])
        budget.spend(len(earlier) // _COMPARISONS_PER_OPERATION)
        if any(each & used == each for each in earlier):
            continue
        earlier.append(used)
        if prunes and _rules_out_a_result(service, state, answered, done, first):
            continue
        budget.spend(len(concurrent[first]) + len(groups))
        for index in reversed(concurrent[first]):
            if not done >> index & 1:
                after, result = apply(service, state, answered[index])
                if matches(result, answered[index].result):
                    queue.appendleft((done | 1 << index, used, after))
        for group in groups:
            for bit, op in group:
                if not used & bit:
                    if op.begin < answered[first].end:
                        queue.append((done, used | bit, apply(service, state, op)[0]))
                    break
    raise TooManyOrdersError(f"a history has more than {limit:,} orders: lower --requests")


def apply(service: SequentialObject, state: Any, op: Operation) -> tuple[Any, Any]:
    """The next state and the result of an operation."""
    outcome = getattr(service, op.name)(state, *op.arguments)
    if not isinstance(outcome, (tuple, list)) or len(outcome) != 2:
        raise _misused(service, op, f"returned {outcome!r}: return the next state and the result")
    after, result = outcome
    if after is not state and op.name in service.reads and after != state:
        raise _misused(service, op, "is in `reads`, but changes the state")
    return after, result


def _misused(service: SequentialObject, op: Operation, problem: str) -> CallError:
    cls = type(service)
    return CallError(class_location(cls, op.name), f"{cls.__name__}.{op.name} {problem}")


def _group_unanswered(
    service: SequentialObject, answered: Sequence[Operation], unanswered: Sequence[Operation]
) -> list[list[tuple[int, Operation]]]:
    """Group the unanswered writes that have one effect. Only the oldest unused one is tried."""
    is_independent = service.is_data_independent and declares(service, "is_data_independent")
    seen = _returned_values(answered) if is_independent else set()
    # An inherited read is tried like a write, because a subclass may have given it an effect.
    reads = service.reads if declares(service, "reads") else ()
    groups: dict[Any, list[tuple[int, Operation]]] = {}
    for index, op in enumerate(sorted(unanswered, key=lambda op: op.begin)):
        if op.name not in reads:
            # The keys of a JSON object are strings.
            is_unseen = is_independent and seen.isdisjoint((*op.arguments, *map(str, op.arguments)))
            groups.setdefault((op.name, is_unseen or op.arguments), []).append((1 << index, op))
    return [*groups.values()]


def _returned_values(operations: Iterable[Operation]) -> set[Any]:
    """The results of these operations, and all their parts."""
    found = set()
    waiting = {op.result for op in operations}
    while waiting:
        value = waiting.pop()
        found.add(value)
        if isinstance(value, tuple | frozenset):
            waiting |= set(value) - found
        elif isinstance(value, Mapping):
            waiting.update(value.items())
        elif type(value) is not int and attrs.has(type(value)):
            waiting.update(attrs.astuple(value, recurse=False))
    return found


def conflict(service: SequentialObject, history: Sequence[Operation]) -> list[Operation]:
    """The fewest answers that are not linearizable, and the writes whose values they return.

    The other operations count as unanswered. Removing them could create a conflict that is not there.
    If WORK_PER_EXPLANATION does not suffice, the result is a conflict with superfluous answers.
    """
    explainer = _Explainer(service, history)
    answered = [op for op in history if op.end < inf]
    if len(answered) > LONG_HISTORY:
        kept = explainer.without_superfluous(explainer.around_first_impossible(answered))
    else:
        kept = explainer.without_superfluous(answered)
        kept = explainer.smallest(answered, min(len(kept) - 1, SMALL_CONFLICT)) or kept
    seen = _returned_values(op for op in kept if op.name in service.reads)
    return [op for op in history if op in kept or not seen.isdisjoint(op.arguments[-1:])]


@attrs.define
class _Explainer:
    """Finds subsets of the answers that still conflict, with a limited amount of work."""

    service: SequentialObject
    history: Sequence[Operation]
    remaining_work: float = WORK_PER_EXPLANATION

    def conflicts(self, answers: Sequence[Operation]) -> bool:
        """Whether these answers are known not to be linearizable."""
        allowance = min(self.remaining_work, WORK_PER_SUBSET)
        if allowance <= 0:
            return False
        kept = {*map(id, answers)}
        weaker = [
            op if id(op) in kept else Operation(op.name, op.arguments, op.begin)
            for op in self.history
        ]
        budget = _Budget(allowance)
        try:
            return not _search(self.service, weaker, MOST_ORDERS, budget)
        except TooManyOrdersError:
            return False
        finally:
            self.remaining_work -= allowance - budget.remaining

    def around_first_impossible(self, answers: list[Operation]) -> list[Operation]:
        """The first impossible answer with a few that contradict it, or else with all earlier ones."""
        answers = sorted(answers, key=lambda op: op.end)
        end = bisect_left(range(len(answers)), True, key=lambda end: self.conflicts(answers[:end]))
        *earlier, impossible = answers[:end]
        # A stale read conflicts with the write of its value and with any later write.
        writes = [op for op in earlier if op.arguments[-1:] == (impossible.result,)]
        for other in reversed(earlier):
            candidate = [*writes, other, impossible]
            if other.end < impossible.begin and self.conflicts(candidate):
                return candidate
        return answers[:end]

    def without_superfluous(self, answers: list[Operation]) -> list[Operation]:
        kept = answers
        for op in answers:
            rest = [other for other in kept if other is not op]
            if self.conflicts(rest):
                kept = rest
        return kept

    def smallest(self, answers: list[Operation], max_size: int) -> list[Operation]:
        """A smallest conflict of up to `max_size` answers, or []."""
        for size in range(1, max_size + 1):
            for subset in combinations(answers, size):
                if self.conflicts(subset):
                    return [*subset]
        return []
