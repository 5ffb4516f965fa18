"""Spends the work of a deep check: on the base scope, on single steps, and then on combinations."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from itertools import count

import attrs

from splitbrain.checks.check import Report, check
from splitbrain.checks.grades import Grade
from splitbrain.checks.link_caveats import spared_messages
from splitbrain.checks.plan import Plan
from splitbrain.deep.combined_steps import CombinedSteps
from splitbrain.deep.excuses import majority_notes
from splitbrain.deep.ledger import Effort, Ledger
from splitbrain.deep.shrinking import Finding
from splitbrain.deep.single_steps import OPTIONAL, SingleSteps
from splitbrain.deep.space import Scope, Space
from splitbrain.deep.steps import Step, steps_of, unvaried_bounds
from splitbrain.deep.table import BASE, Row, Table
from splitbrain.deep.trials import Outcome, Resources, Trial, outcome_of, violation_in
from splitbrain.errors import UsageError
from splitbrain.host.undo import restoring
from splitbrain.search.api import Limits
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SearchRequest
from splitbrain.spec.majority import declared_name

#: The work of a deep check, and of the short look after a plain one; see `search/work.py`.
DEEP_WORK = 2_000_000
LOOK_WORK = 200_000
#: The most work for the base scope, which must complete. Up to half of DEEP_WORK is charged for it.
BASE_WORK = 3_000_000
#: The most memory of all processes, unless the user allows more.
MAX_MEMORY_BYTES = 2 << 30


@restoring
def deep_table(
    space: Space, effort: Effort, show: Callable[[str], None], base: Report | None = None
) -> Table:
    """Run a deep check.

    Args:
        show: Reports progress.
        base: The plain check, if it has already run.
    """
    with ExitStack() as stack:
        return _Schedule(stack, space, effort, show).run(base)


def refuse_unsuitable(plan: Plan) -> None:
    """Raise UsageError for real code, and for a property that only a plain check can take."""
    for prop in plan.properties:
        if prop.excuse:
            raise UsageError(
                f"a deep check decides itself where a majority is needed: name {declared_name(prop)}"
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
        begun: The start of their time limit.
    """
    limits = request.limits
    memory = limits.memory or MAX_MEMORY_BYTES
    deadline = None if limits.seconds is None else begun + limits.seconds
    return Effort(Resources(request.engine, reductions, memory), request.workers, deadline)


class _Schedule:
    def __init__(
        self, stack: ExitStack, space: Space, effort: Effort, show: Callable[[str], None]
    ) -> None:
        self._space = space
        self._effort = effort
        self._ledger = Ledger(stack, space, effort, show)
        self._base_row = Row(BASE, "base scope")

    def run(self, base: Report | None) -> Table:
        space = self._space
        ledger = self._ledger
        plan = space.plan(Scope())
        names = [prop.name for prop in ledger.claim.properties(plan)]
        if not names:
            raise UsageError(
                "a deep check looks for violations, and a reachable property has none: add an invariant"
            )
        base = base or self._search_base(plan)
        outcome = outcome_of(base)
        self._add_base(base, outcome)
        steps = steps_of(space) if not base.exploration.failure else []
        if steps and len(names) > len(ledger.required(Scope())):
            steps.insert(0, OPTIONAL)
        singles = SingleSteps(space, ledger, steps, outcome)
        try:
            for work in self._amounts(outcome.work):
                if ledger.is_over() or ledger.has_failure():
                    break
                ledger.remaining_work = work
                singles.search()
                CombinedSteps(space, ledger, singles.usable_steps()).search()
                if work >= DEEP_WORK and ledger.remaining_work == work:
                    # Every scope is complete.
                    break
        except KeyboardInterrupt:
            ledger.runner.is_interrupted = True
        return self._table(base, names, steps, singles.rows())

    def _amounts(self, base_work: int) -> Iterator[int]:
        if self._effort.is_short:
            yield LOOK_WORK
        elif self._effort.deadline is None:
            yield DEEP_WORK - min(base_work, DEEP_WORK // 2)
        else:
            # Every row is tried early, in case the time is short.
            yield LOOK_WORK
            yield from (DEEP_WORK << doublings for doublings in count())

    def _table(
        self, base: Report, names: list[str], steps: list[Step], singles: list[Row]
    ) -> Table:
        # The model may have synced for the first time after a finding.
        for finding in self._ledger.findings.values():
            finding.limit = self._ledger.shrinker.limit_of(finding)
        rows = [self._base_row, *singles, self._ledger.combinations]
        if self._base_row.findings:
            rows = rows[:1]
        table = Table(
            self._space, base, rows, names, is_interrupted=self._ledger.runner.is_interrupted
        )
        if livelocks := self._ledger.livelocks:
            table.livelock_scopes = {trial.scope for trial in livelocks}
            options = [f"--property={name}" for name in livelocks[0].properties]
            command = self._space.command(livelocks[0].scope, options)
            table.notes.append(f"to see a possible livelock: {command}")
        properties = self._ledger.claim.properties(base.plan)
        if len(rows) > 1:
            table.notes += majority_notes(base.plan, properties)
        table.notes += self._link_notes(table)
        optional = self._space.optional_properties(base.plan)
        if omitted := [prop.name for prop in optional if self._ledger.claim.is_left_out(prop)]:
            table.notes.append(f"not claimed with these options, so left out: {', '.join(omitted)}")
        if table.failures:
            self._ledger.combinations.reason = "skipped after the violation"
        elif silent := base.silent_handlers(self._ledger.fired):
            table.notes.append(f"never happened in any search: {', '.join(silent)}")
        if steps and (unvaried := unvaried_bounds(self._space, steps)):
            table.notes.append(f"bounds that were not varied: {', '.join(unvaried)}")
        return table

    def _link_notes(self, table: Table) -> list[str]:
        """The losses that the rows without a violation leave out."""
        if self._space.environment.links == "reliable":
            return ["The links are reliable, so no crash or partition loses a message."]
        scopes = [row.held for row in table.rows if row.held is not None]
        scopes += [scope for row in table.rows for scope in row.sampled]
        notes = {note for scope in scopes for note in spared_messages(self._space.plan(scope))}
        return sorted(notes)

    def _search_base(self, plan: Plan) -> Report:
        """Search as the plain command does. With a time limit, half of it is left for the rest."""
        engine, reductions, memory, seconds = self._ledger.runner.resources()
        limits = Limits(memory=memory, work=BASE_WORK)
        if seconds is not None:
            limits = Limits(seconds=seconds / 2, memory=memory, work=BASE_WORK << 20)
        request = SearchRequest(
            engine=engine, workers=self._effort.workers, limits=limits, reduce_when_large=reductions
        )
        return check(attrs.evolve(plan, request=request), lambda counts: self._ledger.tick())

    def _add_base(self, base: Report, outcome: Outcome) -> None:
        self._ledger.runner.is_interrupted |= outcome.is_interrupted
        self._ledger.claim.has_synced |= outcome.has_synced
        names = tuple(prop.name for prop in base.plan.properties)
        trial = Trial(Scope(), names, outcome.work)
        if outcome.has_livelock:
            self._ledger.livelocks.append(trial)
        row = self._base_row
        if result := violation_in(base):
            row.findings.append(self._ledger.keep(Finding(trial, base, result)))
        elif base.verdict is Verdict.HOLDS:
            row.held = Scope()
            self._ledger.shrinker.complete |= {(Scope(), name) for name in names}
            violable = self._ledger.required(Scope())
            self._ledger.complete[Scope(), violable] = outcome._replace(missing=())
        else:
            worst = next(each for each in base.results if each.verdict is base.verdict)
            row.problem = Grade(str(base.verdict))
            row.reason = f"{worst.property.name}: {worst.reason}"
