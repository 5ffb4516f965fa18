"""Faulty variants of Paxos. Each class breaks one rule; `bugs.toml` has the sources."""

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Outcomes
from splitbrain.models.paxos.model import Accept, Acceptor, Paxos, Promise, Proposer, own_value


@frozen
class PrefersOwnValue(Paxos):
    """A proposer proposes its own value, although another was reported."""

    def ask(self, s: Proposer) -> Outcomes:
        return self.propose(s, own_value(s))


@frozen
class AdoptsAnyValue(Paxos):
    """A proposer adopts any of the reported values, even that of an older ballot."""

    def ask(self, s: Proposer) -> Outcomes:
        reported = sorted({value for _, value in s.reported})
        return tuple(self.propose(s, value) for value in reported or [own_value(s)])


@frozen
class AcceptsWithoutPromise(Paxos):
    """Accepting does not raise the promise, so an older ballot overwrites the accepted value."""

    def cast_vote(self, s: Acceptor, msg: Accept) -> Acceptor:
        return evolve(super().cast_vote(s, msg), promised=s.promised)


@frozen
class SharesNumbers(Paxos):
    """Each proposer counts its ballots 1, 2, 3, so that two proposers use the same number."""

    def next_ballot(self, s: Proposer) -> int:
        return s.ballot + 1


@frozen
class LosesDisk(Paxos):
    """An acceptor restarts with an empty disk and rejoins at once."""

    def restart(self, s: Acceptor) -> Outcomes:
        return Outcome(evolve(s, promised=0, vote=None))


@frozen
class ForgetsPromise(Paxos):
    """An acceptor persists its accepted value but not its promise."""

    def restart(self, s: Acceptor) -> Outcomes:
        return Outcome(evolve(s, promised=s.vote[0] if s.vote else 0))


@frozen
class BreaksPromise(Paxos):
    """An acceptor accepts in any ballot, ignoring its promise."""

    def may_accept(self, s: Acceptor, ballot: int) -> bool:
        return True


@frozen
class CountsStalePromises(Paxos):
    """A proposer counts promises for an older ballot, which omit proposals accepted since."""

    def waits_for(self, s: Proposer, msg: Promise) -> bool:
        return s.preparing


@frozen
class RefusesNewerBallots(Paxos):
    """An acceptor accepts only in the exact ballot that it has promised."""

    def accept(self, s: Acceptor, msg: Accept, src: Id) -> Outcomes:
        if msg.ballot > s.promised:
            return Outcome(s, note=f"ballot {msg.ballot} > promised {s.promised}")
        return super().accept(s, msg, src)
