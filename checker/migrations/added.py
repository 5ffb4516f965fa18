"""Parameters whose default corrects a released rule, so that older traces need another value."""

from collections.abc import Mapping
from typing import Any


def released_values(protocol: type, knobs: Mapping[str, Any]) -> dict[str, Any]:
    """Return the values that give a trace the rules of 7604aed, if the current ones differ.

    knobs: those of the trace. Unlike most traces written by hand, a recorded one lists the bounds.
    """
    modules = {cls.__module__ for cls in protocol.__mro__}
    recorded = "splitbrain.models.mongodb.model" in modules and "terms" in knobs
    return {"arbiter_veto": False} if recorded and "arbiter" in str(knobs.get("members")) else {}
