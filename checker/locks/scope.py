"""The scope of a check of a lock, in words."""

from difflib import get_close_matches

from splitbrain.locks.model import LockModel, late_starts_of
from splitbrain.locks.units import seconds_text
from splitbrain.traces.wording.scope import amount, listed

UNEXPLORED = (
    "not explored: longer runs, other random numbers, and switches between the threads of a"
    " contender except where they wait"
)
CHOSEN_INSTANTS = (
    "late starts and the ends of faults are tried only at events and around expiries; if a waiter"
    " acts on its own timeout, add instants with --set tick_ms=N"
)
PAUSE_CAVEAT = (
    "a paused holder can still overlap the next one, and only fencing prevents the damage"
)
DISTINCT_TOKENS = (
    "process ids and random numbers are assumed distinct. Containers often have equal pids, and small"
    " random numbers collide, so use a UUID as the token"
)
SESSIONS_END_WITH_MAIN = (
    "sessions end when main returns, raises or closes their pool, which hides a leaked lock. If your"
    " service keeps running, leave its pool open, and let a contender that got the lock keep running"
)
GUESSED_GRACE = (
    "the grace after a lost session is estimated, and assumes that a holder knows nothing until a"
    " query on the lock's connection fails. To require that it stops within N seconds, such as one"
    " interval between checks plus one piece of work, pass --set grace=N"
)
NO_THIRD = (
    "two contenders can hide a bug that needs a third, unless one of them removes the lock of the"
    " other while that one works: check with --nodes 3"
)
#: The most logged errors and rejected requests that a report shows.
MAX_COMPLAINTS = 3


def notes(model: LockModel) -> tuple[str, ...]:
    """What the searches so far have noticed, assumed and left out."""
    calibration = model.calibration
    found = model.program.input_tree.notes()
    for declaration in ("runs_once", "takeover"):
        for name in get_close_matches(declaration, dir(type(model)), cutoff=0.85):
            if name != declaration:
                found.append(f"splitbrain does not read {name}: did you mean {declaration}?")
    if calibration.never_held:
        found += calibration.complaints[:MAX_COMPLAINTS]
    for library, error in model.program.escaped.items():
        found.append(f"after a fault, an exception of {library} is uncaught: {error}")
    habits = calibration.habits
    if habits.loses_expiry and model.runs_once is False:
        found.append(
            "after the work, the lock stays taken for ever. If the work should not"
            " run again, write `runs_once = True` in the class"
        )
    is_final = habits.runs_once and not (habits.loses_expiry or habits.must_run_again)
    if is_final and model.runs_once is None:
        found.append(
            "the work is taken to run once, because the code skips it even a year after it is done."
            " If it should run again, write `runs_once = False` in the class"
        )
    if model.program.has_long_wait:
        takeover = seconds_text(calibration.timing.takeover_ms)
        wait = f"the lock can be unused for more than {takeover} while a contender waits"
        if model.program.has_long_sleep:
            wait = f"a waiter can sleep for more than {takeover}, and leave the free lock unused"
        found.append(f"{wait}. To set a deadline, write `takeover = SECONDS` in the class")
    if calibration.habits.is_session_lock:
        found.append(SESSIONS_END_WITH_MAIN)
        if model.grace is None:
            found.append(GUESSED_GRACE)
    if habits.further_beginnings_ms:
        times = listed([seconds_text(time_ms) for time_ms in habits.further_beginnings_ms])
        found.append(f"the code depends on fractions of a second, so runs also begin at {times}")
    if habits.hidden_leases_ms:
        found.append(CHOSEN_INSTANTS)
    if model.nodes == 2:
        found.append(NO_THIRD)
    return (*found, PAUSE_CAVEAT, DISTINCT_TOKENS, UNEXPLORED)


def timing_text(model: LockModel) -> str:
    """The lease, and the durations that the properties allow."""
    timing = model.calibration.timing
    origin = model.calibration.lease_origin
    lease = "the lock never expires"
    if origin:
        lease = f"lease {seconds_text(timing.lease_ms)} ({origin})"
    grace = seconds_text(timing.grace_ms)
    habits = model.calibration.habits
    if habits.notice_ms:
        periods = f"{seconds_text(timing.grace_ms + habits.notice_ms)} after a lost session"
        if habits.wind_down_ms is not None:
            periods += f", but {seconds_text(habits.wind_down_ms)} from a failed query"
        grace += f" ({periods})"
    takeover = seconds_text(timing.takeover_ms)
    if model.takeover is None:
        takeover += " (estimated)"
    return f"{lease}, grace {grace}, takeover {takeover}"


def size_text(model: LockModel) -> str:
    """The contenders and the horizon."""
    horizon = seconds_text(model.calibration.timing.horizon_ms)
    return f"{amount(model.nodes, 'contenders')} over {horizon}"


def scope_text(model: LockModel) -> str:
    """The size, faults and bounds of one search."""
    faults = [amount(n, name.replace("_", " ")) for name, n in model.fault_budgets.items()]
    parts = [
        size_text(model),
        f"up to {listed(faults)}" if faults else "no faults",
        bounds_text(model.races, late_starts_of(model), model.repeats),
    ]
    return "; ".join(parts)


def bounds_text(races: int | None, late_starts: int | None, repeats: int | None) -> str:
    """The bounds of a search."""
    parts = [_at_most(races, "races"), _at_most(late_starts, "late starts")]
    if repeats is not None:
        polls = "poll" if repeats == 1 else f"{repeats} polls"
        parts.append(f"faults and races only at the first {polls} of a series")
    return "; ".join(parts)


def _at_most(bound: int | None, plural: str) -> str:
    if bound is None:
        return f"any number of {plural}"
    return f"up to {amount(bound, plural)}" if bound else f"no {plural}"
