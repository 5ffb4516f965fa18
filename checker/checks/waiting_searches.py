"""Keeps a search that has given way, with its states, until its next turn.

An ordinary search and its attempt take turns, so at most one of them waits. Without it, its job begins
again, and only the time and the counts of the check differ.
"""

import gc
from typing import NamedTuple

import attrs

from splitbrain.checks.agenda import Agenda, Job, Purpose
from splitbrain.host.memory import resident
from splitbrain.search import thresholds


def is_memory_scarce(limit: int | None) -> bool:
    """Whether the states of another search should be freed for the running one."""
    return limit is not None and resident() > thresholds.KEPT_MEMORY_SHARE * limit


class _Entry[S](NamedTuple):
    #: The job of the search, and the one that it serves. They are the same for an ordinary search.
    job: Job
    main_job: Job
    search: S


class WaitingSearches[S]:
    """Those of one check."""

    def __init__(self, memory_limit: int | None) -> None:
        self._memory_limit = memory_limit
        self._entries: dict[Purpose, _Entry[S]] = {}

    def keep(self, agenda: Agenda, search: S) -> None:
        """Keep the search of the agenda's first job."""
        job = agenda.waiting[0]
        self._entries[job.purpose] = _Entry(job, agenda.main_job, search)

    def job_for(self, agenda: Agenda) -> Job:
        """The first job. An attempt becomes the waiting one, with the method that it had reached."""
        if not all(_is_same(each.main_job, agenda.main_job) for each in self._entries.values()):
            self._clear()
        job = agenda.waiting[0]
        entry = self._entries.get(job.purpose)
        if entry and job.purpose.is_detour:
            return entry.job.retried(job.reason, turns=job.method.turns)
        return job

    def take(self, job: Job) -> S | None:
        """Remove and return the waiting search for the result of `job_for`."""
        entry = self._entries.pop(job.purpose, None)
        return entry and entry.search

    def make_room(self) -> None:
        """Discard them if the running search may need their memory."""
        if self._entries and is_memory_scarce(self._memory_limit):
            self._clear()

    def _clear(self) -> None:
        if self._entries:
            self._entries.clear()
            # Their tables are in reference cycles.
            gc.collect()


def _is_same(first: Job, second: Job) -> bool:
    """Whether two jobs have the same next search."""
    method = attrs.evolve(first.method, turns=second.method.turns)
    return first.plan is second.plan and first.open == second.open and method == second.method
