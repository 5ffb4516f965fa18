"""Says what the faults of a table's rows mean, so that "holds" is not read as more."""

from collections.abc import Iterable, Iterator

from splitbrain.checks.plan import Plan
from splitbrain.checks.wording.link_caveats import assumes_clean_crashes
from splitbrain.configuration.scenarios import DISK_STALL, PARTIAL_PARTITION, ROLLING_RESTART
from splitbrain.failures.cells import Cell
from splitbrain.failures.jobs import Job
from splitbrain.search.request import SearchRequest
from splitbrain.semantics.environment import CUTS, Cut

_SHAPES: dict[Cut, str] = {
    "symmetric": "two sides cannot reach each other",
    "one-way": "one link fails in one direction",
    "intersecting": "one link fails",
    "into": "one node receives nothing",
    "out-of": "one node's messages are lost",
    "star": "all nodes reach only one",
}
CLEAN_CRASH_ASSUMPTION = (
    "a crash does not lose what the node has already sent; to check that too, rerun a cell with"
    " `check --crash-mode abrupt`"
)


class NotCovered(str):
    """A note on what a row leaves out, which even a short report shows."""


def fault_notes(searches: Iterable[tuple[str, Job]]) -> Iterator[str]:
    """Yield the shapes of the partitions, and what a rollout and a stalled disk leave out."""
    jobs = dict.fromkeys(searches)

    def plans(row: str) -> list[Plan]:
        return [job.plan(SearchRequest()) for scenario, job in jobs if scenario == row]

    for row in ("partition", PARTIAL_PARTITION):
        cuts = {cut for plan in plans(row) for cut in plan.scope()["cuts"]}
        if cuts:
            yield f"{row}: {', or '.join(_SHAPES[cut] for cut in CUTS if cut in cuts)}"
    if any(plan.environment.gate == "started" for plan in plans(ROLLING_RESTART)):
        yield NotCovered(
            f"{ROLLING_RESTART}: a temporary outage. The rollout does not wait for a node to rejoin,"
            " so several can be away at once, and writes can stop for a while"
        )
    for plan in plans(DISK_STALL):
        if not plan.environment.budget.failed_disks:
            continue
        model = plan.system().model_cache
        if roles := " or ".join(sorted({id.kind for id in model.stopping})):
            who = "a process" if len(model.stopping) == len(model.ids) else f"a {roles} process"
            yield NotCovered(f"{DISK_STALL}: a write that hangs; {who} that cannot write stops")


def crash_assumptions(cells: Iterable[Cell]) -> Iterator[str]:
    """Yield that crashes are clean, if an abrupt one could break a cell that holds."""
    jobs = dict.fromkeys(cell.job for cell in cells if cell.job and cell.verdict == "holds")
    if any(assumes_clean_crashes(job.plan(SearchRequest())) for job in jobs):
        yield CLEAN_CRASH_ASSUMPTION
