"""The damage that `rs.status()`, `hello` and `isMaster` show."""

import re
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from datetime import datetime

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.formats.javascript_values import Value
from splitbrain.configuration.health import Health, census, like, outages
from splitbrain.configuration.observations import (
    INSPECT,
    Cause,
    Claim,
    Down,
    Fact,
    Notice,
    Observation,
    Outage,
    Role,
    Terms,
    View,
)
from splitbrain.configuration.observations import Member as Observed
from splitbrain.configuration.sources import Source
from splitbrain.configuration.symptoms import STALLED, contradiction
from splitbrain.models.mongodb.topology import MAJORITY, Topology
from splitbrain.systems.mongodb.config import SetMember, address
from splitbrain.traces.characters import printable

_ROLE = "members"
_TERMS = Terms(leader="primary")
#: An idle primary writes every 10 seconds, so a healthy member can appear to lag by that much.
_MAX_LAG_SECONDS = 60
_ERROR = re.compile(
    r"""(?m)(?:^(?:Uncaught:? )?MongoServerError(?:\[\w+\])?: |\berrmsg"? ?: ?["'])"""
    r"(?:(no replset config has been received)|Our replica set config\w* is invalid)"
)


def status_facts(status: Value, delayed: Collection[str]) -> Iterator[Observation]:
    """Yield the members, and those among them that neither serve nor arbitrate.

    delayed: the members that are configured to lag.
    """
    name = status.get("set").text
    members = status.get("members").elements
    hosts = [printable(member.get("name").text) for member in members]
    yield View(status.place, members=frozenset(hosts), subject=name)
    states = [member.get("stateStr").text for member in members]
    times = [_seconds(member.get("optimeDate")) for member in members]
    newest = times[states.index("PRIMARY")] if "PRIMARY" in states else 0
    optimes = status.get("optimes")
    if "PRIMARY" in states:
        committed = optimes.get("lastCommittedOpTime")
        applied = optimes.get("appliedOpTime")
        yield from _commit_point(committed.get("ts"), applied.get("ts"), name)
    for member, host, state, time in zip(members, hosts, states, times, strict=True):
        unreachable = member.get("health").data == 0 or "reachable" in state
        role = _role(leads=state == "PRIMARY", has_primary=bool(newest))
        if unreachable or state not in ("PRIMARY", "SECONDARY", "ARBITER"):
            problem = "is not reachable" if unreachable else f"has the state {printable(state)}"
            yield Down(member.place, host, problem, _ROLE, name, "" if unreachable else INSPECT)
        if role is Role.LEADER:
            yield Claim(member.place, "the primary", host, name)
        is_late = 0 < time < newest - _MAX_LAG_SECONDS and not (unreachable or host in delayed)
        lag = f"it lags by {newest - time:,.0f} s" if is_late else ""
        term = _term(status, member)
        yield Observed(member.place, host, host, role, _TERMS, name, term, lag=lag)


def _role(*, leads: bool, has_primary: bool) -> Role:
    if leads:
        return Role.LEADER
    return Role.FOLLOWER if has_primary else Role.LEADERLESS


def _term(status: Value, member: Value) -> int | None:
    """rs.status() shows only the term of the member that answered."""
    term = status.get("term").data if member.get("self").truthy else None
    return int(term) if isinstance(term, float) and term >= 0 else None


def hello_facts(hello: Value) -> Iterator[Observation]:
    """Yield the state of the member that answered, and its view of the others."""
    name, primary, me = (str(hello.get(key).data or "") for key in ("setName", "primary", "me"))
    place = hello.place
    me = printable(me) or f"the server at {hello.place}"
    leads = hello.get("isWritablePrimary").truthy or hello.get("ismaster").truthy
    role = _role(leads=leads, has_primary=bool(primary))
    yield Observed(place, me, me, role if name else Role.UNINITIATED, _TERMS, name)
    if not (leads or hello.get("secondary").truthy or hello.get("arbiterOnly").truthy):
        yield Down(place, me, "is neither primary nor secondary", _ROLE, name, INSPECT)
    yield Claim(place, "the primary", me if leads else primary or "none", name)
    # Unlike rs.status(), it omits hidden members.
    hosts = (h.text for key in ("hosts", "passives", "arbiters") for h in hello.get(key).elements)
    yield Claim(place, "the members", " + ".join(sorted(hosts)) or "none", name)
    if primary:
        last = hello.get("lastWrite")
        yield from _commit_point(last.get("majorityWriteDate"), last.get("lastWriteDate"), name)


def errors(source: Source) -> Iterator[Observation]:
    """Yield the answers of the servers that belong to no replica set."""
    for match in _ERROR.finditer(source.text):
        place = source.place_at(match.start())
        if match[1] and "stateStr" not in source.text:
            yield Observed(place, str(place), f"the server at {place}", Role.UNINITIATED, _TERMS)
        else:
            yield contradiction(place, "this server is no member of its replica set")


def _commit_point(committed: Value, applied: Value, name: str) -> Iterator[Notice]:
    point = _seconds(committed)
    newest = _seconds(applied)
    if 0 <= point < newest - _MAX_LAG_SECONDS:
        state = f"is {newest - point:,.0f} s behind" if point else "is not set"
        problem = f"the commit point {state}, so majority writes block"
        fix = "Let the voters with data catch up, or take away the vote of one that cannot."
        yield Notice(Diagnostic(STALLED, "error", committed.place, problem, fix), name)


def _seconds(time: Value) -> float:
    """Convert a date or a timestamp, as any shell prints it; -1 if it is not shown."""
    for key in ("$date", "$timestamp", "t"):
        time = time.entries.get(key, time)
    if isinstance(time.data, float):
        return time.data
    with suppress(ValueError, OverflowError, OSError):
        return datetime.fromisoformat(time.text).timestamp()
    return -1


def health_of(facts: Sequence[Fact], members: Sequence[SetMember], layout: Topology) -> Health:
    """Compare the working members with the majority and with the write concern `layout.w`."""
    if layout.w == MAJORITY:
        facts = [*map(_for_majority_writes, facts)]
    _, health = census(facts, len(layout.roles), _ROLE)
    if health.outages or not health.losses:
        return health
    down = {address(fact.name) for fact in facts if isinstance(fact, Down)}
    numbers = {(member.host, member.port): n for n, member in enumerate(members, 1)}
    working = layout.everyone - {numbers.get(host) for host in down}
    # A member that the files call by another name is taken to be a voter with data.
    working -= {*sorted(working & layout.voters & layout.data)[: len(down - numbers.keys())]}
    if not layout.satisfies(working):
        problem = f"too few members with data are working for the write concern w: {layout.w}"
        return health | outages(
            [Outage(health.losses[0].location, Cause.TOO_FEW_REPLICAS, problem)]
        )
    spare = _spare(layout, working)
    if layout.voters <= working and spare == _spare(layout, layout.everyone):
        return health
    size = like(spare)
    w = "1" if layout.w == "1" else MAJORITY
    return health | Health(changes={"nodes": size, "members": ",".join("1" * size), "w": w})


def _for_majority_writes(fact: Fact) -> Fact:
    if isinstance(fact, Notice) and (found := fact.diagnostic).rule == STALLED:
        return Outage(found.location, Cause.TOO_FEW_REPLICAS, found.message, found.fix)
    return fact


def _spare(layout: Topology, working: frozenset[int]) -> int:
    """Return how many of the working members can fail before writes may stop."""
    writable = layout.voters & layout.data if layout.w == MAJORITY else layout.data
    needed = min(layout.majority, len(writable)) if layout.w == MAJORITY else int(layout.w)
    return min(
        len(working & layout.voters) - layout.majority,
        len(working & layout.electable) - 1,
        len(working & writable - layout.delayed) - needed,
    )
