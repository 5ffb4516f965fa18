"""A timeout that its limit disables must be symmetric only in whether it prevents quiescence."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.errors import UnsoundError


@frozen
class Node:
    id: sb.Id
    ballot: int = 0


@sb.at_rest()
def all_have_ballots(views):
    """Every node has a ballot."""
    return all(view.ballot for view in views)


@frozen
class Ballots(sb.Protocol[Node]):
    allowed: bool = False
    first_ballot: int = 1

    properties = (all_have_ballots,)

    def symmetric(self):
        return (self.processes(),)

    def initial(self, id):
        return Node(id)

    @sb.timeout(when=lambda s: not s.ballot, limit=lambda self, s: self.allowed)
    def begin(self, s):
        return sb.Outcome(evolve(s, ballot=self.first_ballot + s.id.number - 1))


def test_the_next_state_may_depend_on_the_id():
    assert sb.check(Ballots(), symmetry=True).verdicts == sb.check(Ballots()).verdicts


@pytest.mark.parametrize("model", [Ballots(allowed=True), Ballots(first_ballot=0)])
def test_a_difference_that_the_search_can_see_is_refused(model):
    with pytest.raises(UnsoundError, match="begin"):
        sb.check(model, symmetry=True)
