"""`Plan` with the arguments of release 34e2fff."""

from typing import Any

from splitbrain.checks.plan import Plan
from splitbrain.search.request import SearchRequest

_FIELDS = ("model", "protocol", "environment", "properties")
_OPTIONS = ("search", "symmetry", "seed", "limits", "exhaust", "engine", "workers", "keep")


def plan_with_options(*args: Any, **options: Any) -> Plan:
    """Build a plan, moving its search options into a `SearchRequest`."""
    options |= zip(_FIELDS + _OPTIONS, args, strict=False)
    fields = {name: options.pop(name) for name in _FIELDS}
    options["until"] = "explored" if options.pop("exhaust", False) else "decided"
    options["checkpoints"] = options.pop("keep", None)
    return Plan(**fields, request=SearchRequest(**options))
