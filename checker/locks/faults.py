"""The faults of a lock, as the rows of its table."""

from collections.abc import Callable, Mapping
from typing import NamedTuple

from splitbrain.locks.program import Program

#: The parameter for each budget of the common fault model that has another name.
BUDGET_PARAMETERS = {"drops": "lost_calls", "partitions": "outages", "drifts": "clock_skews"}


class Fault(NamedTuple):
    """A row of the table."""

    name: str
    #: The parameters of `Contenders` that inject it.
    budgets: Mapping[str, int]
    #: Why correct code can fail under it, and what helps; "" if correct code tolerates it.
    remedy: str = ""
    #: Whether it breaks an assumption of the design, so that every violation is a limit. Otherwise
    #: only an overlap within the grace period is.
    breaks_assumption: bool = False
    applies: Callable[[Program], bool] = lambda program: True


_LATE_START_OF_WORK = (
    "A slow call uses up the lease before the work starts. Set a client timeout that is shorter than"
    " the lease minus the work, or count the lease from before the request."
)
LOST_SESSION = (
    "A lock ends with its session, before the holder can know. Do the protected writes on the"
    " connection that has the lock, or let the resource check a fencing token."
)
STALLED_SESSION = (
    "A paused or unreachable contender keeps its session, and so its locks. Set idle_session_timeout"
    " and idle_in_transaction_session_timeout on the lock's connection only. The lock is then a lease:"
    " its holder must send queries more often than that, and stop if one fails or hangs."
)
FAULTS = (
    Fault("no fault", {}),
    Fault("crash", {"crashes": 1}),
    Fault("crash and restart", {"crashes": 1, "restarts": 1}),
    Fault(
        "pause",
        {"pauses": 1},
        "A paused holder can outlast any lease. Only a fencing token, which the protected resource"
        " checks, prevents the damage.",
    ),
    Fault("lost call", {"lost_calls": 1}),
    Fault("slow call", {"slow_calls": 1}, _LATE_START_OF_WORK),
    Fault("outage", {"outages": 1}, _LATE_START_OF_WORK),
    Fault(
        "lost session",
        {"lost_sessions": 1},
        LOST_SESSION,
        applies=lambda program: bool(program.session_stores),
    ),
    Fault("cancellation", {"cancellations": 1}, applies=lambda program: program.is_async),
    Fault(
        "clock skew",
        {"clock_skews": 1},
        "The lock compares the clocks of different machines. Let the store expire the lease, or keep"
        " the skew well below the lease.",
        breaks_assumption=True,
    ),
    Fault(
        "failover",
        {"failovers": 1},
        "A replica may lack the last write. Keep the lock and its fencing token in a store that"
        " replicates before it replies, such as etcd or a Kubernetes Lease. Redis also loses its"
        " scripts, so load a script again after NOSCRIPT.",
        breaks_assumption=True,
        applies=lambda program: any(store.loses_writes for store in program.stores.values()),
    ),
)
#: The parameters that count faults.
FAULT_PARAMETERS = tuple(dict.fromkeys(name for fault in FAULTS for name in fault.budgets))
