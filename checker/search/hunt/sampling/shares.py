"""The share of a hunt's walks that the checker takes itself, although the driver has plans."""

from collections.abc import Sequence
from inspect import unwrap
from types import CodeType

from splitbrain.search.hunt.plans.roles import EventRoles
from splitbrain.search.hunt.sampling.sampled_walk import budgets_of
from splitbrain.search.hunt.sampling.suspicions import needs_every_step
from splitbrain.search.hunt.view_fields import reported
from splitbrain.spec.properties import Property

#: The checker takes all of these first walks, for the self-test.
FIRST_STEPWISE_WALKS = 5
#: The usual share. If views have logs, such a walk costs as much as about fifteen sampled ones.
STEPWISE_SHARE = 0.01
#: The share if samples miss more than usual, or save less.
HIGH_STEPWISE_SHARE = 0.1
#: If the user limits the number of walks, the share begins at 1, and has halved after this many. A few
#: hundred walks would otherwise hardly check any step.
HALVING_WALKS = 100


def lasting_share(roles: EventRoles, properties: Sequence[Property]) -> float:
    """The share after the first walks."""
    system = roles.system
    has_logs = all(reported(view, "log") is not None for view in roles.initial_views)
    # In a driver, every crash is followed by a restart.
    has_all_crashes = budgets_of(system)["reboots"] == system.environment.budget.crashes
    suits_plans = has_logs and has_all_crashes and roles.table.can_be_steered
    if suits_plans and all(map(_suits_samples, properties)):
        return STEPWISE_SHARE
    return HIGH_STEPWISE_SHARE


def early_share(walk_number: int) -> float:
    """The least share in a hunt with a limit on its walks."""
    return HALVING_WALKS / (HALVING_WALKS + walk_number + 1)


def _suits_samples(prop: Property) -> bool:
    if needs_every_step(prop):
        return False
    if prop.is_shipped:
        return True
    # A step property need not hold across several steps, and no sample has a node that is down.
    code = getattr(unwrap(prop.function), "__code__", None)
    return prop.kind != "step" and not (code and _names_field(code, "up"))


def _names_field(code: CodeType, name: str) -> bool:
    nested = [constant for constant in code.co_consts if isinstance(constant, CodeType)]
    return name in code.co_names or any(_names_field(each, name) for each in nested)
