"""Reads the `voters` that an adapter's `Recovery` declares."""

from collections.abc import Callable, Collection, Iterable, Set
from typing import Any

from splitbrain.errors import ModelError
from splitbrain.semantics.calls.invoke import call, place
from splitbrain.spec.values import Id


def is_collection(value: Any) -> bool:
    """Whether a value may hold nodes. A name and an `Id` are iterable too."""
    return isinstance(value, Iterable) and not isinstance(value, str | Id)


def declared_voter_sets(
    voters: Callable[[Any], Any], view: Any, is_set_of_nodes: Callable[[Any], bool] = is_collection
) -> list[set[str]]:
    """The sets of names of which a node needs a majority. A joint configuration has two."""
    result = call(voters, view)
    voter_sets = list(result) if is_collection(result) else [result]
    if not all(map(is_set_of_nodes, voter_sets)):
        raise ModelError(
            f"{place(voters)}, given as `voters`, returned {result!r}: return a list of sets of"
            ' nodes, such as [{"n1", "n2", "n3"}]'
        )
    return [set(map(str, each)) for each in voter_sets]


def has_majorities(names: Collection[str], voter_sets: Iterable[Set[str]]) -> bool:
    """Whether the nodes with these names are a majority of each set."""
    return all(2 * len(voters & set(names)) > len(voters) for voters in voter_sets)
