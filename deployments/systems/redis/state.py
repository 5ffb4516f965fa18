"""The damage that the replies of sentinels, of data nodes and of a Redis Cluster show."""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise
from typing import Any

from attrs import evolve

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.health import Health, census, outages
from splitbrain.configuration.observations import (
    INSPECT,
    REPLICAS,
    Cause,
    Claim,
    Count,
    Down,
    Fact,
    Notice,
    Observation,
    Outage,
)
from splitbrain.configuration.settings import Setting, integer
from splitbrain.configuration.sources import Source
from splitbrain.configuration.symptoms import SEVERAL_LEADERS, STALLED, STOP_WRITES, contradiction
from splitbrain.systems.redis.settings import words
from splitbrain.traces.characters import printable

#: The fields of one master, replica or sentinel, or the settings of one server.
Record = dict[str, Setting]
MASTER = "master"
SENTINELS = "sentinels"
USABLE = "usable sentinels"
#: The replicas whose priority is not 0.
CANDIDATES = "replicas that can be promoted"
#: The subject of a master's own INFO, which does not give its name.
UNNAMED = "unnamed master"
MONITORED = re.compile(r"name=(.*),status=(.*),address=(.*):(\d+),slaves=(\d+),sentinels=(\d+)")
SLOTS = 16384
_NO_LINK = "has no link to its master"
_RESTART = "Restart the failed master, or promote its replica."
#: The lines of INFO and CLUSTER INFO that show an outage, with its cause and the advice.
_OUTAGES = {
    "cluster_state:fail": (Cause.OFFLINE, "Give every slot a master that the others reach."),
    "(?:rdb_last_bgsave|aof_last_write)_status:err": (Cause.BLOCKED, "Check the disk."),
    "master_failover_state:(?!no-).+": (Cause.BLOCKED, "Wait, or run FAILOVER ABORT."),
    f"cluster_slots_assigned:(?!{SLOTS}).+": (Cause.OFFLINE, "Assign all slots."),
}


def role_of(record: Record) -> str:
    """Return what a record of a sentinel's reply describes."""
    flags = text_of(record, "flags").split(",")
    return SENTINELS if "sentinel" in flags else REPLICAS if "slave" in flags else MASTER


def is_reported(info: Sequence[Setting]) -> bool:
    """Whether replies to INFO have a section that is read."""
    names = ("connected_slaves", "cluster_size", "sentinel_masters", USABLE)
    return any(line.name in names or MONITORED.fullmatch(line.text) for line in info)


def replica_counts(info: Sequence[Setting]) -> list[Setting]:
    """Return `connected_slaves` of each master in replies to INFO."""
    lines = [line for line in info if line.name in ("role", "connected_slaves")]
    pairs = pairwise(lines)
    return [count for role, count in pairs if role.text == MASTER and count.name != "role"]


def suspected_as_failed(member: Setting) -> Setting:
    """Count a member of a running cluster as failed as soon as one node cannot reach it."""
    id, address, flags, *rest = words(member)
    return evolve(member, value=(id, address, flags.replace("fail?", "fail"), *rest))


def facts(
    source: Source, members: Sequence[Setting], records: Sequence[Record], info: Sequence[Setting]
) -> Iterator[Observation]:
    """Yield the facts in the parts of a stream of replies."""
    yield from _slots(source, members)
    yield from _records(records)
    syncing = {line.name for line in info if re.search(r",state=(?!online)", line.text)}
    reported_counts = replica_counts(info)
    if reported_counts:
        line = reported_counts[-1]
        yield Count(line.place, max(0, integer(line) - len(syncing)), REPLICAS, UNNAMED)
    role = ""
    for line in info:
        place = line.place
        field = f"{line.name}:{line.text}"
        role = line.text if line.name == "role" else role
        for cause, fix in (_OUTAGES[key] for key in _OUTAGES if re.fullmatch(key, field)):
            yield Outage(place, cause, printable(field.replace(":", " is ", 1)), fix)
        if match := MONITORED.fullmatch(line.text):
            yield Claim(place, "the master", f"{match[3]}:{match[4]}", match[1])
            if match[2] != "ok":
                yield Outage(place, Cause.NO_LEADER, _master_down(match[1]), _RESTART, match[1])
        elif line.name == USABLE:
            yield Count(place, integer(line), SENTINELS)
        elif line.name in ("cluster_slots_fail", "cluster_slots_pfail") and integer(line):
            yield Outage(place, Cause.OFFLINE, f"{line.text} slots have no working master")
        elif line.name in ("cluster_known_nodes", "cluster_size"):
            yield Claim(place, line.name, line.text)
        elif (role, field) == (MASTER, "min_slaves_good_slaves:0"):
            yield Outage(place, Cause.TOO_FEW_REPLICAS, "min_slaves_good_slaves is 0")
        elif field in ("sentinel_tilt:1", "loading:1"):
            problem = f"{line.name} is 1, so this process takes no part in a failover"
            yield Notice(Diagnostic(STALLED, "error", place, problem, "Check its log."))


def sentinel_health(facts: Sequence[Fact], values: Mapping[str, Any]) -> Health:
    """Return the health of one master. `values` lack the sizes that the input does not give."""
    replicas, health = census(facts, values.get("replicas", _most(facts, REPLICAS)), REPLICAS)
    sentinels, lost = census(facts, values.get("nodes", _most(facts, SENTINELS)), SENTINELS)
    changes: dict[str, Any] = {"replicas": replicas} if health.losses else {}
    if lost.losses and (dead := values.get("nodes", _most(facts, SENTINELS)) - sentinels):
        changes |= {"nodes": sentinels, "phantoms": values.get("phantoms", 0) + dead}
    candidates, passive = census(facts, replicas, CANDIDATES)
    if candidates < replicas and (health.losses or not candidates):
        priorities = ["100"] * (1 + candidates) + ["0"] * (replicas - candidates)
        changes["replica_priority"] = ",".join(priorities)
        health |= passive
    if health.losses and replicas < (needed := values.get("min_replicas_to_write", 0)):
        problem = f"min-replicas-to-write is {needed}"
        health |= outages([Outage(health.losses[0].location, Cause.TOO_FEW_REPLICAS, problem)])
    return health | lost | Health(changes=changes)


def _most(facts: Sequence[Fact], role: str) -> int:
    """Return the number of members of a role that the replies show, working or not."""
    down = {fact.name for fact in facts if isinstance(fact, Down) and fact.role == role}
    counts = (fact.number for fact in facts if isinstance(fact, Count) and fact.role == role)
    return max(counts, default=0) + len(down)


def text_of(record: Record, name: str) -> str:
    """Return a field of a record, or "" if it has none."""
    return record[name].text if name in record else ""


def _master_down(name: str) -> str:
    return f"the master of {name} is down"


def _problem(record: Record) -> str:
    flags = text_of(record, "flags").split(",")
    if marks := [flag for flag in flags if flag in ("s_down", "o_down", "disconnected")]:
        return f"is down ({marks[0]})"
    return _NO_LINK if text_of(record, "master-link-status") == "err" else ""


def _records(records: Sequence[Record]) -> Iterator[Fact]:
    """A replica names its master only once it has answered, so it takes that of its neighbours."""
    masters = [f"{text_of(r, 'master-host')}:{text_of(r, 'master-port')}" for r in records]
    named = [master if re.fullmatch(r"[^?]+:[1-9]\d*", master) else "" for master in masters]
    groups: dict[tuple[str, str], Record] = defaultdict(dict)
    for at, record in enumerate(records):
        role = role_of(record)
        if role == MASTER:
            yield from _master_damage(record)
            continue
        place = record["name"].place
        problem = _problem(record)
        subject = next(filter(None, (*named[at::-1], *named[at:])), "") if role == REPLICAS else ""
        address = f"{text_of(record, 'ip')}:{text_of(record, 'port')}"
        if problem:
            fix = INSPECT if problem == _NO_LINK else ""
            yield Down(place, address, problem, role, subject, fix)
        priority = text_of(record, "slave-priority") or text_of(record, "replica-priority")
        value = None if problem else priority
        groups[role, subject][address] = Setting(address, value, place)
    for (role, subject), members in groups.items():
        working = [member for member in members.values() if member.value is not None]
        place = next(iter(members.values())).place
        # A sentinel does not list itself, unless these are the replies of several.
        is_one_reply = len(members) == sum(role_of(r) == role for r in records)
        others = {text_of(r, "num-other-sentinels") for r in records} - {""}
        own = role == SENTINELS and (is_one_reply or others == {str(len(members))})
        yield Count(place, len(working) + own, role, subject)
        if role == REPLICAS:
            yield Count(place, sum(member.text != "0" for member in working), CANDIDATES, subject)


def _master_damage(record: Record) -> Iterator[Fact]:
    """Yield what is wrong with a master in a sentinel's reply."""
    place = record["name"].place
    name = record["name"].text
    if text_of(record, "role-reported") == "slave":
        problem = f"the master of {name} is a replica (role-reported)"
        fix = "Promote the instance with the newest data, and let the sentinels monitor it."
        fix += " Back up the others first: they discard their own keys."
        yield Outage(place, Cause.NO_LEADER, problem, fix, name)
    elif _problem(record):
        yield Outage(place, Cause.NO_LEADER, _master_down(name), _RESTART, name)
    elif "failover_in_progress" in text_of(record, "flags"):
        problem = f"the failover of {name} has not finished"
        yield Notice(Diagnostic(STALLED, "error", place, problem, INSPECT), name)


def _slots(source: Source, members: Sequence[Setting]) -> Iterator[Fact]:
    served = 0
    for member in members:
        _, address, flags, _, _, slots = words(member)
        ranges = re.findall(r"(?:^| )(\d{1,5})(?:-(\d{1,5}))?", slots)
        served += sum(int(last or first) - int(first) + 1 for first, last in ranges)
        if ranges and not {"fail", "fail?", "noaddr"}.isdisjoint(flags.split(",")):
            problem = f"the master {address.partition('@')[0]} has failed, and still has its slots"
            yield Outage(member.place, Cause.OFFLINE, problem, _RESTART)
    fix = (
        "Restart their master with its data. If that is gone, `redis-cli --cluster fix` assigns"
        " the slots again, without their keys."
    )
    if 0 < served < SLOTS:
        yield Outage(members[0].place, Cause.OFFLINE, f"{SLOTS - served} slots have no master", fix)
    if (at := source.text.find(f"[ERR] Not all {SLOTS} slots are covered")) >= 0:
        yield Outage(source.place_at(at), Cause.OFFLINE, "some slots have no working master", fix)
    if (at := source.text.find("[ERR] Nodes don't agree")) >= 0:
        yield contradiction(source.place_at(at), "the nodes disagree on the owners of the slots")


def with_masters(facts: Sequence[Fact], several: bool) -> list[Fact]:
    """Decide about masters whose replies show no common history, once the settings are known.

    several: the deployment is meant to have more than one.
    """
    open = [f for f in facts if isinstance(f, Notice) and f.diagnostic.rule == SEVERAL_LEADERS]
    found = (notice.diagnostic for notice in open if not several)
    splits = (Outage(d.location, Cause.SPLIT_BRAIN, d.message, STOP_WRITES) for d in found)
    return [*splits, *(fact for fact in facts if fact not in open)]
