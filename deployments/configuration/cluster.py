"""Nodes with their effective settings, and the clusters that they form."""

from attrs import evolve, frozen

from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.images import ImageSpec
from splitbrain.configuration.process import Files, Process, Storage
from splitbrain.configuration.settings import Document, Guess, Setting, Workload, integer
from splitbrain.errors import ConfigurationError

#: The directories that Linux keeps in memory.
MEMORY = ("/dev/shm/", "/run/", "/var/run/")


@frozen(eq=False)
class Node:
    """One server, or a fragment that describes a cluster."""

    workload: Workload
    #: The effective settings: file, then image, then command line.
    document: Document
    #: Empty for a server; else what it is in the system's words ("topic", "cluster nodes").
    fragment: str = ""
    files: Files | None = None
    process: Process | None = None
    image: ImageSpec | None = None
    #: The storage of its data if an operator or a chart decides it.
    volume: Storage | None = None
    #: Input that may change its settings and was not applied. Its cluster gets no verdict.
    unknown: tuple[Diagnostic, ...] = ()

    @property
    def place(self) -> Place:
        """Where the node is defined."""
        return self.workload.place

    @property
    def count(self) -> int | None:
        """How many servers it stands for: 1 in a deployment; None if the files do not say, as for a
        plain file that any number of hosts may share."""
        try:
            return integer(self.workload.replicas) if self.workload.replicas else None
        except ConfigurationError:
            return None

    @property
    def contained(self) -> bool:
        """Whether it runs in a container whose image the files name."""
        return bool(self.process and self.process.image)

    def assuming(self, *notes: str) -> Node:
        """Return the node with further notes."""
        return evolve(self, workload=self.workload.assuming(*notes))

    def storage(self, directory: str) -> Storage:
        """Return the storage behind its data directory. Raises InputError if it is unknown."""
        if self.volume:
            return self.volume
        default = Storage("assumed", "the host's disk", self.place)
        storage = default if self.files is None else self.files.storage(directory)
        # In a container, /run is an ordinary directory.
        memory = MEMORY[:1] if self.contained else MEMORY
        if storage.kind == "assumed" and f"{directory}/".startswith(memory):
            return evolve(storage, kind="ephemeral", description="a tmpfs")
        return storage

    def host_storage(self, directory: str) -> Storage:
        """Like `storage`, on a host. The files rarely show where a relative path starts there."""
        return self.storage(directory if directory.startswith("/") else "/")


@frozen
class Cluster:
    """The nodes of one system that belong together."""

    nodes: tuple[Node, ...]
    name: str = ""
    #: The model that the user named in `check MODEL --config`; empty in an audit.
    model: str = ""
    notes: tuple[str, ...] = ()
    #: Command output about its state. If there is nothing else, these are also its nodes.
    replies: tuple[Node, ...] = ()

    @property
    def servers(self) -> tuple[Node, ...]:
        """The nodes that are not fragments."""
        return tuple(node for node in self.nodes if not node.fragment)

    @property
    def place(self) -> Place:
        """Where its first server is defined."""
        return (self.servers or self.nodes)[0].place

    @property
    def guesses(self) -> tuple[Guess, ...]:
        """The assumptions that prevent "holds"."""
        notes = (note for node in self.nodes for note in node.workload.notes)
        return tuple(dict.fromkeys(note for note in notes if isinstance(note, Guess)))

    @property
    def doubt(self) -> str:
        """The qualified verdict that replaces "holds"; empty without guesses."""
        guesses = " and ".join(self.guesses)
        return f"holds if {guesses}, which the files do not show" if guesses else ""

    @property
    def version(self) -> Setting | None:
        """The first version that an image or a resource gives."""
        return next(filter(None, (node.workload.version for node in self.nodes)), None)

    @property
    def size(self) -> int | None:
        """The number of servers that the files run, or None if they do not say."""
        counts = [node.count for node in self.servers]
        return sum(filter(None, counts)) if counts and None not in counts else None

    @property
    def files(self) -> tuple[str, ...]:
        """The files that define its nodes, then those that hold their settings."""
        places = [node.place for node in (*self.nodes, *self.replies)]
        places += [s.place for node in self.nodes for s in node.document.settings.values()]
        return tuple(dict.fromkeys(place.file for place in places))
