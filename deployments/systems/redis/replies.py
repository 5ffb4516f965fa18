"""Pasted output of redis-cli in its raw, terminal, RESP3 and JSON forms, and nodes.conf."""

import re
from collections import deque
from collections.abc import Iterator, Sequence

from attrs import define, evolve, field

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError
from splitbrain.configuration.formats.directives import split
from splitbrain.configuration.formats.pastes import Paste
from splitbrain.configuration.formats.replies import split_replies
from splitbrain.configuration.formats.tree import Tree
from splitbrain.configuration.health import outages, reply
from splitbrain.configuration.observations import Observation, Unread
from splitbrain.configuration.settings import Setting, Workload, integer
from splitbrain.configuration.sources import Source
from splitbrain.configuration.symptoms import with_symptoms
from splitbrain.systems.redis import state
from splitbrain.systems.redis.command import make_node
from splitbrain.systems.redis.members import of_cluster, of_info, of_sentinels
from splitbrain.systems.redis.settings import (
    MASTERS,
    MEMBER,
    MONITOR,
    OBSERVED,
    REPLICAS,
    SCHEMA,
    words,
)
from splitbrain.systems.redis.state import Record

_EMPTY = re.compile(r"\(empty (?:array|list or set|hash)\)")
#: Lines that may look like prose: those of `--cluster check` and INFO, and fields in RESP3.
_SENTENCES = re.compile(
    r">>> |\[ERR\] |[MS]: |\w+:\S|slots: |replicates |vars |.* usable Sentinels"
    r"|(?:name|ip|id|runid|flags|role|health|endpoint|hostname|nodes|\w+(?:-[a-z]+)+) \S+$|nodes id "
)
_NUMBERING = re.compile(r"\s*(?:\d+[)#~] +)+")
#: id, address, flags, master, ping, pong, configEpoch, link, slots
_NODE = re.compile(
    r"([0-9a-f]{40}) (\S*) ([a-z?,]+) (-|[0-9a-f]{40}) \d+ \d+ (\d+) (?:dis)?connected((?: \S+)*)"
)
_CHECKED = re.compile(
    r"([MS]): ([0-9a-f]{40}) (\S+)\n *slots:.*\((\d+) slots\).*(?:\n *replicates (\w+))?"
)
_UNREACHABLE = re.compile(r"(?m)^Could not connect to \w+ at (\S+): ")
_SIGNS = re.compile(
    r"\d (?:dis)?connected|connected_slaves:|cluster_size:|sentinel_masters:|replication-offset"
    r"|num-other-sentinels|last-hello-message|master-link-status|[os]_down,|usable Sentinels"
    r"|Performing Cluster Check|,sentinels=|^slave-priority "
    r"|(?:^|\")(?:appendonly|appendfsync|min-replicas-to-write)(?:\"|$)",
    re.MULTILINE,
)
_SKIPPED = re.compile(r"|# \w+|vars currentEpoch .*")
_INFO = re.compile(r"([^\s:]+):(\S.*|)")
_USABLE = re.compile(r"(?:\(error\) |error:)?\"?(?:OK|NOQUORUM) (\d{1,9}) usable Sentinels.*")
#: The fields of a sentinel's replies that are also the names of settings.
_SHARED_FIELDS = ("port", "slave-priority", "replica-announced")
_CLUSTER_SETTINGS = (
    "cluster-replica-validity-factor",
    "cluster-replica-no-failover",
    "cluster-require-full-coverage",
)
#: `CONFIG GET '*'` lists more settings than this in every version.
_COMPLETE = 60


@define
class _Replies:
    """The parts of a stream of replies. `strays` are lines that belong to none."""

    members: list[Setting] = field(factory=list)
    shards: list[Setting] = field(factory=list)
    records: list[Record] = field(factory=list)
    info: list[Setting] = field(factory=list)
    servers: list[Record] = field(factory=list)
    strays: list[Setting] = field(factory=list)


def is_output(line: str) -> bool:
    """Whether a line that looks like prose or a command is a part of a reply."""
    known = _SENTENCES.match(line) or (line[0].islower() and SCHEMA.spec(line.split()[0][:99]))
    return bool(known) and not re.match(r"\w\S*>|\w+-cli |sentinel |.*[$#] ", line)


def read_output(paste: Paste) -> Sequence[Node] | None:
    """Return the nodes, fragments and facts in command output; None for any other text."""
    source = paste.source
    if not _SIGNS.search(source.text):
        return None
    replies = _recognised(_parse(deque(_scalars(source))))
    checked = tuple(_cluster_check(source))
    if not (checked or _are_output(replies, is_named=paste.named)):
        return None
    members = _latest(replies.members)
    shards = [] if members else list(_cluster_shards(replies.shards))
    facts: list[Observation] = []
    # nodes.conf shows the state at some time in the past.
    saved = "vars currentEpoch" in source.text or source.basename.endswith(".conf")
    if not saved:
        facts += state.facts(source, members or shards, replies.records, replies.info)
        facts += _members(paste, replies, replies.members or shards, replies.records)
        members = list(map(state.suspected_as_failed, members))
    if not (checked or outages(with_symptoms(facts)).outages):
        facts += _unread(replies)
    nodes = _nodes(source, replies, members, _latest(shards), checked)
    return [*nodes, reply(source.place(), facts)] if facts or not nodes else nodes


def _recognised(replies: _Replies) -> _Replies:
    """Make strays of the records of no known reply: any text may look like names and values."""
    kept = evolve(replies, records=[], servers=[], strays=list(replies.strays))
    for server in replies.servers:
        if _config_get(server):
            kept.servers.append(server)
        else:
            kept.strays += server.values()
    for record in replies.records:
        if "num-other-sentinels" in record or {"ip", "flags"} <= record.keys():
            kept.records.append(record)
        else:
            kept.strays += record.values()
    return kept


def _are_output(replies: _Replies, *, is_named: bool) -> bool:
    """Whether the text is command output, and not one that only quotes some."""
    listings = (*replies.members, *replies.shards, *(record["name"] for record in replies.records))
    first = min((line.place.line for line in listings), default=0)
    leads = first and sum(line.place.line <= first for line in replies.strays) < 2
    reported = first or state.is_reported(replies.info)
    is_pure = (replies.servers or reported) and not replies.strays
    return bool(leads or is_pure or (is_named and reported))


def _latest(members: Sequence[Setting]) -> list[Setting]:
    """Keep the last line about each member."""
    return list({words(line)[0]: line for line in members}.values())


def _unread(replies: _Replies) -> list[Unread]:
    what = "nodes.conf or CLUSTER NODES" if replies.members else "a reply that splitbrain reads"
    return [Unread(line.place, f"this is not a line of {what}") for line in replies.strays]


def _nodes(
    source: Source,
    replies: _Replies,
    members: Sequence[Setting],
    shards: Sequence[Setting],
    checked: Sequence[Setting],
) -> list[Node]:
    """Return a fragment for each kind of reply, and a server for each reply to CONFIG GET."""
    parts = (
        ("CLUSTER NODES", members),
        ("CLUSTER SHARDS", shards),
        ("cluster check", checked),
        ("SENTINEL masters", _sentinel_masters(replies.records)),
        ("INFO", _info(replies.info)),
        *(("", _config_get(server)) for server in replies.servers),
    )
    workload = Workload(source.place())
    return [make_node(workload, found, kind) for kind, part in parts if (found := tuple(part))]


def _members(
    paste: Paste, replies: _Replies, listed: Sequence[Setting], records: Sequence[Record]
) -> Iterator[Observation]:
    yield from of_cluster(listed)
    yield from of_sentinels(records)
    # Each shard of a Redis Cluster has a master of its own.
    if not (listed or re.search(r"(?m)^cluster_(?:enabled:1|state:)", paste.source.text)):
        yield from of_info(paste, replies.info)


def _scalars(source: Source) -> Iterator[Setting]:
    """Flatten replies to the lines of their raw form."""
    is_map = _is_raw_map(source.text.split("\n")) and not source.basename.endswith(".conf")
    for part in split_replies(source):
        place = part.place
        line = part.text
        values = [line.strip()]
        if not isinstance(part.data, str):
            yield from _flattened(part)
            continue
        if numbering := _NUMBERING.match(line):
            parts = split(line[numbering.end() :].replace("(empty array)", "")) or []
            values = [p for p in parts if not re.fullmatch(r"=>|\(integer\)|\d+[)#]", p)]
        elif _EMPTY.fullmatch(line):
            continue
        elif line.startswith('"') and not _USABLE.match(line):
            values = split(line) or values
        elif is_map and re.match(r"[a-z][\w-]*(?: |$)", line) and not _NODE.fullmatch(line):
            values = line.split() if line.startswith("nodes ") else [*line.partition(" ")[::2]]
        yield from (Setting("", t, place) for value in values for t in value.splitlines() or [""])


def _flattened(tree: Tree) -> Iterator[Setting]:
    for key, value in (*tree.entries.items(), *(("", element) for element in tree.elements)):
        if key:
            yield Setting("", key, value.place)
        yield from _flattened(value)
    if not isinstance(tree.data, dict | tuple):
        yield Setting("", tree.text, tree.place)


def _is_raw_map(lines: Sequence[str]) -> bool:
    """Whether this is RESP3 in a pipe. Unlike redis.conf, CONFIG GET lists every alias."""
    names = {line.partition(" ")[0] for line in lines if " " in line}
    aliased = {
        f"{role}-{name}" for role in ("slave", "replica") for name in ("priority", "read-only")
    }
    own = not names.isdisjoint(("num-other-sentinels", "replication-offset", "runid"))
    return own or aliased <= names


def _parse(scalars: deque[Setting]) -> _Replies:
    """Sort the lines by reply. Nothing marks the end of one, but each has names of its own."""
    found = _Replies()
    record = Record()
    while scalars:
        line = scalars.popleft()
        text = line.text
        spec = SCHEMA.spec(line.text[:99])
        if match := _NODE.fullmatch(text):
            found.members.append(Setting(MEMBER, match.groups(), line.place))
        elif match := _USABLE.fullmatch(text):
            found.info.append(Setting(state.USABLE, match[1], line.place))
        elif _SKIPPED.fullmatch(text):
            continue
        elif match := _INFO.fullmatch(text):
            found.info.append(Setting(match[1], match[2], line.place))
        elif text == "slots":
            shard = [line, *_shard(scalars)]
            (found.shards if any(s.text == "nodes" for s in shard) else found.strays).extend(shard)
        elif not (scalars and re.fullmatch(r"[a-z][\w.-]*", text)):
            found.strays.append(line)
        else:
            if text == "name":
                found.records.append(record := Record())
            elif not record or text in record or (spec and not _is_field(text, record)):
                if not found.servers or text in found.servers[-1]:
                    found.servers.append(Record())
                found.servers[-1][text] = evolve(scalars.popleft(), name=text)
                record = Record()
                continue
            record[text] = evolve(scalars.popleft(), name=text)
    return found


def _is_field(name: str, record: Record) -> bool:
    """Whether the name of a setting continues a sentinel's record, and starts no CONFIG GET."""
    if name == "replica-priority":
        return "master-link-status" in record and "slave-priority" not in record
    return name in _SHARED_FIELDS


def _shard(scalars: deque[Setting]) -> Iterator[Setting]:
    """Consume the slots and the nodes of one shard."""
    while scalars and re.fullmatch(r"\d*|nodes", scalars[0].text):
        yield scalars.popleft()
    names = (
        r"id|ip|(?:tls-)?port|endpoint|hostname|role|replication-offset|health|availability-zone"
    )
    while len(scalars) > 1 and re.fullmatch(names, scalars[0].text):
        yield from (scalars.popleft(), scalars.popleft())


def _require(record: Record, names: str) -> Record:
    if absent := [name for name in names.split() if name not in record]:
        place = next(iter(record.values())).place
        raise InputError(place, f"this reply lacks {absent[0]}", "Paste the whole output.")
    return record


def _cluster_shards(scalars: Sequence[Setting]) -> Iterator[Setting]:
    texts = [scalar.text for scalar in scalars]
    starts = [at for at, text in enumerate(texts) if text == "slots"]
    for start, end in zip(starts, [*starts[1:], len(texts)], strict=False):
        middle = texts.index("nodes", start)
        bounds = [*filter(None, texts[start + 1 : middle])]
        slots = " ".join(map("-".join, zip(bounds[::2], bounds[1::2], strict=False)))
        records: list[Record] = []
        for at in range(middle + 1, end - 1, 2):
            if not records or texts[at] in records[-1]:
                records.append(Record())
            records[-1][texts[at]] = scalars[at + 1]
        # Valkey appends the id of the shard.
        nodes = [_require(record, "id ip role health") for record in records if {*record} != {"id"}]
        masters = [node for node in nodes if node["role"].text in ("master", "primary")]
        owner = min(masters, key=lambda node: node["health"].text != "online", default=None)
        if owner is None:
            raise InputError(scalars[start].place, "this shard has no master")
        for node in nodes:
            port = node.get("port") or node.get("tls-port")
            address = f"{node['ip'].text}:{port.text if port else ''}"
            flags = "fail" if node["health"].text.startswith("fail") else ""
            master = "-" if node in masters else owner["id"].text
            values = (node["id"].text, address, flags, master, "", slots if node is owner else "")
            yield Setting(MEMBER, values, node["id"].place)


def _cluster_check(source: Source) -> Iterator[Setting]:
    start = source.text.rfind(">>> Performing Cluster Check")
    if start >= 0:
        for match in _CHECKED.finditer(source.text, start):
            _, id, address, slots, master = match.groups()
            place = source.place_at(match.start())
            yield Setting(MEMBER, (id, address, "", master or "-", "", slots.lstrip("0")), place)
    for match in _UNREACHABLE.finditer(source.text, 0, max(start, 0)):
        values = (match[1], match[1], "fail", "-", "", "")
        yield Setting(MEMBER, values, source.place_at(match.start()))


def _sentinel_masters(records: Sequence[Record]) -> Iterator[Setting]:
    masters = {r["name"].text: r for r in records if state.role_of(r) == state.MASTER}
    for name, master in masters.items():
        _require(master, "ip port quorum num-slaves num-other-sentinels")
        values = (name, master["ip"].text, master["port"].text, master["quorum"].text)
        yield Setting(MONITOR, values, master["quorum"].place)
        counts = (integer(master["num-slaves"]), integer(master["num-other-sentinels"]) + 1)
        yield Setting(
            OBSERVED, (name, *(str(max(0, n)) for n in counts)), master["num-slaves"].place
        )
        if epoch := master.get("config-epoch"):
            yield Setting("sentinel config-epoch", (name, epoch.text), epoch.place)


def _info(lines: Sequence[Setting]) -> Iterator[Setting]:
    fields = {line.name: line for line in lines}
    for line in fields.values():
        if match := state.MONITORED.fullmatch(line.text):
            name, _, host, port, replicas, sentinels = match.groups()
            yield Setting(MONITOR, (name, host, port, ""), line.place)
            yield Setting(OBSERVED, (name, replicas, sentinels), line.place)
    if (size := fields.get("cluster_size")) and (known := fields.get("cluster_known_nodes")):
        yield evolve(size, name=MASTERS)
        yield Setting(
            REPLICAS, str(max(0, integer(known) // max(1, integer(size)) - 1)), known.place
        )
    replica_counts = state.replica_counts(lines)
    if replica_counts:
        count = replica_counts[-1]
        yield Setting("role", "master", count.place)
        yield Setting(OBSERVED, ("", str(max(0, integer(count))), "0"), count.place)


def _config_get(server: Record) -> list[Setting]:
    """Return the settings of a reply. Deciding ones that were not asked for are unknown."""
    specs = [(spec, s.text) for s in server.values() if (spec := SCHEMA.spec(s.name))]
    if 2 * len(specs) < len(server) or not any(spec.parameter for spec, _ in specs):
        return []
    values = {spec.name: text for spec, text in specs}
    needed = ["appendonly", "save", "min-replicas-to-write"]
    if values.get("appendonly") != "no":
        needed.append("appendfsync")
    needed += _CLUSTER_SETTINGS if values.get("cluster-enabled") == "yes" else ["replica-priority"]
    absent = " ".join(name for name in needed if name not in values)
    # These decide only together with other values. An unknown ACL stands for any password.
    others = ["min-replicas-max-lag", "no-appendfsync-on-rewrite", "masterauth"]
    if "requirepass" not in values:
        others.append("aclfile")
    place = next(iter(server.values())).place
    unknown = (
        Setting(name, "${unknown}", place, (f"the reply to CONFIG GET {absent or name}",))
        for name in (*needed, *others)
        if name not in values and len(server) < _COMPLETE
    )
    return [*(s for s in server.values() if s.value or s.name == "save"), *unknown]
