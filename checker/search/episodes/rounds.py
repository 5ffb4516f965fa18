"""A round: episodes from one archive, with one set of settings, until its work is spent."""

from collections import Counter
from collections.abc import Iterable, Sequence
from random import Random
from typing import Protocol

from splitbrain.errors import CallError
from splitbrain.host.undo import pause_garbage_collection, restoring
from splitbrain.search.episodes.archive import Archive
from splitbrain.search.episodes.episode import Episode, Stage
from splitbrain.search.episodes.position import Life, Position, Trail
from splitbrain.search.episodes.screening import Screening
from splitbrain.search.episodes.settings import draw_settings
from splitbrain.search.episodes.shapes import Shapes
from splitbrain.search.episodes.step_kinds import StepKinds
from splitbrain.search.episodes.tables import LocalStep, Tables
from splitbrain.search.memo import Memo
from splitbrain.search.work import work_of_episodes
from splitbrain.semantics.reductions.observations import Observes
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property

#: The most initial states of one round.
MAX_STARTS = 32
#: A round ends early once it has this many times as many episodes as at its last new cell, or as
#: MIN_EPISODES.
PATIENCE_FACTOR = 3
MIN_EPISODES = 100
#: The limits are tested once in this many episodes.
EPISODES_PER_POLL = 16
#: The runs that a round reports for one property and fault state. The judge may reject them all, as
#: for faults that the model does not claim to survive.
MAX_REPORTS = 3
#: The sender of a message that is in flight from the start.
_NO_NODE = -1


class Judge(Protocol):
    """Repeats trails with the steps of `System`, and decides what they show."""

    def examine(self, trail: Trail, suspects: Sequence[Property]) -> None:
        """These properties seem to fail at the end of the trail."""

    def examine_error(self, trail: Trail, error: CallError) -> None:
        """The model has failed in the last step of the trail, or in a step after it."""

    def is_over(self, work: int) -> bool:
        """Whether a finding or a limit ends a round that has spent this work."""


class EpisodeSearch:
    """What the rounds of one system share. Its tables make a round faster, but never change it."""

    def __init__(
        self,
        system: System,
        starts: Sequence[ClusterState],
        properties: Sequence[Property],
        max_steps: int,
    ) -> None:
        """max_steps: the most steps of a run."""
        self.starts = starts
        self.max_steps = max_steps
        self.tables = Tables(system)
        self.screening = Screening(self.tables, properties)
        self.kinds = StepKinds(self.tables)

    @property
    def size(self) -> int:
        """The number of memoised results."""
        return self.tables.size + self.screening.size


class Round:
    """It depends only on its random numbers. In particular, no verdict changes its steps."""

    def __init__(self, search: EpisodeSearch, random: Random, judge: Judge) -> None:
        self._search = search
        self._tables = search.tables
        self._random = random
        self._judge = judge
        self._settings = draw_settings(random)
        self._shapes = Shapes(
            self._tables.system.ids, self._settings.detail, random.getrandbits(32)
        )
        division = self._settings.division(self._tables, self._shapes, random)
        history_shapes = Memo[int, int](self._history_shape)
        self._archive = Archive(division, history_shapes.__getitem__, self._settings, random)
        #: Every step that it has taken.
        self.steps: list[LocalStep] = []
        self.episodes = 0
        self._distinct_steps: set[int] = set()
        self._counted_steps = 0
        self._reports = Counter[tuple[Property, int]]()
        self._stage = Stage(
            tables=self._tables,
            screening=search.screening,
            kinds=search.kinds if division.reads_lives else None,
            settings=self._settings,
            random=random,
            max_steps=search.max_steps,
            record=self.steps.append,
            suspect=self._suspect,
        )

    def work(self) -> int:
        """The work so far; see `search/work.py`."""
        self._distinct_steps.update(map(id, self.steps[self._counted_steps :]))
        self._counted_steps = len(self.steps)
        return work_of_episodes(self.episodes, len(self.steps), len(self._distinct_steps))

    @restoring
    def run(self, max_work: int) -> None:
        """Take episodes until this work is spent, they show nothing new, or the model fails."""
        # The tables keep nearly all new objects, which collections would visit several times.
        pause_garbage_collection()
        archive = self._archive
        self._add_starts()
        last_discovery = MIN_EPISODES
        cut_points: list[Position] = []
        while archive and self.episodes < PATIENCE_FACTOR * last_discovery:
            if self.episodes % EPISODES_PER_POLL == 0:
                work = self.work()
                if work >= max_work or self._judge.is_over(work):
                    return
            episode = Episode(self._stage, self._next_position(cut_points))
            self.episodes += 1
            try:
                cut_points = [*episode.run()]
            except CallError as error:
                self._judge.examine_error(episode.trail, error)
                return
            cells = len(archive)
            for position in cut_points:
                archive.offer(position)
            if len(archive) > cells:
                last_discovery = max(last_discovery, self.episodes)

    def _next_position(self, cut_points: list[Position]) -> Position:
        """cut_points: those of the previous episode."""
        if cut_points and self._random.random() < self._settings.chaining:
            return self._random.choice(cut_points)
        return self._archive.pick()

    def _add_starts(self) -> None:
        starts = self._search.starts
        for start in self._random.sample(starts, min(len(starts), MAX_STARTS)):
            try:
                has_successors = self._search.max_steps and self._tables.system.is_within(start)
            except CallError as error:
                self._judge.examine_error(start, error)
                continue
            if has_successors:
                self._archive.offer(self._first_position(start))

    def _first_position(self, start: ClusterState) -> Position:
        tables = self._tables
        system = tables.system
        needs_flight = system.network.kind == "fifo" or Observes.MESSAGES in system.observed
        late = [(_NO_NODE, (tables.envelopes.number(envelope),)) for envelope in start.flight]
        return Position(
            locals=tuple(map(tables.locals.number, start.locals)),
            history=tables.histories.number(start.history),
            world=tables.worlds.number(start.world),
            late=tuple(late),
            flight=start.flight if needs_flight else None,
            lives=(Life(),) * len(start.locals),
            trail=start,
            episodes=0,
            steps=0,
        )

    def _history_shape(self, history: int) -> int:
        if not self._settings.sees_histories:
            return 0
        return self._shapes.of_all(self._tables.histories.values[history])

    def _suspect(self, properties: Iterable[Property], trail: Trail, world: int) -> None:
        suspects = [prop for prop in properties if self._reports[prop, world] < MAX_REPORTS]
        if suspects:
            self._reports.update((prop, world) for prop in suspects)
            self._judge.examine(trail, suspects)
