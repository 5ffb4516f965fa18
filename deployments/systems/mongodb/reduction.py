"""Reduces a large replica set to three or four members with the same quorum comparisons.

The protocol counts members only to ask whether a set of them wins an election or satisfies the write
concern. `signature` evaluates these comparisons for every set that a fault can remove.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator
from functools import lru_cache
from itertools import combinations, combinations_with_replacement, product

from attrs import frozen

from splitbrain.configuration.scenarios import DISK_STALL, FIVE_VOTERS, ROLLING_RESTART, TWO_DOWN
from splitbrain.models.mongodb.topology import (
    ARBITER,
    DELAYED,
    MAJORITY,
    NO_INDEXES,
    NONVOTING,
    Members,
    Topology,
    topology,
)

_NOBODY: Members = frozenset()
#: For each row: how many members can be unreachable at once, and how many can restart.
_ALL = 50
_EXTENT = {
    "startup": (0, 0),
    "node-down": (1, 0),
    "restart": (1, 1),
    "partition": (_ALL, 0),
    "host-down": (_ALL, 0),
    "partition-restart": (_ALL, 1),
    "pause": (1, 0),
    "two-failovers": (2, 2),
    "power-loss": (_ALL, _ALL),
    "restart-all": (_ALL, _ALL),
    TWO_DOWN: (2, 0),
    ROLLING_RESTART: (1, _ALL),
    DISK_STALL: (1, 0),
}


@frozen
class MarkedTopology:
    """marked: the members of the failing host, or those that lose data when they restart."""

    layout: Topology
    marked: Members = _NOBODY

    def primaries(self) -> list[int]:
        """Return a marked and an unmarked member of the highest priority, if they exist."""
        priority = self.layout.priority
        members = sorted(self.layout.electable, reverse=True)
        highest = max(map(priority, members))
        return sorted({n in self.marked: n for n in members if priority(n) == highest}.values())

    def elects(self, members: Members) -> bool:
        return bool(members & self.layout.electable) and self.layout.is_majority(members)

    def acknowledges(self, members: Members) -> bool:
        return bool(members & self.layout.electable) and self.layout.satisfies(members)

    def serves(self, members: Members) -> bool:
        return self.elects(members) and self.acknowledges(members - self.layout.delayed)

    def subsets(self, members: Members, most: int) -> Iterator[Members]:
        """Yield the subsets of at most this size, up to a renaming of equivalent members."""
        kinds = defaultdict(list)
        for n in sorted(members):
            kinds[self.layout.roles[n - 1], n in self.marked].append(n)
        prefixes = (
            [kind[:size] for size in range(min(len(kind), most) + 1)] for kind in kinds.values()
        )
        for parts in product(*prefixes):
            if sum(map(len, parts)) <= most:
                yield _NOBODY.union(*parts)


def signature(instance: MarkedTopology, row: str, catch_up: bool, terms: bool) -> set[str]:
    """Return the comparisons that come out unfavourably for some fault of a row."""
    layout = instance.layout
    everyone = layout.everyone
    electable = layout.electable
    takeover = row == "startup" and len({*map(layout.priority, electable)}) > 1
    # A single fault causes a failover only if it hits the primary, which has the highest priority.
    primaries = {n for n in electable if layout.priority(n) == max(map(layout.priority, electable))}
    # In the other rows, the unreachable members return before availability is asked.
    lasting = row.endswith("-down") or "partition" in row or row == DISK_STALL
    found = set()
    for away, wiped in _faults(instance, row):
        rest = everyone - away
        present = rest if lasting else everyone
        sides = (present, away) if "partition" in row else (present,)
        elects = layout.is_majority(rest) and bool(rest & electable - wiped)
        failover = elects and bool((away | wiped) & primaries or takeover)
        comparisons = {
            "never acknowledges": not instance.acknowledges(everyone),
            "stalls": not any(map(instance.serves, sides)),
            "strands a write": bool((everyone - present | wiped) & primaries)
            and _stranded(instance, present, wiped, catch_up, terms),
            "misses a write": elects and instance.acknowledges(away | wiped),
            "misses the primary's write": failover and instance.acknowledges(away | wiped),
            "erases a write": instance.acknowledges(wiped),
            "erases the primary's write": bool(wiped & primaries) and layout.satisfies(wiped),
            "erases all data": layout.data <= wiped,
            "votes twice": elects and instance.elects(away | wiped),
            "fails over": not terms and failover and _outvoted(instance, rest, 1),
            "skips a write": not catch_up
            and failover
            and _outvoted(instance, rest, layout.majority, wiped),
        }
        found |= {name for name, true in comparisons.items() if true}
    return found


def _faults(instance: MarkedTopology, row: str) -> Iterator[tuple[Members, Members]]:
    """Yield for each fault of a row the unreachable members, and those that restart empty."""
    unreachable, restarts = _EXTENT[row]
    everyone = instance.layout.everyone
    may_fail = instance.marked if row == "host-down" else everyone
    for away in instance.subsets(may_fail, unreachable):
        most = restarts if "partition" in row else max(restarts - len(away), 0)
        for wiped in instance.subsets(instance.marked & (everyone - away), most):
            yield away, wiped


def _stranded(
    instance: MarkedTopology, present: Members, wiped: Members, catch_up: bool, terms: bool
) -> bool:
    """Whether members that no candidate may sync from can be ahead, and so prevent a new primary."""
    layout = instance.layout
    intact = instance.layout.data & present - wiped
    ahead = intact & layout.unindexed if layout.chaining else intact - layout.electable
    if not (ahead and instance.elects(present)):
        return False
    # In protocol version 0 any fresher member aborts an election.
    refused = not terms or not layout.is_majority(present - ahead)
    return refused or intact == ahead or (catch_up and bool(ahead & layout.unindexed))


def _outvoted(
    instance: MarkedTopology, members: Members, size: int, wiped: Members = _NOBODY
) -> bool:
    """Whether a write can be acknowledged without a candidate and its voters, `size` in all."""
    layout = instance.layout
    return any(
        len(voters) == size
        and voters & layout.electable
        and instance.acknowledges(layout.everyone - voters | wiped)
        for voters in instance.subsets(members & layout.voters, size)
    )


@lru_cache(maxsize=256)
def reduced(
    real: MarkedTopology, row: str, catch_up: bool = True, terms: bool = True
) -> MarkedTopology:
    """Return the most similar smaller instance with the same signature, or else the real one.

    In a smaller instance of `two-down`, one member fails.
    """
    wanted = signature(real, row, catch_up, terms)
    row = "node-down" if row == TWO_DOWN else row
    for size in range(3, min(len(real.layout.roles), 5)):
        for small in sorted(_instances(size, real), key=lambda i: _distance(i, real)):
            if signature(small, row, catch_up, terms) == wanted:
                return small
    return real


def at_most_five(real: Topology, catch_up: bool) -> Topology | None:
    """Return a set for partial partitions: the real one, less pairs of its commonest role.

    In a star, only the hub reaches a majority of four or more voters, so three would not do.
    """
    roles = [*real.roles]
    while len(roles) > FIVE_VOTERS:
        ((role, count),) = Counter(roles).most_common(1)
        if count < 4:
            return None
        roles.remove(role)
        roles.remove(role)
    small = topology(len(roles), ",".join(roles), real.w, real.chaining)
    ours, theirs = (
        signature(MarkedTopology(each), "partition", catch_up, True) for each in (small, real)
    )
    return small if ours == theirs and len(small.voters) >= min(len(real.voters), 4) else None


def _instances(size: int, real: MarkedTopology) -> Iterator[MarkedTopology]:
    members = range(1, size + 1)
    subsets = [frozenset(c) for n in members for c in combinations(members, n)]
    marked = subsets if real.marked else [_NOBODY]
    roles = ["1", "0", ARBITER, DELAYED, NONVOTING]
    if real.layout.unindexed:
        roles.append(f"0{NO_INDEXES}")
    for others in combinations_with_replacement(roles, size - 1):
        first_roles = ("1", "2") if "1" in others else ("1",)
        for first in first_roles:
            for w in (MAJORITY, *map(str, range(1, size + 2))):
                layout = topology(size, ",".join((first, *others)), w, real.layout.chaining)
                yield from (MarkedTopology(layout, some) for some in marked)


def _distance(small: MarkedTopology, real: MarkedTopology) -> tuple[int, ...]:
    ours = Counter(small.layout.roles)
    theirs = Counter(real.layout.roles)
    return (
        small.layout.w != real.layout.w,
        (ours - theirs).total(),
        -len(small.layout.electable),
        len(theirs.keys() - ours.keys()),
        abs(len(small.marked) - len(real.marked)),
    )
