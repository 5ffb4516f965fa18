"""The state of an ensemble in the replies to `mntr`, `srvr` and `stat`."""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.formats.pastes import Paste
from splitbrain.configuration.health import MEMBER_DOWN, reply
from splitbrain.configuration.observations import (
    INSPECT,
    Count,
    Down,
    Fact,
    Member,
    Notice,
    Observation,
    Role,
    Terms,
    Version,
    View,
)
from splitbrain.configuration.rules.assumptions import NO_FAILOVER
from splitbrain.configuration.sources import Source
from splitbrain.configuration.symptoms import contradiction
from splitbrain.traces.characters import printable

#: `conf` does not end its last line, so the next reply may begin there.
_IDLE = re.compile(
    r"(?m)^(?:version=[0-9a-f]+)?This ZooKeeper instance is not currently serving requests$"
)
_MODE = re.compile(r"(?m)^(?:zk_server_state\s+|Mode: )([a-z-]+)$")
_WRITERS = ("leader", "standalone")
#: The server in a pasted command.
_ADDRESS = re.compile(
    r"(?m)\| *(?:nc|ncat|netcat) (?:-[wq] ?\d+ |-\w+ )*((?!localhost|127\.)\S+ \d+)$"
)
#: Its lines that look like prose.
SENTENCES = re.compile(r"version=|This ZooKeeper instance|Zookeeper version: |Mode: |Clients:|zk_")
_SYNCED = re.compile(r"(?m)^zk_synced_followers\s+(\d{1,9})$")
_VERSION = re.compile(r"(?:Zookeeper version:|zk_version)\s+(\d\.\d{1,3}\.\d{1,3})")


def read_state(paste: Paste) -> list[Node]:
    """Return the reply of one or several servers. Only the leader counts the followers."""
    source = paste.source
    modes = [*_MODE.finditer(source.text)]
    idle = [*_IDLE.finditer(source.text)]
    if not (idle or (modes and re.search(r"zk_server_state|Zookeeper version: ", source.text))):
        return []
    idle += (mode for mode in modes if mode[1] == "read-only")
    replies = _replies(paste, modes)
    facts = list(_counts(source, replies))
    if idle and not all(mode in idle for mode in modes):
        facts.append(
            Down(source.place_at(idle[0].start()), "a server", "has no leader", fix=INSPECT)
        )
    facts += (Version(source.place_at(m.start()), m[1]) for m in _VERSION.finditer(source.text))
    return [reply(source.place(), [*facts, *_members(source, replies, idle), *_views(source)])]


def _counts(source: Source, replies: Sequence[tuple[re.Match[str], str]]) -> Iterator[Observation]:
    """Yield the number of working voters, and that of the servers in each mode."""
    synced = [*_SYNCED.finditer(source.text)]
    for line in synced:
        yield Count(source.place_at(line.start()), int(line[1]) + 1)
    states = [mode[1] for mode, _ in replies]
    # A server that is down sends nothing, so several replies of one kind are taken to be all.
    if len(states) > 1 and not synced:
        yield Count(source.place(), sum(s in (*_WRITERS, "follower") for s in states))
        followers = [host for mode, host in replies if mode[1] == "follower"]
        if "leader" in states and len(followers) > 1 and not all(followers):
            yield _uncounted(source)
    for state in dict.fromkeys(states):
        yield Count(source.place(), states.count(state), state)


def _uncounted(source: Source) -> Notice:
    message = "the followers' replies cannot be told apart, so a server may be down"
    fix = "Add the leader's reply to mntr to this output, or each command with its host name."
    return Notice(
        Diagnostic(MEMBER_DOWN, "warning", source.place(), message, fix, denies=NO_FAILOVER)
    )


def misfits(facts: Sequence[Fact], voters: int) -> Iterator[Fact]:
    """Yield the modes that an intact ensemble with this many voters cannot have."""
    modes = {fact.role: fact for fact in facts if isinstance(fact, Count)}
    if voters > 1 and (alone := modes.get("standalone")):
        yield contradiction(alone.place, f"a server runs standalone, but {voters} are configured")
    elif (rest := modes.get("follower")) and rest.number >= voters and "leader" not in modes:
        yield contradiction(rest.place, f"all {voters} voters claim to be followers")


def _replies(paste: Paste, modes: Sequence[re.Match[str]]) -> list[tuple[re.Match[str], str]]:
    """Return the replies to one word, each with the server that its command names, if any."""
    by_word: dict[str, dict[object, tuple[re.Match[str], str]]] = defaultdict(dict)
    line = 1
    for previous, mode in zip([None, *modes], modes, strict=False):
        before = paste.source.text[previous.end() if previous else 0 : mode.start()]
        word = "mntr" if mode[0].startswith("zk_") else "stat" if "Clients:" in before else "srvr"
        previous_line = line
        line += before.count("\n")
        hosts = _ADDRESS.findall(paste.between(previous_line, line))
        host = printable(hosts[-1]) if hosts else ""
        by_word[word][host or line, mode[1]] = mode, host
    replies = ([*own.values()] for own in by_word.values())
    return max(replies, key=lambda own: (_leaders(own), len(own)), default=[])


def _members(
    source: Source, replies: Sequence[tuple[re.Match[str], str]], idle: Sequence[re.Match[str]]
) -> Iterator[Member]:
    for match, host in (*(r for r in replies if r[0] not in idle), *((line, "") for line in idle)):
        place = source.place_at(match.start())
        state = "" if match in idle else match[1]
        role = Role.LEADER if state in _WRITERS else Role.FOLLOWER if state else Role.LEADERLESS
        name = (host or f"the one at {place}") + (" (standalone)" if state == "standalone" else "")
        yield Member(place, name, name, role, Terms("server"), is_anonymous=not host, mode=state)


def _leaders(replies: Sequence[tuple[re.Match[str], str]]) -> int:
    return sum(mode[1] in _WRITERS for mode, _ in replies)


def _views(source: Source) -> Iterator[View]:
    """Yield the servers that each reply to `conf` lists."""
    for conf in re.finditer(r"(?ms)^serverId=.*?(?=^serverId=|\Z)", source.text):
        listed = frozenset(re.findall(r"(?m)^server\.\d+(?==)", conf[0]))
        yield View(source.place_at(conf.start()), members=listed)
