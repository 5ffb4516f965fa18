"""The sentences of a ZooKeeper check: its assumptions, and why it has no verdict."""

from collections.abc import Iterator

from splitbrain.configuration.diagnostics import InputError, Place, UnknownValueError
from splitbrain.spec.releases import EVER
from splitbrain.systems.zookeeper.facts import ZooKeeperFacts

SINGLE_SERVER = "one server alone: no replica and no failover"


def assumptions(facts: ZooKeeperFacts) -> Iterator[str]:
    """What the table takes for granted."""
    ensemble = facts.ensemble
    if facts.voters == 1:
        return
    identified = ensemble.identified
    if len(ensemble.servers) < sum(map(bool, map(ensemble.myid, ensemble.positions))):
        yield "listed servers that are not in the files run with the same settings"
    if any(server.myid is None for server in ensemble.servers):
        yield "each server has the myid of its own server.N line"
    if len({server.listed.quorums for server in ensemble.servers}) > 1:
        for id, server in identified.items():
            if server.myid is None:
                yield f"{server.node.place} configures server.{id}"
    if any(server.release == EVER for server in ensemble.servers):
        yield "ZooKeeper is 3.9.4 or later; the files do not give its version"


def force_sync_not_shown(kind: str) -> str:
    return f"forceSync is on; a {kind} never shows it"


def only_a_client(place: Place) -> InputError:
    return InputError(place, "these are a client's settings", "Give zoo.cfg too.")


def ephemeral_without_autocreate(place: Place) -> UnknownValueError:
    message = "ephemeral storage together with db.autocreate=false is not modelled"
    return UnknownValueError(place, message)
