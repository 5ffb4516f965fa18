"""Decides after each level whether a breadth-first search goes on, hunts or gives way.

Its numbers are in `search/thresholds.py`. It counts the states after each level, and the distinct local
states and histories in them, each of which needs calls to the model. Both counts are the same for all
engines and any number of workers.

- A plain search gives way to a reduced one once it is large, and far from its end.
- A reduced search takes turns with an attempt on a set network. Either can be larger than the other by
  orders of magnitude, and no early measure tells which. Each turn begins again with many times the work
  of the last, so the repeated work is a small part of the total.
- Random runs and episodes get a share of the work, to find deep violations (`search/side_hunt/`).
"""

from collections.abc import Sequence
from functools import cache, partial
from math import inf

import attrs

from splitbrain.checks.agenda import Job, Purpose
from splitbrain.checks.execution.tally import Meter
from splitbrain.checks.execution.task import Steady, Task
from splitbrain.checks.planner import PlannedSearch, may_try_set_network
from splitbrain.checks.reducing.auto_reduction import Prospect, Prospects
from splitbrain.checks.reducing.gain import message_gain
from splitbrain.checks.reducing.likeness import require_alike
from splitbrain.errors import NotApplicableError
from splitbrain.search import thresholds
from splitbrain.search.api import Enough, Exploration
from splitbrain.search.episodes.applicability import episodes_apply
from splitbrain.search.monitor import Monitor
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.search.request import ECHOES, SET_NETWORK
from splitbrain.search.side_hunt.episode_schedule import EpisodeSchedule
from splitbrain.search.side_hunt.projection import is_near_end, projected
from splitbrain.search.side_hunt.schedule import SideHunt, SideWalkers, is_large_cluster
from splitbrain.search.work import STATES_PER_UNIT, LevelMeter
from splitbrain.semantics.stop_reason import StopReason


class Pace(Steady):
    """The pace of one search, through all its passes and engines."""

    def __init__(
        self,
        job: Job,
        search: PlannedSearch,
        meter: Meter,
        walkers: SideWalkers | None = None,
        prospects: Prospects | None = None,
        *,
        has_ended: bool = False,
    ) -> None:
        """
        Args:
            prospects: For a plain search that may give way to a reduced one.
            has_ended: Whether that search is resumed, and had given way at its checkpoint.
        """
        self.turns = job.method.turns
        self._has_ended = has_ended
        self._plan = search.narrow(job.current_plan)
        self._meter = meter
        self._walkers = walkers
        self._prospects = prospects
        self._is_attempt = job.purpose is Purpose.ATTEMPT
        request = job.current_plan.request
        self._work_limit = request.limits.work
        #: The work of the check's other jobs, which has limits of its own.
        self._others_work = meter.earlier.work - job.work
        # The turns would use up a limit on work.
        wants_turns = SET_NETWORK in request.reduce and self._work_limit is None
        self._takes_turns = wants_turns and may_try_set_network(job.current_plan, search)
        self._side_hunt: SideHunt | None = None
        self._attempt_meter = LevelMeter(1)
        self._count_parts = cache(meter.count_parts)
        self._sampled_work = 0
        self._group_test_states = thresholds.STATES_BEFORE_GROUP_TEST

    def begin(self, task: Task, monitor: Monitor, state_cost: int = 1) -> Enough:
        self._side_hunt = self._new_side_hunt(task, monitor, state_cost)
        return partial(self._after_level, task, state_cost, LevelMeter(state_cost))

    def complete(self, exploration: Exploration) -> Exploration:
        side_hunt = self._side_hunt
        self._side_hunt = None
        return side_hunt.complete(exploration) if side_hunt else exploration

    def _after_level(
        self, task: Task, state_cost: int, levels: LevelMeter, states: int
    ) -> StopReason | None:
        side_hunt = self._side_hunt
        totals = self._meter.counts.totals
        totals.append(states)
        is_spent = self._is_spent(levels, states)
        if side_hunt and (stopped := side_hunt.find_end(states)):
            return stopped
        self._test_reductions(task, states)
        if not is_spent and self._gives_way(task, [state_cost * each for each in totals]):
            return None if side_hunt and side_hunt.needs_more_levels() else StopReason("large")
        # A finding of the hunt will soon end the search.
        is_ending = is_spent or (side_hunt and side_hunt.has_enough)
        dead = task.system.dead_messages
        if not is_ending and dead and task.schedule and task.schedule.is_refuted(dead, totals):
            return StopReason("refuted")
        if side_hunt and (stopped := side_hunt.search_by_episodes()):
            return stopped
        return StopReason("states", states) if is_spent else None

    def _is_spent(self, levels: LevelMeter, states: int) -> bool:
        """Whether the job has reached its limit on work."""
        if self._work_limit is None:
            return False
        meter = self._meter
        meter.work = levels.work(states, meter.counts.count_parts)
        meter.record(parts=levels.parts)
        return meter.tally.work - self._others_work >= self._work_limit

    def _test_reductions(self, task: Task, states: int) -> None:
        """Raise NotApplicableError for a found symmetry that is wrong, or for echoes without an end."""
        state_at = self._meter.counts.state_at
        if state_at is None:
            return
        plan = self._plan
        # A model may be symmetric only at first.
        if plan.found_groups and plan.request.symmetry and states >= self._group_test_states:
            self._group_test_states = thresholds.GROUP_TEST_GROWTH * states
            require_alike(plan, state_at)
        if ECHOES in task.reductions:
            latest = state_at((states - 0.5) / states)
            if len(latest.flight) > thresholds.MAX_ECHOED_MESSAGES:
                raise NotApplicableError(ECHOES, "they keep sending new messages")

    def _gives_way(self, task: Task, totals: Sequence[int]) -> bool:
        """totals: the work of the states after each level, here and in the following methods."""
        if self._prospects:
            return self._has_ended or self.is_large(totals)
        if self._is_attempt:
            return self.ends_attempt(totals)
        return bool(self._takes_turns and self.turns) and self.ends_ordinary(task.symmetry, totals)

    def is_large(self, totals: Sequence[int]) -> bool:
        """Whether a plain search gives way to a reduced one."""
        assert self._prospects
        if is_near_end(totals, thresholds.GROWTH_WORTH_REDUCTIONS):
            return False
        # Finding the groups takes time, so it waits until they can matter.
        may_be_worth = self._is_worth(self._prospects.at_best, totals)
        return may_be_worth and self._is_worth(self._prospects.actual, totals)

    def _is_worth(self, prospect: Prospect, totals: Sequence[int]) -> bool:
        work = totals[-1]
        if prospect.min_work == inf:
            return False
        if self._would_be_cut_off(work):
            return True
        counted = max((count for count in thresholds.COUNTED_STATES if count <= work), default=0)
        if work >= prospect.min_work:
            return True
        if thresholds.PART_COST_FOR_REDUCTIONS * self._count_parts(counted) >= prospect.min_work:
            return True
        is_long = projected(totals) >= thresholds.WORK_WORTH_PASSES
        return is_long and self._has_large_gain(prospect, work)

    def _would_be_cut_off(self, work: int) -> bool:
        """Whether the states, which reductions can shrink, are using up a limit on work."""
        spent = self._meter.work
        if self._work_limit is None or not self._plan.request.reduces_within_work:
            return False
        if spent < thresholds.SPENT_SHARE * self._work_limit:
            return False
        return work / STATES_PER_UNIT >= thresholds.STATES_SHARE * spent

    def _has_large_gain(self, prospect: Prospect, work: int) -> bool:
        """Whether dead messages make the reductions as strong as the symmetry of many nodes."""
        assert self._prospects
        state_at = self._meter.counts.state_at
        if work < thresholds.WORK_BEFORE_SAMPLE or not (prospect.removes_messages and state_at):
            return False
        if work >= 2 * self._sampled_work:
            self._sampled_work = work
            self._prospects.sample_gain(state_at, work)
        gain = self._prospects.gain * prospect.renamings
        return work == self._sampled_work and gain >= thresholds.MANY_RENAMINGS

    def ends_ordinary(self, symmetry: Symmetry | None, totals: Sequence[int]) -> bool:
        """Whether a reduced search gives way to an attempt."""
        assert self.turns
        work = totals[-1]
        state_at = self._meter.counts.state_at
        is_due = work >= self.turns.ordinary_work and not is_near_end(
            totals, thresholds.TURN_GROWTH
        )
        if not (is_due and state_at):
            return False
        whole = projected(totals)
        self.turns = attrs.evolve(
            self.turns, ordinary_work=2 * work, projected_work=None if whole == inf else whole
        )
        gain = message_gain(symmetry, state_at, work)
        if work >= thresholds.LONG_WORK:
            return gain >= thresholds.GAIN_WORTH_ATTEMPT_IF_LONG
        return gain >= thresholds.GAIN_WORTH_ATTEMPT

    def ends_attempt(self, totals: Sequence[int]) -> bool:
        """Whether an attempt gives way to the ordinary search, which then gets as much work."""
        turns = self.turns
        assert turns
        states = totals[-1]
        work = STATES_PER_UNIT * self._attempt_meter.work(states, self._meter.counts.count_parts)
        ordinary = turns.projected_work or inf
        is_promising = is_near_end(totals, min(thresholds.TURN_GROWTH, ordinary / states))
        has_work_left = work < turns.attempt_work and states < ordinary
        if (is_promising or has_work_left) and len(totals) <= thresholds.MAX_ATTEMPT_LEVELS:
            return False
        self.turns = attrs.evolve(
            turns,
            ordinary_work=max(turns.ordinary_work, work),
            attempt_work=thresholds.TURN_GROWTH * work,
        )
        self._attempt_meter = LevelMeter(1)
        return True

    def _new_side_hunt(self, task: Task, monitor: Monitor, state_cost: int) -> SideHunt | None:
        """The schedule of the walks beside a breadth-first search that may end early."""
        request = task.request
        if not request.has_levels or request.until == "explored" or request.checkpoints:
            return None
        if self._walkers is None or all(prop.is_progress for prop in task.properties):
            return None
        schedule = None
        # Shards exist to complete a large search.
        wants_episodes = request.episodes != "never" and not request.sharding
        if wants_episodes and episodes_apply(task.system, task.properties):
            schedule = EpisodeSchedule(
                self._meter.count_parts,
                request.limits.depth,
                cost=state_cost,
                is_reduced=bool(task.reductions),
                is_attempt=self._is_attempt,
            )
        return SideHunt(
            self._walkers,
            monitor,
            request.until,
            task.watchdog,
            cost=state_cost,
            is_hopeless=is_large_cluster(task.system.ids) and not task.reductions,
            schedule=schedule,
            show_episodes=self._show_episodes,
        )

    def _show_episodes(self) -> None:
        self._meter.show(attrs.evolve(self._meter.counts, phase="searching by episodes"))
