"""Finds unbounded fields and messages in a model whose search did not finish."""

from collections import Counter
from collections.abc import Sized
from itertools import islice, pairwise
from random import Random

import attrs

from splitbrain.errors import ModelError
from splitbrain.semantics.state import ClusterState, Move
from splitbrain.semantics.storage import memory
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped, Watchdog

WALKS = 3
STEPS = 200
#: Choose among only this many successors, because there may be millions of partitions.
_CHOICES = 50
#: The time limit. The result is only a hint, so it is omitted after that.
_SECONDS = 1.0
_MESSAGES = " messages in flight"


def growing(system: System) -> tuple[str, ...]:
    """Sentences that name the fields and messages that grow in every random walk, and their bounds.

    Uniform walks may end although a timer can fire forever, so walks that prefer timers follow.
    """
    try:
        with Watchdog(_SECONDS) as watchdog:
            for timers_first in (False, True):
                walk = _walk(system, Random(0), timers_first, watchdog)
                names = _grown(walk)
                if names:
                    for seed in range(1, WALKS):
                        names &= _grown(_walk(system, Random(seed), timers_first, watchdog))
                if names:
                    return tuple(_advice(name, walk) for name in sorted(names))
    except (ModelError, MemoryError, Stopped):
        # The search may have ended because a handler does not return.
        pass
    return ()


def _walk(system: System, random: Random, timers_first: bool, watchdog: Watchdog) -> list[Move]:
    """A walk of full length, or else no steps."""
    state = next(iter(system.initial_states()))
    walk = []
    for _ in range(STEPS):
        if watchdog.stop_reason():
            return []
        moves = system.unaided(state) if timers_first and system.is_within(state) else []
        moves = [move for move in moves if move[0].kind != "deliver"] or moves
        if not (moves := moves or list(islice(system.successors(state), _CHOICES))):
            return []
        walk.append(random.choice(moves))
        state = walk[-1][1]
    return walk


def _grown(walk: list[Move]) -> set[str]:
    """The sizes that are larger after each quarter of a walk than after the previous one."""
    if not walk:
        return set()
    first, second, third, last = (_sizes(state) for _, state in walk[STEPS // 4 - 1 :: STEPS // 4])
    return {name for name in last if first[name] < second[name] < third[name] < last[name]}


def _advice(name: str, walk: list[Move]) -> str:
    steps = pairwise((action, _sizes(state)[name]) for action, state in walk)
    causes = Counter((a.kind, a.name) for (_, old), (a, new) in steps if new > old)
    (kind, handler), _ = causes.most_common(1)[0]
    if kind in ("timeout", "poll", "meet"):
        bound = f"Add limit= to the timer {handler}"
    else:
        bound = f"Bound it in the handler of {handler}, or add limit= to the timer that causes it"
    flight = [e for e in walk[-1][1].flight if type(e.message).__name__ + _MESSAGES == name]
    if len(flight) > 2 * len(set(flight)):
        bound += ", or use --network set, which keeps one copy of a resent message"
    return (
        f"{name} still grew after {STEPS} steps of random walks: without a bound the state space is"
        f" infinite. {bound}."
    )


def _sizes(state: ClusterState) -> Counter[str]:
    """Each field's value or length summed over the processes, and the message counts by class."""
    sizes = Counter(type(each.message).__name__ + _MESSAGES for each in state.flight)
    for local in map(memory, state.locals):
        for field in attrs.fields(type(local)):
            value = getattr(local, field.name)
            if isinstance(value, int):
                sizes[field.name] += value
            elif isinstance(value, Sized):
                sizes[field.name] += len(value)
    return sizes
