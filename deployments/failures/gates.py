"""Decides from the readiness probes and the update strategy how a rollout of a cluster proceeds."""

import re
from collections import Counter
from math import ceil

from splitbrain.configuration.cluster import Cluster, Node
from splitbrain.configuration.conclusions import Choice
from splitbrain.configuration.schema import Value, assumed, derived
from splitbrain.configuration.system import ModelSpec

_ASSUMPTION = (
    "a rollout waits until each node has rejoined before it stops the next; if it waits only for the"
    " process, use --set gate=started"
)
#: A probe that runs a script or has a placeholder may test anything.
_OPAQUE = re.compile(r"\.(?:sh|py)\b|/scripts?/|\{\{")
#: A command that succeeds whatever the server answers.
_ALWAYS_PASSES = re.compile(
    r"(?:\|\||;) *(?:true|exit 0)\W*$|^(?:\S*sh -\w+ )?curl(?!.*(?: -\w*f| --fail|[|;&]|\\n))"
)


def rollout_gate(cluster: Cluster, rules: ModelSpec) -> Value | Choice:
    """Return the fact `gate`, or both of its values if a probe is not understood."""
    probed = [(node, node.workload.readiness) for node in cluster.servers]
    others = [probe for node, probe in probed if probe and not _tests_membership(node, rules)]
    for probe in others:
        if not probe.text:
            return derived("started", "the servers have no readiness probe", probe.place)
        if not _OPAQUE.search(probe.text):
            return derived("started", "the readiness probe does not test membership", probe.place)
    if others:
        why = f"the readiness probe at {others[0].place} may or may not test membership"
        return Choice("gate", {"rejoined": "rejoined", "started": "started"}, why, "--set gate")
    known = [probe for _, probe in probed if probe]
    if known and len(known) == len(probed):
        return derived("rejoined", "the readiness probe tests membership", known[0].place)
    return assumed("rejoined", _ASSUMPTION)


def _tests_membership(node: Node, rules: ModelSpec) -> bool:
    probe = node.workload.readiness
    pattern = rules.rejoin_probes
    pattern = pattern(node) if callable(pattern) else pattern
    text = probe.text if probe else ""
    return bool(pattern and re.search(pattern, text)) and not _ALWAYS_PASSES.search(text)


def parallel_rollout(cluster: Cluster) -> str:
    """Return why a rollout may stop several servers at once, which no search covers; or ""."""
    workloads = (node.workload for node in cluster.servers)
    sizes = Counter((w.name, w.max_unavailable) for w in workloads)
    for (_, limit), size in sizes.items():
        if limit is None or size == 1:
            continue
        number = re.fullmatch(r"([0-9]{1,9})(%?)", limit.text)
        # An unreadable limit may allow all.
        pods_stopped = size
        if number:
            # Kubernetes documents that a percentage is rounded up.
            pods_stopped = ceil(int(number[1]) * size / 100) if number[2] else int(number[1])
        if pods_stopped > 1:
            return (
                f"{limit.name} ({limit.place}) lets a rollout stop several servers at once, but the"
                " search stops one at a time"
            )
    return ""
