"""`properties.membership`, on views that violate it and views that satisfy it."""

import pytest
from attrs import evolve

from splitbrain.properties import membership as promised
from splitbrain.properties.views.membership import MembershipView
from splitbrain.spec.properties import Property
from splitbrain.spec.values import Id

N1, N2, N3, N4 = (Id("n", number) for number in range(1, 5))


def says(prop: Property, *args: object) -> bool | str:
    return prop.function(*args)


def stands(
    id: Id, *log: int, by: tuple[frozenset[Id], ...] = (), up: bool = True
) -> MembershipView:
    """A process that needs a majority of each of these sets, and whose entries are of these terms."""
    entries = tuple((term, None) for term in log)
    return MembershipView(id=id, up=up, term=2, log=entries, electors=by)


@pytest.mark.parametrize(
    ("first", "second", "broken"),
    [
        (stands(N1, 1, 1), stands(N2, 1), "n1 does not stand, n2 finds too few voters"),
        (stands(N1, 1), stands(N2, 1), True),
        (stands(N1, 1), stands(N2, 2), True),
        (stands(N1, 2), stands(N2, 1, 1), "n1 does not stand, n2 finds too few voters"),
        (stands(N1), stands(N2, 1), True),
        (stands(N1, 1, 1, by=(frozenset({N2}),)), stands(N2, 1), True),
        (stands(N1, 1, 1), stands(N2, 1, up=False), True),
        (evolve(stands(N1, 1, 1), leads=True), stands(N2, 1), True),
    ],
)
def test_an_election_can_be_won(
    first: MembershipView, second: MembershipView, broken: bool | str
) -> None:
    """Dissertation 4.2.2: the later term, then the longer log, and the whole of two servers."""
    second = evolve(second, electors=(frozenset({N1, N2}),))
    expected = broken if broken is True else f"there is no leader, and {broken}"
    assert says(promised.an_election_can_be_won, (first, second)) == expected


def test_an_election_by_two_sets_needs_a_majority_of_each() -> None:
    voters = (stands(N2), stands(N3, 1, 1), stands(N4, 1, 1))
    one, other = frozenset({N1, N2}), frozenset({N2, N3, N4})
    for by, broken in (((one,), False), ((one, other), True), ((other, one), True)):
        result = says(promised.an_election_can_be_won, (stands(N1, 1, by=by), *voters))
        assert (result is not True) == broken
