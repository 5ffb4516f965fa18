"""The history of clients' calls and answers, and the property that it is linearizable."""

from collections.abc import Iterator, Sequence
from functools import lru_cache
from math import inf
from typing import Any, Literal

import attrs

from splitbrain.spec.linearizability.answers import matches
from splitbrain.spec.linearizability.linearization import (
    LONG_HISTORY,
    Operation,
    TooManyOrdersError,
    apply,
    conflict,
    is_linearizable,
)
from splitbrain.spec.objects import SequentialObject
from splitbrain.spec.properties import Fold, Property, make_property
from splitbrain.spec.values import Id
from splitbrain.traces.plain import plain, short


@attrs.frozen(cache_hash=True)
class ClientEvent:
    """The call of an operation or its answer.

    Attributes:
        node, number: Together they identify the operation.
    """

    node: Id
    number: int
    name: str
    key: Any
    arguments: tuple[Any, ...]
    outcome: Literal["called", "done", "refused"] = "called"
    result: Any = None

    @property
    def call(self) -> str:
        """The operation as text: put(x, 11)."""
        arguments = self.arguments if self.key is None else (self.key, *self.arguments)
        return f"{self.name}({', '.join(map(_text, arguments))})"

    def __str__(self) -> str:
        ends = {
            "called": "",
            "done": f" returns {_text(self.result)}",
            "refused": " is refused",
        }
        return self.call + ends[self.outcome]


def _text(value: Any) -> str:
    return "none" if value is None else short(plain(value))


History = tuple[ClientEvent, ...]


@attrs.frozen(eq=False, kw_only=True)
class Linearizability(Property):
    """An invariant of its one history variable, which is a `History`."""

    service: SequentialObject


def linearizability(service: SequentialObject, fold: Fold) -> Linearizability:
    """The property `linearizable`. It is vacuous unless some operation depends on another."""

    @lru_cache(10_000)
    def verdict(events: History) -> bool | str:
        found = conflicting(service, events)
        return _sentence(events, found) if found else True

    def linearizable(views: Any, history: History) -> bool | str:
        """Every operation appears to take effect at one moment between its call and its answer.
        [Herlihy and Wing 1990]"""
        if not service.keys and any(event.key is not None for event in history):
            raise ValueError(f"an operation has a key, but {type(service).__name__} has no `keys`")
        verdicts = (verdict(tuple(e for e in history if e.key == key)) for key in _keys(history))
        return next((each for each in verdicts if each is not True), True)

    def a_read_sees_a_write(views: Any, history: History) -> bool:
        """A read sees a write."""
        return any(
            not matches(
                apply(service, service.initial, Operation(e.name, e.arguments, 0))[1], e.result
            )
            for e in history
            if e.outcome == "done"
        )

    about = make_property("reachable", a_read_sees_a_write, folds=[fold], fields=[])
    prop = make_property("invariant", linearizable, about, [fold], fields=[])
    return Linearizability(**attrs.asdict(prop, recurse=False), service=service)


def conflicting(service: SequentialObject, history: History) -> list[Operation]:
    """The fewest operations that are not linearizable; none if the history is."""
    for key in _keys(history):
        operations = _operations(history, key)
        if not is_linearizable(service, operations):
            return conflict(service, operations)
    return []


def quick_verdict(service: SequentialObject, history: History, max_orders: int) -> bool | None:
    """Whether a history is linearizable; None if the test would visit more partial orders."""
    verdict: bool | None = True
    for key in _keys(history):
        try:
            if not is_linearizable(service, _operations(history, key), max_orders):
                return False
        except TooManyOrdersError:
            verdict = None
    return verdict


def _operations(history: History, key: Any) -> list[Operation]:
    operations: dict[Any, Operation] = {}
    for position, event in enumerate(history):
        if event.key != key:
            continue
        id = (event.node, event.number)
        if event.outcome == "called":
            operations[id] = Operation(event.name, event.arguments, position)
        else:
            call = operations[id][:3]
            operations[id] = Operation(*call, position, event.result, event.outcome == "refused")
    return list(operations.values())


def anomaly(service: SequentialObject, history: History) -> str:
    """The kind of conflict in a history, in words without its values and nodes; "" if it has none."""
    answered = [op for op in conflicting(service, history) if op.end < inf]
    if not answered:
        return ""
    if any(op.is_refused for op in answered):
        return "a refused operation takes effect"
    last = max(answered, key=lambda op: op.end)
    key = history[last.begin].key
    calls = [event for event in history if event.key == key and event.outcome == "called"]
    written = [event.arguments[-1] for event in calls if event.arguments]
    nodes = {history[op.begin].node for op in answered}
    # Whether a lagging node returns the initial value or an older one depends only on the walk.
    if len(nodes) > 1 and _is_stale(service, history, last):
        return f"{last.name} is stale, across nodes"
    place = "at one node" if len(nodes) == 1 else "across nodes"
    return f"{last.name} returns {_kind_of_result(service, last, written)}, {place}"


def _is_stale(service: SequentialObject, history: History, op: Operation) -> bool:
    """Whether the history would be linearizable if this operation had been called first."""
    reordered = (history[op.begin], *history[: op.begin], *history[op.begin + 1 :])
    return not conflicting(service, reordered)


def _kind_of_result(service: SequentialObject, op: Operation, written: Sequence[Any]) -> str:
    if isinstance(op.result, bool):
        return str(op.result)
    _, initial_result = apply(service, service.initial, op)
    if matches(initial_result, op.result):
        return "the result of the initial state"
    values = op.result if isinstance(op.result, tuple) else (op.result,)
    if not all(value in written for value in values):
        return "a value that was not written"
    if any(values.count(value) > written.count(value) for value in values):
        return "a value twice"
    return "a written value"


def _keys(history: History) -> Iterator[Any]:
    return iter(dict.fromkeys(event.key for event in history if event.outcome != "called"))


def _sentence(history: History, operations: Sequence[Operation]) -> str:
    text = "no sequential order explains that "
    answered = [op for op in operations if op.end < inf]
    if len(answered) > LONG_HISTORY:
        last = history[int(max(op.end for op in answered))]
        return f"{text}{last} at {last.node}, together with {len(answered) - 1} earlier answers"
    for at, op in enumerate(answered):
        if at:
            text += ", and then " if answered[at - 1].end < op.begin else ", while "
        text += f"{history[int(op.end)]} at {history[op.begin].node}"
    calls = [
        f"{history[op.begin]} at {history[op.begin].node}" for op in operations if op.end == inf
    ]
    return text + (
        f", whenever the unanswered {' and '.join(calls)} may take effect" if calls else ""
    )
