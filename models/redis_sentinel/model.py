"""Redis Sentinel: sentinels elect a leader, which replaces a failed master with a replica.

Follows src/sentinel.c of Redis 8.0 (commit 4f8cdc2, October 2024). The rules apply to all releases
since 3.2 unless noted.

A sentinel marks the master as down (S_DOWN) after down-after-milliseconds without a reply. If `quorum`
sentinels agree (O_DOWN), it increments its epoch and requests votes. A sentinel votes once per epoch,
and saves the vote before replying. A leader needs the votes of a majority of all known sentinels, and
at least `quorum`. It promotes a replica (lowest replica-priority, then highest offset) and announces
the configuration, with the epoch of its election, in Hello messages. The highest epoch wins. Any other
instance becomes a replica of the new master, and discards the writes that the master lacks.

Unlike in Raft, votes do not protect data: the master acknowledges a write before replicating it, and
the promoted replica need not have it.

Abstractions. A timeout may fire at any moment. Voting and counting a vote are separate steps that read
another process; delayed, duplicated and lost messages reach the same states
(`tests/published/test_oracles_sentinel.py`). Attempts that cannot succeed are omitted. Only the order
of durations matters: votes arrive within 10 seconds, a Hello (2 seconds) arrives before an instance is
reconfigured (8 seconds), and an attempt ends within the 2 * failover-timeout that its voters wait
before their own. TILT mode, scripts and parallel-syncs are not modelled. During a failover, a sentinel
may repeat its REPLICAOF, which Redis sends to each replica only once.

Over a link that fails one way, only Hello messages and vote requests have an effect: every other
command depends on a reply. An instance that cannot write its files answers MISCONF, so sentinels mark
it as down; with appendfsync always it exits.
"""

from collections.abc import Iterable
from typing import Any

from attrs import evolve, field, frozen

from splitbrain import (
    Budget,
    Count,
    Environment,
    Id,
    Outcome,
    Outcomes,
    bound,
    ids,
    poll,
    request,
    setting,
    tolerates,
)
from splitbrain.models.redis_common import availability
from splitbrain.models.redis_common.per_node import nth, per_node
from splitbrain.models.redis_sentinel.instances import Instances
from splitbrain.models.redis_sentinel.node import (
    NOBODY,
    NONE,
    RECONF_SLAVES,
    SELECT_SLAVE,
    WAIT_PROMOTION,
    WAIT_START,
    Hello,
    Info,
    Instance,
    Opinion,
    Process,
    Request,
    Sentinel,
)
from splitbrain.properties.election import a_leader_is_elected, election_safety, one_vote_per_term
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.properties.views.writes import DATA_SET, WriteView
from splitbrain.properties.writes import (
    a_master_yields_to_another,
    acknowledged_writes_survive,
    no_lasting_second_master,
    one_master_after_healing,
    the_data_set_survives,
    writes_are_accepted,
    writes_can_resume,
    writes_resume_after_restart,
    writes_resume_unaided,
)


@frozen(kw_only=True, cache_hash=True, slots=False)
class View(LeaderView, WriteView):
    """The view of a sentinel, which may lead a failover, or of an instance."""


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "failed_disks",
    "rollouts",
    limits={
        "lost_disks": (
            "A sentinel that loses its file forgets its vote, and an instance its role and data."
        ),
        "unflushed_writes": (
            "The model omits the flushing of files; the parameter power_loss covers lost data."
        ),
        "no_lasting_second_master, partitions, min_replicas_to_write=0": (
            "A master that is cut off keeps accepting writes."
        ),
        "election_safety, manual_failover=true": (
            "SENTINEL FAILOVER starts a failover without an election."
        ),
        "election_safety, other_masters=true": (
            "Votes are counted in the current epoch, which the failover of another master can"
            " raise."
        ),
        "election_safety, discovering=true, nodes>3": (
            "Sentinels that know only some of the others count a majority of too few."
        ),
        "the_data_set_survives, data_set=false": "The instances start without a data set.",
        "a_master_yields_to_another, rollouts": (
            "A master stops accepting writes when it shuts down."
        ),
        "a_master_yields_to_another, failed_disks": (
            "A master that cannot write its files rejects writes."
        ),
        "a_master_yields_to_another, epochs>1": (
            "Two overlapping failovers can make each new master a replica of the other."
        ),
        "a_master_yields_to_another, manual_failover=true": (
            "Two overlapping failovers can make each new master a replica of the other."
        ),
        "writes_can_resume, manual_failover=true, crashes": (
            "A failover does not end while its new master is down, and one other sentinel alone is no"
            " quorum."
        ),
        "writes_can_resume, failed_disks, crashes": (
            "A failover does not end while its new master cannot write, and one other sentinel alone"
            " is no quorum."
        ),
        "one_master_after_healing, no_lasting_second_master, crashes>2": (
            "If no sentinel is up, nothing demotes a replaced master."
        ),
        "one_master_after_healing, no_lasting_second_master, crashes>1, rollouts": (
            "If no sentinel is up, nothing demotes a replaced master."
        ),
        "one_master_after_healing, no_lasting_second_master, nodes=2": (
            "Two crashes can leave no sentinel to demote a replaced master."
        ),
        "every_node_rejoins, failed_disks": "A replica that cannot write does not synchronise.",
        "one_vote_per_term, election_safety, failed_disks, restarts": (
            "A sentinel that cannot write still votes, and has forgotten that after a restart."
        ),
        "one_vote_per_term, election_safety, failed_disks, rollouts": (
            "A sentinel that cannot write still votes, and has forgotten that after a restart."
        ),
        "writes_resume_after_restart, failed_disks, nodes=2": (
            "A failover does not end while its new master cannot write, and the other sentinel alone"
            " is no quorum."
        ),
        "writes_can_resume, nodes=2": "One of two sentinels cannot authorise a failover.",
    },
    properties=(
        "one_vote_per_term",
        "no_lasting_second_master",
        "a_master_yields_to_another",
        "one_master_after_healing",
        "the_data_set_survives",
        "writes_resume_after_restart",
        "every_node_rejoins",
    ),
    bounds={"candidates": (), "same_master": (), "phantoms": ()},
)
@frozen
class RedisSentinel(Instances):
    """`nodes` counts the sentinels."""

    #: QUORUM in `sentinel monitor NAME HOST PORT QUORUM`: the sentinels that must see the master down.
    #: If it exceeds a majority, it is also the number of votes that a leader needs.
    quorum: Count = setting("sentinel monitor", 2)
    #: The highest epoch in which a failover is started.
    epochs: Count = bound(1)
    #: The number of sentinels that start failovers; 0: all of up to three, two of more.
    candidates: Count = bound(0)
    #: The sentinels have just started, and discover each other one by one.
    discovering: bool = bound(False)
    #: All sentinels monitor the same address. If false, the last monitors a replica.
    same_master: bool = bound(True)
    #: The sentinels also monitor other masters. Each of their failovers uses one request.
    other_masters: bool = bound(False)
    #: Removed sentinels, which count as voters until SENTINEL RESET.
    phantoms: Count = bound(0)
    #: An operator may run SENTINEL FAILOVER, which uses one request.
    manual_failover: bool = bound(False)
    #: Per sentinel. Overrides the quorum.
    quorums: str = per_node("", "[0-9]+")
    #: The number of sentinels that never discover the others (equal ids, or a wrong password).
    isolated: Count = field(default=0, kw_only=True)
    #: Sentinels track their replicas, and skip one that lost its link 10 * down-after-milliseconds
    #: before the master failed. If false, outages are assumed to be shorter.
    replica_validity: bool = field(default=False, kw_only=True)
    #: A replica that has not synchronised since its restart can be promoted, as since 6.2.2.
    promotes_unsynced: bool = field(default=True, kw_only=True)

    environment = Environment(budget=Budget(crashes={"sentinel": 1, "redis": 1}))
    properties = (
        election_safety,
        writes_can_resume,
        a_leader_is_elected,
        one_vote_per_term,
        no_lasting_second_master,
        acknowledged_writes_survive,
        a_master_yields_to_another,
        one_master_after_healing,
        the_data_set_survives,
        writes_resume_unaided,
        writes_resume_after_restart,
        writes_are_accepted,
        availability.writes_resume_in_partition,
        availability.writes_resume_in_partition_after_restart,
        availability.every_node_rejoins,
        availability.a_working_leader_is_not_deposed,
    )

    def promises(self) -> tuple[Any, ...]:
        """The documented guarantees: each failover has its own epoch, and the loss of some sentinels
        does not prevent a failover. Acknowledged writes are expressly not promised."""
        return (election_safety, writes_can_resume, a_leader_is_elected)

    def sentinels(self) -> tuple[Id, ...]:
        return ids("sentinel", self.nodes)

    def processes(self) -> tuple[Id, ...]:
        return (*self.sentinels(), *self.instances())

    def symmetric(self) -> tuple[tuple[Id, ...], ...]:
        """Sentinels are interchangeable if their settings and their part in the scope are equal."""
        groups: dict[tuple[object, ...], list[Id]] = {}
        for id in self.sentinels():
            s = self.initial(id)
            assert isinstance(s, Sentinel)
            connected = id.number <= self.nodes - self.isolated
            kind = self.may_start(s), self.own_quorum(s), s.master, connected
            groups.setdefault(kind, []).append(id)
        return tuple(map(tuple, groups.values()))

    def initial(self, id: Id) -> Process:
        if id not in self.sentinels():
            return self.initial_instance(id)
        others = frozenset(other for other in self.sentinels() if self.discovers(id, other))
        wrong = not self.same_master and id == self.sentinels()[-1]
        master = self.instances()[-1 if wrong else 0]
        return Sentinel(id, master, NOBODY if self.discovering else others)

    def discovers(self, id: Id, other: Id) -> bool:
        """Whether a sentinel accepts the Hello messages of another."""
        connected = self.sentinels()[: max(0, self.nodes - self.isolated)]
        return id != other and id in connected and other in connected

    def own_quorum(self, s: Sentinel) -> int:
        """The quorum in a sentinel's own file."""
        return int(nth(self.quorums, s.id.number)) if self.quorums else self.quorum

    # -- is the master down? ---------------------------------------------------------------

    @poll(reply=Instances.healthy_info)
    def ping(self, s: Sentinel, replies: dict[Id, Info]) -> Outcomes:
        """Set or clear S_DOWN. A master that keeps reporting the replica role also counts as down."""
        master = replies.get(s.address)
        down = master is None or master.replica_of is not None
        after = evolve(s, down=down)
        if self.replica_validity:
            after = self.assess(after, replies)
        return () if after == s else Outcome(after)

    def assess(self, s: Sentinel, replies: dict[Id, Info]) -> Sentinel:
        """Track the conditions of sentinelSelectSlave. A restart resets a replica's link-down time."""
        if not s.down:
            return evolve(s, stale=frozenset(self.instances()).difference(replies), stranded=False)
        s = evolve(s, stale=s.stale - {id for id, info in replies.items() if not info.synced})
        best = self.best_replica(s, replies)
        return evolve(s, stranded=best is None or not self.obeys(best))

    def opinion(self, s: Sentinel) -> Opinion:
        """The answer to SENTINEL is-master-down-by-addr."""
        settled = s.current_epoch if s.failover in (NONE, RECONF_SLAVES) else s.failover_epoch - 1
        progress = (settled, s.config_epoch) if self.epochs > 1 else None
        return Opinion(s.address, s.down, s.leader, s.leader_epoch, progress=progress)

    @poll(
        reply=opinion,
        when=lambda s: s.down and s.failover is NONE,
        limit=lambda self, s: s.current_epoch < self.epochs and self.may_start(s),
    )
    def start_failover(self, s: Sentinel, replies: dict[Id, Opinion]) -> Outcomes:
        """Start a new epoch and vote in it, once a quorum sees the master down (O_DOWN)."""
        known = [one for id, one in replies.items() if id in s.known and one.address == s.address]
        count = 1 + sum(one.down for one in known)
        if count < self.own_quorum(s) or self.backs_off(s, replies):
            return ()
        if len(known) + 1 < self.needed(s, len(known) + 1) or self.hopeless(s):
            return ()
        s = self.begin(s)
        # The answers are up to a second old. So it may know that others have voted in this epoch, and
        # then votes for the candidate with the most known votes; otherwise it votes for itself.
        voted = {one.leader for one in known if one.leader_epoch == s.current_epoch and one.leader}
        note = f"down for {count} >= quorum {self.own_quorum(s)}"
        return tuple(
            Outcome(self.count(self.vote(s, s.current_epoch, leader)), note=note)
            for leader in (s.id, *sorted(voted - {s.id}))
        )

    def backs_off(self, s: Sentinel, peers: dict[Id, Opinion]) -> bool:
        """sentinelStartFailoverIfNeeded: wait 2 * failover-timeout after a vote.

        By then every reachable sentinel knows that epoch, has ended its attempt in it, and has
        announced the result.
        """
        progress = (peer.progress for id, peer in peers.items() if id in s.known and peer.progress)
        pending = any(
            epoch < s.leader_epoch or config > s.config_epoch for epoch, config in progress
        )
        return s.leader is not None and pending

    def may_start(self, s: Sentinel) -> bool:
        """Whether the sentinel is among those that start failovers in this scope."""
        return s.id.number <= (self.candidates or (self.nodes if self.nodes < 4 else 2))

    def hopeless(self, s: Sentinel) -> bool:
        """Whether a failover would fail to promote any replica."""
        others = (id for id in self.instances() if id != s.address)
        return s.stranded or not any(self.eligible(id) and self.obeys(id) for id in others)

    def eligible(self, id: Id) -> bool:
        """Whether the settings allow a promotion. Sentinels learn of replicas from the master."""
        return self.priority(id) > 0 and (self.authenticates(id) or id == self.instances()[0])

    def begin(self, s: Sentinel) -> Sentinel:
        """The sentinel as it starts a failover."""
        epoch = s.current_epoch + 1
        return evolve(s, current_epoch=epoch, failover=WAIT_START, failover_epoch=epoch)

    # -- who leads the failover? -----------------------------------------------------------

    def vote(self, s: Sentinel, epoch: int, candidate: Id) -> Sentinel:
        """sentinelVoteLeader: adopt a larger epoch; vote, if that has not been done in it."""
        s = self.adopt(s, epoch)
        if s.leader_epoch < epoch and s.current_epoch <= epoch:
            return evolve(s, leader=candidate, leader_epoch=s.current_epoch)
        return s

    def adopt(self, s: Sentinel, epoch: int) -> Sentinel:
        """Go on to a larger epoch. Votes that do not count any more are forgotten."""
        if epoch <= s.current_epoch:
            return s
        after = evolve(s, current_epoch=epoch)
        return after if self.counted(after) == self.counted(s) else evolve(after, votes=NOBODY)

    def ask(self, s: Sentinel) -> Request | None:
        """Ask for votes, again each second while a failover runs: in the epoch that is current
        then."""
        if s.failover is NONE:
            return None
        return Request(s.address, s.current_epoch, s.known)

    @poll(reply=ask, link="incoming")
    def is_master_down_by_addr(self, s: Sentinel, replies: dict[Id, Request]) -> Outcomes:
        """Vote for a candidate that monitors the same address."""
        after = [
            self.vote(s, request.epoch, id)
            for id, request in replies.items()
            if s.id in request.known and request.address == s.address
        ]
        return _changed(s, after)

    @poll(reply=opinion, when=lambda s: s.failover is WAIT_START)
    def hear_vote(self, s: Sentinel, replies: dict[Id, Opinion]) -> Outcomes:
        """Count the vote of another sentinel."""
        after = [
            self.count(evolve(s, votes=s.votes | {id}))
            for id, one in replies.items()
            if id in s.known and one.leader == s.id and one.leader_epoch == self.counted(s)
        ]
        return _changed(s, after, f"needs {self.needed(s, 0)} votes")

    def counted(self, s: Sentinel) -> int:
        """The epoch whose votes count: the current one, which may have gone on since the
        failover was started (pull request 2230)."""
        return s.current_epoch

    def needed(self, s: Sentinel, heard: int) -> int:
        """How many votes elect a leader: a majority of all sentinels that it has ever known,
        also of those that are dead, and `quorum` of them. heard: those that it has heard of in
        this epoch."""
        return max((len(s.known) + 1 + self.phantoms) // 2 + 1, self.own_quorum(s))

    def count(self, s: Sentinel) -> Sentinel:
        """sentinelGetLeader: whether the sentinel is elected."""
        own = s.leader == s.id and s.leader_epoch == s.failover_epoch
        votes = len(s.votes) + own
        if votes < self.needed(s, votes):
            return s
        return evolve(s, failover=SELECT_SLAVE, votes=NOBODY)

    @poll(reply=opinion, when=lambda s: s.failover is WAIT_START)
    def not_elected(self, s: Sentinel, replies: dict[Id, Opinion]) -> Outcomes:
        """Abort the election after 10 seconds or failover-timeout, when all reachable votes are in."""
        for id, one in replies.items():
            asked = id in s.known and one.address == s.address and id not in s.votes
            if asked and (one.leader_epoch < s.current_epoch or one.leader == s.id):
                return ()
        return Outcome(self.end(s))

    def end(self, s: Sentinel) -> Sentinel:
        """The sentinel without a running failover."""
        return evolve(s, failover=NONE, failover_epoch=0, votes=NOBODY, other=None)

    # -- the failover ----------------------------------------------------------------------

    @poll(reply=Instances.healthy_info, when=lambda s: s.failover is SELECT_SLAVE)
    def select_replica(self, s: Sentinel, replies: dict[Id, Info]) -> Outcomes:
        """Choose the replica to promote, or abort the failover."""
        best = self.best_replica(s, replies)
        if best is None or not self.obeys(best):
            return Outcome(self.end(s), note="no replica is suitable")
        return Outcome(evolve(s, failover=WAIT_PROMOTION, other=best))

    def best_replica(self, s: Sentinel, replies: dict[Id, Info]) -> Id | None:
        """Order by priority, offset and run id. Run ids are random, so a tie goes to the worse."""
        able = {id: info for id, info in replies.items() if self.electable(s, id, info)}
        return min(
            able,
            key=lambda id: (self.priority(id), -able[id].offset, self.obeys(id), id),
            default=None,
        )

    def electable(self, s: Sentinel, id: Id, info: Info) -> bool:
        """Whether an instance may be promoted now."""
        recent = id not in s.stale and (info.synced or self.promotes_unsynced)
        return id != s.master and self.eligible(id) and recent

    @poll(reply=Instances.healthy_info, when=lambda s: s.failover is WAIT_PROMOTION)
    def wait_promotion(self, s: Sentinel, replies: dict[Id, Info]) -> Outcomes:
        """Observe the promotion, or abort after failover-timeout."""
        assert s.other
        info = replies.get(s.other)
        if info is None:
            return Outcome(self.end(s), note="the replica does not answer")
        if info.replica_of is not None:
            return ()
        return Outcome(self.recognise(s))

    def recognise(self, s: Sentinel) -> Sentinel:
        """The sentinel, with the promoted replica for its master in its file."""
        assert s.other
        return evolve(
            s,
            failover=RECONF_SLAVES,
            master=s.other,
            other=s.master,
            config_epoch=s.failover_epoch,
        )

    @poll(reply=Instances.healthy_info, when=lambda s: s.failover is RECONF_SLAVES)
    def failover_end(self, s: Sentinel, replies: dict[Id, Info]) -> Outcomes:
        """End the failover. It cannot end while the promoted replica is unreachable."""
        return Outcome(self.switch(s, s.master)) if s.master in replies else ()

    def switch(self, s: Sentinel, master: Id) -> Sentinel:
        """sentinelResetMasterAndChangeAddress: begin anew with another master."""
        return evolve(
            self.end(s), master=master, down=False, leader=None, stale=NOBODY, stranded=False
        )

    # -- hello messages --------------------------------------------------------------------

    def publish(self, s: Sentinel) -> Hello:
        """The hello message that a sentinel publishes every two seconds."""
        return Hello(s.current_epoch, s.master, s.config_epoch)

    @poll(reply=publish, link="incoming")
    def hello(self, s: Sentinel, replies: dict[Id, Hello]) -> Outcomes:
        """Learn of a sentinel, a higher epoch or a newer configuration."""
        senders = (id for id in replies if self.discovers(s.id, id))
        return _changed(s, [self.heard(s, id, replies[id]) for id in senders])

    def heard(self, s: Sentinel, id: Id, hello: Hello) -> Sentinel:
        """sentinelProcessHelloMessage."""
        s = self.adopt(evolve(s, known=s.known | {id}), hello.current_epoch)
        if hello.config_epoch <= s.config_epoch:
            return s
        s = evolve(s, config_epoch=hello.config_epoch)
        return s if self.same_address(s, hello) else self.switch(s, hello.master)

    def same_address(self, s: Sentinel, hello: Hello) -> bool:
        """Whether the configuration names the address under which the sentinel has its master."""
        return hello.master == s.address

    # -- operators and other masters -------------------------------------------------------

    @request(when=lambda s: s.failover is NONE)
    def sentinel_failover(self, s: Sentinel) -> Outcomes:
        """SENTINEL FAILOVER: replace the master without an election."""
        if not self.manual_failover:
            return ()
        s = self.begin(s)
        return Outcome(evolve(self.vote(s, s.current_epoch, s.id), failover=SELECT_SLAVE))

    @request()
    def other_master_fails(self, s: Sentinel) -> Outcomes:
        """Advance the epoch for the failover of another master: all masters share it."""
        return Outcome(self.adopt(s, s.current_epoch + 1)) if self.other_masters else ()

    # -- views -----------------------------------------------------------------------------

    def view(self, s: Process) -> View:
        if isinstance(s, Instance):
            done = len(s.writes) if not self.wait else s.acknowledged
            mine = frozenset(s.writes[:done]) if s.replica_of is None else frozenset()
            return View(
                id=s.id,
                member=False,
                takes_writes=self.takes_writes(s),
                writes=frozenset(s.writes),
                acknowledged=mine - {DATA_SET},
                rejoined=self.has_rejoined(s),
            )
        leads = s.failover in (SELECT_SLAVE, WAIT_PROMOTION, RECONF_SLAVES)
        term = s.failover_epoch if leads else s.leader_epoch
        voted = s.leader if term == s.leader_epoch else None
        return View(
            id=s.id,
            leads=leads,
            term=term,
            voted=voted,
            sends_to=s.master,
            sends_epoch=s.config_epoch,
            votes=True,
        )


def _changed(s: Sentinel, after: Iterable[Sentinel], note: str = "") -> Outcomes:
    """The distinct outcomes that change the state."""
    return tuple(Outcome(one, note=note) for one in dict.fromkeys(after) if one != s)
