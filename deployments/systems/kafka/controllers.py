"""The check of a cluster's KRaft controller quorum."""

from collections import Counter
from collections.abc import Mapping, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import (
    ContradictionError,
    Diagnostic,
    InputError,
    UnknownValueError,
)
from splitbrain.configuration.health import facts_of
from splitbrain.configuration.rules.quorum import Member, is_local, parse_address, voter_warnings
from splitbrain.configuration.schema import derived
from splitbrain.configuration.settings import require_variables
from splitbrain.configuration.system import CheckSpec, Values
from splitbrain.models.systems.kafka.facts import KafkaFacts, ephemeral
from splitbrain.models.systems.kafka.fragments import KRAFT_VERSION, QUORUM
from splitbrain.models.systems.kafka.scenarios import SEARCHED
from splitbrain.models.systems.kafka.settings import (
    BOOTSTRAP,
    ID,
    MIGRATION,
    ROLES,
    SCHEMA,
    VOTERS,
    literal,
    node_id,
    parse_voters,
)
from splitbrain.models.systems.kafka.state import quorum_health

_Lists = Mapping[Node, Mapping[int, Member]]


def has_quorum(cluster: KafkaFacts) -> bool:
    """Whether the cluster uses KRaft controllers, or is migrating to them."""
    migrating = any(literal(node, MIGRATION).lower() == "true" for node in cluster.servers)
    return cluster.kraft or migrating or bool(cluster.fragments(QUORUM))


def quorum_check(cluster: KafkaFacts, given: Values) -> CheckSpec:
    """Return the check of the model `kraft`."""
    status = cluster.fragments(QUORUM)[-1:]
    lists = {} if "nodes" in given else _voter_lists(cluster, status or cluster.servers)
    voters = dict(sorted({i: m for own in lists.values() for i, m in own.items()}.items()))
    members = [] if "nodes" in given else list(voters.values()) or _dynamic_voters(cluster)
    count = given.get("nodes", len(members))
    place = members[0].location if members else cluster.cluster.place
    parameters = {"nodes": derived(count, "the controllers that vote", place)}
    unlisted = members and not voters and SCHEMA.find(cluster.servers[0], BOOTSTRAP)
    assumptions = (
        ("the controllers that the files show are the dynamic quorum",) if unlisted else ()
    )
    if count == 1:
        single = "a single controller: while it is down, no partition can change its leader"
        message = "several brokers depend on one controller: while it is down, none fails over"
        shared = Diagnostic("kraft/one-controller", "warning", place, message, "Run 3 controllers.")
        found = (shared,) if len(cluster.brokers) > 1 else ()
        return CheckSpec(
            "kraft", place, parameters, single=single, assumptions=assumptions, diagnostics=found
        )
    parameters["version"] = cluster.releases.value(cluster.releases.rules(("4.0", "3.7", "2.8"))[0])
    parameters["per_host"] = derived(_per_host(cluster, members), "the controllers' hosts", place)
    for node in status:
        feature = int(node.document.settings[KRAFT_VERSION].text)
        parameters["kraft_version"] = derived(feature, "the voters' directory ids", node.place)
    if "ephemeral" not in given:
        parameters["ephemeral"] = ephemeral(cluster.controllers, metadata=True)
    if odd := next((own for own in lists.values() if own.keys() != voters.keys()), None):
        where = next(iter(odd.values())).location
        parameters["voter_lists"] = derived(_encode(lists, list(voters)), VOTERS, where)
    hosts = tuple(member.host for member in members)
    return CheckSpec(
        "kraft",
        place,
        parameters,
        subject=f"{count} controllers",
        assumptions=assumptions,
        diagnostics=tuple(voter_warnings(members, "controllers")),
        hosts=hosts if len(set(hosts)) == count else (),
        health=quorum_health(facts_of(cluster.cluster), count),
    )


def _voter_lists(cluster: KafkaFacts, nodes: Sequence[Node]) -> _Lists:
    """Return each node's static voters. Raises InputError if they contradict its role."""
    lists = {}
    for node in nodes:
        if not ((setting := SCHEMA.find(node, VOTERS)) and setting.text.strip()):
            continue
        if not all(
            entry.partition("@")[0].strip().isdecimal() for entry in setting.text.split(",")
        ):
            require_variables([setting])
        lists[node] = parse_voters(setting)
        id = node_id(node)
        roles = literal(node, ROLES)
        if roles and id is not None and (id in lists[node]) != (node in cluster.controllers):
            verb = "names" if id in lists[node] else "does not name"
            message = f"{ID} is {id} and {ROLES} is {roles}, but {VOTERS} {verb} it"
            fix = "List all controllers and no other node."
            raise InputError(setting.place, f"{message}: Kafka does not start", fix)
    # A broker does not vote, so its list counts only if no controller's is given.
    return {node: own for node, own in lists.items() if node in cluster.controllers} or lists


def _dynamic_voters(cluster: KafkaFacts) -> list[Member]:
    """Return the voters of a quorum that an operator or the metadata log defines."""
    node = (cluster.controllers or cluster.cluster.nodes)[0]
    if cluster.controllers and (cluster.complete or cluster.is_local):
        return [Member("", "", (n.workload.replicas or n).place) for n in cluster.controllers]
    servers = SCHEMA.value(node, BOOTSTRAP)
    place = servers.place or node.place
    if servers.value:
        return [Member(*parse_address(address), place) for address in servers.value]
    fix = "Give the output of kafka-metadata-quorum.sh describe --status, or use --set nodes=N."
    raise UnknownValueError(place, f"{VOTERS} is not set, so the voters are unknown", fix)


def _encode(lists: _Lists, ids: Sequence[int]) -> str:
    """Return differing lists as the model's `voter_lists`."""
    by_id = {node_id(node): own for node, own in lists.items()}
    if len(ids) > SEARCHED or set(by_id) != set(ids) or len(by_id) != len(lists):
        places = dict.fromkeys(member.location for own in lists.values() for member in own.values())
        raise ContradictionError(f"{VOTERS} differs; it must be the same on every node", *places)
    return "/".join("+".join(str(ids.index(voter) + 1) for voter in by_id[id]) for id in ids)


def _per_host(cluster: KafkaFacts, members: Sequence[Member]) -> int:
    """Return the most voters on one host, or 0 unless the files place them on several."""
    pinned = Counter(node.workload.host for node in cluster.controllers)
    listed = Counter(member.host for member in members if not is_local(member.host))
    if len(pinned) > 1 and members:
        return max(count for host, count in pinned.items() if host)
    return max(listed.values()) if 1 < len(listed) < listed.total() else 0
