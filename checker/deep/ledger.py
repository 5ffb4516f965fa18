"""The state that all rounds of a deep check share: its work, its searches and its findings."""

from collections.abc import Callable
from contextlib import ExitStack
from itertools import count
from typing import NamedTuple

from splitbrain.deep.claim import Claim
from splitbrain.deep.shrinking import Finding, Shrinker
from splitbrain.deep.space import Scope, Space
from splitbrain.deep.table import COMBINATIONS, Row
from splitbrain.deep.trials import Outcome, Resources, Trial
from splitbrain.deep.workers import Runner
from splitbrain.host.signals import on_interrupt
from splitbrain.search.failure import NO_FAILURE

#: The least work of a search.
MIN_WORK = 12_000

Names = tuple[str, ...]


class Effort(NamedTuple):
    """How much a deep check may do."""

    resources: Resources
    workers: int
    #: The `time.monotonic` value at which it ends, if the work does not end it.
    deadline: float | None = None
    #: Whether it tries only the faults that the model claims, and ends at the first violation.
    is_short: bool = False


class Ledger:
    """Runs trials, and keeps what they have shown."""

    def __init__(
        self, stack: ExitStack, space: Space, effort: Effort, show: Callable[[str], None]
    ) -> None:
        """Workers and the handler of signals end with the stack.

        Args:
            show: Reports progress.
        """
        self._space = space
        self._show = show
        self.is_short = effort.is_short
        self.activity = "the base scope"
        self.claim = Claim(space)
        self.runner = Runner(
            stack, space, effort.resources, effort.workers, effort.deadline, self.tick
        )
        self.shrinker = Shrinker(space, self.claim, self.runner, self.tick)
        stack.enter_context(on_interrupt(lambda frame: self._interrupt()))
        self.combinations = Row(COMBINATIONS, "combinations")
        self.findings: dict[tuple[Scope, bool], Finding] = {}
        #: The complete searches, by their scopes and properties.
        self.complete: dict[tuple[Scope, Names], Outcome] = {}
        #: The handlers that have run in any search.
        self.fired: set[str] = set()
        #: The searches that have found a livelock.
        self.livelocks: list[Trial] = []
        self.seeds = count()
        self.remaining_work = 0
        self._has_claimed_error = False

    def tick(self) -> None:
        """Report the current activity."""
        self._show(self.activity)

    def _interrupt(self) -> None:
        """The first signal ends the check at a safe point, and the second at once."""
        if self.runner.is_interrupted:
            raise KeyboardInterrupt
        self.runner.is_interrupted = True

    def is_over(self) -> bool:
        """Whether no further trial may begin."""
        return self.runner.must_stop() or (self.is_short and self.has_failure())

    def has_failure(self) -> bool:
        """Whether the check has found a violation or an error within the claim."""
        return self._has_claimed_error or any(not each.limit for each in self.findings.values())

    def split(self, scope: Scope) -> tuple[Names, Names]:
        """The properties that the model claims in a scope, and the others."""
        plan = self._space.plan(scope)
        names = [prop.name for prop in self.claim.properties(plan)]
        claimed = tuple(name for name in names if not self.claim.limit(plan, name))
        return claimed, tuple(name for name in names if name not in claimed)

    def required(self, scope: Scope) -> Names:
        """The properties of a plain check of a scope that can be violated."""
        properties = self._space.plan(scope).properties
        return tuple(prop.name for prop in properties if prop.kind != "reachable")

    def huntable(self, scope: Scope, names: Names) -> Names:
        """Those of these properties that a walk can violate."""
        properties = self._space.plan(scope, names).properties
        return tuple(prop.name for prop in properties if not prop.is_progress)

    def run(self, trials: list[Trial]) -> dict[Trial, Outcome]:
        """Run a round, and charge its work. Outcomes are missing if the check must stop."""
        if self.is_over():
            return {}
        known = {
            trial: self.complete[trial.scope, trial.properties]
            for trial in trials
            if (trial.scope, trial.properties) in self.complete
        }
        outcomes = self.runner.run([trial for trial in trials if trial not in known])
        for trial, outcome in outcomes.items():
            self.remaining_work -= outcome.work
            self.claim.has_synced |= outcome.has_synced
            self.fired.update(outcome.fired)
            if outcome.violated or outcome.error or outcome.refusal:
                continue
            if outcome.has_livelock:
                self.livelocks.append(trial)
            if outcome.is_complete:
                self.complete[trial.scope, trial.properties] = outcome
                self.shrinker.complete |= {(trial.scope, name) for name in trial.properties}
        return known | outcomes

    def add_failure(self, row: Row, trial: Trial, outcome: Outcome) -> bool:
        """Record the violation or the error of a trial. Returns whether there is one."""
        error = outcome.error
        if outcome.violated and not (self.is_short and self.has_failure()):
            activity = self.activity
            self.activity = f"shrinking a violation of {outcome.violated}"
            if finding := self.shrinker.repeat(trial):
                # It must not be lost if a second signal ends the shrinking.
                finding.limit = self.shrinker.limit_of(finding)
                row.findings.append(finding)
                row.findings[-1] = self.keep(self.shrinker.shrink(finding))
            elif not self.runner.is_interrupted:
                error = f"a search violated {outcome.violated}, but that did not repeat"
            self.activity = activity
        if error:
            name = outcome.violated or NO_FAILURE.name
            row.error = error
            row.is_error_claimed |= not self.claim.limit(self._space.plan(trial.scope), name)
            self._has_claimed_error |= row.is_error_claimed
        return bool(outcome.violated or error)

    def keep(self, finding: Finding) -> Finding:
        """Returns an earlier finding in its place, if that needs the same faults and bounds."""
        finding.limit = self.shrinker.limit_of(finding)
        return self.findings.setdefault((finding.trial.scope, bool(finding.limit)), finding)
