"""Folds the long stretches of a diagram that have no decisive step: only their events remain."""

from itertools import groupby

from attrs import evolve

from splitbrain.traces.story import Cell, Story

#: A shorter stretch keeps its details.
LEAST_FOLDED = 6


def folded(told: Story) -> Story:
    """The story without the changes and the contents of messages in those stretches."""
    if not (told.explanation.changes or told.explanation.differences):
        # Nothing is known about which steps matter.
        return told
    deciding = told.deciding()
    kept = {0, told.rows - 1, *deciding, *told.repeated(), *told.explanation.untested}
    kept |= {way.sent for way in told.flights if way.ended in deciding}
    kept |= {operation.called for operation in told.operations}
    rows: set[int] = set()
    for is_kept, group in groupby(range(told.rows), kept.__contains__):
        stretch = [*group]
        if not is_kept and len(stretch) >= LEAST_FOLDED:
            rows.update(stretch)
    cells = (_outline(cell) if cell.row in rows else cell for cell in told.cells)
    return evolve(told, cells=tuple(cells), folded_rows=frozenset(rows))


def _outline(cell: Cell) -> Cell:
    return Cell(cell.lane, cell.row, cell.mark, cell.title, cell.note, leads=cell.leads)
