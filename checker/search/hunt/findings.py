"""Shortens the findings of a hunt, and makes sure that those in real code repeat on fresh nodes."""

from collections import Counter
from collections.abc import Callable
from functools import cache
from random import Random

from splitbrain.errors import CallError, ModelError
from splitbrain.search.determinism import walk_again
from splitbrain.search.failure import find_failure
from splitbrain.search.hunt.hunter import Finding, Hunter
from splitbrain.search.hunt.recovery_phase import Phase, endings, first_stall
from splitbrain.search.hunt.scale import Scale
from splitbrain.search.monitor import Monitor
from splitbrain.search.repeating import TRIES, repeated
from splitbrain.search.runs import Run
from splitbrain.search.shortening import Shortener, Symptom
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.watchdog import Watchdog
from splitbrain.spec.panics import is_panic_group, no_panic

#: In real code, this many further walks try to improve on a finding that has more than SHORT steps.
RETRIES, SHORT = 600, 10
#: A hunt shortens the findings of at most this many of those walks, because each costs many walks.
SHORTENED = 5


class UnrepeatedError(ModelError):
    """A finding did not occur again."""


class Investigation:
    """Turns a finding of a hunter's last walk into the one that is reported."""

    def __init__(self, hunter: Hunter, name: str, watchdog: Watchdog) -> None:
        self._hunter, self._name, self._watchdog = hunter, name, watchdog
        self._system, self._is_live = hunter.system, not hunter.system.subject.merges_states
        named = [prop for prop in hunter.properties if prop.name == name]
        self._wanted = [no_panic(name)] if is_panic_group(name) else named or hunter.properties
        self._is_recovery = any(prop.kind == "recovery" for prop in named)
        self._objection = ""

    def conclude(self, finding: Finding) -> Finding:
        """The shortened finding. Raises UnrepeatedError."""
        if finding.failure:
            if not self.repeats(finding):
                raise UnrepeatedError(finding.failure.what)
            return finding if finding.is_hang else self._failure(finding)
        if not (self._is_recovery or (self._is_live and self._hunter.adapts)):
            return finding._replace(run=self._improved(self._shortened(finding)))
        if not (whole := self._on_fresh_nodes(finding.run)):
            raise UnrepeatedError(self._objection)
        short = self._shortened(finding)
        confirmed = (
            self._on_fresh_nodes(self._improved(short))
            or self._on_fresh_nodes(short)
            # Testing every candidate on fresh nodes is slow, and rarely necessary.
            or self._on_fresh_nodes(self._shortened(finding, self._on_fresh_nodes))
        )
        return (confirmed or whole)._replace(length=finding.length)

    def repeats(self, finding: Finding) -> bool:
        """Whether a finding also occurs on fresh nodes. A recovery phase may raise ModelError."""
        if finding.is_hang or not (self._is_live and self._hunter.adapts):
            return True
        if finding.failure:
            return any(self._fails_again(finding.run[:-1]) for _ in range(TRIES))
        return bool(self._on_fresh_nodes(finding.run))

    @property
    def objection(self) -> str:
        """How the last failed repetition differed from the finding."""
        return self._objection

    def _fails_again(self, run: Run) -> bool:
        """A rebuilt node that has diverged can seem faulty, as by answering an operation twice. A step
        at which the driver itself has failed is remembered, and so fails in every system."""
        system = self._hunter.new_system()
        monitor = Monitor(system, self._wanted, system.folds)
        try:
            return bool(find_failure(system, monitor, repeated(system, run)))
        except ModelError as error:
            return isinstance(error, CallError)

    def _failure(self, finding: Finding) -> Finding:
        system, run = self._system, self._shortened(finding)
        # A replay reports the first call that fails in the last state.
        monitor = Monitor(system, [p for p in self._wanted if p.kind != "reachable"], system.folds)
        failure = find_failure(system, monitor, run[:-1]) or finding.failure
        assert failure
        return Finding(
            failure.run, finding.length, failure, system=system if self._is_live else None
        )

    def _shortened(self, finding: Finding, check: Callable[[Run], object] = bool) -> Run:
        system, stall = self._system, finding.stall

        @cache
        def stalls(state: ClusterState) -> bool:
            if not stall or stall.ending not in endings(system, state):
                return False
            try:
                again = Phase(system, state, stall.ending).run(is_quick=True)
            except CallError:
                return False
            return bool(again and again.stage == stall.stage)

        symptom = Symptom(self._hunter.monitor.sharing(self._wanted), finding.failure, check)
        if stall:
            monitor = self._hunter.monitor.sharing(())
            symptom = Symptom(monitor, None, lambda run: stalls(run[-1][1]) and check(run))
        by_origin = self._is_live and self._hunter.adapts
        return Shortener(system, finding.run, symptom).prune(self._watchdog, by_origin)

    def _improved(self, run: Run) -> Run:
        """Look for the same finding in walks that have only some of its timeouts and faults.

        Removing steps cannot always do this: without an early election, another node would lead.
        """
        hunter, left = self._hunter, SHORTENED
        for number in range(RETRIES if self._is_live else 0):
            if len(run) - 1 <= SHORT or not left or self._watchdog.stop_reason():
                break
            random, used = Random(number), Counter(action.name for action, _ in run[1:])
            counts = {event: random.randint(1, count) for event, count in used.items()}
            most = {event: counts.get(event.name, 0) for event in hunter.repertoire.events}
            scale = Scale(max_occurrences=most)
            found = hunter.walk_with(random, [self._name], scale).get(self._name)
            if found and (hunter.adapts or found.length < len(run) + SHORT):
                run, left = min(run, self._shortened(found), key=len), left - hunter.adapts
        return run

    def _on_fresh_nodes(self, run: Run) -> Finding | None:
        """The run in a new system in which it has the same finding, if one of a few tries does.

        Raises ModelError if the recovery phase does so in each try that reaches it.
        """
        errors, has_recovered = list[ModelError](), False
        for _ in range(TRIES):
            system = self._hunter.new_system()
            try:
                again = repeated(system, run)
                walk_again(system, self._wanted[0], again)
                if self._is_live:
                    system.subject.confirm([system.from_start(again)], False)
            except ModelError as error:
                self._objection = str(error)
                continue
            try:
                if not self._is_recovery or first_stall(system, again[-1][1]):
                    return Finding(again, len(run) - 1, system=system)
            except ModelError as error:
                errors.append(error)
                continue
            self._objection = "a stuck cluster recovered when its run was repeated"
            has_recovered = True
        if errors and not has_recovered:
            raise errors[0]
        return None
