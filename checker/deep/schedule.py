"""Spends the work of a deep check: on the base scope, on single steps, and then on combinations."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from itertools import count, islice
from typing import NamedTuple

import attrs

from splitbrain.checks.check import Report, check
from splitbrain.checks.grades import Grade
from splitbrain.checks.plan import Plan
from splitbrain.deep import combinations
from splitbrain.deep.claim import Claim, may_lose_majority, needs_majority
from splitbrain.deep.shrinking import Finding, Shrinker
from splitbrain.deep.space import Scope, Space
from splitbrain.deep.steps import Ladder, Step, ladder_of, steps_of, unvaried_bounds
from splitbrain.deep.table import BASE, COMBINATIONS, Row, Table
from splitbrain.deep.trials import SETUP_WORK, Outcome, Resources, Trial, outcome_of, worst_result
from splitbrain.deep.workers import Runner
from splitbrain.errors import UsageError
from splitbrain.host.signals import on_interrupt
from splitbrain.host.undo import restoring
from splitbrain.search.api import Limits
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SearchRequest
from splitbrain.traces.scope import listed

#: The work of a deep check, and of the short look after a plain one; see `search/work.py`.
DEEP_WORK = 2_000_000
LOOK_WORK = 200_000
#: The most work for the base scope, which must complete. Up to half of DEEP_WORK is charged for it.
BASE_WORK = 3_000_000
#: The most memory of all processes, unless the user allows more.
MAX_MEMORY_BYTES = 2 << 30

#: The shares of the remaining work for each round of exhaustive searches of single steps.
ROW_SHARES = (0.15, 0.15, 0.1)
#: The share for hunts in the steps that those have not completed.
ROW_HUNT_SHARE = 0.2
#: The share for exhaustive searches of two steps, without and with a property that needs them.
PAIR_SHARE = 0.15
PROGRESS_PAIR_SHARE = 0.35
#: The share for hunts in the widest scopes. The rest is for random combinations.
WIDE_HUNT_SHARE = 0.35
#: The least work of a search, and the work of one hunt in a combination.
MIN_WORK = 12_000
HUNT_WORK = 45_000
#: The optional properties get work in proportion to that of the base scope, up to this much.
MAX_OPTIONAL_WORK = 200_000
#: A search that did not complete is repeated only with this many times its work.
RETRY_FACTOR = 3
#: A step is first tried with lower bounds if the base scope needs more states than this.
STATES_FOR_LOWER_BOUNDS = 10_000
#: The most draws for one combination that the model accepts and claims.
MAX_DRAWS = 20
#: The hunts in one round. A violation ends the check after its round.
HUNTS_PER_ROUND = 8

Names = tuple[str, ...]
OPTIONAL = Step("optional_properties", "optional properties")


class Effort(NamedTuple):
    """How much a deep check may do."""

    resources: Resources
    workers: int
    #: The `time.monotonic` value at which it ends, if the work does not end it.
    deadline: float | None = None
    #: Whether it tries only the faults that the model claims, and ends at the first violation.
    is_short: bool = False


@attrs.define(eq=False)
class _Climb:
    """The progress of a row through the scopes of its step."""

    row: Row
    step: Step
    ladder: Ladder
    #: The scopes that remain. The first is the current one.
    scopes: list[Scope]
    #: The most work that has not sufficed for the current scope.
    failed_work: int = 0
    #: The work that the step alone has needed, once that search is complete.
    cost: int = 0
    #: The properties that fail in the current scope only for lack of a majority.
    excused: set[str] = attrs.field(factory=set)

    def advance(self) -> None:
        del self.scopes[0]
        self.failed_work = 0
        self.excused = set()


@restoring
def deep_table(
    space: Space, effort: Effort, show: Callable[[str], None], base: Report | None = None
) -> Table:
    """Run a deep check. show: reports progress. base: the plain check, if it has already run."""
    with ExitStack() as stack:
        return _Schedule(stack, space, effort, show).run(base)


def refuse_unsuitable(plan: Plan) -> None:
    """Raise UsageError if the subject of a plan is real code."""
    if not plan.subject.nodes_are_processes:
        raise UsageError("a deep check is for models: the plain check of a lock tries each fault")
    if not plan.subject.has_plain_states:
        raise UsageError(
            "a deep check is for models: for real code, --search hunt chooses the faults and sizes"
        )


def effort_of(request: SearchRequest, begun: float, reductions: frozenset[str]) -> Effort:
    """The effort that the options of a search allow. begun: the start of their time limit."""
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
        self._show = show
        self._activity = "the base scope"
        self._claim = Claim(space)
        self._runner = Runner(
            stack, space, effort.resources, effort.workers, effort.deadline, self._tick
        )
        self._shrinker = Shrinker(space, self._claim, self._runner, self._tick)
        stack.enter_context(on_interrupt(lambda frame: self._interrupt()))
        self._base_row = Row(BASE, "base scope")
        self._combinations = Row(COMBINATIONS, "combinations")
        self._climbs: list[_Climb] = []
        self._findings: dict[tuple[Scope, bool], Finding] = {}
        #: The complete searches, by their scopes and properties.
        self._complete: dict[tuple[Scope, Names], Outcome] = {}
        #: The properties that have failed for lack of a majority.
        self._excused: dict[str, None] = {}
        self._seeds = count()
        self._remaining_work = 0
        self._optional_work = 0

    def _tick(self) -> None:
        self._show(self._activity)

    def _interrupt(self) -> None:
        """The first signal ends the check at a safe point, and the second at once."""
        if self._runner.is_interrupted:
            raise KeyboardInterrupt
        self._runner.is_interrupted = True

    def run(self, base: Report | None) -> Table:
        space = self._space
        plan = space.plan(Scope())
        names = [prop.name for prop in self._claim.properties(plan)]
        if not names:
            raise UsageError(
                "a deep check looks for violations, and a reachable property has none: add an invariant"
            )
        base = base or self._search_base(plan)
        base_work = self._add_base(base)
        steps = steps_of(space) if not base.exploration.failure else []
        if steps and len(names) > len(self._required(Scope())):
            steps.insert(0, OPTIONAL)
        self._optional_work = min(RETRY_FACTOR * base_work, MAX_OPTIONAL_WORK)
        is_large = base.exploration.counts.distinct > STATES_FOR_LOWER_BOUNDS
        self._climbs = [self._climb(step, is_large=is_large) for step in steps]
        try:
            for work in self._amounts(base_work):
                if self._is_over() or self._has_failure():
                    break
                self._spend(work)
                if work >= DEEP_WORK and self._remaining_work == work:
                    # Every scope is complete.
                    break
        except KeyboardInterrupt:
            self._runner.is_interrupted = True
        return self._table(base, names, steps)

    def _amounts(self, base_work: int) -> Iterator[int]:
        if self._effort.is_short:
            yield LOOK_WORK
        elif self._effort.deadline is None:
            yield DEEP_WORK - min(base_work, DEEP_WORK // 2)
        else:
            # Every row is tried early, in case the time is short.
            yield LOOK_WORK
            yield from (DEEP_WORK << doublings for doublings in count())

    def _is_over(self) -> bool:
        return self._runner.must_stop() or (self._effort.is_short and self._has_failure())

    def _has_failure(self) -> bool:
        rows = [climb.row for climb in self._climbs]
        has_error = any(row.is_error_claimed for row in (*rows, self._combinations))
        return has_error or any(not finding.limit for finding in self._findings.values())

    def _table(self, base: Report, names: list[str], steps: list[Step]) -> Table:
        # The model may have synced for the first time after a finding.
        for finding in self._findings.values():
            finding.limit = self._shrinker.limit_of(finding)
        for climb in self._climbs:
            climb.row.is_claimed = self._is_claimed(climb)
        rows = [self._base_row, *(climb.row for climb in self._climbs), self._combinations]
        if self._base_row.findings:
            rows = rows[:1]
        table = Table(self._space, base, rows, names, is_interrupted=self._runner.is_interrupted)
        if self._excused:
            table.notes.append(
                f"not counted: {listed([*self._excused])} can fail while no majority of the nodes is"
                " running and connected, and was not checked further in those scopes"
            )
        optional = self._space.optional_properties(base.plan)
        if omitted := [prop.name for prop in optional if self._claim.is_left_out(prop)]:
            table.notes.append(f"not claimed with these options, so left out: {', '.join(omitted)}")
        if table.failures:
            self._combinations.reason = "skipped after the violation"
        if steps and (unvaried := unvaried_bounds(self._space, steps)):
            table.notes.append(f"bounds that were not varied: {', '.join(unvaried)}")
        return table

    # -- the base scope ------------------------------------------------------------------------

    def _search_base(self, plan: Plan) -> Report:
        """Search as the plain command does. With a time limit, half of it is left for the rest."""
        engine, reductions, memory, seconds = self._runner.resources()
        limits = Limits(memory=memory, work=BASE_WORK)
        if seconds is not None:
            limits = Limits(seconds=seconds / 2, memory=memory, work=BASE_WORK << 20)
        request = SearchRequest(
            engine=engine, workers=self._effort.workers, limits=limits, reduce_when_large=reductions
        )
        return check(attrs.evolve(plan, request=request), lambda counts: self._tick())

    def _add_base(self, base: Report) -> int:
        """Returns its work."""
        outcome = outcome_of(base)
        self._runner.is_interrupted |= outcome.is_interrupted
        self._claim.has_synced |= outcome.has_synced
        names = tuple(prop.name for prop in base.plan.properties)
        trial = Trial(Scope(), names, outcome.work)
        row = self._base_row
        if result := worst_result(base):
            row.findings.append(self._keep(Finding(trial, base, result)))
        elif base.verdict is Verdict.HOLDS:
            row.held = Scope()
            self._shrinker.complete |= {(Scope(), name) for name in names}
            violable = tuple(p.name for p in base.plan.properties if p.kind != "reachable")
            self._complete[Scope(), violable] = outcome._replace(missing=())
        else:
            worst = next(each for each in base.results if each.verdict is base.verdict)
            row.problem = Grade(str(base.verdict))
            row.reason = f"{worst.property.name}: {worst.reason}"
        return outcome.work

    # -- single steps --------------------------------------------------------------------------

    def _climb(self, step: Step, *, is_large: bool) -> _Climb:
        ladder = ladder_of(self._space, step)
        row = Row(step.name, step.title, step.fault.budget if step.fault and step.rules else "")
        rungs = dict.fromkeys(ladder if is_large else ladder[1:])
        scopes = [scope for scope in rungs if not self._space.refusal(scope)]
        if not scopes:
            row.refuse(self._space.refusal(ladder.alone))
        return _Climb(row, step, ladder, scopes)

    def _split(self, scope: Scope) -> tuple[Names, Names]:
        """The properties that the model claims in a scope, and the others."""
        plan = self._space.plan(scope)
        names = [prop.name for prop in self._claim.properties(plan)]
        claimed = tuple(name for name in names if not self._claim.limit(plan, name))
        return claimed, tuple(name for name in names if name not in claimed)

    def _is_claimed(self, climb: _Climb) -> bool:
        scope = climb.ladder.alone
        return bool(self._space.refusal(scope) or self._split(scope)[0])

    def _spend(self, work: int) -> None:
        self._remaining_work = work
        for share in ROW_SHARES:
            self._activity = "single faults and bounds"
            self._search_rows(int(share * self._remaining_work))
        self._activity = "hunts with single faults and bounds"
        self._hunt_rows(int(ROW_HUNT_SHARE * self._remaining_work))
        self._activity = "pairs of faults and bounds"
        self._search_pairs()
        self._activity = "hunts in combinations"
        self._hunt_combinations()

    def _wanted(self, climb: _Climb) -> list[Names]:
        """The properties of each search of a row's current scope. The first decides its grade."""
        row = climb.row
        if not climb.scopes or row.error or any(not finding.limit for finding in row.findings):
            return []
        has_grade = bool(row.findings or row.sampled or row.held is not None)
        if has_grade and self._has_failure():
            # The user should see the violation soon.
            return []
        claimed, others = self._properties_of(climb, climb.scopes[0])
        groups = [tuple(name for name in claimed if name not in climb.excused)]
        # Beyond the claim, a row needs only one result. The work is better spent within it.
        has_result = bool(row.findings) or row.held in (climb.ladder.alone, climb.ladder.added)
        if not (self._effort.is_short or has_result or row.walks):
            groups.append(others)
        return [names for names in groups if names]

    def _properties_of(self, climb: _Climb, scope: Scope) -> tuple[Names, Names]:
        """Like `_split`. Two kinds of rows are about the base scope, and divide its properties."""
        claimed, others = self._split(scope)
        required = self._required(scope)
        if climb.step is OPTIONAL:
            return tuple(name for name in claimed if name not in required), ()
        if not (climb.step.rules or climb.step.parameters):
            return required, ()
        return claimed, others

    def _required(self, scope: Scope) -> Names:
        properties = self._space.plan(scope).properties
        return tuple(prop.name for prop in properties if prop.kind != "reachable")

    def _search_rows(self, total: int) -> None:
        wanted = {climb: groups for climb in self._climbs if (groups := self._wanted(climb))}
        while wanted:
            work = max(total // sum(map(len, wanted.values())), MIN_WORK)
            hopeless = [climb for climb in wanted if RETRY_FACTOR * climb.failed_work > work]
            if not hopeless:
                break
            # Fewer rows get more work each. The last ones are the larger sizes and bounds.
            del wanted[hopeless[-1]]
        trials = {}
        for climb, groups in wanted.items():
            least = (
                self._optional_work if climb.step is OPTIONAL and not self._effort.is_short else 0
            )
            trials[climb] = [Trial(climb.scopes[0], names, max(work, least)) for names in groups]
        self._run_rows(trials)

    def _hunt_rows(self, total: int) -> None:
        wanted = {}
        for climb in self._climbs:
            groups = [self._huntable(climb.scopes[0], names) for names in self._wanted(climb)]
            if any(groups):
                wanted[climb] = [names for names in groups if names]
        work = total // max(sum(map(len, wanted.values())), 1)
        if work < SETUP_WORK:
            return
        seed = next(self._seeds)
        trials = {
            climb: [Trial(climb.scopes[0], names, work, seed) for names in groups]
            for climb, groups in wanted.items()
        }
        self._run_rows(trials)

    def _huntable(self, scope: Scope, names: Names) -> Names:
        properties = self._space.plan(scope, names).properties
        return tuple(prop.name for prop in properties if not prop.is_progress)

    def _run_rows(self, trials: dict[_Climb, list[Trial]]) -> None:
        outcomes = self._run([trial for group in trials.values() for trial in group])
        for climb, (first, *others) in trials.items():
            if first in outcomes:
                self._add_to_climb(climb, first, outcomes[first])
            for trial in others:
                if trial in outcomes:
                    self._add_failure(climb.row, trial, outcomes[trial])

    def _add_to_climb(self, climb: _Climb, trial: Trial, outcome: Outcome) -> None:
        row = climb.row
        # Once the step holds alone, a violation is due to its combination with the model's faults.
        is_combination = row.held == climb.ladder.alone
        if outcome.lacks_majority and trial.scope != Scope():
            climb.excused.add(outcome.violated)
            self._excused[outcome.violated] = None
            row.reason = f"{outcome.violated} fails without a majority, which may hide other runs"
            return
        if self._add_failure(self._combinations if is_combination else row, trial, outcome):
            climb.scopes.clear()
            return
        claimed, others = self._properties_of(climb, trial.scope)
        checked = {*claimed, *others}
        required = {*self._required(trial.scope)} & {*(claimed or others)}
        row.add(trial, outcome, required, checked)
        if outcome.is_complete or outcome.refusal:
            if trial.scope == climb.ladder.alone and outcome.is_complete:
                climb.cost = outcome.work
            climb.advance()
        elif not trial.is_hunt:
            climb.failed_work = trial.work

    # -- combinations --------------------------------------------------------------------------

    def _usable_steps(self) -> list[_Climb]:
        climbs = [climb for climb in self._climbs if climb.step.rules or climb.step.parameters]
        return [c for c in climbs if self._is_claimed(c) and c.row.grade is not Grade.REFUSED]

    def _claimed(self, scope: Scope) -> Names:
        return () if self._space.refusal(scope) else self._split(scope)[0]

    def _search_pairs(self) -> None:
        if self._has_failure():
            return
        properties = self._claim.properties(self._space.plan(Scope()))
        share = PROGRESS_PAIR_SHARE if any(map(needs_majority, properties)) else PAIR_SHARE
        total = int(share * self._remaining_work)
        costs = {climb.step: climb.cost for climb in self._usable_steps() if climb.cost}
        trials: dict[Scope, Trial] = {}
        for estimate, scope in combinations.pairs(self._space, costs):
            if estimate > total:
                break
            names = self._claimed(scope)
            if names and scope not in trials and (scope, names) not in self._complete:
                trials[scope] = Trial(scope, names, 2 * estimate)
                total -= estimate
        waiting = [*trials.values()]
        while waiting and not self._has_failure():
            waiting = self._run_combinations(waiting)

    def _hunt_combinations(self) -> None:
        steps = [climb.step for climb in self._usable_steps()]
        scopes = combinations.widest(self._space, steps)
        work = int(WIDE_HUNT_SHARE * self._remaining_work) // len(scopes)
        if work >= MIN_WORK and not self._has_failure():
            trials = [self._hunt_in(scope, work, next(self._seeds)) for scope in scopes]
            self._run_combinations([trial for trial in trials if trial])
        while self._remaining_work >= MIN_WORK and not (self._has_failure() or self._is_over()):
            work = min(HUNT_WORK, self._remaining_work)
            size = min(self._remaining_work // work, HUNTS_PER_ROUND)
            trials = [trial for _ in range(size) if (trial := self._drawn_hunt(steps, work))]
            if not trials:
                return
            self._run_combinations(trials)

    def _drawn_hunt(self, steps: list[Step], work: int) -> Trial | None:
        for seed in islice(self._seeds, MAX_DRAWS):
            scope = combinations.drawn(self._space, steps, seed)
            if trial := self._hunt_in(scope, work, seed):
                return trial
        return None

    def _hunt_in(self, scope: Scope, work: int, seed: int) -> Trial | None:
        """Returns None if the scope has no claimed property that a hunt could still violate."""
        names = self._claimed(scope)
        # A hunt ends at its first violation, and would mostly end at such an expected one.
        if names and may_lose_majority(self._space.plan(scope)):
            names = tuple(name for name in names if name not in self._excused)
        if names:
            names = self._huntable(scope, names)
        if all((scope, name) in self._shrinker.complete for name in names):
            return None
        return Trial(scope, names, work, seed)

    def _run_combinations(self, trials: list[Trial]) -> list[Trial]:
        """Returns the trials that must be repeated for their other properties."""
        outcomes = self._run(trials)
        again = []
        for trial in filter(outcomes.__contains__, trials):
            outcome = outcomes[trial]
            if outcome.lacks_majority:
                self._excused[outcome.violated] = None
                if names := tuple(name for name in trial.properties if name != outcome.violated):
                    again.append(trial._replace(properties=names))
            elif self._has_failure() or self._add_failure(self._combinations, trial, outcome):
                continue
            elif not outcome.refusal:
                self._combinations.add_sample(trial, outcome)
        return again

    # -- trials and findings -------------------------------------------------------------------

    def _run(self, trials: list[Trial]) -> dict[Trial, Outcome]:
        if self._is_over():
            return {}
        known = {
            trial: self._complete[trial.scope, trial.properties]
            for trial in trials
            if (trial.scope, trial.properties) in self._complete
        }
        outcomes = self._runner.run([trial for trial in trials if trial not in known])
        for trial, outcome in outcomes.items():
            self._remaining_work -= outcome.work
            self._claim.has_synced |= outcome.has_synced
            if outcome.violated or outcome.error or outcome.refusal:
                continue
            if outcome.is_complete:
                self._complete[trial.scope, trial.properties] = outcome
                self._shrinker.complete |= {(trial.scope, name) for name in trial.properties}
        return known | outcomes

    def _add_failure(self, row: Row, trial: Trial, outcome: Outcome) -> bool:
        """Record the violation or the error of a trial. Returns whether there is one."""
        error = outcome.error
        if outcome.violated and not (self._effort.is_short and self._has_failure()):
            activity = self._activity
            self._activity = f"shrinking a violation of {outcome.violated}"
            if finding := self._shrinker.repeat(trial):
                # It must not be lost if a second signal ends the shrinking.
                finding.limit = self._shrinker.limit_of(finding)
                row.findings.append(finding)
                row.findings[-1] = self._keep(self._shrinker.shrink(finding))
            elif not self._runner.is_interrupted:
                error = f"a search violated {outcome.violated}, but that did not repeat"
            self._activity = activity
        if error:
            name = outcome.violated or NO_FAILURE.name
            row.error = error
            row.is_error_claimed |= not self._claim.limit(self._space.plan(trial.scope), name)
        return bool(outcome.violated or error)

    def _keep(self, finding: Finding) -> Finding:
        """Returns an earlier finding in its place, if that needs the same faults and bounds."""
        finding.limit = self._shrinker.limit_of(finding)
        return self._findings.setdefault((finding.trial.scope, bool(finding.limit)), finding)
