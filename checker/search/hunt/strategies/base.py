"""The interfaces of strategies."""

from abc import ABC, abstractmethod
from itertools import product

from splitbrain.search.hunt.events import EventTable
from splitbrain.search.hunt.plans import ops
from splitbrain.search.hunt.plans.builder import PlanBuilder
from splitbrain.search.hunt.scheduler import Scheduler
from splitbrain.search.hunt.strategies.upsets import upset

#: The probability that a walk ends with all nodes settling, which exposes what separate groups decided.
REUNION_PROBABILITY = 0.3
#: The probability that an upset precedes the recovery phase.
UPSET_PROBABILITY = 0.25


class Strategy(ABC):
    """Chooses the steps of one walk. It never names an event of a particular model or library."""

    @staticmethod
    def weight(table: EventTable) -> float:
        """The relative frequency of its walks. It is 0 for a system that it does not suit."""
        return 1

    @abstractmethod
    def run(self) -> None:
        """Take steps. Let WalkEndedError pass, and return if no step is possible any more."""


class PlanStrategy(Strategy):
    """A strategy for real code. It writes plans, which run in the driver or in the checker."""

    #: By how much a walk inside a driver may exceed the default length.
    length_factor = 2
    #: The share of those walks that get a recovery phase, which doubles the cost of a short one.
    recovery_probability = 1.0

    def __init__(self, plan: PlanBuilder) -> None:
        self.plan = plan
        self.roles = plan.roles
        #: The only permitted source of random numbers.
        self.random = plan.random

    @classmethod
    def drive(cls, plan: PlanBuilder) -> None:
        """Take a whole walk."""
        # History variables begin with the initial views.
        plan.add(ops.look())
        plan.work_promptly()
        cls(plan).run()
        if plan.chance(UPSET_PROBABILITY):
            # A reboot may erase a violation.
            plan.add(ops.look())
            upset(plan)
        plan.views()


class StepStrategy(Strategy):
    """A strategy for any model. Unlike a plan, it can undo steps, and take every kind of event."""

    def __init__(self, scheduler: Scheduler) -> None:
        self.scheduler = scheduler
        self.walk = scheduler.walk
        self.table = scheduler.table
        #: The only permitted source of random numbers.
        self.random = scheduler.walk.random

    def probe_requests(self, nodes: list[int]) -> None:
        """Try each kind of request at nodes that may be out of date, followed by their old messages.

        Each try is undone, because the scope of a model has few requests. Real code has `Clients`.
        """
        # With a single kind of request there are no reads.
        if self.table.is_live or len(self.table.requests) < 2:
            return
        walk = self.walk
        for node, event in product(nodes, self.table.requests):
            savepoint = walk.savepoint()
            if self.scheduler.attempt(event, node):
                for message in [*walk.delivered, *walk.deliverable(walk.nodes)]:
                    if message.receiver == node:
                        walk.handle(message)
                walk.roll_back(savepoint)

    def maybe_reunite(self) -> None:
        """Perhaps let the whole cluster settle."""
        # If all events of a model are eager, nothing may have happened so far.
        if self.walk.chance(REUNION_PROBABILITY) or not self.walk.steps_taken:
            self.scheduler.group = self.walk.nodes
            self.scheduler.settle()
