"""Lists the events of a state without calling the model, so that replay can take just one of them.

A live node of real code only moves forward. After any event that the run does not take, it must be
rebuilt from all its inputs, which would make replay quadratic.
"""

from collections.abc import Callable, Iterator
from functools import cache, cached_property

from splitbrain.semantics.outages import MESSAGE_LOST
from splitbrain.semantics.state import Action, ClusterState, Move
from splitbrain.semantics.system import System
from splitbrain.semantics.world import HARMS
from splitbrain.spec.protocol import NAMED, Envelope
from splitbrain.traces.faults import NETWORK_STEPS, steps_of

#: Selects events. An event is an action with only its kind, name, process and envelope.
EventTest = Callable[[Action], bool]

#: The kinds of a process's events, in the order of `System.successors`.
_PROCESS_KINDS = (
    *("timeout", "poll", "meet", "suspect", "trust", "expire", "request", "drift", "restart"),
    *HARMS,
    *(kind for kind in steps_of("process") if kind not in NETWORK_STEPS),
)
_NETWORK_KINDS = tuple(kind for kind in NETWORK_STEPS if kind != "cut")


def event_of(action: Action) -> Action:
    """An action without its peer and its outcome."""
    return Action(action.kind, action.name, action.process, envelope=action.envelope)


class Events:
    """The events of one system, except partitions."""

    def __init__(self, system: System) -> None:
        self._system = system
        self._message_events = cache(_message_events)

    def moves(self, state: ClusterState, is_wanted: EventTest) -> Iterator[Move]:
        """Those of `System.successors` whose event is wanted."""
        skips_no_ops = self._system.reductions.skips_no_ops
        for event in filter(is_wanted, self._candidates(state)):
            subject = event.envelope or event.process
            for action, after in self._system.moves_of(state, event.kind, event.name, subject):
                # The loss of a whole channel is the event of its first message alone.
                if action.envelope == event.envelope and not (skips_no_ops and after == state):
                    yield action, after

    def _candidates(self, state: ClusterState) -> Iterator[Action]:
        for envelope in self._system.network.deliverable(state.flight):
            yield from self._message_events(envelope, id(envelope))
        yield from self._other_events

    @cached_property
    def _other_events(self) -> list[Action]:
        events = []
        for kind in _PROCESS_KINDS:
            names = [kind]
            if kind in NAMED:
                names = [handler.name for handler in self._system.model_cache.of(kind)]
            for name in dict.fromkeys(names):
                events += [Action(kind, name, process) for process in self._system.ids]
        return events + [Action(kind, kind) for kind in _NETWORK_KINDS]


def _message_events(envelope: Envelope, identity: int) -> tuple[Action, ...]:
    """identity: keeps envelopes apart in the cache if they are equal but differ, as 1 and True do."""
    return (
        Action("deliver", type(envelope.message).__name__, envelope.dst, envelope=envelope),
        *(Action(kind, kind, envelope=envelope) for kind in (*steps_of("message"), MESSAGE_LOST)),
    )
