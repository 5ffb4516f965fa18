"""The scope of a check of a lock, in words."""

from splitbrain.locks.model import LockModel
from splitbrain.locks.units import seconds_text
from splitbrain.traces.scope import amount, listed

UNEXPLORED = (
    "not explored: other random numbers, and switches between the threads of a contender except"
    " where they wait"
)
PAUSE_CAVEAT = (
    "a paused holder can still overlap the next one, and only fencing prevents the damage"
)


def timing_text(model: LockModel) -> str:
    """The lease, and the durations that the properties allow."""
    timing, origin, _ = model.calibration
    lease = "the lock never expires"
    if origin:
        lease = f"lease {seconds_text(timing.lease_ms)} ({origin})"
    grace = seconds_text(timing.grace_ms)
    return f"{lease}, grace {grace}, takeover {seconds_text(timing.takeover_ms)}"


def size_text(model: LockModel) -> str:
    """The contenders and the horizon."""
    horizon = seconds_text(model.calibration.timing.horizon_ms)
    return f"{model.nodes} contenders over {horizon}"


def scope_text(model: LockModel) -> str:
    """The size, faults and bounds of one search."""
    faults = [amount(n, name.replace("_", " ")) for name, n in model.fault_budgets.items()]
    parts = [
        size_text(model),
        f"up to {listed(faults)}" if faults else "no faults",
        _at_most(model.races, "races"),
        _at_most(model.late_starts, "late starts"),
    ]
    if model.repeats is not None:
        polls = "poll" if model.repeats == 1 else f"{model.repeats} polls"
        parts.append(f"faults and races only at the first {polls} of a series")
    return "; ".join(parts)


def _at_most(bound: int | None, plural: str) -> str:
    if bound is None:
        return f"any number of {plural}"
    return f"up to {amount(bound, plural)}" if bound else f"no {plural}"
