"""Gives up a symmetry whose renamings cost far more than the states that it stores.

For example, a proposer that collects replies from three groups of three processes has local states with
216 renamings each. Dead messages need all of them, so a few thousand stored states can fill a gigabyte.
The cost is a count, and so the decision is the same on every machine.
"""

from splitbrain.errors import NotApplicableError
from splitbrain.search import thresholds
from splitbrain.search.deferred.canonical import Canonical
from splitbrain.search.reductions.symmetry import Symmetry, count_renamings
from splitbrain.search.request import SYMMETRY


class RenamingCost:
    """Compares the renamed values and states of a search with its stored states."""

    def __init__(self, symmetry: Symmetry) -> None:
        self._generators = symmetry.renamings
        self._permutations = count_renamings(symmetry.groups)
        self._per_state = max(
            thresholds.MIN_RENAMINGS_PER_STATE, thresholds.SHARE_OF_ORBIT * self._permutations
        )

    def require_gain(self, canonical: Canonical, stored_states: int) -> None:
        """Raise NotApplicableError if the cost so far is too high."""
        renamed_values = sum(len(generator.image) for generator in self._generators)
        cost = renamed_values + canonical.exchanges
        if cost > thresholds.FREE_RENAMINGS + self._per_state * stored_states:
            raise NotApplicableError(
                SYMMETRY,
                f"the {self._permutations:,} renamings of each local state cost too much for the few"
                " states that are stored; --symmetry keeps it",
            )
