"""Listeners and voter addresses with which a server does not start, or is not reached."""

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic, InputError
from splitbrain.configuration.facts import Address
from splitbrain.configuration.rules.assumptions import APART
from splitbrain.configuration.rules.causes import finding
from splitbrain.configuration.rules.inputs import (
    has_whole_urls,
    require_address,
    require_known,
    require_whole_urls,
)
from splitbrain.configuration.rules.quorum import Member, parse_address
from splitbrain.configuration.rules.reachability import is_bridged, is_loopback
from splitbrain.configuration.rules.runner import rule
from splitbrain.configuration.settings import Platform, Setting, unfilled
from splitbrain.systems.kafka.settings import (
    ROLES,
    VOTERS,
    ZOOKEEPER,
    find,
    node_id,
    parse_voters,
)

LISTENERS = "listeners"
ADVERTISED = "advertised.listeners"
#: The purpose of the addresses of the quorum.
CONTROLLER = "controller"
_DISAGREE = "startup/listeners-disagree"
_INTER_BROKER = "inter.broker.listener.name"


def _text(node: Node, name: str) -> str:
    setting = find(node, name)
    known = setting and not (setting.missing or unfilled(setting.text) or "{" in setting.text)
    return setting.text.strip(" \"'") if setting and known else ""


def listeners(node: Node, name: str) -> dict[str, tuple[str, str]]:
    """Return the host and port of each listener in a setting, which may have variables.

    It is empty if a variable may stand for whole listeners.
    """
    setting = find(node, name)
    text = _text(node, name)
    if setting and setting.missing and has_whole_urls(setting):
        text = setting.text.strip(" \"'")
    entries = (entry.strip() for entry in text.split(",") if "://" in entry)
    return {entry.partition(":")[0].upper(): parse_address(entry) for entry in entries}


def inter_broker(node: Node) -> str:
    """Return the name of the listener on which brokers replicate."""
    choice = find(node, _INTER_BROKER) or find(node, "security.inter.broker.protocol")
    return choice.text.strip(" \"'").upper() if choice else "PLAINTEXT"


def refusals(node: Node) -> Iterator[Diagnostic]:
    """Report the addresses with which a broker does not start."""
    yield from _zookeeper_is_on_loopback(node)
    yield from _chroot_hides_zookeeper_servers(node)
    yield from _advertised_listeners_are_invalid(node)


@rule(APART)
def _zookeeper_is_on_loopback(node: Node) -> Iterator[Diagnostic]:
    """A broker looks for ZooKeeper in its own container, and exits."""
    connect = find(node, ZOOKEEPER)
    docker = node.workload.private_network and node.workload.platform is not Platform.KUBERNETES
    if not (connect and docker and node.image and node.image.complete):
        return
    require_address(node, connect)
    if all(is_loopback(parse_address(a)[0]) for a in _text(node, ZOOKEEPER).split(",")):
        message = f"{ZOOKEEPER} names loopback, which is the broker's own container"
        yield finding("network/loopback-peer", connect.place, message, "Name ZooKeeper's host.")


@rule(APART)
def _chroot_hides_zookeeper_servers(node: Node) -> Iterator[Diagnostic]:
    """A broker takes all that follows the first slash for a path."""
    connect = find(node, ZOOKEEPER)
    require_whole_urls(node, connect)
    if connect and re.search("/.*,", _text(node, ZOOKEEPER)):
        message = (
            f"{ZOOKEEPER} has a path after a server that is not the last, which hides the rest"
        )
        yield finding(
            "network/wrong-path",
            connect.place,
            message,
            "Write the path once, at the end.",
            "warning",
        )


@rule(APART)
def _advertised_listeners_are_invalid(node: Node) -> Iterator[Diagnostic]:
    """A broker exits if it advertises a wildcard, or other listeners than it needs and binds."""
    setting = find(node, ADVERTISED)
    require_whole_urls(node, setting)
    advertised = listeners(node, ADVERTISED)
    if not (setting and advertised):
        return
    name = inter_broker(node)
    own = listeners(node, LISTENERS)
    problems = []
    if any(host == "0.0.0.0" for host, _ in advertised.values()):
        problems.append(("startup/invalid-address", "has the address 0.0.0.0"))
    if _text(node, _INTER_BROKER) and name not in advertised:
        problems.append((_DISAGREE, f"lacks {name}, the inter-broker listener"))
    if own and (extra := advertised.keys() - own.keys()):
        problems.append((_DISAGREE, f"has {min(extra)}, which is not in {LISTENERS}"))
    for rule_id, problem in problems:
        message = f"{ADVERTISED} {problem}, so Kafka does not start"
        yield finding(rule_id, setting.place, message, "Correct the listeners.")
    require_whole_urls(node, find(node, LISTENERS))
    require_known(find(node, _INTER_BROKER))


def bound(node: Node) -> Iterator[Address]:
    """Yield a server's listeners."""
    setting = find(node, LISTENERS)
    names = _controller_listeners(node)
    for name, (host, port) in listeners(node, LISTENERS).items():
        if setting and (name in names or name == inter_broker(node)):
            yield Address(host, port, setting.place, LISTENERS, CONTROLLER if name in names else "")


def between_servers(node: Node, name: str) -> Setting | None:
    """Return a list of listeners without the variables that only those for clients have."""
    setting = find(node, name)
    if not (setting and listeners(node, name)):
        return setting
    used = (inter_broker(node), *_controller_listeners(node))
    entries = setting.text.strip(" \"'").split(",")
    text = ",".join(entry for entry in entries if entry.partition(":")[0].strip().upper() in used)
    return evolve(setting, missing=tuple(name for name in setting.missing if name in text))


def listed_voters(node: Node) -> dict[int, Member]:
    """Return the voters that a node lists; none if they are unresolved."""
    with suppress(InputError):
        if (setting := find(node, VOTERS)) and _text(node, VOTERS):
            return parse_voters(setting)
    return {}


@rule(APART)
def voter_entry_names_another_server(
    voters: Mapping[int, Member], servers: Sequence[Node], controllers: Sequence[Node]
) -> Iterator[Diagnostic]:
    """A node sends its votes and fetches to a container that is not that controller."""
    fix = "List each controller with its own id, host name and listener port."
    for id, voter in voters.items():
        entry = f"{VOTERS} has {id}@{voter.host}:{voter.port}, but that server"
        named = [n for n in servers if is_bridged(n) and voter.host in n.workload.names]
        if len(named) == 1 and named[0] not in controllers:
            message = f"{entry} lacks controller in {ROLES}"
            yield finding("network/wrong-role", voter.location, message, fix)
        elif len(named) == 1 and node_id(named[0]) not in (None, id):
            message = f"{entry} has the id {node_id(named[0])}"
            yield finding("identity/wrong-id", voter.location, message, fix)


@rule(APART)
def controller_advertises_loopback(node: Node) -> Iterator[Diagnostic]:
    """The other controllers connect to themselves in place of this one."""
    setting = find(node, ADVERTISED)
    names = _controller_listeners(node)
    hosts = [host for name, (host, _) in listeners(node, ADVERTISED).items() if name in names]
    if setting and node.workload.private_network and any(map(is_loopback, hosts)):
        message = "the controller listener is advertised on loopback, where peers reach themselves"
        yield finding(
            "network/loopback-advertised",
            setting.place,
            message,
            "Advertise its host name.",
            "warning",
        )


def quorum_probes(node: Node) -> str:
    """Return a pattern for the probes that a controller passes only with a quorum."""
    names = _controller_listeners(node)
    probes = ["kafka-(?:topics|broker-api|metadata-quorum|cluster)"]
    if node.workload.release >= (3, 5):
        # Since KAFKA-14658 a broker opens its ports only after it has registered.
        probes += [
            rf"\b{port}$"
            for name, (_, port) in listeners(node, LISTENERS).items()
            if names and name not in names and port.isdecimal()
        ]
    return "|".join(probes)


def _controller_listeners(node: Node) -> list[str]:
    return re.findall(r"[^,\s]+", _text(node, "controller.listener.names").upper())
