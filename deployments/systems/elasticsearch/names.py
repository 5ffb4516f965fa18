"""The names of the settings that can decide a result."""

CLUSTER = "cluster.name"
NAME = "node.name"
TYPE = "discovery.type"
DATA_PATH = "path.data"
MASTER = "node.master"
ROLES = "node.roles"
VOTING_ONLY = "node.voting_only"
DATA = "node.data"
HOSTS = "discovery.zen.ping.unicast.hosts"
SEEDS = "discovery.seed_hosts"
PROVIDERS = "discovery.seed_providers"
ADDRESSES = (
    *("transport.publish_host", "network.publish_host", "transport.host", "network.host"),
    *("transport.bind_host", "network.bind_host"),
)
PORTS = ("transport.profiles.default.port", "transport.port", "transport.tcp.port")

# Before version 7.
MINIMUM = "discovery.zen.minimum_master_nodes"
REJOIN = "discovery.zen.rejoin_on_master_gone"
CLIENT = "node.client"
LOCAL = "node.local"
MODE = "node.mode"
EXPECTED_MASTERS = "gateway.expected_master_nodes"
EXPECTED = "gateway.expected_nodes"
RECOVER_MASTERS = "gateway.recover_after_master_nodes"

# Since version 7.
INITIAL = "cluster.initial_master_nodes"
INITIAL_MANAGERS = "cluster.initial_cluster_manager_nodes"
AUTO_SHRINK = "cluster.auto_shrink_voting_configuration"
