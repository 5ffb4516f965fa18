"""The state of a check between two searches, as frozen data: its jobs, and its results so far."""

from collections.abc import Iterable, Mapping
from enum import StrEnum
from functools import cached_property
from typing import Any

import attrs

from splitbrain.checks.execution.tally import Tally
from splitbrain.checks.plan import Groups, Plan
from splitbrain.checks.planner import PlannedSearch, SearchSchedule, plan_searches
from splitbrain.checks.report import Report, Seconds
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SET_NETWORK
from splitbrain.semantics.calls.beginnings import process_ids
from splitbrain.semantics.calls.merged_views import Declaration
from splitbrain.spec.locality import Fields
from splitbrain.spec.properties import Property


class Purpose(StrEnum):
    """What a job finds out. Checkpoints store the values."""

    #: The verdicts of the properties as the user has asked for them.
    ASKED = "asked"
    #: Those verdicts with fading crashes, because a counterexample keeps hearing from a dead node.
    DEAD_SENDERS = "dead-senders"
    #: Whether goals are also reached if any delivery may be the last copy of its message.
    LAST_COPIES = "last-copies"
    #: Whether properties also hold in forms that do not trust what a crashed node shows.
    CRASHED_NODES = "crashed-nodes"
    #: A detour for the job behind it: its verdicts on a set network, which may have fewer states.
    ATTEMPT = "attempt"
    #: A detour after an attempt: whether preconditions are also reached without a duplicate.
    PRECONDITIONS = "preconditions"

    @property
    def is_detour(self) -> bool:
        return self in (Purpose.ATTEMPT, Purpose.PRECONDITIONS)


@attrs.frozen
class Turns:
    """Where an ordinary search and its attempt have last given way, in the unit of `Pace`."""

    ordinary_work: float = 0.0
    attempt_work: float = 0.0
    #: The `steady_growth` of each; None before the first attempt.
    ordinary_growth: float = 1.0
    attempt_growth: float | None = None
    #: The projected work of the whole ordinary search; None if no end is in sight.
    projected_work: float | None = None


def _as_set(names: Iterable[str]) -> frozenset[str]:
    return frozenset(names)


@attrs.frozen(kw_only=True)
class Method:
    """How a job searches, and what it has learnt not to try. A checkpoint stores every field."""

    #: As in `SearchRequest`.
    symmetry: bool = False
    reduce: frozenset[str] = attrs.field(default=frozenset(), converter=_as_set)
    reduce_when_large: frozenset[str] = attrs.field(default=frozenset(), converter=_as_set)
    #: `Plan.found_groups` by name; None until the job begins. Then whether a search has refuted them.
    groups: tuple[tuple[str, ...], ...] | None = None
    has_wrong_groups: bool = False
    #: The reductions that do not apply, each with the reason.
    dropped: Mapping[str, str] = attrs.field(factory=dict)
    #: The states of the plain search that gave way, and the reductions that were added then.
    reduced_after: int | None = None
    automatic: frozenset[str] = attrs.field(default=frozenset(), converter=_as_set)
    #: The properties that get no shortcut; see `reducing/shortcuts.py`.
    failed_shortcuts: frozenset[str] = attrs.field(default=frozenset(), converter=_as_set)
    #: See `reducing/field_inference.py`; None if the job guesses no fields.
    field_corrections: Mapping[str, Fields] | None = attrs.field(factory=dict)
    #: None once an attempt has ended by itself, so that no other follows.
    turns: Turns | None = attrs.field(factory=Turns)


@attrs.frozen
class Job:
    """Some properties to decide under one fault model. It takes one search or several."""

    purpose: Purpose
    #: As the job began. `method` has the changes since then.
    plan: Plan
    method: Method
    #: The properties without a result, and the reports on the others.
    open: tuple[Property, ...]
    reports: tuple[Report, ...] = ()
    #: For the preconditions: the report of the attempt, which waits for them.
    attempt: Report | None = None
    #: The declarations of fields that a search has relied on in vain.
    incomplete_fields: Mapping[Declaration, str] = attrs.field(factory=dict)
    #: What its searches have spent of a limit on work.
    work: int = 0
    #: Why its next search begins, for the line of progress.
    reason: str = ""

    @classmethod
    def of(cls, purpose: Purpose, plan: Plan, reason: str = "") -> Job:
        """A job that has not begun."""
        request = plan.request
        method = Method(
            symmetry=request.symmetry,
            reduce=request.reduce,
            reduce_when_large=request.reduce_when_large,
        )
        return cls(purpose, plan, method, plan.properties, reason=reason)

    def detour(self, purpose: Purpose, plan: Plan, reason: str) -> Job:
        """A job that serves this one, and knows which of its reductions apply."""
        known = self.method
        job = Job.of(purpose, plan)
        return job.retried(reason, groups=known.groups, dropped=known.dropped, turns=known.turns)

    def begun(self, **changes: Any) -> Job:
        """The job with these changes to its method, and the reductions that the planner then drops."""
        job = self.retried(self.reason, **changes)
        return job.retried(self.reason, dropped=job.schedule.dropped)

    def retried(self, reason: str, **changes: Any) -> Job:
        """The job with these changes to its method."""
        return attrs.evolve(self, method=attrs.evolve(self.method, **changes), reason=reason)

    @cached_property
    def current_plan(self) -> Plan:
        """Its plan with the reductions of its method."""
        method = self.method
        ids = {str(id): id for id in process_ids(self.plan.protocol)} if method.groups else {}
        # The checkpoint of another scope has other names. The engine refuses it.
        groups = tuple(
            tuple(ids[name] for name in group if name in ids) for group in method.groups or ()
        )
        return attrs.evolve(self.plan, found_groups=groups).searched(
            symmetry=method.symmetry,
            reduce=method.reduce,
            reduce_when_large=method.reduce_when_large,
        )

    @cached_property
    def schedule(self) -> SearchSchedule:
        return plan_searches(self.current_plan, unusable=self.method.dropped)

    def next_search(self) -> PlannedSearch:
        """The first planned search with an open property, or the only one of a job without any."""
        for search in self.schedule.searches:
            if rest := tuple(prop for prop in search.properties if prop in self.open):
                return search._replace(properties=rest)
        return self.schedule.searches[0]

    def detour_plan(self) -> Plan:
        """The plan of the next search, which a detour tries to save. It takes no detour itself."""
        plan = attrs.evolve(self.current_plan, properties=self.next_search().properties)
        return plan.searched(reduce=plan.request.reduce - {SET_NETWORK})

    @property
    def named(self) -> set[Property]:
        """The properties of the check that cannot hold while this job waits."""
        if self.purpose is Purpose.CRASHED_NODES:
            return {form.origin for form in self.plan.properties if form.origin}
        return {*self.plan.properties}


@attrs.frozen
class Agenda:
    """The jobs of a check, and its results so far."""

    plan: Plan
    #: The first one runs next.
    waiting: tuple[Job, ...]
    #: That of the jobs that have ended. Its passes are provisional until `report_of` grants them.
    report: Report | None = None
    tally: Tally = attrs.field(factory=Tally)
    seconds: Seconds = attrs.field(factory=Seconds)

    def next_job(self) -> Job | None:
        """None if the check is over."""
        if self.report and (self.report.exploration.interrupted or self.report.exploration.failure):
            return None
        return self.waiting[0] if self.waiting else None

    @property
    def main_job(self) -> Job:
        """The next job or, if that is a detour, the job that it serves."""
        return next(job for job in self.waiting if not job.purpose.is_detour)

    @property
    def is_violated(self) -> bool:
        """For the line of progress: whether an earlier search has violated an asked property."""
        job = self.main_job
        is_asked = job.purpose in (Purpose.ASKED, Purpose.DEAD_SENDERS)
        reports = job.reports if is_asked else (self.report,)
        return any(report and report.verdict is Verdict.VIOLATED for report in reports)


def first_agenda(plan: Plan) -> Agenda:
    return Agenda(plan, (Job.of(Purpose.ASKED, plan),))


def names_of(groups: Groups) -> tuple[tuple[str, ...], ...]:
    return tuple(tuple(map(str, group)) for group in groups)
