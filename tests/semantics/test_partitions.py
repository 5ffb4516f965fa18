"""Partitions that are made one at a time are those that a list of all would have."""

from itertools import combinations
from math import comb
from random import Random
from typing import Any

import pytest

from splitbrain.semantics.environment import CUTS
from splitbrain.semantics.partitions import Partitions
from splitbrain.semantics.successors import LazySuccessors
from splitbrain.spec.values import Id


def listed(ids: Any, shapes: Any) -> list[Any]:
    """All partitions in order, found by trying every side."""
    found: dict[Any, None] = {}
    if "symmetric" in shapes:
        for size in range(1, len(ids) // 2 + 1):
            for side in combinations(ids, size):
                rest = [id for id in ids if id not in side]
                if 2 * size < len(ids) or ids[0] in side:
                    across = {(a, b) for a in side for b in rest}
                    found[frozenset(across | {(b, a) for a, b in across})] = None
    if "intersecting" in shapes:
        found |= {frozenset({(a, b), (b, a)}): None for a, b in combinations(ids, 2)}
    if "one-way" in shapes:
        found |= {frozenset({(a, b)}): None for a in ids for b in ids if a != b}
    for id in ids if "into" in shapes else ():
        found[frozenset((a, id) for a in ids if a != id)] = None
    for id in ids if "out-of" in shapes else ():
        found[frozenset((id, b) for b in ids if b != id)] = None
    for id in ids if "star" in shapes else ():
        found[frozenset((a, b) for a in ids for b in ids if len({a, b, id}) == 3)] = None
    return [cut for cut in found if cut]


@pytest.mark.parametrize("n", range(1, 8))
@pytest.mark.parametrize("shapes", [CUTS, CUTS[:1], CUTS[1:], ()], ids=str)
def test_each_is_found_by_its_number_and_in_turn(n: int, shapes: Any) -> None:
    """Also where some pairs are blocked already, by cuts made before."""
    ids = [Id("n", number) for number in range(1, n + 1)]
    all_, made, random = listed(ids, shapes), Partitions(ids, shapes), Random(n)
    for cuts in range(4):
        blocked = frozenset[Any]().union(*random.choices(all_, k=cuts)) if all_ else frozenset()
        left, expected = made.beyond(blocked), [p for p in all_ if not p <= blocked]
        assert list(left) == expected
        assert [left[number] for number in range(len(left))] == expected


def test_one_of_millions_costs_no_more_than_one_of_few() -> None:
    ids = [Id("n", number) for number in range(1, 41)]
    made = Partitions(ids, CUTS[:3])
    assert len(made) == 2**39 - 1 + 40 * 39 // 2 + 40 * 39 and not made.listable
    halves = 2**39 - 1 - comb(39, 19)
    assert len(made[halves]) == 2 * 20 * 20 and len(made[len(made) - 1]) == 1
    left = made.beyond(made[halves])
    assert len(left) == len(made) - 1 - 20 * 20 - 2 * 20 * 20
    assert left[halves] == made[halves + 1]


@pytest.mark.ci
def test_there_may_be_more_than_python_counts() -> None:
    partitions = Partitions([Id("n", number) for number in range(1, 71)], CUTS)
    successors = LazySuccessors([1], partitions, len, [2, 3])
    assert len(partitions) > 1 << 62 and len(successors) == len(partitions) + 3
    assert (successors[0], successors[1]) == (1, 2 * 69)
