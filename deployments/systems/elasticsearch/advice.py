"""Warnings about roles, storage and settings that the searches do not cover."""

from collections.abc import Iterator, Sequence

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Diagnostic
from splitbrain.configuration.rules.assumptions import (
    LOSES_DATA,
    NO_COPY,
    NO_FAILOVER,
    NO_KNOWN_EFFECT,
    SEVERAL_FIRST_LEADERS,
    UNAVAILABLE,
)
from splitbrain.configuration.rules.inputs import require_known
from splitbrain.configuration.rules.pitfalls import Pitfall, harmful, one_of
from splitbrain.configuration.rules.runner import rule
from splitbrain.systems.elasticsearch import hosts, network, pitfalls
from splitbrain.systems.elasticsearch.nodes import (
    eligible,
    ephemeral,
    may_be_eligible,
    standalone,
)
from splitbrain.traces.wording.scope import amount

_UNSAFE = [
    Pitfall(name, one_of(value), consequence, "Remove it.", "elasticsearch/unsafe-setting", denies)
    for name, value, consequence, denies in (
        ("index.number_of_replicas", "0", "a shard's one copy is lost with its node", NO_COPY),
        ("index.translog.durability", "async", "a crash loses acknowledged writes", LOSES_DATA),
        ("gateway.type", "none", "a restart of the whole cluster loses all indices", LOSES_DATA),
    )
]
_RECOVERY = ("gateway.recover_after_nodes", "gateway.recover_after_data_nodes")


def findings(cluster: Cluster) -> Iterator[Diagnostic]:
    """Yield the findings of a cluster that is searched."""
    yield from network.findings(cluster.servers)
    yield from pitfalls.findings(cluster.servers)
    for node in cluster.servers:
        yield from harmful([node], _UNSAFE)
        for name in _RECOVERY:
            yield from _recovery_waits_for_absent_nodes(node, name, cluster.size or 0)


@rule(UNAVAILABLE)
def _recovery_waits_for_absent_nodes(node: Node, name: str, size: int) -> Iterator[Diagnostic]:
    """No index is ever recovered, because the gateway waits for more nodes than there are."""
    setting = node.document.settings.get(name)
    if not setting or size <= 1:
        return
    require_known(setting)
    if setting.text.isdecimal() and int(setting.text[:9]) > size:
        message = (
            f"{setting.name} exceeds the {amount(size, 'nodes')}, so no index is ever recovered"
        )
        yield Diagnostic(
            "elasticsearch/never-forms", "warning", setting.place, message, "Lower it."
        )


def one_voter(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """Yield the warnings for a cluster with one master-eligible node."""
    for voter in filter(may_be_eligible, nodes):
        yield from pitfalls.discovery_relies_on_multicast(voter, in_cluster=len(nodes) > 1)
        yield from _node_ignores_its_seed_hosts(voter)
        if len(nodes) > 1:
            yield from _all_nodes_stop_with_the_master(voter, len(nodes))
            yield from network.findings(nodes)
    yield from _only_master_restarts_empty(nodes)


@rule(SEVERAL_FIRST_LEADERS)
def _node_ignores_its_seed_hosts(voter: Node) -> Iterator[Diagnostic]:
    """A node in single-node mode forms a cluster of its own beside the one that it lists."""
    alone = standalone(voter)
    if not alone:
        return
    others = {host for host, _ in hosts.comparable_seeds(voter) if not hosts.reaches(host, voter)}
    if others - {hosts.LOOPBACK}:
        message = (
            f"{alone.name} is {alone.text}, so the node ignores its seed hosts and forms a"
            " cluster of its own"
        )
        fix = "Remove it to join the others."
        rule_id = "elasticsearch/separate-bootstrap"
        yield Diagnostic(
            rule_id, "warning", alone.place, message, fix, denies=SEVERAL_FIRST_LEADERS
        )


@rule(NO_FAILOVER)
def _all_nodes_stop_with_the_master(voter: Node, size: int) -> Iterator[Diagnostic]:
    """No other node can take over from the only master-eligible one."""
    if eligible(voter):
        message = f"only one of the {size} nodes is master-eligible, so all stop with it"
        fix = "Give three nodes the master role."
        rule_id = "elasticsearch/no-quorum"
        yield Diagnostic(rule_id, "warning", voter.place, message, fix, remedy="roles")


@rule(NO_KNOWN_EFFECT)
def _only_master_restarts_empty(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """A restart loses the cluster state, and all indices with it."""
    if disk := next(filter(None, map(ephemeral, filter(eligible, nodes))), None):
        message = f"the data path is on {disk.description}, so a restart loses all indices"
        fix = "Use a persistent volume."
        yield Diagnostic("elasticsearch/ephemeral-storage", "warning", disk.place, message, fix)
