"""Decides when a plain search is large enough to begin again with reductions.

The decision counts the states after each level, and the distinct local states and histories in them,
each of which needs table entries. Both counts are the same for both engines and any number of workers,
unlike the number of calls to the model. A fixed sample of the states shows what removing dead messages
would gain.
"""

from collections.abc import Callable, Mapping, Sequence
from functools import cache, partial
from math import inf
from typing import NamedTuple

import attrs

from splitbrain.checks.execution.tally import Tally
from splitbrain.checks.plan import Plan
from splitbrain.checks.planner import PlannedSearch, plan_searches
from splitbrain.checks.reducing.gain import dead_message_gain
from splitbrain.checks.reducing.likeness import Groups, candidate_groups
from splitbrain.errors import ModelError
from splitbrain.search import thresholds
from splitbrain.search.reductions.symmetry import count_renamings
from splitbrain.search.request import DEAD_MESSAGES, SYMMETRY
from splitbrain.search.side_hunt.projection import is_near_end, projected
from splitbrain.search.work import STATES_PER_UNIT


def with_reductions(plan: Plan) -> Plan:
    """The plan that applies its automatic reductions from the start."""
    return plan.searched(reduce=plan.request.reduce_when_large, reduce_when_large=frozenset())


class _Prospect(NamedTuple):
    """What beginning again with reductions would bring."""

    #: The states from which that is worth it; infinite if some property gets no further reduction.
    min_states: float
    can_reduce: bool
    removes_messages: bool
    #: Those of a symmetry that would apply to all properties.
    renamings: int
    needs_only_symmetry: bool


class SizeTest:
    """Tests the size of one plain search."""

    def __init__(
        self,
        plan: Plan,
        search: PlannedSearch,
        unusable: Mapping[str, str],
        tally: Tally,
        find_groups: Callable[[], Groups],
    ) -> None:
        """
        Args:
            unusable: The reductions that the check has given up.
            find_groups: It takes time, so it is called only once its result can matter.
        """
        self._tally = tally
        self._deep_work = plan.request.limits.work if plan.request.is_deep else None
        self._parts = cache(tally.count_parts)
        reduced = attrs.evolve(with_reductions(plan), properties=search.properties)
        self._prospect = cache(partial(_prospect, reduced, search, unusable))
        self._candidates = candidate_groups(plan)
        self._find_groups = find_groups
        self._sampling_system = cache(search.narrow(plan).system)
        self._sampled_at_states = 0
        self._gain = 1.0
        #: Whether the search should memoise all its calls, because another will soon repeat them.
        self.expects_reuse = self._prospect(()).needs_only_symmetry

    @property
    def can_reduce(self) -> bool:
        """Whether beginning again would apply a further reduction to some property."""
        return self._prospect(self._find_groups()).can_reduce

    def is_large(self, totals: Sequence[int]) -> bool:
        """Whether to end the search.

        Args:
            totals: Its number of states after each level.
        """
        if is_near_end(totals, thresholds.GROWTH_WORTH_REDUCTIONS):
            return False
        return self._is_worth(self._candidates, totals) and self._is_worth(
            self._find_groups(), totals
        )

    def _is_worth(self, groups: Groups, totals: Sequence[int]) -> bool:
        prospect = self._prospect(groups)
        states = totals[-1]
        min_states = prospect.min_states
        if min_states == inf:
            return False
        if self._would_be_cut_off(states):
            return True
        counted = max((count for count in thresholds.COUNTED_STATES if count <= states), default=0)
        if (
            states >= min_states
            or thresholds.PART_COST_FOR_REDUCTIONS * self._parts(counted) >= min_states
        ):
            return True
        return projected(totals) >= thresholds.WORK_WORTH_PASSES and self._has_large_gain(
            prospect, states
        )

    def _would_be_cut_off(self, states: int) -> bool:
        """Whether the states, which reductions can shrink, are using up the work of a deep check."""
        spent = self._tally.current_work
        if self._deep_work is None or spent < thresholds.SPENT_SHARE * self._deep_work:
            return False
        return states / STATES_PER_UNIT >= thresholds.STATES_SHARE * spent

    def _has_large_gain(self, prospect: _Prospect, states: int) -> bool:
        """Whether dead messages make the reductions as strong as the symmetry of many nodes."""
        state_at = self._tally.counts.state_at
        if states < thresholds.WORK_BEFORE_SAMPLE or not (prospect.removes_messages and state_at):
            return False
        if states >= 2 * self._sampled_at_states:
            self._sampled_at_states = states
            try:
                self._gain = dead_message_gain(self._sampling_system(), state_at, states)
            except ModelError:
                # If a run has that call, the search reports it with a trace.
                self._gain = 0.0
        is_fresh = states == self._sampled_at_states
        return is_fresh and self._gain * prospect.renamings >= thresholds.MANY_RENAMINGS


def _prospect(
    reduced: Plan, search: PlannedSearch, unusable: Mapping[str, str], found_groups: Groups
) -> _Prospect:
    reduced = attrs.evolve(reduced, found_groups=found_groups)
    try:
        searches = plan_searches(reduced, unusable=unusable).searches
        renamings = count_renamings(reduced.groups)
    except Exception:
        # The planner refuses real code, and a plain check does not need a valid `symmetric()`.
        searches = [search]
        renamings = 1
    further = [each.reductions - search.reductions for each in searches]
    return _Prospect(
        # The least reduced search determines the duration of the check.
        min_states=max(_min_states(reductions, renamings) for reductions in further),
        can_reduce=any(further),
        removes_messages=all(DEAD_MESSAGES in reductions for reductions in further),
        renamings=renamings if all(SYMMETRY in reductions for reductions in further) else 1,
        needs_only_symmetry=further == [{SYMMETRY}] and renamings >= thresholds.MANY_RENAMINGS,
    )


def _min_states(reductions: frozenset[str], renamings: int) -> float:
    if not reductions:
        return inf
    if SYMMETRY not in reductions:
        return thresholds.WORK_WITHOUT_SYMMETRY
    if renamings < thresholds.MANY_RENAMINGS:
        return thresholds.WORK_BEFORE_WEAK_SYMMETRY
    return (
        thresholds.WORK_BEFORE_SYMMETRY
        if reductions == {SYMMETRY}
        else thresholds.WORK_BEFORE_PASSES
    )
