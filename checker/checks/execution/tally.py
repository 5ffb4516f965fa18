"""What the searches and passes of one check have done so far, including those that it discarded."""

from collections.abc import Iterable, Mapping, Set
from typing import Any

import attrs

from splitbrain.search.api import Counts, Progress
from splitbrain.semantics.system import System


@attrs.frozen(kw_only=True)
class Tally:
    """The totals of a check. The engines start their counts again with each pass."""

    states: int = 0
    #: If there is a limit on work: that of all passes, and the distinct local states and histories of
    #: the latest one; see `LevelMeter`.
    work: int = 0
    parts: int = 0
    #: Whether the limit on memory has ended some pass.
    has_lacked_memory: bool = False
    #: The number of the latest pass, and why it has begun.
    pass_number: int = 1
    pass_reason: str = ""
    #: By the name of a property: it holds on all runs of up to this many steps.
    covered_steps: Mapping[str, int] = attrs.field(factory=dict)
    #: The same from searches with a symmetry, which only a complete search verifies.
    covered_if_symmetric: Mapping[str, int] = attrs.field(factory=dict)
    #: By the name of a property: the system of the search that has visited every state for it.
    complete_systems: Mapping[str, System] = attrs.field(factory=dict)
    #: By the name of an `--invariant`: the fields that it reads. Then those that a search saw change.
    read_fields: Mapping[str, Set[str]] = attrs.field(factory=dict)
    changed_fields: Set[str] = frozenset()

    def with_costs_of(self, other: Tally) -> Tally:
        """Keep what these searches have shown, but count the states, work and passes of others."""
        return attrs.evolve(
            self,
            states=other.states,
            work=other.work,
            has_lacked_memory=other.has_lacked_memory,
            pass_number=other.pass_number,
        )


@attrs.define
class Meter:
    """Counts one search while it runs, and shows its progress."""

    #: Without the states and the work of the current pass.
    earlier: Tally = attrs.field(factory=Tally)
    progress: Progress | None = None
    #: Whether an earlier search of the check has found a violation.
    is_violated: bool = False
    #: Those of the current pass.
    counts: Counts = attrs.field(factory=Counts)
    work: int = 0
    is_shown: bool = False

    @property
    def tally(self) -> Tally:
        """The totals with the current pass."""
        states = self.earlier.states + self.counts.distinct
        return attrs.evolve(self.earlier, states=states, work=self.earlier.work + self.work)

    def record(self, **facts: Any) -> None:
        """Set fields of the tally."""
        self.earlier = attrs.evolve(self.earlier, **facts)

    def begin_pass(self, reason: str) -> None:
        """A pass without a reason keeps the number and the reason of the last."""
        self.earlier = self.tally
        self.counts = Counts()
        self.work = 0
        if reason:
            self.record(pass_number=self.earlier.pass_number + 1, pass_reason=reason)
            self.is_shown = False

    def continue_pass(self, tally: Tally, reason: str) -> None:
        """Go on with the current pass after other searches. Their totals include its states."""
        self.earlier = attrs.evolve(
            tally,
            states=tally.states - self.counts.distinct,
            pass_number=tally.pass_number + 1,
            pass_reason=reason,
        )

    def count_parts(self, states: int) -> int:
        """See `Counts.count_parts`; 0 if the current pass cannot count them."""
        count_parts = self.counts.count_parts
        return count_parts(states) if count_parts else 0

    def show(self, counts: Counts) -> None:
        if self.progress is None:
            return
        counts.earlier = self.earlier.states
        counts.pass_number = self.earlier.pass_number
        counts.pass_reason = self.earlier.pass_reason
        counts.violated |= self.is_violated
        self.is_shown = True
        self.progress(counts)

    def cover(self, names: Iterable[str], steps: int, *, uses_symmetry: bool) -> None:
        field = "covered_if_symmetric" if uses_symmetry else "covered_steps"
        covered = getattr(self.earlier, field)
        further = {name: max(covered.get(name, 0), steps) for name in sorted(names)}
        self.record(**{field: {**covered, **further}})

    def uncover(self, names: Set[str]) -> None:
        """Withdraw what `cover` has recorded for these properties."""
        for field in ("covered_steps", "covered_if_symmetric"):
            covered = getattr(self.earlier, field).items()
            self.record(**{field: {name: steps for name, steps in covered if name not in names}})
