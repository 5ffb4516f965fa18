"""The settings of Elasticsearch and OpenSearch, of all releases."""

import re

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.schema import Schema, SettingSpec, ignored
from splitbrain.configuration.settings import Setting, boolean, integer, items, require_variables
from splitbrain.configuration.sources import Source
from splitbrain.systems.elasticsearch import names

# Which of these decide depends on the version and on the options, so all are `partial`.
_DECIDING = (
    SettingSpec(names.MINIMUM, integer, -1, partial=True),
    SettingSpec(names.REJOIN, boolean, True, partial=True),
    SettingSpec(names.AUTO_SHRINK, boolean, True, partial=True),
    SettingSpec(names.HOSTS, aliases=(names.SEEDS,), partial=True),
    SettingSpec(names.PROVIDERS, aliases=("discovery.zen.hosts_provider",), partial=True),
    SettingSpec(names.INITIAL, aliases=(names.INITIAL_MANAGERS,), partial=True),
    *(
        SettingSpec(name, partial=True)
        for name in (
            *(names.CLUSTER, names.NAME, names.TYPE, names.DATA_PATH, names.MASTER, names.ROLES),
            *(names.VOTING_ONLY, names.CLIENT, names.LOCAL, names.MODE, names.EXPECTED_MASTERS),
            *(names.EXPECTED, names.RECOVER_MASTERS, names.DATA, *names.ADDRESSES, *names.PORTS),
        )
    ),
)
_IGNORED = {
    "assumed to be long enough (see `check --timing` and `check --detector`)": """
        discovery.initial_state_timeout discovery.zen.commit_timeout discovery.zen.fd.ping_interval
        discovery.zen.fd.ping_retries discovery.zen.fd.ping_timeout discovery.zen.initial_ping_timeout
        discovery.zen.join_retry_attempts discovery.zen.join_retry_delay discovery.zen.join_timeout
        discovery.zen.ping.timeout discovery.zen.master_election.wait_for_joins_timeout
        discovery.zen.ping_timeout discovery.zen.ping.unicast.hosts.resolve_timeout
        discovery.zen.publish_timeout discovery.find_peers_interval discovery.request_peers_timeout
        discovery.probe.* discovery.seed_resolver.* discovery.cluster_formation_warning_timeout
        discovery.unconfigured_bootstrap_timeout cluster.election.* cluster.fault_detection.*
        cluster.follower_lag.timeout cluster.join.timeout cluster.publish.*""",
    "discovery is assumed to find every node": """
        discovery.zen.ping.unicast.concurrent_connects discovery.zen.ping.multicast.*
        discovery.azure.* discovery.ec2.* discovery.gce.* cloud.*""",
    "requests to a node without a master are not modelled": """
        discovery.zen.no_master_block cluster.no_master_block cluster.no_cluster_manager_block""",
    "only master-eligible nodes take part in the election": """
        node.ingest node.ml node.transform node.remote_cluster_client
        discovery.zen.master_election.filter_client discovery.zen.master_election.filter_data
        discovery.zen.master_election.ignore_non_master_pings""",
    "a detail of cluster coordination that the model omits": """
        discovery.zen.max_pings_from_another_master discovery.zen.masterservice.type
        discovery.zen.publish_diff.enable discovery.zen.publish.max_pending_cluster_states
        discovery.zen.send_leave_request discovery.zen.fd.register_connection_listener
        discovery.zen.fd.connect_on_network_disconnect cluster.max_voting_config_exclusions
        monitor.fs.health.*""",
    "state recovery is assumed to start as soon as there is a master": """
        gateway.recover_after_nodes gateway.recover_after_data_nodes gateway.recover_after_time
        gateway.expected_data_nodes""",
    "indices and shard allocation are not read from the files": "index.* cluster.routing.*",
    "does not affect the election": """
        action.* azure.* bootstrap.* client.* cluster.blocks.* cluster.deprecation_indexing.*
        cluster.indices.* cluster.info.* cluster.max_shards_per_node cluster.remote.* compatibility.*
        gateway.type gateway.local.* gateway.auto_import_dangling_indices gcs.* http.* indices.*
        ingest.* knn.* logger.* marvel.* monitor.* network.* node.attr.* node.bench node.rack
        node.max_local_storage_nodes node.processors node.search.* node.store.* node.tag node.zone
        opendistro* opensearch.* path.* pidfile plugin.* plugins.* processors prometheus.*
        readonlyrest.* reindex.* repositories.* resource.* s3.* script.* search.* searchguard.*
        security.* shield.* snapshot.*
        cluster.auto_force_merge.* cluster.filecache.* cluster.service.* data_streams.* health.*
        indexing_pressure.* node.auto_force_merge.* rest.*
        thread_pool.* threadpool.* transport.* tribe.* watcher.* xpack.*""",
}
SCHEMA = Schema([*_DECIDING, *(spec for item in _IGNORED.items() for spec in ignored(*item))])

_FILE_NAME = re.compile(
    r"(?:elasticsearch|opensearch)(?![-_](?:dashboards|plugins)).*\.ya?ml(?!\.(?:example|sample))"
)
#: Top-level names that no other program has. Logstash has `node.name` and `path.data`.
_DISTINCTIVE = re.compile(
    r"(?m)^[\"']?(?:discovery\.(?:zen|seed_|type)|cluster\.(?:name|initial_)|node\.(?:master|data)\b"
    r"|gateway\.(?:expected|recover)_|discovery:\s*\n\s+(?:zen|seed_))"
)
_USUAL = re.compile(
    r"(?m)^(?:cluster|node|network|discovery|path|http|transport|xpack|plugins)(?:\.|:\s*$)"
)
_HELM = re.compile(r"(?m)^(?:image|appVersion|replicas|master):")


def recognise(source: Source) -> bool:
    """Whether a text is a server's settings file."""
    name = source.basename.lower()
    if name.startswith(("kibana", "logstash")) or not re.search(
        r"\.ya?ml\b|^standard input$", name
    ):
        return False
    usual = _FILE_NAME.match(name) and _USUAL.search(source.text) and not _HELM.search(source.text)
    return bool(usual or _DISTINCTIVE.search(source.text))


def known(node: Node, name: str) -> Setting | None:
    """Return a deciding setting, or None if it is unset. Raises InputError if it is unresolved."""
    setting = SCHEMA.find(node, name)
    require_variables([setting] if setting else [])
    return setting


def is_array_text(setting: Setting) -> bool:
    """Whether an option or a variable is written like a JSON array. `[::1]` is an address."""
    return isinstance(setting.value, str) and bool(
        re.fullmatch(r"\[(?![\w:]*::).*\]", setting.value.strip(), re.DOTALL)
    )


def listed(setting: Setting) -> tuple[str, ...]:
    """Parse a list setting. On a command line it may be written like a JSON array."""
    if setting.value is None:
        return ()
    found = items(setting)
    if is_array_text(setting):
        return tuple(filter(None, (item.strip("[]\"' \n") for item in found)))
    return found


def enabled(node: Node, name: str) -> bool:
    """Whether a boolean setting that is false by default is true."""
    setting = known(node, name)
    return setting is not None and boolean(setting)


def reject_misplaced(node: Node) -> None:
    """Reject a deciding name with a missing or extra prefix or suffix, such as wrong nesting gives."""
    for setting in node.document.settings.values():
        name = setting.name.lower()
        for real in (names.MINIMUM, names.HOSTS, names.MASTER, names.SEEDS, names.INITIAL):
            partial = real.endswith(f".{name}") or name.startswith(f"{real}.")
            misplaced = name.endswith(f".{real}") or (partial and not SCHEMA.spec(name))
            if misplaced and not name.startswith("tribe.") and not SCHEMA.find(node, real):
                message = f"{setting.name} is not a known setting; did you mean {real}?"
                raise InputError(setting.place, message)
