"""Viewstamped Replication (Liskov and Cowling, 2012): normal operation and view changes.

View 0 has no primary. An operation is represented by the view in which it was requested.
There is no recovery and no state transfer: a message that comes too early waits.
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
    invariant,
    request,
    timeout,
    to,
    upon,
)

EMPTY = FrozenDict()


@frozen
class Prepare:
    view: int
    number: int
    operation: int
    commit: int


@frozen
class PrepareOk:
    view: int
    number: int


@frozen
class StartViewChange:
    view: int


@frozen
class DoViewChange:
    view: int
    log: tuple[int, ...]
    last_normal: int
    commit: int


@frozen
class StartView:
    view: int
    log: tuple[int, ...]
    commit: int


@frozen
class Replica:
    id: Id
    view: int = 0
    normal: bool = False
    last_normal: int = 0
    log: tuple[int, ...] = ()
    commit: int = 0
    starts: frozenset[Id] = frozenset()
    reports: FrozenDict = EMPTY
    acks: FrozenDict = EMPTY


@invariant()
def agreement(replicas):
    """Replicas commit the same operations in the same order."""
    for a in replicas:
        for b in replicas:
            both = min(a.commit, b.commit)
            if a.log[:both] != b.log[:both]:
                return f"{a.id} and {b.id} have committed different operations"
    return True


@frozen
class Repaired(Protocol[Replica]):
    views: Count = bound(3)

    environment = Environment(budget=Budget(requests=3))
    properties = (agreement,)

    def initial(self, id):
        return Replica(id)

    def primary(self, view):
        return self.processes()[(view - 1) % self.nodes]

    def rank(self, report):
        return report.last_normal, len(report.log)

    def enter(self, s, view):
        """Join the change to a view, if that is later than the replica's own."""
        if view <= s.view:
            return s, []
        s = Replica(s.id, view, False, s.last_normal, s.log, s.commit)
        return s, list(to(self.others(s), StartViewChange(view)))

    def collect(self, s, src, report, sends):
        s = evolve(s, reports=s.reports.set(src, report))
        if s.id not in s.reports or 2 * len(s.reports) <= self.nodes:
            return Outcome(s, sends)
        log = max(s.reports.values(), key=self.rank).log
        commit = max(report.commit for report in s.reports.values())
        s = Replica(s.id, s.view, True, s.view, log, commit)
        return Outcome(s, [*sends, *to(self.others(s), StartView(s.view, log, commit))])

    @timeout(
        when=lambda self, s: not (s.normal and self.primary(s.view) == s.id),
        limit=lambda self, s: s.view < self.views,
    )
    def suspect(self, s):
        return Outcome(*self.enter(s, s.view + 1))

    @upon(StartViewChange)
    def start_view_change(self, s, msg, src):
        s, sends = self.enter(s, msg.view)
        if msg.view < s.view or s.normal or src in s.starts:
            return Outcome(s)
        s = evolve(s, starts=s.starts | {src})
        if len(s.starts) != self.nodes // 2:
            return Outcome(s, sends)
        report = DoViewChange(s.view, s.log, s.last_normal, s.commit)
        if self.primary(s.view) == s.id:
            return self.collect(s, s.id, report, sends)
        return Outcome(s, [*sends, Send(self.primary(s.view), report)])

    @upon(DoViewChange)
    def do_view_change(self, s, msg, src):
        s, sends = self.enter(s, msg.view)
        if msg.view < s.view or s.normal:
            return Outcome(s)
        return self.collect(s, src, msg, sends)

    @upon(StartView)
    def start_view(self, s, msg, src):
        if msg.view < s.view or (msg.view == s.view and s.normal):
            return Outcome(s)
        s = Replica(s.id, msg.view, True, msg.view, msg.log, max(s.commit, msg.commit))
        uncommitted = len(s.log) > msg.commit
        return Outcome(s, [Send(src, PrepareOk(s.view, len(s.log)))] if uncommitted else [])

    @request(when=lambda self, s: s.normal and self.primary(s.view) == s.id)
    def submit(self, s):
        s = evolve(s, log=(*s.log, s.view))
        return Outcome(s, to(self.others(s), Prepare(s.view, len(s.log), s.view, s.commit)))

    @upon(Prepare)
    def prepare(self, s, msg, src):
        if msg.view < s.view:
            return Outcome(s)
        if msg.view > s.view or not s.normal or msg.number > len(s.log) + 1:
            return ()
        if msg.number == len(s.log) + 1:
            s = evolve(s, log=(*s.log, msg.operation), commit=max(s.commit, msg.commit))
        return Outcome(s, [Send(src, PrepareOk(s.view, msg.number))])

    @upon(PrepareOk)
    def prepare_ok(self, s, msg, src):
        if msg.view != s.view or not s.normal:
            return Outcome(s)
        s = evolve(s, acks=s.acks.set(src, max(msg.number, s.acks.get(src, 0))))
        if sum(number >= msg.number for number in s.acks.values()) >= self.nodes // 2:
            s = evolve(s, commit=max(s.commit, msg.number))
        return Outcome(s)


@frozen
class Faulty(Repaired):
    """The new primary takes the longest log, and looks at the last normal view only in a tie."""

    def rank(self, report):
        return len(report.log), report.last_normal
