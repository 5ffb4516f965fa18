"""The voters and learners of a cluster, as its adapter declares them."""

from collections.abc import Collection
from typing import Any, Protocol

from splitbrain.errors import ModelError
from splitbrain.search.hunt.view_fields import is_member, reported
from splitbrain.semantics.calls.invoke import call, place
from splitbrain.semantics.calls.voters import declared_voter_sets, has_majorities, is_collection
from splitbrain.semantics.system import System


class Observable(Protocol):
    """A walk in the checker, or one that plans drive."""

    system: System
    nodes: list[int]

    def view(self, node: int) -> Any:
        """The current view of a node."""


class Membership:
    """Reads the configurations in the current state of a walk. Sets hold the names of nodes."""

    def __init__(self, walk: Observable) -> None:
        recovery = walk.system.subject.recovery
        assert recovery
        self._recovery = recovery
        self._walk = walk
        self._names = [str(id) for id in walk.system.ids]

    def voter_sets(self, node: int) -> list[set[str]]:
        """The sets of which a node needs a majority. A joint configuration has two."""
        function = self._recovery.voters
        if function is None:
            views = map(self._walk.view, self._walk.nodes)
            return [{str(view.id) for view in views if is_member(view)}]
        sets = declared_voter_sets(function, self._walk.view(node), self._is_set_of_nodes)
        return [each for each in sets if each]

    def voters(self, node: int) -> set[int]:
        """The nodes that vote in a node's configuration."""
        return self._indexes(set[str]().union(*self.voter_sets(node)))

    def declared_learners(self, node: int) -> set[int] | None:
        """The learners in a node's configuration; None if the adapter does not declare them."""
        function = self._recovery.learners
        if function is None:
            return None
        result = call(function, self._walk.view(node))
        learners = list(result) if is_collection(result) else result
        if not self._is_set_of_nodes(learners):
            raise ModelError(
                f"{place(function)}, given as `learners`, returned {result!r}: return a set of"
                ' nodes, such as {"n3"}'
            )
        return self._indexes(set(map(str, learners)))

    def is_quorum(self, group: Collection[int]) -> bool:
        """Whether a group has a majority in each configuration of its nodes that matters."""
        # Without `voters`, all nodes have the same configuration.
        if self._recovery.voters is None and self.has_majority(group, min(group)):
            return True
        return all(
            self.has_majority(group, node) or self._is_outdated_non_voter(node, group)
            for node in group
        )

    def has_majority(self, group: Collection[int], node: int) -> bool:
        """Whether a group has a majority in the configuration of one node."""
        names = {self._names[member] for member in group}
        return has_majorities(names, self.voter_sets(node))

    def _is_outdated_non_voter(self, node: int, group: Collection[int]) -> bool:
        """Such a node never campaigns, and need not: another has applied more than its whole log."""
        log = reported(self._walk.view(node), "log")
        if log is None or node in self.voters(node):
            return False
        own = max(len(log), self._version(node))
        return any(self._version(other) > own for other in group)

    def _version(self, node: int) -> int:
        return reported(self._walk.view(node), "version") or 0

    def _indexes(self, names: set[str]) -> set[int]:
        return {node for node, name in enumerate(self._names) if name in names}

    def _is_set_of_nodes(self, value: Any) -> bool:
        if not (is_collection(value) and isinstance(value, Collection)):
            return False
        # A configuration may name a server that was never started, but not only such servers.
        return not value or any(str(item) in self._names for item in value)
