"""The `server.N`, `group.N` and `weight.N` lines of one server, parsed as ZooKeeper parses them."""

import re
from collections.abc import Mapping

from attrs import frozen

from splitbrain.configuration.diagnostics import InputError, Place, refusal
from splitbrain.configuration.settings import Setting, require_variables

_ADDRESS = re.compile(r"(\[[^\]]*\]|[^:]+):([^:]+):([^:]+)(?::([^:]*))?")


@frozen
class ServerLine:
    """A `server.N` line."""

    host: str
    port: int
    votes: bool
    client_port: int | None
    place: Place


@frozen
class ServerList:
    """The ensemble as one server sees it, by server id. A majority has no groups."""

    entries: Mapping[int, ServerLine]
    groups: tuple[tuple[int, ...], ...]
    weights: tuple[tuple[int, int], ...]

    @property
    def voters(self) -> tuple[int, ...]:
        """The ids of the participants."""
        return tuple(sorted(id for id, entry in self.entries.items() if entry.votes))

    @property
    def quorums(self) -> object:
        """A key that is equal for lists that count votes alike."""
        return self.groups or (self.voters,), self.weights


def refused(place: Place, problem: str, fix: str = "") -> InputError:
    """Return the error for a line on which the server refuses to start."""
    return refusal(place, problem, fix, "{}, so ZooKeeper does not start")


def number(setting: Setting, text: str, expected: str = "an integer") -> int:
    """Parse a part of a setting. Raises InputError."""
    if re.fullmatch(r"[+-]?[0-9]{1,18}", text.strip()):
        return int(text)
    require_variables([setting])
    fix = "Move the comment to a line of its own." if "#" in text else ""
    raise refused(setting.place, f"{setting.name} has {text!r} where {expected} is required", fix)


def read_list(settings: Mapping[str, Setting]) -> ServerList:
    """Parse a server's view of the ensemble. Raises InputError."""

    def numbered(prefix: str) -> dict[int, Setting]:
        return {
            number(setting, name.partition(".")[2], "a numeric id"): setting
            for name, setting in settings.items()
            if name.startswith(prefix)
        }

    entries = {id: _entry(setting) for id, setting in numbered("server.").items()}
    voters = {id for id, entry in entries.items() if entry.votes}
    groups = numbered("group")
    weights = numbered("weight")
    require_variables([*groups.values(), *weights.values()])
    if weights and not groups:
        raise InputError(
            next(iter(weights.values())).place,
            "weights require groups: ZooKeeper 3.5 and later do not start, and 3.4 ignores them",
            "Add a group.N line, or remove the weights.",
        )
    counted = ((id, _weight(setting)) for id, setting in sorted(weights.items()) if id in voters)
    return ServerList(
        entries, _groups(groups, voters), tuple(pair for pair in counted if pair[1] != 1)
    )


def _weight(setting: Setting) -> int:
    if (weight := number(setting, setting.text)) < 0:
        raise InputError(setting.place, f"{setting.name} must not be negative")
    return weight


def _groups(lines: Mapping[int, Setting], voters: set[int]) -> tuple[tuple[int, ...], ...]:
    groups = []
    remaining = set(voters)
    for line in lines.values():
        group = [
            number(line, id, "a list such as 1:2:3") for id in line.text.rstrip(":").split(":")
        ]
        for id in group:
            if id not in remaining:
                problem = "is already in a group" if id in voters else "has no vote"
                raise refused(line.place, f"{line.name} has server {id}, which {problem}")
            remaining.remove(id)
        groups.append(tuple(sorted(group)))
    if groups and remaining:
        raise refused(next(iter(lines.values())).place, f"server {min(remaining)} is in no group")
    return tuple(sorted(groups))


def _entry(setting: Setting) -> ServerLine:
    """Parse `HOST:PORT:PORT[:ROLE][|...][;[HOST:]PORT]`. Only host names may be unresolved."""
    addresses, _, client = str(setting.value or "").strip().rstrip(";").partition(";")
    client_port = _port(setting, client.rpartition(":")[2]) if client else None
    found = []
    for address in addresses.split("|"):
        match = _ADDRESS.fullmatch(address)
        if not match or any(name not in match[1] for name in setting.missing):
            require_variables([setting])
            raise refused(setting.place, f"{setting.name} is not HOST:PORT:ELECTIONPORT[:observer]")
        port = _port(setting, match[2])
        role = (match[4] or "participant").strip().lower()
        if port == _port(setting, match[3]):
            raise refused(setting.place, f"{setting.name} has the same quorum and election port")
        if role not in ("participant", "observer"):
            raise refused(
                setting.place, f"{setting.name} has the role {role!r}, not participant or observer"
            )
        host = match[1].strip("[] ").lower()
        found.append(ServerLine(host, port, role == "participant", client_port, setting.place))
    if len({entry.votes for entry in found}) > 1:
        raise refused(setting.place, f"{setting.name} has addresses with different roles")
    return found[0]


def _port(setting: Setting, text: str) -> int:
    if not 0 <= (port := number(setting, text, "a port")) <= 65535:
        raise refused(setting.place, f"{setting.name} has the invalid port {port}")
    return port
