"""The progress of a rolling restart. `World` has its steps."""

from typing import Literal

import attrs

from splitbrain.spec.values import Id

#: terminating: it runs its stop hook. stopped: it is down. starting: it has not passed the gate.
Phase = Literal["terminating", "stopped", "starting"]


@attrs.frozen
class Rollout:
    """A rollout stops the `waiting` processes in any order, each after `current` has become ready."""

    waiting: frozenset[Id] = frozenset()
    current: Id | None = None
    phase: Phase | None = None

    def process(self, phase: Phase) -> Id | None:
        """The process that is in this phase, if any."""
        return self.current if self.phase == phase else None

    def at(self, id: Id, phase: Phase) -> Rollout:
        """Return the rollout with this process in this phase."""
        return Rollout(self.waiting - {id}, id, phase)

    def ready(self) -> Rollout:
        """Return the rollout once its current process has passed the gate."""
        return Rollout(self.waiting)


NO_ROLLOUT = Rollout()
