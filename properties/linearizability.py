"""Is an object that many processes serve as good as one that a single process has?

An object is linearizable if every operation seems to take effect at one moment between its call and its
answer. [Herlihy and Wing, "Linearizability: A Correctness Condition for Concurrent Objects", 1990]

The tester is a fold: it keeps every possible linearization of the history so far, each as the state
of the object and the pending operations with their future responses. To search for an order behind a
whole history, as Wing and Gong do, would need the whole history in every state that a search meets.
The summary kept here is equal for all histories with the same future, so their states merge and each
step is evaluated once.
"""

from collections.abc import Callable, Sequence
from typing import Any

from attrs import evolve, frozen

from splitbrain.properties.clients import is_client, is_client_step, of_clients
from splitbrain.properties.views.operations import OperationView
from splitbrain.spec.properties import history, invariant, reachable
from splitbrain.spec.values import Id

#: The effect of an operation on an object: (state, operation) -> (next state, response).
Effect = Callable[[Any, Any], tuple[Any, Any]]


# -- objects -----------------------------------------------------------------------------------


@frozen(cache_hash=True)
class Read:
    """Returns the value of a register, or the entries of a log."""


@frozen(cache_hash=True)
class Write:
    """Puts a value into a register. It answers True."""

    value: Any


@frozen(cache_hash=True)
class CompareAndSet:
    """Puts a value into a register if another is there. It answers whether it was."""

    expected: Any
    value: Any


@frozen(cache_hash=True)
class Append:
    """Adds an entry to the end of a log. It answers with the place that it got, from 1 on."""

    entry: Any


def register(value: Any, operation: Any) -> tuple[Any, Any]:
    """Apply an operation to a register."""
    match operation:
        case Read():
            return value, value
        case Write(new):
            return new, True
        case CompareAndSet(expected, new):
            return (new, True) if value == expected else (value, False)
    raise ValueError(
        f"{operation!r} is not one of Read(), Write(value), CompareAndSet(expected, value)"
    )


def log(entries: tuple[Any, ...], operation: Any) -> tuple[Any, Any]:
    """Apply an operation to a log."""
    match operation:
        case Read():
            return entries, entries
        case Append(entry):
            return (*entries, entry), len(entries) + 1
    raise ValueError(f"{operation!r} is not one of Read(), Append(entry)")


# -- the tester --------------------------------------------------------------------------------


@frozen(cache_hash=True)
class Call:
    """An operation that is not answered yet.

    process: the caller; None if no process made the call. waits: whether anybody still waits for the
    answer. result: the response, in a tuple, once the operation has taken effect.
    """

    process: Id | None
    number: int
    operation: Any
    waits: bool = True
    result: tuple[Any, ...] = ()


@frozen(cache_hash=True)
class Possible:
    """One way in which all may have happened: the state of the object, and the calls that are open."""

    state: Any
    calls: frozenset[Call] = frozenset()

    def call_of(self, process: Id | None) -> Call | None:
        """The call for whose answer a process waits."""
        return next((c for c in self.calls if c.process == process and c.waits), None)


@frozen(cache_hash=True)
class Wrong:
    """An answer that no order of all operations explains, and those that one would."""

    process: Id | None
    operation: Any
    result: Any
    right: frozenset[Any]


@frozen(cache_hash=True)
class Seen:
    """A summary of the history that clients have observed.

    possible: every way in which that may have happened. broken: the first answer that rules them all
    out.
    """

    possible: frozenset[Possible]
    broken: "Wrong | None" = None


def begin(state: Any) -> Seen:
    """Nothing was asked yet of an object in this state."""
    return Seen(frozenset({Possible(state)}))


def call(seen: Seen, process: Id | None, operation: Any, effect: Effect) -> Seen:
    """A process invokes an operation, and abandons its pending one."""
    possible = give_up(seen, process).possible
    called = {_called(one, process, operation) for one in possible}
    return evolve(seen, possible=_with_effects(called, effect))


def give_up(seen: Seen, process: Id | None) -> Seen:
    """A process no longer waits for an answer. The operation may take effect all the same."""
    return evolve(seen, possible=frozenset(_given_up(one, process) for one in seen.possible))


def _given_up(possible: Possible, process: Id | None) -> Possible:
    own = possible.call_of(process)
    if own is None:
        return possible
    # Whether a read takes effect makes no difference.
    left = set() if own.result or own.operation == Read() else {evolve(own, waits=False)}
    return Possible(possible.state, possible.calls - {own} | left)


def _called(possible: Possible, process: Id | None, operation: Any) -> Possible:
    calls, number = possible.calls, 0
    while any((c.process, c.number) == (process, number) for c in calls):
        number += 1
    return Possible(possible.state, calls | {Call(process, number, operation)})


def answer(seen: Seen, process: Id | None, result: Any) -> Seen:
    """A process receives the response to its pending operation."""
    after, right, operation = set(), set(), None
    for possible in seen.possible:
        own = possible.call_of(process)
        if own and own.result:
            operation = own.operation
            right.add(own.result[0])
            if own.result == (result,):
                after.add(Possible(possible.state, possible.calls - {own}))
    wrong = None if after else Wrong(process, operation, result, frozenset(right))
    return Seen(frozenset(after), seen.broken or wrong)


def _with_effects(possible: set[Possible], effect: Effect) -> frozenset[Possible]:
    """Add all that may be once more of the operations have taken effect, in any order."""
    waiting, met = list(possible), set(possible)
    while waiting:
        one = waiting.pop()
        for open_ in one.calls:
            if not open_.result and (after := _take_effect(one, open_, effect)) not in met:
                met.add(after)
                waiting.append(after)
    return frozenset(met)


def _take_effect(possible: Possible, taken: Call, effect: Effect) -> Possible:
    state, result = effect(possible.state, taken.operation)
    calls = possible.calls - {taken}
    # The result of an abandoned operation is never observed.
    return Possible(state, calls | {evolve(taken, result=(result,))} if taken.waits else calls)


# -- properties --------------------------------------------------------------------------------


def _follow(seen: Seen, before: Any, after: Any, effect: Effect) -> Seen:
    """Update the observed history after the view of a process has changed."""
    if not is_client_step(before, after) or after.operation is None or not seen.possible:
        return seen
    asked = (
        before is None
        or (before.operation, before.number) != (after.operation, after.number)
        or bool(before.answer and not after.answer)
    )
    if asked:
        seen = call(seen, after.id, after.operation, effect)
    if after.answer and (asked or before is None or not before.answer):
        seen = answer(seen, after.id, after.answer[0])
    return seen


@of_clients
@history(begin(0))
def register_seen(seen: Seen, before: Any, after: Any) -> Seen:
    """The client history of a register whose initial value is 0."""
    return _follow(seen, before, after, register)


@of_clients
@history(begin(()))
def log_seen(seen: Seen, before: Any, after: Any) -> Seen:
    """The client history of an initially empty log."""
    return _follow(seen, before, after, log)


@reachable()
def a_read_follows_a_write(views: Sequence[Any]) -> bool:
    """Some client reads during or after another client's write."""
    clients: list[OperationView] = [view for view in views if is_client(view)]
    read = any(view.operation == Read() and view.answer for view in clients)
    return read and any(view.operation not in (None, Read()) for view in clients)


def _judge(seen: Seen) -> bool | str:
    if seen.broken is None:
        return True
    wrong = seen.broken
    right = " or ".join(sorted(map(str, wrong.right)))
    told = f"{wrong.process} receives {wrong.result} from {wrong.operation}"
    return f"{told}, but only {right} is linearizable"


@invariant(about=a_read_follows_a_write, folds=[register_seen])
def linearizable_register(views: Sequence[Any], seen: Seen) -> bool | str:
    """Every register operation appears to take effect atomically between its invocation and its
    response. [Herlihy and Wing 1990]"""
    return _judge(seen)


@invariant(about=a_read_follows_a_write, folds=[log_seen])
def linearizable_log(views: Sequence[Any], seen: Seen) -> bool | str:
    """Every log operation appears to take effect atomically between its invocation and its
    response. [Herlihy and Wing 1990]"""
    return _judge(seen)
