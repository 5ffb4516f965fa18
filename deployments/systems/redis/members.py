"""The members and views in the replies of data nodes, of sentinels and of a Redis Cluster."""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import pairwise

from splitbrain.configuration.formats.pastes import Paste
from splitbrain.configuration.observations import (
    INSPECT,
    REPLICAS,
    Claim,
    Down,
    Member,
    Observation,
    Role,
    Terms,
    View,
)
from splitbrain.configuration.rules.quorum import is_local, parse_address
from splitbrain.configuration.settings import Setting
from splitbrain.systems.redis import state
from splitbrain.systems.redis.settings import words
from splitbrain.systems.redis.state import Record, text_of
from splitbrain.traces.characters import printable

_TERMS = Terms("instance", "master")
#: Sentinel skips a replica whose link has been down for this many times `down-after-milliseconds`.
_VALIDITY_FACTOR = 10
_DEFAULT_DOWN_AFTER_SECONDS = 30
_SERVER = re.compile(r"(?m)^(\S+:\d+)> |(?:redis|valkey)-cli (.*)")


def of_info(paste: Paste, lines: Sequence[Setting]) -> Iterator[Member | Down]:
    """Yield the instance of each reply to `INFO replication`. The reply does not name its master."""
    replies = _info_replies(lines)
    ends = [fields["role"].place.line for fields in replies]
    addresses = [_asked(paste.between(start, end)) for start, end in pairwise([0, *ends])]
    asked = [*zip(addresses, replies, strict=True)]
    # `INFO` has the run id, and `INFO replication` does not.
    run_ids = {address: fields["run_id"].text for address, fields in asked if "run_id" in fields}
    names: dict[str, str] = {}
    roles = {text_of(fields, "role") for fields in replies}
    linked = any(text_of(fields, "master_link_status") != "down" for fields in replies)
    for address, fields in asked:
        place = fields["role"].place
        by_address = run_ids.get(address, address) if _identifies(address, fields) else ""
        id = text_of(fields, "run_id") or by_address or str(place)
        name = names.setdefault(id, address or f"the one at {place}")
        history = frozenset[str]()
        role = Role.FOLLOWER if linked or len(replies) == 1 else Role.LEADERLESS
        lag = ""
        if fields["role"].text == state.MASTER:
            # A promoted replica keeps the id of its former master as its second one.
            own = text_of(fields, "master_replid")
            former = text_of(fields, "master_replid2")
            role = Role.LEADER
            id = own or id
            history = frozenset({own, former} - {"", "0" * 40})
        elif text_of(fields, "master_link_status") == "down":
            yield Down(place, name, "has no link to its master", REPLICAS, state.UNNAMED, INSPECT)
            seconds = _number(fields, "master_link_down_since_seconds")
            if state.MASTER in roles and seconds > _VALIDITY_FACTOR * _DEFAULT_DOWN_AFTER_SECONDS:
                lag = f"its link has been down for {seconds:,} s, more than the default settings allow"
        elif "0" in (text_of(fields, "slave_priority"), text_of(fields, "replica_priority")):
            yield Down(place, name, "has priority 0", state.CANDIDATES, state.UNNAMED, "Raise it.")
        yield Member(place, id, name, role, _TERMS, state.UNNAMED, history=history, lag=lag)


def _info_replies(lines: Sequence[Setting]) -> list[Record]:
    """Divide the lines of several replies. Each has one `role`."""
    replies: list[Record] = []
    server: Record = {}
    for line in lines:
        if line.name == "run_id":
            # It is in the section before the role.
            server = {line.name: line}
        elif line.name == "role":
            replies.append({**server, line.name: line})
            server = {}
        elif replies:
            replies[-1].setdefault(line.name, line)
    return replies


def _identifies(address: str, fields: Record) -> bool:
    """A loopback address may have been asked on several hosts, and must not hide a second master."""
    host, port = parse_address(address)
    if is_local(host):
        return str(port).isdecimal() and str(port) != "6379" and fields["role"].text != state.MASTER
    return bool(host)


def _asked(text: str) -> str:
    """Return the address in the last command or prompt of a text."""
    servers = _SERVER.findall(text)
    if servers:
        prompt, command = servers[-1]
        host, port = ("".join(re.findall(rf"(?:^| )-{key} (\S+)", command)[:1]) for key in "hp")
        return printable(prompt or (f"{host or 'localhost'}:{port}" if port else host))
    return ""


def of_sentinels(records: Sequence[Record]) -> Iterator[Observation]:
    """Yield the masters that sentinels report, and the replicas of each."""
    masters = [record for record in records if state.role_of(record) == state.MASTER]
    by_address = {_address(master): master for master in masters}
    only = masters[0] if len({master["name"].text for master in masters}) == 1 else {}
    for record in records:
        if state.role_of(record) == state.MASTER:
            yield _monitored_master(record)
        elif state.role_of(record) == REPLICAS:
            if only:
                yield from _master_claims(record, only)
            yield _monitored_replica(record, by_address.get(_followed(record), only))


def _monitored_master(record: Record) -> Member:
    if text_of(record, "role-reported") == "slave":
        role = Role.FOLLOWER
    else:
        role = Role.FAILED_LEADER if _has_failed(record) else Role.LEADER
    name = record["name"]
    address = _address(record)
    count = _number(record, "num-slaves") if "num-slaves" in record else None
    return Member(name.place, address, address, role, _TERMS, name.text, replicas=count)


def _monitored_replica(record: Record, master: Record) -> Member:
    """`master` is empty if the replies do not show the replica's master."""
    if _has_failed(record):
        role = Role.FAILED
    else:
        role = Role.LEADER if text_of(record, "role-reported") == state.MASTER else Role.FOLLOWER
    down_ms = _number(record, "master-link-down-time")
    allowed_ms = _VALIDITY_FACTOR * _number(record, "down-after-milliseconds")
    # The time since the master failed does not count. It is unknown without its record.
    is_stale = master and 0 < allowed_ms < down_ms - _number(master, "s-down-time")
    lag = f"its link has been down for {down_ms // 1000:,} s" if is_stale else ""
    place = record["name"].place
    address = _address(record)
    subject = text_of(master, "name") or address
    able = "0" not in (text_of(record, f"{k}-priority") for k in ("slave", "replica"))
    return Member(place, address, address, role, _TERMS, subject, lag=lag, electable=able)


def _master_claims(replica: Record, master: Record) -> Iterator[Claim]:
    """Yield the master's address according to the sentinel, and according to a working replica."""
    addresses = (_address(master), _followed(replica))
    # Host names may be aliases of each other.
    are_numeric = re.fullmatch(r"[\d.:]+", "".join(addresses))
    if are_numeric and not _has_failed(replica) and text_of(replica, "master-host"):
        for address in addresses:
            yield Claim(replica["name"].place, "the master", address, master["name"].text)


def _has_failed(record: Record) -> bool:
    return bool(re.search(r"[so]_down|disconnected", text_of(record, "flags")))


def _followed(replica: Record) -> str:
    return _address(replica, "master-host", "master-port")


def of_cluster(lines: Sequence[Setting]) -> Iterator[Observation]:
    """Yield the nodes in each reply to CLUSTER NODES or SHARDS. A shard is known by its slots."""
    for view in _views(lines):
        nodes = [(line.place, words(line)) for line in view if "handshake" not in words(line)[2]]
        slots = {id: re.sub(r" ?\[.*", "", owned).strip() for _, (id, *_, owned) in nodes}
        replicas = Counter(words(line)[3] for line in view)
        # A node that has just met the others does not know them all yet.
        if any(slots.values()):
            yield View(view[0].place, members=frozenset(id[:8] for id in slots))
        for place, (id, address, flags, master, _, _) in nodes:
            name = printable(address.partition("@")[0])
            marks = {*flags.split(",")}
            failed = not marks.isdisjoint(("fail", "fail?", "noaddr"))
            yield Claim(place, f"the slots of {id}", slots[id] or "none")
            if not any(slots.values()):
                yield Member(place, id, name, Role.UNINITIATED, _TERMS)
            elif slots[id]:
                role = Role.FAILED_LEADER if failed else Role.LEADER
                yield Member(place, id, name, role, _TERMS, slots[id], replicas=replicas[id])
            elif slots.get(master):
                role = Role.FAILED if failed else Role.FOLLOWER
                able = "nofailover" not in marks
                yield Member(place, id, name, role, _TERMS, slots[master], electable=able)


def _views(lines: Sequence[Setting]) -> list[list[Setting]]:
    """Divide the lines of several replies. Each has every id, and `myself`, only once."""
    views: list[list[Setting]] = []
    seen: set[str] = set()
    for line in lines:
        id, _, flags, *_ = words(line)
        keys = {id, *({"myself"} & {*flags.split(",")})}
        if not views or keys & seen:
            views.append([])
            seen.clear()
        views[-1].append(line)
        seen |= keys
    return views


def _address(record: Record, host: str = "ip", port: str = "port") -> str:
    return f"{text_of(record, host)}:{text_of(record, port)}"


def _number(record: Record, name: str) -> int:
    return int(text) if re.fullmatch(r"[0-9]{1,18}", text := text_of(record, name)) else 0
