"""Beyond its limit, a timeout may treat nodes differently, if they agree on quiescence."""

import pytest
from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.errors import UnsoundError
from splitbrain.search.monitor import Monitor
from splitbrain.search.reductions.symmetry import Symmetry
from splitbrain.semantics.system import System
from tests.support.counting import low, variant


@sb.recoverable()
def advances(views):
    """Some node leaves its first term."""
    return any(view.term for view in views)


def verify(next_terms, *, prop=low):
    """Verify the symmetry of two nodes, whose timeouts lead from term 0 to these terms."""

    @sb.timeout(limit=lambda s: False)
    def tick(self, s):
        return sb.Outcome(evolve(s, term=next_terms[s.id.number - 1]))

    model = variant(tick=tick)(nodes=2)
    system = System.checking(model, sb.Environment(), [prop])
    (state,) = system.initial_states()
    # Only the calls that have been made are verified.
    list(system.spontaneous(state, limited=False))
    return Symmetry(system).verify(Monitor(system, [prop]))


def test_timeouts_beyond_their_limit_may_change_nodes_differently():
    assert verify((1, 2)) == 1.0


def test_recoverability_needs_symmetry_beyond_the_limit_too():
    with pytest.raises(UnsoundError, match="tick tells them apart beyond its limit"):
        verify((1, 2), prop=advances)


@pytest.mark.parametrize("next_terms", [(0, 1), (1, 0)])
def test_nodes_that_disagree_on_quiescence_are_refused_at_the_first_call(next_terms):
    with pytest.raises(UnsoundError, match=r"tick, with Node\(id=n1"):
        verify(next_terms)


@pytest.mark.parametrize("engine", ["reference", "table"])
@pytest.mark.parametrize("lucky", [None, 1, 2])
def test_a_property_of_each_process_is_verified_beside_a_hidden_component(lucky, engine):
    @frozen
    class Ticket:
        id: sb.Id
        is_taken: bool = False

    @frozen
    class Customer:
        id: sb.Id
        has_ticket: bool = False

    @sb.invariant(over="process")
    def is_modest(view):
        return not (view.has_ticket and view.id.number == lucky)

    @frozen
    class Shop(sb.Protocol):
        nodes: int = 2
        properties = (is_modest,)

        @sb.shared()
        def ticket(self, id):
            return Ticket(id)

        def initial(self, id):
            return Customer(id)

        @sb.timeout()
        def take(self, s: Customer, ticket):
            if ticket.is_taken:
                return ()
            return sb.Outcome(evolve(s, has_ticket=True), ticket=evolve(ticket, is_taken=True))

    report = sb.check(Shop(), reduce=True, engine=engine)
    assert report.verdict == ("holds" if lucky is None else "violated")
    assert ("symmetry" in report.reductions) == (lucky is None)
