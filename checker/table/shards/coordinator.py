"""Drives a sharded search level by level, in the state order of the in-memory search.

A level is processed in rounds (see `Host`), and a round in waves of one task per thread. Tasks take
effect one at a time, in order. The pages alone determine the shards, so the search can stop, or lose
its hosts, after any task.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from itertools import islice
from typing import Any

import attrs

from splitbrain.errors import ModelError, SplitbrainError
from splitbrain.search.request import SearchRequest
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.table.shards.expander import Blocked, Expanded, Task
from splitbrain.table.shards.fleet import Fleet
from splitbrain.table.shards.host import Committed
from splitbrain.table.shards.storage import Handle
from splitbrain.table.shards.window import ScreeningOutcome, WindowedSearch
from splitbrain.table.tabulate.tables import Miss


@attrs.define
class Place:
    """The position of a sharded search."""

    #: The next state to expand.
    head: int
    #: Its depth.
    level: int
    #: The first deeper state.
    level_end: int
    #: How many states from `head` on are expanded, but have not taken effect.
    pending: int = 0


@attrs.define
class Wave:
    """Tasks that run in parallel. Other fields identify a task by its first state."""

    tasks: list[Task]
    #: The task of each thread of each host.
    seats: list[list[Task | None]]
    results: dict[int, Expanded] = attrs.field(factory=dict)
    #: Tasks with a step that may violate a property.
    decisive: set[int] = attrs.field(factory=set)
    #: Senders, each with a parcel of keys for every host.
    parcels: list[tuple[int, list[Handle]]] = attrs.field(factory=list)


def _size(pages: Task) -> int:
    return sum(page.count for page in pages)


def deal(tasks: Sequence[Task], threads: Sequence[int]) -> list[list[Task | None]]:
    """Assign tasks to the threads of hosts, preferring the host that has most of a task's states."""
    shares = Counter[tuple[int, int]]()
    for number, task in enumerate(tasks):
        for page in task:
            shares[number, page.host] += page.count
    left = dict(enumerate(tasks))
    seats = [list[Task | None]() for _ in threads]
    for (number, host), _ in shares.most_common():
        if number in left and host < len(threads) and len(seats[host]) < threads[host]:
            seats[host].append(left.pop(number))
    rest = iter(left.values())
    for own, count in zip(seats, threads, strict=True):
        own += [next(rest, None) for _ in range(count - len(own))]
    return seats


@attrs.define
class Coordinator:
    """Owns the order of the states; `search` owns the model."""

    search: WindowedSearch
    request: SearchRequest
    fleet: Fleet
    place: Place
    #: The intended successors per task, and a function for the candidates per round.
    task_size: int
    round_size: Callable[[], int]
    #: Is called whenever counts, pages and place are consistent.
    note: Callable[[], None]
    #: See `SearchContext.enough`.
    enough: Callable[[int], StopReason | None] | None
    #: The bytes that the shards occupy.
    used: int = 0
    _threads: list[int] = attrs.field(factory=list)
    _branching: float = 1.0

    def run(self) -> StopReason | None:
        """Start hosts and search to the end. May be called again after HostLostError."""
        place = self.place
        pages = self.search.pages
        self.note()
        self._restore()
        while place.head < pages.size:
            if stopped := self._find_end():
                return stopped
            if place.head == place.level_end:
                if self.enough and (stopped := self.enough(pages.size)):
                    return stopped
                place.level += 1
                place.level_end = pages.size
            if place.level == self.request.limits.depth:
                place.head = pages.size
                return StopReason("depth", place.level)
            head = place.head
            try:
                self._commit(self._expand_round())
            finally:
                place.pending = 0
            pages.drop_units(head, place.head)
        return None

    @property
    def _task_states(self) -> int:
        return max(1, int(self.task_size / self._branching))

    def _find_end(self) -> StopReason | None:
        search = self.search
        level_done = self.place.head in (0, self.place.level_end)
        monitor = search.workspace.monitor
        return self.request.find_end(monitor, search.pages.size, level_done=level_done)

    def _call(self, method: str, arguments: Sequence[Any]) -> list[Any]:
        self.search.poll()
        return self.fleet.call(method, self.search.snapshot(), arguments)

    def _take_wave(self, tasks: Iterator[Task]) -> Wave:
        taken = list(islice(tasks, sum(self._threads)))
        return Wave(taken, deal(taken, self._threads))

    def _restore(self) -> None:
        pages = self.search.pages
        pages.drop_units(0, pages.size)
        self._threads = self.fleet.start()
        self._branching = 1 + self.search.workspace.counts.transitions / max(self.place.head, 1)
        tasks = pages.groups(0, pages.size, self.task_size)
        while (wave := self._take_wave(tasks)).tasks:
            wave.parcels += enumerate(self._call("scatter", [(own,) for own in wave.seats]))
            self._deliver("restore", [wave])

    def _deliver(self, method: str, waves: list[Wave]) -> list[Any]:
        """Call each host with the parcels of keys for it."""
        inboxes: list[list[list[Handle]]] = [[[] for _ in self._threads] for _ in self._threads]
        for wave in waves:
            for sender, parcels in wave.parcels:
                for to, parcel in enumerate(parcels):
                    inboxes[to][sender].append(parcel)
            wave.parcels.clear()
        return self._call(method, [(inbox,) for inbox in inboxes])

    def _expand_round(self) -> list[Wave]:
        place = self.place
        end = self.place.level_end
        room = self.round_size()
        if limit := self.request.limits.states:
            # Work beyond the limit is wasted, but each further round reads all shards.
            room = min(room, 3 * (limit - self.search.pages.size) // 2)
        waves: list[Wave] = []
        while (begin := place.head + place.pending) < end and (room > 0 or not waves):
            wave = self._take_wave(self.search.pages.groups(begin, end, self._task_states))
            if (failing := self._expand(wave)) is not None:
                # The states before it may end the search.
                end = failing
                continue
            waves.append(wave)
            states = sum(map(_size, wave.tasks))
            results = wave.results.values()
            place.pending += states
            room -= sum(result.candidates for result in results)
            successors = sum(result.successors for result in results)
            self._branching = max(2, 0.8 * self._branching, successors / states)
        return waves

    def _expand(self, wave: Wave) -> int | None:
        """Expand all tasks, or return the first state on which the model fails."""
        tried = set[Miss]()
        filled = -1
        while blocked := self._attempt(wave):
            if misses := [miss for task in blocked for miss in task.misses if miss not in tried]:
                tried.update(misses)
                self.search.workspace.misses.resolve((), misses)
                filled = -1
                continue
            state = blocked[0].state
            if state == filled:
                raise SplitbrainError(f"internal error: no host can expand state {state}")
            try:
                self.search.fill_expansion(filled := state)
            except ModelError:
                if state == self.place.head:
                    raise
                return state
            # Entries are discarded when a bound reads more fields, so others may be missing again.
            self.search.workspace.misses.resolve((), [m for task in blocked for m in task.misses])
        return None

    def _attempt(self, wave: Wave) -> list[Blocked]:
        """Run the unfinished tasks. Returns the blocked ones, in order."""
        seats = [
            [task if task and task[0].first not in wave.results else None for task in own]
            for own in wave.seats
        ]
        blocked = []
        replies = self._call("expand", [(own,) if any(own) else None for own in seats])
        for host, reply in enumerate(replies):
            results, parcels = reply or ({}, [])
            wave.parcels.append((host, parcels))
            for first, result in results.items():
                if isinstance(result, Blocked):
                    blocked.append(result)
                    continue
                if result.suspects and not self.search.clears_steps(result.suspects):
                    wave.decisive.add(first)
                wave.results[first] = result._replace(suspects=None)
        return sorted(blocked)

    def _commit(self, waves: list[Wave]) -> None:
        used, flags = zip(*self._deliver("insert", waves), strict=True)
        self.used = sum(used)
        busy = {host for wave in waves for host, own in enumerate(wave.seats) if any(own)}
        for wave in waves:
            calls = [
                (*call, wave is waves[-1], self._task_states) if host in busy else None
                for host, call in enumerate(zip(wave.seats, zip(*flags, strict=True), strict=True))
            ]
            replies = filter(None, self._call("commit", calls))
            committed = dict(item for reply in replies for item in reply.items())
            for task in wave.tasks:
                self._apply(task, wave, committed[task[0].first])
                self.place.pending -= _size(task)
                self.note()
                if self._find_end():
                    return

    def _apply(self, task: Task, wave: Wave, new: Committed) -> None:
        """Let a task take effect. It is replayed if the search may end within it."""
        search = self.search
        limit = self.request.limits.states
        size = self.search.pages.size
        if task[0].first in wave.decisive or (limit and size + _size(new.pages) >= limit):
            outcome = ScreeningOutcome.DECISION
        elif new.suspects:
            outcome = search.screen_states(new.suspects)
        else:
            outcome = ScreeningOutcome.NOTHING
        if outcome is ScreeningOutcome.DECISION:
            self._replay(task, new)
            return
        self._count(task, wave.results[task[0].first], new)
        if outcome is ScreeningOutcome.WITNESS:
            search.record_witnesses(size)

    def _count(self, task: Task, result: Expanded, new: Committed) -> None:
        workspace = self.search.workspace
        for action, times in enumerate(result.actions):
            workspace.coverage.flat[action] += times
        workspace.counts.transitions += sum(result.actions)
        if new.pages:
            workspace.counts.depth = self.place.level + 1
        self.search.pages.extend(new.pages)
        self.place.head += _size(task)

    def _replay(self, task: Task, new: Committed) -> None:
        search = self.search
        search.level = self.place.level
        with search.window(task, _size(new.pages)):
            try:
                search.replay(new.pages, self.request.limits.states)
            finally:
                self.place.head += search.head
