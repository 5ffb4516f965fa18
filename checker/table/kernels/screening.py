"""Compiled: a parallel scan for the blocks of states whose evaluation needs Python."""

from splitbrain.table.encoding.schema import Tables
from splitbrain.table.kernels.evaluate import (
    evaluate_state_range,
    evaluate_step_range,
    forget_passed,
)
from splitbrain.table.kernels.records import Expansions, Scratch, Successors
from splitbrain.table.kernels.worklists import EVENTS, FULL, MISSES
from splitbrain.table.native.instructions import take
from splitbrain.table.native.kernel import kernel
from splitbrain.table.native.record import Int64_1D, Int64_2D, Record


class ScreeningJob(Record):
    """The range [begin, end), of which each worker takes the next block until none is left."""

    begin: int
    end: int
    block: int
    taken: Int64_1D  #: (1,): how many blocks have been taken
    stops: Int64_1D  #: (blocks,), written: the first index that needs Python, or the block's end
    open_properties: Int64_1D


@kernel
def screen_states(tables: Tables, scratch: Scratch, job: ScreeningJob, rows: Int64_2D) -> None:
    """Screen a range of state numbers."""
    forget_passed(scratch)
    number = take(job.taken, 1)
    while number < job.stops.shape[0]:
        begin = job.begin + number * job.block
        end = min(begin + job.block, job.end)
        evaluate_state_range(tables, scratch, rows, begin, end, job.open_properties)
        job.stops[number] = scratch.found[0]
        scratch.status[MISSES] = 0
        scratch.status[FULL] = 0
        scratch.status[EVENTS] = 0
        number = take(job.taken, 1)


@kernel
def screen_transitions(
    tables: Tables,
    scratch: Scratch,
    job: ScreeningJob,
    rows: Int64_2D,
    states: Expansions,
    successors: Successors,
) -> None:
    """Screen the transitions from a range of indices into `states`."""
    number = take(job.taken, 1)
    while number < job.stops.shape[0]:
        begin = job.begin + number * job.block
        end = min(begin + job.block, job.end)
        evaluate_step_range(
            tables, scratch, rows, states, successors, begin, end, job.open_properties
        )
        job.stops[number] = scratch.found[0]
        number = take(job.taken, 1)
