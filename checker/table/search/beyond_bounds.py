"""Compiled walks beyond the bounds of a scope: see `BeyondBounds` in
`splitbrain.search.progress.recovery`."""

from collections.abc import Iterator

from splitbrain.errors import CallError
from splitbrain.search.progress.effort import MAX_WALKS
from splitbrain.search.progress.recovery import BeyondBounds, Goal, walks_beyond_bounds
from splitbrain.table.kernels import beyond_bounds as b
from splitbrain.table.native.buffer import Block
from splitbrain.table.search.base import Workspace
from splitbrain.table.search.indexed import look, resolve_misses

#: A walk that fails meets new states at each step, and so needs a round of the kernel for each. If
#: Python would repeat it anyway, it takes over the few that are still open after some rounds.
KERNEL_ROUNDS = 6
FEW_WALKS = 16
#: The number of unevaluated states that a worker can report at once.
UNSEEN = 256


def lost_states(workspace: Workspace, goal: Goal, states: Block) -> Iterator[int]:
    """Those of these states from which no walk beyond the bounds leads to the goal, in order."""
    outcomes = Block("int8", len(states))
    beyond = BeyondBounds(goal)

    def reaches_in_python(at: int) -> bool:
        return beyond.reaches(workspace.tables.decode(workspace.store.rows.row(at)))

    rounds = 0
    while open_count := bytes(outcomes.flat).count(b.OPEN):
        rounds += 1
        if rounds > KERNEL_ROUNDS and open_count <= FEW_WALKS and _needs_python_walks(goal):
            break
        try:
            _walk(workspace, goal, states, outcomes)
        except CallError:
            # A model error beyond the bounds ends one walk, but another may reach the goal.
            for worker in workspace.workers:
                worker.clear()
            for x, at in enumerate(states.flat):
                if outcomes.flat[x] == b.OPEN:
                    outcomes.flat[x] = b.REACHED if reaches_in_python(at) else b.FAILED
    for at, outcome in zip(states.flat, outcomes.flat, strict=True):
        if outcome != b.REACHED and not (_needs_python_walks(goal) and reaches_in_python(at)):
            yield at


def _walk(workspace: Workspace, goal: Goal, states: Block, outcomes: Block) -> None:
    """Take the open walks until they lack table entries, and fill those in. Raises CallError."""
    workers = workspace.workers
    bit = workspace.evaluation.bit_of(goal.prop)
    # The bit of an `@at_rest` property is set where it is false.
    wanted = 0 if goal.prop.kind == "at_rest" else bit
    words = workspace.tables.layout.words
    attempts = [
        b.Attempts(
            states=states, outcomes=outcomes, unseen=Block("int64", UNSEEN, words),
            here=Block("int64", 1, words), wanted=wanted,
        )
        for _ in workers
    ]  # fmt: skip
    tables = workspace.tables.storage.arrays
    taken = Block("int64", 1)
    calls = [
        (tables, worker.scratch, workspace.store.rows, attempt, bit, int(goal.restarts), taken)
        for worker, attempt in zip(workers, attempts, strict=True)
    ]
    workspace.pool.run(b.seek_goals, calls)
    look(workspace)
    workspace.evaluation.fill_scattered(
        (attempt.unseen, at)
        for worker, attempt in zip(workers, attempts, strict=True)
        for at in range(worker.found.flat[0])
    )
    resolve_misses(workspace)


def _needs_python_walks(goal: Goal) -> bool:
    """The kernel takes the usual number of walks, and they seek no excused state."""
    return goal.prop.excuse is not None or walks_beyond_bounds(goal.prop) != MAX_WALKS
