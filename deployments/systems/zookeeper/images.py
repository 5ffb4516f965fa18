"""How container images configure ZooKeeper.

Sources: docker-entrypoint.sh of the official image, zookeeper.properties.template and `configure` of
Confluent's, and libzookeeper.sh of Bitnami's.
"""

import re
from collections.abc import Iterator, Mapping, Sequence

from attrs import evolve

from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError
from splitbrain.configuration.distributions import BaseImage, Distribution, abridged
from splitbrain.configuration.images import ImageSpec, require_folder, tag_version
from splitbrain.configuration.java import split_options
from splitbrain.configuration.pods import size_of
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Document, Guess, Setting, require_variables
from splitbrain.spec.releases import Release
from splitbrain.systems.zookeeper import pulsar
from splitbrain.systems.zookeeper.settings import MYID
from splitbrain.traces.characters import printable

_TUTORIAL_PUBLISHERS = re.compile(
    r"k8s\.gcr\.io/|registry\.k8s\.io/|google[_-]?(?:samples|containers)/"
)
_LIMITS = {"initLimit": "10", "syncLimit": "5"}
_COMMON = {"TICK_TIME": "tickTime", "INIT_LIMIT": "initLimit", "SYNC_LIMIT": "syncLimit"}
_BITNAMI_FLAGS = {
    "RECONFIG_ENABLED": "reconfigEnabled",
    "LISTEN_ALLIPS_ENABLED": "quorumListenOnAllIPs",
}
_DIRECTORIES = {"DATA_DIR": "dataDir", "DATA_LOG_DIR": "dataLogDir"}


def _built_in(place: Place, **values: str) -> list[Setting]:
    return [Setting(name, value, place, form="image") for name, value in values.items()]


def _renamed(process: Process, prefix: str, names: Mapping[str, str]) -> Iterator[Setting]:
    for suffix, name in names.items():
        if variable := process.variable(prefix + suffix):
            yield evolve(variable, name=name, form=prefix + suffix)


def _entries(process: Process, name: str, separators: str = "") -> list[Setting]:
    """Split a list. An unresolved entry without a port may stand for any number of entries."""
    variable = process.variable(name)
    if variable is None:
        return []
    spaced = str(variable.value or "").translate(dict.fromkeys(map(ord, separators), " "))
    entries = list(split_options(evolve(variable, value=spaced, form=name)))
    require_variables(entry for entry in entries if not re.search(r"=|:\d+:\d", entry.text))
    return entries


def _official(process: Process, file: Document | None) -> Iterator[Setting]:
    place = process.workload.place
    require_folder(process, "ZOO_CONF_DIR", "/conf")
    yield from _built_in(place, myid="1")
    yield from _renamed(process, "ZOO_", {"MY_ID": MYID})
    if file is not None:
        return
    yield from _built_in(
        place, dataDir="/data", dataLogDir="/datalog", initLimit="5", syncLimit="2"
    )
    names = {**_COMMON, **_DIRECTORIES, "STANDALONE_ENABLED": "standaloneEnabled"}
    yield from _renamed(process, "ZOO_", names)
    servers = _entries(process, "ZOO_SERVERS")
    if not servers:
        yield Setting("server.1", "localhost:2888:3888", place, form="image")
    for line in (*servers, *_entries(process, "ZOO_CFG_EXTRA")):
        name, *value = re.split("[=:]", line.text, maxsplit=1)
        require_variables([line] if "$" in name else [])
        yield evolve(line, name=name, value="".join(value))


def _fabric(process: Process, file: Document | None) -> Iterator[Setting]:
    """The start script is an early one of the official image."""
    later = ("ZOO_CFG_EXTRA", "ZOO_STANDALONE_ENABLED")
    known = {name: value for name, value in process.environment.items() if name not in later}
    return _official(evolve(process, environment=known), file)


def _fabric_version(tag: str) -> str:
    old = re.search(r"(?:^|-)(?:1\.0\.\d|0\.4\.(?:\d|1[0-5]))\b", tag)
    return "3.4.9" if old else "3.4.14"


def _ubuntu(process: Process, file: Document | None) -> list[Setting]:
    directories = {
        "dataDir": "/var/lib/zookeeper/data",
        "dataLogDir": "/var/lib/zookeeper/data-log",
    }
    return [] if file else _built_in(process.workload.place, **directories)


def _bitnami(process: Process, file: Document | None) -> Iterator[Setting]:
    yield from _built_in(process.workload.place, myid="1")
    yield from _renamed(process, "ZOO_", {"SERVER_ID": MYID})
    for name in ("ZOO_SERVERS_FILE", "ZOO_SERVER_ID_FILE", "JVMFLAGS_FILE"):
        if variable := process.variable(name):
            raise UnknownValueError(variable.place, f"the file that {name} names is not read")
    if file is not None:
        return
    yield from _built_in(process.workload.place, dataDir="/bitnami/zookeeper/data", **_LIMITS)
    yield from _renamed(process, "ZOO_", {**_COMMON, "DATA_LOG_DIR": "dataLogDir"})
    for flag in _renamed(process, "ZOO_", _BITNAMI_FLAGS):
        if flag.missing:
            yield flag
        elif flag.text.lower() in ("1", "yes", "true"):
            yield evolve(flag, value="true")
    servers = _entries(process, "ZOO_SERVERS", ",;")
    if len(servers) > 1:
        for position, server in enumerate(servers, 1):
            address, _, number = server.text.partition("::")
            yield evolve(server, name=f"server.{number or position}", value=address)
    for name, variable in process.environment.items():
        if name.startswith("ZOO_CFG_"):
            yield evolve(variable, name=name.removeprefix("ZOO_CFG_").replace("_", "."), form=name)


def _confluent(process: Process, file: Document | None) -> Iterator[Setting]:
    yield from _renamed(process, "ZOOKEEPER_", {"SERVER_ID": MYID})
    if file is not None:
        return
    root = "/var/lib/zookeeper"
    yield from _built_in(
        process.workload.place, dataDir=f"{root}/data", dataLogDir=f"{root}/log", **_LIMITS
    )
    names = {
        "FORCE_SYNC": "forceSync",
        "SYNC_ENABLED": "syncEnabled",
        "ELECTION_ALG": "electionAlg",
    }
    yield from _renamed(process, "ZOOKEEPER_", {**_COMMON, **names})
    servers = process.variable("ZOOKEEPER_SERVERS")
    if servers and not process.variable("ZOOKEEPER_SERVER_ID"):
        raise InputError(
            servers.place,
            "ZOOKEEPER_SERVERS is set without ZOOKEEPER_SERVER_ID, so the image does not start",
            "Give each server its position in the list as ZOOKEEPER_SERVER_ID.",
        )
    for kind in ("server", "group", "weight"):
        for position, entry in enumerate(_entries(process, f"ZOOKEEPER_{kind.upper()}S", ";"), 1):
            yield evolve(entry, name=f"{kind}.{position}")


def _debezium(process: Process, file: Document | None) -> Iterator[Setting]:
    place = process.workload.place
    count = process.variable("SERVER_COUNT")
    if file is None:
        yield from _built_in(
            place, dataDir="/zookeeper/data", dataLogDir="/zookeeper/txns", **_LIMITS
        )
    yield from _built_in(place, myid="1")
    yield from _renamed(process, "", {"SERVER_ID": MYID})
    if count:
        for number in range(1, size_of(count, least=1) + 1):
            yield Setting(f"server.{number}", f"zookeeper-{number}:2888:3888", count.place)


def _wonderland(process: Process, file: Document | None) -> Iterator[Setting]:
    """The start script always writes zoo.cfg, with 0.0.0.0 in the server's own line."""
    place = process.workload.place
    own = process.variable("ZOOKEEPER_ID")
    yield from _built_in(place, dataDir="/var/lib/zookeeper", **_LIMITS)
    yield evolve(own, name=MYID) if own else Setting(MYID, "1", place)
    yield from _renamed(process, "ZOOKEEPER_", _COMMON)
    for name, variable in process.environment.items():
        if match := re.fullmatch(r"ZOOKEEPER_SERVER_(\d+)", name):
            host = "0.0.0.0" if match[1] == (own.text if own else "1") else variable.text
            yield evolve(variable, name=f"server.{match[1]}", value=f"{host}:2888:3888")


def _sample(process: Process, file: Document | None) -> list[Setting]:
    """For an image that runs the sample file of a distribution, and reads no variables."""
    directory = _sample_directory(process.workload.release)
    return [] if file else _built_in(process.workload.place, dataDir=directory)


def _sample_directory(release: Release) -> str:
    version = "3.4.6" if release == (3, 4, 6) else "3.4.13"
    return f"/opt/zookeeper-{version}/data"


def generated(place: Place, hosts: Sequence[str], directory: str) -> list[Setting]:
    """Return the settings of an ensemble on these hosts."""
    servers = [
        Setting(f"server.{n}", f"{host}:2888:3888", place) for n, host in enumerate(hosts, 1)
    ]
    return [*_built_in(place, dataDir=directory, **_LIMITS), *servers]


def start_zookeeper(process: Process) -> list[Setting]:
    """Apply `start-zookeeper`, the script of the Kubernetes tutorial's image."""
    options = {}
    for word in process.argv[1:]:
        name, _, value = word.text.partition("=")
        require_variables([] if name.startswith("--") else [word])
        options[name] = evolve(word, name=name, value=value)
    servers = options.get("--servers") or Setting("--servers", "1", process.argv[0].place)
    directories = {"--data_dir": "dataDir", "--data_log_dir": "dataLogDir"}
    return [
        *_stateful_set(process, servers),
        *(evolve(options[flag], name=key) for flag, key in directories.items() if flag in options),
    ]


def _stateful_set(process: Process, servers: Setting) -> list[Setting]:
    """Return the settings that a start script derives from a pod's name and the ensemble's size."""
    name, _, ordinal = process.workload.hostname.rpartition("-")
    if not ordinal.isdecimal():
        raise UnknownValueError(
            servers.place, "the start script needs the host name of a StatefulSet pod"
        )
    hosts = [f"{name}-{number}" for number in range(size_of(servers, least=1))]
    return [
        *generated(servers.place, hosts, "/var/lib/zookeeper/data"),
        *_built_in(servers.place, dataLogDir="/var/lib/zookeeper/log"),
        Setting(MYID, str(int(ordinal) + 1), servers.place),
    ]


def tutorial_copies(process: Process) -> Iterator[Guess]:
    """Another publisher's image may have changed the start scripts of the Kubernetes tutorials."""
    image = process.image.text if process.image else ""
    uses_scripts = process.program == "start-zookeeper" or re.search(r"(?:^|/)k8szk\b", image)
    if uses_scripts and not _TUTORIAL_PUBLISHERS.search(image):
        yield Guess(
            printable(f"{image or 'the host'} has the Kubernetes tutorial's scripts"),
            "image/tutorial-scripts",
        )


def _k8szk(process: Process, file: Document | None) -> Iterator[Setting]:
    """Apply zkGenConfig.sh, the script of the earlier Kubernetes tutorial's image."""
    if file is not None:
        message = "zkGenConfig.sh may replace or extend the provided zoo.cfg"
        raise UnknownValueError(process.workload.place, message)
    count = process.variable("ZK_REPLICAS")
    if not count and (listed := process.variable("ZK_ENSEMBLE")):
        count = evolve(listed, value=str(len(listed.text.split(";"))))
    if not count:
        raise UnknownValueError(process.workload.place, "zkGenConfig.sh needs ZK_REPLICAS")
    yield from _stateful_set(process, count)
    yield from _renamed(process, "ZK_", _DIRECTORIES)


def _no_version(tag: str) -> str:
    """For tags that give the version of another product."""
    return ""


DISTRIBUTION = Distribution(
    r"(?:apache-)?zookeeper-(\d[\d.]+)(?:-\w+)*",
    "bin/zkEnv.sh",
    lambda release: {
        "conf/zoo_sample.cfg": abridged(
            "tickTime=2000 initLimit=10 syncLimit=5 dataDir=/tmp/zookeeper clientPort=2181"
            " #maxClientCnxns=60 #autopurge.snapRetainCount=3 #autopurge.purgeInterval=1"
        )
    },
    edited=r"^(?:server\.|dynamicConfigFile|.*forceSync)",
)
_OFFICIAL = BaseImage(
    environment={
        "ZOO_CONF_DIR": "/conf",
        "ZOO_DATA_DIR": "/data",
        "ZOO_DATA_LOG_DIR": "/datalog",
        "ZOO_TICK_TIME": "2000",
        "ZOO_INIT_LIMIT": "5",
        "ZOO_SYNC_LIMIT": "2",
        "ZOO_STANDALONE_ENABLED": "true",
    },
    absent=r"/conf/zoo\.cfg.*",
    entrypoint="/docker-entrypoint.sh",
    command="zkServer.sh start-foreground",
)
OFFICIAL = ImageSpec(
    r"(?:31z4/|arm64v8/|amd64/|.*/docker\.io/|.*/library/)?zookeeper",
    ("/conf/zoo.cfg",),
    complete=True,
    settings=_official,
    base=lambda release: _OFFICIAL,
)
IMAGES = (
    ImageSpec(
        r"(?:.*/)?k8szk",
        ("/opt/zookeeper/conf/zoo.cfg",),
        complete=True,
        version=lambda tag: "3.4.10",
        settings=_k8szk,
        libraries=r"(?:.*/)?zkGenConfig\.sh",
    ),
    ImageSpec(
        r"(?:.*/)?kubernetes-zookeeper", version=lambda tag: tag_version(tag.partition("-")[2])
    ),
    OFFICIAL,
    pulsar.IMAGE,
    evolve(
        OFFICIAL,
        repository="(?:.*/)?hyperledger/fabric-zookeeper",
        version=_fabric_version,
        settings=_fabric,
    ),
    ImageSpec(
        "ubuntu/zookeeper",
        ("/etc/zookeeper/zoo.cfg", "/etc/kafka/zookeeper.properties"),
        complete=True,
        # The tag 3.1 is that of the Kafka release which contains the server.
        version=lambda tag: "" if tag.startswith("3.1-") else tag_version(tag),
        settings=_ubuntu,
    ),
    ImageSpec(
        r"(?:.*/)?bitnami(?:legacy)?/zookeeper",
        ("/opt/bitnami/zookeeper/conf/zoo.cfg",),
        complete=True,
        settings=_bitnami,
        scripts=r"(?:/opt/bitnami/scripts/zookeeper)?/(?:(?:app-)?entrypoint|run)\.sh",
        libraries=r"/opt/bitnami/scripts/(?:lib\w+|zookeeper-env|zookeeper/(?:setup|healthcheck))\.sh",
    ),
    ImageSpec(
        r"(?:.*/)?cp-zookeeper",
        complete=True,
        version=_no_version,
        settings=_confluent,
        scripts=r"/etc/confluent/docker/(?:run|launch)",
        libraries=r"/etc/confluent/docker/(?:bash-config|configure|ensure)",
        base=lambda release: BaseImage(
            volumes=("/var/lib/zookeeper/data", "/var/lib/zookeeper/log")
        ),
    ),
    ImageSpec(
        "debezium/zookeeper",
        ("/zookeeper/conf/zoo.cfg",),
        complete=True,
        version=_no_version,
        settings=_debezium,
        scripts=r"/docker-entrypoint\.sh|start",
        base=lambda release: BaseImage(volumes=("/zookeeper/data", "/zookeeper/txns")),
    ),
    ImageSpec(
        "digitalwonderland/zookeeper",
        complete=True,
        version=lambda tag: "3.4.10",
        settings=_wonderland,
        base=lambda release: BaseImage(volumes=("/var/lib/zookeeper",)),
    ),
    ImageSpec(
        r"wurstmeister/zookeeper",
        ("/opt/zookeeper-3.4.13/conf/zoo.cfg", "/opt/zookeeper-3.4.6/conf/zoo.cfg"),
        complete=True,
        settings=_sample,
        base=lambda release: BaseImage(volumes=(_sample_directory(release),)),
        scripts=r"(?:/usr/bin/)?start-zk\.sh",
    ),
    ImageSpec(
        r"(?!johnnypark/kafka-)(?:.*/)?(?:[\w.-]+[-._])?zookeeper(?:-server)?",
        ("/conf/zoo.cfg", "/opt/zookeeper/conf/zoo.cfg", "/etc/zookeeper/conf/zoo.cfg"),
        version=_no_version,
    ),
)
