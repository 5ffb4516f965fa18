"""Pasted output of redis-cli in its raw, terminal, RESP3 and JSON forms, and nodes.conf."""

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress

from attrs import evolve

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.diagnostics import InputError, UnknownValueError
from splitbrain.configuration.formats.directives import split
from splitbrain.configuration.process import Files
from splitbrain.configuration.settings import Setting, Workload, integer
from splitbrain.configuration.sources import Source
from splitbrain.models.systems.redis.command import make_node
from splitbrain.models.systems.redis.settings import (
    MASTERS,
    MEMBER,
    MONITOR,
    OBSERVED,
    REPLICAS,
    SCHEMA,
)
from splitbrain.traces.characters import printable

_PROMPT = re.compile(
    r"\S+:\d+>.*|(?:\S*[$#>] )?(?:redis|valkey)-cli .*|Warning: Using a password.*"
)
_NUMBERING = re.compile(r"\s*(?:\d+[)#~] +)+")
_JSON_SCALAR = re.compile(r'"(?:[^"\\]|\\.)*"|[\w.+-]+')
#: id, address, flags, master, ping, pong, configEpoch, link, slots
_NODE = re.compile(
    r"([0-9a-f]{40}) (\S*) ([a-z?,]+) (-|[0-9a-f]{40}) \d+ \d+ (\d+) (?:dis)?connected((?: \S+)*)"
)
_CHECKED = re.compile(
    r"([MS]): ([0-9a-f]{40}) (\S+)\n +slots:.*\((\d+) slots\).*(?:\n +replicates (\w+))?"
)
_SIGNS = re.compile(
    r"connected|num-other-sentinels|replication-offset|cluster_size:|sentinel_masters:"
    r"|Performing Cluster Check|^slave-priority |(?:^|\")appendonly(?:\"|$)",
    re.MULTILINE,
)


def special(source: Source, environ: Mapping[str, str], files: Files) -> Sequence[Node] | None:
    """Return the node or fragment that command output describes; None for any other text."""
    if not _SIGNS.search(source.text) or not (scalars := _scalars(source)):
        return None
    workload = Workload(source.place())
    for kind, settings in (
        ("CLUSTER NODES", _cluster_nodes(scalars)),
        ("CLUSTER SHARDS", _cluster_shards(scalars)),
        ("cluster check", _cluster_check(source)),
        ("SENTINEL masters", _sentinel_masters(scalars)),
        ("INFO", _info(scalars)),
        ("", _config_get(scalars)),
    ):
        if found := tuple(settings):
            return [make_node(workload, found, kind)]
    return None


def _scalars(source: Source) -> list[Setting]:
    """Flatten a reply to the lines of its raw form."""
    lines = [
        (source.place(number), line.rstrip())
        for number, line in enumerate(source.text.split("\n"), 1)
        if not _PROMPT.fullmatch(line)
    ]
    start = next((at for at, (_, line) in enumerate(lines) if line), len(lines))
    is_json = start < len(lines) and lines[start][1].lstrip()[0] in '[{"'
    is_map = _is_raw_map([line for _, line in lines[start:] if line])
    scalars = []
    for place, line in lines[start:]:
        values = [line.strip()]
        if is_json:
            with suppress(ValueError):
                values = [str(json.loads(text)) for text in _JSON_SCALAR.findall(line)]
        elif is_map and not line.isdecimal():
            values = line.split() if line.startswith("nodes ") else [*line.partition(" ")[::2]]
        elif numbering := _NUMBERING.match(line):
            parts = split(line[numbering.end() :].replace("(empty array)", "")) or []
            values = [p for p in parts if not re.fullmatch(r"=>|\(integer\)|\d+[)#]", p)]
        scalars += [Setting("", t, place) for value in values for t in value.splitlines() or [""]]
    return scalars


def _is_raw_map(lines: Sequence[str]) -> bool:
    """Whether this is RESP3 in a pipe. Unlike redis.conf, CONFIG GET lists every alias."""
    names = {line.partition(" ")[0] for line in lines if " " in line}
    aliased = {
        "slave-priority",
        "replica-priority",
        "slave-read-only",
        "replica-read-only",
    } <= names
    reply = aliased or not names.isdisjoint(("num-other-sentinels", "replication-offset"))
    return reply and "#" not in names


def _pairs(scalars: Sequence[Setting]) -> list[Setting]:
    pairs = zip(scalars[::2], scalars[1::2], strict=False)
    return [evolve(value, name=printable(name.text)) for name, value in pairs]


def _records(scalars: Sequence[Setting], required: str) -> list[dict[str, Setting]]:
    """Split alternating names and values into records. Raises InputError if one is truncated."""
    records: list[dict[str, Setting]] = []
    for field in (field for field in _pairs(scalars) if field.name):
        if not records or field.name in records[-1]:
            records.append({})
        records[-1][field.name] = field
    for record in records:
        if absent := [name for name in required.split() if name not in record]:
            place = next(iter(record.values())).place
            raise InputError(place, f"this reply lacks {absent[0]}", "Paste the whole output.")
    return records


def _cluster_nodes(scalars: Sequence[Setting]) -> Iterator[Setting]:
    if not any(_NODE.fullmatch(line.text) for line in scalars[:2]):
        return
    for line in scalars:
        if match := _NODE.fullmatch(line.text):
            yield Setting(MEMBER, match.groups(), line.place)
        elif not re.fullmatch(r"(?i)|vars currentEpoch .*|.*\bcluster nodes", line.text):
            raise InputError(line.place, "this is not a line of nodes.conf or CLUSTER NODES")


def _cluster_shards(scalars: Sequence[Setting]) -> Iterator[Setting]:
    texts = [scalar.text for scalar in scalars]
    starts = [at for at, text in enumerate(texts) if text == "slots"] if texts[0] == "slots" else []
    for start, end in zip(starts, [*starts[1:], len(texts)], strict=False):
        if "nodes" not in texts[start:end]:
            raise InputError(scalars[start].place, "this shard lacks its nodes")
        middle = texts.index("nodes", start)
        slots = " ".join(texts[start + 1 : middle])
        last = max((at for at in range(middle, end) if texts[at] == "role"), default=middle)
        # Valkey appends the id of the shard.
        stop = next((at for at in range(last, end) if texts[at] == "id"), end)
        nodes = _records(scalars[middle + 1 : stop], "id ip role health")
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
    for match in _CHECKED.finditer(source.text, start) if start >= 0 else ():
        _, id, address, slots, master = match.groups()
        place = source.place(source.text.count("\n", 0, match.start()) + 1)
        yield Setting(MEMBER, (id, address, "", master or "-", "", slots.lstrip("0")), place)


def _sentinel_masters(scalars: Sequence[Setting]) -> Iterator[Setting]:
    if not any(field.name == "num-other-sentinels" for field in _pairs(scalars)):
        return
    for master in _records(scalars, "name ip port quorum num-slaves num-other-sentinels"):
        name, replicas = master["name"].text, master["num-slaves"]
        values = (name, master["ip"].text, master["port"].text, master["quorum"].text)
        yield Setting(MONITOR, values, master["quorum"].place)
        counts = (integer(replicas), integer(master["num-other-sentinels"]) + 1)
        yield Setting(OBSERVED, (name, *(str(max(0, n)) for n in counts)), replicas.place)
        if epoch := master.get("config-epoch"):
            yield Setting("sentinel config-epoch", (name, epoch.text), epoch.place)


def _info(scalars: Sequence[Setting]) -> Iterator[Setting]:
    fields = {}
    for line in (line for line in scalars if line.text and not line.text.startswith("#")):
        if not (match := re.fullmatch(r"([^\s:]+):(\S.*|)", line.text)):
            return
        fields[match[1]] = Setting(match[1], match[2], line.place)
    for field in fields.values():
        pattern = r"name=(.*),status=.*,address=(.*):(\d+),slaves=(\d+),sentinels=(\d+)"
        if match := re.fullmatch(pattern, field.text):
            name, host, port, replicas, sentinels = match.groups()
            yield Setting(MONITOR, (name, host, port, ""), field.place)
            yield Setting(OBSERVED, (name, replicas, sentinels), field.place)
    if (size := fields.get("cluster_size")) and (known := fields.get("cluster_known_nodes")):
        yield evolve(size, name=MASTERS)
        yield Setting(
            REPLICAS, str(max(0, integer(known) // max(1, integer(size)) - 1)), known.place
        )
    if (count := fields.get("connected_slaves")) and (role := fields.get("role")):
        yield role
        if role.text == "master":
            yield Setting(OBSERVED, ("", str(max(0, integer(count))), "0"), count.place)


def _config_get(scalars: Sequence[Setting]) -> Iterator[Setting]:
    settings = [setting for setting in _pairs(scalars) if setting.name]
    known = [spec.name for setting in settings if (spec := SCHEMA.spec(setting.name))]
    if "appendonly" not in known or 2 * len(known) < len(settings):
        return
    if not {"save", "min-replicas-to-write", "replica-priority", "requirepass"} <= set(known):
        message = "this output of CONFIG GET lacks settings that can decide the result"
        raise UnknownValueError(scalars[0].place, message, "Give the output of CONFIG GET '*'.")
    yield from (setting for setting in settings if setting.value or setting.name == "save")
