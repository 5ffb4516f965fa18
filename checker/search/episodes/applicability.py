"""Which checks the search by episodes suits.

It takes no poll, joint step or report of a failure detector, and leaves those to the strategies of a
hunt. A model that has some still gets episodes, because the runs without them are real. If nothing
happens without them, each round ends early.
"""

from collections.abc import Iterable

from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property


def is_screened(prop: Property) -> bool:
    """Whether episodes test a property."""
    return prop.kind in ("invariant", "step")


def episodes_apply(system: System, properties: Iterable[Property]) -> bool:
    """Whether an asynchronous model with messages and no shared component has such a property."""
    if not (system.subject.has_plain_states and any(map(is_screened, properties))):
        return False
    model = system.model_cache
    if model.components or system.environment.timing != "asynchronous":
        return False
    return bool(model.of("deliver"))
