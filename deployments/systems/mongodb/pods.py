"""The pods of a replica set that an operator or a chart creates."""

from collections.abc import Iterator
from typing import Any

from attrs import define, evolve, field

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.formats.javascript_values import Value
from splitbrain.configuration.formats.tree import Tree, load
from splitbrain.configuration.pods import version_of
from splitbrain.configuration.process import Storage
from splitbrain.configuration.settings import Document, Setting, Workload
from splitbrain.systems.mongodb.fragments import DEFAULTS, RESOURCE, description, scalar
from splitbrain.systems.mongodb.settings import ENGINE, JOURNAL, SET


@define
class MongoPods:
    """Collects the servers of one replica set and its configuration."""

    workload: Workload
    name: str
    version: str
    members: list[dict[str, Any]] = field(factory=list)
    servers: list[Node] = field(factory=list)

    def add(
        self, suffix: str, count: int, ephemeral: Tree | None, options: Tree | None, **fields: Any
    ) -> None:
        """Add pods to the replica set.

        Args:
            ephemeral: The value that makes the storage ephemeral.
            options: Part of mongod.conf.
        """
        place = self.workload.place
        settings = {SET: Setting(SET, self.name, place)}
        trees = (
            load(options.source("mongod.conf"))
            if options and options.text
            else filter(None, [options])
        )
        for tree in trees:
            for key in (ENGINE, JOURNAL):
                if value := tree.get(key) or tree.get(*key.split(".")):
                    settings[key] = value.setting(key)
        volume = Storage("persistent", "a persistent volume claim", place)
        if ephemeral:
            volume = Storage("ephemeral", "an emptyDir volume", ephemeral.place)
        for number in range(count):
            host = f"{self.name}{suffix}-{number}"
            self.members.append({"_id": len(self.members), "host": host, **fields})
            workload = evolve(self.scoped, hostname=host, replicas=Setting("replicas", "1", place))
            self.servers.append(Node(workload, Document(place.file, settings), volume=volume))

    @property
    def scoped(self) -> Workload:
        place = self.workload.place
        setting = version_of(Tree(place, self.version))
        return evolve(
            self.workload, version=setting, scope=f"{self.workload.scope} {place} {self.name}"
        )

    def nodes(self, w: object = None, **fields: Any) -> Iterator[Node]:
        yield from self.servers
        contents = {
            RESOURCE: {"_id": self.name, "members": self.members, **fields},
            DEFAULTS: {"w": w} if w else None,
        }
        if not self.servers:
            return
        for kind, content in contents.items():
            node = description(kind, Value.of(self.workload.place, content), self.name, ())
            yield evolve(node, workload=self.scoped)


def value_of(tree: Tree) -> Value:
    entries = {key: value_of(entry) for key, entry in tree.entries.items()}
    return Value(tree.place, entries or (scalar(tree.text) if tree.text else None))
