"""Matches the servers in the files to the members that their lists name."""

import re
from collections.abc import Sequence

from attrs import evolve, frozen

from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.settings import items
from splitbrain.systems.etcd.members import EtcdServer, Peers, host_of
from splitbrain.systems.etcd.output import MEMBER_LIST


@frozen
class Seat:
    """A voting member."""

    name: str
    host: str
    #: The source of its settings.
    server: EtcdServer
    #: The names in its list; empty if it never starts.
    listed: frozenset[str]
    #: The token and URLs from which it derives the cluster ID.
    identity: tuple[object, ...] = ()
    #: That server is this member, not a copy for it.
    present: bool = True


def from_lists(servers: Sequence[EtcdServer]) -> list[Seat]:
    """Return a seat for every server, and for every listed member that is not in the files."""
    urls = {name: url for s in servers if len(s.peers) > 1 for name, url in s.peers.items()}
    names = {url: name for name, url in urls.items()}
    taken: dict[str, Seat] = {}
    for server in sorted(servers, key=lambda server: server.name not in server.peers):
        listed = [names.get(url, name) for name, url in server.peers.items()]
        name = names.get(server.peers.get(server.name, frozenset()), server.name)
        if len(listed) < 2:
            name = _name_of_lone_server(server, name, urls)
            if name in taken:
                name += f"-{len(taken) + 1}"
            listed = [name]
        elif name not in listed:
            # A template, as with ETCD_NAME={{ n }}, takes the first free seat.
            name = next((other for other in listed if other not in taken), listed[0])
        if name in taken:
            message = (
                f"this server and the one at {taken[name].server.node.place} are the same member"
            )
            raise InputError(server.place("name"), message, "Give each its own name and peer URL.")
        identity = (server.text("initial-cluster-token"), frozenset(server.peers.values()))
        host = server.node.workload.host or (host_of(urls[name]) if name in urls else "")
        taken[name] = Seat(name, host, server, frozenset(listed), identity)
    seats = {
        n: taken.get(n) or _copy(n, host_of(urls[n]), taken) for n in urls if names[urls[n]] == n
    }
    return list((seats | taken).values())


def _name_of_lone_server(server: EtcdServer, own: str, urls: Peers) -> str:
    """Return the name under which others list a server that lists no peer, or else its own.

    For example, the service e2 runs plain `etcd`, and the others list e2=http://e2:2380.
    """
    aliases = server.node.workload.aliases
    known = (name for name in urls if name == own or host_of(urls[name]) in aliases)
    return next(known, own or "member")


def _copy(name: str, host: str, taken: dict[str, Seat]) -> Seat:
    """A listed member runs elsewhere, unless it is a pod beyond the StatefulSet's replicas."""
    model = next(seat for seat in reversed(taken.values()) if name in seat.listed)
    workload = model.server.node.workload
    is_replica = re.fullmatch(rf"{re.escape(workload.name)}-\d+", workload.hostname)
    sibling = re.sub(rf"^{re.escape(workload.name)}-\d+", lambda _: workload.hostname, host)
    absent = is_replica and sibling != host and sibling in workload.aliases
    listed = frozenset() if absent else model.listed
    return evolve(model, name=name, host=host, listed=listed, present=False)


def from_output(output: EtcdServer, servers: Sequence[EtcdServer]) -> list[Seat]:
    """Return the voters that etcdctl reports. A bootstrap list matters only without storage."""
    settings = output.node.document.settings
    voters = [
        server for server in servers if server.name not in {*items(settings["learners"])} - {""}
    ]
    by_name = {server.name: server for server in voters}
    for server in voters:
        if server is not by_name[server.name] or server.name not in {*output.peers, ""}:
            message = f"this server matches no single member of the list at {output.place()}"
            raise UnknownValueError(server.place("name"), message, "Check them separately.")
    seats = []
    for name, urls in output.peers.items():
        server = by_name.get(name) or by_name.get("") or (voters or [output])[-1]
        listed = frozenset(output.peers)
        if name in by_name and {*server.peers} != listed and server.ephemeral():
            message = "this member restarts empty with a list that differs from the running cluster"
            raise UnknownValueError(server.place(), message, "Check the members' files alone.")
        seats.append(
            Seat(name, host_of(urls), server, listed, present=name in by_name or not voters)
        )
    return seats


def from_discovery(servers: Sequence[EtcdServer]) -> list[Seat]:
    """Return a seat for each server; the discovery service gives all of them the same list."""
    names = [f"n{number}" for number in range(1, len(servers) + 1)]
    seats = []
    for name, server in zip(names, servers, strict=True):
        if not server.discovery:
            message = "only some members use discovery, so the files do not show the membership"
            raise UnknownValueError(server.place(), message, "Check `etcdctl member list`.")
        identity = (server.text("initial-cluster-token"), server.discovery.text)
        seats.append(Seat(name, server.node.workload.host, server, frozenset(names), identity))
    return seats


def authority(outputs: Sequence[EtcdServer], servers: Sequence[EtcdServer]) -> EtcdServer | None:
    """Return the command output that decides the membership, if there is one."""
    lists = [output for output in outputs if output.node.fragment == MEMBER_LIST]
    chosen = lists or ([] if servers else outputs)
    for other in chosen:
        if {*other.peers.values()} != {*chosen[0].peers.values()}:
            message = f"these voters differ from those at {chosen[0].place()}"
            raise UnknownValueError(other.place(), message, "Check the current output alone.")
    return next(iter(chosen), None)
