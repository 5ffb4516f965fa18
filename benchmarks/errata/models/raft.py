"""Raft (Ongaro and Ousterhout, 2014), from figure 2. An entry is represented by its term."""

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Count,
    Environment,
    FrozenDict,
    Id,
    Outcome,
    Protocol,
    Send,
    bound,
    durable,
    invariant,
    request,
    timeout,
    to,
    upon,
)

EMPTY = FrozenDict()


@frozen
class RequestVote:
    term: int
    last: tuple[int, int]


@frozen
class Vote:
    term: int
    granted: bool


@frozen
class Append:
    term: int
    prev_index: int
    prev_term: int
    entries: tuple[int, ...]
    commit: int


@frozen
class Appended:
    term: int
    success: bool
    match: int


@frozen
class Server:
    id: Id
    term: int = durable(0)
    voted: Id | None = durable(None)
    log: tuple[int, ...] = durable(())
    role: str = "follower"
    commit: int = 0
    votes: frozenset[Id] = frozenset()
    next: FrozenDict = EMPTY
    match: FrozenDict = EMPTY


def term_at(log, index):
    return log[index - 1] if index else 0


def last(log):
    return term_at(log, len(log)), len(log)


def follow(s):
    return evolve(s, role="follower", votes=frozenset(), next=FrozenDict(), match=FrozenDict())


def observe(s, term):
    return evolve(follow(s), term=term, voted=None) if term > s.term else s


@invariant()
def leader_completeness(servers):
    """A leader has every entry that was committed in its term or before."""
    for leader in servers:
        for other in servers:
            is_current = leader.role == "leader" and leader.term >= other.term
            if is_current and leader.log[: other.commit] != other.log[: other.commit]:
                return f"{leader.id} leads without an entry that {other.id} has committed"
    return True


@frozen
class Repaired3(Protocol[Server]):
    terms: Count = bound(4)

    environment = Environment(budget=Budget(requests=2))
    properties = (leader_completeness,)

    def initial(self, id):
        return Server(id)

    def symmetric(self):
        return (self.processes(),)

    def may_commit(self, s, index):
        return term_at(s.log, index) == s.term

    def is_current(self, s, msg):
        return msg.term == s.term

    def append(self, s, peer):
        prev = min(s.next[peer] - 1, len(s.log))
        return Send(peer, Append(s.term, prev, term_at(s.log, prev), s.log[prev:], s.commit))

    @timeout(when=lambda s: s.role != "leader", limit=lambda self, s: s.term < self.terms)
    def campaign(self, s):
        s = evolve(s, term=s.term + 1, voted=s.id, role="candidate", votes=frozenset({s.id}))
        return Outcome(s, to(self.others(s), RequestVote(s.term, last(s.log))))

    @upon(RequestVote)
    def vote(self, s, msg, src):
        s = observe(s, msg.term)
        granted = msg.term == s.term and s.voted in (None, src) and msg.last >= last(s.log)
        if granted:
            s = evolve(s, voted=src)
        return Outcome(s, [Send(src, Vote(s.term, granted))])

    @upon(Vote)
    def count(self, s, msg, src):
        s = observe(s, msg.term)
        if s.role != "candidate" or msg.term != s.term or not msg.granted:
            return Outcome(s)
        s = evolve(s, votes=s.votes | {src})
        if 2 * len(s.votes) <= self.nodes:
            return Outcome(s)
        peers = self.others(s)
        s = evolve(
            s,
            role="leader",
            votes=frozenset(),
            next=FrozenDict.fromkeys(peers, len(s.log) + 1),
            match=FrozenDict.fromkeys(peers, 0),
        )
        return Outcome(s, [self.append(s, peer) for peer in peers])

    @request(when=lambda s: s.role == "leader")
    def write(self, s):
        s = evolve(s, log=(*s.log, s.term))
        return Outcome(s, [self.append(s, peer) for peer in self.others(s)])

    @upon(Append)
    def store(self, s, msg, src):
        s = observe(s, msg.term)
        if msg.term < s.term:
            return Outcome(s, [Send(src, Appended(s.term, False, 0))])
        s = follow(s)
        if msg.prev_index > len(s.log) or term_at(s.log, msg.prev_index) != msg.prev_term:
            return Outcome(s, [Send(src, Appended(s.term, False, 0))])
        end = msg.prev_index + len(msg.entries)
        if s.log[msg.prev_index : end] != msg.entries:
            s = evolve(s, log=s.log[: msg.prev_index] + msg.entries)
        s = evolve(s, commit=max(s.commit, min(msg.commit, end)))
        return Outcome(s, [Send(src, Appended(s.term, True, end))])

    @upon(Appended)
    def advance(self, s, msg, src):
        s = observe(s, msg.term)
        if s.role != "leader" or not self.is_current(s, msg):
            return Outcome(s)
        if not msg.success:
            s = evolve(s, next=s.next.set(src, max(s.match[src] + 1, s.next[src] - 1)))
            return Outcome(s, [self.append(s, src)])
        match = max(s.match[src], msg.match)
        s = evolve(s, match=s.match.set(src, match), next=s.next.set(src, match + 1))
        for index in range(s.commit + 1, len(s.log) + 1):
            copies = 1 + sum(match >= index for match in s.match.values())
            if 2 * copies > self.nodes and self.may_commit(s, index):
                s = evolve(s, commit=index)
        return Outcome(s)


@frozen
class Faulty3(Repaired3):
    """Commits an entry of an earlier term by counting its copies (figure 8 of the paper)."""

    def may_commit(self, s, index):
        return True


@frozen
class Repaired5(Repaired3):
    nodes: int = 5

    environment = Environment(budget=Budget(requests=4))


@frozen
class Faulty5(Repaired5):
    """Does not drop a reply to an AppendEntries of an earlier term."""

    def is_current(self, s, msg):
        return True
