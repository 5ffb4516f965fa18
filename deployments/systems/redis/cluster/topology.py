"""The masters and replicas of a Redis Cluster, from nodes.conf or the command that creates it."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import zip_longest

from attrs import evolve, frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import ContradictionError, Diagnostic, InputError, Place
from splitbrain.configuration.rules import runner
from splitbrain.configuration.rules.assumptions import UNSETTLED
from splitbrain.configuration.settings import Guess, Setting
from splitbrain.systems.redis.cluster import mentions
from splitbrain.systems.redis.data import bounded
from splitbrain.systems.redis.roles import Address
from splitbrain.systems.redis.settings import (
    ADDED_REPLICA,
    HOSTS,
    MASTERS,
    MEMBER,
    REPLICAS,
    is_placeholder,
    named,
    number,
    words,
)
from splitbrain.traces.wording.scope import amount


@frozen
class ClusterMember:
    """A node of the cluster. `master` is the id of its master, or "-"."""

    id: str
    address: Address
    name: str
    place: Place
    flags: tuple[str, ...] = ()
    master: str = "-"
    epoch: str = ""
    slots: tuple[str, ...] = ()

    @property
    def owns_slots(self) -> bool:
        """Whether it is a voting master."""
        return self.master == "-" and any(not slot.startswith("[") for slot in self.slots)


@frozen
class ClusterShape:
    """The shape of a cluster, as far as it is known. Each shard lists its master first."""

    source: Node
    place: Place
    rule: str = ""
    masters: int | None = None
    replicas: int | None = None
    shards: tuple[tuple[ClusterMember, ...], ...] = ()
    assumptions: tuple[str, ...] = ()


def members(node: Node) -> list[ClusterMember]:
    """Return the members that nodes.conf or command output lists."""
    found = []
    for line in named(node, MEMBER):
        id, endpoint, flags, master, epoch, slots = words(line)
        address, _, rest = endpoint.partition(",")
        hostname = rest.partition(",")[0]
        address = address.partition("@")[0]
        member = ClusterMember(
            id, _address(address), hostname or address, line.place, (*flags.split(","),)
        )
        found.append(evolve(member, master=master, epoch=epoch, slots=tuple(slots.split())))
    return found


def _address(text: str) -> Address:
    host, colon, port = text.lower().rpartition(":")
    return (host, port) if colon else (port, "6379")


def topologies(nodes: Sequence[Node]) -> list[ClusterShape]:
    """Return the clusters that nodes describe. A running cluster's own view takes precedence."""
    _reject_copies(nodes)
    if running := _running(nodes):
        return running
    servers = [node for node in nodes if not node.fragment]
    count = len(servers) if all(node.count for node in servers) else 0
    if creations := _creations(nodes):
        added = [line for node in nodes for line in named(node, ADDED_REPLICA)]
        later = [line for node in nodes for line in named(node, mentions.LATER) if line.value]
        return [_with_spare(s, len(servers), later) for s in _creatable(creations, count, added)]
    # The state files beside all settings files only show that the nodes were once started.
    if len(servers) < 3 and (empty := next(filter(members, nodes), None)):
        message = "no node has slots, so the cluster has not been created"
        raise InputError(empty.place, message, "Run redis-cli --cluster create first.")
    return list(_mentioned(nodes, servers[0], count)) if servers else []


def _running(nodes: Sequence[Node]) -> list[ClusterShape]:
    """Return each cluster that has slots, from the list of its members with the highest epoch."""
    listed = [node for node in nodes if any(member.owns_slots for member in members(node))]
    listed.sort(key=lambda node: -max(int(member.epoch or 0) for member in members(node)))
    found = []
    seen: set[str] = set()
    for node in listed:
        ids = {member.id for member in members(node)}
        if seen.isdisjoint(ids):
            found.append(_listed(node))
        seen |= ids
    return found


def _creations(nodes: Sequence[Node]) -> list[Node]:
    """Return the first node with each distinct command that creates a cluster, last command first."""
    distinct = {}
    for node in reversed(nodes):
        if named(node, REPLICAS):
            lines = named(node, HOSTS, MASTERS, REPLICAS)
            distinct[tuple(frozenset(words(line)) for line in lines)] = node
    return list(distinct.values())


def _creatable(
    creations: list[Node], servers: int, added: Sequence[Setting]
) -> Iterator[ClusterShape]:
    """Yield the clusters of the commands that redis-cli accepts, or of all if it accepts none."""
    working = [node for node in creations if not _is_rejected(node)] or creations
    guesses = [
        Guess(
            f"another command creates the cluster, which the one at {node.place} fails to do",
            "members/created-elsewhere",
        )
        for node in creations
        if node not in working
    ]
    for node in reversed(working):
        shape = _with_added(_planned(node, servers), added)
        yield evolve(shape, assumptions=(*shape.assumptions, *guesses))


def _mentioned(nodes: Sequence[Node], source: Node, servers: int) -> Iterator[ClusterShape]:
    """Yield the clusters of the commands that are only mentioned, as in a README."""
    for line, replicas, masters in mentions.shapes(nodes, servers):
        if masters:
            bounded(masters, line.place)
        notes = (f"the cluster is created by the command at {line.place}",)
        yield ClusterShape(
            source, line.place, "--cluster-replicas", masters, replicas, assumptions=notes
        )


def _is_rejected(node: Node) -> bool:
    """Whether redis-cli refuses a creation for too few nodes, so that it has no effect."""
    settings = node.document.settings
    hosts = words(settings[HOSTS]) if HOSTS in settings and MASTERS not in settings else ()
    resolved = bool(hosts) and not any(map(is_placeholder, hosts))
    return resolved and len(hosts) < 3 * (number(settings[REPLICAS]) + 1)


def _reject_copies(nodes: Sequence[Node]) -> None:
    """Raise ContradictionError if the nodes.conf of several nodes gives them one id."""
    owners: dict[str, ClusterMember] = {}
    for node in nodes:
        if not node.place.file.endswith(".conf"):
            continue
        for own in members(node):
            if "myself" not in own.flags:
                continue
            first = owners.setdefault(own.id, own)
            if first.place.file != own.place.file:
                message = "several nodes have the same id; delete the copies of nodes.conf"
                raise ContradictionError(message, own.place, first.place)


def _with_added(shape: ClusterShape, lines: Sequence[Setting]) -> ClusterShape:
    """Add the replicas that the script which creates a cluster of masters then gives to `add-node`."""
    added = {line.text: line.place for line in lines if line.place.file == shape.place.file}
    if shape.replicas or not (shape.shards and added):
        return shape
    joined = [ClusterMember(text, _address(text), text, place) for text, place in added.items()]
    count = len(shape.shards)
    return evolve(
        shape,
        rule=f"{amount(count, 'masters')}, and {amount(len(joined), 'replicas')} from add-node",
        replicas=len(joined) // count,
        shards=tuple((*shard, *joined[at::count]) for at, shard in enumerate(shape.shards)),
        assumptions=(*shape.assumptions, "add-node gives each master a replica in turn"),
    )


def _with_spare(shape: ClusterShape, servers: int, later: Sequence[Setting]) -> ClusterShape:
    """Take the nodes that a cluster of masters leaves out for replicas, if a command attaches some."""
    masters = len(shape.shards)
    if shape.replicas or not (later and 0 < 2 * masters <= servers):
        return shape
    guess = Guess(
        f"{later[0].place} gives each master an equal share of the other nodes",
        "members/even-replicas",
    )
    return evolve(
        shape,
        rule=f"{amount(masters, 'masters')} among {amount(servers, 'nodes')}",
        replicas=servers // masters - 1,
        shards=(),
        assumptions=(*shape.assumptions, guess),
    )


def _listed(node: Node) -> ClusterShape:
    listed = members(node)
    bounded(len(listed), node.place)
    alive = [member for member in listed if not {"fail", "noaddr"} & set(member.flags)]
    shards = tuple(
        (master, *(member for member in alive if member.master == master.id))
        for master in sorted(listed, key=lambda member: member.name)
        if master.owns_slots
    )
    return ClusterShape(node, node.place, "the list of members", len(shards), shards=shards)


def _planned(node: Node, servers: int) -> ClusterShape:
    settings = node.document.settings
    place = settings[REPLICAS].place
    replicas = bounded(number(settings[REPLICAS]), place)
    if masters := settings.get(MASTERS):
        if not bounded(number(masters), masters.place):
            raise InputError(masters.place, "the cluster has no master with slots")
        notes = ("the other nodes are replicas, evenly distributed",) if node.fragment else ()
        return ClusterShape(
            node, masters.place, "the cluster's size", number(masters), replicas, (), notes
        )
    hosts = settings[HOSTS]
    # A placeholder without a port may stand for any number of nodes.
    unresolved = [host for host in words(hosts) if is_placeholder(host)]
    # So may one with a port, if the command would fail otherwise.
    enough = not unresolved or len(words(hosts)) >= 3 * (replicas + 1)
    if words(hosts) and enough and all(re.search(r":[\w${}]+$", host) for host in unresolved):
        return _created(node, hosts, replicas)
    if (count := servers // (replicas + 1)) < 3:
        return ClusterShape(node, place, "--cluster-replicas", None, replicas)
    note = f"the cluster is created from all {servers} nodes"
    return ClusterShape(node, place, "--cluster-replicas", count, replicas, (), (note,))


def _created(node: Node, hosts: Setting, replicas: int) -> ClusterShape:
    """Assign roles as redis-cli does: masters from each host in turn, replicas on other hosts."""
    total = bounded(len(words(hosts)), hosts.place)
    rule = f"{amount(total, 'nodes')} with --cluster-replicas {replicas}"
    if (count := total // (replicas + 1)) < 3:
        raise InputError(
            hosts.place, f"{rule} make {amount(count, 'masters')}, but redis-cli needs at least 3"
        )
    by_host: dict[str, list[ClusterMember]] = {}
    for text in words(hosts):
        member = ClusterMember(text, _address(text), text, hosts.place)
        by_host.setdefault(member.address[0], []).append(member)
    ordered = [member for row in zip_longest(*by_host.values()) for member in row if member]
    masters = ordered[:count]
    rest = ordered[count:]

    def assign(shift: int) -> tuple[tuple[ClusterMember, ...], ...]:
        rotated = rest[shift:] + rest[:shift]
        return tuple((master, *rotated[at::count]) for at, master in enumerate(masters))

    def spread(shards: Sequence[Sequence[ClusterMember]]) -> int:
        return sum(len({member.address[0] for member in shard}) for shard in shards)

    shards = max(map(assign, range(count)), key=spread)
    shared = replicas and 1 < len(by_host) < total
    notes = ("redis-cli places replicas on other hosts than their masters",) if shared else ()
    return ClusterShape(node, hosts.place, rule, count, replicas, shards, notes)


@runner.rule(UNSETTLED)
def cluster_is_unsettled(topology: ClusterShape) -> Iterator[Diagnostic]:
    """A failure, a migration or a conflict of epochs is under way at the time of the output."""
    listed = members(topology.source)
    epochs = Counter(member.epoch for member in listed if member.owns_slots and member.epoch)
    for member in listed:
        for applies, problem in (
            (member.owns_slots and epochs[member.epoch] > 1, f"shares configEpoch {member.epoch}"),
            ({"fail", "fail?"} & set(member.flags), "is marked as failing"),
            (any(slot.startswith("[") for slot in member.slots), "is migrating a slot"),
        ):
            if applies:
                yield Diagnostic(
                    "redis/cluster-state", "warning", member.place, f"{member.name} {problem}"
                )
