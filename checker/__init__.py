"""A model checker for leader election and consensus. This module exports the API for authors."""

from importlib import import_module
from typing import TYPE_CHECKING, Any

from splitbrain.errors import StepError
from splitbrain.semantics.environment import Budget, Environment
from splitbrain.semantics.shares import UNLIMITED
from splitbrain.spec.components import shared
from splitbrain.spec.epochs import Epoch, epoch_spread
from splitbrain.spec.events import (
    DiskDamaged,
    DiskFailed,
    DiskLost,
    Drift,
    Expire,
    ReadinessProbe,
    Restart,
    Suspect,
    Terminate,
    Trust,
)
from splitbrain.spec.fairness import strong, weak
from splitbrain.spec.liveness import eventually, eventually_always, infinitely_often, leads_to
from splitbrain.spec.options import option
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
    Envelope,
    Outcome,
    Outcomes,
    Protocol,
    Send,
    bound,
    meet,
    not_inherited,
    poll,
    request,
    setting,
    timeout,
    to,
    upon,
)
from splitbrain.spec.recovery import Recovery
from splitbrain.spec.refinement import refines
from splitbrain.spec.tolerance import tolerates as tolerates
from splitbrain.spec.values import DURABLE, Id, durable, ids

if TYPE_CHECKING:
    from splitbrain.api import check_model as check
    from splitbrain.deep.api import deep_check as deep_check
    from splitbrain.implementation.objects import Implementation
    from splitbrain.implementation.subprocesses import Subprocess
    from splitbrain.locks.contenders import Contenders as Contenders
    from splitbrain.runs.simulation import Simulation
    from splitbrain.spec.frozen_dict import FrozenDict

# `Contenders` needs an extra, without which `import *` must still work. `deep_check` and
# `tolerates` are left out so that `import *` cannot replace a name of a released program.
__all__ = [
    "DURABLE",
    "UNLIMITED",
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
    "Epoch",
    "Expire",
    "FrozenDict",
    "Id",
    "Implementation",
    "Outcome",
    "Outcomes",
    "Protocol",
    "ReadinessProbe",
    "Recovery",
    "Restart",
    "Send",
    "Simulation",
    "StepError",
    "Subprocess",
    "Suspect",
    "Terminate",
    "Trust",
    "at_rest",
    "bound",
    "check",
    "durable",
    "epoch_spread",
    "eventually",
    "eventually_always",
    "history",
    "ids",
    "infinitely_often",
    "invariant",
    "leads_to",
    "meet",
    "not_inherited",
    "option",
    "poll",
    "reachable",
    "recoverable",
    "refines",
    "request",
    "setting",
    "shared",
    "step",
    "strong",
    "timeout",
    "to",
    "upon",
    "weak",
]

#: Imported on first use, because most models and commands do not need them.
_LATER = {
    "Contenders": ("locks.contenders", "Contenders"),
    "FrozenDict": ("spec.frozen_dict", "FrozenDict"),
    "Implementation": ("implementation.objects", "Implementation"),
    "Simulation": ("runs.simulation", "Simulation"),
    "Subprocess": ("implementation.subprocesses", "Subprocess"),
    "check": ("api", "check_model"),
    "deep_check": ("deep.api", "deep_check"),
}


def __getattr__(name: str) -> Any:
    if name not in _LATER:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    module, attribute = _LATER[name]
    return getattr(import_module(f"{__name__}.{module}"), attribute)
