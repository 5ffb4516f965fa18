"""Derives the lease and the other durations of a check from a few single runs."""

from bisect import bisect_left
from collections.abc import Iterator
from typing import Any, NamedTuple

from splitbrain.locks.choices import Bounds, Choices
from splitbrain.locks.program import Program
from splitbrain.locks.runtime.calls import Call
from splitbrain.locks.runtime.process import Identity
from splitbrain.locks.steps import Listener, Steps
from splitbrain.locks.units import NEVER, to_ms
from splitbrain.locks.world import ENDED, Contender, Flight, Timing, World

#: The length of a trial run that does not end by itself.
MAX_TRIAL_STEPS = 10_000
MAX_TRIAL_LEASES = 20
#: The longest lease that is measured for code which tries only once.
MAX_LEASE_SECONDS = 7 * 24 * 3600
#: The least time scale of a lock that never expires.
MIN_SCALE_MS = 1000


class Calibration(NamedTuple):
    """The result of the trial runs."""

    timing: Timing
    #: The origin of the lease, such as "seen by the store"; "" if the lock never expires.
    lease_origin: str
    #: The contenders that have held the lock in no trial run before the horizon.
    never_held: tuple[str, ...]


def initial_world(program: Program, nodes: int) -> World:
    """The state before any contender starts, with no faults or races to spend."""
    names = tuple(f"n{number}" for number in range(1, nodes + 1))
    contenders = [Contender(Identity(name)) for name in names]
    data = {name: store.initial for name, store in program.stores.items()}
    return World(contenders, data, budgets={}, races=0, never_held=names)


class _Trial(Listener):
    """A run without faults or races."""

    def __init__(self, program: Program, nodes: int) -> None:
        self._program = program
        self._choices = Choices(program, Timing(), Bounds())
        self._known: set[object] = set()
        self.steps = Steps(program, Timing(), self)
        self.world = initial_world(program, nodes)
        self.world.has_begun = True
        for contender in self.world.contenders:
            contender.status = ENDED
        #: The leases that the stores have seen.
        self.leases_ms: list[int] = []
        #: The last time at which a contender did something for the first time.
        self.last_news_ms = 0
        self.first_hold_ms: dict[str, int] = {}

    def on_write(self, world: World, call: Call, before: Any) -> None:
        store = self._program.stores[call.store]
        if lease_ms := store.lease_ms(before, world.data[call.store], world.now_ms):
            self.leases_ms.append(lease_ms)

    def on_call(self, world: World, flight: Flight, remark: str = "", fault: str = "") -> None:
        self._note((flight.sender, flight.call.site))

    def on_event(self, world: World, lane: str, text: str, is_fault: bool = False) -> None:
        if lane not in world.data:
            self._note((lane, text))
            if lane not in world.never_held:
                self.first_hold_ms.setdefault(lane, world.now_ms)

    def _note(self, happening: object) -> None:
        if happening not in self._known:
            self._known.add(happening)
            self.last_news_ms = self.world.now_ms

    def run(self) -> Iterator[World]:
        """Yield the world after each step."""
        for _ in range(MAX_TRIAL_STEPS):
            choices = self._choices.at(self.world)
            if not choices:
                return
            self._choices.take(self.world, choices[0], self.steps)
            yield self.world

    def acquires(self, index: int) -> bool:
        """Start a contender, and run until it holds the lock. Returns whether it does."""
        self.steps.start(self.world, index)
        return any(world.contenders[index].holds for world in self.run())


def calibrate(
    program: Program,
    nodes: int,
    lease: float | None,
    grace: float | None,
    takeover: float | None,
    seconds: float | None,
) -> Calibration:
    """Derive the durations that are None. The others are in seconds. Call this inside `sandbox`."""
    solos = [_Trial(program, nodes) for _ in range(nodes)]
    able = [index for index, solo in enumerate(solos) if solo.acquires(index)]
    seen_ms = {ms for index in able for ms in solos[index].leases_ms}
    lease_ms = max(seen_ms, default=None)
    origin = "seen by the store" if seen_ms else ""
    if lease is not None:
        lease_ms = to_ms(lease)
        origin = "given"
    # With several durations, some belong to other data than the lock.
    elif len(seen_ms) != 1 and (measured_ms := _measured_lease_ms(program, nodes, able)):
        lease_ms = measured_ms
        origin = "measured"

    together, longest_sleep_ms = _run_together(program, nodes, lease_ms or NEVER)
    lease_ms = lease_ms or max(MIN_SCALE_MS, together.last_news_ms // nodes)
    grace_ms = lease_ms if grace is None else to_ms(grace)
    # A waiter may need one poll to notice the last renewal, and another to notice the expiry.
    takeover_ms = lease_ms + max(lease_ms, 2 * longest_sleep_ms)
    if takeover is not None:
        takeover_ms = to_ms(takeover)
    # After the last new step there is time for a long fault, and then for its consequences.
    horizon_ms = together.last_news_ms + takeover_ms + max(takeover_ms, grace_ms) + lease_ms
    if seconds is not None:
        horizon_ms = to_ms(seconds)
    never_held = tuple(
        name
        for name in initial_world(program, nodes).never_held
        if all(trial.first_hold_ms.get(name, NEVER) >= horizon_ms for trial in (together, *solos))
    )
    return Calibration(Timing(lease_ms, grace_ms, takeover_ms, horizon_ms), origin, never_held)


def _run_together(program: Program, nodes: int, lease_ms: int) -> tuple[_Trial, int]:
    """The run in which all start at once, and the longest sleep of a waiting contender in it."""
    trial = _Trial(program, nodes)
    for index in reversed(range(nodes)):
        trial.steps.start(trial.world, index)
    longest_sleep_ms = 0
    for world in trial.run():
        if world.now_ms > trial.last_news_ms + MAX_TRIAL_LEASES * lease_ms and world.flights:
            break
        # During a call, a timer is a timeout instead of a sleep.
        calling = {flight.sender for flight in world.flights}
        for index, contender in enumerate(world.contenders):
            if contender.is_waiting and contender.timer_ms < NEVER and index not in calling:
                longest_sleep_ms = max(longest_sleep_ms, contender.timer_ms - world.now_ms)
    return trial, longest_sleep_ms


def _measured_lease_ms(program: Program, nodes: int, able: list[int]) -> int | None:
    """The time for which a crashed holder excludes another contender; None if that is forever."""
    if not able:
        return None
    holder = able[0]
    successor = able[-1]

    def succession_ms(start_seconds: int) -> int | None:
        trial = _Trial(program, nodes)
        trial.acquires(holder)
        world = trial.world
        crash_ms = world.now_ms
        world.contenders[holder] = Contender(world.contenders[holder].identity, ENDED)
        world.flights.clear()
        trial.steps.advance(world, crash_ms + 1000 * start_seconds, is_deadline=False)
        return world.now_ms - crash_ms if trial.acquires(successor) else None

    if (waited_ms := succession_ms(0)) is not None:
        return waited_ms
    if succession_ms(MAX_LEASE_SECONDS) is None:
        return None
    # The successor gives up, so find the earliest start at which it succeeds.
    starts = range(MAX_LEASE_SECONDS + 1)
    return succession_ms(bisect_left(starts, True, key=lambda at: succession_ms(at) is not None))
