"""The questions that only the user can answer, each with the line that answers it."""

from math import ceil

from splitbrain.locks.long_waits import Cause
from splitbrain.locks.model import LockModel
from splitbrain.locks.units import seconds_text

RUNS_ONCE = (
    "after the work, the lock stays taken for ever. If the work should never run again, write"
    " `runs_once = True` in the class. Otherwise this is a bug, which `runs_once = False` shows"
)


def open_question(model: LockModel) -> str:
    """Why the search of this model cannot show that its lock is taken over; "" if it can."""
    if model.calibration.habits.loses_expiry and model.runs_once is None:
        return RUNS_ONCE
    takeover_ms = model.calibration.timing.takeover_ms
    declaration = f"write your deadline in the class, as in `takeover = {ceil(takeover_ms / 1000)}`"
    takeover = seconds_text(takeover_ms)
    causes = set(model.state_graph.wait_causes.values())
    if Cause.GAVE_UP in causes:
        return (
            f"a contender keeps running, but leaves the lock unused for more than {takeover}."
            f" If that is too long, {declaration}, which shows the run. If it gives up on purpose,"
            " let it return from main"
        )
    if Cause.SLOW in causes:
        return (
            f"the lock is taken over, but it can be unused for more than {takeover}."
            f" To decide whether that is too long, {declaration}"
        )
    return ""
