"""The damage that `rs.status()` shows."""

import re
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from datetime import datetime

from splitbrain.configuration.formats.javascript_values import Value
from splitbrain.configuration.health import Health, census, like, outages
from splitbrain.configuration.observations import (
    Cause,
    Down,
    Fact,
    Observation,
    Outage,
    Role,
    Terms,
    View,
)
from splitbrain.configuration.observations import Member as Observed
from splitbrain.configuration.sources import Source
from splitbrain.models.mongodb.topology import MAJORITY, Topology
from splitbrain.models.systems.mongodb.config import Member, address
from splitbrain.traces.characters import printable

_ROLE, _TERMS = "members", Terms(leader="primary")
#: An idle primary writes every 10 seconds, so a healthy member can appear to lag by that much.
_MAX_LAG_SECONDS = 60
_NOT_INITIATED = re.compile(
    r"""(?m)(?:^(?:Uncaught:? )?MongoServerError(?:\[\w+\])?: |\berrmsg"? ?: ?["'])"""
    r"no replset config has been received"
)


def status_facts(status: Value, delayed: Collection[str]) -> Iterator[Observation]:
    """Yield the members, and those among them that neither serve nor arbitrate.

    delayed: the members that are configured to lag.
    """
    name, members = status.get("set").text, status.get("members").elements
    hosts = [printable(member.get("name").text) for member in members]
    yield View(status.place, members=frozenset(hosts), subject=name)
    states = [member.get("stateStr").text for member in members]
    times = [_optime(member) for member in members]
    newest = times[states.index("PRIMARY")] if "PRIMARY" in states else 0
    for member, host, state, time in zip(members, hosts, states, times, strict=True):
        unreachable = member.get("health").data == 0 or "reachable" in state
        role = Role.LEADER if state == "PRIMARY" else Role.FOLLOWER if newest else Role.LEADERLESS
        if unreachable or state not in ("PRIMARY", "SECONDARY", "ARBITER"):
            problem = "is not reachable" if unreachable else f"has the state {printable(state)}"
            yield Down(member.place, host, problem, _ROLE, name)
        is_late = 0 < time < newest - _MAX_LAG_SECONDS and not (unreachable or host in delayed)
        lag = f"it lags by {newest - time:,.0f} s" * is_late
        own = status.get("term").data if member.get("self").truthy else None
        term = int(own) if isinstance(own, float) and own >= 0 else None
        yield Observed(member.place, host, host, role, _TERMS, name, term, lag=lag)


def uninitiated(source: Source) -> list[Observed]:
    """Return a member for each answer that `rs.initiate()` has not run."""
    places = (source.place_at(match.start()) for match in _NOT_INITIATED.finditer(source.text))
    return [Observed(p, str(p), f"the server at {p}", Role.UNINITIATED, _TERMS) for p in places]


def _optime(member: Value) -> float:
    """Return when a member's last entry was written, in seconds; 0 if that is not shown."""
    date = member.get("optimeDate")
    with suppress(ValueError, OverflowError, OSError):
        return datetime.fromisoformat(date.entries.get("$date", date).text).timestamp()
    return 0


def health_of(facts: Sequence[Fact], members: Sequence[Member], layout: Topology) -> Health:
    """Compare the working members with the majority and with the write concern `layout.w`."""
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
    size, w = like(spare), "1" if layout.w == "1" else MAJORITY
    return health | Health(changes={"nodes": size, "members": ",".join("1" * size), "w": w})


def _spare(layout: Topology, working: frozenset[int]) -> int:
    """Return how many of the working members can fail before writes may stop."""
    writable = layout.voters & layout.data if layout.w == MAJORITY else layout.data
    needed = min(layout.majority, len(writable)) if layout.w == MAJORITY else int(layout.w)
    return min(
        len(working & layout.voters) - layout.majority,
        len(working & layout.electable) - 1,
        len(working & writable - layout.delayed) - needed,
    )
