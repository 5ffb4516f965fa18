"""Builds the nodes that an operator or a Helm chart would create."""

from collections.abc import Iterable, Iterator, Sequence

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.formats.directives import read_directives
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.images import split_reference, tag_version
from splitbrain.configuration.process import Storage
from splitbrain.configuration.settings import Setting, Workload
from splitbrain.spec.releases import EVER, release_of
from splitbrain.systems.redis.command import make_node
from splitbrain.systems.redis.settings import MASTERS, MONITOR, REPLICAS


def lines(tree: Tree) -> list[Setting]:
    """Parse directives given as a text or as a list of lines."""
    texts = tree.elements or (tree,)
    if tree.entries or any("{{" in text.text for text in texts):
        raise UnknownValueError(
            tree.place, "expected plain directives", "Render the template first."
        )
    return [
        line for text in texts for line in read_directives(text.source("redis.conf")).directives
    ]


@frozen
class RedisPods:
    """The pods of one deployment, which share a name."""

    workload: Workload
    volume: Storage

    @classmethod
    def of(cls, workload: Workload, image: str, storage: Tree, persistent: bool) -> RedisPods:
        """Describe pods by their image, and by the value that decides their storage."""
        repository, tag = split_reference(image)
        if "valkey" in repository:
            workload = evolve(workload, image="valkey")
        # No operator runs Redis 2, so a lower tag numbers a custom image.
        known = (3,) <= release_of(tag_version(tag)) < EVER
        version = Setting("image", tag_version(tag), workload.place) if known else None
        volume = Storage("ephemeral", "no persistent volume claim", storage.place)
        if persistent:
            volume = Storage("persistent", "a persistent volume claim", storage.place)
        return cls(evolve(workload, version=version), volume)

    def default(self, name: str, *values: str) -> Setting:
        """Return a directive that the operator or chart writes by itself."""
        value = values[0] if len(values) == 1 else values
        return Setting(name, value, self.workload.place, form="image")

    def monitor(self, name: str, quorum: Tree, default: int) -> Setting:
        """Return the `sentinel monitor` line."""
        line = self.default(MONITOR, name, "master", "6379", quorum.text or str(default))
        return evolve(line, place=quorum.place, form="") if quorum else line

    def nodes(
        self, size: Tree, number: int, settings: Iterable[Setting], host: str = ""
    ) -> list[Node]:
        """Return equal pods, whose number is set at `size`."""
        workload = evolve(
            self.workload, replicas=Setting("replicas", "1", size.place), hostname=host
        )
        node = make_node(workload, settings)
        return [evolve(node, volume=self.volume) for _ in range(number)]

    def replication(self, size: Tree, number: int, settings: Sequence[Setting]) -> Iterator[Node]:
        """Yield a master and its replicas."""
        if not number:
            raise UnknownValueError(size.place, "no Redis instance runs")
        yield from self.nodes(size, 1, settings, "master")
        yield from self.nodes(
            size, number - 1, [self.default("replicaof", "master", "6379"), *settings]
        )

    def shape(self, size: Tree, masters: int, replicas: int) -> list[Setting]:
        """Return the directives that make pods a Redis Cluster."""
        return [
            self.default("cluster-enabled", "yes"),
            Setting(MASTERS, str(masters), size.place),
            Setting(REPLICAS, str(replicas), size.place),
        ]
