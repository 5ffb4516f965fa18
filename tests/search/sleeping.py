"""The reference search with sleep sets, which specifies the steps that the table engine skips."""

from splitbrain.search.exhaustive import Explorer
from splitbrain.search.reductions.sleep_sets import may_sleep


def unit_of(action):
    """The process of a step, with the source of its message or the name of its timeout.

    Returns None if the step depends on more than one process and channel, and so never sleeps.
    """
    if action.reads or action.process is None:
        return None
    if action.kind == "timeout":
        return action.process, action.name
    if action.kind == "deliver" and action.envelope is not None:
        return action.envelope.channel
    return None


class SleepingExplorer(Explorer):
    """slept: the number of skipped steps."""

    def __init__(self, *args, **options):
        super().__init__(*args, **options)
        self.slept = 0
        self._may_sleep = may_sleep(self.system, self.monitor.properties, self.request)
        #: Whether delivered messages stay in flight, so that resending one changes nothing.
        self._keeps_messages = self.system.environment.network == "set"
        #: The sleeping units of each unexpanded state.
        self._asleep = {}
        #: In the state being expanded: the sleeping units, and those that have also run so far.
        self._sleeping = frozenset()
        self._covered = frozenset()

    def _expand(self, index):
        self._sleeping = self._asleep.pop(index, frozenset())
        self._covered = self._sleeping
        return super()._expand(index)

    def _take_step(self, index, action, successor, *, must_check):
        unit = unit_of(action) if self._may_sleep else None
        if unit in self._sleeping:
            self.slept += 1
            return
        new_index = len(self.visited)
        super()._take_step(index, action, successor, must_check=must_check)
        if unit is None:
            # It changes the world, or reads other processes: nothing sleeps after it.
            return
        if new_index < len(self.visited):
            self._asleep[new_index] = self._untouched(self.visited.states[index], action)
        self._covered |= {unit}

    def _untouched(self, before, action):
        sent = {
            envelope.channel
            for envelope in action.sends
            if not (self._keeps_messages and envelope in before.flight)
        }
        return frozenset(
            unit for unit in self._covered if unit[0] != action.process and unit not in sent
        )
