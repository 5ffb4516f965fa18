"""The catalogue rows of the consensus models, in a larger cluster."""

from collections.abc import Mapping
from typing import Any

import attrs

from splitbrain.catalogue.catalogue import Bug, plan_of_bug, read
from splitbrain.checks.plan import Plan
from splitbrain.loading.registry import find

QUORUM_SIZES = frozenset({"phase1_quorums", "phase2_quorums"})
#: The first strategies were developed on these rows.
TUNED_ROWS = """
    raft/vote-without-log raft/vote-by-term-only raft/vote-by-length-only raft/vote-sent-before-disk
    raft/heartbeat-clears-vote raft/old-leader-overwrites-log raft/entry-acknowledged-before-disk
    raft/whole-log-committed paxos/own-value-beats-accepted paxos/any-reported-value-adopted
    paxos/acceptor-loses-disk multi-paxos/new-leader-reuses-slots zab/greatest-id-elected
    zab/follower-never-truncated zab/election-by-zxid-alone kraft/vote-without-log
    raft/counting-commits-earlier-term
""".split()  # noqa: SIM905


def bug_of(row: str) -> Bug:
    """The catalogue's entry for a name such as raft/vote-without-log."""
    model, name = row.split("/")
    return next(bug for bug in read(find(model)).bugs if bug.name == name)


def plan_of(row: str, nodes: int, control: bool = False) -> tuple[Plan, int]:
    """The check of a row with more nodes, and the length of its catalogued trace."""
    bug = bug_of(row)
    larger = attrs.evolve(bug, set={**bug.set, "nodes": nodes}, reduce=False)
    # Quorum sizes that intersect in the row's cluster do not in a larger one. Unless they are the
    # fault, majorities replace them.
    if control or QUORUM_SIZES.isdisjoint(bug.control):
        larger = attrs.evolve(
            larger, set=_without_quorums(larger.set), control=_without_quorums(bug.control)
        )
    plan = plan_of_bug(find(row.partition("/")[0]), larger, control)
    return plan.searched(until="violated"), bug.depth


def _without_quorums(parameters: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in parameters.items() if name not in QUORUM_SIZES}
