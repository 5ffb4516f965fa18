"""A node with the evidence by which it is grouped."""

from collections.abc import Hashable

from attrs import frozen

from splitbrain.configuration.cluster import Node
from splitbrain.configuration.conclusions import Membership

#: How many folders may lie between a host's folder and its settings file.
HOST_DEPTH = 4


@frozen(eq=False)
class GroupCandidate:
    """A node with its evidence. `scope` is empty unless a deployment runs servers there."""

    index: int
    node: Node
    membership: Membership
    scope: str
    folder: tuple[str, ...]
    variant: tuple[str, ...]

    @property
    def names(self) -> frozenset[str]:
        """All that others may call it."""
        return self.membership.names | (self.node.workload.names if self.scope else set())

    def siblings(self, depth: int) -> Hashable:
        """Return a key that is equal for paths that differ only `depth` folders above the file."""
        around = [part for at, part in enumerate(reversed(self.folder), 1) if at != depth]
        return bool(self.scope), self.variant, *around


Group = list[GroupCandidate]
