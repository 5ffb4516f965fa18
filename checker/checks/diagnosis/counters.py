"""Finds a condition on a local state that stops a timer, from the steps of a walk."""

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from itertools import pairwise
from typing import Any

from splitbrain.checks.diagnosis.parts import fields_of
from splitbrain.semantics.state import Move
from splitbrain.semantics.storage import memory
from splitbrain.semantics.system import System
from splitbrain.spec.protocol import Handler
from splitbrain.spec.roles import belongs
from splitbrain.spec.values import Id

#: The smallest bound that lets a timer repeat.
FIRINGS = 2


def stopping_condition(system: System, timer: Handler, moves: Sequence[Move]) -> str:
    """A condition such as `s.term < 2`; "" if nothing in the local state counts the firings."""
    firings = []
    for (_, before), (action, after) in pairwise(moves):
        if (action.kind, action.name) == (timer.kind, timer.name):
            lane = system.ids.index(action.process)
            firings.append((lane, _measures(before.locals[lane]), _measures(after.locals[lane])))
    if not firings:
        return ""

    def of_role(locals_: Collection[Any]) -> list[dict[str, float]]:
        return [_measures(each) for each in locals_ if belongs(type(memory(each)), timer.roles)]

    initial = of_role([*system.model_cache.beginnings.locals()])
    nodes = len(system.model_cache.ids)
    seen = of_role({local for _, state in moves for local in state.locals[:nodes]})
    seen += initial
    seen += [measures for _, *ends in firings for measures in ends]
    for source in seen[-1]:
        # It must not raise in another role, or while a field is still None.
        if not all(source in measures for measures in seen):
            continue
        values = [(lane, old[source], new[source]) for lane, old, new in firings]
        # A crash in the opening of the walk may reset a counter.
        if _always_rises(values[len(values) // 2 :]):
            # The timer may need a higher value than the initial one, and must still fire.
            lowest = min(old for _, old, _ in values)
            start = max((measures[source] for measures in initial), default=lowest)
            return f"{source} < {max(start + FIRINGS, lowest + 1)}"
    return ""


def _always_rises(firings: Sequence[tuple[int, float, float]]) -> bool:
    """Whether each firing raises a process's value, and no other step takes that back."""
    latest: dict[int, float] = defaultdict(lambda: float("-inf"))
    for lane, old, new in firings:
        if not latest[lane] <= old < new:
            return False
        latest[lane] = new
    return True


def _measures(local: Any) -> dict[str, float]:
    """The numbers in a local state, by the expression that computes each from `s`."""
    return dict(_numbers(memory(local), "s"))


def _numbers(value: Any, source: str) -> Iterator[tuple[str, float]]:
    if isinstance(value, Id):
        return
    if _is_number(value):
        yield source, value
        yield f"-{source}", -value
    elif fields := fields_of(value):
        for name, field in fields.items():
            yield from _numbers(field, f"{source}.{name}")
    elif isinstance(value, Collection):
        yield f"len({source})", len(value)
        if isinstance(value, Mapping):
            value = value.values()
            source += ".values()"
        if all(map(_is_number, value)):
            yield f"sum({source})", sum(value)


def _is_number(value: Any) -> bool:
    return type(value) in (int, float)
