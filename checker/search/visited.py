"""The states that an exhaustive search has visited, and the tree of paths that lead to them."""

from array import array
from collections.abc import Callable
from typing import Any

from splitbrain.search.api import TransitionSystem
from splitbrain.search.runs import Run, trace_back

#: The parent of an initial state.
NO_PARENT = -1


class VisitedStates:
    """Each state has an index, in order of discovery. States with equal keys count once."""

    def __init__(self, system: TransitionSystem, key: Callable[[Any], Any]) -> None:
        self._system = system
        self.key = key
        self.states: list[Any] = []
        #: The index of each state, by its key.
        self.indices: dict[Any, int] = {}
        self.parents = array("q")
        self.depths = array("l")
        #: Whether the search has begun to take the steps of each state.
        self.is_expanded = bytearray()
        #: The greatest depth at which a state was discovered.
        self.max_depth = 0

    def __len__(self) -> int:
        return len(self.states)

    def add(self, state: Any, parent: int, depth: int) -> tuple[int, bool]:
        """Return the index of a state, and whether it is new. A known state keeps its path."""
        index = self.indices.setdefault(self.key(state), len(self.states))
        if index < len(self.states):
            return index, False
        self.states.append(state)
        self.parents.append(parent)
        self.depths.append(depth)
        self.is_expanded.append(False)
        self.max_depth = max(self.max_depth, depth)
        return index, True

    def shorten_path(self, index: int, parent: int, depth: int) -> bool:
        """Give a state another path if that is shorter, and return whether it is."""
        if depth >= self.depths[index]:
            return False
        self.parents[index] = parent
        self.depths[index] = depth
        return True

    def index_of(self, state: Any) -> int:
        """The index of the equivalent visited state."""
        return self.indices[self.key(state)]

    def run_to(
        self,
        index: int,
        beyond: Any = None,
        breaks: Callable[[Any, Any, Any], bool] | None = None,
    ) -> Run:
        """The run from an initial state to this one.

        Args:
            beyond, breaks: See `trace_back`.
        """
        state_at = self.states.__getitem__
        successors = self._system.successors
        return trace_back(successors, self.key, state_at, self.parents, index, beyond, breaks)
