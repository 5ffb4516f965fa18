"""The work that a check has left to do, as frozen data."""

from enum import StrEnum

import attrs

from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report
from splitbrain.spec.properties import Property


class Purpose(StrEnum):
    """What a job finds out. Checkpoints store the values."""

    #: The verdicts of the properties as the user has asked for them.
    ASKED = "asked"
    #: The same with fading crashes, because a counterexample keeps hearing from a dead node.
    DEAD_SENDERS = "dead-senders"
    #: Whether goals are also reached if any delivery may be the last copy of its message.
    LAST_COPIES = "last-copies"
    #: Whether properties also hold in forms that do not trust what a crashed node shows.
    CRASHED_NODES = "crashed-nodes"


@attrs.frozen
class Job:
    """Some properties to decide under one fault model."""

    purpose: Purpose
    plan: Plan

    @property
    def named(self) -> set[Property]:
        """The properties of the check that cannot hold while this job waits."""
        if self.purpose is Purpose.CRASHED_NODES:
            return {form.origin for form in self.plan.properties if form.origin}
        return {*self.plan.properties}


@attrs.frozen
class Agenda:
    """The state of a check between two searches."""

    plan: Plan
    #: The first one runs next.
    waiting: tuple[Job, ...]
    #: The results so far. They are provisional until `report_of` has granted them.
    report: Report | None = None

    def next_job(self) -> Job | None:
        """None if the check is over."""
        if self.report and (self.report.exploration.interrupted or self.report.exploration.failure):
            return None
        return self.waiting[0] if self.waiting else None


def first_agenda(plan: Plan) -> Agenda:
    return Agenda(plan, (Job(Purpose.ASKED, plan),))
