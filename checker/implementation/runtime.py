"""The interface behind which Python objects and drivers look alike."""

from abc import ABC, abstractmethod
from typing import Any, NamedTuple

from splitbrain.errors import CallError, SplitbrainError
from splitbrain.implementation.caches import BoundedCache
from splitbrain.implementation.clients import NodeClients
from splitbrain.implementation.cluster import ClusterSetup
from splitbrain.implementation.declarations import Declarations
from splitbrain.implementation.node import CodeNode, Input, InputHistory, Observation
from splitbrain.spec.values import Id


class LiveNode(NamedTuple):
    """A node that waits for its next input."""

    node: CodeNode
    #: Identifies the table of steps that created it.
    owner: object
    #: The key of its current state in that table.
    key: str


class Runtime(ABC):
    """Creates the nodes of one adapter.

    All models of a hunt share one runtime, whatever their parameters. They therefore share its
    caches and its driver process.
    """

    #: Tells the user how to repair an incomplete state key.
    key_advice: str
    #: Whether the nodes are in one driver, which has said that it runs plans.
    has_plans = False

    def __init__(self, declarations: Declarations, varies_draws: bool) -> None:
        """varies_draws: whether `Harness.random` is "varied"."""
        self.declarations = declarations
        self.varies_draws = varies_draws
        self.clients = NodeClients(declarations.clients)
        #: The steps that have failed. The engine repeats a failed call to find its trace, and must
        #: not wait again for a driver that hangs.
        self.failures = BoundedCache[CallError]()
        #: At most one for each id. If the tables held them, each table that a hunt discards would
        #: keep its nodes' file descriptors open until the next garbage collection.
        self.live_nodes: dict[Id, LiveNode] = {}

    @abstractmethod
    def node(
        self, setup: ClusterSetup, id: Id, *, needs_key: bool = True, may_stay_alive: bool = False
    ) -> CodeNode:
        """A new node.

        Args:
            needs_key: Whether its observations should have state keys, which are slow to compute.
            may_stay_alive: Whether a driver may keep it between requests, instead of rebuilding it.
        """

    @abstractmethod
    def call_adapter(
        self, setup: ClusterSetup, id: Id, history: InputHistory, observation: Observation
    ) -> None:
        """Run the Python code again that has led from these inputs to this observation."""

    @abstractmethod
    def missing_key_error(self) -> SplitbrainError:
        """The error for the last observation that lacked a needed key."""

    @abstractmethod
    def nondeterminism_advice(self, setup: ClusterSetup, id: Id, history: InputHistory) -> str:
        """The likely reason why one history gives different results."""

    @abstractmethod
    def exported_input(self, input: Input) -> dict[str, Any]:
        """An input as JSON data, in the form of the driver protocol."""

    @abstractmethod
    def exported_view(self, observation: Observation) -> Any:
        """A view as JSON data."""

    def prepare(self, since: float) -> float:
        """See `Subject.prepare`."""
        return 0.0

    def request_text(self, setup: ClusterSetup, id: Id, history: InputHistory) -> str:
        """A line for an error message, with the request that repeats these inputs on a driver."""
        return ""

    def unexplored(self) -> tuple[str, ...]:
        """The behaviours of this particular code that a complete search has not covered."""
        return ()

    def close(self) -> None:  # noqa: B027 (only a driver has something to release)
        """Release resources. The runtime can still be used afterwards."""
