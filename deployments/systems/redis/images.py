"""Container images of Redis and Valkey, and the settings that their start scripts write."""

import re
from collections.abc import Iterator

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import UnknownValueError
from splitbrain.configuration.distributions import BaseImage
from splitbrain.configuration.formats.directives import read_directives, split
from splitbrain.configuration.images import ImageSpec
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import TRUE, Document, Setting, require_variables
from splitbrain.systems.redis.command import flags, server_program
from splitbrain.systems.redis.settings import HOSTS, MASTERS, MONITOR, REPLICAS, words


@frozen
class _StartScript:
    """The variables of a start script, by their names in Bitnami's Redis images less `REDIS_`."""

    process: Process

    @property
    def product(self) -> str:
        return "valkey" if self.process.image and "valkey" in self.process.image.text else "redis"

    def get(self, name: str) -> Setting | None:
        """Return a variable that is not empty. One that is read from a file is unresolved."""
        if self.product == "valkey":
            name = name.replace("MASTER", "PRIMARY")
        name = f"{self.product.upper()}_{name}"
        if file := self.process.environment.get(f"{name}_FILE"):
            return evolve(file, value=f"${{{name}}}", missing=(f"the file {file.text}",))
        return self.process.variable(name)

    def text(self, name: str) -> str:
        """Return a variable that decides which lines are written. Raises if it is unresolved."""
        variable = self.get(name)
        require_variables([variable] if variable else [])
        return variable.text if variable else ""

    def line(self, name: str, *parts: Setting | str) -> Setting:
        """Return a directive, located at its last variable."""
        used = [part for part in parts if isinstance(part, Setting)]
        values = tuple(part if isinstance(part, str) else part.text for part in parts)
        place = (used[-1] if used else self.process.image or self.process.workload).place
        missing = tuple(name for variable in used for name in variable.missing)
        value = values[0] if len(values) == 1 else values
        return Setting(name, value, place, missing, "environment" if used else "image")

    def optional(self, name: str, variable: str, *before: Setting | str) -> Iterator[Setting]:
        if value := self.get(variable):
            yield self.line(name, *before, value)

    def flags(self, name: str) -> Iterator[Setting]:
        if variable := self.get(name):
            arguments = split(variable.text) or []
            if not arguments or not arguments[0].startswith("--"):
                require_variables([variable])
            located = [
                evolve(variable, value=word, missing=variable.missing if "$" in word else ())
                for word in arguments
            ]
            yield from flags(located, self.process.files)

    def runs_setup(self) -> bool:
        """Whether Bitnami's setup applies the variables. A mounted redis.conf disables it."""
        process = self.process
        product = self.product
        bypassed = process.overrides_entrypoint and process.program == "run.sh"
        mounted = f"/opt/bitnami/{product}/mounted-etc/{product}.conf"
        return not bypassed and process.files.read(mounted) is None


def _bitnami_setup(script: _StartScript) -> Iterator[Setting]:
    empty = script.process.environment.get("ALLOW_EMPTY_PASSWORD")
    if empty and empty.text.lower() in TRUE:
        yield script.line("protected-mode", "no")
    remote = script.get("ALLOW_REMOTE_CONNECTIONS")
    if not remote or remote.text.lower() in TRUE:
        yield script.line("bind", "0.0.0.0", "::")
    yield script.line("appendonly", script.get("AOF_ENABLED") or "yes")
    if policy := script.get("RDB_POLICY"):
        yield evolve(policy, name="save", value=policy.text.replace("#", " "))
    elif script.text("RDB_POLICY_DISABLED").lower() in TRUE:
        yield script.line("save", "")
    yield from script.optional("port", "PORT_NUMBER")
    yield from script.optional("requirepass", "PASSWORD")
    yield from script.optional("aclfile", "ACLFILE")
    if disabled := script.get("DISABLE_COMMANDS"):
        for command in script.text("DISABLE_COMMANDS").replace(",", " ").split():
            yield script.line("rename-command", evolve(disabled, value=command), "")
    mode = script.text("REPLICATION_MODE")
    if mode in ("slave", "replica"):
        host = script.get("MASTER_HOST")
        port = script.get("MASTER_PORT_NUMBER")
        yield script.line("replicaof", host or "${master}", port or "6379")
        yield from script.optional("masterauth", "MASTER_PASSWORD")
    elif mode:
        yield from script.optional("masterauth", "PASSWORD")
    path = (
        script.text("OVERRIDES_FILE") or f"/opt/bitnami/{script.product}/mounted-etc/overrides.conf"
    )
    if overrides := script.process.files.read(path):
        yield from read_directives(overrides, script.process.files).directives


def _bitnami_server(process: Process, provided: Document | None) -> Iterator[Setting]:
    if server_program(process):
        return
    script = _StartScript(process)
    if provided is None:
        yield script.line("dir", f"/bitnami/{script.product}/data")
        yield script.line("save", "")
    if script.runs_setup():
        yield from _bitnami_setup(script)
    yield from script.flags("EXTRA_FLAGS")


def _bitnami_cluster(process: Process, provided: Document | None) -> Iterator[Setting]:
    if server_program(process):
        return
    script = _StartScript(process)
    if provided is None:
        yield script.line("dir", f"/bitnami/{script.product}/data")
        yield script.line("cluster-enabled", "yes")
        yield script.line("cluster-config-file", f"/bitnami/{script.product}/data/nodes.conf")
    if script.runs_setup():
        yield from _bitnami_setup(script)
    yield from script.optional("requirepass", "PASSWORD")
    yield from script.optional("masterauth", "PASSWORD")
    creator = script.get("CLUSTER_CREATOR")
    nodes = script.get("NODES")
    if nodes and creator and (creator.missing or creator.text.lower() in TRUE):
        yield evolve(nodes, name=HOSTS, value=tuple(re.findall(r"[^\s,;]+", nodes.text)))
        yield script.line(REPLICAS, script.get("CLUSTER_REPLICAS") or "1")


def _bitnami_sentinel(process: Process, provided: Document | None) -> Iterator[Setting]:
    if server_program(process):
        return
    script = _StartScript(process)
    quorum = script.get("SENTINEL_QUORUM")
    if provided and (monitor := provided.settings.get(MONITOR)):
        if quorum and words(monitor)[-1:] != (quorum.text,):
            message = f"{quorum.name} differs from the quorum at {monitor.place}; either may apply"
            raise UnknownValueError(quorum.place, message, "Remove one of them.")
        return
    name = script.get("MASTER_SET") or ("mymaster" if script.product == "redis" else "myprimary")
    host = script.get("MASTER_HOST")
    port = script.get("MASTER_PORT_NUMBER")
    yield script.line(MONITOR, name, host or script.product, port or "6379", quorum or "2")
    yield script.line(
        "sentinel resolve-hostnames", script.get("SENTINEL_RESOLVE_HOSTNAMES") or "yes"
    )
    yield from script.optional("sentinel auth-pass", "MASTER_PASSWORD", name)
    yield from script.optional("sentinel auth-user", "MASTER_USER", name)
    yield from script.optional("sentinel failover-timeout", "SENTINEL_FAILOVER_TIMEOUT", name)
    yield from script.optional("requirepass", "SENTINEL_PASSWORD")


def script_asks_sentinels(node: Node) -> bool:
    """Whether the image's start script asks a sentinel for the master.

    Bitnami's does on a replica, and exits if it gets no answer.
    """
    if not (node.process and node.image and node.image.settings is _bitnami_server):
        return False
    script = _StartScript(node.process)
    if server_program(node.process) or not script.runs_setup():
        return False
    return script.text("REPLICATION_MODE") in ("slave", "replica") and bool(
        script.text("SENTINEL_HOST")
    )


def file_kept_by_script(node: Node) -> str:
    """Return the settings file that the image's start script writes only if it is absent, or ""."""
    if not (node.process and node.image and node.image.settings is _bitnami_sentinel):
        return ""
    return "" if server_program(node.process) else node.image.files[0]


def _stack(process: Process, provided: Document | None) -> Iterator[Setting]:
    """The start script's options override the file, and REDIS_ARGS overrides those."""
    if not server_program(process):
        script = _StartScript(process)
        yield script.line("dir", script.get("DATA_DIR") or "/data")
        yield script.line("protected-mode", "no")
        yield from script.flags("ARGS")


def _valkey(process: Process, provided: Document | None) -> Iterator[Setting]:
    if not process.overrides_entrypoint:
        yield from _StartScript(process).flags("EXTRA_FLAGS")


def has_setup_script(node: Node) -> bool:
    """Whether the image's script may write settings from variables that are not read here."""
    return bool(node.image and node.image.settings not in (None, _valkey))


def _grokzen(process: Process, provided: Document | None) -> Iterator[Setting]:
    """The image runs a whole cluster in one container."""
    if not server_program(process):
        script = _StartScript(process)
        variables = process.environment
        yield script.line("cluster-enabled", "yes")
        yield script.line("appendonly", "yes")
        yield script.line("dir", "/redis-data")
        yield script.line(MASTERS, variables.get("MASTERS") or "3")
        yield script.line(REPLICAS, variables.get("SLAVES_PER_MASTER") or "1")


def _bitnami(product: str) -> Iterator[ImageSpec]:
    folders = ("mounted-etc", "etc")
    server = [f"/opt/bitnami/{product}/{folder}/{product}.conf" for folder in folders]
    sentinel = [f"/opt/bitnami/{product}-sentinel/{folder}/sentinel.conf" for folder in folders]
    for suffix, files, settings in (
        ("", server, _bitnami_server),
        ("-cluster", server, _bitnami_cluster),
        (
            "-sentinel",
            [f"/bitnami/{product}-sentinel/conf/sentinel.conf", *sentinel],
            _bitnami_sentinel,
        ),
    ):
        yield ImageSpec(
            rf"(?:.*/)?bitnami(?:legacy|secure)?/{product}{suffix}",
            tuple(files),
            complete=True,
            settings=settings,
            scripts=rf"(?:/opt/bitnami/scripts/{product}{suffix})?/(?:entrypoint|run)\.sh",
            libraries=r"/opt/bitnami/scripts/(?:lib\w+|[\w-]+-env)\.sh",
            base=lambda release: BaseImage("/"),
        )


def _official(product: str, repository: str) -> ImageSpec:
    """Valkey's image was forked from that of Redis."""
    base = BaseImage(
        "/data",
        absent=r"(?:/usr/local)?/etc/(?:redis|valkey)/.*|/\w*\.env",
        entrypoint="/usr/local/bin/docker-entrypoint.sh",
        command=f"{product}-server",
        wrapper="docker-entrypoint.sh",
    )
    return ImageSpec(repository, complete=True, base=lambda release: base)


IMAGES = (
    _official("redis", r"(?:(?:amd64|arm\w+)/)?redis"),
    evolve(
        _official("valkey", r"(?:valkey/)?valkey(?:-bundle)?"),
        settings=_valkey,
        entrypoint_only=True,
    ),
    ImageSpec(
        r"redis/redis-stack(?:-server)?",
        ("/redis-stack.conf",),
        complete=True,
        settings=_stack,
        scripts=r"/entrypoint\.sh",
    ),
    *_bitnami("redis"),
    *_bitnami("valkey"),
    ImageSpec("grokzen/redis-cluster", complete=True, settings=_grokzen),
    # The tags of other images need not be Redis versions.
    ImageSpec(
        r"(?!(?:.*/)?(?:api|app|web|php|spring\w*|flask|django|node)[-_][^/]*$)"
        r"(?:.*[/_-])?(?:redis|valkey)(?:[-_](?:sentinel|cluster|ha|master|slave|replica|node|server))*",
        version=lambda tag: "",
    ),
)
