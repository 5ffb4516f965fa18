"""The first voters of a dynamic controller quorum, which the formatting of its storage decides."""

import re
from collections.abc import Iterator
from posixpath import basename

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.quorum import Member
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Setting
from splitbrain.systems.kafka.facts import KafkaFacts, read_quorum
from splitbrain.systems.kafka.fragments import CLUSTER_ID, FORMAT, QUORUM, STANDALONE, tool
from splitbrain.systems.kafka.images import first_argument
from splitbrain.systems.kafka.settings import BOOTSTRAP, SCHEMA, VOTERS, node_id

#: ID@HOST:PORT:DIRECTORY_ID
_VOTER = re.compile(r"([0-9]{1,10})@([\w.-]+):([0-9]+):[\w-]{22}")


@rule()
def dynamic_quorum_may_not_form(cluster: KafkaFacts) -> Iterator[Diagnostic]:
    """Controllers exit, wait for a leader, or lead quorums of their own."""
    nodes = cluster.controllers or [n for n in cluster.brokers if SCHEMA.find(n, BOOTSTRAP)]
    # Operators and charts set up the quorum themselves.
    node = next((node for node in nodes if not (node.volume or _lists_voters(node))), None)
    if node is None or cluster.fragments(QUORUM):
        return
    if way := _common_way(cluster):
        voters = {node_id(node)} if way.text == STANDALONE else {*initial_voters(cluster)}
        is_listed = voters.issuperset(map(node_id, cluster.controllers))
        if is_listed and len(voters) == read_quorum(cluster, {}).size:
            return
    message = (
        f"{VOTERS} is not set, and the files do not show that all controllers are formatted with"
        f" the same --initial-controllers, or the only one with {STANDALONE}: they may form no"
        " quorum, or several. Apache's and Confluent's images pass neither option"
    )
    fix = f"For a new cluster, set {VOTERS}; else add the output of kafka-metadata-quorum describe."
    place = (SCHEMA.find(node, BOOTSTRAP) or node).place
    yield Diagnostic("kraft/dynamic-quorum", "warning", place, message, fix)


def initial_voters(cluster: KafkaFacts) -> dict[int, Member]:
    """Return the voters with which all controllers are formatted, if the files show them."""
    way = _common_way(cluster)
    entries = [*map(_VOTER.fullmatch, way.text.split(","))] if way else []
    if way is None or None in entries:
        return {}
    return {int(e[1]): Member(e[2].lower(), e[3], way.place) for e in filter(None, entries)}


def _lists_voters(node: Node) -> bool:
    setting = SCHEMA.find(node, VOTERS)
    return bool(setting and setting.text.strip())


def _common_way(cluster: KafkaFacts) -> Setting | None:
    """Return the list of voters, or STANDALONE, if every controller is formatted with it."""
    ways = [[*_ways(node, cluster)] for node in cluster.controllers]
    if not all(ways) or len({(way.text, id) for own in ways for way, id in own}) != 1:
        return None
    way, cluster_id = ways[0][0]
    # An id that is computed at run time may differ between the controllers.
    return way if way.text == STANDALONE or "$" not in cluster_id else None


def _ways(node: Node, cluster: KafkaFacts) -> Iterator[tuple[Setting, str]]:
    """Yield the voters and the cluster id of each command that formats a controller."""
    process = node.process
    commands = cluster.fragments(FORMAT)
    if process and process.image:
        if first_argument(process) is None:
            # Of the images' start scripts, only Bitnami's passes voters, and only since Kafka 4.
            is_bitnami = "bitnami" in process.image.text and node.workload.release >= (4,)
            voters = process.variable("KAFKA_INITIAL_CONTROLLERS")
            roles = process.variable("KAFKA_CFG_PROCESS_ROLES", "KAFKA_PROCESS_ROLES")
            if is_bitnami and voters and roles:
                yield voters, ""
            return
        own = process.restart(None) if process.restart else ()
        commands = [found for command in own for found in tool(command)]
    paths = [word.text for word in process.argv] if process else [node.place.file]
    for command in commands:
        settings = command.document.settings
        if command.fragment == FORMAT and command.workload.name in map(basename, paths):
            yield settings[FORMAT], settings[CLUSTER_ID].text
