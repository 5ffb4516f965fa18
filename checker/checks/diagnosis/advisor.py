"""Diagnoses a long search in short pieces, between its reports of progress."""

from collections.abc import Callable, Iterator
from contextlib import suppress
from random import Random
from time import monotonic

from splitbrain.checks.diagnosis.growth import Growth, find_growth
from splitbrain.checks.diagnosis.likeness import find_likeness
from splitbrain.checks.diagnosis.variety import Variety
from splitbrain.checks.diagnosis.walks import STYLE_COUNT
from splitbrain.checks.plan import Plan
from splitbrain.search.api import Counts
from splitbrain.search.sources import is_shipped

#: The share of the check's time that the diagnosis may take.
TIME_SHARE = 0.025
SAMPLED_STATES = 300
#: A pass with fewer states says little about the search.
MIN_STATES = 3_000
_WALK_COUNT = 3 * STYLE_COUNT


class Advisor:
    """It never calls the model through the search's system, whose calls decide the reductions."""

    def __init__(
        self,
        plan: Plan,
        begun: float,
        tell: Callable[[str], None],
        clock: Callable[[], float] = monotonic,
    ) -> None:
        """begun: the time at which the check began. tell: gets each result as it is found."""
        self._plan = plan
        self._begun = begun
        self._tell = tell
        self._clock = clock
        self._spent_seconds = 0.0
        self._random = Random(0)
        self._walking = self._walk()
        self.variety = Variety(plan)
        #: None until the walks have ended.
        self.growth: list[Growth] | None = None
        #: The other results.
        self.advice: list[str] = []

    def tick(self, counts: Counts) -> None:
        """Work until the diagnosis has had its share of the time so far."""
        started = self._clock()
        deadline = started + TIME_SHARE * (started - self._begun) - self._spent_seconds
        while self._clock() < deadline and (self._sample(counts) or self._take_step()):
            pass
        self._spent_seconds += self._clock() - started

    def _sample(self, counts: Counts) -> bool:
        """Read one stored state. Returns whether it did."""
        variety = self.variety
        if not counts.state_at or counts.distinct < MIN_STATES or variety.states == SAMPLED_STATES:
            return False
        # In ascending order, because cached tables recreate their objects in that order.
        variety.add(counts.state_at((variety.states + self._random.random()) / SAMPLED_STATES))
        if variety.states == SAMPLED_STATES:
            self._advise(variety.describe())
        return True

    def _take_step(self) -> bool:
        """Continue the walks. Returns whether they had work left."""
        return any(True for _ in self._walking)

    def _walk(self) -> Iterator[None]:
        # If the model fails within the scope, the search reports that with a trace.
        with suppress(Exception):
            self.growth = yield from find_growth(self._plan.system(), _WALK_COUNT)
            for growth in self.growth:
                self._tell(growth.text)
            if not is_shipped(type(self._plan.protocol)):
                self._advise((yield from find_likeness(self._plan)))

    def _advise(self, text: str) -> None:
        if text:
            self.advice.append(text)
            self._tell(text)
