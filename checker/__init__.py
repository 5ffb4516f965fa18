"""A model checker for leader election and consensus.

What the author of a model or a property needs is re-exported here.
"""

from typing import TYPE_CHECKING, Any

from splitbrain.errors import StepError
from splitbrain.semantics.environment import Budget, Environment
from splitbrain.spec.components import shared
from splitbrain.spec.properties import (
    at_rest,
    history,
    invariant,
    reachable,
    recoverable,
    step,
)
from splitbrain.spec.protocol import (
    AtLeast,
    Cluster,
    Count,
    DiskDamaged,
    DiskFailed,
    DiskLost,
    Drift,
    Envelope,
    Expire,
    Outcome,
    Outcomes,
    Protocol,
    Restart,
    Send,
    Suspect,
    Trust,
    bound,
    meet,
    poll,
    request,
    setting,
    timeout,
    to,
    upon,
)
from splitbrain.spec.values import Id, durable, ids

if TYPE_CHECKING:
    from splitbrain.checks.direct import check_model as check
    from splitbrain.checks.simulation import Simulation

__all__ = [
    "AtLeast",
    "Budget",
    "Cluster",
    "Count",
    "DiskDamaged",
    "DiskFailed",
    "DiskLost",
    "Drift",
    "Envelope",
    "Environment",
    "Expire",
    "Id",
    "Outcome",
    "Outcomes",
    "Protocol",
    "Restart",
    "Send",
    "Simulation",
    "StepError",
    "Suspect",
    "Trust",
    "at_rest",
    "bound",
    "check",
    "durable",
    "history",
    "ids",
    "invariant",
    "meet",
    "poll",
    "reachable",
    "recoverable",
    "request",
    "setting",
    "shared",
    "step",
    "timeout",
    "to",
    "upon",
]


def __getattr__(name: str) -> Any:
    """Import `check` and `Simulation` on first use: models and the command line need neither."""
    if name == "Simulation":
        from splitbrain.checks.simulation import Simulation

        return Simulation
    if name != "check":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    from splitbrain.checks.direct import check_model

    return check_model
