"""The damage that `kafka-topics --describe` and `kafka-metadata-quorum describe` show."""

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from attrs import evolve

from splitbrain.configuration.health import Health, census, of_majority, outages
from splitbrain.configuration.observations import (
    INSPECT,
    REPLICAS,
    Cause,
    Claim,
    Count,
    Down,
    Fact,
    Member,
    Observation,
    Outage,
    Role,
    Terms,
    Unread,
    View,
)
from splitbrain.configuration.sources import Source
from splitbrain.configuration.symptoms import contradiction
from splitbrain.traces.characters import printable

#: A voter that has not caught up for this long counts as down. It is the default fetch timeout.
MAX_LAG_MILLISECONDS = 2_000
_LAGS = f"has not caught up for {MAX_LAG_MILLISECONDS // 1000} s or more"
_UNNAMED = "a controller"
_PARTITION = re.compile(
    r"\s*Topic: ?(\S+)\s+Partition: ?(\d+)\s+Leader: ?(\S+)\s+Replicas: ?([\d,]*)\s+Isr: ?([\d,]*)"
)
#: Node, directory (since 3.9), end offset, lag, last fetch, last caught up, status.
_VOTER = re.compile(
    r"(?m)^(\d+)\s+(?:\S{22}\s+)?-?\d+\s+-?\d+\s+-?\d+(?: ms ago)?\s+(-?\d+)( ms ago)?\s+"
    r"(Leader|Follower)\b"
)


def partition_facts(source: Source) -> Iterator[Observation]:
    """Yield the partitions without a leader, and those whose ISR has shrunk."""
    for number, line in enumerate(source.text.split("\n"), 1):
        place = source.place(number)
        if not (match := _PARTITION.match(line)):
            if re.match(r"\s*Topic: ?\S+\s+Partition:", line):
                yield Unread(place, "this partition lacks its leader, replicas or ISR")
            continue
        topic = printable(match[1])
        partition = match[2]
        leader = match[3]
        replicas, isr = ([*filter(None, ids.split(","))] for ids in match.group(4, 5))
        adding = re.search(r"Adding Replicas: ?([\d,]*)", line)
        absent = {*replicas} - {*isr} - {*(adding[1].split(",") if adding else ())}
        yield Claim(place, f"the leader of {topic}-{partition}", leader, topic)
        if isr and leader not in (*isr, "none", "-1"):
            yield contradiction(place, f"the leader of {topic}-{partition} is not in sync", topic)
        if leader in ("none", "-1"):
            problem = f"the partition {topic}-{partition} has no leader"
            yield Outage(place, Cause.OFFLINE, problem, "Start a broker of its last ISR.", topic)
        elif absent:
            yield Count(place, len(isr), REPLICAS, topic)
            for broker in sorted(absent):
                state = f"is not in the ISR of {topic}-{partition}"
                yield Down(place, f"broker {broker}", state, REPLICAS, topic, INSPECT)


def topic_health(facts: Sequence[Fact], values: Mapping[str, Any]) -> Health:
    """Return the health of the partition with the smallest ISR, among topics with these values."""
    working, health = census(facts, values["nodes"], REPLICAS)
    needed = min(values["min_insync_replicas"], values["nodes"]) if values["acks"] == "all" else 1
    problem = "a partition of {} has an ISR of {}, and acks=all needs {} (min.insync.replicas)"
    short = (
        Outage(f.place, Cause.TOO_FEW_REPLICAS, problem.format(f.subject, f.number, needed))
        for f in facts
        if isinstance(f, Count) and f.number < needed
    )
    changes = {**values, "nodes": working} if working < values["nodes"] else {}
    return evolve(health | outages(short), changes=changes)


def replication_voters(source: Source) -> list[re.Match[str]]:
    """Return the voters in the output of `describe --replication`. The first group is the id."""
    return [*_VOTER.finditer(source.text)] if "LastCaughtUpTimestamp" in source.text else []


def quorum_members(source: Source) -> Iterator[Member | View]:
    """Yield the cluster id, the voters and the leader in each reply to `--status`."""
    for status in re.finditer(r"(?ms)^ClusterId:[ \t]+(\S+)$.*?(?=^ClusterId:|\Z)", source.text):
        place = source.place_at(status.start())
        listed = "".join(re.findall(r"(?m)^CurrentVoters:(.*)", status[0]))
        ids = re.findall(r'"id":\s*(\d+)', listed) or re.findall(r"\d+", listed)
        yield View(place, printable(status[1]), frozenset(f"controller {id}" for id in ids))
        if leader := re.search(r"(?m)^LeaderId:\s+(\d+)\nLeaderEpoch:\s+(\d{1,9})$", status[0]):
            name = f"controller {leader[1]}"
            terms = Terms("controller")
            yield Member(place, name, name, Role.LEADER, terms, term=int(leader[2]))


def quorum_facts(source: Source) -> Iterator[Observation]:
    """Yield the controllers that lag. `--status` shows only the one that lags most."""
    fields = {m[1]: m for m in re.finditer(r"(?m)^(\w+):[ \t]+(-?\d{1,19})[ \t]*$", source.text)}
    values = {name: int(match[2]) for name, match in fields.items()}
    if values.get("LeaderId", 0) < 0:
        place = source.place_at(fields["LeaderId"].start())
        yield Outage(place, Cause.NO_LEADER, "no controller is the leader")
    voters = replication_voters(source)
    now = max((int(voter[2]) for voter in voters), default=0)
    for voter in voters:
        place = source.place_at(voter.start())
        lag = int(voter[2]) if voter[3] else now - int(voter[2])
        if voter[4] == "Follower" and (lag > MAX_LAG_MILLISECONDS or int(voter[2]) < 0):
            yield Down(place, f"controller {voter[1]}", _LAGS, fix=INSPECT)
        elif voter[4] == "Leader":
            yield Claim(place, "the leader", f"controller {voter[1]}")
    lag = values.get("MaxFollowerLagTimeMs", 0)
    # The time is unknown if the voter has not fetched from this leader.
    silent = lag < 0 and values.get("MaxFollowerLag", 0) >= values.get("HighWatermark", 0) > 0
    if lag > MAX_LAG_MILLISECONDS or silent:
        place = source.place_at(fields["MaxFollowerLagTimeMs"].start())
        yield Down(place, _UNNAMED, _LAGS, fix=INSPECT)


def quorum_health(facts: Sequence[Fact], voters: int) -> Health:
    """Return the health of the controllers. One that `--replication` names is not counted twice."""
    own = [fact for fact in facts if not fact.subject]
    named = [fact for fact in own if not (isinstance(fact, Down) and fact.name == _UNNAMED)]
    return of_majority(named or own, voters)
