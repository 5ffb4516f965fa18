"""The output of a running cluster: Raft peers, members, and autopilot's health and configuration."""

import re
from collections.abc import Iterator, Sequence
from itertools import chain, groupby

from attrs import frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError, Place
from splitbrain.configuration.formats.pastes import Paste
from splitbrain.configuration.formats.replies import split_replies
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.health import reply
from splitbrain.configuration.observations import (
    INSPECT,
    Cause,
    Claim,
    Down,
    Member,
    Observation,
    Outage,
    Role,
    Terms,
    Unread,
    Version,
    View,
)
from splitbrain.configuration.settings import Document, Setting, Workload
from splitbrain.configuration.sources import Source
from splitbrain.configuration.symptoms import contradiction
from splitbrain.systems.consul.settings import CLEANUP, MIN_QUORUM
from splitbrain.traces.characters import printable

#: The fragments that map the addresses of voters, or of all servers, to their names.
PEERS = "raft list-peers"
MEMBERS = "consul members"
KEYWORDS = (
    r'State +Voter|"Voter"|Status +Type +Build|CleanupDeadServers|No cluster leader'
    r"|:830[01] +(?:alive|failed|leader|follower)"
)
_FIRST_LINE = re.compile(
    r"(?m)^(?:Node +(?:ID +Address +State +Voter|Address +Status +(?:Type|Tags))\b"
    r"|CleanupDeadServers = |(?:Error .*)?No cluster leader"
    r'|(?P<json>\{\s*"(?:Servers|Healthy|CleanupDeadServers)"|\[\s*\{\s*"Name"))'
)
_BARE_ROW = re.compile(
    r"(?m)^\S+ +(?:\S+:\d+ +(?:alive|leaving|left|failed) +(?:server|client)"
    r"|\S+ +\S+:8300 +(?:leader|follower) +(?:true|false))\b"
)
_OWN_FIELDS = re.compile(r'"(?:Voter|FailureTolerance|CleanupDeadServers|DelegateCur)"')
_PEER = re.compile(r"\s*(\S+) +\S+ +(\S+) +(leader|follower) +(true|false)(?: +\S+ +(\d+))?.*")
_MEMBER = re.compile(r"\s*(\S+) +(\S+) +(alive|leaving|left|failed) +(\S+)(?: +\S+ +\d +(\S+))?.*")
_RELEASE = re.compile(r"\d{1,3}\.\d{1,3}\.\d{1,3}")
_BUILD = re.compile(rf"\b(?:server +|build=)({_RELEASE.pattern})")
#: Its lines that may look like prose.
SENTENCES = re.compile(
    r"Node +(?:ID|Address) |No cluster leader|\w+ = |\S+ +(?:\S+ +)?\S+:\d+ +(?:alive|le|f)"
)
#: Autopilot's default for `max_trailing_logs`.
_MAX_LAG = 250
_SETTING = re.compile(r"(\w+) = (.*)")
_SKIPPED = re.compile(r"\s*(?:$|Node +(?:ID|Address) )")
_SETTINGS = {"CleanupDeadServers": CLEANUP, "MinQuorum": MIN_QUORUM}
_SERF_STATES = {"1": "alive", "2": "leaving", "3": "left", "4": "failed"}
#: The name of a Raft peer that is no member of the gossip pool.
_UNKNOWN = "(unknown)"


@frozen
class _Server:
    """A server in a list of Raft peers or of members. `state` is "alive" unless it shows otherwise."""

    place: Place
    kind: str
    name: str
    address: str
    votes: bool
    state: str = "alive"
    leads: bool = False
    index: str = ""


_Entry = _Server | Setting | Observation


def read_output(paste: Paste) -> list[Node] | None:
    """Return the voters and the state of a cluster, or None for any other text."""
    source = paste.source
    start = paste.find(_FIRST_LINE)
    if not start and paste.find(_BARE_ROW):
        message = "these rows of Consul have no header, so a filter may have removed servers too"
        fix = "Paste the whole output of `consul operator raft list-peers -stale` or `consul members`."
        return [reply(source.place(), [Unread(source.place(), message, fix)])]
    if not start or (start["json"] and not _OWN_FIELDS.search(source.text)):
        return None
    return _nodes(source)


def _nodes(source: Source) -> list[Node]:
    """Return a fragment for the voters, and one for the state and autopilot's settings."""
    replies = list(_replies(source))
    entries = list(chain.from_iterable(replies))
    servers = [entry for entry in entries if isinstance(entry, _Server)]
    settings = [entry for entry in entries if isinstance(entry, Setting)]
    peers = [server for server in servers if server.kind == PEERS]
    facts: list[Observation] = [entry for entry in entries if isinstance(entry, Observation)]
    facts += _down(servers)
    facts += _peer_facts(peers, [s for s in servers if s.kind == MEMBERS and s.state == "alive"])
    facts += _views(replies)
    if not (facts or settings):
        return [_voters(source, peers or servers)]
    voters = [_voters(source, peers or servers)] if servers else []
    return [*voters, reply(source.place(), facts, settings)]


def _replies(source: Source) -> Iterator[list[_Entry]]:
    """Yield the entries of each reply, which is one document, or one run of lines below a header."""

    def key(part: Tree) -> bool | Place:
        if isinstance(part.data, str):
            return bool(_PEER.fullmatch(part.text) or _MEMBER.fullmatch(part.text))
        return part.place

    parts = (part for part in split_replies(source) if part.data)
    for _, run in groupby(parts, key):
        entries: list[_Entry] = []
        for part in run:
            entries += _line(part) if isinstance(part.data, str) else _json(part)
        yield entries


def _down(servers: Sequence[_Server]) -> Iterator[Down]:
    for server in servers:
        name = name_of(server.name, server.address)
        state = printable(server.state)
        if server.state != "alive":
            fix = INSPECT if state == "unhealthy" else ""
            yield Down(server.place, name, f"has the status {state}", fix=fix)
        elif server.name == _UNKNOWN:
            yield Down(server.place, name, "is no member")


def _views(replies: Sequence[Sequence[_Entry]]) -> Iterator[View]:
    for entries in replies:
        servers = [entry for entry in entries if isinstance(entry, _Server)]
        if listed := frozenset(printable(s.address) for s in servers if s.state != "left"):
            yield View(servers[0].place, members=listed, subject=servers[0].kind)


def _peer_facts(peers: Sequence[_Server], alive: Sequence[_Server]) -> Iterator[Observation]:
    indexes = {p: int(p.index) for p in peers if re.fullmatch(r"[1-9][0-9]{0,19}", p.index)}
    most = min((index for peer, index in indexes.items() if peer.leads), default=0)
    for peer in peers:
        name = name_of(peer.name, peer.address)
        behind = most - indexes.get(peer, most)
        role = Role.LEADER if peer.leads else Role.FOLLOWER if most else Role.LEADERLESS
        lag = f"it lacks {behind:,} entries" if behind > _MAX_LAG else ""
        yield Member(peer.place, peer.address, name, role, Terms("server"), lag=lag)
        yield Claim(peer.place, f"the address of {name}", peer.address)
    hosts = {peer.address.rpartition(":")[0] for peer in peers}
    for server in alive:
        if peers and server.address.rpartition(":")[0] not in hosts:
            yield contradiction(
                server.place, f"the server {server.name} is alive, but is no Raft peer"
            )


def name_of(name: str, address: str) -> str:
    """Return the name of a server in the facts."""
    return printable(address if name == _UNKNOWN else name)


def _voters(source: Source, servers: Sequence[_Server]) -> Node:
    for server in servers:
        if not server.address:
            raise InputError(server.place, "this server has no address")
    voters = {s.address: Setting(s.address, s.name, s.place) for s in servers if s.votes}
    if not voters:
        raise InputError(source.place(), "this list of servers has no voter")
    return Node(Workload(source.place()), Document(source.file, voters), servers[0].kind)


def _line(line: Tree) -> Iterator[_Entry]:
    place = line.place
    text = line.text
    if row := _PEER.fullmatch(text):
        leads = row[3] == "leader"
        votes = row[4] == "true"
        yield _Server(place, PEERS, row[1], row[2], votes, leads=leads, index=row[5] or "")
    elif row := _MEMBER.fullmatch(text):
        if re.search(r"^server$|\brole=consul\b", row[4]):
            yield _Server(place, MEMBERS, row[1], row[2], row[3] != "left", row[3])
            if row[5]:
                yield Claim(place, "the datacenter", row[5])
            if row[3] != "left" and (build := _BUILD.search(text, row.start(4))):
                yield Version(place, build[1])
    elif "No cluster leader" in text:
        yield Outage(place, Cause.NO_LEADER, "no server is the leader")
    elif row := _SETTING.fullmatch(text):
        if row[1] in _SETTINGS:
            yield Setting(_SETTINGS[row[1]], row[2], place)
    elif not _SKIPPED.match(text):
        yield Unread(place, "expected node, ID, address, state and voter, or a row of members")


def _json(root: Tree) -> Iterator[_Entry]:
    yield from (root.get(key).setting(name) for key, name in _SETTINGS.items() if root.get(key))
    for server in (*root.get("Servers").elements, *root.get("Servers").entries.values()):
        fields = server.texts
        if release := _RELEASE.match(fields.get("Version", "")):
            yield Version(server.place, release[0])
        state = fields.get("SerfStatus") or fields.get("NodeStatus") or "alive"
        yield _Server(
            server.place,
            PEERS,
            fields.get("Node") or fields.get("Name", ""),
            fields.get("Address", ""),
            fields.get("Voter") == "true" or fields.get("Status") in ("leader", "voter"),
            "unhealthy" if state == "alive" and fields.get("Healthy") == "false" else state,
            fields.get("Leader") == "true" or fields.get("Status") == "leader",
            fields.get("LastIndex", ""),
        )
    for agent in root.elements:
        if agent.get("Tags", "role").text != "consul":
            continue
        state = _SERF_STATES.get(agent.get("Status").text, "unknown")
        address = f"{agent.get('Addr').text}:{agent.get('Port').text}"
        yield _Server(agent.place, MEMBERS, agent.get("Name").text, address, state != "left", state)
        if state != "left" and (release := _RELEASE.match(agent.get("Tags", "build").text)):
            yield Version(agent.place, release[0])
