"""Finds the smallest of some scopes, by a short breadth-first search of each.

All trials get the same work, in the units of `search/work.py`, so the result is the same on every
machine. The smallest scope is the one whose trial ends, or else gets deepest, with the fewest states.
The trials use no reductions, whose passes would take most of their time.
"""

import gc
from collections.abc import Sequence
from contextlib import suppress
from math import inf
from time import monotonic
from typing import NamedTuple

import attrs

from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report
from splitbrain.checks.waiting_searches import is_memory_scarce
from splitbrain.errors import SplitbrainError
from splitbrain.search.api import Limits
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SearchRequest
from splitbrain.search.work import STATES_PER_UNIT

#: The most work of all trials together, which takes a few seconds, and the least work of each.
MAX_WORK = 80_000
MIN_WORK = 1_000
#: The work is tested between levels. A huge level is cut off at this many times the states of a trial.
_LEVEL_FACTOR = 4
#: A slow handler must not delay the verdict. After this time, the scopes are not compared.
MAX_SECONDS = 10.0


class Ranking(NamedTuple):
    """The scopes that are worth a check."""

    #: Their positions among the given plans.
    indices: list[int]
    #: Whether the smallest comes first. Otherwise they keep their order.
    is_by_size: bool


def rank_scopes(plans: Sequence[Plan], unfinished: Report) -> Ranking:
    """Leave out each scope in which a trial fails or is vacuous, and sort the others.

    Args:
        unfinished: The check of a larger scope. The trials together take about its work at most.
    """
    indices = [*range(len(plans))]
    # The work of real code has no relation to its time.
    if not (plans and unfinished.plan.subject.is_pure):
        return Ranking(indices, is_by_size=False)
    request = _trial_request(unfinished, len(plans))
    begun = monotonic()
    sizes: dict[int, tuple[float, int]] = {}
    for index, plan in enumerate(plans):
        # The tables of the last search are in reference cycles. Freeing large ones takes seconds.
        if is_memory_scarce(request.limits.memory):
            gc.collect()
        with suppress(SplitbrainError):
            report = check(attrs.evolve(plan, request=request), begun=begun)
            if report.exploration.halted:
                return Ranking([*sizes, *indices[index:]], is_by_size=False)
            if not report.exploration.failure and report.verdict is not Verdict.VACUOUS:
                sizes[index] = _size(report)
    return Ranking(sorted(sizes, key=sizes.__getitem__), is_by_size=True)


def _trial_request(unfinished: Report, trial_count: int) -> SearchRequest:
    total_work = min(MAX_WORK, unfinished.tally.states // STATES_PER_UNIT)
    work = max(MIN_WORK, total_work // trial_count)
    request = unfinished.plan.request
    limits = Limits(
        work=work,
        states=_LEVEL_FACTOR * STATES_PER_UNIT * work,
        seconds=MAX_SECONDS,
        memory=request.limits.memory,
    )
    return SearchRequest(engine=request.engine, limits=limits, until="explored")


def _size(report: Report) -> tuple[float, int]:
    """A key by which the trial of a smaller scope comes first."""
    counts = report.exploration.counts
    if report.exploration.complete:
        return -inf, counts.distinct
    return -counts.depth, counts.distinct
