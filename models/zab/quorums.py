"""ZooKeeper's quorums: a majority, or weighted groups.

The rules are those of QuorumMaj and QuorumHierarchical in 3.9. Servers are numbered from 1.
"""

import re
from collections.abc import Collection, Mapping
from functools import cache

from splitbrain.errors import ParameterError

_GROUPS = re.compile(r"\d+(?::\d+)*(?:,\d+(?::\d+)*)*")
_WEIGHTS = re.compile(r"\d+=\d+(?:,\d+=\d+)*")


@cache
def read_groups(text: str) -> tuple[tuple[int, ...], ...]:
    """Parse groups of servers, such as "1:2:3,4:5:6". Raises ParameterError."""
    if text and not _GROUPS.fullmatch(text):
        raise ParameterError(f"groups: {text!r} is not a list of server groups: write 1:2:3,4:5:6")
    groups = tuple(tuple(map(int, group.split(":"))) for group in text.split(",") if group)
    members = [member for group in groups for member in group]
    if len(set(members)) < len(members):
        raise ParameterError(
            f"groups: {text!r} has a server in two groups, which ZooKeeper rejects"
        )
    return groups


@cache
def read_weights(text: str) -> Mapping[int, int]:
    """Parse weights, such as "1=3,2=0"; the default is 1. Raises ParameterError."""
    if text and not _WEIGHTS.fullmatch(text):
        raise ParameterError(f"weights: {text!r} is not a list of server weights: write 1=3,2=0")
    return {int(a): int(b) for a, b in (one.split("=") for one in text.split(",") if one)}


def is_quorum(present: Collection[int], groups: str, weights: str) -> bool:
    """Whether these servers have a majority of the weight in a majority of the groups with nonzero
    weight."""
    weight = read_weights(weights)
    won = counted = 0
    for group in read_groups(groups):
        total = sum(weight.get(one, 1) for one in group)
        counted += total > 0
        won += 2 * sum(weight.get(one, 1) for one in group if one in present) > total
    return 2 * won > counted
