"""Words the bound for something that grows. No remedy changes the algorithm.

A timer gets a `limit=`. If only safety is checked, copies of messages get a state constraint.
"""

import ast
from collections import Counter
from collections.abc import Sequence

from splitbrain.checks.diagnosis.counters import FIRINGS, stopping_condition
from splitbrain.loading.conditions import joined_lambda, needing_whole_runs
from splitbrain.semantics.state import Action, Move
from splitbrain.semantics.storage import FLUSH
from splitbrain.semantics.system import System
from splitbrain.spec.claims.majority import asks_for_progress
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Handler
from splitbrain.traces.wording.scope import listed

_FEW_COPIES = """\
To check only the runs with few messages in flight, import bound from splitbrain, and add to the model:
    @bound()
    def few_copies(self, messages):
        return all(messages.count(each) <= {copies} for each in messages)"""
_TIMERS = ("timeout", "poll", "meet")


def _blame(timer: Handler) -> str:
    if timer.limit:
        return f"The bound of {timer.name} allows that."
    return f"The timer {timer.name} resends them."


class Remedies:
    """The remedies for what has grown in one walk."""

    def __init__(
        self, system: System, properties: Sequence[Property], moves: Sequence[Move]
    ) -> None:
        self._system = system
        self._moves = moves
        self._needing_whole_runs = needing_whole_runs(properties)
        has_goals = any(map(asks_for_progress, properties))
        self._allows_constraint = system.subject.has_plain_states and not has_goals

    def describe(self, causes: Sequence[Action], *, are_copies: bool) -> str:
        """The remedy for a part. Code is on indented lines of its own.

        Args:
            causes: The steps that have enlarged it.
            are_copies: Whether all that grows is the number of copies of some messages.
        """
        recent = causes[len(causes) // 2 :]
        timers = self._timers_in(recent)
        if are_copies and self._allows_constraint:
            constraint = _FEW_COPIES.format(copies=FIRINGS * self._copies_per_step())
            return " ".join([*map(_blame, timers), constraint])
        if timers:
            return self._bound_timers(timers)
        ((kind, name), _), *_ = Counter((each.kind, each.name) for each in recent).most_common()
        if kind != "deliver":
            return f"Give the event {name} a smaller budget."
        late = [action for action, _ in self._moves[len(self._moves) // 2 :]]
        # A timer that still fires is the likely source of the messages, and is easier to bound.
        if timers := self._timers_in(late):
            return self._bound_timers(timers)
        return (
            f"The handler of {name} enlarges it: exclude the larger states with a @bound() method."
        )

    def _copies_per_step(self) -> int:
        counts = (count for action, _ in self._moves for count in Counter(action.sends).values())
        return max(counts, default=1)

    def _timers_in(self, actions: Sequence[Action]) -> list[Handler]:
        fired = {(action.kind, action.name) for action in actions if action.kind in _TIMERS}
        table = self._system.model_cache.table
        return [each for each in table if (each.kind, each.name) in fired and each is not FLUSH]

    def _bound_timers(self, timers: Sequence[Handler]) -> str:
        lines = [self._bound_timer(timer) for timer in timers]
        if self._needing_whole_runs:
            names = listed(self._needing_whole_runs)
            lines.append(f"A run that reaches this bound can leave {names} without a verdict.")
        return "\n".join(lines)

    def _bound_timer(self, timer: Handler) -> str:
        name = f"the timer {timer.name}"
        if not self._system.subject.has_plain_states:
            return f"Give {name} this argument:\n    times={FIRINGS}"
        condition = stopping_condition(self._system, timer, self._moves)
        if not condition:
            return f"Count the firings of {name} in a new field, and bound that in its limit=."
        source = joined_lambda(timer.limit, ast.parse(condition, mode="eval").body)
        if not source:
            return f"Let the limit= of {name} also require {condition} of its local state s."
        if timer.limit:
            return f"Replace the limit= of {name} by:\n    limit={source}"
        return f"Give {name} this argument:\n    limit={source}"
