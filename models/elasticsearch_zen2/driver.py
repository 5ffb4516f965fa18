"""Runs Elasticsearch 7 for `splitbrain reproduce`."""

from collections.abc import Hashable, Mapping, Sequence
from itertools import combinations
from typing import Any, ClassVar

from splitbrain.models.elasticsearch.driver import SYMPTOMS, ElasticsearchServers, release
from splitbrain.models.elasticsearch_zen2.model import ElasticsearchZen2
from splitbrain.models.elasticsearch_zen2.state import Node
from splitbrain.models.elasticsearch_zen2.topology import Numbers, bootstrap_lists
from splitbrain.reproduce.client import Client
from splitbrain.reproduce.driver import Expected
from splitbrain.reproduce.hosts import Link
from splitbrain.reproduce.symptoms import Evidence, lasting, lost_write
from splitbrain.semantics.state import Action
from splitbrain.spec.values import Id

_BOOTSTRAP_LIST = "cluster.initial_master_nodes"
_NO_UUID = "_na_"


def two_clusters(client: Client) -> Evidence:
    """Two servers keep reporting different cluster UUIDs."""
    driver = client.driver
    assert isinstance(driver, Zen2Driver)

    def observe() -> Evidence:
        uuids = {node: uuid for node in client.running() if (uuid := driver.cluster_uuid(node))}
        for a, b in combinations(uuids, 2):
            if uuids[a] != uuids[b]:
                return Evidence(True, f"{a} and {b} report different cluster UUIDs")
        return Evidence(
            False, f"the servers with a cluster UUID agree: {', '.join(uuids) or 'none'}"
        )

    return lasting(client, observe)


class Zen2Driver(ElasticsearchServers[ElasticsearchZen2]):
    """An established cluster is bootstrapped with all nodes; the model's list applies to restarts."""

    server = release(7, 17, 28)
    parameters = frozenset(
        {"initial_master_nodes", "auto_shrink_voting_configuration", "established", "terms"}
        | {"rounds"}
    )
    symptoms: ClassVar = {
        **SYMPTOMS,
        "one_cluster_forms": two_clusters,
        "committed_updates_survive": lost_write,
    }
    timeouts: ClassVar[Mapping[str, object]] = {
        "cluster.fault_detection.leader_check.timeout": "1s",
        "cluster.fault_detection.follower_check.timeout": "1s",
        "cluster.publish.timeout": "4s",
        "transport.connect_timeout": "1s",
    }
    silence_purpose = "to delay discovery"

    def expected(self, local: Node) -> Expected:
        follows = str(local.master) if local.master and not local.leader else None
        return Expected(local.leader, local.accepted.updates, follows)

    def bootstrap_list(self, node: str) -> Numbers | None:
        """Return the numbers in a node's list; None for automatic bootstrapping."""
        lists = bootstrap_lists(self.model.initial_master_nodes, self.model.nodes)
        return lists[self.nodes().index(node)]

    def profile(self, node: str) -> Hashable:
        return self.bootstrap_list(node)

    def objection(self, actions: Sequence[Action]) -> str:
        if None in map(self.bootstrap_list, self.nodes()):
            return "automatic bootstrapping finds only nodes on the same machine"
        return ""

    def silences(
        self, actions: Sequence[Action], states: Sequence[Mapping[Id, Any]]
    ) -> Sequence[frozenset[Link]]:
        """Hide from an empty node those that it will bootstrap without, until it has a master."""
        blocked: list[set[Link]] = [set() for _ in actions]
        for at, action in enumerate(actions):
            if action.name != "bootstrap" or (id := action.process) is None:
                continue
            own: list[Node] = [state[id] for state in states[1:]]
            voters = {*map(self.model.address, (v for v in own[at].accepted.config if v[0] != "?"))}
            first = next((n + 1 for n in range(at - 1, -1, -1) if own[n].accepted.config), 0)
            last = next((n for n in range(at, len(own)) if own[n].master), len(own) - 1)
            for other in set(self.model.processes()) - voters:
                for links in blocked[first : last + (own[last].master != other)]:
                    links |= {(str(id), str(other)), (str(other), str(id))}
        return [*map(frozenset, blocked)]

    def discovery(self, node: str) -> Mapping[str, object]:
        listed = self.bootstrap_list(node) or ()
        return {
            "discovery.seed_hosts": [*self.hosts.address.values()],
            _BOOTSTRAP_LIST: [f"n{n}" if n else f"unknown{at}" for at, n in enumerate(listed)],
            "cluster.auto_shrink_voting_configuration": self.model.auto_shrink_voting_configuration,
            **self.timeouts,
        }

    def form(self, leader: str | None) -> None:
        if leader:
            self.join(self.nodes(), **{_BOOTSTRAP_LIST: self.nodes()})

    def cluster_uuid(self, node: str) -> str | None:
        """Return the UUID of the cluster that a server belongs to."""
        state = self.state(node, "metadata")
        return state["cluster_uuid"] if state and state["cluster_uuid"] != _NO_UUID else None


DRIVER = Zen2Driver
