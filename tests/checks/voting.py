"""An election of one term, and variants with the mistakes of a first draft."""

from attrs import evolve, frozen

from splitbrain import Id, Outcome, Protocol, Send, bound, history, invariant, timeout, to, upon


@frozen
class Ask:
    pass


@frozen
class Vote:
    pass


@frozen
class Ping:
    hops: int = 0


@frozen
class Voter:
    id: Id
    has_voted: bool = False
    stands: bool = False
    leads: bool = False
    extra: object = 0


def leaders(nodes):
    return [node for node in nodes if node.leads]


@invariant()
def some_follow(nodes):
    """Not all nodes lead."""
    return len(leaders(nodes)) < len(nodes)


@frozen
class Election(Protocol):
    properties = (some_follow,)

    def initial(self, id):
        return Voter(id)

    @timeout(when=lambda s: not s.has_voted)
    def stand(self, s):
        return Outcome(evolve(s, has_voted=True, stands=True), to(self.others(s), Ask()))

    @upon(Ask)
    def grant(self, s, msg, src):
        return Outcome(evolve(s, has_voted=True), [] if s.has_voted else [Send(src, Vote())])

    @upon(Vote)
    def tally(self, s, msg):
        return Outcome(evolve(s, leads=True) if self.counts(s) else s)

    def counts(self, s):
        return s.stands


@frozen
class Deaf(Election):
    """It counts a vote only after it has restarted."""

    def counts(self, s):
        return not s.stands


@frozen
class Favourite(Election):
    def counts(self, s):
        return s.id.number == 1


@frozen
class Ordered(Election):
    @upon(Ask)
    def grant(self, s, msg, src):
        return super().grant(s, msg, src) if src > s.id else Outcome(s)


@frozen
class Beating(Election):
    @timeout(when=lambda s: s.leads)
    def beat(self, s):
        return Outcome(s, to(self.others(s), Ping()))

    @upon(Ping)
    def hear(self, s, msg):
        return Outcome(s)


@frozen
class Unlimited(Beating):
    @timeout(when=lambda s: s.leads, limit=lambda s: 2)
    def beat(self, s):
        return super().beat(s)


@frozen
class Asleep(Election):
    @timeout(when=lambda s: s.id.number == 0)
    def stand(self, s):
        return super().stand(s)


@frozen
class Echoing(Beating):
    @timeout(when=lambda s: s.leads and not s.extra)
    def beat(self, s):
        return Outcome(evolve(s, extra=1), to(self.others(s), Ping()))

    @upon(Ping)
    def hear(self, s, msg, src):
        return Outcome(s, [Send(src, Ping(msg.hops + 1))])


@frozen
class Counting(Protocol):
    """The first node counts up to one bound, and each other node up to the costly one."""

    costly: str = "wide"
    wide: int = bound(3)
    deep: int = bound(3)
    properties = (some_follow,)

    def initial(self, id):
        return Voter(id)

    @timeout
    def tick(self, s):
        is_wide = (s.id.number > 1) == (self.costly == "wide")
        return Outcome(evolve(s, extra=min(s.extra + 1, self.wide if is_wide else self.deep)))


def ticking(first, following, *further_properties):
    """A model whose leader keeps changing a field."""

    @frozen
    class Ticking(Election):
        properties = (some_follow, *further_properties)

        def initial(self, id):
            return Voter(id, extra=first)

        @timeout(when=lambda s: s.leads)
        def tick(self, s):
            return Outcome(evolve(s, extra=following(s.extra)))

    return Ticking


@history(0)
def changes(seen, before, after):
    return seen + 1


@invariant(folds=[changes])
def counts_changes(nodes, changes):
    """The count is positive."""
    return changes > 0


class Rules:
    @staticmethod
    @invariant
    def forgotten(nodes):
        return False


@frozen
class Forgetful(Rules, Election):
    pass


@invariant
def nobody_leads(nodes):
    return not leaders(nodes)


@frozen
class Lopsided(Protocol):
    """The last node leads after three steps, which the false symmetry hides."""

    properties = (nobody_leads,)

    def symmetric(self):
        return [self.processes()]

    def initial(self, id):
        return Voter(id, extra=0)

    @timeout
    def tick(self, s):
        leads = s.id.number == self.nodes and s.extra == 2
        return Outcome(evolve(s, extra=s.extra + 1, leads=leads))
