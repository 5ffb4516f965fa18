"""Turns the finding of a walk into the one that is reported: confirmed on fresh nodes, and short."""

from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from functools import cache, partial
from random import Random

from splitbrain.errors import CallError, ModelError
from splitbrain.search.determinism import walk_again
from splitbrain.search.failure import find_failure
from splitbrain.search.hunt.baseline import Signature
from splitbrain.search.hunt.hunter import Hunter, anomaly_in
from splitbrain.search.hunt.progress import ProgressTest, symptom_of
from splitbrain.search.hunt.recovery.endings import endings
from splitbrain.search.hunt.recovery.failover import FailoverPhase
from splitbrain.search.hunt.recovery.phase import Phase, Stall
from splitbrain.search.hunt.recovery.stalls import first_stall
from splitbrain.search.hunt.scale import Scale
from splitbrain.search.hunt.testbeds import Testbed
from splitbrain.search.hunt.trial import Finding
from splitbrain.search.monitor import Monitor
from splitbrain.search.repeating import FRESH_NODE_TRIES, repeated
from splitbrain.search.shortening import Shortener, Symptom, transplanted
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.real_code.panics import is_panic_group, no_panic
from splitbrain.spec.real_code.recovery import RECOVERS, is_stall_group

#: In real code, this many further walks look for a simpler run with the same finding.
EXTRA_WALKS = 600
#: A run of this length with default settings gets no further walks.
SHORT_RUN_STEPS = 10
#: The probability that such a walk keeps a setting of the finding.
KEEP_SETTING_PROBABILITY = 0.7

#: Returns True once shortening must end.
StopTest = Callable[[], bool]


class UnrepeatedError(ModelError):
    """A finding did not occur again."""


class Investigation:
    """Call `confirm`, then `shorten` and `try_other_walks`. Those two resume where they stopped."""

    def __init__(self, hunter: Hunter, name: str, finding: Finding) -> None:
        """name, finding: an item of the result of `Hunter.walk`."""
        self._hunter = hunter
        self.name = name
        self._properties = _properties_named(hunter, name)
        #: The best finding so far, which may be reported at any time after `confirm`.
        self.result = finding
        #: Whether `shorten` has run to its end.
        self.is_shortened = finding.is_hang
        # The same run as `result`, in the testbed in which shortening takes place.
        self._draft = finding
        self._testbed = finding.testbed
        self._mode = hunter.mode
        # Other findings are confirmed after the search, where nondeterminism is an error.
        self._needs_fresh_nodes = self._mode.tolerates_unrepeated or is_stall_group(name)
        #: Shortening keeps this kind of anomaly, because another kind may be an accepted one.
        self._anomaly = ""
        if any(accepted.name == name for accepted in hunter.baseline.signatures):
            self._anomaly = anomaly_in(self._testbed.system, self._properties[0], finding.run)
        self._objection = ""
        self._extra_walks = 0
        self._alternatives = 0

    @property
    def ingredients(self) -> frozenset[str]:
        """Those of the result: see `Signature`."""
        draft = self._draft
        return Signature.of("", "", draft.run, draft.settings, self._testbed.table).ingredients

    def confirm(self) -> None:
        """Repeat the finding on fresh nodes. Raises UnrepeatedError, or the ModelError of a phase."""
        finding = self._draft
        if finding.objection:
            raise UnrepeatedError(finding.objection)
        is_suspect = self._mode.tolerates_unrepeated and not finding.is_hang
        repetitions = (self._fails_again() for _ in range(FRESH_NODE_TRIES))
        if finding.failure and is_suspect and not any(repetitions):
            raise UnrepeatedError(finding.failure.what)
        if not self._adopt(finding, self._testbed):
            raise UnrepeatedError(self._objection)

    def shorten(self, must_stop: StopTest) -> None:
        """Remove steps, and return settings to their defaults."""
        if self.is_shortened:
            return
        finding, testbed = self._simplified(self._draft, self._testbed, must_stop)
        if _size(finding) < _size(self._draft) and not self._adopt(finding, testbed):
            # Testing every candidate on fresh nodes is slow, and rarely necessary.
            finding = self._pruned(self._draft, self._testbed, must_stop, confirms_each=True)
            self._adopt(finding, self._testbed)
        self.is_shortened = not must_stop()

    @property
    def wants_other_walks(self) -> bool:
        """Whether `try_other_walks` has work left."""
        draft = self._draft
        if draft.failure or self._alternatives >= self._mode.max_alternatives:
            return False
        if self._hunter.baseline.signatures:
            # Another walk might replace a new finding by an accepted one.
            return False
        if len(draft.run) - 1 <= SHORT_RUN_STEPS and not draft.settings:
            return False
        return self._extra_walks < EXTRA_WALKS

    def try_other_walks(self, must_stop: StopTest) -> None:
        """Look for the same finding in walks with only some of its settings, timeouts and faults.

        Removing steps cannot always do this: without an early election, another node would lead.
        """
        while self.wants_other_walks and not must_stop():
            found, testbed = self._extra_walk()
            if found is None:
                continue
            is_much_longer = found.original_length >= len(self._draft.run) + SHORT_RUN_STEPS
            if is_much_longer and not self._mode.shortens_long_alternatives:
                continue
            self._alternatives += 1
            found, testbed = self._simplified(found, testbed, must_stop)
            if _size(found) < _size(self._draft) and not must_stop():
                self._adopt(found, testbed)

    def _extra_walk(self) -> tuple[Finding | None, Testbed]:
        random = Random(self._extra_walks)
        self._extra_walks += 1
        settings = {
            name: value
            for name, value in self._draft.settings.items()
            if random.random() < KEEP_SETTING_PROBABILITY
        }
        testbed = self._hunter.testbed(settings)
        used = Counter(action.name for action, _ in self._draft.run[1:])
        allowed = {name: random.randint(1, count) for name, count in used.items()}
        occurrences = {event: allowed.get(event.name, 0) for event in testbed.table.events}
        scale = Scale(max_occurrences=occurrences, is_binding=True)
        names = [prop.name for prop in self._properties]
        return self._hunter.extra_walk(random, names, testbed, scale).get(self.name), testbed

    # -- shortening ------------------------------------------------------------------------

    def _simplified(
        self, finding: Finding, testbed: Testbed, must_stop: StopTest
    ) -> tuple[Finding, Testbed]:
        # Settings go first, because they matter most to a reader if time runs out.
        finding, testbed = self._with_fewer_settings(finding, testbed, must_stop)
        while True:
            pruned = self._pruned(finding, testbed, must_stop)
            finding, testbed = self._with_fewer_settings(pruned, testbed, must_stop)
            if finding.settings == pruned.settings:
                return finding, testbed

    def _with_fewer_settings(
        self, finding: Finding, testbed: Testbed, must_stop: StopTest
    ) -> tuple[Finding, Testbed]:
        for dropped in list(finding.settings):
            if must_stop():
                break
            settings = {name: value for name, value in finding.settings.items() if name != dropped}
            other = self._hunter.testbed(settings)
            run = transplanted(other.system, finding.run, self._symptom(finding, other))
            if run:
                finding = finding._replace(run=run, settings=settings)
                testbed = other
        return finding, testbed

    def _pruned(
        self, finding: Finding, testbed: Testbed, must_stop: StopTest, confirms_each: bool = False
    ) -> Finding:
        symptom = self._symptom(finding, testbed)
        if confirms_each:
            quick_check = symptom.check
            symptom = symptom._replace(
                check=lambda run: (
                    quick_check(run) and self._on_fresh_nodes(finding._replace(run=run))
                )
            )
        is_claimed = self._hunter.is_claimed
        if is_claimed and not finding.failure:
            # Without its restart, a crash may be beyond the claim.
            has_symptom = symptom.check
            prop = self._properties[0]
            symptom = symptom._replace(check=lambda run: is_claimed(prop, run) and has_symptom(run))
        shortener = Shortener(testbed.system, finding.run, symptom)
        run = shortener.prune(must_stop, by_origin=self._mode.shortens_by_origin)
        return finding._replace(run=run)

    def _symptom(self, finding: Finding, testbed: Testbed) -> Symptom:
        if self._lacks_progress(finding):
            return symptom_of(testbed.system, self._properties[0])
        monitor = testbed.watcher.monitor
        stall = finding.stall
        if stall is None:
            symptom = Symptom(monitor.sharing(self._properties), finding.failure)
            if not self._anomaly:
                return symptom
            anomaly = partial(anomaly_in, testbed.system, self._properties[0])
            return symptom._replace(check=lambda run: anomaly(run) == self._anomaly)
        stalls_alike = cache(lambda state: _stalls_alike(testbed.system, state, stall))
        return Symptom(monitor.sharing(()), check=lambda run: stalls_alike(run[-1][1]))

    def _lacks_progress(self, finding: Finding) -> bool:
        return not finding.failure and self._properties[0].is_progress

    # -- confirmation ----------------------------------------------------------------------

    def _adopt(self, finding: Finding, testbed: Testbed) -> bool:
        """Make a finding the result, unless it does not repeat."""
        result: Finding | None = finding
        if finding.failure:
            result = self._as_replay_reports_it(finding, testbed.system)
        elif self._lacks_progress(finding):
            test = ProgressTest(testbed.system, self._properties[0])
            result = finding._replace(recovery=test.violation(finding.run))
        elif self._needs_fresh_nodes:
            result = self._on_fresh_nodes(finding)
        if result is None:
            return False
        self.result = result._replace(original_length=self.result.original_length)
        self._draft = finding
        self._testbed = testbed
        return True

    def _as_replay_reports_it(self, finding: Finding, system: System) -> Finding:
        """A replay reports the first call that fails in the last state, which may be another one."""
        if self._mode.has_live_nodes:
            finding = finding._replace(system=system)
        if finding.is_hang:
            return finding
        properties = [prop for prop in self._properties if prop.kind != "reachable"]
        failure = find_failure(system, Monitor(system, properties, system.folds), finding.run[:-1])
        if failure is None:
            # The result keeps the run, and so the system, in which the failure was seen.
            return finding if finding.run is self.result.run else self.result
        return finding._replace(run=failure.run, failure=failure)

    def _fails_again(self) -> bool:
        """A rebuilt node that has diverged can seem faulty, as by answering an operation twice."""
        system = self._hunter.new_system(**self._draft.settings)
        monitor = Monitor(system, self._properties, system.folds)
        try:
            return bool(find_failure(system, monitor, repeated(system, self._draft.run[:-1])))
        except ModelError as error:
            # A step at which the driver itself has failed is remembered, and fails in every system.
            return isinstance(error, CallError)

    def _on_fresh_nodes(self, finding: Finding) -> Finding | None:
        """Repeat a finding in a new system. Returns None if a few tries all fail.

        Raises ModelError if the recovery phase does so in each try that reaches it.
        """
        errors: list[ModelError] = []
        has_recovered = False
        for _ in range(FRESH_NODE_TRIES):
            system = self._hunter.new_system(**finding.settings)
            try:
                run = repeated(system, finding.run)
                walk_again(system, self._properties[0], run)
                if self._mode.has_live_nodes:
                    system.subject.confirm([system.from_start(run)], exhaustive=False)
            except ModelError as error:
                self._objection = str(error)
                continue
            if not is_stall_group(self.name):
                return finding._replace(run=run, system=system)
            try:
                stall = first_stall(system, run[-1][1], lambda stall: stall.group == self.name)
            except ModelError as error:
                errors.append(error)
                continue
            if stall:
                return finding._replace(run=run, system=system, stall=stall)
            self._objection = "a stuck cluster recovered when its run was repeated"
            has_recovered = True
        if errors and not has_recovered:
            raise errors[0]
        return None


def _properties_named(hunter: Hunter, name: str) -> list[Property]:
    if is_panic_group(name):
        return [no_panic(name)]
    if is_stall_group(name):
        return [prop for prop in hunter.properties if prop.kind == RECOVERS.kind]
    # A failure has no property of its own, and may occur in any.
    return [prop for prop in hunter.properties if prop.name == name] or list(hunter.properties)


def _size(finding: Finding) -> tuple[int, int]:
    """A sort key by which the simpler finding is smaller."""
    return len(finding.settings), len(finding.run)


def _stalls_alike(system: System, state: ClusterState, stall: Stall) -> bool:
    """Whether a brief phase after a state has the symptom of a stall."""
    core = tuple(node for node in stall.ending.core if node < len(system.ids))
    phase_class = FailoverPhase if stall.is_in_failover else Phase
    for ending in endings(system, state):
        if ending.core != core:
            continue
        with suppress(CallError):
            other = phase_class(system, state, ending).run(is_brief=True)
            if other and other.group == stall.group:
                return True
    return False
