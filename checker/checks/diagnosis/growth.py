"""Finds the fields, messages and histories that grow without a bound in a random walk."""

from collections import Counter, defaultdict
from collections.abc import Collection, Generator, Mapping
from enum import Enum
from itertools import islice
from typing import Any, NamedTuple

from splitbrain.checks.diagnosis.parts import Part, fields_of, parts_of
from splitbrain.checks.diagnosis.walks import STYLE_COUNT, walk
from splitbrain.host.undo import restoring
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped, Watchdog
from splitbrain.spec.epochs import spread_of
from splitbrain.spec.values import Id
from splitbrain.traces.scope import listed

#: A part grows if it reaches a new maximum before each of these steps, and after the previous one.
_MILESTONE_STEPS = (40, 80, 140, 200, 300)
#: A part that doubles would fill the memory before that. It grows after so many maxima, at this size.
_EXPLOSIVE_MAXIMA = 16
_EXPLOSIVE_SIZE = 50_000
#: The time limit after a search. The result is only a hint, so it is omitted after that.
_SECONDS = 1.0
_EXAMPLE = "limit=lambda s: s.count < 2"
_TIMERS = ("timeout", "poll", "meet")


class Growth(NamedTuple):
    """Some parts without a bound."""

    text: str
    #: They are only copies of the same messages.
    needs_set_network: bool


@restoring
def growing(system: System) -> tuple[Growth, ...]:
    """The result of a few walks, after a search."""
    search = find_growth(system, STYLE_COUNT)
    try:
        with Watchdog(_SECONDS) as watchdog:
            while not watchdog.stop_reason():
                next(search)
    except StopIteration as end:
        return tuple(end.value)
    except (Exception, Stopped):
        # The search may have ended because a handler does not return.
        pass
    return ()


def find_growth(system: System, walks: int) -> Generator[None, None, list[Growth]]:
    """Return what grows in the first walk in which anything does. Yields after each step."""
    if spread_of(system.protocol):
        # Its epochs grow by design.
        return []
    for number in range(walks):
        if found := (yield from _examine_walk(system, number)):
            return found
    return []


def _examine_walk(system: System, number: int) -> Generator[None, None, list[Growth]]:
    sizes = _Sizes(system)
    maxima = Counter[Part]()
    #: The steps that have raised each maximum.
    causes: dict[Part, list[Action]] = defaultdict(list)
    raised = set[Part]()
    candidates: set[Part] | None = None
    timers = list[str]()
    is_greedy = number % 3 == 2
    moves = walk(system, number, sizes.of_locals if is_greedy else None)
    for step, (action, state) in enumerate(islice(moves, _MILESTONE_STEPS[-1]), 1):
        yield
        if action.kind in _TIMERS and step > _MILESTONE_STEPS[-2]:
            timers.append(action.name)
        for part, size in sizes.of_parts(state).items():
            if size <= maxima[part]:
                continue
            has_jumped = 2 * size >= 3 * maxima[part]
            maxima[part] = size
            causes[part].append(action)
            raised.add(part)
            if has_jumped and size > _EXPLOSIVE_SIZE and len(causes[part]) > _EXPLOSIVE_MAXIMA:
                return _describe(system, {part: causes[part]}, timers, state, step)
        if step == _MILESTONE_STEPS[0]:
            raised = set()
        elif step in _MILESTONE_STEPS:
            candidates = raised if candidates is None else candidates & raised
            raised = set()
            if not candidates:
                break
            if step == _MILESTONE_STEPS[-1]:
                return _describe(
                    system, {part: causes[part] for part in candidates}, timers, state, step
                )
    return []


def _describe(
    system: System,
    causes: Mapping[Part, list[Action]],
    timers: list[str],
    state: ClusterState,
    steps: int,
) -> list[Growth]:
    """One result for each remedy.

    Args:
        timers: Those that still fired at the end of the walk.
    """
    # Messages and histories usually only repeat a field that grows.
    parts = [part for part in causes if part.kind in ("field", "messages")] or [*causes]
    by_remedy = defaultdict(list)
    for part in sorted(parts):
        by_remedy[_remedy(system, causes[part], timers)].append(part)
    budget = system.environment.budget
    # A set network has no budgets for these.
    may_use_set = not (budget.drops or budget.duplicates)
    are_copies = may_use_set and all(_has_many_copies(part, state) for part in causes)
    found = []
    for remedy, grown in by_remedy.items():
        text = (
            f"{listed([*map(str, grown)])} still grew after {steps} steps of random walks: without a"
            f" bound the state space is infinite. {remedy}"
        )
        if are_copies:
            text += ", or use --network set, which keeps one copy of a resent message"
        found.append(Growth(f"{text}.", are_copies))
    return found


def _remedy(system: System, causes: list[Action], timers: list[str]) -> str:
    recent = Counter((action.kind, action.name) for action in causes[len(causes) // 2 :])
    if own_timers := sorted(name for kind, name in recent if kind in _TIMERS):
        limited = {handler.name for handler in system.model_cache.table if handler.limit}
        if unlimited := [name for name in own_timers if name not in limited]:
            noun = "timers" if unlimited[1:] else "timer"
            return f"Add a condition such as {_EXAMPLE} to the {noun} {listed(unlimited)}"
        names = listed(own_timers)
        return f"The limit of {names} allows that: let it return False sooner, as in {_EXAMPLE}"
    ((kind, name), _), *_ = recent.most_common()
    if kind != "deliver":
        return f"Bound it in the handler of {name}, or give that event a smaller budget"
    if timers:
        names = listed(sorted({*timers}), "or")
        return f"Bound it in the handler of {name}, or add {_EXAMPLE} to the timer {names}"
    return f"Bound it in the handler of {name}"


def _has_many_copies(part: Part, state: ClusterState) -> bool:
    envelopes = [each for each in state.flight if type(each.message).__name__ == part.name]
    return part.kind == "messages" and len(envelopes) > 2 * len({*envelopes})


class _Sizes:
    """Measures values, so that only finitely many have the same size."""

    def __init__(self, system: System) -> None:
        self._folds = system.folds
        #: By `id()`: the value, which keeps that id in use, and its size.
        self._known: dict[int, tuple[Any, float]] = {}

    def of_parts(self, state: ClusterState) -> dict[Part, Any]:
        sizes: dict[Part, Any] = {}
        for part, values in parts_of(state, self._folds).items():
            if part.kind == "messages":
                sizes[part] = len(values)
                # Envelopes are sorted by content or by age, so the last one will do.
                sizes[Part("content", part.name)] = self._of(values[-1].message)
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
