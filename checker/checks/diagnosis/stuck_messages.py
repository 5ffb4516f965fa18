"""Names a message that its running receiver refuses forever.

A search keeps no graph, and its reductions may discard such a message. A short search on a system of
its own therefore looks for one. It can miss a message, but proves what it names: it visits every
state that can follow without a further fault.
"""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from random import Random
from typing import NamedTuple

from attrs import evolve

from splitbrain.checks.diagnosis.inactivity import completely_searched
from splitbrain.checks.report import Report
from splitbrain.errors import ModelError
from splitbrain.search.graphs import breadth_first
from splitbrain.search.sources import is_shipped
from splitbrain.semantics.environment import Budget
from splitbrain.semantics.reductions.observations import observed_by
from splitbrain.semantics.state import ClusterState, Move
from splitbrain.semantics.system import System
from splitbrain.spec.properties import constraints_of
from splitbrain.spec.protocol import Envelope
from splitbrain.traces.wording.scope import listed

#: The transitions of the search without faults, and again of that with them.
MAX_TRANSITIONS = 5_000
#: The states that may follow a refusal. Unlimited requests can make them infinite.
_MAX_LATER_STATES = 200


class StuckMessage(NamedTuple):
    """A refused message, and how the run ends in which it stays in flight."""

    message_class: str
    receiver: str
    #: The other processes that have crashed.
    down: list[str]
    comes_to_rest: bool

    def lines(self) -> Iterator[str]:
        crashes = f" after the crash of {listed(self.down)}" if self.down else ""
        yield (
            f"stuck message: in some run, {self.message_class} stays in flight{crashes}, because"
            f" {self.receiver} refuses it forever"
        )
        name = "no_stuck_messages" if self.comes_to_rest else "can_drain"
        prop = name if self.comes_to_rest else f"{name}({self.message_class})"
        yield f"to make that a violation, add `{prop}` to `properties`, with:"
        yield f"from splitbrain.properties.messages import {name}"


def stuck_message(report: Report) -> StuckMessage | None:
    """Nothing is named unless some search has visited every state, and found no violation."""
    plan = report.plan
    searched = completely_searched(report, report.results)
    if searched is None or not searched.subject.is_pure or not searched.model_cache.has_refused:
        return None
    # A set network keeps every message, so there a refusal is a way to ignore one.
    if plan.environment.network == "set":
        return None
    if is_shipped(type(plan.protocol)):
        return None
    without_faults = Budget(requests=plan.environment.budget.requests)
    observed = observed_by(constraints_of(plan.protocol))
    for budget in dict.fromkeys([without_faults, plan.environment.budget]):
        # The model may fail on a request beyond its budget, which no search has tried.
        with suppress(_ExhaustedError, ModelError):
            environment = evolve(plan.environment, budget=budget)
            system = System(plan.protocol, environment, observed=observed)
            if found := _Search(system).run():
                return found
    return None


class _ExhaustedError(Exception):
    """The search has taken `MAX_TRANSITIONS`."""


class _Search:
    """Follows a random run until it finds no new state, and then continues from a random state."""

    def __init__(self, system: System) -> None:
        self._system = system
        self._transitions_left = MAX_TRANSITIONS

    def run(self) -> StuckMessage | None:
        random = Random(0)
        waiting = [*self._counted(self._system.initial_states())]
        seen = {*waiting}
        first_choice = 0
        while waiting:
            state = waiting.pop(random.randrange(first_choice, len(waiting)))
            successors = self._counted(after for _, after in self._system.successors(state))
            new = [after for after in dict.fromkeys(successors) if after not in seen]
            # A stuck message is stuck in all later states too, so only the last needs a test.
            is_last = all(after.world != state.world for after in new)
            if is_last and (envelopes := self._refused_forever(state)):
                return self._describe(state, envelopes[0])
            first_choice = len(waiting) if new else 0
            waiting += new
            seen.update(new)
        return None

    def _counted(self, states: Iterable[ClusterState]) -> Iterator[ClusterState]:
        for state in states:
            self._transitions_left -= 1
            if self._transitions_left < 0:
                raise _ExhaustedError
            yield state

    def _refused_forever(self, start: ClusterState) -> list[Envelope]:
        """The messages that no later state accepts; none if the scope hides some such state."""
        system = self._system
        if start.world.blocked or start.world.is_transient:
            return []
        refused = [e for e in system.network.deliverable(start.flight) if start.world.steps(e.dst)]
        waiting = [start]
        seen = {start}
        while waiting:
            state = waiting.pop()
            refused = [e for e in refused if not system.moves_of(state, "deliver", "", e)]
            if not refused or len(seen) > _MAX_LATER_STATES:
                return []
            if not system.is_within(state) or system.limited_handlers(state):
                return []
            for after in self._counted(after for _, after in self._later_moves(state)):
                if after not in seen:
                    seen.add(after)
                    waiting.append(after)
        return refused

    def _later_moves(self, state: ClusterState) -> Iterator[Move]:
        """The cluster's own steps, restarts, and requests, whose budget only bounds the scope."""
        system = self._system
        yield from system.fault_free_steps(state, restarts=True)
        for handler in system.model_cache.of("request"):
            budget = evolve(state.world.budget, requests=1)
            with_request = evolve(state, world=evolve(state.world, budget=budget))
            for id in system.model_cache.ids:
                yield from system.moves_of(with_request, "request", handler.name, id)

    def _describe(self, state: ClusterState, envelope: Envelope) -> StuckMessage:
        later = breadth_first([state], lambda path: self._system.fault_free_steps(path.state))
        return StuckMessage(
            type(envelope.message).__name__,
            str(envelope.dst),
            [str(id) for id in sorted(state.world.down)],
            comes_to_rest=any(self._system.at_rest(path.state) for path, _ in later),
        )
