"""The addresses and directories of brokers and controllers."""

import re
from collections.abc import Iterator

from splitbrain.configuration.cluster import Cluster
from splitbrain.configuration.facts import Address, Facts
from splitbrain.configuration.rules.pitfalls import amount, by_name, plain
from splitbrain.configuration.rules.quorum import parse_address
from splitbrain.configuration.system import Values
from splitbrain.systems.rocketmq.facts import directories, kind, modes, read_facts
from splitbrain.systems.rocketmq.settings import (
    CONTROLLER_PEERS,
    DLEDGER_MODE,
    JRAFT_PEERS,
    PEERS,
    ROLE,
    RocketmqServer,
)
from splitbrain.traces.characters import printable

_REPLICATION = ("haMasterAddress", "brokerIP2", "listenPort", "haListenPort")
_QUORUM = (PEERS, CONTROLLER_PEERS, JRAFT_PEERS, "dLegerSelfId", "controllerDLegerSelfId")


def facts(cluster: Cluster, given: Values) -> Iterator[Facts]:
    """Yield the facts about each server. Brokers without a name belong to no group."""
    found = read_facts(cluster, given)
    for group in (*found.broker_groups, *found.controller_groups):
        slaves = any(server.written(ROLE) == "SLAVE" for server in group.servers)
        for server in group.servers:
            listeners, advertised, peers = _replication(server) if slaves else ((), (), ())
            used: tuple[str, ...] = _REPLICATION if slaves else ()
            if kind(server) == "controller" or DLEDGER_MODE in modes(server):
                listeners, advertised, peers = _quorum(server)
                used = _QUORUM
            name = printable(group.name)
            yield Facts(
                server.node,
                listeners,
                (),
                advertised,
                peers,
                directories=tuple(directories(server)),
                group=name,
                address_settings=tuple(by_name(server.node, key) for key in used),
            )


_Addresses = tuple[tuple[Address, ...], tuple[Address, ...], tuple[Address, ...]]


def _replication(server: RocketmqServer) -> _Addresses:
    """Slaves replicate from the master's brokerIP2, at its listenPort + 1."""
    slave = server.written(ROLE) == "SLAVE"
    line = by_name(server.node, "listenPort")
    setting = by_name(server.node, "haMasterAddress" if slave else "brokerIP2")
    if not (setting and plain(setting)):
        return (), (), ()
    if slave:
        return (), (), (Address(*parse_address(plain(setting)), setting.place, setting.name),)
    number = amount(plain(line)) if line else 10911
    port = server.written("haListenPort") or (str(number + 1) if number else "")
    own = Address(plain(setting), port, setting.place, setting.name)
    return (Address("", port, setting.place, ""),), (own,), ()


def _quorum(server: RocketmqServer) -> _Addresses:
    """Entries are ID-HOST:PORT, or HOST:PORT with jRaft."""
    names = (PEERS,) if kind(server) == "broker" else (CONTROLLER_PEERS, JRAFT_PEERS)
    own = {*map(server.written, ("dLegerSelfId", "controllerDLegerSelfId"))} - {""}
    listeners: list[Address] = []
    peers: list[Address] = []
    for setting in filter(None, (by_name(server.node, name) for name in names)):
        prefix = "()" if setting.name == JRAFT_PEERS else r"(\w+)-"
        entries = re.findall(rf"{prefix}([^;,:]+):(\d+)", setting.text) if plain(setting) else []
        if len(entries) <= 1:
            continue
        for id, host, port in entries:
            peers.append(Address(host.strip().lower(), port, setting.place, setting.name))
            if id in own:
                listeners.append(Address("", port, setting.place, ""))
    return tuple(listeners), (), tuple(peers)
