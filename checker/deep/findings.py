"""A failing run that a deep check reports."""

import attrs

from splitbrain.checks.report import Report, Result
from splitbrain.deep.faults import FAULTS, total
from splitbrain.deep.space import BUDGETS, Space, TrialScope
from splitbrain.deep.trials import Trial
from splitbrain.deep.variations import is_lowered
from splitbrain.search.failure import NO_FAILURE
from splitbrain.semantics.outages import MESSAGE_LOST
from splitbrain.spec.claims.majority import asks_for_progress, declared_name
from splitbrain.traces.wording.scope import listed

_LOSSES_SECTION = (
    'The manual says when that can happen: "Lost messages" in docs/authors/deep-check.md.'
)


@attrs.define(eq=False)
class DeepFinding:
    """A failing run, with the search that has found it.

    A finding is of exactly one kind. A *known limit* lies beyond the model's claim, and has a `limit`.
    A *doubt* lies within the claim but is not confirmed, and has a `doubt`. Any other finding is a
    *failure*, which fails the check.
    """

    trial: Trial
    report: Report
    result: Result
    #: The scope that the run needs. The trial's scope is wider if only walks in a wide scope have found
    #: the run.
    scope: TrialScope
    #: The reason why the finding is a known limit, or "" if it is within the claim.
    limit: str = ""
    #: Whether the scope has a lower bound than the base scope, and that bound may cause the violation.
    needs_lower_bounds: bool = False
    #: Whether the run would be excused if other roles were the voters.
    depends_on_voters: bool = False

    @property
    def is_suspected(self) -> bool:
        """Whether a bound `limit=` has kept the search from confirming the violation."""
        return bool(self.result.bounds) or self.result.property.tests_retries

    @property
    def doubt(self) -> str:
        """The reason why the run may not be a violation, or "" for a failure or a known limit."""
        if self.limit:
            return ""
        doubts = []
        if self.is_suspected and not self.result.bounds:
            doubts.append("After its run, the goal is unreachable, and the cluster never settles.")
        elif self.is_suspected:
            timers = listed(self.result.bounds)
            doubts.append(
                f"After its run, the goal is unreachable within the limit of {timers}, and no way"
                " to it was found beyond that."
            )
        if self.depends_on_voters:
            doubts.append("Whether a majority works in its run depends on which roles vote.")
        return " ".join(doubts)

    @property
    def is_failure(self) -> bool:
        """Whether the violation is confirmed, and within the claim."""
        return not (self.limit or self.doubt)

    @property
    def prevents_pass(self) -> bool:
        """Whether the finding is evidence against the claim.

        A correct election reaches the bound on its terms whenever its voters lack a majority. A
        suspected violation in a run that may lack a majority therefore only leaves its row
        undetermined.
        """
        return not (self.limit or (self.is_suspected and self.depends_on_voters))

    @property
    def name(self) -> str:
        """The name of the violated property."""
        return declared_name(self.result.property)

    @property
    def is_error(self) -> bool:
        """Whether the model has raised an exception."""
        return self.result.property is NO_FAILURE

    @property
    def order(self) -> tuple[bool, ...]:
        """A sort key. Failures precede doubts and known limits, and safety precedes progress."""
        prop = self.result.property
        return bool(self.limit), bool(self.doubt), asks_for_progress(prop), prop.is_progress

    def recurs_in(self, space: Space, scope: TrialScope) -> bool:
        """Whether a scope has the sizes of this finding's scope, and at least its faults and rules."""
        needed = dict(self.scope.parameters)
        given = dict(scope.parameters)
        for name in {*needed, *given}:
            is_raised_again = name not in given and is_lowered(space, name, needed[name])
            may_differ = is_raised_again and not self.needs_lower_bounds
            if needed.get(name) != given.get(name) and not may_differ:
                return False
        own = space.plan(self.scope).environment
        other = space.plan(scope).environment
        if any(fault.amount(own) > fault.amount(other) for fault in FAULTS):
            return False
        if total(own.budget.requests) > total(other.budget.requests):
            return False
        rules = [name for name, _ in self.scope.rules if name not in BUDGETS]
        return all(getattr(own, name) == getattr(other, name) for name in rules)

    @property
    def loss_remark(self) -> str:
        """Says that a run within the claim loses a message in an outage; "" for any other run."""
        run = self.result.run or ()
        if self.limit or all(action.kind != MESSAGE_LOST for action, _ in run[1:]):
            return ""
        return f"The failing run loses a message. {_LOSSES_SECTION}"

    def command(self, space: Space) -> str:
        """The command of a plain check that finds this run again."""
        trial = self.trial
        options: list[str] = []
        # A walk depends on all properties of its search, and any property may raise the exception.
        needs_all = trial.takes_walks or self.is_error or self.report.exploration.walked
        for prop in self.report.plan.properties if needs_all else [self.result.property]:
            options += prop.options
        if trial.takes_walks:
            options += ["--search", trial.search]
        if trial.seed:
            options += ["--seed", str(trial.seed)]
        if trial.takes_walks and not trial.takes_episodes and trial.walk_count > 1:
            # Episodes between the walks could use up the time limit before the failing walk begins.
            options += ["--walks", str(trial.walk_count)]
        if not trial.takes_walks and self.report.reductions:
            options.append("--reduce")
        exploration = self.report.exploration
        if self.result.property.is_progress and not (trial.takes_walks or exploration.complete):
            # Progress is analysed at the end of a search, which may be far away.
            options += ["--max-states", str(exploration.counts.distinct)]
        return space.command(trial.scope, options)
