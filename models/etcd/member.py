"""The state of an etcd member, and how it starts with and without a data directory."""

import re
from collections.abc import Iterable, Iterator
from typing import Literal

from attrs import evolve, frozen

from splitbrain import (
    Cluster,
    Count,
    DiskLost,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    Restart,
    bound,
    durable,
    poll,
    setting,
    upon,
)
from splitbrain.errors import UsageError
from splitbrain.models.etcd.layout import Layout, layout_of, selected
from splitbrain.models.raft.server import NOBODY, NOOP, Entry, Role, Server
from splitbrain.spec.added_fields import rebuilt


@frozen
class Put:
    """A client's write, identified by its log position and the leader that accepted it."""

    index: int
    leader: Id


@frozen
class Member(Server):
    #: The cluster ID; 0 while the data directory is empty.
    cluster: int = durable(0)
    voters: frozenset[Id] = durable(NOBODY)
    learners: frozenset[Id] = durable(NOBODY)
    removed: frozenset[Id] = durable(NOBODY)
    #: etcd stores the commit index in the WAL.
    commit: int = durable(0)
    #: The backend's consistent index and data, and the entry that is between the two updates.
    applied: int = durable(0)
    backend: frozenset[Entry] = durable(frozenset())
    applying: tuple[Entry, ...] = ()
    #: It ran before it lost its data directory, so its peers list it as started.
    wiped: bool = durable(False)
    #: The process exited with a fatal error.
    exited: bool = False
    #: In `etcd-membership`: its stop hook is running, and that hook has recorded its removal.
    stopping: bool = False
    departed: bool = durable(False)

    @property
    def runs(self) -> bool:
        """Whether it takes part in Raft."""
        return bool(self.cluster) and not self.exited

    @property
    def leads(self) -> bool:
        """Whether it considers itself the leader."""
        return self.role is Role.LEADER


Replies = dict[Id, Member]


def named(numbers: Iterable[int]) -> frozenset[Id]:
    """Return the processes with these numbers."""
    return frozenset(Id("n", number) for number in numbers)


def fatal(s: Member) -> Member:
    """Return the member after a fatal error."""
    return evolve(s, exited=True, role=Role.FOLLOWER, votes=NOBODY, match=frozenset(), leader=None)


@frozen
class Members(Protocol[Member]):
    """The parameters and the bootstrap rules."""

    #: "empty": no member has data. "stopped": the cluster has formed, and all members start.
    #: "running": the cluster has a leader in term 1.
    start: Literal["empty", "stopped", "running"] = bound("running")
    #: The leader of a running cluster; 0 for any member.
    first_leader: Count = bound(0)
    #: With start=stopped, each member's term and the term of its last entry, as in 3:3/3:3/1:1.
    stored_terms: str = bound("")
    #: The highest term.
    terms: Count = bound(2)
    #: "free": any timeout can expire at any time. "detector": only if the peer is down or unreachable.
    timers: Literal["free", "detector"] = "free"
    #: Each member's list, as in 1/2,3/2,3. A member with an empty list never starts. By default
    #: every member lists all.
    initial_cluster: str = setting("initial-cluster", "")
    #: Each member's token, as in a/b/b. By default they are equal.
    tokens: str = setting("initial-cluster-token", "")
    #: The members with initial-cluster-state=existing: true, false, or numbers such as 2,3.
    existing: str = "false"
    #: The members that remove all others whenever they start with data: true, false, or numbers.
    force_new_cluster: str = setting("force-new-cluster", "false")
    #: The members that never fsync: true, false, or numbers. Needs --storage write-back.
    unsafe_no_fsync: str = setting("unsafe-no-fsync", "false")

    def __attrs_post_init__(self) -> None:
        for switch in (self.force_new_cluster, self.unsafe_no_fsync):
            selected(switch, self.nodes)
        pairs = "/".join(["[1-9]:[1-9]"] * self.nodes)
        if self.stored_terms and not re.fullmatch(pairs, self.stored_terms):
            raise UsageError(
                f"stored_terms needs {self.nodes} pairs such as 3:1, separated by slashes"
            )
        if self.first_leader not in (0, *self.eligible()):
            raise UsageError(f"first_leader={self.first_leader} is in no cluster with a quorum")

    @property
    def layout(self) -> Layout:
        """The bootstrap flags of all members."""
        return layout_of(self.nodes, self.initial_cluster, self.tokens, self.existing)

    def eligible(self) -> list[int]:
        """Return the members that can be the first leader."""
        return sorted(member for members, _ in self.layout.viable() for member in members)

    def has(self, switch: str, id: Id) -> bool:
        """Whether a per-member switch is on."""
        return id.number in selected(switch, self.nodes)

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        """Members with equal flags are interchangeable."""
        switches = {self.existing, self.force_new_cluster, self.unsafe_no_fsync}
        if self.initial_cluster or self.tokens or self.stored_terms or switches - {"true", "false"}:
            return ()
        return (tuple(id for id in self.processes() if id.number != self.first_leader),)

    def boot(self, id: Id) -> Member:
        return Member(id)

    def formed(self, id: Id) -> Member:
        """Return a member's data directory after the first term, if its cluster has a quorum."""
        if id.number not in self.eligible():
            return Member(id)
        cluster, voters = self.layout.formed(id.number)
        return Member(id, 1, log=(Entry(1, NOOP),), commit=1, cluster=cluster, voters=named(voters))

    def clusters(self) -> Iterator[Cluster]:
        members = [self.formed(id) for id in self.processes()]
        if self.start == "empty" or not self.eligible():
            yield Cluster([Member(id) for id in self.processes()])
        elif self.start == "stopped":
            yield Cluster([self.restart(self.aged(s)).state for s in members])
        else:
            for number in [self.first_leader] if self.first_leader else self.eligible():
                yield Cluster([self.led_by(s, members[number - 1]) for s in members])

    def aged(self, s: Member) -> Member:
        """Return a stopped member with its `stored_terms`."""
        if not self.stored_terms:
            return s
        term, last = map(int, self.stored_terms.split("/")[s.id.number - 1].split(":"))
        return evolve(s, term=max(term, last), log=s.log + (Entry(last, NOOP),) * (last > 1))

    def led_by(self, s: Member, leader: Member) -> Member:
        """Return a member of a running cluster."""
        if s.cluster != leader.cluster:
            return s
        s = evolve(s, voted=leader.id, leader=leader.id if self.timers == "detector" else None)
        match = frozenset((id, 1) for id in s.voters - {s.id})
        return evolve(s, role=Role.LEADER, match=match) if s.id == leader.id else s

    def saved(self, s: Member, note: str = "") -> Outcome:
        """Fsync the WAL before the step has any effect on other members."""
        return Outcome(s, note=note, sync=not self.has(self.unsafe_no_fsync, s.id))

    def member_list(self, s: Member) -> Member | None:
        """Answer GET /members, once the cluster has formed."""
        return Member(s.id, cluster=s.cluster, voters=s.voters) if s.runs and s.log else None

    @poll(reply=member_list, when=lambda s: not s.cluster and not s.exited)
    def bootstrap(self, s: Member, replies: Replies) -> Outcomes:
        """Start with an empty data directory, after asking the listed peers for their members."""
        listed = named(self.layout.lists[s.id.number - 1])
        if s.id not in listed:
            return ()
        peers = [replies[id] for id in sorted(listed) if replies.get(id)]
        if self.has(self.existing, s.id):
            clusters = sorted({peer.cluster for peer in peers if peer.voters == listed})
            joiners = [rebuilt(s, Member(s.id, cluster=id)) for id in clusters]
            return tuple(self.saved(joiner, "joins") for joiner in joiners)
        new = rebuilt(s, Member(s.id, cluster=self.layout.bootstrap_id(s.id.number), voters=listed))
        if not (s.wiped and any(p.cluster == new.cluster and s.id in p.voters for p in peers)):
            return self.saved(new)
        refused = Outcome(fatal(s), label="already bootstrapped")
        unanswered = evolve(self.saved(new), label="peers answer too late")
        return (refused, unanswered) if self.timers == "free" else refused

    @upon(Restart)
    def restart(self, s: Member) -> Outcome:
        """force-new-cluster discards the entries after the commit index and removes all peers."""
        if not s.cluster or not self.has(self.force_new_cluster, s.id):
            return Outcome(s)
        alone = frozenset({s.id})
        s = evolve(s, log=s.log[: s.commit], voters=alone, removed=(s.removed | s.voters) - alone)
        return self.saved(s, "force-new-cluster")

    @upon(DiskLost)
    def lose_data(self, s: Member) -> Outcome:
        """The data directory is gone; the flags, and so the member ID, are the same."""
        return Outcome(Member(s.id, wiped=s.wiped or bool(s.log)))
