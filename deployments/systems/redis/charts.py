"""Helm values of Bitnami's Redis and Valkey charts, and of DandyDeveloper's redis-ha."""

from collections.abc import Iterator

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.discovery.charts import INSTALLED
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.pods import pod_count, refuse, refuse_shared_claim, unordered
from splitbrain.configuration.settings import Setting, Workload
from splitbrain.systems.redis.command import flags
from splitbrain.systems.redis.pods import RedisPods, lines
from splitbrain.systems.redis.settings import FALLBACK, LEADS_UNANSWERED

_OVERRIDES = (
    "command args preExecCmds initContainers extraEnvVars extraEnvVarsCM extraEnvVarsSecret"
    " extraVolumeMounts"
)
_BITNAMI_KEYS = (
    "architecture replica sentinel.quorum sentinel.masterSet sentinel.primarySet auth.sentinel"
    " commonConfiguration master.persistence primary.persistence"
)


def chart(values: Tree) -> Iterator[Node]:
    """Yield the pods of a known chart; nothing for other values."""

    def has(keys: str) -> bool:
        return any(values.get(*key.split(".")) for key in keys.split())

    product = "valkey" if has("valkey primary sentinel.primarySet") else "redis"
    if INSTALLED in values.entries:
        name, own = next(iter(values.entries.items()))
        if name in _BY_NAME:
            yield from _BY_NAME[name](own, name)
    elif has("redis.masterGroupName") or (has("hardAntiAffinity") and has("redis sentinel")):
        yield from _redis_ha(values, product)
    elif has("cluster.nodes") and has("cluster.replicas") and has("redis valkey usePassword"):
        yield from _bitnami_cluster(values, product)
    elif has("sentinel.enabled") and has(_BITNAMI_KEYS):
        yield from _bitnami(values, product)


def _pods(values: Tree, product: str, persistence: Tree) -> RedisPods:
    workload = Workload(values.place, "Helm values", "Helm values", scope=str(values.place))
    repository = values.get("image", "repository").text or product
    image = f"{repository}:{values.get('image', 'tag').text}"
    return RedisPods.of(workload, image, persistence, persistence.flag(default=True))


def _disabled(commands: Tree) -> list[Setting]:
    return [Setting("rename-command", (name.text, ""), name.place) for name in commands.elements]


def _bitnami(values: Tree, product: str) -> Iterator[Node]:
    replica = values.get("replica")
    sentinel = values.get("sentinel")
    pods = _pods(values, product, replica.get("persistence", "enabled"))
    pods = evolve(pods, workload=evolve(pods.workload, unordered=unordered(replica)))
    size = replica.get("replicaCount")
    if not sentinel.flag("enabled") or values.get("architecture").text == "standalone":
        yield from pods.nodes(size, 1, ())
        return
    refuse(values, "existingConfigmap configmap cluster slave replica.autoscaling.hpa.enabled")
    refuse_shared_claim(replica, size.text)
    for role in (replica, sentinel):
        refuse(role, f"{_OVERRIDES} externalMaster.enabled externalPrimary.enabled")
    name = sentinel.get("masterSet").text or sentinel.get("primarySet").text or "mymaster"
    monitor = pods.monitor(name, sentinel.get("quorum"), 2)
    yield from pods.nodes(
        size, pod_count(size, 3), [monitor, *lines(sentinel.get("configuration"))]
    )
    settings = [*lines(replica.get("configuration")), *_disabled(replica.get("disableCommands"))]
    if "commonConfiguration" in values.entries:
        settings += lines(values.get("commonConfiguration"))
    else:
        settings += [pods.default("appendonly", "yes"), pods.default("save", "")]
    settings += flags([flag.setting("flag") for flag in replica.get("extraFlags").elements], None)
    # Without an answer, a pod follows its sentinel's file. If it has none, it makes itself the master.
    settings.append(pods.default(LEADS_UNANSWERED, "yes"))
    if not sentinel.flag("persistence", "enabled"):
        fix = "Set sentinel.persistence.enabled: true, so that each pod remembers the master."
        settings.append(pods.default(FALLBACK, "the role of master", fix))
    yield from pods.replication(size, pod_count(size, 3), settings)


def _bitnami_cluster(values: Tree, product: str) -> Iterator[Node]:
    server = values.get("redis") or values.get("valkey")
    size = values.get("cluster", "nodes")
    refuse(server, f"{_OVERRIDES} defaultConfigOverride")
    refuse_shared_claim(values, size.text)
    pods = _pods(values, product, values.get("persistence", "enabled"))
    nodes = pod_count(size, 6)
    replicas = pod_count(values.get("cluster", "replicas"), 1)
    log = server.get("useAOFPersistence")
    settings = pods.shape(size, nodes // (replicas + 1), replicas) + lines(server.get("configmap"))
    settings.append(log.setting("appendonly") if log else pods.default("appendonly", "yes"))
    yield from pods.nodes(size, nodes, settings)


def _redis_ha(values: Tree, product: str) -> Iterator[Node]:
    refuse(values, "ro_replicas hostPath.path extraInitContainers sentinel.config.rename-command")
    redis = values.get("redis")
    sentinel = values.get("sentinel")
    size = values.get("replicas")
    for role in (redis, sentinel):
        refuse(role, "customConfig customCommand customArgs extraVolumeMounts")
    pods = _pods(values, product, values.get("persistentVolume", "enabled"))
    name = redis.get("masterGroupName").text or "mymaster"
    yield from pods.nodes(size, pod_count(size, 3), [pods.monitor(name, sentinel.get("quorum"), 2)])
    config = redis.get("config").entries
    defaults = {"min-replicas-to-write": "1", "save": "900 1"}
    settings = _disabled(redis.get("disableCommands"))
    # The init container overwrites both settings files, and no value changes that.
    fix = (
        "The chart has no setting for this. Before all pods stop, back up the master, and fail over"
        " to pod 0."
    )
    settings.append(pods.default(FALLBACK, "pod 0 as the master", fix))
    for key in sorted({*defaults, *config}):
        if key not in config:
            settings.append(pods.default(key, defaults[key]))
        elif config[key]:
            for value in config[key].elements or (config[key],):
                settings += lines(Tree(value.place, f"{key} {value.text}"))
    yield from pods.replication(size, pod_count(size, 3), settings)


_BY_NAME = {
    **dict.fromkeys(("redis", "valkey"), _bitnami),
    **dict.fromkeys(("redis-cluster", "valkey-cluster"), _bitnami_cluster),
    "redis-ha": _redis_ha,
}
