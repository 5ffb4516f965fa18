"""Stores the agenda in each checkpoint, so that a resumed check goes on with the same job and method.

A checkpoint has no verdict, and cannot remove a job. The search that has given a result keeps its
directory, and the next one writes to a subdirectory. A resumed check loads each of them in turn, and
confirms it like any other search. It thus derives the same results, and the same jobs that test them.
"""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from functools import cache, partial
from typing import Any, Self

import attrs

from splitbrain.checks.agenda import Agenda, Job, Method, Purpose, Turns, names_of
from splitbrain.checks.execution.tally import Tally
from splitbrain.checks.execution.task import Task
from splitbrain.checks.long_search import discard_interim_checkpoint, next_checkpoint
from splitbrain.checks.pace import Pace
from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report
from splitbrain.checks.revision import attempt_for
from splitbrain.errors import AssumptionError, UsageError
from splitbrain.search.checkpoints.sharding import Sharding
from splitbrain.search.checkpoints.stage import AGENDA, SEARCH, Stage
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import DEAD_MESSAGES, SYMMETRY

_STORED_TOTALS = ("states", "pass_number", "covered_steps", "covered_if_symmetric")


class AgendaStore:
    """The checkpoints of one check, if it has any. Leaving it removes those that nobody needs."""

    def __init__(self, plan: Plan) -> None:
        self.stage = plan.request.stage or Stage()
        self._plan = plan
        self._policy = plan.request.checkpoints
        self._sharding = plan.request.sharding
        #: What the searches in the current directory are to decide.
        self._questions: list[dict[str, Any]] | None = None
        self._is_kept = False

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        is_interrupted = kind is not None and not issubclass(kind, Exception)
        if not (self._is_kept or is_interrupted):
            discard_interim_checkpoint(self._plan)

    def keep_if_unfinished(self, report: Report) -> None:
        """Keep the checkpoints if resuming the check could decide more."""
        verdicts = [result.verdict for result in report.results]
        is_open = report.exploration.halted or not verdicts or Verdict.UNDETERMINED in verdicts
        self._is_kept = bool(report.stopped) and is_open and not report.exploration.failure

    def resumed(self, agenda: Agenda) -> Agenda:
        """Call this before each search. Returns the agenda with the methods that a checkpoint has."""
        if not _is_stored(agenda.waiting[0]):
            return agenda
        # An attempt without a result shares the directory of its job.
        jobs = (
            job
            for job in _current_jobs(agenda)
            if job.purpose is not Purpose.ATTEMPT or job.reports
        )
        questions = [*map(_question, jobs)]
        is_first = self._questions is None
        if questions == self._questions:
            return agenda
        self._questions = questions
        if not is_first:
            self._advance(agenda)
        if not self.stage.stored:
            return agenda
        assert self._policy
        directory = self._policy.directory
        try:
            stored = self.stage.stored[AGENDA]
            if is_first and stored["jobs"][-1]["question"]["purpose"] != Purpose.ASKED:
                raise UsageError(
                    f"{directory}: this checkpoint belongs to a further search of a check. Resume from"
                    " the directory in which that check began"
                )
            # The engine refuses a first checkpoint of another check, and leaves it intact.
            restored = _restored(agenda, stored, is_trusted=is_first)
        except (LookupError, TypeError, ValueError) as error:
            raise AssumptionError(
                f"{directory}: this checkpoint is damaged. Start again without --resume"
            ) from error
        if restored is None:
            # Under other limits, the search before it may have decided other properties.
            self.stage.move_on()
        return restored or agenda

    def _advance(self, agenda: Agenda) -> None:
        """Leave the directory to the search that has given a result."""
        first = self._plan.request.checkpoints
        # After an unfinished search, a resumed check would derive other jobs.
        is_unfinished = agenda.report is not None and agenda.report.stopped is not None
        if self._policy and first and first.exists() and not is_unfinished:
            self._policy = next_checkpoint(self._policy, is_resumed=first.resume)
        else:
            self._policy = None
        self._sharding = _without_fallback(self._sharding)

    @property
    def has_gone_on(self) -> bool:
        """Whether the search that is about to resume had ended, because the next has a checkpoint."""
        return self.stage.is_unread and self._policy is not None and self._policy.has_next()

    def storing(self, job: Job, plan: Plan) -> Plan:
        """The plan of a search, with the current directory."""
        if not _is_stored(job):
            return plan.searched(checkpoints=None, sharding=_without_fallback(self._sharding))
        return plan.searched(checkpoints=self._policy, sharding=self._sharding)

    @contextmanager
    def describing(self, agenda: Agenda, plan: Plan, task: Task, pace: Pace) -> Iterator[None]:
        """Add the agenda, and the meaning of the states, to the checkpoints of one search."""
        with (
            self.stage.describing(AGENDA, partial(_describe_agenda, agenda, task, pace)),
            self.stage.describing(SEARCH, cache(partial(_describe_search, plan, task))),
        ):
            yield


def _is_stored(job: Job) -> bool:
    """The directory belongs to the attempt until its preconditions show whether it has a result."""
    return job.purpose is not Purpose.PRECONDITIONS


def _without_fallback(sharding: Sharding | None) -> Sharding | None:
    """A spilled search that nobody can resume needs no checkpoint of its own."""
    return sharding and attrs.evolve(sharding, fallback=None)


def _current_jobs(agenda: Agenda) -> tuple[Job, ...]:
    """The first job, and the one that it serves. The others have not begun."""
    return agenda.waiting[: 2 if agenda.waiting[0].purpose.is_detour else 1]


def _question(job: Job) -> dict[str, Any]:
    return {
        "purpose": job.purpose.value,
        "crash_mode": job.plan.environment.crash_mode,
        "open": [prop.name for prop in job.open],
    }


def _describe_agenda(agenda: Agenda, task: Task, pace: Pace) -> dict[str, Any]:
    first, *served = _current_jobs(agenda)
    jobs = [
        {"question": _question(job), "method": attrs.asdict(job.method, value_serializer=_plain)}
        for job in (first.retried("", turns=pace.turns), *served)
    ]
    return {
        "jobs": jobs,
        "tally": {name: getattr(task.meter.earlier, name) for name in _STORED_TOTALS},
    }


def _plain(_instance: object, _field: object, value: Any) -> Any:
    return sorted(value) if isinstance(value, frozenset) else value


def _describe_search(plan: Plan, task: Task) -> dict[str, Any]:
    """All that gives the stored states their meaning, besides the identity of the check."""
    groups = names_of(plan.groups) if SYMMETRY in task.reductions else ()
    inferred = task.system.merged_views.inferred
    return {
        "reductions": sorted(task.reductions),
        "groups": [[*group] for group in groups],
        "scope": {name: str(value) for name, value in plan.scope().items()},
        "properties": [prop.name for prop in plan.properties],
        "fields": {each.name: [*names] for each, names in inferred.items()},
    }


def _restored(agenda: Agenda, stored: Mapping[str, Any], *, is_trusted: bool) -> Agenda | None:
    """The agenda with the stored methods and totals; None if those belong to other jobs."""
    jobs = _current_jobs(agenda)
    entries = [*stored["jobs"]]
    attempt = entries.pop(0) if len(entries) > len(jobs) else None
    if not is_trusted and not _match(jobs, entries):
        return None
    restored = [
        _with_method(job, entry["method"]) for job, entry in zip(jobs, entries, strict=True)
    ]
    if attempt:
        restored.insert(0, _with_method(attempt_for(restored[0]), attempt["method"]))
    totals = Tally(**stored["tally"])
    tally = attrs.evolve(
        agenda.tally,
        states=totals.states,
        pass_number=totals.pass_number,
        covered_steps={**agenda.tally.covered_steps, **totals.covered_steps},
        covered_if_symmetric={**agenda.tally.covered_if_symmetric, **totals.covered_if_symmetric},
    )
    return attrs.evolve(agenda, waiting=(*restored, *agenda.waiting[len(jobs) :]), tally=tally)


def _match(jobs: tuple[Job, ...], entries: list[Any]) -> bool:
    """Whether the stored jobs ask the same questions. A release may have stored only a part of each."""
    if len(jobs) != len(entries):
        return False
    pairs = zip(jobs, entries, strict=True)
    return all(entry["question"].items() <= _question(job).items() for job, entry in pairs)


def _with_method(job: Job, stored: Mapping[str, Any]) -> Job:
    """The job with a stored method, but without any reduction that the user's options exclude."""
    method = Method(**{**stored, "turns": stored["turns"] and Turns(**stored["turns"])})
    request = job.plan.request
    permitted = request.reduce | request.reduce_when_large
    if request.symmetry:
        permitted |= {SYMMETRY}
    is_required = request.symmetry and not method.has_wrong_groups
    omitted = (
        (request.reduce & {SYMMETRY, DEAD_MESSAGES}) - method.reduce - method.reduce_when_large
    )
    dropped = dict.fromkeys(sorted(omitted), "the stored search began without it")
    method = attrs.evolve(
        method,
        symmetry=is_required or (method.symmetry and SYMMETRY in permitted),
        reduce=method.reduce & permitted,
        reduce_when_large=method.reduce_when_large & permitted,
        groups=tuple(map(tuple, method.groups or ())),
        dropped={**dropped, **method.dropped},
    )
    return attrs.evolve(job, method=method, reason="").begun()
