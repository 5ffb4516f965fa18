"""The Compose keys that are applied or irrelevant. Any other key makes a service unknown."""

from splitbrain.configuration.platforms.declarations import KnownKeys

FILE = KnownKeys("name", "include", "services volumes configs secrets", "version networks models")
INCLUDE = KnownKeys("path env_file project_directory", "path env_file")
SERVICE = KnownKeys(
    scalars="""build command container_name dockerfile domainname entrypoint env_file extends
        dns dns_search hostname image net network_mode ports scale tmpfs working_dir""",
    lists="""command configs depends_on entrypoint env_file environment external_links extra_hosts
        dns dns_search links networks ports post_start profiles secrets tmpfs volumes volumes_from""",
    mappings="build depends_on deploy environment extends extra_hosts healthcheck networks ports",
    irrelevant="""annotations attach blkio_config cap_add cap_drop cgroup cgroup_parent cpu_count
        cpu_percent cpu_period cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset
        credential_spec develop device_cgroup_rules devices dns_opt expose
        gpus group_add init ipc isolation label_file labels log_driver log_opt
        logging mac_address mem_limit mem_reservation mem_swappiness memswap_limit
        oom_kill_disable oom_score_adj pid pids_limit platform pre_stop privileged pull_policy
        pull_refresh_after read_only restart runtime security_opt shm_size stdin_open
        stop_grace_period stop_signal storage_opt sysctls tty ulimits use_api_socket user
        userns_mode uts volume_driver""",
)
EXTENDS = KnownKeys("file service")
DEPLOY = KnownKeys(
    scalars="endpoint_mode mode replicas",
    mappings="placement",
    irrelevant="labels resources restart_policy rollback_config update_config",
)
BUILD = KnownKeys(
    scalars="context dockerfile dockerfile_inline target",
    mappings="args",
    irrelevant="""cache_from cache_to entitlements extra_hosts isolation labels network no_cache
        no_cache_filter platforms privileged provenance pull sbom secrets shm_size ssh tags ulimits""",
)
ENV_FILE = KnownKeys("path required format")
MOUNT = KnownKeys("type source target read_only", "", "volume", "bind consistency image tmpfs")
VOLUME = KnownKeys("external driver", "", "external driver_opts", "labels name")
#: An entry of a service's `configs` or `secrets`, and its top-level definition.
GRANT = KnownKeys("source target", irrelevant="gid mode uid")
CONTENT = KnownKeys("content environment external file", "", "external", "labels name")
