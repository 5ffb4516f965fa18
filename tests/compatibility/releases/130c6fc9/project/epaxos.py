"""Egalitarian Paxos: `OneBallot` and `Compacted` each have an error, and `EPaxos` has neither.

Version: the basic protocol with explicit prepare, from Moraru, Andersen and Kaminsky, "There Is More
Consensus in Egalitarian Parliaments" (SOSP 2013). All commands interfere.

Sources of the errors: Sutra, "On the correctness of Egalitarian Paxos" (2020), and Whittaker, "EPaxos
Dependency Set Compaction Bug" (2021).

Omitted: the smaller fast quorums of the optimized protocol, reconfiguration, disks and execution.
The property `ordered` reads the committed dependencies instead.
"""

from collections.abc import Iterable, Mapping, Sequence
from itertools import combinations
from typing import Any, Literal

from attrs import evolve, frozen

import splitbrain as sb
from splitbrain import FrozenDict, Id, Outcome, Outcomes, Send, bound, to

#: The replica that owns an instance, and the instance's number at that replica.
Instance = tuple[Id, int]
#: A number, and the replica that leads the ballot. An instance's owner leads number 0.
Ballot = tuple[int, Id]
Status = Literal["unseen", "pre-accepted", "accepted", "committed"]
Phase = Literal["prepare", "pre-accept", "accept"]
NOOP = "noop"
EMPTY: FrozenDict[Any, Any] = FrozenDict()


@frozen
class Attributes:
    """The value on which an instance agrees."""

    command: str
    seq: int
    deps: frozenset[Instance]


@frozen
class Record:
    """What a replica knows about an instance."""

    #: The ballot of the last promise or vote.
    ballot: Ballot
    status: Status = "unseen"
    value: Attributes | None = None
    #: The ballot of the last vote.
    voted: Ballot | None = None


@frozen
class Round:
    """What the leader of an instance is waiting for."""

    phase: Phase
    replies: FrozenDict[Id, Any] = EMPTY


@frozen
class PreAccept:
    instance: Instance
    ballot: Ballot
    value: Attributes


@frozen
class PreAcceptOK:
    instance: Instance
    ballot: Ballot
    value: Attributes


@frozen
class Accept:
    instance: Instance
    ballot: Ballot
    value: Attributes


@frozen
class AcceptOK:
    instance: Instance
    ballot: Ballot


@frozen
class Commit:
    instance: Instance
    value: Attributes


@frozen
class Prepare:
    instance: Instance
    ballot: Ballot


@frozen
class PrepareOK:
    instance: Instance
    ballot: Ballot
    record: Record


Reply = PreAcceptOK | AcceptOK | PrepareOK


@frozen
class Replica:
    id: Id
    #: The number of instances that this replica has started.
    proposed: int = 0
    log: FrozenDict[Instance, Record] = EMPTY
    leading: FrozenDict[Instance, Round] = EMPTY

    def record(self, instance: Instance) -> Record:
        owner, _ = instance
        return self.log.get(instance, Record((0, owner)))

    def values(self) -> dict[Instance, Attributes]:
        return {instance: record.value for instance, record in self.log.items() if record.value}

    def committed(self) -> dict[Instance, Attributes]:
        values = self.values()
        return {i: values[i] for i in values if self.log[i].status == "committed"}

    def awaits(self, phase: Phase, msg: Reply) -> bool:
        """Whether a reply belongs to the current round of its instance."""
        round = self.leading.get(msg.instance)
        if round is None or round.phase != phase:
            return False
        return self.log[msg.instance].ballot == msg.ballot

    def with_reply(self, instance: Instance, src: Id, reply: object) -> "Replica":
        round = self.leading[instance]
        round = evolve(round, replies=round.replies.set(src, reply))
        return evolve(self, leading=self.leading.set(instance, round))


def all_dependencies(instance: Instance, chosen: Mapping[Instance, Attributes]) -> set[Instance]:
    """The direct and indirect dependencies, as far as they are committed."""
    reached: set[Instance] = set()
    pending = list(chosen[instance].deps)
    while pending:
        dependency = pending.pop()
        if dependency in chosen and dependency not in reached:
            pending.extend(chosen[dependency].deps)
        reached.add(dependency)
    return reached


@sb.reachable()
def commits(replicas: Sequence[Replica]) -> bool:
    """Some command is committed."""
    return any(replica.committed() for replica in replicas)


@sb.invariant(about=commits)
def same_commit(replicas: Sequence[Replica]) -> bool | str:
    """All replicas commit the same command, sequence number and dependencies in an instance."""
    chosen: dict[Instance, Attributes] = {}
    for replica in replicas:
        for instance, value in replica.committed().items():
            first = chosen.setdefault(instance, value)
            if first != value:
                return f"instance {instance} is committed as {first} and as {value}"
    return True


@sb.invariant(about=commits)
def ordered(replicas: Sequence[Replica]) -> bool | str:
    """Of two commands that can be executed, one depends on the other, perhaps indirectly."""
    chosen: dict[Instance, Attributes] = {}
    for replica in replicas:
        chosen.update(replica.committed())
    executable = {}
    for instance, value in chosen.items():
        dependencies = all_dependencies(instance, chosen)
        if value.command != NOOP and dependencies <= chosen.keys():
            executable[instance] = dependencies
    for a, b in combinations(sorted(executable), 2):
        if a not in executable[b] and b not in executable[a]:
            return f"{chosen[a].command} and {chosen[b].command} can be executed in either order"
    return True


@frozen
class EPaxos(sb.Protocol[Replica]):
    """Repaired: recovery compares the ballots of votes, and commands keep all dependencies."""

    #: The highest ballot number that a recovery may use.
    ballots: int = bound(2)

    environment = sb.Environment(budget=sb.Budget(requests=2))
    properties = (same_commit, ordered)

    def initial(self, id: Id) -> Replica:
        return Replica(id)

    @property
    def majority(self) -> int:
        return self.nodes // 2 + 1

    @property
    def fast_peers(self) -> int:
        """The size of a fast quorum without its leader."""
        return self.nodes - 2

    # -- the two rules that the faulty versions replace ---------------------------------------

    def voted_in(self, record: Record) -> Ballot:
        """The ballot by which a recovery ranks a vote."""
        assert record.voted is not None
        return record.voted

    def merge(self, deps: Iterable[Instance]) -> frozenset[Instance]:
        """The dependencies that a command keeps."""
        return frozenset(deps)

    # -- the commit protocol ------------------------------------------------------------------

    def vote(
        self, s: Replica, instance: Instance, ballot: Ballot, status: Status, value: Attributes
    ) -> Replica:
        _, leader = ballot
        if leader != s.id:
            s = evolve(s, leading=s.leading.discard(instance))
        return evolve(s, log=s.log.set(instance, Record(ballot, status, value, voted=ballot)))

    def with_conflicts(self, s: Replica, instance: Instance, value: Attributes) -> Attributes:
        """Add the interfering commands of the local log to the attributes."""
        if value.command == NOOP:
            return value
        conflicts = {i: v for i, v in s.values().items() if i != instance and v.command != NOOP}
        next_seq = max((conflict.seq + 1 for conflict in conflicts.values()), default=0)
        deps = self.merge(value.deps.union(conflicts))
        return Attributes(value.command, max(value.seq, next_seq), deps)

    def start_pre_accept(
        self, s: Replica, instance: Instance, ballot: Ballot, command: str, peers: Iterable[Id]
    ) -> Outcome:
        value = self.with_conflicts(s, instance, Attributes(command, 1, frozenset()))
        s = self.vote(s, instance, ballot, "pre-accepted", value)
        s = evolve(s, leading=s.leading.set(instance, Round("pre-accept")))
        return Outcome(s, to(peers, PreAccept(instance, ballot, value)))

    def start_accept(
        self, s: Replica, instance: Instance, ballot: Ballot, value: Attributes
    ) -> Outcome:
        s = self.vote(s, instance, ballot, "accepted", value)
        s = evolve(s, leading=s.leading.set(instance, Round("accept")))
        return Outcome(s, to(self.others(s), Accept(instance, ballot, value)))

    def learn(self, s: Replica, instance: Instance, value: Attributes) -> Replica:
        record = evolve(s.record(instance), status="committed", value=value)
        return evolve(s, log=s.log.set(instance, record), leading=s.leading.discard(instance))

    def commit(self, s: Replica, instance: Instance, value: Attributes) -> Outcome:
        s = self.learn(s, instance, value)
        return Outcome(s, to(self.others(s), Commit(instance, value)))

    @sb.request()
    def propose(self, s: Replica) -> Outcomes:
        """Start an instance for a new command, with any fast quorum."""
        s = evolve(s, proposed=s.proposed + 1)
        instance = (s.id, s.proposed)
        command = f"{s.id}.{s.proposed}"
        return tuple(
            self.start_pre_accept(s, instance, (0, s.id), command, peers)
            for peers in combinations(self.others(s), self.fast_peers)
        )

    @sb.upon(PreAccept)
    def pre_accept(self, s: Replica, msg: PreAccept, src: Id) -> Outcomes:
        record = s.record(msg.instance)
        if msg.ballot < record.ballot or record.status == "committed":
            return Outcome(s)
        # The Accept of the same ballot can overtake this message.
        if record.status == "accepted" and record.voted == msg.ballot:
            return Outcome(s)
        value = self.with_conflicts(s, msg.instance, msg.value)
        s = self.vote(s, msg.instance, msg.ballot, "pre-accepted", value)
        return Outcome(s, [Send(src, PreAcceptOK(msg.instance, msg.ballot, value))])

    @sb.upon(PreAcceptOK)
    def pre_accepted(self, s: Replica, msg: PreAcceptOK, src: Id) -> Outcomes:
        """Commit on the fast path if a fast quorum agrees in ballot 0; else take the slow path."""
        if not s.awaits("pre-accept", msg):
            return Outcome(s)
        s = s.with_reply(msg.instance, src, msg.value)
        replies = s.leading[msg.instance].replies
        if len(replies) + 1 < self.majority:
            return Outcome(s)
        values = set(replies.values())
        seq = max(value.seq for value in values)
        deps = self.merge(dep for value in values for dep in value.deps)
        union = Attributes(msg.value.command, seq, deps)
        slow_path = self.start_accept(s, msg.instance, msg.ballot, union)
        if msg.ballot[0] > 0 or len(values) > 1:
            return slow_path
        if len(replies) == self.fast_peers:
            return self.commit(s, msg.instance, msg.value)
        # Wait for the rest of the fast quorum, or give up on it.
        return (Outcome(s), slow_path)

    @sb.upon(Accept)
    def accept(self, s: Replica, msg: Accept, src: Id) -> Outcomes:
        record = s.record(msg.instance)
        if msg.ballot < record.ballot or record.status == "committed":
            return Outcome(s)
        s = self.vote(s, msg.instance, msg.ballot, "accepted", msg.value)
        return Outcome(s, [Send(src, AcceptOK(msg.instance, msg.ballot))])

    @sb.upon(AcceptOK)
    def accepted(self, s: Replica, msg: AcceptOK, src: Id) -> Outcomes:
        if not s.awaits("accept", msg):
            return Outcome(s)
        s = s.with_reply(msg.instance, src, reply=True)
        if len(s.leading[msg.instance].replies) + 1 < self.majority:
            return Outcome(s)
        return self.commit(s, msg.instance, s.values()[msg.instance])

    @sb.upon(Commit)
    def on_commit(self, s: Replica, msg: Commit, src: Id) -> Outcomes:
        if s.record(msg.instance).status == "committed":
            return Outcome(s)
        return Outcome(self.learn(s, msg.instance, msg.value))

    # -- explicit prepare ---------------------------------------------------------------------

    @sb.timeout()
    def recover(self, s: Replica) -> Outcomes:
        """Take over an instance that this replica has heard of, and that is not committed."""
        known = set(s.log)
        for value in s.values().values():
            known.update(value.deps)
        return tuple(
            self.start_prepare(s, instance)
            for instance in sorted(known - s.committed().keys())
            if s.record(instance).ballot[0] < self.ballots
        )

    def start_prepare(self, s: Replica, instance: Instance) -> Outcome:
        record = s.record(instance)
        ballot = (record.ballot[0] + 1, s.id)
        log = s.log.set(instance, evolve(record, ballot=ballot))
        leading = s.leading.set(instance, Round("prepare", FrozenDict({s.id: record})))
        s = evolve(s, log=log, leading=leading)
        return Outcome(s, to(self.others(s), Prepare(instance, ballot)))

    @sb.upon(Prepare)
    def prepare(self, s: Replica, msg: Prepare, src: Id) -> Outcomes:
        record = s.record(msg.instance)
        if msg.ballot <= record.ballot:
            return Outcome(s)
        log = s.log.set(msg.instance, evolve(record, ballot=msg.ballot))
        s = evolve(s, log=log, leading=s.leading.discard(msg.instance))
        return Outcome(s, [Send(src, PrepareOK(msg.instance, msg.ballot, record))])

    @sb.upon(PrepareOK)
    def prepared(self, s: Replica, msg: PrepareOK, src: Id) -> Outcomes:
        if not s.awaits("prepare", msg):
            return Outcome(s)
        s = s.with_reply(msg.instance, src, msg.record)
        if len(s.leading[msg.instance].replies) < self.majority:
            return Outcome(s)
        return self.resume(s, msg.instance, msg.ballot)

    def resume(self, s: Replica, instance: Instance, ballot: Ballot) -> Outcome:
        """Continue an instance from the most advanced record of a majority."""
        replies = s.leading[instance].replies
        committed = [record for record in replies.values() if record.status == "committed"]
        if committed:
            return self.commit(s, instance, committed[0].value)

        accepted = [record for record in replies.values() if record.status == "accepted"]
        if accepted:
            latest = max(accepted, key=self.voted_in)
            return self.start_accept(s, instance, ballot, latest.value)

        # An owner that has not replied may have committed on the fast path.
        pre_accepted = [record for record in replies.values() if record.status == "pre-accepted"]
        owner, _ = instance
        if owner not in replies:
            fast_votes = [record.value for record in pre_accepted if record.voted[0] == 0]
            for value in fast_votes:
                if fast_votes.count(value) >= self.nodes // 2:
                    return self.start_accept(s, instance, ballot, value)

        command = NOOP
        if pre_accepted:
            command = max(pre_accepted, key=self.voted_in).value.command
        return self.start_pre_accept(s, instance, ballot, command, self.others(s))


@frozen
class OneBallot(EPaxos):
    """As published: one ballot variable stands for both the last promise and the last vote."""

    def voted_in(self, record: Record) -> Ballot:
        return record.ballot


@frozen
class Compacted(EPaxos):
    """Section 4.5 of the paper: keep only the highest interfering instance of each replica."""

    def merge(self, deps: Iterable[Instance]) -> frozenset[Instance]:
        highest: dict[Id, int] = {}
        for owner, number in deps:
            highest[owner] = max(number, highest.get(owner, 0))
        return frozenset(highest.items())
