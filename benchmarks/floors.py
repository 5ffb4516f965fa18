"""Performance targets of the table engine, as ratios to other tools in the same run."""

from collections.abc import Sequence

from attrs import frozen

from benchmarks.measuring import Ratio, Row, ratio
from benchmarks.tools import (
    REFERENCE,
    SPIN_BREADTH,
    SPIN_DEPTH,
    STATERIGHT_BREADTH,
    STATERIGHT_DEPTH,
    TABLE,
    TABLE_2,
    TABLE_SYMMETRY,
    Tlc,
)

#: Renaming pays where many states are one: the floor is for this size.
SYMMETRIC = "raft-5-2"
#: How many times as long as one worker SPIN must take; elsewhere as long.
BESIDE_SPIN = {"raft-5-2": 5.0, "raft-3-4": 2.0, "raft-3-5": 3.0, "two-phase-8": 3.0}
#: The sizes on which Stateright must take more CPU time than one worker.
BESIDE_STATERIGHT = "raft-5-2", "two-phase-8", "raft-3-4"


@frozen
class Floor:
    """A ratio that must be reached."""

    size: str
    what: str
    asked: float
    #: None where a run that it needs is missing.
    reached: Ratio | None

    @property
    def met(self) -> bool | None:
        """Whether it was met in this run, if that can be said."""
        return None if self.reached is None else self.reached.median >= self.asked


def floors(rows: Sequence[Row]) -> list[Floor]:
    """The floors for the rows of one size; none where nobody else knows the protocol."""
    if not rows[0].size.promela:
        return []
    right = {row.tool: row for row in rows if row.counts and not row.wrong and not row.failed}

    def rounds(*names: str) -> list[float]:
        """The seconds of each round; of several tools, those of the fastest in it."""
        return [min(r) for r in zip(*(right[n].rounds for n in names if n in right), strict=False)]

    def cpu(name: str) -> list[float]:
        return list(right[name].cpu_rounds) if name in right else []

    def least(*names: str) -> list[float]:
        """The memory of the leanest of several tools, which does not change from round to round."""
        return sorted(right[name].bytes_per_state for name in names if name in right)[:1]

    one, two = rounds(TABLE.name), rounds(TABLE_2.name)
    spin = (SPIN_DEPTH.name, SPIN_BREADTH.name)
    beside_spin = BESIDE_SPIN.get(rows[0].size.name, 1.0)
    ratios = [
        ("time of SPIN (the faster order) / one worker", beside_spin, rounds(*spin), one),
        ("time of one worker / two workers", 1.6, one, two),
        ("time of TLC with two workers / two workers", 20.0, rounds(Tlc(None).name), two),
        ("time of the reference explorer / one worker", 50.0, rounds(REFERENCE.name), one),
        ("memory of SPIN (the leaner order) / one worker", 1.0, least(*spin), least(TABLE.name)),
    ]
    if rows[0].size.name == SYMMETRIC:
        ratios.append(("time without symmetry / with", 10.0, one, rounds(TABLE_SYMMETRY.name)))
    ratios += [
        (f"CPU time of {tool} / one worker", 1.0, cpu(tool), cpu(TABLE.name))
        for tool in (STATERIGHT_BREADTH.name, STATERIGHT_DEPTH.name)
        if rows[0].size.name in BESIDE_STATERIGHT
    ]
    return [
        Floor(rows[0].size.title, what, asked, ratio(above, below))
        for what, asked, above, below in ratios
    ]
