"""What the files say about a Kafka cluster: its servers, topics, voters, storage and placement."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from math import ceil

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.conclusions import Membership
from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError
from splitbrain.configuration.grouping.machines import machine_among
from splitbrain.configuration.process import Storage
from splitbrain.configuration.rules.pitfalls import by_name, plain
from splitbrain.configuration.rules.quorum import Member, is_local, parse_address
from splitbrain.configuration.schema import Value, derived
from splitbrain.configuration.settings import require_variables
from splitbrain.configuration.system import Values
from splitbrain.systems.kafka.charts import CHART
from splitbrain.systems.kafka.confluent import CONFLUENT
from splitbrain.systems.kafka.fragments import (
    OUTPUT,
    QUORUM,
    SERVERS,
    TOPIC,
    TOPIC_CONFIG,
    image_topics,
)
from splitbrain.systems.kafka.releases import ReleaseRange, releases
from splitbrain.systems.kafka.settings import (
    BOOTSTRAP,
    FACTOR,
    ID,
    INTERNAL_FACTORS,
    LOG_DIR,
    LOG_DIRS,
    METADATA_DIR,
    MIGRATION,
    RACK,
    ROLES,
    SCHEMA,
    VOTERS,
    ZOOKEEPER,
    is_server_file,
    literal,
    node_id,
    parse_voters,
    validate,
)
from splitbrain.systems.kafka.strimzi import STRIMZI

#: The static voters that each node lists, by their ids.
VoterLists = Mapping[Node, Mapping[int, Member]]


@frozen
class KafkaFacts:
    """A cluster's servers by role. A combined node is both a broker and a controller."""

    #: All nodes, including topics, clients and pasted output.
    cluster: Cluster
    servers: tuple[Node, ...]
    brokers: tuple[Node, ...]
    controllers: tuple[Node, ...]
    releases: ReleaseRange

    @property
    def kraft(self) -> bool:
        """Whether the cluster runs without ZooKeeper."""
        return any(literal(node, ROLES) for node in self.servers)

    @property
    def mode(self) -> str:
        """The mechanism that elects the controller; empty if the files do not say."""
        connected = any(SCHEMA.find(node, ZOOKEEPER) for node in self.servers)
        return "KRaft" if self.kraft else "ZooKeeper" if connected else ""

    @property
    def complete(self) -> bool:
        """Whether the files run every server, as opposed to those of one host."""
        return bool(self.servers) and all(
            node.count
            and len(_addresses(node, VOTERS, BOOTSTRAP)) <= len(self.controllers)
            and (len(self.servers) > 1 or len(_remote_zookeepers(node)) < 2)
            for node in self.servers
        )

    @property
    def is_local(self) -> bool:
        """Whether it is one file whose only controller is itself, or is on localhost like ZooKeeper."""
        peers = {a for node in self.servers for a in _addresses(node, VOTERS, BOOTSTRAP, ZOOKEEPER)}
        alone = len(self.brokers) == 1 and not self.brokers[0].count
        own = self.brokers == self.controllers and any(literal(n, VOTERS) for n in self.brokers)
        return alone and len(peers) == 1 and (own or is_local(parse_address(min(peers))[0]))

    @property
    def size(self) -> int:
        """The fewest brokers that the files imply: combined nodes stand for all their voters."""
        combined = self.controllers if set(self.controllers) <= set(self.brokers) else ()
        return max((len(self.brokers), *(len(_addresses(node, VOTERS)) for node in combined)))

    @property
    def is_single(self) -> bool:
        """Whether there is one broker, and no sign of others outside the files."""
        if len(self.brokers) != 1:
            return False
        factors = filter(None, (SCHEMA.find(node, FACTOR) for node in self.cluster.nodes))
        return self.complete or (self.is_local and all(factor.text == "1" for factor in factors))

    @property
    def sets_default_factor(self) -> bool:
        """Whether the files set the replication factor of automatically created topics."""
        return any(SCHEMA.find(node, FACTOR) for node in self.factor_sources)

    @property
    def factor_sources(self) -> tuple[Node, ...]:
        """The nodes that give automatically created topics their replication factor.

        Since 4.3, a broker that sets none leaves the choice to the active controller.
        """
        explicit = tuple(node for node in self.brokers if SCHEMA.find(node, FACTOR))
        if self.releases.oldest < (4, 3) or not self.controllers or explicit == self.brokers:
            return self.brokers
        return explicit + self.controllers

    @property
    def has_elr(self) -> bool:
        """Whether eligible leader replicas are on by default."""
        return self.kraft and self.releases.oldest >= (4, 1)

    @property
    def has_quorum(self) -> bool:
        """Whether the cluster uses KRaft controllers, or is migrating to them."""
        migrating = any(literal(node, MIGRATION).lower() == "true" for node in self.servers)
        return self.kraft or migrating or bool(self.fragments(QUORUM))

    def fragments(self, *kinds: str) -> list[Node]:
        """Return the fragments of these kinds."""
        return [node for node in self.cluster.nodes if node.fragment in kinds]


@frozen(kw_only=True)
class KraftFacts:
    """A controller quorum. With `--nodes`, its voters are not read and the collections are empty."""

    #: The last pasted output of kafka-metadata-quorum, whose voters replace those in the files.
    status: Node | None
    lists: VoterLists
    #: The ids in any of those lists, in ascending order.
    ids: Sequence[int]
    members: Sequence[Member]
    size: int
    #: Where the voters are listed.
    place: Place


def read_facts(cluster: Cluster) -> KafkaFacts:
    """Sort the servers by role. Raises InputError if one would not start."""
    servers = tuple(
        node
        for node in cluster.servers
        if node.process or node.volume or is_server_file(node.document.settings)
    )
    owners: dict[int | None, list[Node]] = defaultdict(list)
    for node in servers:
        validate(node)
        id = node_id(node)
        other = next((each for each in owners[id] if _both_run(node, each, servers)), None)
        if id is not None:
            owners[id].append(node)
        if other:
            message = f"two nodes have the id {id}, so only one of them can join the cluster"
            place = SCHEMA.value(node, ID).place or node.place
            raise InputError(place, message, "Give each node its own id.", (other.place,))
    if len({node.workload.name for node in servers if is_adrift(node)}) > 1:
        message = f"these brokers have neither {ZOOKEEPER} nor {ROLES}, so they form no cluster"
        place = next(filter(is_adrift, servers)).place
        raise InputError(place, message, "Give all the same ZooKeeper servers or controllers.")
    roles = {node: SCHEMA.value(node, ROLES).value or ("broker",) for node in servers}
    return KafkaFacts(
        cluster,
        servers,
        tuple(node for node in servers if "broker" in roles[node]),
        tuple(node for node in servers if "controller" in roles[node]),
        releases(cluster.nodes),
    )


def _both_run(node: Node, other: Node, servers: Sequence[Node]) -> bool:
    """Whether two servers with one id run side by side, and are not two versions of a file."""
    pair = node, other
    if all(each.count or _host_folder(each) for each in pair):
        return True
    if node.count or other.count or literal(node, ROLES) != literal(other, ROLES):
        return False
    machines = {_machine(each) for each in pair} - {""}
    alike = (each for each in servers if literal(each, ROLES) == literal(node, ROLES))
    # Files that are numbered 1, 2 and 2 are not copies of one template.
    return len(machines) > 1 or len({*map(node_id, alike)} - {None}) > 1


def read_topics(cluster: KafkaFacts) -> Iterator[Node]:
    """Yield the topics that the files show, with later changes applied."""
    topics = cluster.fragments(TOPIC) + [t for node in cluster.brokers for t in image_topics(node)]
    changes = cluster.fragments(TOPIC_CONFIG)
    names = {topic.workload.name for topic in topics}
    for topic in topics + [change for change in changes if change.workload.name not in names]:
        settings = dict(topic.document.settings)
        for change in changes:
            if change.workload.name == topic.workload.name:
                settings |= change.document.settings
        yield evolve(topic, document=evolve(topic.document, settings=settings))


def read_quorum(cluster: KafkaFacts, given: Values) -> KraftFacts:
    """Raises InputError if the voters are unknown or invalid, so `read_facts` leaves them out."""
    status = cluster.fragments(QUORUM)[-1:]
    lists = {} if "nodes" in given else _voter_lists(cluster, status or cluster.servers)
    voters = dict(sorted({i: m for own in lists.values() for i, m in own.items()}.items()))
    members = [] if "nodes" in given else list(voters.values()) or _dynamic_voters(cluster)
    return KraftFacts(
        status=status[0] if status else None,
        lists=lists,
        ids=list(voters),
        members=members,
        size=given.get("nodes", len(members)),
        place=members[0].location if members else cluster.cluster.place,
    )


def _voter_lists(cluster: KafkaFacts, nodes: Sequence[Node]) -> VoterLists:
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


def membership(node: Node) -> Membership:
    """Group servers by their controllers, or by their ZooKeeper servers and chroot."""
    if node.document.format in (STRIMZI, CHART, CONFLUENT) and (kafka := node.document.workload):
        return Membership(cluster=kafka.name, tokens=frozenset({str(kafka.place)}))
    output = frozenset({node.place.file} if node.document.format == OUTPUT else ())
    if node.fragment:
        return Membership(peers=frozenset(_addresses(node, SERVERS)), tokens=output)
    id = node_id(node)
    adrift = {f"adrift {node.place.file}"} if is_adrift(node) else set()
    return Membership(
        name="" if id is None else f"{id} {_host_folder(node)}".strip(),
        peers=frozenset((*_addresses(node, VOTERS, BOOTSTRAP), *_remote_zookeepers(node))),
        tokens=output | _zookeepers(node) | _expects_others(node) | adrift,
        machine=_machine(node),
    )


def _machine(node: Node) -> str:
    lists = (plain(by_name(node, name)) for name in ("advertised.listeners", "listeners"))
    listeners = ",".join(lists)
    return machine_among(node, listeners.split(","))


def is_adrift(node: Node) -> bool:
    """Whether a container has an id of its own, but nothing that it could join."""
    id = SCHEMA.find(node, ID)
    known = node.image and node.image.complete and id and id.form != "image"
    return bool(known) and not any(SCHEMA.find(node, n) for n in (ZOOKEEPER, ROLES, VOTERS))


def _expects_others(node: Node) -> set[str]:
    """Return a token for a container that is its own only voter, but needs several brokers."""
    factors = (literal(node, name) for name in (FACTOR, INTERNAL_FACTORS[0]))
    alone = re.fullmatch(rf"{node_id(node)}@[^,]+", literal(node, VOTERS))
    several = any(factor.isdecimal() and factor != "1" for factor in factors)
    return {f"lone voter {node.place.file}"} if node.count and alone and several else set()


def _host_folder(node: Node) -> str:
    """Return the numbered folder, such as broker2, or the numbered name of a broker's file."""
    if not node.count and (
        file := re.search(r"(?:^|/)(server[-_]?\d\.properties)$", node.place.file)
    ):
        # The same ids in other folders or in other files mark variants.
        return file[1] if literal(node, ID) == "0" and "0" not in file[1] else ""
    match = re.search(
        r"(?:^|/)((?:[bhkn]|broker|host|kafka|node|server)[-_]?\d{1,3})/(?:[a-z]+/)*server\.properties$",
        node.place.file,
    )
    return match[1] if match and _remote_zookeepers(node) else ""


def _addresses(node: Node, *names: str) -> set[str]:
    texts = [setting.text for name in names if (setting := SCHEMA.find(node, name))]
    entries = [entry for text in texts for entry in text.split(",") if entry.strip()]
    return {":".join(parse_address(entry)) for entry in entries}


def _zookeepers(node: Node) -> set[str]:
    chroot = literal(node, ZOOKEEPER).partition("/")[2].strip("/")
    return {f"{re.sub(':$', ':2181', address)}/{chroot}" for address in _addresses(node, ZOOKEEPER)}


def _remote_zookeepers(node: Node) -> set[str]:
    """Return the ZooKeeper servers that are machines, not services of the deployment."""
    hosts = {address: parse_address(address)[0] for address in _zookeepers(node)}
    return {
        address
        for address, host in hosts.items()
        if ("." in host or not node.contained) and ".svc" not in host and not is_local(host)
    }


def ephemeral(nodes: Sequence[Node], metadata: bool = False) -> Value:
    """Return whether some node restarts without its partitions, or without its metadata log."""
    for node in nodes:
        for found in _storages(node, metadata=metadata):
            if found.kind == "ephemeral":
                return derived(True, f"the log is on {found.description}", found.place)
    return derived(False, "the files show no ephemeral storage")


def _storages(node: Node, *, metadata: bool) -> list[Storage]:
    if node.volume or node.contained:
        return [*map(node.storage, directories(node, metadata))]
    with suppress(InputError):  # The rules about storage meet the same error, and report it.
        return [*map(node.host_storage, directories(node, metadata))]
    return []


def directories(node: Node, metadata: bool = False) -> list[str]:
    """Return the directories of a server's partitions, or of its metadata log."""
    names = [LOG_DIRS, LOG_DIR]
    if metadata:
        names.insert(0, METADATA_DIR)
    for name in names:
        setting = SCHEMA.find(node, name)
        if setting and setting.missing and re.fullmatch(r"/[^$,]+/[^/,]+", setting.text):
            # An unresolved last component, such as the pod's name, stays on the same volume.
            return [setting.text]
        if paths := SCHEMA.value(node, name).value:
            return list(paths[:1] if metadata else paths)
    raise InputError(node.place, f"{LOG_DIR} is empty, so Kafka does not start")


def replicas_per_host(brokers: Sequence[Node], factor: int) -> int:
    """Return the most replicas of a partition on one host or rack; 0 if none are placed apart."""
    racks = Counter(literal(node, RACK) for node in brokers)
    hosts = Counter(node.workload.host for node in brokers)
    per_rack = factor
    counts = [0]
    if len(racks) > 1 and "" not in racks:
        # Kafka gives each rack a replica before any gets a second.
        balanced = len(set(racks.values())) == 1
        per_rack = ceil(factor / len(racks)) if balanced else max(1, factor - len(racks) + 1)
        counts.append(min(per_rack, max(racks.values())))
    if len(hosts) > 1:
        for host in hosts.keys() - {""}:
            here = {literal(node, RACK) for node in brokers if node.workload.host == host}
            counts.append(min(factor, hosts[host], per_rack * len(here)))
    return max(counts)
