"""MongoDB's images, its command line, and the images that form a replica set by themselves."""

import re
from collections.abc import Iterator, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import UnknownValueError, refusal
from splitbrain.configuration.distributions import ABRIDGED, BaseImage, Distribution
from splitbrain.configuration.formats.javascript_values import Value
from splitbrain.configuration.images import ImageSpec, require_folder, split_reference
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Document, Setting, require_variables
from splitbrain.configuration.system import CommandLine
from splitbrain.systems.mongodb.settings import (
    JOURNAL,
    PATH,
    PORT,
    SET,
    options,
    port,
)

MODE = "MONGODB_REPLICA_SET_MODE"
_MODES: dict[str, dict[str, object]] = {
    "primary": {"priority": 5},
    "secondary": {},
    "arbiter": {"arbiterOnly": True},
    "hidden": {"priority": 0},
}


def _flags(words: Sequence[Setting]) -> Iterator[Setting]:
    for option in options(words):
        if option.missing and not re.fullmatch(r"[\w.-]+", option.name):
            require_variables([evolve(option, name="the command of mongod")])
        if option.name == "replSet" and option.value == "true":
            raise UnknownValueError(option.place, "--replSet has no value; is a variable unset?")
        if option.name:
            yield option


def _bitnami(process: Process, provided: Document | None) -> Iterator[Setting]:
    """The start script edits only the image's own configuration file."""
    require_folder(process, "MONGODB_MOUNTED_CONF_DIR", "/bitnami/mongodb/conf")
    given = {name: setting for name, setting in process.environment.items() if setting.text}
    if not provided:
        yield Setting(PATH, "/bitnami/mongodb/data/db", process.workload.place, form="image")
        if MODE in given:
            default = Setting(SET, "replicaset", given[MODE].place)
            yield evolve(given.get("MONGODB_REPLICA_SET_NAME", default), name=SET)
        names = {"MONGODB_PORT_NUMBER": PORT, "MONGODB_ENABLE_JOURNAL": JOURNAL}
        yield from (evolve(given[key], name=name) for key, name in names.items() if key in given)
        if role := given.get("MONGODB_SHARDING_MODE"):
            yield evolve(role, name="sharding.clusterRole")
    for key in ("MONGODB_EXTRA_FLAGS", "MONGODB_MONGOD_EXTRA_FLAGS"):
        if flags := given.get(key):
            require_variables([flags])
            yield from _flags([evolve(flags, value=word) for word in str(flags.value).split()])


BITNAMI = ImageSpec(
    r"(?:.*/)?bitnami(?:legacy|secure)?/mongodb(?:-sharded)?",
    ("/bitnami/mongodb/conf/mongodb.conf", "/opt/bitnami/mongodb/conf/mongodb.conf"),
    complete=True,
    settings=_bitnami,
    scripts=r"(?:/opt/bitnami/scripts/mongodb(?:-sharded)?)?/(?:entrypoint|run)\.sh",
    libraries=r"/opt/bitnami/scripts/(?:lib[\w-]+|mongodb-env)\.sh",
)
#: Adds every pod of its workload to the replica set.
SIDECAR = ImageSpec(r".*/(?:mongo-k8s|k8s-mongo)-sidecar", complete=True, version=lambda tag: "")
CUSTOM = ImageSpec(
    r"(?:.*/)?mongo(?:db?)?(?:[-_](?:primary|secondary|arbiter|replica\w*))?",
    version=lambda tag: "",
)
OFFICIAL = ImageSpec(
    r"(?:amd64/|arm64v8/)?mongo|mongodb/mongodb-(?:community|enterprise)-server",
    complete=True,
    base=lambda release: BaseImage(volumes=("/data/db", "/data/configdb")),
)
_PERCONA = ImageSpec(
    "percona/percona-server-mongodb",
    complete=True,
    base=lambda release: BaseImage(volumes=("/data/db",)),
)
#: These have the release that their tag names, and variants of one entry point.
STANDARD = (OFFICIAL, _PERCONA)
_STOCK = """\
storage:
  dbPath: /var/lib/mongodb
systemLog:
  destination: file
  path: /var/log/mongodb/mongod.log
net:
  port: 27017
  bindIp: 127.0.0.1
#security:
#operationProfiling:
#replication:
#sharding:
"""
DISTRIBUTION = Distribution(
    r"mongodb-linux-[\w-]+-(\d\.[\d.]+)",
    "bin/mongod",
    packages={r"mongodb-org(?:-server)?(?:[-=][3-9$].*)?": {"/etc/mongod.conf": ABRIDGED + _STOCK}},
)
IMAGES = (*STANDARD, BITNAMI, SIDECAR, CUSTOM)


def command_line(process: Process) -> CommandLine:
    """Parse mongod's options. It reads no file unless the command names one."""
    flags = [*_flags(process.argv)]
    files = tuple(flag for flag in flags if flag.name in ("f", "config"))
    bitnami = process.image and BITNAMI.matches(split_reference(process.image.text)[0])
    complete = not bitnami and (bool(flags) or process.program == "mongod")
    return CommandLine(files, tuple(flag for flag in flags if flag not in files), complete)


def mode(node: Node) -> Setting | None:
    """Return the role that Bitnami's image gives a server."""
    return node.process.variable(MODE) if node.process and node.image is BITNAMI else None


def _role(node: Node) -> str:
    if not (setting := mode(node)):
        return "secondary"
    variables = node.process.variables if node.process else {}
    first = variables.get("MONGODB_INITIAL_PRIMARY_HOST", "").partition(".")[0]
    own = node.workload.hostname
    if setting.missing and first == re.sub(r"-\d+$", "-0", own) and "K8S_SERVICE_NAME" in variables:
        # The chart's script looks for a running primary. Without one, the first pod initiates.
        return "primary" if first == own else "secondary"
    require_variables([setting])
    if setting.text not in _MODES:
        raise refusal(setting.place, f"{MODE} must be one of {', '.join(_MODES)}")
    return setting.text


def automatic_configs(servers: Sequence[Node]) -> list[Value]:
    """Return the configurations that Bitnami's image or the sidecar creates."""
    members = []
    for number, node in enumerate(servers):
        if node.count is None:
            raise UnknownValueError(node.place, "the number of these servers is not in the files")
        host = node.workload.hostname or node.workload.name
        twins = [
            other for other in servers if (other.workload.hostname or other.workload.name) == host
        ]
        if len(twins) > 1:
            host += f".{number}"
        members.append(
            Value.of(
                node.place, {"_id": number, "host": f"{host}:{port(node)}", **_MODES[_role(node)]}
            )
        )
    primaries = sum(_role(node) == "primary" for node in servers)
    if any(map(mode, servers)) and primaries not in (1, len(servers)):
        raise UnknownValueError(
            servers[0].place,
            f"{primaries} servers have {MODE}=primary, so the members of the set are unknown",
        )
    groups = [[member] for member in members] if primaries > 1 else [members]
    return [Value.of(group[0].place, {"_id": "automatic", "members": group}) for group in groups]
