"""`eureka-cluster` is compared with `eureka`, which has every interleaving."""

import pytest
from attrs import evolve, frozen

import splitbrain
from splitbrain.catalogue.catalogue import Scope, read
from splitbrain.cli.reports import progress
from splitbrain.loading.registry import find
from splitbrain.models.eureka import bugs
from splitbrain.models.eureka.model import Eureka
from splitbrain.models.eureka.state import Entry
from splitbrain.models.eureka_cluster.model import EurekaCluster
from splitbrain.semantics.system import System

ROWS = read(find("eureka")).rows


def verdict(variant, parameters, properties, world):
    """Check a variant of `eureka` on two servers of `eureka-cluster`."""
    model = EurekaCluster
    if variant:
        bases = (EurekaCluster, getattr(bugs, variant))
        model = frozen(type(variant, bases, {"__module__": __name__}))
    return splitbrain.check(model(nodes=2, **parameters), properties=properties, **world).verdict


@pytest.mark.release
@pytest.mark.parametrize("row", ROWS, ids=lambda row: row.name)
def test_two_servers_have_the_verdicts_of_the_catalogue(row):
    if isinstance(row, Scope):
        assert verdict(row.variant, row.set, row.properties, row.world) == row.verdict
        return
    assert verdict(row.variant, row.set, (row.property,), row.world) == "violated"
    assert verdict(row.repair, {**row.set, **row.control}, (row.property,), row.world) == "holds"


def reachable(model):
    """Return the reachable states as (instance, registry entries, unordered tasks)."""
    system = System(model, model.world())
    waiting = list(system.initial_states())
    visited = set(waiting)
    found = set()
    while waiting:
        state = waiting.pop()
        *servers, instance = state.locals
        tasks = frozenset(
            (server.id, peer, task)
            for server in servers
            for peer, queue in server.queues
            for task in queue
        )
        found.add((evolve(instance, home=None), tuple(server.entry for server in servers), tasks))
        new = {successor for _, successor in system.successors(state)} - visited
        visited.update(new)
        waiting.extend(new)
    return found


def observations(states):
    return {(instance, entries) for instance, entries, _ in states}


@pytest.mark.release
@pytest.mark.parametrize(
    ("scope", "omitted"),
    [
        # Both servers fall back to the old data only if both have a heartbeat in flight.
        ({"nodes": 2}, [(Entry(1, 1), Entry(1, 1))]),
        ({"nodes": 2, "max_threads_for_peer_replication": 1}, []),
        ({"nodes": 3, "timestamps": 1}, []),
    ],
)
def test_the_states_are_a_subset_with_nearly_all_registries(scope, omitted):
    reduced = reachable(EurekaCluster(**scope))
    full = reachable(Eureka(**scope))
    assert reduced < full
    assert [entries for _, entries in observations(full) - observations(reduced)] == omitted


@pytest.mark.ci
def test_a_repeated_timestamp_after_a_404_only_adds_states():
    scope = {"sticky": True, "reconnects": 1}
    assert reachable(Eureka(advances_after_404=True, **scope)) < reachable(Eureka(**scope))


@pytest.mark.release
@pytest.mark.parametrize(
    ("model", "nodes", "is_advised"),
    [
        pytest.param("eureka", 3, True, marks=pytest.mark.ci),
        ("eureka", 2, False),
        ("eureka:QueuesAnew", 3, False),
        ("eureka-cluster", 3, False),
    ],
)
def test_three_servers_of_eureka_lead_to_this_model(model, nodes, is_advised, command, monkeypatch):
    monkeypatch.setattr(progress, "HINT", 0)
    assert command("check", model, "--nodes", nodes, "--max-states", 300) == 20
    assert ("check eureka-cluster" in command.err) == is_advised
    assert ("three servers: splitbrain check eureka-cluster" in command.out) == is_advised
    # Every stopped check also offers its own command with a smaller scope.
    assert ("check eureka-cluster" in command.out) == (is_advised or model == "eureka-cluster")
