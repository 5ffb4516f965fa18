"""Diagnoses a long search in short pieces, between its reports of progress."""

from collections.abc import Callable, Iterator
from contextlib import suppress
from random import Random
from time import monotonic

from splitbrain.checks.cheap_walks import STYLE_COUNT
from splitbrain.checks.diagnosis.growth import find_growth
from splitbrain.checks.diagnosis.variety import Variety
from splitbrain.checks.plan import Plan
from splitbrain.search.api import Counts

#: The share of the check's time that the diagnosis may take.
TIME_SHARE = 0.025
SAMPLED_STATES = 300
#: A pass with fewer states says little about the search.
MIN_STATES = 3_000
#: A search with this many states takes a second or more.
LARGE_STATES = 1 << 19
#: A check with fewer than LARGE_STATES is called large only after this time.
LARGE_SECONDS = 20.0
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
        """
        Args:
            begun: The time at which the check began.
            tell: Gets each result as it is found.
        """
        self._plan = plan
        self._begun = begun
        self._tell = tell
        self._clock = clock
        self._spent_seconds = 0.0
        self._random = Random(0)
        self._walking = self._walk()
        self.variety = Variety(plan)
        #: What grows without a bound, with its remedy. None until the walks have ended.
        self.growth: list[str] | None = None
        self._has_walked = False
        #: Whether it has called the search large.
        self._is_large = False

    @property
    def advice(self) -> list[str]:
        """The results other than `growth`."""
        return [self.variety.describe()] if self.variety.states == SAMPLED_STATES else []

    def tick(self, counts: Counts) -> None:
        """Work until the diagnosis has had its share of the time so far."""
        started = self._clock()
        deadline = started + TIME_SHARE * (started - self._begun) - self._spent_seconds
        while self._clock() < deadline and (self._sample(counts) or self._take_step()):
            pass
        self._spent_seconds += self._clock() - started
        is_large = counts.earlier + counts.distinct >= LARGE_STATES
        if is_large or started - self._begun >= LARGE_SECONDS:
            self._tell_variety()

    def _tell_variety(self) -> None:
        """The walks come first, because a missing bound matters more."""
        is_known = self._has_walked and self.variety.states == SAMPLED_STATES
        if is_known and not self._is_large:
            self._is_large = True
            self._tell(self.variety.describe())

    def _sample(self, counts: Counts) -> bool:
        """Read one stored state. Returns whether it did."""
        variety = self.variety
        if not counts.state_at or counts.distinct < MIN_STATES or variety.states == SAMPLED_STATES:
            return False
        variety.add(counts.state_at((variety.states + self._random.random()) / SAMPLED_STATES))
        return True

    def _take_step(self) -> bool:
        """Continue the walks. Returns whether they had work left."""
        return any(True for _ in self._walking)

    def _walk(self) -> Iterator[None]:
        # If the model fails within the scope, the search reports that with a trace.
        with suppress(Exception):
            system = self._plan.system()
            self.growth = yield from find_growth(system, self._plan.properties, _WALK_COUNT)
            for text in self.growth:
                self._tell(text)
        self._has_walked = True
