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
from splitbrain.models.systems.redis import state
from splitbrain.models.systems.redis.settings import words
from splitbrain.models.systems.redis.state import Record, text_of
from splitbrain.traces.characters import printable

_TERMS = Terms("instance", "master")
#: Sentinel skips a replica whose link has been down for this many times `down-after-milliseconds`.
_VALIDITY_FACTOR = 10
_DEFAULT_DOWN_AFTER_SECONDS = 30
_SERVER = re.compile(r"(?m)^(\S+:\d+)> |(?:redis|valkey)-cli (.*)")


def of_info(paste: Paste, lines: Sequence[Setting]) -> Iterator[Member | Down]:
    """Yield the instance of each reply to `INFO replication`. The reply does not name its master."""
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
        role = Role.FOLLOWER if linked or not replies[1:] else Role.LEADERLESS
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
        elif text_of(fields, "slave_priority") == "0":
            yield Down(place, name, "has priority 0", state.CANDIDATES, state.UNNAMED, "Raise it.")
        yield Member(place, id, name, role, _TERMS, state.UNNAMED, history=history, lag=lag)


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
        place = record["name"].place
        address = _address(record)
        flags = text_of(record, "flags")
        failed = bool(re.search(r"[so]_down|disconnected", flags))
        reported = text_of(record, "role-reported")
        if state.role_of(record) == state.MASTER:
            role = Role.FOLLOWER if reported == "slave" else Role.LEADER
            role = Role.FAILED_LEADER if failed and role is Role.LEADER else role
            count = _number(record, "num-slaves") if "num-slaves" in record else None
            yield Member(place, address, address, role, _TERMS, record["name"].text, replicas=count)
        elif state.role_of(record) == REPLICAS:
            master = by_address.get(_address(record, "master-host", "master-port"), only)
            down = _number(record, "master-link-down-time")
            allowed = _VALIDITY_FACTOR * _number(record, "down-after-milliseconds")
            # The time since the master failed does not count. It is unknown without its record.
            is_stale = master and 0 < allowed < down - _number(master, "s-down-time")
            role = Role.LEADER if reported == state.MASTER else Role.FOLLOWER
            followed = _address(record, "master-host", "master-port")
            # Host names may be aliases of each other.
            are_numeric = only and re.fullmatch(r"[\d.:]+", followed + _address(only))
            if only and are_numeric and not failed and text_of(record, "master-host"):
                for own in (_address(only), followed):
                    yield Claim(place, "the master", own, only["name"].text)
            role = Role.FAILED if failed else role
            subject = text_of(master, "name") or address
            lag = f"its link has been down for {down // 1000:,} s" if is_stale else ""
            able = "0" not in (text_of(record, f"{k}-priority") for k in ("slave", "replica"))
            yield Member(place, address, address, role, _TERMS, subject, lag=lag, electable=able)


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
