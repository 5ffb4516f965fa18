"""The resources of spotahome/redis-operator and OT-CONTAINER-KIT/redis-operator (Opstree)."""

import re
from collections.abc import Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.container import Resource
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.pods import pod_count, refuse
from splitbrain.configuration.settings import Guess, Setting
from splitbrain.systems.redis.command import PROGRAMS, flags
from splitbrain.systems.redis.pods import RedisPods, lines
from splitbrain.systems.redis.settings import RESTARTS_AS_REPLICA, words

KINDS = ("RedisFailover", "RedisCluster", "RedisReplication", "RedisSentinel")
#: Variables from which Opstree's images derive deciding settings.
_OPSTREE_VARIABLES = re.compile(
    r"PERSISTENCE_ENABLED|DATA_DIR|SETUP_MODE|QUORUM|SENTINEL_ID|IP|\w*_CONFIG_FILE|\w*_PASSWORD"
)
_OPERATOR = "the operator's own repairs are not modelled"


def resource(resource: Resource, scope: Sequence[Resource]) -> Iterator[Node]:
    """Yield the pods of a resource. Replication is only yielded with the sentinels that watch it."""
    workload = resource.workload.assuming(_OPERATOR)
    resource = evolve(resource, workload=workload)
    spec = resource.tree.get("spec")
    version = resource.tree.get("apiVersion")
    if resource.kind == "RedisFailover":
        yield from _failover(resource)
    elif "opstreelabs" not in version.text:
        raise UnknownValueError(
            version.place, f"the operator of this {resource.kind} is not supported"
        )
    elif resource.kind == "RedisCluster":
        yield from _cluster(resource, scope)
    elif resource.kind == "RedisSentinel":
        yield from _sentinel(resource, scope)
    elif number := pod_count(size := spec.get("sentinel", "size"), 0):
        pods = _pods(resource, spec)
        settings = [pods.monitor("mymaster", spec.get("sentinel", "quorum"), 2)]
        settings += _config_map(
            spec.get("sentinel", "additionalSentinelConfig"), scope, "sentinel-"
        )
        yield from pods.nodes(size, number, settings)
        yield from _replication(pods, spec, scope)


def _failover(resource: Resource) -> Iterator[Node]:
    spec = resource.tree.get("spec")
    redis = spec.get("redis")
    sentinel = spec.get("sentinel")
    bootstrap = spec.get("bootstrapNode")
    if bootstrap:
        if bootstrap.flag("allowSentinels"):
            message = (
                "these sentinels join an external master whose other nodes are not in the files"
            )
            raise UnknownValueError(
                bootstrap.place, message, "Give the output of SENTINEL masters."
            )
        return
    storage = redis.get("storage")
    image = redis.get("image").text
    pods = RedisPods.of(
        resource.workload, image, storage, bool(storage.get("persistentVolumeClaim"))
    )
    sentinels = pod_count(sentinel.get("replicas"), 0) or 3
    quorum = Tree(sentinel.place)
    settings = _custom_command(sentinel)
    for line in lines(sentinel.get("customConfig")):
        if line.name == "quorum":
            quorum = Tree(line.place, line.text)
        else:
            settings.append(
                evolve(line, name=f"sentinel {line.name}", value=("mymaster", *words(line)))
            )
    monitor = pods.monitor("mymaster", quorum, sentinels // 2 + 1)
    yield from pods.nodes(sentinel.get("replicas"), sentinels, [monitor, *settings])
    settings = [pods.default("save", "900 1"), pods.default(RESTARTS_AS_REPLICA, "yes")]
    for rename in redis.get("customCommandRenames").elements:
        names = rename.get("from").text, rename.get("to").text
        settings.append(Setting("rename-command", names, rename.place))
    settings += [*_custom_command(redis), *lines(redis.get("customConfig"))]
    yield from pods.replication(
        redis.get("replicas"), pod_count(redis.get("replicas"), 0) or 3, settings
    )


def _custom_command(role: Tree) -> list[Setting]:
    """Return the options of a command that still starts the server with the operator's file."""
    argv = [word.setting("command") for word in role.get("command").elements]
    if not re.fullmatch(
        rf"{PROGRAMS} /redis/(?:redis|sentinel)\.conf", " ".join(w.text for w in argv[:2])
    ):
        refuse(role, "command")
    for container in (role, *role.get("initContainers").elements):
        for mount in (container.get("extraVolumeMounts") or container.get("volumeMounts")).elements:
            if re.match(r"/(?:redis|data)(?:/|$)", mount.get("mountPath").text):
                refuse(mount, "mountPath")
    return list(flags(argv, None))


def _pods(resource: Resource, spec: Tree, persistence: bool = True) -> RedisPods:
    for variable in spec.get("env").elements:
        if _OPSTREE_VARIABLES.fullmatch(variable.get("name").text):
            refuse(spec, "env")
    storage = spec.get("storage")
    image = spec.get("kubernetesConfig", "image").text
    persistent = persistence and bool(storage.get("volumeClaimTemplate"))
    return RedisPods.of(resource.workload, image, storage, persistent)


def _find(scope: Sequence[Resource], kind: str, name: Tree) -> Resource | None:
    matches = [r for r in scope if (r.kind, r.workload.name) == (kind, name.text)]
    matches = [r for r in matches if r.workload.place.file == name.place.file] or matches
    if len(matches) > 1 or (matches and matches[0].unknown):
        raise UnknownValueError(name.place, f"the files do not determine the {kind} {name.text}")
    return matches[0] if matches else None


def _config_map(name: Tree, scope: Sequence[Resource], role: str = "") -> list[Setting]:
    if not name.text:
        return []
    if not (found := _find(scope, "ConfigMap", name)):
        raise UnknownValueError(
            name.place, "the ConfigMap with further settings is not in the files"
        )
    return lines(found.tree.get("data", f"redis-{role}additional.conf"))


def _settings(pods: RedisPods, config: Tree, scope: Sequence[Resource]) -> list[Setting]:
    return [
        pods.default("appendonly", "yes" if pods.volume.kind == "persistent" else "no"),
        *_config_map(config.get("additionalRedisConfig"), scope),
        *lines(config.get("dynamicConfig")),
    ]


def _replication(
    pods: RedisPods, spec: Tree, scope: Sequence[Resource], more: Sequence[Setting] = ()
) -> Iterator[Node]:
    settings = [*more, *_settings(pods, spec.get("redisConfig"), scope)]
    return pods.replication(
        spec.get("clusterSize"), pod_count(spec.get("clusterSize"), 1), settings
    )


def _secret(tree: Tree, name: str, *before: str) -> list[Setting]:
    return [Setting(name, (*before, "${secret}"), tree.place, ("secret",))] if tree else []


def _sentinel(resource: Resource, scope: Sequence[Resource]) -> Iterator[Node]:
    spec = resource.tree.get("spec")
    pods = _pods(resource, spec)
    config = spec.get("redisSentinelConfig")
    size = spec.get("clusterSize")
    name = config.get("masterGroupName").text or "myMaster"
    settings = [pods.monitor(name, config.get("quorum"), 2)]
    settings += _secret(config.get("redisReplicationPassword"), "sentinel auth-pass", name)
    settings += _config_map(config.get("additionalSentinelConfig"), scope, "sentinel-")
    yield from pods.nodes(size, pod_count(size, 3), settings)
    watched = _find(scope, "RedisReplication", config.get("redisReplicationName"))
    if watched is None:
        return
    data = watched.tree.get("spec")
    secret = data.get("kubernetesConfig", "redisSecret")
    passwords = _secret(secret, "requirepass") + _secret(secret, "masterauth")
    yield from _replication(_pods(resource, data), data, scope, passwords)


def _cluster(resource: Resource, scope: Sequence[Resource]) -> Iterator[Node]:
    spec = resource.tree.get("spec")
    beta = resource.tree.get("apiVersion").text.endswith("/v1beta1")
    early = (
        beta and not spec.get("persistenceEnabled") and spec.get("storage", "volumeClaimTemplate")
    )
    if early:
        guess = Guess(
            "the operator is older than persistenceEnabled, and so mounts the claim",
            "operator/version",
        )
        notes = (*resource.workload.notes, guess)
        resource = evolve(resource, workload=evolve(resource.workload, notes=notes))
    pods = _pods(resource, spec, spec.flag("persistenceEnabled", default=bool(early)))
    size = spec.get("clusterSize")
    roles = (spec.get("redisLeader"), spec.get("redisFollower"))
    leaders, followers = (pod_count(role.get("replicas"), pod_count(size, 3)) for role in roles)
    shape = pods.shape(size, leaders, followers // max(1, leaders))
    shape.append(pods.default("cluster-require-full-coverage", "no"))
    for role, number in zip(roles, (leaders, followers), strict=True):
        config = Tree(
            spec.place, {**spec.get("redisConfig").entries, **role.get("redisConfig").entries}
        )
        yield from pods.nodes(size, number, [*shape, *_settings(pods, config, scope)])
