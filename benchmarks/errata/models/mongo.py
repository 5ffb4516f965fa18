"""MongoDB's replication with logless reconfiguration (Schultz, Zhou, Dardik and Tripakis, 2021).

Secondaries pull the oplog, and heartbeats spread the configuration.
An entry is represented by its term.
"""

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
class Config:
    members: frozenset[Id]
    term: int = 0
    version: int = 0


@frozen
class RequestVote:
    term: int
    config: tuple[int, int]
    last: tuple[int, int]


@frozen
class Vote:
    term: int


@frozen
class Heartbeat:
    term: int
    config: Config


@frozen
class HeartbeatReply:
    term: int
    config: tuple[int, int]
    last: tuple[int, int]


@frozen
class Fetch:
    pass


@frozen
class Batch:
    log: tuple[int, ...]


@frozen
class UpdatePosition:
    term: int
    last: tuple[int, int]


@frozen
class Member:
    id: Id
    config: Config = durable()
    term: int = durable(0)
    log: tuple[int, ...] = durable(())
    role: str = "secondary"
    commit: int = 0
    source: Id | None = None
    fetching: bool = False
    awaited: frozenset[Id] = frozenset()
    votes: frozenset[Id] = frozenset()
    configs: FrozenDict = EMPTY
    positions: FrozenDict = EMPTY


def last(log):
    return log[-1] if log else 0, len(log)


def age(config):
    return config.term, config.version


def is_quorum(s, ids):
    return 2 * len(s.config.members & {s.id, *ids}) > len(s.config.members)


def is_replicated(s, index):
    """Whether a quorum has reported, in this term, an entry of this term at the index or later."""
    holders = [id for id, position in s.positions.items() if position >= (s.term, index)]
    return s.log[index - 1] == s.term and is_quorum(s, holders)


def commit(s):
    indexes = [index for index in range(1, len(s.log) + 1) if is_replicated(s, index)]
    return evolve(s, commit=max([s.commit, *indexes]))


def observe(s, term):
    if term <= s.term:
        return s
    empty = FrozenDict()
    return evolve(s, term=term, role="secondary", votes=frozenset(), configs=empty, positions=empty)


def tally(s):
    if not is_quorum(s, s.votes):
        return s
    return evolve(s, role="primary", votes=frozenset(), config=evolve(s.config, term=s.term))


def record(s, src, position):
    position = max(position, s.positions.get(src, (0, 0)))
    return commit(evolve(s, positions=s.positions.set(src, position)))


@invariant()
def leader_completeness(members):
    """A primary has every entry that was committed in its term or before."""
    for primary in members:
        for other in members:
            is_current = primary.role == "primary" and primary.term >= other.term
            if is_current and primary.log[: other.commit] != other.log[: other.commit]:
                return f"{primary.id} is primary without an entry that {other.id} has committed"
    return True


@frozen
class Repaired(Protocol[Member]):
    terms: Count = bound(2)
    versions: Count = bound(4)

    environment = Environment(budget=Budget(requests=1))
    properties = (leader_completeness,)

    def initial(self, id):
        return Member(id, Config(frozenset(self.processes())))

    def symmetric(self):
        return (self.processes(),)

    def oplog_is_committed(self, s):
        return not s.log or (s.commit > 0 and is_replicated(s, s.commit))

    @timeout(
        when=lambda s: s.role != "primary" and s.id in s.config.members,
        limit=lambda self, s: s.term < self.terms,
    )
    def campaign(self, s):
        s = evolve(observe(s, s.term + 1), role="candidate", source=None)
        voters = [id for id in self.others(s) if id in s.config.members]
        return Outcome(tally(s), to(voters, RequestVote(s.term, age(s.config), last(s.log))))

    @upon(RequestVote)
    def vote(self, s, msg, src):
        granted = msg.term > s.term and msg.config >= age(s.config) and msg.last >= last(s.log)
        return Outcome(observe(s, msg.term), [Send(src, Vote(msg.term))] if granted else [])

    @upon(Vote)
    def count(self, s, msg, src):
        if s.role != "candidate" or msg.term != s.term:
            return Outcome(s)
        return Outcome(tally(evolve(s, votes=s.votes | {src})))

    @request(when=lambda s: s.role == "primary")
    def write(self, s):
        return Outcome(commit(evolve(s, log=(*s.log, s.term))))

    @timeout(
        when=lambda s: s.role == "primary", limit=lambda self, s: s.config.version < self.versions
    )
    def reconfigure(self, s):
        """Add or remove one member. Replies count only in this term, which is the term quorum check."""
        informed = [id for id, config in s.configs.items() if config == age(s.config)]
        if not is_quorum(s, informed) or not self.oplog_is_committed(s):
            return ()
        return [
            Outcome(evolve(s, config=Config(s.config.members ^ {id}, s.term, s.config.version + 1)))
            for id in self.others(s)
        ]

    @timeout(when=lambda s: s.role == "primary")
    def heartbeat(self, s):
        return [
            Outcome(evolve(s, awaited=s.awaited | {id}), [Send(id, Heartbeat(s.term, s.config))])
            for id in self.others(s)
            if id in s.config.members and id not in s.awaited
        ]

    @upon(Heartbeat)
    def install(self, s, msg, src):
        s = observe(s, msg.term)
        if msg.term == s.term:
            s = evolve(s, role="secondary", votes=frozenset(), source=src)
            if age(msg.config) > age(s.config):
                s = evolve(s, config=msg.config)
        return Outcome(s, [Send(src, HeartbeatReply(s.term, age(s.config), last(s.log)))])

    @upon(HeartbeatReply)
    def note(self, s, msg, src):
        s = evolve(observe(s, msg.term), awaited=s.awaited - {src})
        if s.role != "primary" or msg.term != s.term:
            return Outcome(s)
        return Outcome(record(evolve(s, configs=s.configs.set(src, msg.config)), src, msg.last))

    @timeout(when=lambda s: s.role == "secondary" and s.source is not None and not s.fetching)
    def pull(self, s):
        return Outcome(evolve(s, fetching=True), [Send(s.source, Fetch())])

    @upon(Fetch)
    def serve(self, s, msg, src):
        return Outcome(s, [Send(src, Batch(s.log))])

    @upon(Batch)
    def apply(self, s, msg, src):
        s = evolve(s, fetching=False)
        if s.role != "secondary" or last(msg.log) <= last(s.log):
            return Outcome(s)
        return Outcome(evolve(s, log=msg.log), [Send(src, UpdatePosition(s.term, last(msg.log)))])

    @upon(UpdatePosition)
    def advance(self, s, msg, src):
        s = observe(s, msg.term)
        if s.role != "primary" or msg.term != s.term:
            return Outcome(s)
        return Outcome(record(s, src, msg.last))


@frozen
class Faulty(Repaired):
    """Reconfigures without the paper's condition of oplog commitment."""

    def oplog_is_committed(self, s):
        return True
