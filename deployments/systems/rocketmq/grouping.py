"""Which brokers and controllers form a cluster. `facts.py` divides a cluster into its checks."""

import re
from collections.abc import Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Membership
from splitbrain.configuration.grouping.machines import is_machine, machine_among
from splitbrain.configuration.grouping.proximity import folder, nearest
from splitbrain.configuration.rules.quorum import parse_address
from splitbrain.configuration.sources import variant_of
from splitbrain.configuration.system import Grouping
from splitbrain.systems.rocketmq.facts import group_key, kind, layout_of, ledger_of
from splitbrain.systems.rocketmq.settings import (
    CONTROLLER_MODE,
    CONTROLLER_PEERS,
    ID,
    PEERS,
    RocketmqServer,
)

_CONTROLLERS = ("controllerAddr", CONTROLLER_PEERS, "jRaftControllerRPCAddr")
_SELF_IDS = ("dLegerSelfId", "controllerDLegerSelfId", "jRaftServerId")


def membership(node: Node) -> Membership:
    """Servers join by the machines of their quorum, or else by their group's name and ports."""
    server = RocketmqServer(node)
    cluster, name = group_key(server)
    group = f"{cluster} {name}"
    by_name = {f"{group} {layout_of(server)}"} if name else set()
    quorum = _machines(server, PEERS, *_CONTROLLERS)
    tokens = {ledger_of(server)} - {""}
    if name and node.workload.scope:
        tokens.add(f"{group} {node.workload.scope}")
    if len(quorum) > 1:
        # Two clusters in host1/ to host6/ usually have the same ports and names of groups.
        peers = quorum
        tokens |= by_name if server.written(PEERS) else set()
    else:
        peers = by_name
        tokens |= _ports(server)
    registered = {f"{key} {ns}" for key in by_name for ns in _machines(server, "namesrvAddr")}
    return Membership(
        f"{server.written('dLegerGroup') or group} {_identity(server)}",
        peers=frozenset(peers),
        tokens=frozenset(tokens),
        cluster_ids=frozenset(quorum or registered),
        machine=machine_among(node, [server.written("brokerIP1")]),
    )


def _identity(server: RocketmqServer) -> str:
    """Return what tells a server from the others of its group."""
    written = "".join(map(server.written, _SELF_IDS)) or server.written(ID) or "0"
    if server.written(CONTROLLER_MODE).lower() != "true":
        return written
    # The controller assigns the ids, so host1/broker.conf and host2/broker.conf may be equal.
    # Files whose controllers are local are for one machine, where each broker needs its own port.
    elsewhere = server.node.document.file if _machines(server, *_CONTROLLERS) else ""
    return f"{written} {server.written('brokerIP1') or elsewhere} {server.written('listenPort')}"


def _machines(server: RocketmqServer, *names: str) -> set[str]:
    """Return the addresses in these lists that mean the same in the files of every host."""
    found = set()
    for name in names:
        for entry in re.findall(r"[^;,\s]+", server.written(name)):
            address = entry.partition("-")[2] if name in (PEERS, CONTROLLER_PEERS) else entry
            host, port = parse_address(address)
            if port and is_machine(server.node, host):
                found.add(f"{host}:{port}")
    return found


def _ports(server: RocketmqServer) -> set[str]:
    return {*re.findall(r":([0-9]+)", " ".join(map(server.written, _CONTROLLERS)))}


def grouping(nodes: Sequence[Node], shared: Grouping) -> list[list[Node]]:
    """Give the brokers that found no controllers the nearest quorum that fits, if there is one."""
    groups = shared(nodes)
    quorums = [group for group in groups if _kinds(group) == {"controller"}]
    for brokers in [group for group in groups if _kinds(group) == {"broker"}]:
        found = nearest(brokers, (quorum for quorum in quorums if _may_control(quorum, brokers)))
        if len(found) == 1:
            found[0].extend(brokers)
            brokers.clear()
    # The first node names the kind of the deployment.
    return [sorted(group, key=nodes.index) for group in groups if group]


def _kinds(group: Sequence[Node]) -> set[str]:
    return {kind(RocketmqServer(node)) for node in group if not node.fragment} - {""}


def _may_control(quorum: Sequence[Node], brokers: Sequence[Node]) -> bool:
    if variant_of(quorum[0].place.file) != variant_of(brokers[0].place.file):
        return False
    controller = RocketmqServer(quorum[0])
    broker = RocketmqServer(brokers[0])
    listed = _machines(controller, *_CONTROLLERS)
    wanted = _machines(broker, *_CONTROLLERS)
    if listed & wanted:
        return True  # brokers/host1/ and controllers/host1/ are not siblings.
    # In host1/, the broker has the controllers' DNS names, and the controller their IP addresses.
    beside = folder(quorum).parent == folder(brokers).parent
    return beside and bool(listed or wanted) and bool(_ports(controller) & _ports(broker))
