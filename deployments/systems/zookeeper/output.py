"""The state of an ensemble in the replies to `mntr`, `srvr` and `stat`."""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.health import reply
from splitbrain.configuration.observations import (
    Count,
    Down,
    Member,
    Observation,
    Role,
    Terms,
    View,
)
from splitbrain.configuration.sources import Source
from splitbrain.traces.characters import printable

#: `conf` does not end its last line, so the next reply may begin there.
_IDLE = re.compile(
    r"(?m)^(?:version=[0-9a-f]+)?This ZooKeeper instance is not currently serving requests$"
)
_MODE = re.compile(r"(?m)^(?:zk_server_state\s+|Mode: )([a-z-]+)$")
_WRITERS = ("leader", "standalone")
#: The server in a pasted command.
_ADDRESS = re.compile(
    r"(?m)^\S*[$#] echo \w+ *\| *(?:nc|ncat|netcat) ((?!localhost|127\.)\S+ \d+)$"
)
_SYNCED = re.compile(r"(?m)^zk_synced_followers\s+(\d{1,9})$")


def read_state(source: Source) -> list[Node]:
    """Return the reply of one or several servers. Only the leader counts the followers."""
    modes, idle = [*_MODE.finditer(source.text)], [*_IDLE.finditer(source.text)]
    if not (idle or (modes and re.search(r"zk_server_state|Zookeeper version: ", source.text))):
        return []
    idle += (mode for mode in modes if mode[1] == "read-only")
    facts: list[Observation] = [
        Count(source.place_at(synced.start()), int(synced[1]) + 1)
        for synced in _SYNCED.finditer(source.text)
    ]
    # A server that is down sends nothing, so several replies of one kind are taken to be all.
    answered = max(source.text.count(start) for start in ("zk_version", "Zookeeper version: "))
    if answered > 1 and not facts:
        facts.append(Count(source.place(), answered))
    if idle and not all(mode in idle for mode in modes):
        facts.append(Down(source.place_at(idle[0].start()), "a server", "has no leader"))
    return [reply(source.place(), [*facts, *_members(source, modes, idle), *_views(source)])]


def _members(
    source: Source, modes: Sequence[re.Match[str]], idle: Sequence[re.Match[str]]
) -> Iterator[Member]:
    """No reply names its server, so only the replies to one word are known to be of different ones."""
    by_word = defaultdict(list)
    for previous, mode in zip([None, *modes], modes, strict=False):
        before = source.text[previous.end() if previous else 0 : mode.start()]
        word = "mntr" if mode[0].startswith("zk_") else "stat" if "Clients:" in before else "srvr"
        hosts = _ADDRESS.findall(before)
        by_word[word].append((mode, printable(hosts[-1]) if hosts else ""))
    replies = max(by_word.values(), key=lambda own: (_leaders(own), len(own)), default=[])
    for match, host in (*(r for r in replies if r[0] not in idle), *((line, "") for line in idle)):
        place, state = source.place_at(match.start()), "" if match in idle else match[1]
        role = Role.LEADER if state in _WRITERS else Role.FOLLOWER if state else Role.LEADERLESS
        name = (host or f"the one at {place}") + " (standalone)" * (state == "standalone")
        yield Member(place, name, name, role, Terms("server"))


def _leaders(replies: Sequence[tuple[re.Match[str], str]]) -> int:
    return sum(mode[1] in _WRITERS for mode, _ in replies)


def _views(source: Source) -> Iterator[View]:
    """Yield the servers that each reply to `conf` lists."""
    for conf in re.finditer(r"(?ms)^serverId=.*?(?=^serverId=|\Z)", source.text):
        listed = frozenset(re.findall(r"(?m)^server\.\d+(?==)", conf[0]))
        yield View(source.place_at(conf.start()), members=listed)
