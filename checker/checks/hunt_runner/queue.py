"""Accepts the findings of a hunt in the order of their walks, whichever process has taken them."""

from collections import defaultdict
from collections.abc import Sequence

from splitbrain.checks.hunt_runner.findings import Findings, unrepeated_finding
from splitbrain.checks.hunt_runner.workers import WorkerReport
from splitbrain.errors import ModelError
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.hunt.causes import Sighting
from splitbrain.search.hunt.findings import UnrepeatedError
from splitbrain.search.hunt.hunter import Hunter
from splitbrain.search.hunt.modes import Mode
from splitbrain.search.hunt.statistics import UNREPEATED
from splitbrain.search.hunt.trial import Finding
from splitbrain.search.hunt_outcome import Unrepeated
from splitbrain.search.repeating import FRESH_NODE_TRIES
from splitbrain.search.request import Until
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.spec.properties import Property
from splitbrain.spec.real_code.recovery import RECOVERS, is_stall_group


class FindingQueue:
    """The findings that wait for earlier walks. Each is found again before it joins `findings`."""

    def __init__(
        self,
        hunter: Hunter,
        findings: Findings,
        wanted: Sequence[Property],
        *,
        goals: tuple[str, ...],
        mode: Mode,
        until: Until,
        model_name: str,
    ) -> None:
        self._hunter = hunter
        self.findings = findings
        self._wanted = wanted
        self._goals = goals
        self._mode = mode
        self._until = until
        self._model_name = model_name
        self._witness_names = {prop.name for prop in wanted if prop.kind == "reachable"}
        #: The findings that wait for earlier walks, by the number of their walk and their name. Each
        #: has the form in which it is reported if its walk does not repeat.
        self._pending: dict[int, dict[str, Unrepeated]] = defaultdict(dict)
        #: The stuck clusters that wait in the same way, by the number of their walk.
        self._sightings: dict[int, Sighting] = {}
        #: The message of a failure in a worker, which may not recur in this process.
        self._worker_failure = ""
        self.unrepeated: dict[str, Unrepeated] = {}

    def add_own_walk(self, number: int, found: dict[str, Finding]) -> None:
        """Add the results of the walk that this process has just taken."""
        for name, finding in found.items():
            objection = "its walk took other steps when it was repeated"
            self._pending[number][name] = unrepeated_finding(name, finding, objection)
        self._sightings.update({each.walk: each for each in self._hunter.take_sightings()})

    def add_report(self, report: WorkerReport) -> None:
        """Add the results of a worker."""
        for found in report.found:
            self._pending[report.last_walk][found.name] = found
        self._sightings.update({each.walk: each for each in report.sightings})
        self._worker_failure = report.failure or self._worker_failure
        for unrepeated in report.unrepeated:
            self._count_unrepeated(unrepeated)

    def final_walks(self) -> list[int]:
        """The walks with a waiting finding that would end the hunt."""
        return [n for n, names in self._pending.items() if any(map(self._is_final, names))]

    def unexamined(self, max_walks: int) -> set[str]:
        """The properties of the findings that still wait, within this many walks."""
        pending = [each for number, each in self._pending.items() if number < max_walks]
        return {each.property_name for found in pending for each in found.values()}

    def _recovery_names(self) -> list[str]:
        return [prop.name for prop in self._wanted if prop.kind == RECOVERS.kind]

    def _is_final(self, name: str) -> bool:
        """Whether this finding ends the hunt."""
        if name == NO_FAILURE.name:
            return True
        return self._until == "violated" and name not in self._witness_names

    def _is_decided(self, prop: Property) -> bool:
        if prop.kind == RECOVERS.kind:
            return any(map(is_stall_group, self.findings))
        return prop.name in self.findings

    def accept_before(self, first_unfinished: int) -> StopReason | None:
        """Accept the findings of the walks before this one. Returns why they end the hunt, if so."""
        decidable = [prop for prop in self._wanted if prop.name not in self._goals]
        may_end_early = decidable and self._until != "explored"
        for number in sorted({*self._pending, *self._sightings}):
            if number >= first_unfinished:
                break
            if sighting := self._sightings.pop(number, None):
                self._examine_cause(sighting)
            for name, fallback in sorted(self._pending[number].items()):
                if name not in self.findings:
                    self._accept(number, name, fallback)
            # If a limit interrupts the lines above, the findings remain as unexamined ones.
            del self._pending[number]
            if any(map(self._is_final, self.findings)):
                return StopReason("violated")
            if may_end_early and all(map(self._is_decided, decidable)):
                return StopReason("decided" if self._witness_names else "violated")
        return None

    def _examine_cause(self, sighting: Sighting) -> None:
        """Add a finding with a known symptom, if the earlier ones do not explain it."""
        if not self.findings.suggests_another_cause(sighting):
            return
        found = self._hunter.walk(sighting.walk, self._recovery_names(), counts=False)
        # The cluster may recover in a whole phase.
        if finding := found.get(sighting.symptom):
            self.confirm(sighting.symptom, finding)

    def _accept(self, number: int, name: str, fallback: Unrepeated) -> None:
        try:
            finding = self._found_again(number, name)
        except UnrepeatedError:
            if not self._mode.tolerates_unrepeated:
                raise
            self._count_unrepeated(fallback)
            return
        self.confirm(name, finding)

    def confirm(self, name: str, finding: Finding) -> None:
        """A hunt on live nodes continues if the finding does not repeat."""
        try:
            self.findings.add(self._hunter, name, finding)
        except UnrepeatedError as error:
            if not self._mode.tolerates_unrepeated:
                raise
            self._count_unrepeated(unrepeated_finding(name, finding, str(error)))
            # Later walks would otherwise reuse the results that did not repeat.
            self._hunter.renew()

    def _count_unrepeated(self, unrepeated: Unrepeated) -> None:
        self._hunter.statistics.tallies[UNREPEATED] += 1
        self.unrepeated.setdefault(unrepeated.name, unrepeated)

    def _found_again(self, number: int, name: str) -> Finding:
        names = [name]
        if is_stall_group(name):
            names = self._recovery_names()
        tries = FRESH_NODE_TRIES if self._mode.has_live_nodes else 1
        for _ in range(tries):
            if finding := self._hunter.walk(number, names, counts=False).get(name):
                return finding
            self._hunter.renew()
        if name == NO_FAILURE.name and self._worker_failure:
            raise ModelError(
                f"{self._worker_failure}\n  This did not recur when the walk was repeated."
            )
        raise UnrepeatedError(
            f"{self._model_name} is not deterministic: walk {number + 1}"
            f" violated {names[0]} only once. Look for clocks, random numbers and set order"
        )
