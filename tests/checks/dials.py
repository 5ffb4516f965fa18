"""Small symmetric models for the tests of automatic reductions."""

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Protocol, invariant, timeout

PAXOS = ("check", "paxos", "--set=ballots=1", "--property=agreement")


@frozen
class Dial:
    id: Id
    value: int = 0


@invariant()
def is_in_range(views):
    """No dial passes its limit."""
    return all(view.value <= 4 for view in views)


@invariant()
def is_untouched(views):
    """The first step violates this."""
    return not any(view.value for view in views)


@invariant()
def is_never_full(views):
    """Only the last state violates this."""
    return any(view.value < 4 for view in views)


@frozen
class Dials(Protocol):
    """It has 5**nodes states, and one orbit for each multiset of values."""

    properties = (is_in_range, is_untouched, is_never_full)

    def promises(self):
        return (is_in_range,)

    def initial(self, id):
        return Dial(id)

    def symmetric(self):
        return (self.processes(),)

    @timeout(when=lambda s: s.value < 4)
    def turn(self, s):
        return Outcome(evolve(s, value=s.value + 1))


@frozen
class Asymmetric(Dials):
    @timeout(when=lambda s: s.value < (2 if s.id.number == 1 else 4))
    def turn(self, s):
        return Outcome(evolve(s, value=s.value + 1))


@frozen
class WithUnknownNode(Dials):
    def symmetric(self):
        return ((*self.processes(), Id("n", 9)),)


@frozen
class WithFailingClaim(Dials):
    def symmetric(self):
        raise NotImplementedError


@frozen
class FailingLate(Dials):
    @timeout(when=lambda s: s.value < 4)
    def turn(self, s):
        assert s.value < 3
        return Outcome(evolve(s, value=s.value + 1))
