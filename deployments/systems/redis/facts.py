"""Which nodes of a deployment belong to Sentinel, and which to a Redis Cluster."""

from collections.abc import Sequence

from attrs import frozen

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.systems.redis import roles
from splitbrain.systems.redis.cluster import mentions


@frozen(kw_only=True)
class RedisFacts:
    """The nodes of one deployment, by mode. `sentinel` and `cluster` read the details of each."""

    #: The nodes that are, may be, or describe members of a Redis Cluster.
    members: Sequence[Node]
    #: All other nodes, including the sentinels.
    others: Sequence[Node]
    #: The sentinels and their pasted output.
    sentinels: Sequence[Node]
    #: An audit found only commands, such as `redis-cli --cluster create` for servers elsewhere.
    is_client_only: bool

    @property
    def quoted_commands(self) -> list[Node]:
        """The commands that are only mentioned, as in a README."""
        return [node for node in self.others if node.fragment == mentions.MENTION]

    @property
    def files_without_cluster_mode(self) -> list[Node]:
        """The settings files that nothing starts, and that do not enable cluster mode."""
        return [node for node in self.others if not (node.fragment or node.process)]


def read_facts(cluster: Cluster) -> RedisFacts:
    """Sort the nodes by their mode, without validating their settings."""
    members = [node for node in cluster.nodes if roles.is_cluster_node(node)]
    others = [node for node in cluster.nodes if node not in members]
    has_only_commands = all(node.fragment == "command" for node in cluster.nodes)
    return RedisFacts(
        members=members,
        others=others,
        sentinels=[node for node in others if roles.is_sentinel(node)],
        is_client_only=has_only_commands and not cluster.model,
    )
