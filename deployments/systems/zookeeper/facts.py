"""What the files say about a ZooKeeper ensemble."""

from collections.abc import Iterator, Sequence

from attrs import frozen

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.diagnostics import Diagnostic, Place
from splitbrain.configuration.process import Storage
from splitbrain.configuration.settings import Setting
from splitbrain.configuration.system import Values
from splitbrain.systems.zookeeper.ensemble import Ensemble, assemble
from splitbrain.systems.zookeeper.id_files import read_servers
from splitbrain.systems.zookeeper.inputs import SERVER_LIST
from splitbrain.systems.zookeeper.servers import ZooServer, read_server
from splitbrain.systems.zookeeper.validation import validate


@frozen(kw_only=True)
class ZooKeeperFacts:
    """The servers of one ensemble.

    The methods raise InputError on an unknown value, so call them only if `--set` does not give it.
    """

    ensemble: Ensemble
    #: The warnings from the validation of each server's settings.
    startup_warnings: Sequence[Diagnostic]
    #: The numbers of voters and observers among the server.N lines.
    voters: int
    observers: int
    #: `--nodes` gives another number of voters, so the model's servers are not those in the files.
    is_resized: bool
    #: Where the servers are listed.
    place: Place

    @property
    def host_names(self) -> tuple[str, ...]:
        """The hosts of the model's voters, if all are known and distinct."""
        hosts = tuple(self.ensemble.entries[id].host for id in self.ensemble.positions)
        return hosts if all(hosts) and len({*hosts}) == self.voters and not self.is_resized else ()

    def force_sync_lines(self) -> list[tuple[int, Setting]]:
        """Return each line that may decide a voter's forceSync, with the voter's position."""
        return [
            (position, line)
            for id, position in self.ensemble.positions.items()
            for server in self.ensemble.candidates(id)
            if (line := server.force_sync())
        ]

    def ephemeral_voters(self) -> Iterator[tuple[int, ZooServer, Storage]]:
        """Yield the position, configuration and storage of each voter that may restart empty."""
        for id, position in self.ensemble.positions.items():
            for server in self.ensemble.candidates(id):
                if found := server.ephemeral():
                    _, storage = found
                    yield position, server, storage


def read_facts(cluster: Cluster, given: Values) -> ZooKeeperFacts | None:
    """Return None if the files show no server. Raises InputError if a server would not start."""
    fragments = [node for node in cluster.nodes if node.fragment == SERVER_LIST]
    servers = read_servers(cluster) or [read_server(node, fragments) for node in fragments]
    if not servers:
        return None
    warnings = [warning for server in servers for warning in validate(server)]
    ensemble = assemble(servers)
    voters = len(ensemble.positions)
    return ZooKeeperFacts(
        ensemble=ensemble,
        startup_warnings=warnings,
        voters=voters,
        observers=len(ensemble.entries) - voters,
        is_resized=int(given.get("nodes", voters)) != voters,
        place=servers[0].place,
    )
