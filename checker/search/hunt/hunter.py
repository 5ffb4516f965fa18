"""Takes numbered walks and evaluates the properties on them.

A walk depends only on the seed and its number, so any process can take it again.
"""

from collections import Counter
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from random import Random
from typing import NamedTuple
from zlib import adler32, crc32

from splitbrain.errors import CallError
from splitbrain.search.failure import NO_FAILURE, Failure, failed_action
from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.recovery_phase import Phase, Stall, draw_ending
from splitbrain.search.hunt.scale import Scale
from splitbrain.search.hunt.scheduler import Scheduler
from splitbrain.search.hunt.strategies.clients import Clients
from splitbrain.search.hunt.strategies.interleaving import Interleaving
from splitbrain.search.hunt.strategies.phases import Phases
from splitbrain.search.hunt.strategies.rivals import Rivals
from splitbrain.search.hunt.walk import Walk, WalkEndedError
from splitbrain.search.hunt.watching import Watcher
from splitbrain.search.runs import Run
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.panics import Panicked, panic_group
from splitbrain.spec.properties import Property
from splitbrain.spec.recovery import RECOVERS
from splitbrain.spec.values import order_key

#: The default length of a walk for each process, and the least one.
STEPS_PER_PROCESS, LEAST_LENGTH = 40, 200
#: After this many steps the memoised calls are discarded, so that memory does not grow with time.
RENEWAL = 200_000
#: The share of the walks that clients continue, and the most steps of such a walk before they do.
CLIENT_WALKS, BEFORE_CLIENTS = 0.7, (0, 10, 30, 60)
#: The share of the walks in which two rivals take turns to lead.
RIVAL_WALKS = 0.35
#: The keys of `Counts.tallies`.
PHASES, RECOVERED, UNREPEATED = "recovery_phases", "recovered", "unrepeated_findings"
OPERATIONS = {"called": "operations", "done": "answered", "refused": "refused"}


class Finding(NamedTuple):
    """A run that decides a property, or in which the model fails. length: before it was shortened."""

    run: Run
    length: int
    failure: Failure | None = None
    #: Whether each repetition of the failure waits for a timeout.
    is_hang: bool = False
    #: The recovery phase that fails after the run.
    stall: Stall | None = None
    #: If the run has been confirmed on fresh nodes, their system.
    system: System | None = None


class _PanicError(Exception):
    """A node has panicked, which ends its walk."""


class Hunter:
    """steps, deepest, coverage, tallies: of all walks. evaluated: the properties that applied."""

    def __init__(
        self,
        new_system: Callable[[], System],
        properties: Sequence[Property],
        seed: int,
        length: int | None = None,
        adapts: bool = True,
    ) -> None:
        """adapts: whether walks vary their scope and have strategies for clients, as in a hunt."""
        self.adapts, self._depth = adapts, length
        self.tallies, self.evaluated = Counter[str](), set[str]()
        self.new_system, self.properties, self._seed = new_system, properties, seed
        self.steps = self.deepest = 0
        self.coverage = Counter[str]()
        self.renew()
        usual = max(STEPS_PER_PROCESS * len(self.system.ids), LEAST_LENGTH)
        self._length = usual if length is None else length

    def renew(self) -> None:
        """Discard the memoised calls, and with them all live nodes."""
        self.system = system = self.new_system()
        self.repertoire, self._starts = EventTable(system), [*system.initial_states()]
        self._watcher = Watcher(system, [p for p in self.properties if p.kind != RECOVERS.kind])
        self.monitor, self._renewed = self._watcher.monitor, self.steps
        self._reported = 0

    def new_local_states(self) -> list[int]:
        """Digests of the local states that walks have reached since the last call. They are the same in
        every process, and may repeat."""
        locals_ = self.repertoire.reached_states[self._reported :]
        self._reported += len(locals_)
        texts = (repr(order_key(local)).encode(errors="replace") for local in locals_)
        return [crc32(text) << 32 | adler32(text) for text in texts]

    def walk(self, number: int, names: Collection[str]) -> dict[str, Finding]:
        """Take a walk. Returns its findings for the named properties, which may include NO_FAILURE.

        A panic of real code ends the walk, and is returned under the name of its group.
        """
        if self.steps > self._renewed + RENEWAL:
            self.renew()
        random, scale = Random(f"{self._seed} {number}"), None
        if self.adapts and not self.system.subject.merges_states:
            scale = Scale.draw(random, self.repertoire, number)
        return self.walk_with(random, names, scale)

    def walk_with(
        self, random: Random, names: Collection[str], scale: Scale | None
    ) -> dict[str, Finding]:
        """Like `walk`, with given random numbers and a given part of the scope."""
        system = self.system
        properties = [prop for prop in self.properties if prop.name in names]
        monitor = self.monitor.sharing(properties)
        watcher = self._watcher
        found: dict[str, Finding] = {}
        unseen = [prop for prop in properties if prop.name not in self.evaluated]
        may_panic = not system.subject.merges_states

        def note(decided: list[str]) -> None:
            for name in decided:
                found[name] = Finding(tuple(walk.run), len(walk.run) - 1)

        def observe(before: ClusterState, action: Action, after: ClusterState) -> None:
            self.coverage[self.system.event_names.key(action.kind, action.name)] += 1
            affected = watcher.affected(before, after)
            for view in watcher.views if may_panic else ():
                if isinstance(view, Panicked):
                    note([panic_group(view.panic)])
                    raise _PanicError
            if affected:
                open = [prop for prop in affected if prop.name in names and prop.name not in found]
                note([prop.name for prop in open if watcher.decides(prop, before, action, after)])
                for prop in [p for p in unseen if p in affected and watcher.applies(p, after)]:
                    unseen.remove(prop)
                    self.evaluated.add(prop.name)

        walk = Walk(system, random.choice(self._starts), random, self._length, observe)
        try:
            note(monitor.on_state(walk.state))
            self.evaluated |= monitor.non_vacuous
            with suppress(_PanicError):
                self._drive(walk, scale)
                # A worker has a copy of the property.
                if any(prop.kind == RECOVERS.kind for prop in properties):
                    found |= self._recover(walk)
        except CallError as error:
            if NO_FAILURE.name in names:
                run = (*walk.run, (failed_action(error, system, walk.state), walk.state))
                failure = Failure(run, error.place, error.what, str(error))
                found[NO_FAILURE.name] = Finding(run, len(run) - 1, failure, error.is_hang)
        for local in walk.state.locals:
            self.tallies.update(OPERATIONS[e.outcome] for e in system.subject.client_events(local))
        self.steps += walk.steps_taken
        self.deepest = max(self.deepest, len(walk.run) - 1)
        return found

    def _drive(self, walk: Walk, scale: Scale | None) -> None:
        """Take the steps of a walk: a strategy for faults, and perhaps one for clients."""
        has_clients = self.adapts and self.system.subject.clients
        serves = has_clients and walk.random.random() < CLIENT_WALKS
        if scale and self._depth is None:
            walk.max_steps = int(self._length * scale.length_fraction)
        if serves:
            walk.max_steps = min(walk.max_steps, walk.random.choice(BEFORE_CLIENTS))
        with suppress(WalkEndedError):
            has_rivals = self.adapts and walk.random.random() < RIVAL_WALKS
            scheduler = Scheduler(walk, self.repertoire, scale or Scale())
            if has_rivals:
                Rivals(scheduler).run()
            elif scheduler.swarm.interleaved_delivery_probability:
                Interleaving(scheduler).run()
            else:
                Phases(scheduler).run()
            if any(prop.kind == "at_rest" for prop in self.properties):
                scheduler.come_to_rest()
        if serves:
            walk.max_steps = self._length + (walk.max_steps if self._depth is None else 0)
            with suppress(WalkEndedError):
                Clients(scheduler).run()

    def _recover(self, walk: Walk) -> dict[str, Finding]:
        """Run a recovery phase after a walk."""
        if not (ending := draw_ending(self.system, walk.state, walk.random)):
            return {}
        phase, finding = (
            Phase(self.system, walk.state, ending),
            Finding(tuple(walk.run), len(walk.run) - 1),
        )
        try:
            stall = phase.run()
        except CallError:
            # No trace has the steps of a phase. Confirming this finding raises the error again.
            return {RECOVERS.name: finding}
        self.steps += phase.walk.steps_taken
        if stall or phase.has_recovered:
            self.tallies.update({PHASES: 1, RECOVERED: int(phase.has_recovered)})
            self.evaluated.add(RECOVERS.name)
        return {RECOVERS.name: finding._replace(stall=stall)} if stall else {}
