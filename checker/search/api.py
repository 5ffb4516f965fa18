"""The interface of every search: transition systems, limits, counts and results."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, Literal, Protocol

import attrs

from splitbrain.search.failure import Failure
from splitbrain.search.hunt_outcome import HuntOutcome
from splitbrain.search.livelock import Livelock, Unsought
from splitbrain.search.runs import Run
from splitbrain.semantics.stop_reason import StopReason

Search = Literal["bfs", "dfs", "random", "hunt"]


Progress = Callable[["Counts"], None]
#: Called with the number of states after each breadth-first level. Returns a reason to stop.
Enough = Callable[[int], StopReason | None]


#: The default number of random walks.
DEFAULT_WALKS = 100
#: The default maximum length of a random walk.
WALK_DEPTH = 100
#: Phases in `Counts`.
COMPILING = "compiling"
VERIFYING = "checking symmetry"
HUNTING = "hunting"
#: The key in `Counts.tallies` for the number of episodes.
EPISODES = "episodes"
#: The default time limit of a hunt.
HUNT_SECONDS = 60.0
#: The number of a hunt's walks if the user does not limit it.
ENDLESS = 2**62


class TransitionSystem(Protocol):
    """A graph that a search can explore."""

    def initial_states(self) -> Iterable[Any]:
        """The initial states, in a fixed order."""

    def successors(self, state: Any) -> Sequence[tuple[Any, Any]]:
        """All (action, next state) pairs, in a fixed order; self-loops only if a property observes
        them. There may be millions, so a search takes one at a time."""


class Observer(Protocol):
    """Receives each new state and each transition, and returns the properties that they decide."""

    def on_state(self, state: Any) -> list[str]:
        """Called once for each distinct state."""

    def on_step(self, before: Any, after: Any) -> list[str]:
        """Called for each transition."""

    @property
    def violated(self) -> bool:
        """Whether a property is violated."""

    @property
    def all_decided(self) -> bool:
        """Whether every property is decided."""


@attrs.frozen
class Limits:
    """Limits that end a search early."""

    #: Distinct states.
    states: int | None = None
    #: Steps from an initial state.
    depth: int | None = None
    #: Wall time.
    seconds: float | None = None
    #: Resident bytes.
    memory: int | None = None
    #: Random walks.
    walks: int = DEFAULT_WALKS
    #: See `search/work.py`.
    work: int | None = None


@attrs.define
class Counts:
    """The progress of a search."""

    distinct: int = 0
    transitions: int = 0
    depth: int = 0
    frontier: int = 0
    #: How often each action was taken.
    coverage: dict[str, int] = attrs.field(factory=dict)
    #: Random walks started.
    walks: int = 0
    #: For random walks, the distinct pairs of a process and its view.
    views: int = 0
    #: The last walk, from 1, that found a new one. A hunt counts distinct local states as views.
    last_view: int = 0
    #: For a complete search, the states outside the model's state constraints.
    bounded: int = 0
    #: For a complete search, see `unspent_budgets`.
    unspent: tuple[str, ...] = attrs.field(default=(), kw_only=True)
    #: HUNTING, "searching", "filling tables", COMPILING, VERIFYING or "writing".
    phase: str = "searching"
    #: Whether a property is violated while others are undecided.
    violated: bool = False
    #: Of walks in real code: recovery phases, client operations, and findings that did not repeat.
    tallies: dict[str, int] = attrs.field(factory=dict)
    #: In a report of progress: the states of the check's earlier searches and passes.
    earlier: int = attrs.field(default=0, eq=False)
    #: In a report of progress: the number of this pass in its check, and why it has begun.
    pass_number: int = attrs.field(default=1, eq=False, kw_only=True)
    pass_reason: str = attrs.field(default="", eq=False, kw_only=True)
    #: The number of states after each level of a breadth-first search.
    totals: list[int] = attrs.field(factory=list, eq=False, repr=False, kw_only=True)
    #: While symmetry is verified: the calls to the model that are done, and all that are known so far.
    verified_calls: int = attrs.field(default=0, eq=False, kw_only=True)
    known_calls: int = attrs.field(default=0, eq=False, kw_only=True)
    #: While an exhaustive search runs: returns the state at a fraction of those that it has stored.
    state_at: Callable[[float], Any] | None = attrs.field(default=None, eq=False, repr=False)
    #: While a plain search runs: counts the distinct local states and histories in its first states.
    count_parts: Callable[[int], int] | None = attrs.field(default=None, eq=False, repr=False)

    def release_states(self) -> None:
        """Let the stored states be freed, at the end of a search."""
        self.state_at = None
        self.count_parts = None


@attrs.frozen
class Exploration:
    """The result of a search, and its duration in seconds."""

    counts: Counts
    #: Why the search is incomplete, or None.
    stopped: StopReason | None
    seconds: float
    #: The run that decides each decided property: (None, initial state), (action, state)...
    runs: dict[str, Run]
    #: The bytes that the states occupy, if known.
    stored: int | None = None
    #: An error in the model, which ends the search.
    failure: Failure | None = None
    #: The result of the livelock analysis, if it was requested and the search is complete.
    livelock: Livelock | Unsought | None = None
    #: The properties whose runs a hunt has found, with their lengths before they were shortened.
    walked: Mapping[str, int] = attrs.field(factory=dict)
    #: For the runs that the search has confirmed itself, the systems that have them.
    systems: Mapping[str, Any] = attrs.field(factory=dict)
    notes: tuple[str, ...] = ()
    hunt: HuntOutcome = attrs.field(factory=HuntOutcome)

    @property
    def complete(self) -> bool:
        """Whether every reachable state was visited and expanded."""
        return self.stopped is None

    @property
    def halted(self) -> bool:
        """Whether a signal or a lack of resources ended the search."""
        kinds = "time", "memory", "interrupted", "disk", "cluster"
        return self.stopped is not None and self.stopped.kind in kinds

    @property
    def interrupted(self) -> bool:
        """Whether a signal ended the search."""
        return self.stopped is not None and self.stopped.kind == "interrupted"
