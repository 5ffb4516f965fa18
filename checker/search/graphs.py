"""Small searches over any graph, for the analyses that run beside the engines."""

from collections import deque
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from math import inf
from typing import Any, NamedTuple

from splitbrain.search.runs import Run


class StatePath(NamedTuple):
    """A state, and the last step of a path to it."""

    state: Any
    action: Any = None
    parent: StatePath | None = None

    def run(self) -> Run:
        """The run from the start of the path."""
        steps = [(self.action, self.state)]
        path = self
        while path.parent:
            path = path.parent
            steps.append((path.action, path.state))
        return tuple(reversed(steps))


def breadth_first(
    starts: Iterable[Any],
    moves: Callable[[StatePath], Iterable[tuple[Any, Any]]],
    key: Callable[[StatePath], Hashable] = lambda path: path.state,
    limit: float = inf,
) -> Iterator[tuple[StatePath, bool]]:
    """Yield each start and then each transition, with whether it reaches a new state.

    Args:
        moves: (action, next state) pairs.
        limit: No state is expanded once this many are known.
    """
    known: set[Hashable] = set()
    waiting: deque[StatePath] = deque()
    paths: Iterator[StatePath] = map(StatePath, starts)
    while True:
        for path in paths:
            size = len(known)
            known.add(key(path))
            if len(known) > size:
                waiting.append(path)
            yield path, len(known) > size
        if not waiting or len(known) >= limit:
            return
        parent = waiting.popleft()
        paths = (StatePath(state, action, parent) for action, state in moves(parent))


def leading_to(targets: Iterable[int], before: Mapping[int, Sequence[int]]) -> set[int]:
    """These states, and all that can reach them.

    Args:
        before: The predecessors of each state.
    """
    paths = breadth_first(targets, lambda path: ((None, at) for at in before[path.state]))
    return {path.state for path, _ in paths}
