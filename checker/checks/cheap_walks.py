"""Cheap random walks, which compute few successors for each step."""

from collections.abc import Callable, Generator, Iterator, Sequence
from itertools import count, islice
from random import Random

from splitbrain.host.undo import restoring
from splitbrain.search.monitor import Monitor
from splitbrain.semantics.state import ClusterState, Move
from splitbrain.semantics.system import System
from splitbrain.semantics.watchdog import Stopped, Watchdog

#: The probability that a step prefers a timer to a delivery, in the opening of a walk and afterwards.
#: A calm opening elects a leader, whose timers may then pile messages up.
_TIMER_PROBABILITIES = ((0.0, 1.0), (0.0, 0.0), (1.0, 1.0), (0.3, 0.3), (0.1, 0.9), (0.1, 0.1))
#: The walks after which each pair has been used.
STYLE_COUNT = len(_TIMER_PROBABILITIES)
_OPENING_STEPS_PER_PROCESS = 8
#: The probability that a step of the opening chooses among all successors, which include the faults.
_FAULT_PROBABILITY = 0.1
#: A walk chooses among this many initial states.
_MAX_STARTS = 8
#: A step tries this many messages, of which a set network keeps many without an effect.
_MAX_MESSAGES = 16
_SHORT_WALK_STEPS = 40
#: The time limit outside a search. The result is only a hint, so it is omitted after that.
_SECONDS = 1.0


@restoring
def finish[T](work: Generator[None, None, T], *, precedes_search: bool = False) -> T | None:
    """The result of a diagnosis outside a search; None if it takes long, or the model fails.

    Args:
        precedes_search: Ctrl-C then ends the check, and not only the diagnosis.
    """
    result: T | None = None
    watchdog = Watchdog(_SECONDS)
    try:
        with watchdog:
            while not watchdog.stop_reason():
                next(work)
    except StopIteration as end:
        result = end.value
    except Exception, Stopped:
        # It is for the search to report a function that raises or does not return.
        pass
    if precedes_search and watchdog.interrupted:
        raise KeyboardInterrupt
    return result


def monitored_walks(system: System, monitor: Monitor, walks: int) -> Iterator[None]:
    """Evaluate the properties along some short walks. Yields after each step."""
    for number in range(walks):
        before = None
        for action, state in islice(walk(system, number), _SHORT_WALK_STEPS):
            monitor.on_state(state)
            if before:
                monitor.on_step(before, state, action)
            before = state
            yield


def walk(
    system: System, number: int, size: Callable[[ClusterState], float] | None = None
) -> Iterator[Move]:
    """The steps of a walk, which depend only on its number. It may be endless.

    size: prefer the step with the largest result. A random choice would soon stop or reset a counter.
    """
    random = Random(number)
    opening, later = _TIMER_PROBABILITIES[number % STYLE_COUNT]
    state = random.choice([*islice(system.initial_states(), _MAX_STARTS)])
    for step in count():
        if not system.is_within(state):
            return
        is_opening = step < _OPENING_STEPS_PER_PROCESS * len(system.ids)
        prefers_timer = random.random() < (opening if is_opening else later)
        moves: Sequence[Move]
        if is_opening and number >= STYLE_COUNT and random.random() < _FAULT_PROBABILITY:
            moves = ()
        elif system.environment.timing == "synchronous":
            moves = _delivery(system, state, random) or system.fault_free_steps(state)
        elif prefers_timer:
            moves = system.spontaneous(state, limited=True) or _delivery(system, state, random)
        else:
            moves = _delivery(system, state, random) or system.spontaneous(state, limited=True)
        if size and moves:
            largest = max(size(after) for _, after in moves)
            moves = [move for move in moves if size(move[1]) == largest]
        moves = moves or system.successors(state)
        if not moves:
            return
        action, state = random.choice(moves)
        yield action, state


def _delivery(system: System, state: ClusterState, random: Random) -> list[Move]:
    """The outcomes of one message that has an effect, if one is found."""
    envelopes = [*system.network.deliverable(state.flight)]
    for envelope in random.sample(envelopes, min(len(envelopes), _MAX_MESSAGES)):
        moves = system.moves_of(state, "deliver", "", envelope)
        if changing := [move for move in moves if move[1] != state]:
            return changing
    return []
