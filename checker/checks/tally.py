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
    #: The counts of the current pass.
    counts: Counts = attrs.field(factory=Counts)
    #: By the name of a property: it holds on all runs of up to this many steps.
    covered_steps: dict[str, int] = attrs.field(factory=dict)
    #: By the name of a property: the system of the search that has visited every state for it.
    complete_systems: dict[str, System] = attrs.field(factory=dict)

    @property
    def states(self) -> int:
        return self.earlier_states + self.counts.distinct

    def begin_pass(self) -> None:
        self.earlier_states = self.states
        self.counts = Counts()

    def cover(self, names: Iterable[str], steps: int) -> None:
        for name in sorted(names):
            self.covered_steps[name] = max(self.covered_steps.get(name, 0), steps)
