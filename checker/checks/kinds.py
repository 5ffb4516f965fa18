"""The kinds of search. The planner chooses one, which runs and describes its scope and coverage."""

from collections.abc import Collection, Iterator, Mapping
from functools import partial
from typing import Any, NamedTuple

import attrs

from splitbrain.checks.execution.engines import SearchResult, search
from splitbrain.checks.execution.task import Task
from splitbrain.checks.plan import Plan, change_environment, environment_with, requested_environment
from splitbrain.loading.scope import without_effect
from splitbrain.search.api import ENDLESS, EPISODES, HUNT_SECONDS, WALK_DEPTH, Counts
from splitbrain.search.hunt.modes import (
    EPISODES_ONLY,
    GUIDED_HUNT,
    HUNT_IN_CODE,
    HUNT_IN_MODEL,
    RANDOM_IN_CODE,
    ROUND_PERIOD_WITH_PROGRESS,
    Mode,
)
from splitbrain.search.request import Until
from splitbrain.search.sources import is_shipped
from splitbrain.semantics.environment import Environment
from splitbrain.spec.claims.default_properties import default_properties
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Protocol, handlers
from splitbrain.spec.real_code.harness import NEWEST_RECOVERY
from splitbrain.spec.real_code.recovery import RECOVERS
from splitbrain.traces.wording.scope import counted


class Figures(NamedTuple):
    """The counts of a search."""

    counts: Counts
    seed: int
    seconds: float
    #: Those that fired, and the rest.
    handlers: tuple[list[str], list[str]]


class SearchKind:
    """A way to explore a system."""

    #: Whether it can visit every state, and so report "holds".
    is_exhaustive = False
    #: Whether its counterexamples are shortest ones.
    finds_shortest = False
    #: Whether it counts distinct states.
    counts_states = True

    def scoped(self, plan: Plan, rules: Mapping[str, Any], given: Collection[str]) -> Plan:
        """The plan with the scope that this search uses. Raises UsageError.

        Args:
            rules: The user's changes to the fault model.
            given: The parameters that the user has set, and "properties" if any are named.
        """
        environment = requested_environment(
            plan.protocol, rules, adds_outages=plan.request.adds_outages
        )
        return attrs.evolve(plan, environment=environment)

    def prepare(self, plan: Plan) -> Plan:
        """The plan as `run` needs it."""
        return plan

    def run(self, plan: Plan, task: Task) -> SearchResult:
        """Search."""
        return search(task)

    def coverage(self, figures: Figures, verbose: bool) -> Iterator[str]:
        """The lines of a report that say what was sampled."""
        return iter(())


class Exhaustive(SearchKind):
    """Visits every reachable state."""

    is_exhaustive = True

    def run(self, plan: Plan, task: Task) -> SearchResult:
        with plan.subject.requiring_keys():
            if not task.needs_passes:
                return search(task)
            # Imported late, for the start-up time of a plain check.
            from splitbrain.checks.execution.passes import search_in_passes

            return search_in_passes(task)


class BreadthFirst(Exhaustive):
    """Visits the states in the order of their depth."""

    finds_shortest = True

    def run(self, plan: Plan, task: Task) -> SearchResult:
        found = super().run(plan, task)
        stopped = found.exploration.stopped
        if stopped and not task.needs_passes:
            # The deepest level may be incomplete.
            steps = found.exploration.counts.depth - (0 if stopped.kind == "depth" else 1)
            task.cover(partial(is_decided_by_levels, plan), found.monitor, steps)
        return found


def is_decided_by_levels(plan: Plan, prop: Property) -> bool:
    """Whether each violation shows in the level of its last step. Crashes may need further searches."""
    budget = plan.environment.budget
    has_outages = budget.has_crashes or budget.rollouts
    return not (prop.is_progress or (prop.kind == "at_rest" and has_outages))


class UniformWalks(SearchKind):
    """`--search random`: each step is one of all successors."""

    def coverage(self, figures: Figures, verbose: bool) -> Iterator[str]:
        counts = figures.counts
        fired, silent = figures.handlers
        never = f" (never: {', '.join(silent)})" if silent else ""
        yield (
            f"seed {figures.seed}, {counted(counts.walks, 'walks')}; {len(fired)} of"
            f" {counted(len(fired) + len(silent), 'handlers')} fired{never};"
            f" {counted(counts.views, 'different views')} of nodes, the last new one in walk"
            f" {counts.last_view:,}"
        )


class GuidedWalks(SearchKind):
    """`--search random` on live nodes: the strategies of a hunt, in the declared scope."""

    counts_states = False

    def prepare(self, plan: Plan) -> Plan:
        return plan.for_single_runs()

    def run(self, plan: Plan, task: Task) -> SearchResult:
        # Imported late, because no other search needs processes.
        from splitbrain.checks.hunt_runner.hunting import hunt

        return hunt(plan, task, **self._options(plan))

    def _options(self, plan: Plan) -> dict[str, Any]:
        depth = plan.request.limits.depth
        return {
            "wanted": plan.properties,
            "depth": WALK_DEPTH if depth is None else depth,
            "mode": RANDOM_IN_CODE,
        }

    def coverage(self, figures: Figures, verbose: bool) -> Iterator[str]:
        counts = figures.counts
        views = f" {counted(counts.views, 'distinct local states')}," if verbose else ""
        episodes = counts.tallies.get(EPISODES)
        walks = counted(counts.walks, "walks")
        if episodes:
            walks += f", {counted(episodes, 'episodes')}"
        yield (
            f"seed {figures.seed}: {walks},"
            f" {counted(counts.transitions, 'steps')},{views} {figures.seconds:.1f} s"
        )


class Hunt(GuidedWalks):
    """`--search hunt`: looks only for violations, in several processes, until a time limit."""

    def scoped(self, plan: Plan, rules: Mapping[str, Any], given: Collection[str]) -> Plan:
        """If the subject has a scope for hunts, use it, and continue after a finding."""
        model = plan.protocol
        fixed = {*given, *rules}
        if environment_with(model, rules).network == "set":
            # Such a network loses messages without a budget.
            fixed.add("drops")
        scope = plan.subject.hunt_scope(fixed)
        if scope is None:
            return super().scoped(plan, rules, given)
        bounds, wanted_budgets = scope
        environment = requested_environment(model, rules, wanted_budgets)
        declared = (model.world() or Environment()).budget.given
        budgets = {name: count for name, count in wanted_budgets.items() if name not in declared}
        for name in without_effect(change_environment(environment, budgets), handlers(type(model))):
            budgets.pop(name, None)
        raised = ", ".join(f"{name}={value}" for name, value in {**bounds, **budgets}.items())
        notes = (f"the hunt raised the scope to {raised}; most walks use less",) if raised else ()

        if plan.subject.recovery and "properties" not in given:
            plan = attrs.evolve(plan, properties=(*plan.properties, RECOVERS))
        return attrs.evolve(
            plan.searched(until=self._until(plan, "properties" in given)),
            protocol=attrs.evolve(model, **bounds),
            environment=change_environment(environment, budgets),
            notes=notes,
            options={} if _compares_states(plan) else plan.subject.hunt_options(fixed),
        )

    def _until(self, plan: Plan, has_named_properties: bool) -> Until:
        """One stuck cluster does not settle `recovers`, because others may have other symptoms."""
        wants_one_finding_each = has_named_properties and plan.request.until == "violated"
        if _has_recovery(plan) and not wants_one_finding_each:
            return "explored"
        return "decided" if plan.request.until == "violated" else plan.request.until

    def prepare(self, plan: Plan) -> Plan:
        if plan.request.limits.seconds is None:
            plan = plan.searched(limits=attrs.evolve(plan.request.limits, seconds=HUNT_SECONDS))
        # A node whose random numbers vary never returns to a state, and so is never quiescent.
        if _has_recovery(plan) or not _compares_states(plan):
            harness = attrs.evolve(plan.subject.harness, random="varied", recovery=NEWEST_RECOVERY)
            plan = plan.with_harness(harness)
        return super().prepare(plan)

    def _options(self, plan: Plan) -> dict[str, Any]:
        goals = _listed_goals(plan)
        wanted = [p for p in plan.properties if p.kind != "reachable" or p.name in goals]
        return {
            "goals": goals,
            "wanted": wanted,
            "depth": plan.request.limits.depth,
            "mode": hunt_mode(plan),
        }


def hunt_mode(plan: Plan) -> Mode:
    """How `--search hunt` takes the walks of a plan."""
    if not plan.subject.merges_states:
        return HUNT_IN_CODE
    if plan.continues_a_run or not plan.subject.has_plain_states:
        return HUNT_IN_MODEL
    mode = GUIDED_HUNT
    if plan.request.episodes == "only":
        mode = EPISODES_ONLY
    elif plan.request.episodes == "never" or plan.request.limits.walks != ENDLESS:
        # Episodes would keep a hunt from taking the requested walks within its time limit.
        mode = attrs.evolve(mode, round_period=0)
    elif any(prop.is_progress for prop in plan.properties):
        mode = attrs.evolve(mode, round_period=ROUND_PERIOD_WITH_PROGRESS)
    return attrs.evolve(mode, ends_at_finding=plan.request.until == "violated")


def _listed_goals(plan: Plan) -> tuple[str, ...]:
    """The `reachable` properties that the user has listed or named, which some walk must meet."""
    model = plan.protocol
    inherited: Collection[Property] = ()
    if plan.declared_properties == default_properties(model):
        bases = [cls for cls in type(model).__mro__ if issubclass(cls, Protocol)]
        inherited = next(filter(is_shipped, bases)).properties
    return tuple(p.name for p in plan.properties if p.kind == "reachable" and p not in inherited)


def _has_recovery(plan: Plan) -> bool:
    return any(prop.kind == RECOVERS.kind for prop in plan.properties)


def _compares_states(plan: Plan) -> bool:
    """Whether a property must recognise a repeated state, which live nodes cannot."""
    return any(prop.kind == "at_rest" for prop in plan.properties)
