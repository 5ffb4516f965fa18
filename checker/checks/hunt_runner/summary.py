"""Puts the statistics of a hunt into words."""

from collections.abc import Iterator, Mapping

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.checks.vacuity import why_infallible
from splitbrain.search.api import ENDLESS
from splitbrain.search.hunt.modes import Mode
from splitbrain.search.hunt.recovery.failover_scope import obstacle
from splitbrain.search.hunt.recovery.progress import LEADER
from splitbrain.search.hunt.sampling.suspicions import needs_every_step
from splitbrain.search.hunt.self_test import SelfTest
from splitbrain.search.hunt.statistics import (
    ACCEPTED,
    DISMISSED,
    FAILOVERS,
    OPERATIONS,
    PHASES,
    RECOVERED,
    RECOVERY_STEPS,
    SAMPLED,
    UNCHECKED,
    UNEXAMINED,
    UNREPEATED,
    Statistics,
)
from splitbrain.search.hunt.trial import Finding
from splitbrain.search.hunt_outcome import HuntOutcome, Unrepeated
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.semantics.system import System
from splitbrain.spec.parameters import value_text
from splitbrain.spec.real_code.recovery import election_rounds, needs_leader
from splitbrain.traces.wording.scope import amount, counted, listed

#: The note that follows the count of findings that did not repeat.
CAUSES = (
    "the usual causes are garbage collection, global state, uncontrolled clocks and random numbers,"
    " and threads"
)
#: The one reason for an untested failover against which further walks may help.
NO_FAILOVER = "no recovery phase could crash its leader; try more walks or crashes"


@attrs.frozen(kw_only=True)
class HuntSummary:
    """The state of a hunt that has ended."""

    plan: Plan
    system: System
    stopped: StopReason | None
    statistics: Statistics
    self_test: SelfTest
    mode: Mode
    #: Whether shortening ran out of time.
    lacked_time: bool
    #: One example for each name.
    unrepeated: list[Unrepeated]
    #: The names that have a confirmed finding.
    confirmed_names: set[str]
    #: The properties that a walk has violated, but whose finding was not examined.
    unexamined: set[str]
    #: A sentence for each saved run that should have been tested, but could not be followed.
    unfollowed: list[str]
    accepted: int
    notes_on_saved_runs: list[str]
    #: The `reachable` properties that some walk must meet.
    goals: tuple[str, ...] = ()
    #: By how much the limit on walks was raised, for lack of evidence.
    further_walks: int = 0

    def outcome(self, unevaluated: list[str]) -> HuntOutcome:
        """The facts for a gate.

        Args:
            unevaluated: A note for each property that never applied.
        """
        unrepeated = [each for each in self.unrepeated if each.name not in self.confirmed_names]
        gaps = (*self.missing_evidence(), *self.lasting_gaps(), *unevaluated, *self.unfollowed)
        return HuntOutcome(
            tuple(unrepeated), gaps, self.accepted, self._shortfall(), self.untested_failover()
        )

    def untested_failover(self) -> str:
        """Why no recovery phase has crashed a leader; "" if one has, or if nobody ever leads."""
        statistics = self.statistics
        if not self.mode.tests_adapter or statistics.tallies[FAILOVERS]:
            return ""
        recovery = self.plan.subject.recovery
        if not (statistics.has_seen_leader or (recovery and needs_leader(recovery))):
            return ""
        if recovery and all(prop.kind != "recovery" for prop in self.plan.properties):
            return "the property recovers was not selected"
        return obstacle(self.system) or NO_FAILOVER

    def _shortfall(self) -> str:
        requested = self.plan.request.limits.walks
        taken = self.statistics.walks
        ran_out_of_time = self.stopped is not None and self.stopped.kind == "time"
        if not ran_out_of_time or requested == ENDLESS or taken >= requested:
            return ""
        return f"the time limit ended it after only {taken:,} of {counted(requested, 'walks')}"

    def _needs_leader(self) -> bool:
        recovery = self.plan.subject.recovery
        if recovery is not None and recovery.election:
            return True
        # A user's property may read any field, whichever it declares.
        may_read_leads = any(
            prop.triggers is None or "leads" in prop.triggers
            for prop in self.plan.properties
            if prop.kind != "recovery"
        )
        return may_read_leads and self.statistics.shows_leaders

    def _lacks_deliveries(self) -> bool:
        handlers = self.system.event_names.of_handlers
        can_receive = any(handler.kind == "deliver" for handler in handlers)
        return can_receive and len(self.system.ids) > 1 and not self.statistics.has_seen_delivery

    def missing_evidence(self) -> Iterator[str]:
        """The gaps that one further walk could close."""
        statistics = self.statistics
        if not statistics.coverage:
            yield "no walk took a step"
        if self._needs_leader() and not statistics.has_seen_leader:
            yield "no walk elected a leader"
        if self._lacks_deliveries():
            yield "no message was delivered to another node and handled"
        if not statistics.has_seen_change:
            yield "no view ever changed"
        if self.plan.subject.clients and not statistics.tallies[OPERATIONS["done"]]:
            yield "no operation of a client was answered"
        elif statistics.read_outcomes and "done" not in statistics.read_outcomes:
            yield "no read of a client was answered"
        for name in self.goals:
            if name not in statistics.evaluated:
                yield f"no walk reached {name}"

    def lasting_gaps(self) -> Iterator[str]:
        """The gaps against which further walks do not help."""
        statistics = self.statistics
        properties = self.plan.properties
        if not properties:
            yield "no property was checked"
        for prop in properties:
            if prop.is_progress:
                yield f"a hunt cannot check {prop.name}"
            if reason := why_infallible(self.system, prop):
                yield reason
        if 2 * statistics.tallies[UNCHECKED] > statistics.walks:
            yield "most histories were too long for the linearizability test"
        if self.self_test.is_stuck:
            yield "a cluster without faults made no progress"
        if self.self_test.mostly_diverges:
            yield "most runs do not repeat, so a finding could not be confirmed"
        for name in sorted(self.unexamined):
            yield f"the hunt ended before it had examined a violation of {name}"

    def notes(self, findings: Mapping[str, Finding]) -> Iterator[str]:
        """The statistics in words."""
        tallies = self.statistics.tallies
        yield from self.self_test.warnings.values()
        yield from self.notes_on_saved_runs
        if self.further_walks:
            requested = self.plan.request.limits.walks
            yield (
                f"{amount(requested, 'walks')} had not exercised the code, so the hunt allowed"
                f" {amount(self.further_walks, 'further walks')}"
            )
        if self.accepted:
            yield (
                f"accepted findings that still occur: {self.accepted}; walks met them"
                f" {amount(tallies[ACCEPTED], 'times')}"
            )
        if any(finding.system and not finding.failure for finding in findings.values()):
            yield "traces were confirmed on long-lived nodes"
        may_save = self.plan.request.search == "hunt" and self.plan.subject.can_export
        if self.lacked_time and may_save and not self.plan.continues_a_run:
            yield (
                "shortening ended early: to continue it, save the runs with --findings DIR and repeat"
                " that command, which then spends its whole --time-limit on them"
            )
        elif self.lacked_time:
            yield "shortening ended early: for shorter traces, raise --time-limit"
        yield from self._notes_on_periodic_elections(findings)
        if self.mode.varies_scope:
            yield from self._notes_on_settings(findings)
        if tallies[SAMPLED]:
            yield from self._notes_on_samples()
        if tallies[PHASES]:
            note = (
                f"recovery: {tallies[RECOVERED]:,} of {counted(tallies[PHASES], 'phases')}"
                " made progress"
            )
            if tallies[FAILOVERS]:
                note += f"; {tallies[FAILOVERS]:,} tested a failover"
            if tallies[SAMPLED]:
                note += (
                    f"; with those in the driver, phases took"
                    f" {counted(tallies[RECOVERY_STEPS], 'steps')}"
                )
            yield note
        if self.plan.subject.clients:
            answered = tallies[OPERATIONS["done"]]
            refused = tallies[OPERATIONS["refused"]]
            unknown = tallies[OPERATIONS["called"]] - answered - refused
            yield f"client operations: {answered:,} answered, {refused:,} refused, {unknown:,} unknown"
        if tallies[UNCHECKED]:
            yield (
                f"unchecked histories, which were too long for the linearizability test:"
                f" {tallies[UNCHECKED]:,}; --requests shortens them"
            )
        if tallies[UNREPEATED]:
            note = f"{amount(tallies[UNREPEATED], 'findings')} did not repeat on fresh nodes"
            yield f"{note}, such as {self.unrepeated[0].description}"
            yield CAUSES

    def _notes_on_periodic_elections(self, findings: Mapping[str, Finding]) -> Iterator[str]:
        recovery = self.plan.subject.recovery
        stages = [finding.stall.stage for finding in findings.values() if finding.stall]
        if recovery and not recovery.election and LEADER in stages:
            yield (
                f"if a failover takes more than"
                f" {counted(election_rounds(recovery), 'ticks')}, raise `rounds`"
                " in Recovery; if the code promises none, set needs_all=True"
            )

    def _notes_on_samples(self) -> Iterator[str]:
        statistics = self.statistics
        tallies = statistics.tallies
        properties = [p for p in self.plan.properties if p.kind in ("invariant", "step")]
        unsampled = [prop.name for prop in properties if needs_every_step(prop)]
        seen = listed(
            [*unsampled, "nodes that are down", "violations that end between two samples"]
        )
        yield (
            f"the driver ran {amount(f'{tallies[SAMPLED]:,}', 'walks')}, whose states were sampled. The"
            f" other {statistics.walks - tallies[SAMPLED]:,} were checked after every step, and only"
            f" they can see {seen}; SPLITBRAIN_PLANS=0 checks all walks in that way"
        )
        if tallies[DISMISSED]:
            yield f"suspicious samples that were no violation within the scope: {tallies[DISMISSED]:,}"
        if tallies[UNEXAMINED]:
            names = ", ".join(sorted({name.partition(" ")[0] for name in statistics.unexamined}))
            yield (
                f"suspicious samples that were not checked, because they resemble checked ones:"
                f" {tallies[UNEXAMINED]:,} ({names})"
            )

    def _notes_on_settings(self, findings: Mapping[str, Finding]) -> Iterator[str]:
        for name, finding in findings.items():
            if finding.settings:
                # Shortening may have had no time to try the defaults.
                verb = "uses" if self.lacked_time else "needs"
                values = [f"{key}={value_text(value)}" for key, value in finding.settings.items()]
                yield f"the run of {name} {verb} {', '.join(values)}"
        parameters = self.plan.model.parameters()
        names = [
            parameter.name
            for parameter in parameters
            if parameter.name == "nodes" or not parameter.bounds
        ]
        if varied := [name for name in names if name in self.statistics.varied]:
            yield f"parameters that varied: {', '.join(varied)}"
        if fixed := [name for name in names if name not in self.statistics.varied]:
            yield f"parameters that never varied: {', '.join(fixed)}"
