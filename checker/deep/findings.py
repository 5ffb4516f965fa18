"""A failing run that a deep check reports."""

import attrs

from splitbrain.checks.report import Report, Result
from splitbrain.deep.excuses import MajorityRule
from splitbrain.deep.faults import FAULTS, total
from splitbrain.deep.space import BUDGETS, Changes, Space, TrialScope
from splitbrain.deep.trials import Trial
from splitbrain.deep.variations import is_lowered
from splitbrain.search.failure import NO_FAILURE
from splitbrain.semantics.outages import MESSAGE_LOST
from splitbrain.spec.majority import asks_for_progress, declared_name
from splitbrain.traces.scope import listed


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
    #: Whether the run fails only for lack of a majority, and the property does not say whether it needs
    #: a majority.
    is_excused: bool = False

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
    def majority_rule(self) -> MajorityRule:
        """The rule for the searches that shrink this finding.

        An excused finding needs its property to stay strict, or no search would find it again. A
        failure is sought for any voters, because it must not shrink to a doubt.
        """
        strict = (self.name,) if self.is_excused else ()
        return MajorityRule(strict, for_any_voters=self.is_failure)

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

    def needed_bounds(self, space: Space) -> Changes:
        """The parameters of the scope, except for the bounds that only make the search smaller."""
        return tuple(
            (name, value)
            for name, value in self.scope.parameters
            if self.needs_lower_bounds or not is_lowered(space, name, value)
        )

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

    def advice(self, space: Space) -> str:
        """The advice for a run that loses a message in an outage, or "" for any other run.

        The advice says how to declare that such messages arrive.
        """
        run = self.result.run or ()
        losses = [action for action, _ in run[1:] if action.kind == MESSAGE_LOST]
        if not losses or self.limit:
            return ""
        condition = "The failing run loses a message. If the transport resends it until it arrives"
        rule = "links"
        word = "reliable"
        # No transport resends for a node that stays down.
        senders = {action.envelope.src for action in losses}
        _, last = run[-1]
        if self.report.plan.environment.has_abrupt_crashes and senders <= last.world.crashed():
            condition = (
                "The failing run loses a message of a crashed node. If the algorithm may assume"
                " that whatever was sent arrives"
            )
            rule = "crash_mode"
            word = "clean"
        if rule in space.rules:
            return ""
        if space.protocol.world() is None:
            return (
                f"{condition}, import Environment from splitbrain, and write in the model:"
                f' environment = Environment({rule}="{word}")'
            )
        return f'{condition}, write in the model\'s Environment: {rule}="{word}"'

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
