"""Decides after each level whether a breadth-first search goes on, hunts or gives way.

Its numbers are in `search/thresholds.py`. It counts the states after each level, and the distinct local
states and histories in them, each of which needs calls to the model. Both counts are the same for all
engines and any number of workers.

- A plain search gives way to a reduced one once it is large, and far from its end.
- A reduced search takes turns with an attempt on a set network. Either can be larger than the other by
  orders of magnitude, so the one that is expected to grow less gets more of the work. Each keeps its
  states during the other's turn, if the memory allows (`waiting_searches.py`).
- Random runs and episodes get a share of the work, to find deep violations (`search/side_hunt/`).
"""

from collections.abc import Callable, Sequence
from functools import cache, partial
from math import inf

import attrs

from splitbrain.checks.agenda import Job, Purpose, Turns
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
from splitbrain.search.side_hunt.projection import is_near_end, projected, steady_growth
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
        make_room: Callable[[], None] = lambda: None,
    ) -> None:
        """
        Args:
            prospects: For a plain search that may give way to a reduced one.
            has_ended: Whether that search is resumed, and had given way at its checkpoint.
            make_room: Called after each level.
        """
        self.turns = job.method.turns
        self._has_ended = has_ended
        self._make_room = make_room
        self._plan = search.narrow(job.current_plan)
        self._meter = meter
        self._walkers = walkers
        self._prospects = prospects
        self._plain_states = job.method.reduced_after or 0
        self._is_attempt = job.purpose is Purpose.ATTEMPT
        request = job.current_plan.request
        self._work_limit = request.limits.work
        #: The work of the check's other jobs, which has limits of its own.
        self._others_work = meter.earlier.work - job.work
        # The turns would use up a limit on work.
        wants_turns = SET_NETWORK in request.reduce and self._work_limit is None
        may_give_turn = wants_turns and may_try_set_network(job.current_plan, search)
        self.takes_turns = bool(self.turns) and (self._is_attempt or may_give_turn)
        self._side_hunt: SideHunt | None = None
        self._turn_growth = (
            thresholds.MAX_TURN_RATIO if request.is_stored else thresholds.TURN_GROWTH
        )
        #: That of the current pass, for a number of its states.
        self._work: Callable[[int], float] = float
        self._sampled_states = 0
        self._group_test_states = thresholds.STATES_BEFORE_GROUP_TEST

    def begin(self, task: Task, monitor: Monitor, state_cost: int = 1) -> Enough:
        self._work = cache(partial(self._work_of, task, state_cost))
        self._side_hunt = self._new_side_hunt(task, monitor, state_cost)
        return partial(self._after_level, task, LevelMeter(state_cost))

    def complete(self, exploration: Exploration) -> Exploration:
        return self._side_hunt.complete(exploration) if self._side_hunt else exploration

    def _work_of(self, task: Task, state_cost: int, states: int) -> float:
        work = state_cost * states
        parts = 0
        if work >= thresholds.SMALL_SEARCH_WORK:
            parts = self._meter.count_parts(min(states, thresholds.MAX_COUNTED_STATES))
        if task.reductions:
            work *= thresholds.REDUCED_STATE_COST
        work += thresholds.PART_COST * parts
        takes_echoes = ECHOES in task.reductions
        return work * thresholds.ECHO_COST if takes_echoes else work

    def _after_level(self, task: Task, levels: LevelMeter, states: int) -> StopReason | None:
        self._make_room()
        side_hunt = self._side_hunt
        totals = self._meter.counts.totals
        # A search that has waited for its turn goes on at the same level.
        if totals[-1:] != [states]:
            totals.append(states)
        is_spent = self._is_spent(levels, states)
        if side_hunt and (stopped := side_hunt.find_end(states)):
            return stopped
        self._test_reductions(task, states)
        if self._prospects and not is_spent and (self._has_ended or self.is_large(totals)):
            return None if side_hunt and side_hunt.needs_more_levels() else StopReason("large")
        # A finding of the hunt will soon end the search.
        is_ending = is_spent or (side_hunt and side_hunt.has_enough)
        dead = task.system.dead_messages
        if not is_ending and dead and task.schedule and task.schedule.is_refuted(dead, totals):
            return StopReason("refuted")
        if side_hunt and self._wants_episodes and (stopped := side_hunt.search_by_episodes()):
            return stopped
        if is_spent:
            return StopReason("states", states)
        if self._ends_turn(task, totals) and not (side_hunt and side_hunt.needs_more_levels()):
            return StopReason("large")
        return None

    @property
    def _wants_episodes(self) -> bool:
        """They get no work while the attempt, which is waiting, is expected to end."""
        growth = self.turns and self.turns.attempt_growth
        return self._is_attempt or not growth or growth > thresholds.FAR_GROWTH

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

    def _ends_turn(self, task: Task, totals: Sequence[int]) -> bool:
        """totals: the number of states after each level, here and in the following methods."""
        if not (self.takes_turns and self.turns):
            return False
        if self._is_attempt:
            return self.ends_attempt(totals)
        return self.ends_ordinary(task.symmetry, totals)

    def is_large(self, totals: Sequence[int]) -> bool:
        """Whether a plain search gives way to a reduced one."""
        assert self._prospects
        if is_near_end(totals, thresholds.GROWTH_WORTH_REDUCTIONS):
            return False
        # Finding the groups takes time, so it waits until they can matter.
        may_be_worth = self._is_worth(self._prospects.at_best, totals)
        return may_be_worth and self._is_worth(self._prospects.actual, totals)

    def _is_worth(self, prospect: Prospect, totals: Sequence[int]) -> bool:
        states = totals[-1]
        if not prospect.reduces_all:
            return False
        if self._would_be_cut_off(states):
            return True
        if prospect.needs_only_symmetry:
            return states >= thresholds.SMALL_SEARCH_WORK
        # Only a symmetry saves calls to the model, so the other reductions wait for many states.
        if prospect.renamings > 1 and self._work(states) >= thresholds.WORK_WORTH_PASSES:
            return True
        if states >= thresholds.WORK_WORTH_PASSES and not prospect.only_removes_messages:
            return True
        is_long = projected(totals) >= thresholds.WORK_WORTH_PASSES
        return is_long and self._has_gain(prospect, states)

    def _would_be_cut_off(self, states: int) -> bool:
        """Whether the states, which reductions can shrink, are using up a limit on work."""
        spent = self._meter.work
        if self._work_limit is None or not self._plan.request.reduces_within_work:
            return False
        if spent < thresholds.SPENT_SHARE * self._work_limit:
            return False
        return states / STATES_PER_UNIT >= thresholds.STATES_SHARE * spent

    def _has_gain(self, prospect: Prospect, states: int) -> bool:
        """Whether a sample of the states shows that the reductions would merge enough of them."""
        assert self._prospects
        state_at = self._meter.counts.state_at
        if states < thresholds.STATES_BEFORE_SAMPLE or state_at is None:
            return False
        if prospect.removes_messages and states >= 2 * self._sampled_states:
            self._sampled_states = states
            self._prospects.sample_gain(state_at, states)
        gain = self._prospects.gain * prospect.renamings
        if states < thresholds.WORK_WORTH_PASSES:
            return gain >= thresholds.MANY_RENAMINGS
        # Only a reduced search can give way to an attempt.
        return gain > 1 or (states == self._sampled_states and self._promises_attempt(None, states))

    def ends_ordinary(self, symmetry: Symmetry | None, totals: Sequence[int]) -> bool:
        """Whether a reduced search gives way to an attempt."""
        turns = self.turns
        assert turns
        states = totals[-1]
        if states < thresholds.STATES_BEFORE_ATTEMPT or is_near_end(totals, thresholds.FAR_GROWTH):
            return False
        work = self._work(states)
        growth = steady_growth(totals)
        # The gain of a first attempt is tested more often, because that repeats nothing.
        factor = self._turn_growth if turns.attempt_growth else thresholds.TURN_GROWTH
        if work < factor * turns.ordinary_work or not _is_attempt_due(turns, work / factor, growth):
            return False
        whole = work * projected(totals) / states
        self.turns = attrs.evolve(
            turns,
            ordinary_work=work,
            ordinary_growth=growth,
            projected_work=None if whole == inf else whole,
        )
        return turns.attempt_growth is not None or self._promises_attempt(symmetry, states)

    def _promises_attempt(self, symmetry: Symmetry | None, states: int) -> bool:
        state_at = self._meter.counts.state_at
        gain = message_gain(symmetry, state_at, states) if state_at else 0
        if states >= thresholds.LONG_SEARCH_STATES:
            return gain >= thresholds.GAIN_WORTH_ATTEMPT_IF_LONG
        return gain >= thresholds.GAIN_WORTH_ATTEMPT

    def ends_attempt(self, totals: Sequence[int]) -> bool:
        """Whether an attempt gives way to the ordinary search."""
        turns = self.turns
        assert turns
        work = self._work(totals[-1])
        growth = steady_growth(totals)
        allowance = max(
            thresholds.FIRST_ATTEMPT_WORK,
            self._turn_growth * turns.attempt_work,
            turns.ordinary_work * _attempt_share(turns.ordinary_growth, growth),
        )
        growth_to_beat = (turns.projected_work or inf) / work
        is_promising = is_near_end(totals, min(thresholds.FAR_GROWTH, growth_to_beat))
        if (is_promising or work < allowance) and len(totals) <= thresholds.MAX_ATTEMPT_LEVELS:
            return False
        self.turns = attrs.evolve(turns, attempt_work=work, attempt_growth=growth)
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
            min_work = thresholds.WORK_BEFORE_EPISODES
            if self._is_attempt:
                min_work = thresholds.ATTEMPT_WORK_BEFORE_EPISODES
            # The totals of the check would depend on whether the memory has let it keep its states.
            refuted_states = task.schedule.refuted_states if task.schedule else 0
            earlier_work = self._plain_states + thresholds.REDUCED_STATE_COST * refuted_states
            schedule = EpisodeSchedule(self._work, request.limits.depth, min_work, earlier_work)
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


def _attempt_share(ordinary_growth: float, attempt_growth: float) -> float:
    """The work of an attempt over that of the ordinary search, by their `steady_growth`."""
    share = ordinary_growth / attempt_growth / thresholds.FAR_GROWTH
    return min(max(share, 1 / thresholds.MAX_TURN_RATIO), thresholds.MAX_TURN_RATIO)


def _is_attempt_due(turns: Turns, ordinary_work: float, ordinary_growth: float) -> bool:
    """Whether the attempt has had no more than its share of this work."""
    if turns.attempt_growth is None:
        return True
    return turns.attempt_work <= ordinary_work * _attempt_share(
        ordinary_growth, turns.attempt_growth
    )
