"""Warnings about roles, storage and settings that the searches do not cover."""

from collections.abc import Iterator, Sequence
from contextlib import suppress

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.diagnostics import Diagnostic, InputError
from splitbrain.configuration.rules.pitfalls import Pitfall, harmful, one_of
from splitbrain.models.systems.elasticsearch import hosts, network, pitfalls
from splitbrain.models.systems.elasticsearch.nodes import (
    eligible,
    ephemeral,
    standalone,
)

_UNSAFE = [
    Pitfall(name, one_of(value), consequence, "Remove it.", "elasticsearch/unsafe-setting")
    for name, value, consequence in (
        ("index.number_of_replicas", "0", "each shard has one copy, which is lost with its node"),
        ("index.translog.durability", "async", "a crash loses the last acknowledged writes"),
        ("gateway.type", "none", "a restart of the whole cluster loses all indices"),
    )
]
_RECOVERY = ("gateway.recover_after_nodes", "gateway.recover_after_data_nodes")


def findings(cluster: Cluster) -> Iterator[Diagnostic]:
    """Yield the findings of a cluster that is searched. An unresolved value gives none."""
    with suppress(InputError):
        yield from network.findings(cluster.servers)
    with suppress(InputError):
        yield from pitfalls.findings(cluster.servers)
    for node in cluster.servers:
        yield from _settings(node, cluster.size or 0)


def _settings(node: Node, size: int) -> Iterator[Diagnostic]:
    yield from harmful([node], _UNSAFE)
    for setting in filter(None, map(node.document.settings.get, _RECOVERY)):
        if 1 < size < (int(setting.text[:9]) if setting.text.isdecimal() else 0):
            message = f"{setting.name} exceeds the {size} nodes, so no index is ever recovered"
            yield Diagnostic(
                "elasticsearch/never-forms", "warning", setting.place, message, "Lower it."
            )


def one_voter(nodes: Sequence[Node]) -> Iterator[Diagnostic]:
    """Yield the warnings for a cluster with one master-eligible node."""
    with suppress(InputError):
        for voter in filter(eligible, nodes):
            yield from pitfalls.multicast(voter, in_cluster=len(nodes) > 1)
            alone = standalone(voter)
            others = {host for host, _ in hosts.seeds(voter) if not hosts.reaches(host, voter)}
            if alone and others - {hosts.LOOPBACK}:
                message = (
                    f"{alone.name} is {alone.text}, so the node ignores its seed hosts and forms a"
                    " cluster of its own"
                )
                rule = "elasticsearch/separate-bootstrap"
                fix = "Remove it to join the others."
                yield Diagnostic(rule, "warning", alone.place, message, fix)
            if nodes[1:]:
                message = (
                    f"only one of the {len(nodes)} nodes is master-eligible, so all stop with it"
                )
                fix = "Give three nodes the master role."
                yield Diagnostic("elasticsearch/no-quorum", "warning", voter.place, message, fix)
                yield from network.findings(nodes)
    with suppress(InputError):
        if disk := next(filter(None, map(ephemeral, filter(eligible, nodes))), None):
            message = f"the data path is on {disk.description}, so a restart loses all indices"
            fix = "Use a persistent volume."
            yield Diagnostic("elasticsearch/ephemeral-storage", "warning", disk.place, message, fix)
