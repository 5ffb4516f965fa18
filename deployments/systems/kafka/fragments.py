"""Input that describes a cluster without being a server: commands, their output, producers' files.

A fragment's workload has the name of its topic, broker or file. Its settings have the brokers' names.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import pairwise
from posixpath import basename

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Place
from splitbrain.configuration.formats.pastes import Paste
from splitbrain.configuration.formats.registry import PARSERS
from splitbrain.configuration.health import reply
from splitbrain.configuration.observations import Observation, Unread
from splitbrain.configuration.process import Files, Process
from splitbrain.configuration.settings import Document, Setting, Workload, require_variables
from splitbrain.configuration.sources import Source
from splitbrain.systems.kafka.images import WURSTMEISTER
from splitbrain.systems.kafka.settings import (
    FACTOR,
    FLUSH,
    ID,
    MIN_ISR,
    UNCLEAN,
    VOTERS,
    is_server_file,
)
from splitbrain.systems.kafka.state import (
    partition_facts,
    quorum_facts,
    quorum_members,
    replication_voters,
)
from splitbrain.traces.characters import printable

#: The kinds of fragments.
TOPIC = "topic"
TOPIC_CONFIG = "topic configuration"
BROKER_CONFIG = "dynamic broker configuration"
PRODUCER = "producer"
QUORUM = "quorum status"
FORMAT = "format of a dynamic quorum"
APPLICATION = "Spring producer"
CONNECT = "Connect worker"
DOWNLOAD = "release archive"
#: The format of a document that a running cluster printed.
OUTPUT = "command output"
#: Fields of fragments that are no broker settings.
TOPIC_ID = "TopicId"
KRAFT_VERSION = "kraft.version"
SERVERS = "bootstrap.servers"
CLUSTER_ID = "--cluster-id"
#: The setting FORMAT of such a fragment has this value, or that of --initial-controllers.
STANDALONE = "--standalone"
TOOLS = (
    r"kafka-(?:topics|configs|acls|storage|features|cluster|log-dirs|get-offsets|mirror-maker"
    r"|(?:console|consumer|producer|verifiable|broker|metadata|reassign|leader|preferred|avro|delete)"
    r"-[\w-]+)(?:\.sh)?|connect-(?:distributed|standalone|mirror-maker)(?:\.sh)?|cub|kcat|kafkacat"
    r"|watch-topic|list-topics"
)

_TOPIC = re.compile(
    r"\s*Topic:\s*(?P<name>\S+)\s.*PartitionCount:\s*\d+\s+ReplicationFactor:\s*(?P<factor>\d+)\s+"
    r"Configs:(?P<configs>.*)"
)
_CONFIGS = re.compile(
    r"(?:(?P<kind>Dynamic|All|Default) c|C)onfigs for (?P<of>topic|brokers?) ?'?(?P<name>[\w.\-]*)'?"
    r" (?:in the cluster )?are:?(?P<configs>.*)"
)
#: The lines of output that may look like prose.
SENTENCES = re.compile(r"Topic:|(?:\w+ c|C)onfigs for |NodeId\s|(?:[A-Z][a-z]+){2,}:|[a-z.]+=")
_ENTRY = re.compile(r"(?:^|[\s,])([a-z]+(?:\.[a-z]+)+)=([^\s,]*)")
_LISTED = re.compile(r"\s*([a-z]+(?:\.[a-z]+)+)=(?!null\b)(\S*)")


def fragment(kind: str, workload: Workload, settings: Iterable[Setting], format: str = "") -> Node:
    """Return a fragment, with a topic's `flush.messages` under the brokers' name."""
    renamed = (evolve(s, name=FLUSH) if s.name == "flush.messages" else s for s in settings)
    document = Document(workload.place.file, {s.name: s for s in renamed}, format, workload)
    return Node(workload, document, kind)


def special(source: Source, environ: Mapping[str, str], files: Files) -> Sequence[Node] | None:
    """Read a producer's properties. Return None for any other text."""
    if source.basename.endswith(".properties") and re.search(r"(?m)^acks *[=:]", source.text):
        document = PARSERS["properties"](source, environ, files)
        if not is_server_file(document.settings):
            return [Node(Workload(source.place()), document, PRODUCER)]
    return None


def read_output(paste: Paste) -> Sequence[Node] | None:
    """Return the topics, the quorum and their state; None for any other text."""
    source = paste.source
    if not re.search("PartitionCount:|Isr:|onfigs for |CurrentVoters:|LastCaughtUp", source.text):
        return None
    nodes = [*_descriptions(source), *_quorum_status(source)]
    facts: list[Observation] = [*partition_facts(source)] if nodes or paste.named else []
    if facts and "PartitionCount:" not in source.text:
        fix = "Add the line with PartitionCount and Configs, which a filter omits."
        facts.append(Unread(source.place(), "these partitions lack their topic's settings", fix))
    if nodes:
        facts += (*quorum_facts(source), *quorum_members(source))
    return [*nodes, reply(source.place(), facts)] if facts else nodes


def _descriptions(source: Source) -> Iterator[Node]:
    """Read the output of `kafka-topics --describe` and `kafka-configs --describe`."""
    blocks: list[tuple[str, Workload, list[Setting]]] = []
    for number, line in enumerate(source.text.splitlines(), 1):
        place = source.place(number)
        if match := _TOPIC.match(line) or _CONFIGS.match(line):
            settings = _entries(match["configs"], place)
            if match.re is _TOPIC:
                kind = TOPIC
                settings.append(Setting(FACTOR, match["factor"], place))
                if "TopicId:" in line:
                    settings.append(Setting(TOPIC_ID, "", place))
            elif match["of"] == "topic":
                kind = TOPIC_CONFIG
            else:
                kind = "" if match["kind"] == "All" else BROKER_CONFIG
                settings.append(Setting(ID, match["name"], place))
            blocks.append((kind, Workload(place, OUTPUT, printable(match["name"])), settings))
        elif blocks and blocks[-1][0] != TOPIC and (entry := _LISTED.match(line)):
            blocks[-1][2].append(Setting(entry[1], entry[2], place))
    # No producer writes to Kafka's internal topics.
    return (fragment(*block, OUTPUT) for block in blocks if not block[1].name.startswith("__"))


def _entries(text: str, place: Place) -> list[Setting]:
    return [Setting(name, value, place) for name, value in _ENTRY.findall(text)]


def _quorum_status(source: Source) -> Iterator[Node]:
    """Read the output of `kafka-metadata-quorum describe`, with `--status` or `--replication`."""
    if match := re.search(r"(?ms)^CurrentVoters:\s*\[(.*?)(?=^\w|\Z)", source.text):
        # Since 3.9 each voter is an object, with a directory id if kraft.version is 1.
        ids = re.findall(r'"id":\s*(\d+)', match[1]) or re.findall(r"\d+", match[1].split("]")[0])
        dynamic = bool(re.search(r'"directoryId":\s*"(?!A{22})', match[1]))
    elif rows := replication_voters(source):
        match = rows[0]
        ids = sorted({row[1] for row in rows})
        dynamic = all(re.match(r"\d+\s+(?!A{22})\S{22}\s", row[0]) for row in rows)
    else:
        return
    place = source.place_at(match.start())
    settings = (
        Setting(VOTERS, ",".join(f"{id}@controller-{id}:9093" for id in ids), place),
        Setting(KRAFT_VERSION, str(int(dynamic)), place),
    )
    yield fragment(QUORUM, Workload(place, OUTPUT), settings, OUTPUT)


def tool(process: Process) -> Iterator[Node]:
    """Read the commands that format a controller, create a topic, or alter settings."""
    if process.program.startswith("kafka-storage"):
        yield from _format(process)
        return
    options = list(_options(process.argv))
    last = {option.name: option.text for option in options}
    if not (re.match("kafka-(topics|configs)", process.program) and {"create", "alter"} & {*last}):
        return
    if "create" in last:
        kind = TOPIC
    elif "topic" in last or last.get("entity-type") == "topics":
        kind = TOPIC_CONFIG
    elif {"broker", "broker-defaults"} & {*last} or last.get("entity-type") == "brokers":
        kind = BROKER_CONFIG
    else:
        return
    name = last.get("topic") or last.get("entity-name") or last.get("broker", "")
    if (
        not process.image
        and re.fullmatch(r"\$\{\w+\}", name)
        and "$" in last.get("replication-factor", "")
    ):
        return  # A wrapper that creates whichever topic its user asks for.
    workload = Workload(process.argv[0].place, "a command", name, scope=process.workload.scope)
    yield fragment(kind, workload, (s for option in options for s in _option_settings(option)))


def _format(process: Process) -> Iterator[Node]:
    """Read a command that gives a controller's storage its first voters."""
    words = [part for word in process.argv for part in word.text.split("=", 1)]
    after = dict(pairwise((*words, "")))
    is_standalone = STANDALONE in after or "-s" in after
    voters = STANDALONE if is_standalone else after.get("--initial-controllers") or after.get("-I")
    if voters:
        place = process.argv[0].place
        file = basename(after.get("--config") or after.get("-c", ""))
        id = Setting(CLUSTER_ID, after.get(CLUSTER_ID) or after.get("-t", ""), place)
        workload = Workload(place, "a command", file, scope=process.workload.scope)
        yield fragment(FORMAT, workload, (Setting(FORMAT, voters, place), id))


def _options(argv: Sequence[Setting]) -> Iterator[Setting]:
    """Yield each option with its value. A word that belongs to no option has the name ""."""
    switches = "--(?:create|alter|if-not-exists|if-exists|entity-default|broker-defaults|force)"
    for before, word in pairwise(argv):
        if re.fullmatch(switches + "|--[^=]+=.*", word.text):
            name, _, value = word.text[2:].partition("=")
            yield evolve(word, name=name, value=value)
        elif not word.text.startswith("--"):
            takes_value = re.fullmatch(f"(?!{switches}$)--[^=]+", before.text)
            yield evolve(word, name=before.text[2:] if takes_value else "")


def _option_settings(option: Setting) -> Iterator[Setting]:
    if option.name == "replication-factor":
        yield evolve(option, name=FACTOR)
    elif option.name == "replica-assignment":
        yield evolve(option, name=FACTOR, value=str(option.text.split(",")[0].count(":") + 1))
    elif option.name == "bootstrap-server":
        yield evolve(option, name=SERVERS)
    elif option.name in ("config", "add-config") and (found := _entries(option.text, option.place)):
        yield from (evolve(s, missing=option.missing if "$" in s.text else ()) for s in found)
    elif option.name in ("config", "add-config", "") and option.missing:
        yield from (evolve(option, name=name) for name in (MIN_ISR, UNCLEAN))
    elif option.name in ("add-config-file", "delete-config"):
        for name in (MIN_ISR, UNCLEAN):
            if option.name == "add-config-file" or name in option.text:
                yield evolve(option, name=name, missing=(f"the effect of --{option.name}",))


def image_topics(node: Node) -> Iterator[Node]:
    """Yield the topics in wurstmeister's KAFKA_CREATE_TOPICS, each NAME:PARTITIONS:REPLICAS."""
    environment = node.process.environment if node.process and node.image is WURSTMEISTER else {}
    if variable := environment.get("KAFKA_CREATE_TOPICS"):
        require_variables([variable])
        for name, factor in re.findall(r"([\w.-]+):\d+:(\d+)", str(variable.value)):
            settings = [Setting(FACTOR, factor, variable.place)]
            yield fragment(TOPIC, Workload(variable.place, name=name), settings)
