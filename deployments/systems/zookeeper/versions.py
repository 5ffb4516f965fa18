"""The known bugs that a version of ZooKeeper still has."""

from collections.abc import Iterator, Sequence

from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.schema import Value, derived
from splitbrain.spec.releases import Release
from splitbrain.systems.zookeeper.servers import ZooServer

UPGRADE = "Upgrade to the latest patch of 3.9."
#: The catalogue has no model of these tickets.
_NOT_CATALOGUED = (4925,)
_SYNCHRONIZATION_FIX = ((3, 8, 5), (3, 9, 2))
#: Ticket -> the first affected release, if known, and the fix on each branch. See models/zab/bugs.toml.
BUGS: dict[int, tuple[Release, tuple[Release, ...]]] = {
    4643: ((3, 4), _SYNCHRONIZATION_FIX),
    4646: ((3, 4), _SYNCHRONIZATION_FIX),
    4685: ((3, 5, 9), _SYNCHRONIZATION_FIX),
    4925: ((3, 9, 3), ((3, 9, 4),)),
    4394: ((3, 5, 9), ((3, 9, 3),)),
    4712: ((3, 5), ((3, 9, 3),)),
    2307: ((3, 4), ((3, 5, 8), (3, 6, 3))),
    2845: ((3, 4, 10), ((3, 4, 12), (3, 5, 4))),
    1732: ((3, 4), ((3, 4, 6),)),
    1551: ((3, 4), ((3, 4, 6),)),
    1419: ((3, 4), ((3, 4, 4),)),
    1082: ((), ((3, 4, 0),)),
    1154: ((), ((3, 3, 4),)),
}


def open_bugs(release: Release) -> list[int]:
    """Return the tickets whose fix a release lacks."""
    return [
        ticket
        for ticket, (since, fixes) in BUGS.items()
        if since <= release < next((fix for fix in fixes if fix[:2] == release[:2]), fixes[-1])
    ]


def parameters(servers: Sequence[ZooServer]) -> dict[str, Value]:
    """Return the model parameters that follow from the servers' versions."""
    for server in servers:
        if (version := server.node.workload.version) and 4643 in open_bugs(server.release):
            return {"epoch_first": derived(True, f"version {version.text}", version.place)}
    return {}


def warnings(servers: Sequence[ZooServer]) -> Iterator[Diagnostic]:
    """Name the bugs of each release. A later release can have a bug that an earlier one lacks."""
    by_release = {server.release: server for server in reversed(servers)}
    reported: set[int] = set()
    for release, server in sorted(by_release.items()):
        version = server.node.workload.version
        tickets = open_bugs(release)
        if not version or reported.issuperset(tickets):
            continue
        reported.update(tickets)
        names = [f"ZOOKEEPER-{ticket}" for ticket in tickets]
        message = (
            f"version {version.text} lacks the fixes for {', '.join(names)}, so repeated failures can"
            " lose or revive a write"
        )
        if tickets[0] not in _NOT_CATALOGUED:
            message += f" (`splitbrain bugs show {names[0]}`)"
        yield Diagnostic("zookeeper/known-bugs", "warning", version.place, message, UPGRADE)
