"""Sleep sets: a breadth-first search skips steps that must lead to visited states.

Independent steps commute, so the last step of one order can sleep. It is still counted, so no result
changes. Steps sleep in units: the messages of one channel, or one timeout of one process. A new state
inherits the units that slept or ran earlier in its parent, except those that the step touched. Nothing
sleeps after a step that involves or reads another process.

By induction on state numbers, the target of a sleeping step is already visited. Let s = p.a, and let b
sleep in s. Then p.b was found and expanded before s. There a ran or slept, so p.b.a = s.b is visited.
This holds for any subset of a sleep set, but only if states are expanded in order of discovery.

See Godefroid, "Partial-Order Methods for the Verification of Concurrent Systems" (1996), chapter 5.
"""

from splitbrain.search.request import SearchRequest
from splitbrain.semantics.state import Action, ClusterState
from splitbrain.semantics.system import System
from splitbrain.spec.properties import Property
from splitbrain.spec.values import Id

#: A process, and the source of messages to it or the name of a timeout.
Unit = tuple[Id, Id | str]
Units = frozenset[Unit]


def may_sleep(system: System, properties: tuple[Property, ...], request: SearchRequest) -> bool:
    """Return whether a search may use sleep sets.

    They need independent steps, which these rule out: synchronous timing, where one process's step
    enables another's timeout; symmetry, where other units sleep in a renamed state; dead-message
    removal; histories, which depend on the order of steps; step properties, which must see every
    step; state constraints, beyond which the other order is not expanded; and shared components.

    Histories and step properties concern only steps that change a view, but exempting the others
    saved only 0 to 8 percent of all steps.
    """
    return (
        request.has_levels
        and not (request.symmetry or system.dead_messages)
        and system.environment.timing == "asynchronous"
        and not (system.folds or system.bounds or system.model_cache.components)
        and all(prop.kind != "step" for prop in properties)
    )


def unit_of(action: Action) -> Unit | None:
    """Return the unit of a step, or None if it depends on more than one process and channel, and so
    never sleeps."""
    if action.reads:
        return None
    if action.process is not None and action.kind == "timeout":
        return action.process, action.name
    if action.process is not None and action.kind == "deliver" and action.envelope is not None:
        return action.envelope.channel
    return None


class SleepSets:
    """The sleeping units of each unexpanded state. slept: the number of skipped steps."""

    def __init__(self, system: System) -> None:
        self.slept = 0
        #: Whether delivered messages stay in flight, so that resending one changes nothing.
        self._keeps = system.environment.network == "set"
        self._asleep: dict[int, Units] = {}
        self._here: Units = frozenset()
        self._done: Units = frozenset()

    def expand(self, number: int) -> None:
        """Start the expansion of a state."""
        self._here = self._done = self._asleep.pop(number, frozenset())

    def sleeps(self, action: Action) -> bool:
        """Return whether a step need not be executed."""
        sleeps = unit_of(action) in self._here
        if sleeps:
            self.slept += 1
        return sleeps

    def execute(self, before: ClusterState, action: Action, number: int | None) -> None:
        """Record an executed step. number: that of the next state, if it is new."""
        unit = unit_of(action)
        if unit is None:
            # It changes the world, or reads other processes: nothing sleeps after it.
            return
        if number is not None:
            sent = {e.channel for e in action.sends if not (self._keeps and e in before.flight)}
            self._asleep[number] = frozenset(
                u for u in self._done if u[0] != action.process and u not in sent
            )
        self._done |= {unit}
