"""Raft with membership changes: one server at a time, or by joint consensus.

Ongaro, "Consensus: Bridging Theory and Practice" (2014), chapter 4, with his 2015 correction on the
raft-dev list; section 4.3 (and section 6 of the 2014 paper) for joint consensus. The rest of the
algorithm is `splitbrain.models.raft.model`.

A configuration is a log entry and takes effect when appended, committed or not. A server without
one uses the initial configuration of `members` servers. In etcd's raft it takes effect when applied
(`in_force`); entries are then applied in separate steps, and the applied state and configuration
are durable. Elections and commits need a majority of the effective configuration.

A leader starts a requested change only after the previous one commits and, by the correction, after
it has committed an entry of its own term; otherwise an unknown change could be in progress. A
single-server change adds or removes one server, so old and new majorities intersect. A joint change
first appends both sets, which requires a majority of each; once that commits, the leader appends
the new set. A leader outside the new set steps down when it commits.

Abstractions. A leader replicates to all servers, including non-members: new servers catch up before
they are added (section 4.2.1), and replicating to removed ones is harmless. Only a member of its
own configuration campaigns, as in etcd; section 4.2.2 also allows servers still needed for progress
(`removed_stand`). Any server may vote, because its configuration may be stale. Ordinary commands
are omitted, except each leader's no-op (`noop`).
"""

from collections.abc import Hashable
from typing import Any, Literal

from attrs import asdict, evolve, frozen

from splitbrain import (
    Budget,
    Count,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Send,
    bound,
    durable,
    request,
    timeout,
    tolerates,
)
from splitbrain.errors import UsageError
from splitbrain.models.raft.model import NOOP, Entry, Raft, Role, Server
from splitbrain.properties import election, replication
from splitbrain.properties.membership import an_election_can_be_won
from splitbrain.properties.views.logs import ReplicaView
from splitbrain.properties.views.membership import MembershipView


@frozen
class Configuration:
    """The voting members. A joint configuration also has the old set."""

    members: frozenset[Id]
    old: frozenset[Id] | None = None

    @property
    def sets(self) -> tuple[frozenset[Id], ...]:
        """The sets that must each supply a majority."""
        return (self.members,) if self.old is None else (self.old, self.members)


@frozen
class Member(Server):
    #: lastApplied. Set only with `in_force` = "applied".
    applied: int = durable(0)


@frozen(cache_hash=True)
class MemberView(ReplicaView, MembershipView):
    """The view of a server and its configuration."""


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "unflushed_writes",
    "failed_disks",
    "suspicions",
    limits={
        "lost_disks": "A server that loses its vote and log can vote twice, or elect a stale leader.",
    },
    bounds={"start": ("fresh", "settled"), "entries": ()},
)
@frozen
class RaftMembership(Raft[Member]):
    start: Literal["fresh", "settled", "figure-8"] = bound("settled")
    #: Size of the initial configuration, from n1; the other servers can be added.
    members: Count = bound(3)
    #: How the configuration changes: by one server at a time, or by way of a joint configuration.
    change: Literal["single", "joint"] = "single"
    #: The target set, such as "1 4"; single-server changes reach it stepwise. "": any one server is
    #: added or removed.
    target: str = bound("")
    noop: bool = True
    #: When a configuration takes effect: when appended (section 4.1) or when applied (etcd's raft).
    in_force: Literal["appended", "applied"] = "appended"
    #: A removed server campaigns until it knows that its removal is committed (section 4.2.2).
    #: Otherwise, as in etcd, the only server with the new configuration may be ineligible while it
    #: is still needed. Off by default, because safety does not depend on it.
    removed_stand: bool = False

    server_type = Member
    environment = Environment(network="set", budget=Budget(requests=1))
    properties = (
        election.election_safety,
        replication.leader_append_only,
        replication.log_matching,
        replication.leader_completeness,
        replication.state_machine_safety,
        election.terms_never_fall,
        replication.a_configuration_is_committed,
        an_election_can_be_won,
    )

    def __attrs_post_init__(self) -> None:
        super().__attrs_post_init__()
        if not 0 < self.members <= self.nodes:
            raise UsageError(f"members={self.members} is not among the {self.nodes} servers")
        named = self.target.split()
        known = [str(id.number) for id in self.processes()]
        if unknown := [name for name in named if name not in known]:
            raise UsageError(
                f"target={self.target!r}: {unknown[0]} is not one of {', '.join(known)}"
            )
        if self.change == "joint" and not named:
            raise UsageError("change=joint needs a target, such as target='1 2'")

    def promises(self) -> tuple[Any, ...]:
        """`an_election_can_be_won` is guaranteed only with `removed_stand`."""
        optional = () if self.removed_stand else (an_election_can_be_won,)
        return tuple(p for p in self.properties if p not in optional)

    def kind(self, id: Id) -> Hashable:
        """Interchangeable servers have the same initial role, and the same membership of the
        target."""
        return super().kind(id), id.number <= self.members, str(id.number) in self.target.split()

    def initial(self, id: Id) -> Member:
        """A settled leader has committed an entry of its term, so it can start a change."""
        s = super().initial(id)
        if self.start != "settled":
            return s
        applied = 1 if self.in_force == "applied" else 0
        return evolve(s, log=(Entry(1, NOOP),), commit=1, applied=applied)

    # -- configurations: dissertation, 4.1 and 4.3 --------------------------------------------

    def first(self) -> Configuration:
        return Configuration(frozenset(self.processes()[: self.members]))

    def configured(self, s: Member) -> tuple[int, Configuration]:
        """4.1: the latest configuration in the log, committed or not, and its index. In etcd, the
        latest applied one."""
        return self.last(s.log if self.in_force == "appended" else s.log[: s.applied])

    def last(self, log: tuple[Entry, ...]) -> tuple[int, Configuration]:
        for index in range(len(log), 0, -1):
            content = log[index - 1].content
            if isinstance(content, Configuration):
                return index, content
        return 0, self.first()

    def enough(self, s: Member, servers: frozenset[Id]) -> bool:
        """4.3: a joint configuration needs majorities of both the old and the new set."""
        _, now = self.configured(s)
        return all(majority(servers, members) for members in now.sets)

    def involved(self, s: Member) -> frozenset[Id]:
        """All servers of the effective configuration."""
        _, now = self.configured(s)
        return now.members | (now.old or frozenset())

    def electors(self, s: Member) -> int:
        return len(self.involved(s))

    def member(self, s: Member) -> bool:
        return s.id in self.involved(s)

    def may_stand(self, s: Member) -> bool:
        """4.2.2: whether it may campaign, as a member or as a removed server that is still needed.
        In etcd it must also have applied all committed changes."""
        index, _ = self.configured(s)
        needed = self.removed_stand and index > s.commit
        return (self.member(s) or needed) and not self.unapplied(s)

    def unapplied(self, s: Member) -> bool:
        """etcd's hasUnappliedConfChanges: whether a committed configuration is not yet applied."""
        return self.in_force == "applied" and self.last(s.log[: s.commit])[0] > s.applied

    def campaign(self, s: Member) -> Outcome:
        return super().campaign(s) if self.may_stand(s) else Outcome(s)

    # -- changes: dissertation, 4.1 to 4.3 ----------------------------------------------------

    def targets(self, s: Member) -> list[frozenset[Id]]:
        """The possible next configurations."""
        _, now = self.configured(s)
        wanted = frozenset(Id("n", int(name)) for name in self.target.split())
        if self.change == "joint":
            return [wanted] if wanted != now.members else []
        movable = now.members ^ wanted if wanted else frozenset(self.processes())
        found = [now.members ^ {id} for id in sorted(movable)]
        return [new for new in found if new]

    @request(when=lambda s: s.role is Role.LEADER)
    def change_servers(self, s: Member) -> Outcomes:
        """4.1, 4.3: an administrator requests a configuration change."""
        _, now = self.configured(s)
        if self.full(s) or self.pending(s) or not self.committed_first(s):
            return ()
        return tuple(
            self.append(s, Entry(s.term, self.proposed(now, members)))
            for members in self.targets(s)
        )

    def pending(self, s: Member) -> bool:
        """4.1: whether the previous change is uncommitted or still joint. In etcd
        (pendingConfIndex), whether it is unapplied."""
        index, latest = self.last(s.log)
        done = s.commit if self.in_force == "appended" else s.applied
        return index > done or latest.old is not None

    def committed_first(self, s: Member) -> bool:
        """raft-dev, 2015: a leader starts no change until it has committed an entry of its term."""
        return s.term_at(s.commit) == s.term

    def proposed(self, now: Configuration, members: frozenset[Id]) -> Configuration:
        """4.3: a joint change first appends the old and the new set together."""
        return Configuration(members, now.members if self.change == "joint" else None)

    @timeout(when=lambda s: s.role is Role.LEADER)
    def leave_joint(self, s: Member) -> Outcomes:
        """4.3: once the joint configuration is committed the leader appends the new one."""
        index, now = self.configured(s)
        if now.old is None or not self.may_leave(s, index):
            return ()
        return self.append(s, Entry(s.term, Configuration(now.members)))

    def may_leave(self, s: Member, joint: int) -> bool:
        """4.3: whether the joint configuration at this index is committed."""
        return joint <= s.commit

    def client_request(self, s: Member) -> Outcomes:
        """Ordinary commands are omitted."""
        return ()

    def committed(self, s: Member, sends: tuple[Send, ...] = (), sync: bool = False) -> Outcome:
        """4.2.2: a leader that is not in the configuration steps down once that is committed."""
        done = super().committed(s, sends, sync)
        index, _ = self.configured(done.state)
        if self.member(done.state) or index > done.state.commit:
            return done
        return evolve(done, state=self.follow(done.state))

    @timeout(when=lambda s: s.applied < s.commit)
    def apply(self, s: Member) -> Outcomes:
        """etcd: apply the next entry. A leader with a smaller configuration may commit more."""
        if self.in_force == "appended":
            return ()
        s = evolve(s, applied=s.applied + 1)
        return self.committed(s) if s.role is Role.LEADER else Outcome(s)

    def view(self, s: Member) -> MemberView:
        _, now = self.configured(s)
        shown = asdict(super().view(s), recurse=False)
        return MemberView(**shown, electors=now.sets if self.may_stand(s) else ())


def majority(servers: frozenset[Id], members: frozenset[Id]) -> bool:
    """Whether `servers` includes a majority of the members."""
    return 2 * len(servers & members) > len(members)
