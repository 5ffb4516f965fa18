"""The interface between a model and its real server: `DRIVER` in `driver.py` beside the model."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Hashable, Mapping, Sequence
from typing import Any, ClassVar, Generic, TypeVar

from attrs import frozen

from splitbrain.reproduce.hosts import Hosts, Link
from splitbrain.semantics.state import Action
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.values import Id

P = TypeVar("P", bound=Protocol)
#: The key that is written, replicated and saved before the first step.
BASE_KEY = "base"


@frozen
class Server:
    """A server program, and how to identify it."""

    #: Executables, as names on PATH or as absolute paths; the first one found is used.
    programs: tuple[str, ...]
    #: Matches the version output, with the groups `name` and `version`.
    version_pattern: str
    #: The oldest version that the driver supports.
    oldest: tuple[int, ...]
    #: How to install it, for the error message.
    install: str
    #: The client modules that the driver imports.
    clients: tuple[str, ...] = ()
    version_arguments: tuple[str, ...] = ("--version",)
    #: Replaces the group `name`, if the output does not name the product.
    name: str = ""
    #: Whether the servers need addresses in 127.0.0.0/8, as those with a development mode do.
    loopback: bool = False
    #: Chooses the executable if several are found, such as two major versions.
    prefers: Callable[[str], bool] = bool


@frozen
class Expected:
    """The observable part of a process's state in the model."""

    #: Compared with `Driver.leads`.
    leads: bool
    #: Identifies the client writes that it stores.
    writes: frozenset[Hashable] = frozenset()
    #: Compared with `Driver.follows`; None is not compared.
    follows: str | None = None
    #: The replicas that it counts as in sync. Compared with `Driver.in_sync`.
    in_sync: frozenset[str] = frozenset()
    #: The voters in a leader's configuration. Compared with `Driver.listed_voters`.
    voters: frozenset[str] = frozenset()


class Driver(ABC, Generic[P]):  # noqa: UP046 (the drivers of models import P)
    """Starts and queries the servers of one model. Nodes are named as the model's processes.

    Queries must return within a few seconds, and must not raise if a server does not answer.
    """

    #: The server program, and how to identify it.
    server: ClassVar[Server]
    #: Parameters that are staged, or only bound the search. Any other must have its default value.
    parameters: ClassVar[frozenset[str]]
    #: For each property, the function of `symptoms` that observes its violation.
    symptoms: ClassVar[Mapping[str, Callable[..., Any]]]
    #: Handlers that a client or operator triggers, each mapped to "write", "read" or "command".
    requests: ClassVar[Mapping[str, str]]
    #: The parameter values that exclude premature timeouts, which cannot be staged.
    timely: ClassVar[Mapping[str, Any]] = {}
    #: The gates of the rollouts that it stages. "rejoined" needs `ready`.
    gates: ClassVar[tuple[str, ...]] = ("started",)
    #: Seconds to wait for a milestone.
    patience: float = 40
    #: Seconds after which a state counts as lasting. Must exceed a failover.
    settle: float = 12
    #: Whether a node starts only with its first step, if the model starts without a leader.
    #: `form(None)` then starts no server.
    starts_on_demand: ClassVar[bool] = False
    #: Why `silences` blocks links, for the report.
    silence_purpose: ClassVar[str] = "to let a timeout expire"

    #: The hosts. Like `program` and `version`, this is set inside the sandbox.
    hosts: Hosts
    #: The path of the server's executable.
    program: str
    #: The version of the server.
    version: tuple[int, ...]

    def __init__(self, model: P) -> None:
        self.model = model

    # -- the model; no server runs yet -----------------------------------------------------

    def nodes(self) -> list[str]:
        """Return all nodes, including any that the model only assumes."""
        return [str(id) for id in self.model.processes()]

    def data_nodes(self) -> list[str]:
        """Return the nodes that store the client's keys."""
        return self.nodes()

    def replicas(self, leader: str) -> list[str]:
        """Return the nodes that receive the first leader's writes if there is no fault."""
        return self.data_nodes()

    @abstractmethod
    def expected(self, local: Any) -> Expected:
        """Project the local state of a running process."""

    def writable(self, local: Any, reachable: Sequence[Any]) -> bool:
        """Whether a quiescent leader acknowledges writes, given the local states that it reaches."""
        return True

    def acknowledges(self, leader: Id, peers: Sequence[Id], states: Mapping[Id, Any]) -> bool:
        """As `writable`, for a model in which the leader's knowledge is stored at another process."""
        return self.writable(states[leader], [states[peer] for peer in peers])

    def silences(
        self, actions: Sequence[Action], states: Sequence[Mapping[Id, Any]]
    ) -> Sequence[frozenset[Link]]:
        """Return for each step the links to block, so that a timeout expires or a peer stays unknown.

        `states` has the local states before the first step, and after each.
        """
        return [frozenset()] * len(actions)

    def duration(self, before: Any, after: Any) -> float:
        """Return the seconds that a change of a local state takes, if that exceeds `settle`."""
        return 0

    def quiescence(self, kind: str) -> float:
        """Return the seconds that the servers need to finish reacting to a fault or repair."""
        return self.settle

    def profile(self, node: str) -> Hashable:
        """Return a data node's own settings. Nodes with equal profiles may swap roles."""
        return None

    def objection(self, actions: Sequence[Action]) -> str:
        """Return why these parameters or steps cannot be staged, or ""."""
        return ""

    def loss_objection(self, node: str) -> str:
        """Return why a killed server keeps the writes that it loses in the model, or ""."""
        return ""

    def banner(self, program: str) -> str | None:
        """Return the text for `Server.version_pattern`, or None to get it by running the program."""
        return None

    def version_objection(self) -> str:
        """Return why `version` does not behave as the parameters specify, or ""."""
        return ""

    # -- the servers -----------------------------------------------------------------------

    @abstractmethod
    def start(self, node: str) -> None:
        """Start or restart a server with `hosts.start`, and wait until it listens, if it will."""

    def terminate(self, node: str) -> None:
        """Begin an orderly stop with SIGTERM. A driver that runs a hook instead also defines `stop`."""
        self.hosts.terminate(node)

    def stop(self, node: str) -> None:
        """Make the server exit, if `terminate` has only run a hook."""

    def ready(self, node: str) -> bool:
        """Whether the server has rejoined, as the model's handler of `ReadinessProbe` means it."""
        raise NotImplementedError(node)

    @abstractmethod
    def form(self, leader: str | None) -> None:
        """Start the cluster in the model's initial state. Another node of its profile may lead."""

    def start_writers(self) -> list[str]:
        """Start the processes that write by themselves in a leaderless model; return their keys.

        Conformance tests compare these keys with `Expected.writes` on every running data node.
        """
        return []

    def links(self, blocked: frozenset[tuple[str, str]]) -> frozenset[tuple[str, str]]:
        """Extend a new partition of the model's processes to the nodes that it only assumes."""
        return blocked

    def checkpoint(self) -> None:
        """Make `BASE_KEY` durable, once it is replicated."""

    @abstractmethod
    def leads(self, node: str) -> bool:
        """Whether the server reports that it is the leader."""

    def favour(self, node: str) -> None:
        """Let the node's election timer expire first. Called while waiting for it to lead."""

    def in_sync(self) -> frozenset[str] | None:
        """Return the replicas that the cluster counts as in sync; None if it does not answer."""
        return None

    def expose_lag(self) -> None:
        """Let the leader notice a lagging replica. Called while waiting for one to leave."""

    def listed_voters(self, node: str) -> frozenset[str] | None:
        """Return the voters in the server's own configuration; None if it does not answer."""
        return None

    def follows(self, node: str) -> str | None:
        """Return the leader that the server names."""
        return None

    @abstractmethod
    def write(self, node: str, key: str) -> bool:
        """Create a key with the model's client settings; return whether that was acknowledged."""

    def accepts(self, node: str, key: str) -> bool:
        """Whether a probing write succeeds."""
        return self.write(node, key)

    @abstractmethod
    def stores(self, node: str, key: str) -> bool | None:
        """Whether the server's own copy has the key; None if it does not answer."""

    def read(self, node: str, key: str) -> bool | None:
        """Whether a read with the model's client settings finds the key; None if it fails."""
        return self.stores(node, key)

    def command(self, node: str, action: Action) -> str:
        """Run an operator's command, and describe the reply."""
        raise NotImplementedError(action.name)
