"""Kafka's container images, and the command line of a server."""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import pairwise, product

from attrs import evolve

from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.distributions import BaseImage
from splitbrain.configuration.images import ImageSpec, require_folder, tag_version
from splitbrain.configuration.process import Process
from splitbrain.configuration.settings import Document, Setting, require_variables
from splitbrain.configuration.shell.filesystem import FileSystem
from splitbrain.configuration.system import CommandLine
from splitbrain.host.ospath import Path
from splitbrain.spec.releases import EVER
from splitbrain.systems.kafka import tags
from splitbrain.systems.kafka.distribution import in_opt
from splitbrain.systems.kafka.settings import (
    BOOTSTRAP,
    FACTOR,
    FLUSH,
    ID,
    INTERNAL_FACTORS,
    LOG_DIRS,
    RACK,
    ROLES,
    TOPIC_SETTINGS,
    VOTERS,
    ZOOKEEPER,
    property_name,
)

PROGRAMS = (
    r"kafka-server-start(?:\.sh|\.bat)?|(?:java|kafka-run-class(?:\.sh)?) (?:.* )?kafka\.Kafka"
    # An image whose entry point is the server gets only arguments: a pod's own file, or overrides.
    r"|server\.properties(?:\.\S+-\d+|\S* --override\S*)"
)
#: Apache's and Confluent's images declare it as a VOLUME.
DATA_VOLUME = "/var/lib/kafka/data"
_APACHE_MOUNT = "/mnt/shared/config/server.properties"
#: The files that the start scripts of Apache's and Confluent's images use.
_STEPS = ("bash-config", "configure", "configureDefaults", "ensure", "kafka.properties.template")
#: Bitnami also takes these from variables without CFG_, which then take precedence.
_BITNAMI_ALIASES = (
    *("broker.id", ID, VOTERS, ROLES, ZOOKEEPER, FACTOR, FLUSH, LOG_DIRS),
    *INTERNAL_FACTORS,
    *("listeners", "advertised.listeners", "listener.security.protocol.map"),
    *("inter.broker.listener.name", "auto.create.topics.enable", "transaction.state.log.min.isr"),
    *("log.retention.bytes", "log.retention.hours", "log.flush.interval.ms", "num.partitions"),
    *("log.message.format.version", "log.segment.bytes", "message.max.bytes"),
    *("zookeeper.connection.timeout.ms", "ssl.endpoint.identification.algorithm"),
)
#: Variables with a command whose output becomes a setting.
_COMMANDS = {
    "BROKER_ID_COMMAND": "broker.id",
    "KAFKA_BROKER_ID_COMMAND": "broker.id",
    "KAFKA_NODE_ID_COMMAND": ID,
    "KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND": VOTERS,
    "RACK_COMMAND": RACK,
}
#: Words in the image names of programs that only use Kafka, as in flink-kafka.
_CLIENTS = "flink|spark|logstash|fluent|exporter|client|connect|consumer|producer|ui-|spring|app-"


def command_line(process: Process) -> CommandLine:
    """Parse `kafka-server-start [-daemon] FILE [--override NAME=VALUE]...`."""
    start = first_argument(process)
    words = (Setting("", "", process.workload.place), *process.argv[start:])
    files: list[Setting] = []
    settings = []
    for before, word in pairwise(words):
        if before.text == "--override" or word.text.startswith("--override="):
            name, equals, value = word.text.removeprefix("--override=").partition("=")
            if not equals:
                require_variables([word])
            settings.append(Setting(name, value, word.place, word.missing, "--override"))
        elif start is not None and not files and not word.text.startswith("-"):
            files.append(word)
        else:
            require_variables([word])
    if settings and start is None:
        message = "the image's start script may not pass --override on to Kafka"
        raise UnknownValueError(settings[0].place, message, "Use the image's variables.")
    return CommandLine(tuple(files), tuple(settings))


def first_argument(process: Process) -> int | None:
    """Return the position of Kafka's first argument, or None if the image's script starts it."""
    if process.program.startswith("server.properties"):
        return 0
    program = re.compile(r"(?:.*/)?kafka-server-start[.\w]*|kafka\.Kafka")
    return next(
        (at for at, word in enumerate(process.argv, 1) if program.fullmatch(word.text)), None
    )


def removes_lost_and_found(process: Process) -> bool:
    """Whether a command does. A new volume counts as empty, so `[ -d ... ]` may hide a removal."""
    if not isinstance(files := process.files, FileSystem):
        return False
    scripts = (files.provided.workspace.text(Path(word.place.file)) for word in process.argv)
    return any(
        re.search(r"(?m)^(?!\s*#).*lost\+found", text) for text in (*files.changes, *scripts)
    )


def _variables(process: Process, prefix: str = "KAFKA_(?!CFG_)") -> Iterator[Setting]:
    """Yield the settings that the start script makes of variables, if it runs."""
    if first_argument(process) is not None:
        return
    for name, variable in process.environment.items():
        if re.match(prefix, name) and property_name(name) != name and variable.value is not None:
            yield evolve(variable, name=property_name(name))


def _computed(process: Process) -> Iterator[Setting]:
    for name, setting in _COMMANDS.items():
        if variable := process.variable(name):
            yield Setting(setting, f"${{{name}}}", variable.place, (f"the output of {name}",))


def _built_in(process: Process, name: str, value: str) -> Setting:
    return Setting(name, value, process.workload.place, form="image")


def _stock_topics(process: Process, provided: Document | None = None) -> list[Setting]:
    """Unless it is replaced, the stock server.properties lowers the internal topics' defaults."""
    names = (*INTERNAL_FACTORS, "transaction.state.log.min.isr")
    return [_built_in(process, name, "1") for name in names if provided is None]


def _single_node(process: Process, port: int) -> list[Setting]:
    own = {ROLES: "broker,controller", ID: "1", VOTERS: f"1@localhost:{port}"}
    own[LOG_DIRS] = "/tmp/kraft-combined-logs"
    return [*(_built_in(process, *setting) for setting in own.items()), *_stock_topics(process)]


def _reject_edited_scripts(process: Process) -> None:
    """Edits that skip the image's checks are common. One that names a deciding setting may set it."""
    files = process.files
    for folder, name in product(("confluent", "kafka"), _STEPS):
        file = files.at(f"/etc/{folder}/docker/{name}") if isinstance(files, FileSystem) else None
        if not file:
            continue
        for line in file.lines:
            if re.search(r"(?i)replication.factor|insync|unclean|flush|log.dir|voters", line.text):
                raise UnknownValueError(line.place, "this changes the image's start script")


def _stock_file(process: Process, arguments: Sequence[Setting]) -> Iterator[Setting]:
    """Yield the settings of the release's own file that a command names."""
    for word in arguments:
        if word.text not in _STOCK_FILES:
            continue
        path = "/opt/kafka/" + word.text[word.text.index("config/") :]
        if not (text := in_opt(process.workload.release).stock.get(path)):
            raise UnknownValueError(word.place, f"this release has no {word.text}")
        for name, value in re.findall(r"(?m)^([a-z.]+)=(.*)", text):
            yield _built_in(process, name, value)


def _apache(process: Process, provided: Document | None) -> Iterator[Setting]:
    _reject_edited_scripts(process)
    settings = list(_variables(process))
    if provided and first_argument(process) is None and not process.files.read(_APACHE_MOUNT):
        message = f"the start script replaces a server.properties that is not at {_APACHE_MOUNT}"
        raise UnknownValueError(process.workload.place, message, "Mount the file there.")
    if not provided and (start := first_argument(process)) is not None:
        yield from _stock_file(process, process.argv[start:])
    elif not (settings or provided):
        yield from _single_node(process, 9093)
    yield from settings


def _confluent(process: Process, provided: Document | None) -> Iterator[Setting]:
    _reject_edited_scripts(process)
    if process.program == "launch" and (file := process.files.read("/etc/kafka/kafka.properties")):
        message = (
            "launch reads this file, which the image's configure script may or may not replace"
        )
        raise UnknownValueError(file.place(), message, "Use the image's variables.")
    if provided is None:
        # Kafka never sees these files. Reading them keeps them from being checked as other brokers.
        with suppress(InputError):
            for name in ("server", "kafka"):
                process.files.read(f"/etc/kafka/{name}.properties")
        yield _built_in(process, LOG_DIRS, DATA_VOLUME)
    yield from _variables(process)


def _confluent_local(process: Process, provided: Document | None) -> Iterator[Setting]:
    """Its variables default to those of a single combined node."""
    yield from _confluent(evolve(process, environment={}), provided)
    if provided is None:
        yield from _single_node(process, 29093)
    yield from (setting for setting in _variables(process, "KAFKA_(?!CFG_|REST_)") if setting.text)


def _bitnami(process: Process, provided: Document | None) -> Iterator[Setting]:
    if any(name.endswith(".sh") for name in process.files.list("/docker-entrypoint-initdb.d")):
        message = "the scripts in /docker-entrypoint-initdb.d may change any setting"
        raise UnknownValueError(process.workload.place, message)
    require_folder(process, "KAFKA_MOUNTED_CONF_DIR", "/bitnami/kafka/config")
    # A mounted file turns the variables off.
    if provided is None:
        yield _built_in(process, LOG_DIRS, "/bitnami/kafka/data")
        yield from _stock_topics(process)
        yield from _variables(process, "KAFKA_CFG_")
        yield from (alias for alias in _variables(process) if alias.name in _BITNAMI_ALIASES)
        yield from _computed(process)


def _wurstmeister(process: Process, provided: Document | None) -> Iterator[Setting]:
    if script := process.variable("CUSTOM_INIT_SCRIPT"):
        raise UnknownValueError(script.place, "CUSTOM_INIT_SCRIPT may change any setting")
    yield from _stock_topics(process, provided)
    if first_argument(process) is None:
        yield _built_in(process, LOG_DIRS, "/kafka/kafka-logs")
        yield _built_in(process, "broker.id", "-1")
        yield from _computed(process)
    yield from _variables(process)


def _debezium(process: Process, provided: Document | None) -> Iterator[Setting]:
    yield from _stock_topics(process, provided)
    if first_argument(process) is not None:
        return
    own = {setting.name: setting for setting in _variables(process)}
    role = process.variable("NODE_ROLE")
    connect = process.variable("ZOOKEEPER_CONNECT")
    release = process.workload.release
    standalone = release >= (4,) and not (release == EVER and connect)
    if standalone and (voters := own.get(VOTERS) or own.get(BOOTSTRAP)) and "," in voters.text:
        message = "since Debezium 3.2, the image formats each controller as a quorum of its own"
        raise UnknownValueError(voters.place, message, "Use apache/kafka for a cluster.")
    id = process.variable("NODE_ID", "BROKER_ID") or _built_in(process, ID, "1")
    if standalone or process.variable("CLUSTER_ID"):
        require_variables([role] if role else [])
        roles = role.text if role and role.text in ("broker", "controller") else "broker,controller"
        yield _built_in(process, ROLES, roles)
        yield _built_in(process, VOTERS, f"{id.text}@localhost:9093")
    else:
        yield evolve(connect or _built_in(process, "", "zookeeper:2181"), name=ZOOKEEPER)
    yield from (s for name, s in own.items() if name not in (ZOOKEEPER, "broker.id", "data"))
    yield evolve(id, name=ID)
    yield _built_in(process, LOG_DIRS, f"/kafka/data/{id.text}")


def _fabric(process: Process, provided: Document | None) -> Iterator[Setting]:
    """The start script applies the variables only if it gives the server its file."""
    words = [word.text for word in process.argv]
    scripted = ["/docker-entrypoint.sh"] if process.overrides_entrypoint else []
    stock = words == [*scripted, "/opt/kafka/bin/kafka-server-start.sh", _STOCK_FILES[0]]
    if not stock and (start := first_argument(process)) is not None and process.argv[start:]:
        message = "the image's start script either drops these arguments or ignores its variables"
        raise UnknownValueError(process.argv[start].place, message, "Remove the arguments.")
    yield from _stock_topics(process, provided)
    yield _built_in(process, "broker.id", "-1")
    yield _built_in(process, "log.retention.ms", "-1")
    yield from _variables(evolve(process, argv=()))


def _fast_data_dev(process: Process, provided: Document | None) -> Iterator[Setting]:
    for name, script in process.environment.items():
        if name.startswith("PRE_SETUP") and script.text:
            raise UnknownValueError(script.place, f"{name} may change any setting")
    yield from _stock_topics(process)
    yield _built_in(process, LOG_DIRS, "/data/kafka/logdir")
    yield from _variables(process, "KAFKA_(?!CFG_|REST_)")


def _spotify(process: Process, provided: Document | None) -> Iterator[Setting]:
    """Kafka 0.10 caps the replicas of its internal topics at the number of brokers."""
    yield from _stock_topics(process, provided)
    if hours := process.environment.get("LOG_RETENTION_HOURS"):
        yield evolve(hours, name="log.retention.hours")


def _ubuntu(process: Process, provided: Document | None) -> Iterator[Setting]:
    """The image runs the stock file, and takes only ZooKeeper's address from variables."""
    host, port = (process.environment.get(f"ZOOKEEPER_{name}") for name in ("HOST", "PORT"))
    if provided is None:
        yield from _stock_topics(process)
        yield _built_in(process, "broker.id", "0")
        yield _built_in(process, LOG_DIRS, "/var/lib/kafka")
    if host or provided is None:
        host = host or _built_in(process, "", "zookeeper")
        yield evolve(host, name=ZOOKEEPER, value=f"{host.text}:{port.text if port else 2181}")


def _other(process: Process, provided: Document | None) -> Iterator[Setting]:
    """An unknown start script may or may not apply a variable."""
    for setting in _variables(process, "KAFKA_"):
        deciding = setting.name in TOPIC_SETTINGS.values()
        yield evolve(setting, missing=("the image's start script",)) if deciding else setting


_STOCK_FILES = tuple(
    f"{home}config/{mode}server.properties"
    for home in ("/opt/kafka/", "", "./")
    for mode in ("", "kraft/")
)
WURSTMEISTER = ImageSpec(
    "(?:.*/)?wurstmeister/kafka",
    files=_STOCK_FILES[:1],
    complete=True,
    version=lambda tag: tags.kafka_version(tag) or "2.8.1",
    settings=_wurstmeister,
    scripts=r"(?:.*/)?start-kafka\.sh",
)
_CONFLUENT = ImageSpec(
    "(?:.*/)?cp-(?:kafka|server|enterprise-kafka)",
    complete=True,
    version=tags.platform_version,
    settings=_confluent,
    scripts="/etc/confluent/docker/(?:run|launch)",
    libraries="/etc/confluent/docker/(?:bash-config|configure|ensure)",
    base=lambda release: BaseImage(volumes=(DATA_VOLUME,)),
)
_APACHE_NATIVE = ImageSpec(
    "(?:.*/)?apache/kafka-native",
    files=(_APACHE_MOUNT, *_STOCK_FILES),
    complete=True,
    settings=_apache,
    base=in_opt,
    scripts=r"/etc/kafka/docker/(?:run|launch)|/__cacert_entrypoint\.sh",
    libraries="/etc/kafka/docker/(?:bash-config|configure|configureDefaults)",
)
IMAGES = (
    evolve(
        _APACHE_NATIVE,
        repository="(?:.*/)?apache/kafka",
        base=lambda release: evolve(in_opt(release), volumes=(DATA_VOLUME,)),
    ),
    _APACHE_NATIVE,
    _CONFLUENT,
    evolve(_CONFLUENT, repository="(?:.*/)?confluent-local", settings=_confluent_local),
    ImageSpec(
        "(?:.*/)?bitnami(?:legacy|secure)?/kafka",
        files=tuple(f"{home}/bitnami/kafka/config/server.properties" for home in ("/opt", "")),
        complete=True,
        settings=_bitnami,
        scripts=r"(?:/opt/bitnami/scripts/kafka)?/(?:entrypoint|run)\.sh",
        libraries=r"/opt/bitnami/scripts/(?:lib\w+|kafka-env|kafka/setup)\.sh",
    ),
    WURSTMEISTER,
    ImageSpec(
        "debezium/kafka",
        files=("/kafka/config/server.properties",),
        complete=True,
        version=tags.debezium_version,
        settings=_debezium,
        scripts=r"/docker-entrypoint\.sh|start",
        base=lambda release: BaseImage(volumes=("/kafka/data",)),
    ),
    ImageSpec("(?:landoop|lensesio)/fast-data-dev", complete=True, settings=_fast_data_dev),
    ImageSpec(
        "(?:.*/)?hyperledger/fabric-kafka",
        files=_STOCK_FILES[:1],
        complete=True,
        version=tags.fabric_version,
        settings=_fabric,
    ),
    ImageSpec(
        "spotify/kafka",
        files=("/opt/kafka_2.11-0.10.1.0/config/server.properties",),
        complete=True,
        version=lambda tag: "0.10.1",
        settings=_spotify,
    ),
    ImageSpec("johnnypark/kafka-zookeeper", complete=True, settings=_spotify),
    ImageSpec(
        "ubuntu/kafka",
        files=("/etc/kafka/server.properties",),
        complete=True,
        version=lambda tag: tag_version(tag) or "3.1",
        settings=_ubuntu,
    ),
    ImageSpec("(?:.*/)?k8skafka", _STOCK_FILES, complete=True, version=lambda tag: "0.10.2"),
    ImageSpec(
        "strimzi/kafka",
        _STOCK_FILES,
        complete=True,
        version=tags.kafka_version,
        settings=_stock_topics,
        entrypoint_only=True,
    ),
    ImageSpec(
        rf"(?:.*/)?(?![^/]*(?:{_CLIENTS}))(?:[^/]*[-_.])?kafka(?:-broker|-server|-kraft)?",
        version=tags.private_version,
        settings=_other,
    ),
)
