"""etcd's membership changes: learners, promotion, and the strict reconfiguration check.

Sources: etcd 3.6's server/etcdserver/server.go (mayAddMember, mayRemoveMember, mayPromoteMember)
and etcd-io/raft. Elections and replication are those of the model `etcd`. `nodes` counts all
processes, including those that are added later.

A change affects one member and takes effect when it is applied, not when it is appended. The leader
proposes it only after applying all earlier changes, and a member does not campaign while it has a
committed change to apply. A learner receives the log and is in no quorum, but votes if it is asked,
because it may not know of its promotion yet. A member exits when it applies its own removal.

With `remove_on_stop`, a member's stop hook runs `etcdctl member remove` and then records that it
succeeded (Bitnami's prestop.sh and libetcd.sh, until chart 11). If the next start finds that record, it
deletes the data and adds the member again. Otherwise it starts with the old data.

Abstractions: a member that is added again keeps its name, and starts from the leader's snapshot. The
operator sends `changes` to the leader, in order. A process that is to be added already runs, unless it
is `absent`. The strict check counts reachable members as started, and a learner must have the whole
log, not 90% of it. `max-learners` is not enforced.
"""

import re
from typing import Literal

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Count,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Terminate,
    bound,
    meet,
    poll,
    setting,
    tolerates,
    upon,
)
from splitbrain.errors import UsageError
from splitbrain.models.etcd.layout import selected
from splitbrain.models.etcd.member import Member, Put, Replies, fatal, named
from splitbrain.models.etcd.model import Etcd
from splitbrain.models.raft.model import Entry
from splitbrain.models.raft_membership.model import majority
from splitbrain.spec.added_fields import rebuilt


@frozen
class Change:
    """A configuration entry: add (as a voter), learner (add as a learner), promote or remove."""

    kind: str
    member: Id

    def applied_to(self, s: Member) -> Member:
        """Return the member with the new configuration."""
        target = {self.member}
        if self.kind == "learner":
            return evolve(s, learners=s.learners | target)
        s = evolve(s, learners=s.learners - target)
        if self.kind == "remove":
            return evolve(s, voters=s.voters - target, removed=s.removed | target)
        return evolve(s, voters=s.voters | target, removed=s.removed - target)


def changes_in(log: tuple[Entry, ...]) -> list[Change]:
    """Return the configuration entries of a log."""
    return [entry.content for entry in log if isinstance(entry.content, Change)]


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "unflushed_writes",
    "rollouts",
    limits={
        "lost_disks": "A member without its data stays down, and its copy of the log is gone.",
    },
    properties=("one_leader_per_term",),
    bounds={
        "nodes": (),
        "first_leader": (),
        "members": (1,),
        "learners": (),
        "changes": ("add 3", "add 3, remove 1", "remove 2"),
    },
)
@frozen
class EtcdMembership(Etcd):
    #: The cluster has a leader in term 1.
    start: Literal["running"] = bound("running")
    #: The leader of term 1.
    first_leader: Count = bound(1)
    #: The number of voters at the start, from n1 on.
    members: Count = bound(2)
    #: The number of learners at the start, which follow the voters.
    learners: Count = bound(0)
    #: The operator's requests, separated by commas: add N, learner N, promote N, remove N.
    changes: str = bound("learner 3, promote 3")
    #: The processes that are down from the start, as in 3,4.
    absent: str = bound("")
    #: Reject a change after which the reachable voters are no quorum.
    strict_reconfig_check: bool = setting("strict-reconfig-check", True)
    #: In a rollout, each member's stop hook removes it. The operator then makes no changes.
    remove_on_stop: bool = False

    environment = Environment(budget=Budget(requests=1))

    def __attrs_post_init__(self) -> None:
        super().__attrs_post_init__()
        if not 0 < self.first_leader <= self.members <= self.nodes - self.learners:
            raise UsageError("first_leader must be a voter, and members + learners at most nodes")
        if self.first_leader in selected(self.absent, self.nodes) or not self.atomic_apply:
            raise UsageError("this model needs a first leader that is not absent, and atomic_apply")
        if self.requested() and self.remove_on_stop:
            raise UsageError("remove_on_stop excludes the operator's changes: add --set changes=")

    def requested(self) -> list[Change]:
        """Parse `changes`."""
        parsed = []
        for text in self.changes.split(",") if self.changes else ():
            match = re.fullmatch(r"(add|learner|promote|remove) ([0-9]+)", text.strip())
            if not match or not 0 < int(match[2]) <= self.nodes:
                raise UsageError(
                    f"changes: {text!r} should be add, learner, promote or remove,"
                    f" and a member from 1 to {self.nodes}"
                )
            parsed.append(Change(match[1], Id("n", int(match[2]))))
        return parsed

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        """The changes name members."""
        return ()

    def formed(self, id: Id) -> Member:
        voters = named(range(1, self.members + 1))
        learners = named(range(1, self.members + self.learners + 1)) - voters
        s = evolve(super().formed(id), voters=voters, learners=learners)
        return Member(id) if self.has(self.absent, id) else s

    def bootstrap(self, s: Member, replies: Replies) -> Outcomes:
        """A process without data stays down; the model `etcd` covers empty restarts."""
        return ()

    @poll(reply=Etcd.status, when=lambda s: s.leads and not changes_in(s.log[s.applied :]))
    def reconfigure(self, s: Member, replies: Replies) -> Outcomes:
        """Propose the next change, once the entries of earlier terms are committed."""
        waiting = self.requested()[len(changes_in(s.log)) :]
        return self.admit(s, waiting[0], replies) if waiting else ()

    def admit(self, s: Member, change: Change, replies: Replies) -> tuple[Outcome, ...]:
        """Propose a change if it passes the leader's checks."""
        if any(entry.term < s.term for entry in s.log[s.commit :]):
            return ()
        if change.kind == "promote" and (change.member, len(s.log)) not in s.match:
            return ()
        active = frozenset({s.id, *(peer.id for peer in self.connected(s, replies))})
        if self.strict_reconfig_check and not self.keeps_quorum(s, change, active):
            return ()
        return (evolve(self.propose(s, change), label=f"{change.kind} {change.member}"),)

    def keeps_quorum(self, s: Member, change: Change, active: frozenset[Id]) -> bool:
        """The strict check. A new voter counts as down, except that a single member may add one."""
        if change.kind == "promote" or len(s.voters) == 1:
            active |= {change.member}
        return majority(active, change.applied_to(s).voters)

    def apply(self, s: Member) -> Outcomes:
        """Apply the committed entries up to and including the next change."""
        for index, entry in enumerate(s.log[s.applied : s.commit], s.applied + 1):
            if isinstance(entry.content, Put):
                s = evolve(s, backend=s.backend | {entry})
            elif isinstance(entry.content, Change):
                s = evolve(entry.content.applied_to(s), applied=index)
                s = fatal(s) if s.id in s.removed else s
                return self.saved(self.committed(s) if s.leads else s)
        return ()

    def appended(self, s: Member, leader: Member) -> Member:
        """The configuration does not change until it is applied."""
        return evolve(super().appended(s, leader), voters=s.voters)

    def uses_commit(self, s: Member) -> bool:
        return True

    def campaign(self, s: Member) -> Outcome:
        """A committed change must be applied first."""
        return Outcome(s) if changes_in(s.log[s.applied : s.commit]) else super().campaign(s)

    # -- the stop hook and the start script ----------------------------------------------------

    @upon(Terminate)
    def pre_stop(self, s: Member) -> Outcome:
        """Start the hook, if there is one."""
        return Outcome(evolve(s, stopping=self.remove_on_stop))

    def script_status(self, s: Member) -> Member | None:
        """Return `status`, and the state of the member's scripts."""
        if s.departed and not s.cluster:
            return s
        status = self.status(s)
        return status and evolve(status, stopping=s.stopping)

    @poll(
        reply=script_status,
        when=lambda self, s: self.remove_on_stop and s.leads and not changes_in(s.log[s.applied :]),
    )
    def serve_script(self, s: Member, replies: Replies) -> Outcomes:
        """Propose the `member remove` of a stop hook, or the `member add` of a start script."""
        members = (s, *replies.values())
        changes = [Change("remove", m.id) for m in members if m.stopping and m.id in s.voters]
        changes += (Change("add", m.id) for m in members if not m.cluster and m.id in s.removed)
        possible = (change for change in changes if change.applied_to(s).voters)
        return tuple(outcome for change in possible for outcome in self.admit(s, change, replies))

    @meet(reply=Etcd.status, when=lambda s: s.stopping and s.runs and not s.departed)
    def record_removal(self, s: Member, peer: Member) -> Outcomes:
        """`member remove` returns. The container may have stopped or exited before that."""
        return self.saved(evolve(s, departed=True)) if s.id in peer.removed else ()

    def restart(self, s: Member) -> Outcome:
        if s.departed:
            return self.saved(rebuilt(s, Member(s.id, departed=True)), "deletes its data")
        return super().restart(s)

    def snapshot(self, s: Member) -> Member | None:
        """Return the state that a leader has applied, as that of a follower."""
        if not (self.remove_on_stop and s.leads):
            return None
        s = evolve(self.raft.follow(s, s.id), stopping=False, departed=False)
        return evolve(s, log=s.log[: s.applied], commit=s.applied)

    @meet(reply=snapshot, when=lambda s: s.departed and not s.cluster)
    def rejoin(self, s: Member, snapshot: Member) -> Outcomes:
        """Start as a new member, once `member add` has been applied."""
        own = [change for change in changes_in(snapshot.log) if change.member == s.id]
        return self.saved(evolve(snapshot, id=s.id)) if own and own[-1].kind == "add" else ()

    def rejection(self, s: Member, peer: Member) -> Outcomes | None:
        """A member that was added again has a new ID, to which the earlier removal does not apply."""
        if Change("add", s.id) in changes_in(s.log[peer.applied : s.applied]):
            peer = evolve(peer, removed=peer.removed - {s.id})
        return super().rejection(s, peer)
