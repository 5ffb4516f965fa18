"""Finds the fields, messages and histories that grow without a bound in a random walk."""

from collections import Counter, defaultdict
from collections.abc import Collection, Generator, Mapping, Sequence
from enum import Enum
from itertools import islice
from typing import Any, NamedTuple

from splitbrain.checks.cheap_walks import STYLE_COUNT, finish, walk
from splitbrain.checks.diagnosis.parts import StatePart, fields_of, parts_of
from splitbrain.checks.diagnosis.remedies import Remedies
from splitbrain.semantics.state import Action, ClusterState, Move
from splitbrain.semantics.system import System
from splitbrain.spec.claims.default_properties import default_properties
from splitbrain.spec.epochs import spread_of
from splitbrain.spec.properties import Property
from splitbrain.spec.values import Id
from splitbrain.traces.wording.scope import amount, listed

#: A part grows if it reaches a new maximum before each of these steps, and after the previous one.
_MILESTONE_STEPS = (40, 80, 140, 200, 300)
#: A part that doubles would fill the memory before that. It grows after so many maxima, at this size.
_EXPLOSIVE_MAXIMA = 16
_EXPLOSIVE_SIZE = 50_000


class _GrowingWalk(NamedTuple):
    moves: list[Move]
    #: For each part that grows, the steps that have raised its maximum.
    causes: dict[StatePart, list[Action]]


def growing(system: System, checked: Sequence[Property] = ()) -> tuple[str, ...]:
    """The result of a few walks, after a search."""
    return tuple(finish(find_growth(system, checked, STYLE_COUNT)) or ())


def find_growth(
    system: System, checked: Sequence[Property], walks: int
) -> Generator[None, None, list[str]]:
    """Describe what grows in the first walk in which anything does. Yields after each step."""
    if spread_of(system.protocol):
        # Its epochs grow by design.
        return []
    # A bound stays in the model, so it must also suit the properties of a later check.
    properties = (*checked, *default_properties(system.protocol))
    for number in range(walks):
        if found := (yield from _examine_walk(system, number)):
            return _describe(system, properties, found)
    return []


def _examine_walk(system: System, number: int) -> Generator[None, None, _GrowingWalk | None]:
    sizes = _Sizes(system)
    maxima = Counter[StatePart]()
    #: The steps that have raised each maximum.
    causes: dict[StatePart, list[Action]] = defaultdict(list)
    raised = set[StatePart]()
    candidates: set[StatePart] | None = None
    taken = list[Move]()
    is_greedy = number % 3 == 2
    moves = walk(system, number, sizes.of_locals if is_greedy else None)
    for step, (action, state) in enumerate(islice(moves, _MILESTONE_STEPS[-1]), 1):
        yield
        taken.append((action, state))
        for part, size in sizes.of_parts(state).items():
            if size <= maxima[part]:
                continue
            has_jumped = 2 * size >= 3 * maxima[part]
            maxima[part] = size
            causes[part].append(action)
            raised.add(part)
            if has_jumped and size > _EXPLOSIVE_SIZE and len(causes[part]) > _EXPLOSIVE_MAXIMA:
                return _GrowingWalk(taken, {part: causes[part]})
        if step == _MILESTONE_STEPS[0]:
            raised = set()
        elif step in _MILESTONE_STEPS:
            candidates = raised if candidates is None else candidates & raised
            raised = set()
            if not candidates:
                break
            if step == _MILESTONE_STEPS[-1]:
                return _GrowingWalk(taken, {part: causes[part] for part in candidates})
    return None


def _describe(system: System, properties: Sequence[Property], walked: _GrowingWalk) -> list[str]:
    """One text for each remedy."""
    moves, causes = walked
    _, last_state = moves[-1]
    are_copies = all(_has_many_copies(part, last_state) for part in causes)
    # Messages and histories usually only repeat a field that grows.
    parts = [part for part in causes if part.kind in ("field", "messages")] or [*causes]
    remedies = Remedies(system, properties, moves)
    by_remedy = defaultdict(list)
    for part in sorted(parts):
        by_remedy[remedies.describe(causes[part], are_copies=are_copies)].append(part)
    return [
        f"{listed([*map(str, grown)])} still grew after {amount(len(moves), 'steps')} of random walks:"
        f" without a bound the state space is infinite. {remedy}"
        for remedy, grown in by_remedy.items()
    ]


def _has_many_copies(part: StatePart, state: ClusterState) -> bool:
    envelopes = [each for each in state.flight if type(each.message).__name__ == part.name]
    return part.kind == "messages" and len(envelopes) > 2 * len({*envelopes})


class _Sizes:
    """Measures values, so that only finitely many have the same size."""

    def __init__(self, system: System) -> None:
        self._folds = system.folds
        #: By `id()`: the value, which keeps that id in use, and its size.
        self._known: dict[int, tuple[Any, float]] = {}

    def of_parts(self, state: ClusterState) -> dict[StatePart, Any]:
        sizes: dict[StatePart, Any] = {}
        for part, values in parts_of(state, self._folds).items():
            if part.kind == "messages":
                sizes[part] = len(values)
                # Envelopes are sorted by content or by age, so the last one will do.
                sizes[StatePart("content", part.name)] = self._of(values[-1].message)
            else:
                sizes[part] = sum(map(self._of, values))
        return sizes

    def of_locals(self, state: ClusterState) -> float:
        return sum(map(self._of, state.locals))

    def _of(self, value: Any) -> float:
        if id(value) not in self._known:
            self._known[id(value)] = value, self._measure(value)
        return self._known[id(value)][1]

    def _measure(self, value: Any) -> float:
        if isinstance(value, Id | Enum | bool):
            return 0
        if isinstance(value, int | float):
            return abs(value)
        if isinstance(value, str | bytes):
            return len(value)
        if isinstance(value, Mapping):
            value = [*value.keys(), *value.values()]
        items = value if isinstance(value, Collection) else fields_of(value).values()
        return len(items) + sum(map(self._of, items))
