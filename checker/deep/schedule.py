"""The stages of a deep check, in their order and with their work."""

import gc
from contextlib import ExitStack
from typing import NamedTuple

import attrs

from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report
from splitbrain.checks.wording.link_caveats import (
    CLEAN_CRASHES,
    NO_LOSS,
    RESENT_MESSAGES,
    assumes_clean_crashes,
    spared_messages,
)
from splitbrain.deep.beyond_declarations import search_beyond_declarations
from splitbrain.deep.coordinator import Coordinator, Effort
from splitbrain.deep.coverage import caveats
from splitbrain.deep.episodes import Episodes
from splitbrain.deep.excuses import excusing
from splitbrain.deep.exhaustive import ExhaustiveSearches
from splitbrain.deep.most_crashes import MostCrashes
from splitbrain.deep.progress import BASE_ACTIVITY, DeepListener
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.table import Table
from splitbrain.deep.trials import Resources, Trial, TrialResult
from splitbrain.deep.variations import unvaried_bounds
from splitbrain.deep.walks import Walks
from splitbrain.deep.wording import majority_notes
from splitbrain.errors import UsageError
from splitbrain.host.undo import collect_garbage_rarely, freeze_present_objects, restoring
from splitbrain.search.api import Limits
from splitbrain.search.request import SearchRequest
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.spec.claims.majority import declared_name
from splitbrain.traces.wording.assumptions import Assumption


class StageWork(NamedTuple):
    """The work of the stages, in the units of `search/work.py`."""

    #: The most work for a single search: in a small scope, in a row at full size, and in any other
    #: scope.
    small_scope: int
    row: int
    pair: int
    #: The total work for all pairs, and for the walks. The frequent pairs may exceed the total for
    #: pairs.
    pairs: int
    walks: int


#: A bug shows long before its search would complete, so a row gets much work even if its search is cut
#: off.
DEEP_WORK = StageWork(small_scope=16_000, row=320_000, pair=40_000, pairs=400_000, walks=450_000)
#: The work of the walks that follow the small scopes. They find most short bugs that need several
#: faults.
FIRST_WALKS_WORK = 60_000
#: The work of each early search by episodes, which runs if the base scope is far too large. The base
#: scope and each row of a size or bound get such a search.
EARLY_EPISODES_WORK = 80_000
#: The searches for the known limits that no other stage has shown get the work of this many rows.
DECLARED_LIMIT_ROWS = 3
#: The factor by which a search that was cut off gets more work in the next round.
ROUND_FACTOR = 4
#: The most work for the base scope, which must complete.
BASE_WORK = 3_000_000
#: The most memory of all processes, unless the user allows more.
MAX_MEMORY_BYTES = 2 << 30


@restoring
def deep_table(space: Space, effort: Effort, listener: DeepListener) -> Table:
    """Run a deep check."""
    # The tables of a search are in reference cycles, so garbage collections follow the searches.
    # Freezing the present objects makes those collections faster.
    freeze_present_objects()
    collect_garbage_rarely()
    with ExitStack() as stack:
        return _Schedule(stack, space, effort, listener).run()


def refuse_unsuitable(plan: Plan) -> None:
    """Raise UsageError for real code, and for a property that only a plain check can take."""
    for prop in plan.properties:
        if prop.name != declared_name(prop):
            raise UsageError(
                f"a deep check chooses the form of a property itself: name {declared_name(prop)}"
            )
    if not plan.subject.nodes_are_processes:
        raise UsageError("a deep check is for models: the plain check of a lock tries each fault")
    if not plan.subject.has_plain_states:
        raise UsageError(
            "a deep check is for models: for real code, --search hunt chooses the faults and sizes"
        )


def effort_of(request: SearchRequest, begun: float, reductions: frozenset[str]) -> Effort:
    """The effort that the options of a search allow.

    Args:
        begun: The `time.monotonic` value at which the time limit began.
    """
    limits = request.limits
    memory = limits.memory or MAX_MEMORY_BYTES
    deadline = None if limits.seconds is None else begun + limits.seconds
    return Effort(Resources(request.engine, reductions, memory), request.workers, deadline)


class _Stages:
    """The searches after the base scope. `scale` multiplies the work of a stage."""

    def __init__(self, space: Space, coordinator: Coordinator, episodes: Episodes) -> None:
        self._space = space
        self._coordinator = coordinator
        self._episodes = episodes
        self._exhaustive = ExhaustiveSearches(space, coordinator)
        self._walks = Walks(space, coordinator)
        self._most_crashes = MostCrashes(space, coordinator)

    def search_first_round(self) -> None:
        self._exhaustive.search_small_scopes(DEEP_WORK.small_scope)
        self.take_walks(FIRST_WALKS_WORK, scale=1)
        self.search_rows(scale=1)
        self.search_crashes(scale=1)
        self._exhaustive.descend(DEEP_WORK.small_scope, is_claimed=False)
        self.search_pairs(scale=1)
        self.take_walks(DEEP_WORK.walks, scale=1)
        self._walks.search_beyond_claim(self._exhaustive.inert_faults())
        self._walks.sample_unsearched_rows()
        self._coordinator.work.begin_stage(DECLARED_LIMIT_ROWS * DEEP_WORK.row)
        self._exhaustive.search_declared_limits(DEEP_WORK.row)
        self._coordinator.work.begin_stage(DEEP_WORK.pairs)
        self._exhaustive.search_limits_with_own_faults(DEEP_WORK.pair)
        search_beyond_declarations(self._space, self._coordinator, DEEP_WORK.pair)

    def search_rows(self, scale: int) -> None:
        self._coordinator.work.begin_stage()
        self._most_crashes.search_own_size(scale * DEEP_WORK.row)
        # After a violation in the base scope, the table lists only findings, so a row gets less.
        row_work = DEEP_WORK.pair if self._coordinator.rows.base.has_violation else DEEP_WORK.row
        self._exhaustive.search_rows(scale * row_work, scale * DEEP_WORK.pair)
        self._exhaustive.descend(scale * DEEP_WORK.pair, is_claimed=True)

    def search_crashes(self, scale: int) -> None:
        self._most_crashes.search_without_rows(DEEP_WORK.row, scale)

    def search_pairs(self, scale: int) -> None:
        work = self._coordinator.work
        spent_before = work.spent
        self._exhaustive.search_frequent_pairs(scale * DEEP_WORK.pair)
        work.begin_stage(scale * DEEP_WORK.pairs, since=spent_before)
        self._exhaustive.search_other_pairs(scale * DEEP_WORK.pair)
        self._exhaustive.search_other_pairs(ROUND_FACTOR * scale * DEEP_WORK.pair)

    def take_walks(self, work: int, scale: int) -> None:
        """Give this work to the walks, and as much again to the episodes."""
        self._coordinator.work.begin_stage(scale * work)
        self._walks.search(scale)
        self._coordinator.work.begin_stage(scale * work)
        self._episodes.search_widely(scale)


class _Schedule:
    def __init__(
        self, stack: ExitStack, space: Space, effort: Effort, listener: DeepListener
    ) -> None:
        self._space = space
        self._effort = effort
        self._coordinator = Coordinator(stack, space, effort, listener)
        self._episodes = Episodes(space, self._coordinator)

    def run(self) -> Table:
        coordinator = self._coordinator
        if not coordinator.claims.names:
            raise UsageError(
                "a deep check looks for violations, and a reachable property has none: add an invariant"
            )
        base, early_failure = self._begin()
        coordinator.add_base(base)
        try:
            if coordinator.findings.open_names and not base.exploration.failure:
                coordinator.rows.add_variations()
                if early_failure:
                    coordinator.findings.add_failure(coordinator.rows.combinations, *early_failure)
                    coordinator.work.limit_after_early_violation()
                self._search_variations()
            if self._effort.deadline is not None:
                coordinator.add_early_failures()
        except KeyboardInterrupt:
            coordinator.runner.is_interrupted = True
        return self._table(base)

    def _begin(self) -> tuple[Report, tuple[Trial, TrialResult] | None]:
        """Search the base scope. If that search is far from its end, try episodes first.

        Returns the report of the base scope. If the episodes find a failure, the base scope stays
        incomplete, and that failure is returned too.
        """
        coordinator = self._coordinator
        base = self._search_base(pauses=True)
        if base.exploration.stopped != StopReason("paused"):
            return base, None
        # The tables of the paused search are in reference cycles.
        gc.collect()
        try:
            failure = self._episodes.search_early(EARLY_EPISODES_WORK)
        except KeyboardInterrupt:
            coordinator.runner.is_interrupted = True
            return base, None
        if failure or coordinator.runner.must_stop():
            return base, failure
        coordinator.progress.activity = BASE_ACTIVITY
        return self._search_base(pauses=False), None

    def _search_variations(self) -> None:
        coordinator = self._coordinator
        stages = _Stages(self._space, coordinator, self._episodes)
        stages.search_first_round()
        scale = 1
        while self._effort.deadline is not None and not (
            coordinator.runner.must_stop() or coordinator.findings.has_failure()
        ):
            scale *= ROUND_FACTOR
            spent_before = coordinator.work.spent
            stages.search_rows(scale)
            stages.search_crashes(scale)
            stages.search_pairs(scale)
            stages.take_walks(DEEP_WORK.walks, scale)
            if coordinator.work.spent == spent_before:
                return

    def _table(self, base: Report) -> Table:
        coordinator = self._coordinator
        rows = coordinator.rows.final()
        observations = coordinator.trials.observations
        is_interrupted = coordinator.runner.is_interrupted
        table = Table(
            self._space, base, rows, [*coordinator.claims.names], is_interrupted=is_interrupted
        )
        if observations.doubt:
            trial, table.open_goal = observations.doubt
            plan = excusing(self._space, trial.scope, [table.open_goal.name])
            command = self._space.command(trial.scope, plan.properties[0].options)
            table.notes.append(f"to see why {table.open_goal.name} is undetermined: {command}")
        properties = self._coordinator.claims.claim.properties(base.plan)
        table.caveats += caveats(base.plan, properties, observations.limited)
        if observations.has_untested_retries:
            table.caveats.append(
                Assumption("not checked", "in some scopes, a retry that never succeeds")
            )
        if len(rows) > 1:
            table.notes += majority_notes(base.plan, properties)
        table.link_caveats += self._link_caveats(table)
        optional = self._space.optional_properties(base.plan)
        if omitted := [
            prop.name for prop in optional if self._coordinator.claims.claim.is_left_out(prop)
        ]:
            table.notes.append(f"not claimed with these options, so left out: {', '.join(omitted)}")
        if table.failures:
            self._coordinator.rows.combinations.reason = "skipped after the violation"
        elif silent := base.silent_handlers(observations.fired):
            table.notes.append(f"never happened in any search: {', '.join(silent)}")
        if coordinator.rows.by_variation and (
            unvaried := unvaried_bounds(self._space, [*coordinator.rows.by_variation])
        ):
            table.notes.append(f"bounds that were not varied: {', '.join(unvaried)}")
        return table

    def _link_caveats(self, table: Table) -> list[Assumption]:
        """The losses of messages that the rows without a violation leave out."""
        base = self._space.environment
        scopes = [row.held for row in table.rows if row.held is not None]
        scopes += [scope for row in table.rows for scope in row.sampled]
        plans = [self._space.plan(scope) for scope in scopes]
        notes = {note for plan in plans for note in spared_messages(plan)}
        is_clean = base.crash_mode not in ("auto", "abrupt")
        if is_clean and any(map(assumes_clean_crashes, plans)):
            notes.add(CLEAN_CRASHES)
        if base.links == "reliable" and is_clean:
            notes.add(NO_LOSS)
        elif base.links == "reliable":
            notes.add(RESENT_MESSAGES)
        return sorted(notes)

    def _search_base(self, *, pauses: bool) -> Report:
        """Search the base scope as a plain check does, for at most half of any time limit.

        Args:
            pauses: Whether the search ends where a plain check would begin to take episodes.
        """
        engine, reductions, memory, seconds = self._coordinator.runner.resources()
        limits = Limits(memory=memory, work=BASE_WORK)
        if seconds is not None:
            limits = Limits(seconds=seconds / 2, memory=memory, work=BASE_WORK << 20)
        request = SearchRequest(
            engine=engine,
            workers=self._effort.workers,
            limits=limits,
            reduce_when_large=reductions,
            episodes="only" if pauses else "also",
        )
        plan = attrs.evolve(self._space.plan(TrialScope()), request=request)
        return check(plan, lambda counts: self._coordinator.progress.tick())
