"""Random walks, which choose uniformly among successors until there is none or a walk is too long."""

from functools import partial
from typing import Any

from splitbrain.search.api import (
    WALK_DEPTH,
)
from splitbrain.search.reference import ReferenceSearch
from splitbrain.search.splitmix import Draws
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.spec.values import Exact


class Walker(ReferenceSearch):
    """The walks of `--search random`."""

    def _search(self) -> StopReason:
        met: set[Any] = set()
        shown: set[Exact] = set()
        counts = self.counts
        limits = self.request.limits
        depth = WALK_DEPTH if limits.depth is None else limits.depth
        starts = list(self.system.initial_states())
        for walk in range(limits.walks):
            draws = Draws(self.request.seed, walk)
            counts.walks = walk + 1
            state = starts[draws.below(len(starts))]
            run: list[tuple[Any, Any]] = [(None, state)]
            self._trail = partial(tuple, run)
            while True:
                if (key := self.key(state)) not in met:
                    met.add(key)
                    counts.distinct = len(met)
                    shown.update(map(Exact, enumerate(self.views(state))))
                    if len(shown) > counts.views:
                        counts.views = len(shown)
                        counts.last_view = walk + 1
                    for name in self.monitor.on_state(state):
                        self.runs[name] = tuple(run)
                counts.depth = max(counts.depth, len(run) - 1)
                if stopped := self.request.find_end(self.monitor, len(met)) or self._look():
                    return stopped
                moves = self.system.successors(state) if len(run) <= depth else ()
                if not len(moves):
                    break
                action, after = moves[draws.below(len(moves))]
                for broken in self._on_step(state, after, action):
                    self.runs[broken] = (*run, (action, after))
                self._count(action)
                run.append((action, after))
                state = after
        return StopReason("walks", limits.walks, depth)
