"""Which rules each version of Zen discovery has: a part of `splitbrain.models.elasticsearch.model`.

Four versions can be chosen. Version 1.3 (and all before 1.4) elects from its own list of nodes when
the master is gone, asking nobody. Since 2.0 a node leads only once enough others have joined. Since
5.0 a state is sent first, and committed once enough nodes have it, and the node with the highest
state version is elected. Since 5.6.10 and 6.3.0 a master's ping tells its version. So 1.7, which
stands for 1.5 to 1.7, has none of these rules, and 6.x stands for the last of 5 and 6. Version 1.4 is
between 1.3 and 1.7: it pings before it elects, but still takes a state from any master.

Rules were read in the sources of 1.0, 1.3.2, 1.6.3, 2.4.1 and 6.3.2: ZenDiscovery, NodeJoinController,
ElectMasterService, PublishClusterStateAction, PendingClusterStatesQueue and the two fault detections.
Two-phase publishing (pull request 13062) is often dated to 2.x; the code of 2.4.1 does not have it.
"""

import re
from typing import Any, Literal

import attrs
from attrs import frozen

from splitbrain import Protocol, setting
from splitbrain.errors import UsageError
from splitbrain.models.elasticsearch.node import N

VERSIONS = ("1.3", "1.7", "2.x", "6.x")


def _modelled(protocol: Any, field: Any, version: str) -> None:
    if version not in VERSIONS:
        raise UsageError(
            f"version={version} is not modelled here: for 7 and later (Zen2) use elasticsearch-zen2;"
            f" the versions of Zen are {', '.join(VERSIONS)}"
        )


def _one_per_node(protocol: Any, field: Any, minimums: str) -> None:
    if minimums and not re.fullmatch(",".join(["-?[0-9]{1,9}"] * protocol.nodes), minimums):
        raise UsageError(f"minimums={minimums} must be {protocol.nodes} comma-separated integers")


@frozen
class Rules(Protocol[N]):
    """The settings of Zen discovery, and what differs between its versions."""

    #: Master-eligible nodes needed for an election, and to stay master. Below 1: no check. At half of
    #: all master-eligible nodes or less, each side of a partition elects a master of its own.
    minimum_master_nodes: int = setting("discovery.zen.minimum_master_nodes", default=-1)
    #: A node that loses its master pings again. If false, it elects from its own member list, so two
    #: nodes that cannot reach each other both count the third. None: false before 1.4, true since.
    rejoin_on_master_gone: bool | None = setting("discovery.zen.rejoin_on_master_gone", None)
    #: The rules of 1.3 and earlier, 1.5 to 1.7 (also used for 1.4), 2.x, or the last 5.x and 6.x.
    version: Literal["1.3", "1.7", "2.x", "6.x"] = attrs.field(default="6.x", validator=_modelled)
    #: minimum_master_nodes of each node, such as "2,2,1", if the nodes disagree.
    minimums: str = attrs.field(default="", kw_only=True, validator=_one_per_node)
    #: Nodes save the applied metadata, and a master without a cluster state recovers it. If false, a
    #: node restarts with an empty data directory.
    gateway: bool = attrs.field(default=False, kw_only=True)

    def on(self, s: N) -> "Rules[N]":
        """Return the rules with this node's own minimum_master_nodes."""
        if not self.minimums:
            return self
        own = self.minimums.split(",")[self.processes().index(s.id)]
        return attrs.evolve(self, minimum_master_nodes=int(own), minimums="")

    def since(self, version: str) -> bool:
        """Whether this version's rules are in force, or later ones."""
        return VERSIONS.index(self.version) >= VERSIONS.index(version)

    @property
    def pings_again(self) -> bool:
        """Whether a node that has lost its master asks others before it elects (pull request 7493)."""
        chosen = self.rejoin_on_master_gone
        return self.since("1.7") if chosen is None else chosen

    @property
    def counts_joins(self) -> bool:
        """Whether a node leads only after minimum_master_nodes - 1 others have joined (pull request
        12161). If not, two nodes that have not seen each other's answers both lead."""
        return self.since("2.x")

    @property
    def two_phase(self) -> bool:
        """Whether a state counts only when minimum_master_nodes nodes have it (pull request 13062). If
        not, a master that is cut off goes on confirming updates that nobody else will ever have."""
        return self.since("6.x")

    @property
    def prefers_former_members(self) -> bool:
        """Whether a candidate that has been in a cluster precedes one that has not: since 1.4."""
        return self.since("1.7")

    @property
    def ignores_self_as_master(self) -> bool:
        """Whether a pinging node disregards replies that name it as their master."""
        return self.since("1.7")

    @property
    def joins_master_without_quorum(self) -> bool:
        """Whether a node joins a reported master even if too few nodes have answered its ping."""
        return self.since("1.7")

    @property
    def inherits_members(self) -> bool:
        """Whether a new master's first state keeps the nodes of its last state."""
        return self.since("1.7")

    @property
    def detects_rival_pings(self) -> bool:
        """Whether a master reacts to the pings of another master: since 1.4."""
        return self.since("1.7")

    @property
    def elects_newest_state(self) -> bool:
        """Whether the candidate with the highest state version is elected: since 5.0."""
        return self.since("6.x")

    @property
    def only_master_removes_nodes(self) -> bool:
        """Whether a list of nodes shrinks only through a published state: since 5.2."""
        return self.since("6.x")

    @property
    def pings_carry_version(self) -> bool:
        """Whether a master's ping has its state version: since 5.6.10 and 6.3.0."""
        return self.since("6.x")

    def enough(self, count: int) -> bool:
        """ElectMasterService.hasEnoughMasterNodes."""
        return self.minimum_master_nodes < 1 or count >= self.minimum_master_nodes

    def others_needed(self) -> int:
        """How many others have to join a master, and to keep a state of it."""
        return max(0, self.minimum_master_nodes - 1)

    def quorum_text(self, count: int) -> str:
        """Whether so many master-eligible nodes are enough, and why."""
        nodes = "1 node is" if count == 1 else f"{count} nodes are"
        minimum = "not set" if self.minimum_master_nodes < 0 else self.minimum_master_nodes
        verdict = "enough" if self.enough(count) else "too few"
        return f"{nodes} {verdict} because minimum_master_nodes is {minimum}"

    def needed(self) -> str:
        """The number of other nodes that are needed, for the notes of subclasses."""
        if self.minimum_master_nodes < 1:
            return f"0 (minimum_master_nodes {self.minimum_master_nodes}: no check)"
        return f"minimum_master_nodes - 1 = {self.others_needed()}"
