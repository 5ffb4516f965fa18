"""The options of mongod: in YAML, in the older name=value format, and on the command line."""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.formats.registry import PARSERS
from splitbrain.configuration.process import Files
from splitbrain.configuration.schema import Schema, SettingSpec, choice, ignored
from splitbrain.configuration.settings import Document, Setting, boolean
from splitbrain.configuration.sources import Source

SET = "replication.replSetName"
PORT = "net.port"
PATH = "storage.dbPath"
ENGINE = "storage.engine"
JOURNAL = "storage.journal.enabled"
ROLE = "sharding.clusterRole"
MAJORITY_READS = "replication.enableMajorityReadConcern enableMajorityReadConcern"
_ENGINES = ("wiredTiger", "mmapv1", "rocksdb", "inMemory", "ephemeralForTest")


def _cluster_role(setting: Setting) -> str:
    """The role is the value of `clusterRole`, or the name of a switch that is on."""
    if setting.name == ROLE:
        return setting.text
    return setting.name if boolean(setting) else ""


SCHEMA = Schema(
    [
        SettingSpec(SET, aliases=("replSet", "replication.replSet"), partial=True),
        SettingSpec(PORT, aliases=("port",), partial=True),
        SettingSpec(PATH, default="/data/db", aliases=("dbpath",), partial=True),
        SettingSpec(ENGINE, choice(*_ENGINES), "wiredTiger", aliases=("storageEngine",)),
        SettingSpec(
            JOURNAL,
            lambda s: boolean(s) != (s.name == "nojournal"),
            True,
            aliases=("journal", "nojournal"),
        ),
        SettingSpec(
            ROLE,
            _cluster_role,
            "",
            aliases=("configsvr", "shardsvr"),
        ),
        *ignored(
            "the oplog is assumed to be long enough",
            "replication.oplogSizeMB oplogSize storage.oplogMinRetentionHours oplogMinRetentionHours",
        ),
        *ignored("the failure table has no reads", MAJORITY_READS),
        *ignored(
            "any flush interval is covered",
            "storage.journal.commitIntervalMs journalCommitInterval storage.syncPeriodSecs syncdelay",
        ),
        *ignored(
            "server parameters are not modelled; any sync source and any lag are covered",
            "setParameter setParameter.*",
        ),
        *ignored(
            "checked only for loopback addresses and a missing key file",
            "net net.* security security.* bind_ip bind_ip_all ipv6 auth noauth keyFile tls* ssl*"
            " clusterAuthMode transitionToAuth maxConns nounixsocket unixSocketPrefix",
        ),
        *ignored(
            "no effect on elections or replication",
            "systemLog.* processManagement.* operationProfiling.* auditLog.* cloud.* replication"
            " storage sharding storage.wiredTiger.* storage.mmapv1.* storage.inMemory.*"
            " storage.directoryPerDB storage.smallFiles replication.secondaryIndexPrefetch"
            " wiredTiger* directoryperdb smallfiles noprealloc fork logpath logappend logRotate"
            " pidfilepath quiet verbose v vv* profile slowms rest httpinterface nohttpinterface"
            " syslog noscripting timeStampFormat timeZoneInfo defaultSlowInProgMS",
        ),
    ]
)


def recognise(source: Source) -> bool:
    """Whether a text is the configuration file of a replica set member."""
    named = re.search(r"\.(?:conf|cfg|cnf|config|ini|ya?ml)\b|^standard input$", source.basename)
    setting = (
        r"(?m)^replSet[ \t]*=|^replication:.*(?:\n(?:[ \t#].*)?)*?\breplSet(?:Name)?:"
        r"|^replication\.replSetName:"
    )
    return bool(named and re.search(setting, source.text))


def parse(source: Source, environ: Mapping[str, str], files: Files) -> Document:
    """Parse mongod.conf, which has no variables."""
    if not re.search(r"(?m)^\w+[ \t]*=", source.text):
        return PARSERS["yaml"](source, {}, files)
    settings = {}
    for number, line in enumerate(source.text.split("\n"), 1):
        name, _, text = (part.strip() for part in line.partition("#")[0].partition("="))
        if name:
            settings[name] = Setting(
                name, text or "true", source.place(number), source.missing.get(number, ())
            )
    return Document(source.file, settings, "lines")


def options(words: Sequence[Setting], switches: Collection[str] = ()) -> Iterator[Setting]:
    """Yield the options of a command without their dashes. A positional argument has no name."""
    rest = list(words)
    while rest:
        word = rest.pop(0)
        option, equals, text = str(word.value).partition("=")
        if not option.startswith("-"):
            yield evolve(word, name="")
        elif equals or option in switches or not rest or rest[0].text.startswith("-"):
            yield evolve(word, name=option.lstrip("-"), value=text if equals else "true")
        else:
            yield evolve(rest.pop(0), name=option.lstrip("-"))


def last(node: Node, names: str) -> Setting | None:
    """Return the effective setting among these names, which are separated by spaces."""
    settings = reversed([*node.document.settings.values()])
    return next((setting for setting in settings if setting.name in names.split()), None)


def replica_set(node: Node) -> str:
    """Return the name of a server's replica set, or "" if it is unset or unknown."""
    setting = SCHEMA.find(node, SET)
    return setting.text.partition("/")[0] if setting and not setting.missing else ""


def port(node: Node) -> str:
    """Return the port on which a server listens."""
    if setting := SCHEMA.find(node, PORT):
        return setting.text
    return {"shardsvr": "27018", "configsvr": "27019"}.get(SCHEMA.value(node, ROLE).value, "27017")


def data_path(node: Node) -> str:
    """Return the directory of a server's data. Raises InputError if it is unknown."""
    if not SCHEMA.find(node, PATH) and SCHEMA.value(node, ROLE).value == "configsvr":
        return "/data/configdb"
    return str(SCHEMA.value(node, PATH).value)


def uses_mmap(node: Node) -> bool:
    """Whether a server has options of the MMAPv1 storage engine, which was removed in 4.2."""
    words = " ".join([*node.document.settings, SCHEMA.value(node, ENGINE).value])
    return bool(re.search("(?i)mmapv1|smallfiles|noprealloc", words))


def named_servers(servers: Sequence[Node], host: str) -> list[Node]:
    """Return the servers that a host name may reach."""
    names = {host, host.partition(".")[0]} - {""}
    exact = [node for node in servers if node.workload.hostname.lower() in names]
    return exact or [n for n in servers if names & {n.workload.name.lower(), *n.workload.aliases}]
