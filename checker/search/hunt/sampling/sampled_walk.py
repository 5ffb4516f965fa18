"""A walk inside a driver, and the place in which such walks begin."""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from typing import Any

from splitbrain.errors import CallError
from splitbrain.search.hunt.plans.ops import LOOK, REBOOT, WIPE, Op, Sample, Step
from splitbrain.search.hunt.plans.roles import EventRoles
from splitbrain.search.hunt.settings import Settings
from splitbrain.semantics.system import System
from splitbrain.spec.clients import ClientEvent

#: A limit that no walk reaches, and that fits the integers of every language.
NO_LIMIT = 2**30
#: A plan that hangs is repeated step by step, and waits again. It therefore waits for only a third of
#: a longer `reply_timeout`, but at least for this long.
MIN_PLAN_TIMEOUT_SECONDS = 10.0


class SampledWalk(ABC):
    """All that the checker learns of a walk. `Subject.walk_in_driver` begins one."""

    def __init__(self) -> None:
        #: If the driver has failed, it lacks the last steps.
        self.trail: list[Step] = []
        self.samples: list[Sample] = []
        self.history: list[ClientEvent] = []
        #: The ops so far, from which the interpreter can take the same steps.
        self.plan: list[Op] = []
        #: The first line of the panic that has ended the walk, or "".
        self.panic = ""
        #: The exit, hang or invalid reply that has ended it. An exit may be a panic too.
        self.failure: CallError | None = None

    @property
    def views(self) -> Sequence[Any]:
        """The views at the latest look."""
        return self.samples[-1].views

    @abstractmethod
    def run(self, plan: Sequence[Op]) -> None:
        """Run ops. Raises WalkEndedError after a panic or a failure."""


def can_sample(system: System) -> bool:
    """Whether the subject has a driver with plans, and the scope is one that plans can express."""
    environment = system.environment
    if environment.timing == "synchronous" or system.constraints or not system.subject.has_plans():
        return False
    budget = environment.budget
    budgets = (budget.crashes, budget.restarts, budget.lost_disks, budget.drops, budget.duplicates)
    return not system.continues_a_run and all(isinstance(each, int) for each in budgets)


def budgets_of(system: System) -> dict[str, int]:
    """The budgets of the scope, as a driver counts them."""
    budget: Any = system.environment.budget
    is_set = system.environment.network == "set"
    budgets = {
        "reboots": min(budget.crashes, budget.restarts),
        "wipes": budget.lost_disks,
        "drops": NO_LIMIT if is_set else budget.drops,
        "duplicates": NO_LIMIT if is_set else budget.duplicates,
        "requests": budget.requests,
    }
    return {name: min(count, NO_LIMIT) for name, count in budgets.items()}


def begin_walk(
    roles: EventRoles, settings: Settings, seed: int, max_steps: int, look_period: int = 0
) -> SampledWalk:
    """A walk on new nodes.

    Args:
        look_period: If not 0, the steps between two automatic looks.
    """
    system = roles.system
    rules = {
        "seed": seed,
        "steps": min(max_steps, NO_LIMIT),
        "look_period": look_period,
        "fifo": system.environment.network == "fifo",
        **budgets_of(system),
    }
    events = [event.name for event in roles.table.events if event.handler]
    walk: SampledWalk = system.subject.walk_in_driver(settings, events, rules)
    return walk


def rebooted_nodes(trail: Sequence[Step]) -> list[int]:
    """The node of each reboot."""
    return [step[1] for step in trail if step[0] in (REBOOT, WIPE)]


def without_looks(trail: Sequence[Step]) -> list[Step]:
    """The steps that change the cluster."""
    return [step for step in trail if step[0] != LOOK]
