"""What the searches and passes of one check have done so far, including those that it discarded."""

from collections.abc import Iterable

import attrs

from splitbrain.search.api import Counts
from splitbrain.semantics.system import System


@attrs.define
class Tally:
    """The engines start their counts again with each pass."""

    #: The states of all passes before the current one.
    earlier_states: int = 0
    #: The number of the current pass, and why it has begun.
    pass_number: int = 1
    pass_reason: str = ""
    #: Why the next one will begin.
    next_reason: str = ""
    #: The counts of the current pass.
    counts: Counts = attrs.field(factory=Counts)
    #: By the name of a property: it holds on all runs of up to this many steps.
    covered_steps: dict[str, int] = attrs.field(factory=dict)
    #: The same from searches with a symmetry, which only a complete search verifies.
    covered_if_symmetric: dict[str, int] = attrs.field(factory=dict)
    #: By the name of a property: the system of the search that has visited every state for it.
    complete_systems: dict[str, System] = attrs.field(factory=dict)
    #: By the name of an `--invariant`: the fields that it reads. Then those that a search saw change.
    read_fields: dict[str, set[str]] = attrs.field(factory=dict)
    changed_fields: set[str] = attrs.field(factory=set)
    #: If there is a limit on work: that of all passes before the current one, and that of this one.
    earlier_work: int = 0
    current_work: int = 0
    #: In that case also the distinct local states and histories of the latest pass; see `LevelMeter`.
    parts: int = 0
    #: Whether the limit on memory has ended some pass.
    has_lacked_memory: bool = False

    @property
    def states(self) -> int:
        return self.earlier_states + self.counts.distinct

    @property
    def work(self) -> int:
        return self.earlier_work + self.current_work

    def count_parts(self, states: int) -> int:
        """See `Counts.count_parts`; 0 if the current pass cannot count them."""
        count_parts = self.counts.count_parts
        return count_parts(states) if count_parts else 0

    def add(self, other: Tally) -> None:
        """Count a further search of the same check."""
        self.earlier_states += other.states
        self.earlier_work += other.work
        self.has_lacked_memory |= other.has_lacked_memory

    def begin_pass(self) -> None:
        if self.next_reason:
            self.pass_number += 1
            self.pass_reason = self.next_reason
            self.next_reason = ""
        self.rewind(self.states, self.work)

    def rewind(self, earlier_states: int, earlier_work: int) -> None:
        """Begin a pass, and count only these states and this work before it."""
        self.earlier_states = earlier_states
        self.earlier_work = earlier_work
        self.current_work = 0
        self.counts = Counts()

    def uncover(self, names: Iterable[str]) -> None:
        """Withdraw what `cover` has recorded for these properties."""
        for name in names:
            self.covered_steps.pop(name, None)
            self.covered_if_symmetric.pop(name, None)

    def cover(self, names: Iterable[str], steps: int, *, uses_symmetry: bool) -> None:
        covered = self.covered_if_symmetric if uses_symmetry else self.covered_steps
        for name in sorted(names):
            covered[name] = max(covered.get(name, 0), steps)
