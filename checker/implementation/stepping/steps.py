"""The local state of real code, and the interface of the tables that give it a meaning."""

from abc import ABC, abstractmethod
from hashlib import blake2b
from typing import Any, NamedTuple

import attrs

from splitbrain.errors import CallError
from splitbrain.implementation.clients import Call, ClientEvents
from splitbrain.implementation.cluster import ClusterSetup
from splitbrain.implementation.events import Variant
from splitbrain.implementation.node import Input, InputHistory, Message, Observation, with_inputs
from splitbrain.implementation.runtime import Runtime
from splitbrain.spec.values import Id, durable


class NodeState(NamedTuple):
    """A state of one node of the real code."""

    id: Id
    #: Identifies its memory and disk; "" while it is down.
    key: str = ""
    #: Identifies its disk; "" before its first start.
    disk: str = ""

    @property
    def crashed(self) -> NodeState:
        """The state after a crash."""
        return NodeState(self.id, "", self.disk)


@attrs.frozen(cache_hash=True)
class Local:
    """The local state in the generated model: a `NodeState`, and the checker's own bookkeeping."""

    id: Id
    #: The only field that is not durable, so the engine clears it in a crash.
    key: str = attrs.field(default="", repr=False)
    disk: str = durable("")
    #: The name of a timeout with `times` for each time that it has fired, sorted.
    fired: tuple[str, ...] = durable(())
    #: The calls and answers of the node's clients.
    events: ClientEvents = durable(())

    @property
    def node_state(self) -> NodeState:
        """The part that determines the behaviour of the code."""
        return NodeState(self.id, self.key, self.disk)


def history_key(state: NodeState, input: Input) -> str:
    """A key for the state after an input. It depends on all earlier inputs, so it merges no states."""
    content = input.message.digest if input.message else input.argument
    text = f"{state.key or state.disk} {state.id.number} {input.kind} {input.name} {content}"
    return blake2b(text.encode(), digest_size=16).hexdigest()


class StepTable(ABC):
    """Runs the code, and keeps its results. A key is valid only in a table that has reached it."""

    def __init__(self, runtime: Runtime, setup: ClusterSetup) -> None:
        self.runtime = runtime
        self.setup = setup
        #: The payload of each message that was sent, by its digest.
        self._payloads: dict[str, Any] = {}
        self._deliveries: dict[tuple[Id, Message], Input] = {}

    @abstractmethod
    def observed(self, local: Local) -> Observation:
        """A running node as it is, and a crashed one as it would be after a restart."""

    @abstractmethod
    def step(self, state: NodeState, input: Input) -> Observation:
        """The node after an input. Raises CallError."""

    @abstractmethod
    def recall(self, state: NodeState, input: Input) -> Observation:
        """Like `step`, but never runs the code for a known step."""

    @abstractmethod
    def history_of(self, state: NodeState) -> InputHistory:
        """The inputs that bring a new node into a state."""

    @abstractmethod
    def taken(self) -> list[tuple[NodeState, Input]]:
        """The steps so far that have not failed."""

    def delivery(self, sender: Id, message: Message) -> Input:
        """The input by which a message arrives."""
        input = self._deliveries.get((sender, message))
        if input is None:
            input = Input("message", str(sender), message, self._payloads[message.digest])
            self._deliveries[sender, message] = input
        return input

    def next_call(self, local: Local, variant: Variant) -> Call:
        """The operation that a client makes if this request occurs now."""
        return self.runtime.clients.next_call(local.events, local.id, len(self.setup.ids), variant)

    def _keep_payloads(self, observation: Observation) -> None:
        for sent in observation.sends:
            self._payloads.setdefault(sent.message.digest, sent.payload)

    def _raise_known_failure(self, state: NodeState, input: Input) -> None:
        failures = self.runtime.failures
        if failures and (failure := failures.get((self.setup.cache_key, state, input))):
            raise failure.copy()

    def _record_failure(self, state: NodeState, input: Input, error: CallError) -> CallError:
        """Remember that a step fails. Returns the error to raise."""
        failure = with_inputs(error, state.id, (*self.history_of(state), input))
        self.runtime.failures.store(
            (self.setup.cache_key, state, input), failure, len(str(failure))
        )
        # The engine attaches its call to the error that it catches, so each gets a copy.
        return failure.copy()
