"""A fault is marked as needed only if the run does not violate its property without it."""

from attrs import evolve, frozen

import splitbrain as sb
from splitbrain.runs.comparisons.following import Follower

N1, N2 = sb.ids("n", 2)


@frozen
class Claim:
    term: int


@frozen
class Node:
    id: sb.Id
    term: int = sb.durable(0)
    has_claimed: bool = sb.durable(False)
    follows: int | None = None


@sb.invariant()
def follows_nobody(nodes):
    return nodes[1].follows is None


@sb.invariant()
def follows_no_later_term(nodes):
    return not nodes[1].follows


@sb.invariant()
def follows_no_early_term(nodes):
    return nodes[1].follows is None or nodes[1].follows >= 10


@frozen
class Election(sb.Protocol):
    """A restart raises the term, and so changes the later message."""

    properties = (follows_nobody, follows_no_later_term, follows_no_early_term)

    def initial(self, id):
        return Node(id)

    @sb.upon(sb.Restart)
    def recover(self, s):
        return sb.Outcome(evolve(s, term=s.term + 1))

    @sb.timeout(when=lambda s: s.id == N1 and not s.has_claimed)
    def claim(self, s):
        return sb.Outcome(evolve(s, has_claimed=True), self.claims(s))

    def claims(self, s):
        return [sb.Send(N2, Claim(s.term))]

    @sb.upon(Claim)
    def follow(self, s, msg):
        return sb.Outcome(evolve(s, follows=msg.term))


@frozen
class TwoClaims(Election):
    gap: int = 10

    def claims(self, s):
        return [sb.Send(N2, Claim(s.term)), sb.Send(N2, Claim(s.term + self.gap))]


@frozen
class ClaimsOnRestart(Election):
    @sb.upon(sb.Restart)
    def recover(self, s):
        s = evolve(s, term=s.term + 1)
        return sb.Outcome(s, self.claims(s))


def claim_after_a_restart(model=Election, term=1):
    simulation = sb.Simulation(model(nodes=2), crashes=1, restarts=1)
    simulation.crash(N1)
    simulation.restart(N1)
    simulation.timeout(N1)
    simulation.deliver(Claim, term=term)
    return simulation


def test_a_fault_that_only_changes_the_term_of_a_message_is_not_needed():
    explanation = claim_after_a_restart().trace(follows_nobody).explanation
    assert (explanation.faults, explanation.untested) == ((), ())


def test_the_fault_is_needed_if_the_violation_depends_on_that_term():
    assert claim_after_a_restart().trace(follows_no_later_term).explanation.faults == (1,)


def test_a_message_is_recognised_by_its_place_among_those_of_its_step():
    explanation = claim_after_a_restart(TwoClaims).trace(follows_no_early_term).explanation
    assert (explanation.faults, explanation.untested) == ((), ())


def test_a_fault_is_not_needed_if_another_step_sends_such_a_message():
    simulation = sb.Simulation(ClaimsOnRestart(nodes=2), crashes=1, restarts=1)
    simulation.timeout(N1)
    simulation.crash(N1)
    simulation.restart(N1)
    simulation.deliver(Claim, term=1)
    explanation = simulation.trace(follows_nobody).explanation
    assert (explanation.faults, explanation.untested) == ((), ())


def test_a_control_receives_the_message_in_the_same_place():
    simulation = claim_after_a_restart(TwoClaims, term=11)
    control = sb.Simulation(TwoClaims(nodes=2, gap=20), crashes=1, restarts=1)
    follower = Follower(simulation.system, simulation.run, control.system)
    action, _ = follower.follow(((None, follower.start),))[-1]
    assert action.envelope.message == Claim(21)
