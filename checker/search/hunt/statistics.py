"""The counts of the walks of one process."""

from collections import Counter
from collections.abc import Iterable

import attrs

from splitbrain.search.work import work_of_walks
from splitbrain.spec.clients import ClientEvent
from splitbrain.spec.objects import SequentialObject

# The keys of `Statistics.tallies`, which are also keys of the JSON output.
PHASES = "recovery_phases"
RECOVERED = "recovered"
FAILOVERS = "failovers"
RECOVERY_STEPS = "recovery_steps"
UNREPEATED = "unrepeated_findings"
ACCEPTED = "accepted_findings"
SAMPLED = "sampled_walks"
DISMISSED = "dismissed_suspicions"
UNEXAMINED = "unexamined_suspicions"
UNCHECKED = "unchecked_histories"
SHORT_WALKS = "short_walks"
#: The key for each outcome of a client's operation.
OPERATIONS = {"called": "operations", "done": "answered", "refused": "refused"}


@attrs.define
class Statistics:
    """Sums over walks."""

    walks: int = 0
    #: All steps, including those of recovery phases and those that were rolled back.
    steps: int = 0
    longest_run: int = 0
    #: The events that were tried without taking a step.
    attempts: int = 0
    #: The work of the rounds of episodes. Their steps count only in `coverage`.
    episode_work: int = 0
    #: How often each event occurred before the recovery phase.
    coverage: Counter[str] = attrs.field(factory=Counter)
    tallies: Counter[str] = attrs.field(factory=Counter)
    #: The properties whose precondition was met.
    evaluated: set[str] = attrs.field(factory=set)
    #: The names of the suspicions that were not examined.
    unexamined: set[str] = attrs.field(factory=set)
    #: Whether some view has the field `leads`.
    shows_leaders: bool = False
    #: Whether some node has led.
    has_seen_leader: bool = False
    #: Whether some step other than a crash or restart has changed a view.
    has_seen_change: bool = False
    #: Whether some node has handled a message of another without a panic.
    has_seen_delivery: bool = False
    #: The outcomes that reads of clients have had; see `OPERATIONS`.
    read_outcomes: set[str] = attrs.field(factory=set)
    #: The parameters that differed from their default in some walk.
    varied: set[str] = attrs.field(factory=set)
    #: Digests of the local states that were reached. They are the same in every process.
    local_states: set[int] = attrs.field(factory=set)

    @property
    def work(self) -> int:
        """See `search/work.py`."""
        walk_work = work_of_walks(self.walks, self.steps, len(self.local_states), self.attempts)
        return walk_work + self.episode_work

    def count_operations(
        self, service: SequentialObject | None, events: Iterable[ClientEvent]
    ) -> None:
        """Add the calls and answers of a walk."""
        if service is None:
            return
        # Programs read these keys even if the walks had no such operation.
        self.tallies.update(dict.fromkeys(OPERATIONS.values(), 0))
        for event in events:
            self.tallies[OPERATIONS[event.outcome]] += 1
            if event.name in service.reads:
                self.read_outcomes.add(event.outcome)

    def add(self, other: Statistics) -> None:
        """Add the counts of other walks."""
        self.walks += other.walks
        self.steps += other.steps
        self.attempts += other.attempts
        self.episode_work += other.episode_work
        self.longest_run = max(self.longest_run, other.longest_run)
        self.coverage.update(other.coverage)
        self.tallies.update(other.tallies)
        self.evaluated.update(other.evaluated)
        self.unexamined.update(other.unexamined)
        self.shows_leaders |= other.shows_leaders
        self.has_seen_leader |= other.has_seen_leader
        self.has_seen_change |= other.has_seen_change
        self.has_seen_delivery |= other.has_seen_delivery
        self.read_outcomes.update(other.read_outcomes)
        self.varied.update(other.varied)
        self.local_states.update(other.local_states)
