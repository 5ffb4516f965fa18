"""Addresses and cluster ids with which Kafka servers cannot work together."""

from collections.abc import Iterator, Sequence
from os.path import dirname

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.facts import Address, Facts
from splitbrain.configuration.rules.assumptions import APART
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.inputs import require_address, require_comparable
from splitbrain.configuration.rules.pitfalls import plain
from splitbrain.configuration.rules.quorum import is_local, parse_address
from splitbrain.configuration.rules.reachability import is_loopback
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Setting, unfilled
from splitbrain.configuration.system import Values
from splitbrain.spec.releases import EVER
from splitbrain.systems.kafka import formatting, listeners, pitfalls
from splitbrain.systems.kafka.charts import CHART
from splitbrain.systems.kafka.facts import KafkaFacts, is_adrift, read_facts
from splitbrain.systems.kafka.fragments import FORMAT, STANDALONE
from splitbrain.systems.kafka.images import first_argument
from splitbrain.systems.kafka.settings import (
    ID,
    LOG_DIRS,
    ROLES,
    SCHEMA,
    VOTERS,
    ZOOKEEPER,
    find,
    literal,
    node_id,
)
from splitbrain.systems.kafka.volumes import claim_roots, data_directories

#: The variables with which the Apache, Confluent and Bitnami images format the storage.
_CLUSTER_IDS = ("CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID", "KAFKA_CLUSTER_ID")


def facts(nodes: Cluster, given: Values) -> Iterator[Facts]:
    """Yield the facts about each broker and controller."""
    cluster = read_facts(nodes)
    initial = formatting.initial_voters(cluster)
    unformatted = formatting.dynamic_quorum_may_not_form(cluster)
    for node in cluster.servers:
        broker = node in cluster.brokers
        identity = node_id(node)
        voters = listeners.listed_voters(node) or initial
        peers = [
            Address(voter.host, voter.port, voter.location, VOTERS, listeners.CONTROLLER)
            for id, voter in voters.items()
            if not (is_local(voter.host) and identity in (id, None))
        ]
        replicates = broker and (len(cluster.brokers) > 1 or not cluster.complete)
        quorum = node in cluster.controllers and len(cluster.controllers) > 1
        refusals = (*listeners.refusals(node), *_broker_has_no_coordinator(node)) if broker else ()
        yield Facts(
            node,
            tuple(own for own in listeners.bound(node) if own.purpose or replicates),
            advertised=tuple(_replication_address(node) if replicates else ()),
            peers=tuple(peers),
            directories=tuple(data_directories(node)),
            quorum_probes=listeners.quorum_probes(node) if quorum else "",
            refusals=(*refusals, *unformatted),
            identity=identity,
            address_settings=tuple(_address_settings(node)),
        )


def _address_settings(node: Node) -> Iterator[Setting | None]:
    """Yield the settings that decide under which id and address the other servers find one."""
    yield SCHEMA.find(node, ID)
    yield find(node, VOTERS)
    yield find(node, "controller.listener.names")
    yield listeners.between_servers(node, listeners.LISTENERS)
    if find(node, listeners.ADVERTISED):
        yield listeners.between_servers(node, listeners.ADVERTISED)
    else:
        yield find(node, "advertised.host.name")
        yield find(node, "advertised.port")


@rule(APART)
def _broker_has_no_coordinator(node: Node) -> Iterator[Diagnostic]:
    """A broker exits without ZooKeeper or a controller quorum.

    Only an image whose built-in settings are known shows that a broker has neither.
    """
    if not (node.process and node.image and node.image.complete) or SCHEMA.find(node, ROLES):
        return
    connect = SCHEMA.find(node, ZOOKEEPER)
    removed = (4,) <= node.workload.release < EVER
    if removed or (not connect and is_adrift(node)):
        lacks = "Kafka 4 has no ZooKeeper mode" if removed else f"{ZOOKEEPER} is not set"
        message = f"{ROLES} is not set and {lacks}, so the broker does not start"
        fix = f"Set {ROLES} and a controller quorum."
        yield finding("startup/no-coordinator", (connect or node).place, message, fix)


def findings(nodes: Cluster) -> Iterator[Diagnostic]:
    """Yield further contradictions of the models' assumptions."""
    cluster = read_facts(nodes)
    yield from _pods_advertise_one_address(cluster.brokers)
    if cluster.kraft and len(cluster.servers) > 1:
        for name in _CLUSTER_IDS:
            yield from _cluster_ids_differ(cluster.servers, name)
        for node in cluster.servers:
            yield from _node_generates_its_cluster_id(node)
    initial = formatting.initial_voters(cluster)
    for voters in (*map(listeners.listed_voters, cluster.servers), initial):
        yield from listeners.voter_entry_names_another_server(
            voters, cluster.servers, cluster.controllers
        )
    if len(cluster.controllers) > 1:
        for node in cluster.controllers:
            yield from listeners.controller_advertises_loopback(node)
    yield from _controllers_are_formatted_standalone(cluster)
    yield from _brokers_on_one_host_collide(cluster)
    yield from pitfalls.findings(cluster)
    yield from claim_roots(cluster)


def _replication_address(node: Node) -> Iterator[Address]:
    """Yield the address at which other brokers fetch from this one, if the files give it."""
    key = listeners.ADVERTISED if find(node, listeners.ADVERTISED) else listeners.LISTENERS
    setting = listeners.between_servers(node, key)
    prefix = f"{listeners.inter_broker(node)}:"
    host = ""
    port = ""
    if (name := find(node, "advertised.host.name")) and not find(node, listeners.ADVERTISED):
        # Without a port, an image may advertise the one that Docker publishes.
        setting = name
        host = name.text.lower()
        port = plain(find(node, "advertised.port"))
    elif setting:
        entries = (
            entry for entry in setting.text.split(",") if entry.strip().upper().startswith(prefix)
        )
        host, port = parse_address(next(entries, ""))
    # An empty host is the broker's own, and some images fill in _{NAME} at start-up.
    if setting and not (
        setting.missing or host in ("", "0.0.0.0") or "{" in host or unfilled(host)
    ):
        yield Address(host, port, setting.place, setting.name)


@rule(APART)
def _pods_advertise_one_address(brokers: Sequence[Node]) -> Iterator[Diagnostic]:
    """Only the first broker starts.

    A chart gives every pod the same text, and ZooKeeper registers each address only once.
    """
    pods = [node for node in brokers if node.document.format == CHART and find(node, ZOOKEEPER)]
    setting = find(pods[0], listeners.ADVERTISED) if len(pods) > 1 else None
    if not setting or setting.missing or "$" in setting.text or unfilled(setting.text):
        return
    if any(parse_address(entry)[0] for entry in setting.text.split(",")):
        message = "every broker advertises the same address, so only the first one registers"
        fix = "Use externalAccess, or $(MY_POD_NAME)."
        yield finding("network/duplicate-address", setting.place, message, fix)


@rule(APART)
def _cluster_ids_differ(servers: Sequence[Node], name: str) -> Iterator[Diagnostic]:
    """Nodes that are formatted with different ids reject each other's requests."""
    variables = [v for node in servers if node.process and (v := node.process.variable(name))]
    places = {variable.text: variable.place for variable in variables if not variable.missing}
    if len(places) > 1:
        message = f"{name} differs between nodes, so they reject each other's requests"
        fix = "Format all nodes with one id."
        yield finding("identity/cluster-differs", [*places.values()][1], message, fix)
    else:
        require_comparable(variables)


@rule(APART)
def _node_generates_its_cluster_id(node: Node) -> Iterator[Diagnostic]:
    """Bitnami's image makes up an id for each node, and the others reject it."""
    process = node.process
    if not (process and process.image and "bitnami" in process.image.text):
        return
    if first_argument(process) is not None or process.environment.keys() & _CLUSTER_IDS:
        return
    commands = process.restart(None) if process.restart else ()
    if not any(command.program.startswith("kafka-storage") for command in commands):
        message = "without KAFKA_KRAFT_CLUSTER_ID, each node formats its storage with its own id"
        yield finding("identity/cluster-differs", node.place, message, "Give all nodes one id.")


@rule(APART)
def _controllers_are_formatted_standalone(cluster: KafkaFacts) -> Iterator[Diagnostic]:
    """Each controller leads a quorum of its own."""
    ways = (command.document.settings[FORMAT] for command in cluster.fragments(FORMAT))
    commands = [way for way in ways if way.text == STANDALONE]
    if len(cluster.controllers) > 1 and len(commands) > 1:
        message = (
            "several controllers are formatted with --standalone, so each leads its own quorum"
        )
        fix = "Format the others with --no-initial-controllers."
        yield finding("identity/cluster-differs", commands[1].place, message, fix)


@rule(APART)
def _brokers_on_one_host_collide(cluster: KafkaFacts) -> Iterator[Diagnostic]:
    """Only the first broker with a port or a directory starts.

    Compare the files of brokers that lie in one folder and use a ZooKeeper on localhost.
    """
    first: dict[object, Node] = {}
    for node in cluster.brokers:
        if node.count or not is_loopback(parse_address(literal(node, ZOOKEEPER))[0]):
            continue
        bound = listeners.listeners(node, listeners.LISTENERS).values()
        setting = find(node, "port") or find(node, listeners.LISTENERS)
        if len(cluster.brokers) > 1:
            require_address(node, setting, find(node, LOG_DIRS))
        ports = {port for _, port in bound} or {setting.text if setting else "9092"}
        uses = {f"the port {port}" for port in ports if port.isdecimal()}
        for use in sorted(uses | {f"the directory {literal(node, LOG_DIRS)}"} - {"the directory "}):
            if first.setdefault((dirname(node.place.file), use), node) is not node:
                message = f"several brokers use {use}, so on one host only the first starts"
                yield Diagnostic(
                    "kafka/may-not-start", "warning", node.place, message, "Give each its own."
                )
