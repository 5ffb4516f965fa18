"""One round of `search/episodes/` in a hunt. Its findings are those of an ordinary `RunTrial`."""

import sys
from collections import Counter
from collections.abc import Callable, Sequence
from functools import partial
from operator import attrgetter
from random import Random

from splitbrain.errors import CallError, SplitbrainError
from splitbrain.search.api import EPISODES
from splitbrain.search.episodes.position import Trail, unrolled
from splitbrain.search.episodes.rounds import EpisodeSearch, Round
from splitbrain.search.episodes.tables import LocalStep
from splitbrain.search.failure import NO_FAILURE
from splitbrain.search.hunt.baseline import Baseline
from splitbrain.search.hunt.statistics import Statistics
from splitbrain.search.hunt.trial import Finding, RunTrial
from splitbrain.search.hunt.walk import Walk
from splitbrain.semantics.state import ClusterState, Move
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property


class EpisodeTrial:
    """The `Judge` of a round."""

    def __init__(
        self,
        search: EpisodeSearch,
        new_trial: Callable[[set[str]], RunTrial],
        names: set[str],
        is_over: Callable[[bool, int], bool],
    ) -> None:
        """
        Args:
            new_trial: Returns a trial of the named properties, in the system of the search.
            names: The wanted properties, which may include NO_FAILURE.
            is_over: Given whether there is a finding, and the work so far.
        """
        self._search = search
        self._new_trial = new_trial
        self._names = names
        self._is_over = is_over
        self._found: dict[str, Finding] = {}

    def run(self, random: Random, max_work: int, statistics: Statistics) -> dict[str, Finding]:
        """Take the round, and return its findings."""
        round_ = Round(self._search, random, self)
        round_.run(max_work)
        statistics.episode_work += round_.work()
        statistics.tallies[EPISODES] += round_.episodes
        event_names = self._search.tables.system.event_names
        events = Counter(map(attrgetter("kind", "name"), round_.steps))
        for event, times in events.items():
            statistics.coverage[event_names.key(*event)] += times
        return self._found

    def examine(self, trail: Trail, suspects: Sequence[Property]) -> None:
        # The wanted names must not decide what is evaluated, or a finding might not recur with fewer.
        self._judge({prop.name for prop in suspects}, partial(_repeat, trail))

    def examine_error(self, trail: Trail, error: CallError) -> None:
        def fail_again(walk: Walk) -> None:
            _repeat(trail, walk)
            walk.system.successors(walk.state)
            # It has not recurred, so the check will report that the model is not deterministic.
            raise error

        self._judge(set(), fail_again)

    def is_over(self, work: int) -> bool:
        return self._is_over(bool(self._found), work)

    def _judge(self, names: set[str], drive: Callable[[Walk], None]) -> None:
        trial = self._new_trial({*names, NO_FAILURE.name})
        for name, finding in trial.run(drive, (), Baseline()).items():
            if name in self._names:
                self._found.setdefault(name, finding)


def _repeat(trail: Trail, walk: Walk) -> None:
    start, steps = unrolled(trail)
    walk.max_steps = sys.maxsize
    walk.begin(start)
    for step in steps:
        walk.take(move_of(walk.system, walk.state, step))


def move_of(system: System, state: ClusterState, step: LocalStep) -> Move:
    """The successor of a state by a step. Raises CallError if the model fails in that step."""
    effect = step.effect
    for action, after in system.moves_of(state, step.kind, step.name, step.subject):
        if after.locals[step.node] is effect.local and action.sends == effect.sends:
            return action, after
    raise SplitbrainError(f"an episode has taken a step that the system lacks: {step.name}")
