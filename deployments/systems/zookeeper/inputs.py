"""ZooKeeper's files, start commands and `conf` output."""

import posixpath
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats.pastes import Paste
from splitbrain.configuration.formats.properties_format import entries
from splitbrain.configuration.java import ANY_PROPERTY, split_command, system_properties
from splitbrain.configuration.process import Files, Process
from splitbrain.configuration.settings import Document, Setting, Workload
from splitbrain.configuration.sources import Source
from splitbrain.configuration.system import CommandLine
from splitbrain.systems.zookeeper.images import start_zookeeper
from splitbrain.systems.zookeeper.output import read_state
from splitbrain.systems.zookeeper.settings import MYID, PROPERTY, SCHEMA
from splitbrain.traces.characters import printable

CONF_OUTPUT = "conf output"
SERVER_LIST = "server list"
ID_FILE = "myid file"
PROGRAMS = (
    r"zkServer(?:\.sh)?(?: --config \S+)? (?:start|start-foreground|restart)\b"
    r"|zookeeper-server-start(?:\.sh)?\b"
    r"|zookeeper\.properties\S*|start-zookeeper|pulsar(?:-daemon (?:re)?start)? zookeeper"
    r"|java .*org\.apache\.zookeeper\.server\.(?:quorum\.QuorumPeerMain|ZooKeeperServerMain)"
)
TOOLS = (
    r"(?:zkCli|zkCleanup|zookeeper-shell|zookeeper-security-migration)(?:\.sh)?"
    r"|zkServer\.sh (?:status|stop)"
)
MEMBERSHIP = ("server.", "group", "weight")
_SERVER_LINE = re.compile(r"(?m)^[ \t]*server\.\d+[ \t]*[=: ][^\n]*:\d+\\?:\d+")
_OWN_SETTING = re.compile(r"(?m)^[ \t]*(tickTime|dataDir|clientPort|initLimit|syncLimit)[ \t]*=")
#: The variables that kafka-run-class.sh and zkServer.sh pass to `java`, in their order.
_KAFKA_OPTIONS = (
    "KAFKA_HEAP_OPTS",
    "KAFKA_JVM_PERFORMANCE_OPTS",
    "KAFKA_JMX_OPTS",
    "KAFKA_LOG4J_OPTS",
    "KAFKA_OPTS",
    "EXTRA_ARGS",
)
#: An image with Kafka's distribution, and the file in it that runs a standalone server.
_STOCK_FILE = re.compile(
    r"\S*(?:strimzi|apache)\S*/kafka\S* (?:\./|\S*kafka/)?config/zookeeper\.properties"
)
_OWN_OPTIONS = ("SERVER_JVMFLAGS", "JVMFLAGS")
_PULSAR_OPTIONS = ("OPTS", "PULSAR_MEM", "PULSAR_GC", "PULSAR_EXTRA_OPTS")


def recognise(source: Source) -> bool:
    """Whether a text is a server's configuration."""
    if source.basename == "zoo_sample.cfg":
        return False
    needed = 1 if source.basename == "zoo.cfg" else 2
    return (
        bool(_SERVER_LINE.search(source.text))
        or len({*_OWN_SETTING.findall(source.text)}) >= needed
    )


def literal_settings(source: Source) -> dict[str, Setting]:
    """Parse a file that ZooKeeper itself writes or reads, without substituting variables."""
    settings = {}
    for entry in entries(source.file, source.text):
        name = printable(entry.name)
        line = entry.place.line
        settings[name] = Setting(name, entry.text, source.place(line), source.missing.get(line, ()))
    return settings


def read_output(paste: Paste) -> list[Node]:
    """Read the replies to four-letter words."""
    source = paste.source
    workload = Workload(paste.source.place())
    if re.search(r"(?m)^serverId=\d", source.text) and re.search(
        r"(?m)^dataDir=.*version-2", source.text
    ):
        found = literal_settings(source)
        settings = {name: found[name] for name in found if name.startswith(MEMBERSHIP)}
        if "electionPort" in found and not settings:
            message = "this `conf` output comes from an ensemble but does not list its servers"
            raise UnknownValueError(source.place(), message, "Check zoo.cfg instead.")
        settings[MYID] = evolve(found["serverId"], name=MYID)
        return [Node(workload, Document(source.file, settings, CONF_OUTPUT)), *read_state(paste)]
    return read_state(paste)


def special(source: Source, environ: Mapping[str, str], files: Files) -> list[Node] | None:
    """Read a dynamic configuration file, or a myid file."""
    if source.basename == MYID and re.fullmatch(r"[0-9]{1,18}", source.text.strip()):
        myid = Setting(MYID, source.text.strip(), source.place())
        document = Document(source.file, {MYID: myid}, ID_FILE)
        return [Node(Workload(source.place()), document, fragment=ID_FILE)]
    if ".dynamic" in source.basename and _SERVER_LINE.search(source.text):
        document = Document(source.file, literal_settings(source), SERVER_LIST)
        return [Node(Workload(source.place()), document, fragment=SERVER_LIST)]
    return None


def command_line(process: Process) -> CommandLine:
    """Return the file that a start command names, and the Java properties that matter."""
    image = process.image.text if process.image else ""
    from_kafka = process.program.startswith("zookeeper") or "cp-zookeeper" in image
    own = _PULSAR_OPTIONS if process.program.startswith("pulsar") else _OWN_OPTIONS
    option_variables = _KAFKA_OPTIONS if from_kafka else own
    properties = (
        option if option.name == ANY_PROPERTY else evolve(option, name=f"-D{option.name}")
        for option in system_properties(process, option_variables)
    )
    file = _configuration_file(process)
    settings = tuple(option for option in properties if SCHEMA.spec(option.name))
    if process.program == "start-zookeeper":
        return CommandLine(settings=(*start_zookeeper(process), *settings), complete=True)
    if file and _STOCK_FILE.fullmatch(f"{image} {file.text}") and not process.files.read(file.text):
        directory = Setting("dataDir", "/tmp/zookeeper", file.place, form="image")
        return CommandLine(settings=(directory, *settings), complete=True)
    return CommandLine((file,) if file else (), settings)


def _configuration_file(process: Process) -> Setting | None:
    if process.program.startswith("zookeeper.properties"):
        return process.argv[0]  # The image's entry point is the server.
    if process.program.startswith("pulsar"):
        return process.environment.get("PULSAR_ZK_CONF")
    arguments = [word for word in split_command(process)[1] if word.text != "-daemon"]
    if process.program.startswith(("java", "zookeeper-server-start")):
        return next(iter(arguments), None)
    directory = process.environment.get("ZOOCFGDIR")
    file = process.environment.get("ZOOCFG")
    if process.program.startswith("zkServer"):
        if len(arguments) > 1 and arguments[0].text == "--config":
            directory = arguments[1]
            arguments = arguments[2:]
        file = arguments[1] if len(arguments) > 1 else file
        directory = directory or _beside_script(process, file.text if file else "zoo.cfg")
    if directory is None or (file and "/" in file.text):
        return file
    path = posixpath.join(directory.text, file.text if file else "zoo.cfg")
    return evolve(directory, value=path, missing=directory.missing + (file.missing if file else ()))


def _beside_script(process: Process, name: str) -> Setting | None:
    """Return the conf folder of the installation that zkServer.sh is in, if it has this file."""
    script = process.argv[0]
    folder = posixpath.normpath(posixpath.join(script.text, "../../conf"))
    with suppress(InputError):
        if "/" in script.text and process.files.read(f"{folder}/{name}"):
            return evolve(script, value=folder)
    return None


def _paths(node: Node) -> Sequence[str]:
    """Return where a server's settings file may be among its files."""
    named = _configuration_file(node.process) if node.process else None
    own = posixpath.basename(node.place.file) if node.process is None else "zoo.cfg"
    return [named.text] if named else node.image.files if node.image else [own]


def overridden_servers(node: Node) -> Iterator[Setting]:
    """Yield each `server.N` that a later one with the same id and another address replaces."""
    variable = node.process.environment.get("ZOO_SERVERS") if node.process else None
    lines = []
    if variable:
        for name, text in re.findall(r"(server\.\d+)=(\S+)", variable.text):
            lines.append(Setting(name, text, variable.place))
    with suppress(InputError):
        if node.files:
            for source in filter(None, map(node.files.read, _paths(node))):
                # A template may have a line for each branch of a condition.
                if not re.search(r"\{[{%]|<%", source.text):
                    found = entries(source.file, source.text)
                    lines = [
                        Setting(e.name, e.text.strip(), source.place(e.place.line)) for e in found
                    ]
    last = {line.name: line.text for line in lines}
    yield from (s for s in lines if re.fullmatch(r"server\.\d+", s.name) and s.text != last[s.name])


def sourced_force_sync(node: Node) -> Setting | None:
    """Return forceSync from the files that zkEnv.sh sources beside zoo.cfg."""
    for path in _paths(node):
        for name in ("java.env", "zookeeper-env.sh"):
            source = node.files and node.files.read(posixpath.join(posixpath.dirname(path), name))
            if source and (
                match := re.search(r"(?m)^[^#\n]*zookeeper\.forceSync=(no\b|[${])", source.text)
            ):
                place = source.place(source.text.count("\n", 0, match.start()) + 1)
                missing = () if match[1] == "no" else (f"a variable in {name}",)
                return Setting(PROPERTY + "forceSync", "no", place, missing)
    return None
