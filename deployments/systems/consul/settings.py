"""The settings of a Consul agent."""

from splitbrain.configuration.diagnostics import refusal
from splitbrain.configuration.schema import Schema, SettingSpec, ignored
from splitbrain.configuration.settings import Setting, integer, require_filled

EXPECT = "bootstrap_expect"
CLEANUP = "autopilot.cleanup_dead_servers"
MIN_QUORUM = "autopilot.min_quorum"
JOINS = ("retry_join", "start_join")
#: The cloud auto-join of releases before 1.0.
AUTO_JOIN = r"retry_join_(ec2|gce|azure)"
ADDRESSES = ("advertise_addr", "bind_addr")
#: A `-config-file` that is named neither as HCL nor as JSON.
OTHER_EXTENSION = "-config-file"
ZONES = "autopilot.redundancy_zone_tag"


def switch(setting: Setting) -> bool:
    """Parse a boolean as Go does."""
    require_filled(setting)
    if setting.text.lower() not in ("true", "t", "1", "false", "f", "0"):
        raise refusal(setting.place, f"{setting.name} should be true or false")
    return setting.text.lower() in ("true", "t", "1")


def _count(setting: Setting) -> int:
    if integer(setting) < 0:
        raise refusal(setting.place, f"{setting.name} cannot be negative")
    return integer(setting)


def _with_blocks(reason: str, names: str) -> list[SettingSpec]:
    return [SettingSpec(name, aliases=(f"{name}.*",), ignored=reason) for name in names.split()]


SCHEMA = Schema(
    [
        SettingSpec("server", switch, False),
        SettingSpec("-dev", switch, False),
        SettingSpec("bootstrap", switch, False),
        SettingSpec(EXPECT, _count, 0),
        SettingSpec("read_replica", switch, False, aliases=("non_voting_server",)),
        SettingSpec("leave_on_terminate", switch, False),
        SettingSpec("skip_leave_on_interrupt", switch, True),
        SettingSpec("raft_prevote_disabled", switch, True, since={(1, 20): False}),
        SettingSpec(CLEANUP, switch, False, since={(0, 8): True}),
        SettingSpec(MIN_QUORUM, _count, 0),
        SettingSpec(ZONES),
        SettingSpec(OTHER_EXTENSION, partial=True),
        SettingSpec("datacenter", default="dc1", partial=True),
        *(SettingSpec(n, partial=True) for n in ("node_name", "data_dir", *JOINS, *ADDRESSES)),
        *ignored(
            "a duration or retry limit; the model explores every order of timeouts",
            """performance.* gossip_lan.* retry_interval retry_max reconnect_timeout
            autopilot.last_contact_threshold autopilot.server_stabilization_time
            autopilot.max_trailing_logs""",
        ),
        *ignored(
            "a restarted server is assumed to rejoin", "rejoin_after_leave server_rejoin_age_max"
        ),
        *ignored(
            "every log store fsyncs, and snapshots are not modelled",
            "raft_logstore.* raft_boltdb.* raft_snapshot_* raft_trailing_logs",
        ),
        *ignored(
            "the model identifies a server by its address",
            "node_id disable_host_node_id raft_protocol",
        ),
        *ignored(
            "upgrades are not modelled",
            "autopilot.disable_upgrade_migration autopilot.upgrade_version_tag protocol",
        ),
        *ignored(
            "affects reads or locks: see consul-reads and consul-sessions",
            "dns_config.* discovery_max_stale session_ttl_min cache.* use_streaming_backend",
        ),
        *ignored(
            "servers are assumed to reach and trust each other",
            """encrypt encrypt_* tls.* tls_* verify_* ca_file ca_path cert_file key_file server_name
            ports.* serf_lan* advertise_addr_* advertise_addrs.* disable_keyring_file
            retry_join_ec2* retry_join_gce* retry_join_azure*""",
        ),
        *_with_blocks(
            "no part in elections or replication within a datacenter",
            """acl acl_* addresses advertise_reconnect_timeout alt_domain atlas_* audit auto_config
            auto_encrypt auto_reload_config check checks check_* client_addr cloud config_entries
            connect default_* disable_* discard_check_output domain enable_* experiments gossip_wan
            http_* license_path limits locality log_* max_query_time node_meta partition peering
            pid_file primary_* recursor recursors reporting rpc segment segments serf_wan* service
            services statsd_addr statsite_addr syslog_facility tagged_addresses telemetry
            translate_wan_addrs ui ui_* unix_sockets watches xds *_wan""",
        ),
    ],
    normalise=str.lower,
)
