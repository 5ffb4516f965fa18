"""The searches of Eureka's failure table.

Replication is pairwise and never forwarded, so a missing peer or a weak setting shows among the servers
that it concerns. A larger cluster is therefore searched with three of its servers, chosen to include
these. A change of the instance's data is searched with two.
"""

from collections.abc import Iterator, Mapping, Sequence
from itertools import permutations
from typing import Any

from splitbrain.configuration.scenarios import (
    DISK_STALL,
    PARTIAL_CUT,
    PARTIAL_PARTITION,
    ROLLING_RESTART,
    TWO_DOWN,
    NotSearched,
    Question,
    Search,
    one_each,
)
from splitbrain.configuration.system import Values
from splitbrain.models.eureka.peers import peer_lists, server_numbers

#: shared_hosts: servers by host, as in 1,2/3,4.
FACTS = {"shared_hosts": ""}
LARGEST_SEARCHED = 3
PROPERTIES: Mapping[Question, tuple[str, ...]] = {
    "split-brain": ("registries_converge",),
    "data-loss": ("live_instances_stay",),
    "availability": ("lookups_can_succeed",),
}
_RESTART = {"crashes": "server=1", "restarts": "server=1"}
_NEEDS_PEERS = ("node-down", "pause", "two-failovers")


def _faults(servers: int) -> dict[str, Mapping[str, Any]]:
    each = one_each(range(1, servers + 1), "server")
    return {
        "startup": {},
        "node-down": {"crashes": "server=1"},
        "restart": _RESTART,
        "partition": {"partitions": 1},
        "host-down": {"crashes": f"server={servers - 1}"},
        "partition-restart": {"partitions": 1, **_RESTART},
        "pause": {"pauses": "server=1"},
        "two-failovers": {**_RESTART, "crashes": "server=2"},
        "power-loss": _RESTART,
        "restart-all": {"crashes": each, "restarts": each},
        # The weaker gate covers the other, and no result depends on it.
        ROLLING_RESTART: {"rollouts": "server=1", "gate": "started"},
        PARTIAL_PARTITION: PARTIAL_CUT,
    }


def _instance(values: Values, size: int) -> dict[str, Any]:
    """Return the parameters of `size` servers, with a missing peer and an evicting server if any."""
    nodes = values["nodes"]
    peers = peer_lists(values["peers"], nodes)
    everyone = range(1, nodes + 1)
    preserving = server_numbers(values["preserving"], nodes, "preserving")
    gap = next(
        (pair for pair in permutations(everyone, 2) if pair[1] not in peers[pair[0] - 1]), ()
    )
    kept = sorted(sorted(everyone, key=lambda n: (n not in gap, n in preserving))[:size])
    return {
        "nodes": len(kept),
        "peers": "/".join(_renumbered(peers[server - 1], kept) for server in kept) if gap else "",
        "preserving": _renumbered(preserving, kept),
        "registry_sync_retries": 5 if values["registry_sync_retries"] else 0,
        "sticky": True,
        "advances_after_404": True,
    }


def _renumbered(servers: frozenset[int], kept: Sequence[int]) -> str:
    return ",".join(str(number) for number, server in enumerate(kept, 1) if server in servers)


def scenarios(values: Values, largest: int = LARGEST_SEARCHED) -> Iterator[Search | NotSearched]:
    """Yield the searches of all scenarios. Clusters above `largest` servers are reduced."""
    nodes = values["nodes"]
    note = ""
    instances = [{**_instance(values, 2), "timestamps": values["timestamps"]}]
    lacks_peer = instances[0]["peers"] or not values["peers_found"]
    if lacks_peer and not values["enable_self_preservation"]:
        # A client that moves by itself leaves a lease behind, which no heartbeat renews.
        instances[0]["reconnects"] = 1
    if nodes > 2:
        instances.insert(0, {**_instance(values, largest), "timestamps": 1})
        note = f"searched with {min(nodes, largest)} of {nodes} servers, and data changes with 2"
        note += "; all peer lists were compared"
    host = server_numbers(values["shared_hosts"].partition("/")[0], nodes, "shared_hosts")
    yield NotSearched(TWO_DOWN, "the servers do not vote")
    yield NotSearched(DISK_STALL, "the registry is in memory")
    if len(host) == nodes:
        yield NotSearched("host-down", "all servers run on one host")
    for parameters in instances:
        for scenario, faults in _faults(parameters["nodes"]).items():
            if nodes == 1 and scenario in _NEEDS_PEERS:
                yield NotSearched(scenario, "there is only one server")
            elif scenario != "host-down" or 0 < len(host) < nodes:
                yield Search(scenario, PROPERTIES, faults, parameters, note)
    # One unreachable instance need not start self-preservation.
    lone = {**instances[-1], "timestamps": 1, "above_threshold": True}
    yield Search(PARTIAL_PARTITION, {"data-loss": PROPERTIES["data-loss"]}, PARTIAL_CUT, lone, note)
