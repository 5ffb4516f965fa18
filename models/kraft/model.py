"""KRaft: leader election and metadata replication among Kafka's controllers.

KRaft is pull-based Raft: followers fetch, and each fetch acknowledges the previous one. A follower
whose log has diverged truncates it at the offset that the leader returns.

- A voter that has not fetched for `controller.quorum.fetch.timeout.ms` becomes a candidate in the next
  epoch. Since 4.0 it first holds a pre-vote (KIP-996) in its own epoch, which a follower refuses
  until its own fetch timeout has expired.
- A voter grants one vote per epoch, fsynced before it replies, to a candidate whose log is at least as
  recent as its own. It grants none if it knows the epoch's leader or is a candidate itself.
- A new leader appends a LeaderChange record. From that record on, a majority commits.
- Since 3.7 a leader resigns if no majority fetches from it. A restarted leader has resigned: it neither
  votes nor leads again in that epoch, because it may have lost unflushed records.

Sources: `KafkaRaftClient`, `QuorumState` and its state classes in apache/kafka (trunk of October
2024), KIP-595, KIP-853, KIP-996 and the pull requests 17807 and 18240.

Abstractions:

- A fetch is one step, and so is the leader's reading of all fetch offsets. A leader fsyncs its records
  before it serves them, so no follower has a record that the leader could still lose.
- A pre-vote is not binding, so it is one step too. With `timers=free` any follower's fetch timeout may
  have expired, as after a long delay. With `timers=detector` it expires only without a leader in reach.
- A leader that a rollout stops does not hand over: EndQuorumEpoch only shortens the timeouts.
- A controller whose disk fails exits, as Kafka does after an error in its Raft thread.
- A voter learns a newer epoch from a candidate or a leader. Rejections, BeginQuorumEpoch and
  EndQuorumEpoch also spread it, but change no log or vote, and are omitted. If a partition cuts off a
  candidate, its voter and the old leader can thus stay in different epochs forever, unlike in Kafka.
- Crashes are therefore clean: a dead candidate's request still tells the old leader of the new epoch.
  With `--crash-mode abrupt`, that leader can stay in its epoch forever. Kafka's leader steps down when
  a reply has a newer epoch, or when no majority fetches. Only recovery depends on this assumption,
  because the set network covers any loss for the safety properties.
- The voter set is fixed. Reconfiguration (KIP-853), observers and snapshots are omitted. With
  `voter_lists`, a node asks and counts only the voters that it lists, but answers every node.
"""

import re
from collections.abc import Mapping
from enum import Enum
from typing import Any, Literal

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Count,
    DiskLost,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Protocol,
    ReadinessProbe,
    Restart,
    Send,
    bound,
    durable,
    poll,
    request,
    setting,
    to,
    tolerates,
    upon,
)
from splitbrain.models.kraft.guarantees import every_voter_rejoins
from splitbrain.properties import election, failover, replication
from splitbrain.properties.views.logs import LogView

NOBODY: frozenset[Id] = frozenset()
#: The epoch of each record. An epoch has one leader, which only appends.
Log = tuple[int, ...]
#: Epoch, whether it leads, and how recent its log is.
Standing = tuple[int, bool, tuple[int, int]]


class Role(Enum):
    UNATTACHED = "unattached"  # knows no leader of its epoch
    FOLLOWER = "follower"
    PROSPECTIVE = "prospective"  # a follower that has no contact with its leader
    CANDIDATE = "candidate"
    LEADER = "leader"
    RESIGNED = "resigned"


UNATTACHED, FOLLOWER, CANDIDATE = Role.UNATTACHED, Role.FOLLOWER, Role.CANDIDATE
LEADER, RESIGNED, PROSPECTIVE = Role.LEADER, Role.RESIGNED, Role.PROSPECTIVE


@frozen
class VoteRequest:
    """From a candidate: its epoch, and how recent its log is."""

    epoch: int
    age: tuple[int, int]


@frozen
class Granted:
    """The vote, in this epoch."""

    epoch: int


@frozen
class Voter:
    id: Id
    #: The file quorum-state: the epoch, the vote and the leader.
    epoch: int = durable(0)
    voted: Id | None = durable(None)
    leader: Id | None = durable(None)
    log: Log = durable(())
    #: Its folder is that of a voter: see `Kraft.kraft_version`.
    votes: bool = durable(True)
    role: Role = UNATTACHED
    grants: frozenset[Id] = NOBODY
    #: So many records are committed, as far as it knows.
    hw: int = 0

    @property
    def leads(self) -> bool:
        return self.role is LEADER

    @property
    def age(self) -> tuple[int, int]:
        """How recent the log is: the epoch of its last record, then its length."""
        return (self.log or (0,))[-1], len(self.log)


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "unflushed_writes",
    "rollouts",
    limits={
        "lost_disks, kraft_version=0": (
            "A reformatted controller votes without its earlier vote and log."
        ),
        "lost_disks, every_voter_rejoins, metadata_can_be_committed, "
        "metadata_can_be_committed_after_restart": (
            "A controller with a new directory id is no longer a voter, and the model has no "
            "reconfiguration."
        ),
        "partitions, every_voter_rejoins": "A voter cannot follow the leader while it is cut off.",
        "pauses, every_voter_rejoins": "A voter cannot follow the leader while it is paused.",
        "partial_partitions, nodes>3, metadata_can_be_committed, "
        "metadata_can_be_committed_after_restart": (
            "The only voter that reaches a majority may have an old log."
        ),
        "partitions, metadata_can_be_committed, metadata_can_be_committed_after_restart": (
            "Unlike in Kafka, no rejection tells a leader of the epoch of a candidate that is cut off."
        ),
        "timers=free, a_working_leader_is_not_deposed": (
            "Premature fetch timeouts let a pre-vote succeed."
        ),
        "version!=4.0, a_working_leader_is_not_deposed": (
            "Without pre-vote, a voter that cannot fetch forces an election."
        ),
        "unflushed_writes, terms_never_fall, every_voter_rejoins, metadata_can_be_committed, "
        "metadata_can_be_committed_after_restart": (
            "Unlike Kafka, the model does not flush a new epoch when it refuses the vote."
        ),
    },
    properties=(
        "metadata_can_be_committed",
        "metadata_can_be_committed_after_restart",
        "every_voter_rejoins",
        "a_working_leader_is_not_deposed",
    ),
    bounds={"nodes": (1, 2, 4, 5)},
)
@frozen
class Kraft(Protocol[Voter]):
    #: 4.0 adds pre-vote. Since 3.7 a leader without a majority resigns.
    version: Literal["4.0", "3.7", "2.8"] = "4.0"
    #: 1: voters have directory ids, so a node that has lost its disk is no longer a voter.
    kraft_version: Literal[0, 1] = setting("kraft.version", 0)
    #: The highest epoch.
    epochs: Count = bound(2)
    #: The voters that each node lists, if the lists differ, as in 1+2/1+2/3. Empty: all list all.
    voter_lists: str = ""
    #: free: a fetch timeout may expire at any time. detector: only if no leader is reachable.
    timers: Literal["free", "detector"] = "free"
    #: The voter that leads epoch 1 in the initial state; 0 starts without a leader.
    first_leader: Count = 0

    # A candidate resends its request until it gets an answer, which the model omits.
    environment = Environment(
        network="set", links="reliable", crash_mode="clean", budget=Budget(requests=1)
    )
    properties = (
        election.election_safety,
        replication.log_matching,
        replication.leader_completeness,
        replication.state_machine_safety,
        election.terms_never_fall,
        election.one_vote_per_term,
        replication.an_entry_is_committed,
        replication.a_later_term_commits,
        failover.metadata_can_be_committed,
        failover.metadata_can_be_committed_after_restart,
        every_voter_rejoins,
        election.a_working_leader_is_not_deposed,
    )

    def __attrs_post_init__(self) -> None:
        numbers = {str(number) for number in range(1, self.nodes + 1)}
        if self.voter_lists and (
            self.voter_lists.count("/") != self.nodes - 1
            or not numbers.issuperset(re.split("[+/]", self.voter_lists))
        ):
            raise ValueError("voter_lists needs a list of node numbers per node, as in 1+2/1+2/3")
        if self.first_leader > self.nodes:
            raise ValueError(f"first_leader must be a node number from 1 to {self.nodes}, or 0")

    def promises(self) -> tuple[Any, ...]:
        """Check safety by default. A single controller or a stable leader needs no second epoch."""
        omitted = [
            failover.metadata_can_be_committed,
            failover.metadata_can_be_committed_after_restart,
            every_voter_rejoins,
            election.a_working_leader_is_not_deposed,
        ]
        if self.nodes == 1 or self.timers == "detector":
            omitted.append(replication.a_later_term_commits)
        return tuple(prop for prop in self.properties if prop not in omitted)

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        equals = tuple(id for id in self.processes() if id.number != self.first_leader)
        return (equals,) if equals and not self.voter_lists else ()

    def initial(self, id: Id) -> Voter:
        if not self.first_leader:
            return Voter(id)
        leader = self.processes()[self.first_leader - 1]
        role = LEADER if id == leader else FOLLOWER
        return Voter(id, epoch=1, voted=leader, leader=leader, log=(1,), role=role, hw=1)

    def boot(self, id: Id) -> Voter:
        return Voter(id) if self.first_leader else self.initial(id)

    def majority(self, voters: frozenset[Id]) -> bool:
        return 2 * len(voters) > self.nodes

    def listed(self, s: Voter) -> frozenset[Id]:
        """Return the voters in a node's controller.quorum.voters."""
        nodes = self.processes()
        if not self.voter_lists:
            return frozenset(nodes)
        numbers = self.voter_lists.split("/")[nodes.index(s.id)].split("+")
        return frozenset(nodes[int(number) - 1] for number in numbers)

    def has_quorum(self, s: Voter, voters: frozenset[Id]) -> bool:
        """Whether these are a majority of the voters that a node lists."""
        if not self.voter_lists:
            return self.majority(voters)
        return 2 * len(voters & self.listed(s)) > len(self.listed(s))

    # -- elections -------------------------------------------------------------------------

    def enter(self, s: Voter, epoch: int) -> Voter:
        """Go on to a newer epoch, with a vote to give and without a leader."""
        if epoch <= s.epoch:
            return s
        s = evolve(s, epoch=epoch, voted=None, leader=None)
        return evolve(s, role=UNATTACHED, grants=NOBODY)

    def standing(self, s: Voter) -> Standing | None:
        """Report what decides a pre-vote, or None to refuse it."""
        return (s.epoch, s.leads, s.age) if s.votes and not self.refuses_pre_votes(s) else None

    def refuses_pre_votes(self, s: Voter) -> bool:
        """Whether it is a follower whose fetch timeout has not expired."""
        return self.timers == "detector" and s.role is FOLLOWER

    @poll(
        reply=standing,
        when=lambda s: s.votes and not s.leads,
        limit=lambda self, s: s.epoch < self.epochs or self.refuses_pre_votes(s),
    )
    def fetch_timeout(self, s: Voter, replies: Mapping[Id, Standing]) -> Outcomes:
        """A voter becomes a candidate, since 4.0 only after winning a pre-vote."""
        if self.timers == "detector":
            if any(leads and epoch >= s.epoch for epoch, leads, _ in replies.values()):
                return ()
            if self.refuses_pre_votes(s):
                return Outcome(evolve(s, role=PROSPECTIVE), note=f"cannot fetch from {s.leader}")
        grants = {id for id, its in replies.items() if self.would_vote(s, *its)} | {s.id}
        if self.version == "4.0" and not self.has_quorum(s, frozenset(grants)):
            return ()
        return self.stand(s)

    def would_vote(self, s: Voter, epoch: int, leads: bool, age: tuple[int, int]) -> bool:
        """A voter refuses if it leads in this epoch, knows a newer epoch or has a newer log."""
        return epoch <= s.epoch and not (leads and epoch == s.epoch) and age <= s.age

    def stand(self, s: Voter) -> Outcome:
        """Vote for itself in the next epoch, and ask the others."""
        s = evolve(self.enter(s, s.epoch + 1), voted=s.id, role=CANDIDATE, grants=frozenset({s.id}))
        if self.has_quorum(s, s.grants):
            return self.lead(s)
        voters = [id for id in self.others(s) if id in self.listed(s)]
        return Outcome(s, to(voters, VoteRequest(s.epoch, s.age)), sync=True)

    @upon(VoteRequest)
    def vote_request(self, s: Voter, msg: VoteRequest, src: Id) -> Outcomes:
        """A voter grants its vote or ignores the request."""
        if msg.epoch < s.epoch or not s.votes:
            return Outcome(s)
        s = self.enter(s, msg.epoch)
        if not self.may_vote(s, msg, src):
            return Outcome(s)
        return Outcome(evolve(s, voted=src), [Send(src, Granted(s.epoch))], sync=True)

    def may_vote(self, s: Voter, msg: VoteRequest, candidate: Id) -> bool:
        """One vote in an epoch, which may be granted to the same candidate again."""
        if s.voted is not None:
            return s.voted == candidate
        return s.leader is None and s.role is not RESIGNED and self.up_to_date(s, msg)

    def up_to_date(self, s: Voter, msg: VoteRequest) -> bool:
        """Whether the candidate's log is no older, so that it has all that is committed."""
        return msg.age >= s.age

    @upon(Granted)
    def vote_response(self, s: Voter, msg: Granted, src: Id) -> Outcomes:
        """A candidate counts a vote, and leads once it has a majority."""
        if s.role is not CANDIDATE or msg.epoch != s.epoch:
            return Outcome(s)
        s = evolve(s, grants=s.grants | {src})
        note = f"{len(s.grants)} of {len(self.listed(s))} votes"
        return (
            evolve(self.lead(s), note=note)
            if self.has_quorum(s, s.grants)
            else Outcome(s, note=note)
        )

    def lead(self, s: Voter) -> Outcome:
        """Begin the epoch with a record of its own: LeaderChange."""
        s = evolve(s, role=LEADER, leader=s.id, grants=NOBODY, log=(*s.log, s.epoch))
        return Outcome(s, sync=True)

    @upon(DiskLost)
    def format(self, s: Voter) -> Outcome:
        """An operator or a start script formats the empty log directory."""
        return Outcome(Voter(s.id, votes=self.kraft_version == 0))

    @upon(Restart)
    def restart(self, s: Voter) -> Outcomes:
        """A voter restores its role from the quorum-state file."""
        if s.leader is not None:
            # A follower grants pre-votes until its first fetch.
            follower = PROSPECTIVE if self.timers == "detector" else FOLLOWER
            return Outcome(evolve(s, role=RESIGNED if s.leader == s.id else follower))
        role = CANDIDATE if s.voted == s.id else UNATTACHED
        return Outcome(
            evolve(s, role=role, grants=frozenset({s.id}) if role is CANDIDATE else NOBODY)
        )

    @upon(ReadinessProbe)
    def ready(self, s: Voter) -> Outcomes:
        """A restarted controller is ready once it knows that its whole log is committed."""
        return Outcome(s) if 0 < s.hw == len(s.log) else ()

    # -- the log ---------------------------------------------------------------------------

    @request(when=lambda s: s.leads)
    def append(self, s: Voter) -> Outcomes:
        """The leader appends a metadata change, such as a new topic."""
        return Outcome(evolve(s, log=(*s.log, s.epoch)), sync=True)

    def leading(self, s: Voter) -> tuple[int, Log, int] | None:
        return (s.epoch, s.log, s.hw) if s.leads else None

    @poll(reply=leading, when=lambda s: not s.leads)
    def fetch(self, s: Voter, replies: Mapping[Id, tuple[int, Log, int]]) -> Outcomes:
        """A voter fetches the next record from a current leader, or truncates its log."""
        after = (self.fetched(s, id, *replies[id]) for id in sorted(replies))
        return tuple(Outcome(new, sync=True) for new in after if new != s)

    def fetched(self, s: Voter, leader: Id, epoch: int, log: Log, hw: int) -> Voter:
        if epoch < s.epoch:
            return s
        s = evolve(self.enter(s, epoch), role=FOLLOWER, leader=leader, grants=NOBODY)
        both = min(len(s.log), len(log))
        same = next((at for at in range(both) if s.log[at] != log[at]), both)
        kept = s.log[:same] if same < len(s.log) else log[: same + 1]
        return evolve(s, log=kept, hw=max(s.hw, min(hw, len(kept))))

    def position(self, s: Voter) -> tuple[int, Log] | None:
        return (s.epoch, s.log) if s.role is FOLLOWER and s.votes else None

    @poll(reply=position, when=lambda s: s.leads and s.hw < len(s.log))
    def advance_high_watermark(self, s: Voter, replies: Mapping[Id, tuple[int, Log]]) -> Outcomes:
        """The leader commits the prefix that a majority has, if it ends in the current epoch."""
        voters = self.listed(s)
        ends = [len(s.log)] + [
            len(log)
            for id, (epoch, log) in replies.items()
            if id in voters and epoch == s.epoch and s.log[: len(log)] == log
        ]
        ends += [0] * (self.nodes - len(ends))
        hw = sorted(ends, reverse=True)[len(voters) // 2]
        if hw <= s.hw or not self.counts(s, hw):
            return ()
        return Outcome(evolve(s, hw=hw))

    def counts(self, s: Voter, hw: int) -> bool:
        """Records of older epochs are committed along with one of its own."""
        return s.log[hw - 1] == s.epoch

    def present(self, s: Voter) -> bool:
        return True

    @poll(reply=present, when=lambda s: s.leads)
    def check_quorum(self, s: Voter, replies: Mapping[Id, bool]) -> Outcomes:
        """A leader resigns if no majority has fetched from it."""
        if self.version == "2.8" or self.has_quorum(s, frozenset(replies) | {s.id}):
            return ()
        return Outcome(evolve(s, role=RESIGNED), note=f"reaches {len(replies) + 1} of {self.nodes}")

    # -- views -----------------------------------------------------------------------------

    def view(self, s: Voter) -> LogView:
        log: tuple[tuple[int, Any], ...] = tuple((epoch, None) for epoch in s.log)
        return LogView(
            id=s.id,
            leads=s.leads,
            term=s.epoch if s.votes else None,
            follows=None if s.role is PROSPECTIVE else s.leader,
            voted=s.voted,
            log=log,
            committed=frozenset(enumerate(log[: s.hw], 1)),
        )
