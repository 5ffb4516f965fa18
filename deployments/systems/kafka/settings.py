"""Kafka's settings, from `KafkaConfig`, `TopicConfig` and the references of 0.8 to 4.3.

Kafka ignores an unknown name and only logs a warning.
"""

import re
from collections.abc import Iterable

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError, UnknownValueError, refusal
from splitbrain.configuration.rules.quorum import Member, parse_address
from splitbrain.configuration.schema import Schema, SettingSpec, ignored
from splitbrain.configuration.settings import Setting, integer, require_filled

MIN_ISR = "min.insync.replicas"
UNCLEAN = "unclean.leader.election.enable"
FACTOR = "default.replication.factor"
FLUSH = "log.flush.interval.messages"
PROTOCOL = "inter.broker.protocol.version"
AUTO_CREATE = "auto.create.topics.enable"
ROLES = "process.roles"
VOTERS = "controller.quorum.voters"
BOOTSTRAP = "controller.quorum.bootstrap.servers"
ZOOKEEPER = "zookeeper.connect"
MIGRATION = "zookeeper.metadata.migration.enable"
ID = "node.id"
RACK = "broker.rack"
ACKS = "acks"
LAG = "replica.lag.time.max.ms"
WAIT = "replica.fetch.wait.max.ms"
LOG_DIRS = "log.dirs"
LOG_DIR = "log.dir"
METADATA_DIR = "metadata.log.dir"
INTERNAL_FACTORS = ("offsets.topic.replication.factor", "transaction.state.log.replication.factor")
#: The fact that gives the replication factor of the topics that the files do not show.
TOPIC_REPLICAS = "topic_replicas"
#: The settings that a topic can override, by model parameter.
TOPIC_SETTINGS = {
    "nodes": FACTOR,
    "min_insync_replicas": MIN_ISR,
    "unclean_leader_election_enable": UNCLEAN,
    "log_flush_interval_messages": FLUSH,
}

#: Variables that configure an image or the JVM.
_NOT_SETTINGS = re.compile(
    r"KAFKA_(?:\w*OPTS|JVM_\w+|JMX_\w+|LOG4J_\w+|HOME|VERSION|CREATE_TOPICS\w*|KRAFT_\w+|ENABLE_KRAFT"
    r"|TOOLS_\w+|DEBUG|RACK_AWARE|CLUSTER_ID|\w*_COMMAND|\w*_PASSWORDS?|\w*_USERS?)"
)
#: Names that clients have too. They do not identify a broker's file.
_SHARED_WITH_CLIENTS = """
    auto.commit.* auto.offset.* compression.* confluent.* connection.* connections.* fetch.* group.*
    kafka.* max.* metadata.max.age.ms metric.* metrics.* offset.* producer.* request.* sasl.*
    security.* socket.* ssl.* transactional.id transaction.timeout.ms config.providers*
    bootstrap.servers metadata.broker.list
"""
_BROKER_ONLY = """
    advertised.* allow.* alter.* authorizer.* auto.* background.* broker.id.* client.quota.*
    controller.listener.names controller.socket.* control.plane.* create.topic.* delegation.* delete.*
    early.start.listeners eligible.* host.name initial.broker.* inter.broker.listener.name leader.*
    listener.* listeners log.* logs.dir message.* metadata.* num.* offsets.* password.* port
    principal.* queued.* quota.* remote.* replica.* replication.* reserved.* share.* super.*
    controller.quota.* telemetry.* transaction.* transactional.* unstable.* zookeeper.*
"""
_TIMERS = f"""
    {LAG} {WAIT} replica.fetch.* replica.socket.timeout.ms replica.high.watermark.* controlled.*
    zookeeper.session.timeout.ms zookeeper.connection.timeout.ms broker.session.timeout.ms
    broker.heartbeat.interval.ms controller.quorum.*.ms unclean.leader.election.interval.ms
"""
#: The names whose values Kafka parses. A text may contain "#", and other names are ignored.
_NUMBER_OR_FLAG = re.compile(
    r"(?!(?:confluent|kafka|producer|auto\.commit)\.)(?:(?:node|broker)\.id|num\..+|.+\.(?:ms|seconds"
    r"|minutes|hours|bytes|size|messages|requests|threads|partitions|factor|replicas|isr|enabled?))"
)
_IRRELEVANT = "does not affect replication or elections"


def property_name(name: str) -> str:
    """Return the setting that an image's variable stands for; any other name is unchanged."""
    if not name.startswith("KAFKA_") or _NOT_SETTINGS.fullmatch(name):
        return name
    return re.sub("^KAFKA_(?:CFG_)?", "", name).lower().replace("_", ".")


def _text(setting: Setting) -> str:
    """Return the trimmed value, without the quotes of an environment file."""
    require_filled(setting)
    text = setting.value.strip() if isinstance(setting.value, str) else setting.text
    return text.strip("\"'") if setting.name.startswith("KAFKA_") else text


def _invalid(setting: Setting, expected: str) -> InputError:
    return refusal(setting.place, f"{setting.name} is {setting.text!r}; it should be {expected}")


def _positive(setting: Setting) -> int:
    if not re.fullmatch(r"\+?0{0,9}[1-9][0-9]{0,18}", _text(setting)):
        raise _invalid(setting, "a positive integer")
    return int(_text(setting))


def _flag(setting: Setting) -> bool:
    if _text(setting).lower() not in ("true", "false"):
        raise _invalid(setting, "true or false")
    return _text(setting).lower() == "true"


def _acks(setting: Setting) -> str:
    if _text(setting).lower() not in ("all", "-1", "1", "0"):
        raise _invalid(setting, "all, 1 or 0")
    return _text(setting).lower().replace("-1", "all")


def _list(setting: Setting) -> tuple[str, ...]:
    return tuple(filter(None, map(str.strip, _text(setting).split(","))))


def _roles(setting: Setting) -> tuple[str, ...]:
    if not {"broker", "controller"}.issuperset(_list(setting)):
        raise _invalid(setting, "broker, controller or both")
    return _list(setting)


def parse_voters(setting: Setting) -> dict[int, Member]:
    """Return the voters by id. A host or port may be unresolved, but not a whole entry."""
    voters: dict[int, Member] = {}
    for entry in _list(setting):
        match = re.fullmatch(r"([0-9]{1,10})@([^@]+:[^@]+|\$\{[^@]+\})", entry)
        if re.fullmatch(r"[A-Z_]{3,}", entry):
            message = f"{VOTERS} is {entry}: unresolved placeholder: render the template first"
            raise UnknownValueError(setting.place, message)
        if not match:
            raise refusal(setting.place, f"{VOTERS} has {entry!r}; write id@host:port")
        if int(match[1]) in voters:
            raise InputError(setting.place, f"{VOTERS} names the id {match[1]} twice")
        voters[int(match[1])] = Member(*parse_address(match[2]), setting.place)
    return dict(sorted(voters.items()))


# All are partial: an unresolved value is an error only once it is read, and a single node reads few.
SCHEMA = Schema(
    (
        SettingSpec(FACTOR, _positive, 1, partial=True),
        SettingSpec(MIN_ISR, _positive, 1, partial=True),
        SettingSpec(UNCLEAN, _flag, True, {(0, 11): False}, partial=True),
        SettingSpec(FLUSH, lambda setting: int(_positive(setting) == 1), 0, partial=True),
        SettingSpec(ACKS, _acks, "1", {(3,): "all"}, partial=True),
        SettingSpec(ID, aliases=("broker.id",), partial=True),
        SettingSpec(ROLES, _roles, (), partial=True),
        *(SettingSpec(n, _list, (), partial=True) for n in (BOOTSTRAP, LOG_DIRS, METADATA_DIR)),
        SettingSpec(LOG_DIR, _list, ("/tmp/kafka-logs",), partial=True),
        *(SettingSpec(name, _positive, partial=True) for name in INTERNAL_FACTORS),
        *(SettingSpec(n, partial=True) for n in (VOTERS, ZOOKEEPER, MIGRATION, RACK, PROTOCOL)),
        *ignored(
            "topics that are created without a factor get the default either way", AUTO_CREATE
        ),
        *ignored("the model has no clock, so a timeout may have any length", _TIMERS),
        *ignored("the model assumes a format of 0.11 or later", "*message.format.version"),
        *ignored("only an fsync after every record counts", "log.flush.*"),
        *ignored("leadership may always move", "auto.leader.rebalance.enable leader.imbalance.*"),
        *ignored("transactions are not modelled", "transaction.state.*"),
        *ignored("voter changes are not modelled", "controller.quorum.auto.join.enable"),
        *ignored("a partition is assumed to have its replicas", "cordoned.log.dirs"),
        *ignored("tiered storage is not modelled", "follower.fetch.last.tiered.offset.enable"),
        *ignored(_IRRELEVANT, _SHARED_WITH_CLIENTS + _BROKER_ONLY),
    ),
    property_name,
)


def literal(node: Node, name: str) -> str:
    """Return a setting's text, or "" if it is unset or unresolved."""
    setting = SCHEMA.find(node, name)
    return setting.text.strip(" \"'") if setting and not setting.missing else ""


def find(node: Node, name: str) -> Setting | None:
    """Return a setting that the schema need not declare, under its own name."""
    for setting in reversed([*node.document.settings.values()]):
        if property_name(setting.name) == name:
            return evolve(setting, name=name)
    return None


def number(setting: Setting) -> int | None:
    """Return a setting's integer value, or None if it is unresolved or invalid."""
    text = setting.text.strip(" \"'")
    return int(text) if re.fullmatch("-?[0-9]{1,19}", text) else None


def node_id(node: Node) -> int | None:
    """Return a node's id, unless it is generated or unresolved."""
    text = literal(node, ID)
    return int(text) if re.fullmatch("[0-9]{1,10}", text) else None


def is_server_file(names: Iterable[str]) -> bool:
    """Whether these are a server's settings, not a client's or those of `meta.properties`."""
    own = set(map(property_name, names))
    if "version" in own and own <= {"version", "cluster.id", "directory.id", "broker.id", ID}:
        return False
    if own & {"broker.id", ROLES}:
        return True
    if own & {"bootstrap.servers", "metadata.broker.list", "group.id"}:
        return False
    declared = {spec.name for spec in map(SCHEMA.spec, own) if spec}
    return not declared <= {ACKS, *_SHARED_WITH_CLIENTS.split()}


def validate(node: Node) -> None:
    """Raise InputError if a server would not start, or if its variables are ambiguous."""
    _require_readable_settings(node)
    _require_integer_id(node)
    _require_lag_to_cover_wait(node)


def _require_readable_settings(node: Node) -> None:
    first: dict[str, Setting] = {}
    is_properties = any("." in name for name in node.document.settings)
    for setting in node.document.settings.values():
        name = property_name(setting.name)
        typed = SCHEMA.spec(name) and _NUMBER_OR_FLAG.fullmatch(name)
        if typed and re.match(r"\s*(?:[+-]?\d+|true|false)\s+\S*#", setting.text):
            message = f"{setting.name} is {setting.text!r}: Kafka does not start with this value"
            raise InputError(setting.place, message, "Put the comment on a line of its own.")
        if (meant := re.sub(r"^(?:ï»¿|\\ufeff)", "", name)) != name and SCHEMA.spec(meant):
            message = f"Java reads the byte-order mark as part of this name; did you mean {meant}?"
            raise InputError(setting.place, message, "Save the file without it.")
        if is_properties and name != setting.name and name in TOPIC_SETTINGS.values():
            message = f"Kafka ignores {setting.name} in a properties file; did you mean {name}?"
            raise InputError(setting.place, message)
        if (other := first.setdefault(name, setting)).value != setting.value:
            message = f"{setting.name} contradicts {other.name}"
            fix = "Keep the variable that the image reads."
            raise InputError(setting.place, message, fix, (other.place,))


def _require_integer_id(node: Node) -> None:
    """A pod's name, such as kafka-0, is no id."""
    id = SCHEMA.find(node, ID)
    if id and node.image and node.image.complete and re.fullmatch(r"[a-z][\w-]*-\d+", id.text):
        message = f"{id.name} is {id.text!r}, which is no integer: Kafka does not start"
        raise InputError(id.place, message, "Use the label apps.kubernetes.io/pod-index.")


def _require_lag_to_cover_wait(node: Node) -> None:
    lag = SCHEMA.find(node, LAG)
    wait = SCHEMA.find(node, WAIT)
    if lag and lag.text.isdecimal() and (wait is None or wait.text.isdecimal()):
        least = integer(wait) if wait else 500
        if _positive(lag) < least:
            message = f"{LAG} is {lag.text}, less than {WAIT} ({least}): Kafka does not start"
            raise InputError(lag.place, message)
