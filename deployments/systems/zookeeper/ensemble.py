"""Matches the configured servers to the entries of their lists."""

import re
from collections.abc import Iterator, Mapping, Sequence

from attrs import frozen

from splitbrain.configuration.diagnostics import ContradictionError, InputError
from splitbrain.configuration.rules.quorum import is_local
from splitbrain.host.ospath import Path
from splitbrain.models.zab.layout import Rule
from splitbrain.systems.zookeeper.members import ServerLine
from splitbrain.systems.zookeeper.servers import ZooServer


@frozen
class Ensemble:
    """All listed servers by id. `identified` has those whose own configuration is in the files."""

    servers: Sequence[ZooServer]
    entries: Mapping[int, ServerLine]
    identified: Mapping[int, ZooServer]

    @property
    def positions(self) -> dict[int, int]:
        """The model's number for each voter's id."""
        voters = sorted(id for id, entry in self.entries.items() if entry.votes)
        return {id: position for position, id in enumerate(voters, 1)}

    def candidates(self, id: int) -> list[ZooServer]:
        """Return the configurations that the server with this id may have."""
        if id in self.identified:
            return [self.identified[id]]
        listing = [server for server in self.servers if id in server.listed.entries]
        return [s for s in listing if s not in self.identified.values()] or listing

    def rule(self, id: int) -> Rule:
        """Return a voter's definition of a quorum, by position."""
        server = self.candidates(id)[0]
        positions = self.positions
        groups = ((id,),) if server.standalone else server.listed.groups or (server.listed.voters,)
        weights = () if server.standalone else server.listed.weights
        return Rule(
            ",".join(":".join(str(positions[voter]) for voter in group) for group in groups),
            ",".join(f"{positions[voter]}={weight}" for voter, weight in weights),
        )

    def myid(self, id: int) -> int:
        """Return the position that a voter takes itself for, or 0 if it does not run."""
        if server := self.identified.get(id):
            return self.positions.get(
                id if server.id is None or server.standalone else server.id, 0
            )
        return 0 if self._is_missing(id) else self.positions[id]

    def _is_missing(self, id: int) -> bool:
        """Whether a host is named like the deployment's other servers, but is not among them."""
        host = self.entries[id].host
        siblings = [
            server
            for other, server in self.identified.items()
            if server.answers_to(self.entries[other].host)
            and re.sub(r"\d+", "", self.entries[other].host, count=1)
            == re.sub(r"\d+", "", host, count=1)
        ]
        if len(siblings) < len(self.servers) or not all(s.node.count for s in siblings):
            return False
        is_pod = re.match(rf"{re.escape(siblings[0].node.workload.name)}-\d+(?:\.|$)", host)
        return bool(is_pod) or (len(siblings) > 1 and "." not in host)


def assemble(servers: Sequence[ZooServer]) -> Ensemble:
    """Combine the servers' lists. Raises ConfigurationError if they cannot be matched."""
    entries = _entries(servers)
    differ = len({server.listed.quorums for server in servers}) > 1
    identified: dict[int, ZooServer] = {}
    for server in sorted(servers, key=lambda server: server.standalone):
        possible = list(_identities(server, entries))
        id = next((id for id in possible if id not in identified), None)
        if id is None and server.standalone:
            id = max(entries, default=0) + 1
            entries[id] = ServerLine(server.node.workload.hostname, 0, True, None, server.place)
        if (
            id is None
            and server.myid
            and server.myid not in (s.myid for s in identified.values() if not s.node.count)
        ):
            id = _vacancy(server, servers, identified)
        if id is not None:
            identified[id] = server
        elif differ:
            raise _unmatched(server, servers)
    ensemble = Ensemble(servers, dict(sorted(entries.items())), identified)
    for id in ensemble.positions:
        if len({server.listed.quorums for server in ensemble.candidates(id)}) > 1:
            raise _unmatched(ensemble.candidates(id)[0], servers)
    return ensemble


def _entries(servers: Sequence[ZooServer]) -> dict[int, ServerLine]:
    entries: dict[int, ServerLine] = {}
    for server in servers:
        if len(server.listed.entries) <= 1:
            continue
        for id, entry in server.listed.entries.items():
            first = entries.setdefault(id, entry)
            if first.votes != entry.votes or not _same_host(first.host, entry.host, servers):
                aspect = "host" if first.votes == entry.votes else "role"
                raise ContradictionError(
                    f"server.{id} has a different {aspect} at {first.place} than at {entry.place};"
                    " give every server the same list",
                    first.place,
                    entry.place,
                )
            if is_local(first.host):
                entries[id] = entry
    return entries


def _same_host(first: str, second: str, servers: Sequence[ZooServer]) -> bool:
    short, long = sorted((first, second), key=len)
    if is_local(first) or is_local(second) or f"{long}.".startswith(f"{short}."):
        return True
    return any(server.answers_to(first) and server.answers_to(second) for server in servers)


def _identities(server: ZooServer, entries: Mapping[int, ServerLine]) -> Iterator[int]:
    """Yield the entries that a server may be, strongest evidence first."""
    own = entries if server.standalone else server.listed.entries
    named = [id for id in own if server.answers_to(entries[id].host)]
    if len(named) == 1:
        yield named[0]
    parts = Path(server.node.document.file).with_suffix("").parts[:-4:-1]
    if server.node.count is not None:
        parts = ()
    folders = [id for id in own if {own[id].host, own[id].host.partition(".")[0]} & {*parts}]
    # zk1/conf/zoo.cfg runs on the listed host zk1, whatever zk1/data/myid says.
    if len(folders) == 1:
        yield folders[0]
    if server.id is not None and server.id in own:
        yield server.id
    wildcards = [id for id, entry in own.items() if entry.host in ("0.0.0.0", "::")]
    if len(wildcards) == 1:
        yield wildcards[0]
    yield from folders
    numbers = [int(m[1]) for part in parts if (m := re.fullmatch(r"\D*(\d{1,3})", part))]
    yield from (id for id in numbers[:1] if id in own)


def _vacancy(
    server: ZooServer, servers: Sequence[ZooServer], identified: Mapping[int, ZooServer]
) -> int:
    """Return an entry that is left empty because this server repeats another's myid."""
    free = {*server.listed.entries} - {*identified} - {other.id for other in servers}
    if not free:
        message = f"two servers have myid {server.id}, so its vote can count in two quorums"
        raise InputError((server.myid or server).place, message, "Give each its own id and entry.")
    return min(free)


def difference(first: ZooServer, second: ZooServer) -> str:
    """Describe how two servers differ in counting votes."""
    small, large = sorted((first, second), key=lambda server: len(server.listed.voters))
    if small.standalone:
        return f"the server at {small.place} lists no other server and runs standalone"
    if extra := [f"server.{id}" for id in large.listed.voters if id not in small.listed.voters]:
        return (
            f"the list at {large.place} has {', '.join(extra)} and that at {small.place} does not"
        )
    return f"the lists at {first.place} and {second.place} have different groups or weights"


def _unmatched(server: ZooServer, servers: Sequence[ZooServer]) -> ContradictionError:
    other = next(other for other in servers if other.listed.quorums != server.listed.quorums)
    return ContradictionError(
        f"{difference(server, other)}, which can give two leaders; give every server the same list,"
        " or add each server's zoo.cfg and myid to check this combination",
        server.place,
        other.place,
    )
