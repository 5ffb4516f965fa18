"""Which checks the search by episodes suits. The strategies of a hunt cover the others."""

from collections.abc import Iterable

from splitbrain.semantics.outages import has_detector
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property


def is_screened(prop: Property) -> bool:
    """Whether episodes test a property."""
    return prop.kind in ("invariant", "step")


def episodes_apply(system: System, properties: Iterable[Property]) -> bool:
    """Whether an asynchronous model, whose nodes interact only by messages, has such a property."""
    if not (system.subject.has_plain_states and any(map(is_screened, properties))):
        return False
    model = system.model_cache
    environment = system.environment
    if model.components or has_detector(environment, model.table):
        return False
    kinds = {handler.kind for handler in model.table}
    has_only_messages = "deliver" in kinds and kinds.isdisjoint(("poll", "meet"))
    return has_only_messages and environment.timing == "asynchronous"
