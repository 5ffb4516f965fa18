"""The names of the settings that can decide a result."""

CLUSTER, NAME, TYPE, DATA_PATH = "cluster.name", "node.name", "discovery.type", "path.data"
MASTER, ROLES, VOTING_ONLY = "node.master", "node.roles", "node.voting_only"
DATA = "node.data"
HOSTS, SEEDS = "discovery.zen.ping.unicast.hosts", "discovery.seed_hosts"
PROVIDERS = "discovery.seed_providers"
ADDRESSES = (
    *("transport.publish_host", "network.publish_host", "transport.host", "network.host"),
    *("transport.bind_host", "network.bind_host"),
)
PORTS = ("transport.profiles.default.port", "transport.port", "transport.tcp.port")

# Before version 7.
MINIMUM = "discovery.zen.minimum_master_nodes"
REJOIN = "discovery.zen.rejoin_on_master_gone"
CLIENT, LOCAL, MODE = "node.client", "node.local", "node.mode"
EXPECTED_MASTERS, EXPECTED = "gateway.expected_master_nodes", "gateway.expected_nodes"
RECOVER_MASTERS = "gateway.recover_after_master_nodes"

# Since version 7.
INITIAL = "cluster.initial_master_nodes"
INITIAL_MANAGERS = "cluster.initial_cluster_manager_nodes"
AUTO_SHRINK = "cluster.auto_shrink_voting_configuration"
