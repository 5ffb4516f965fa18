"""github.com/hashicorp/raft v1.8.0, unmodified. Needs Go 1.27.

Each node is a key-value store with the library's default timeouts, under the harness of
../starters/go_threads. Not explored: races and crashes within one input, pipelining, the TCP
transport, failing stores, `Restore`, old protocol versions, and servers that join with an empty disk.
"""

import sys

from attrs import frozen

from splitbrain import Id, Recovery, Subprocess, bound, history, invariant, option, request, timeout
from splitbrain.properties import election, replication
from splitbrain.properties.objects import KeyValue
from splitbrain.properties.views.logs import LogView


@frozen(kw_only=True, cache_hash=True, slots=False)
class ServerView(LogView):
    """voters, learners: those of the node's latest configuration.
    configurations: the index, term and voters of each one that the node has ever stored.
    """

    voters: frozenset[Id] = frozenset()
    learners: frozenset[Id] = frozenset()
    configurations: frozenset[tuple[int, int, tuple[Id, ...]]] = frozenset()


@history(frozenset())
def configurations_stored(seen, before, after):
    """The configurations of all nodes, including those on a lost disk."""
    return seen | after.configurations


def possible_voters(log, configurations):
    """The sets of voters that can commit a log's last entry: its own, and any later one."""
    own = {}
    later = []
    for index, term, voters in configurations:
        if index > len(log):
            later.append(voters)
        elif log[index - 1][0] == term:
            own[index] = voters
    return [own[max(own)], *later]


# The shipped property reads `voters` after each input. That misses the configuration of a sole
# voter, which can commit entries and begin a queued change within one input.
@invariant(
    about=replication.an_entry_is_committed,
    folds=[replication.entries_committed, configurations_stored],
)
def committed_entries_are_durable(views, committed, configurations):
    """A committed entry stays in the logs of a majority of the voters."""
    for index, entry, _ in sorted(committed):
        holders = [view for view in views if entry in view.log[index - 1 : index]]
        if not holders:
            return f"entry {index} of term {entry[0]} is committed, and no server has it"
        ids = {view.id for view in holders}
        candidates = possible_voters(holders[0].log[:index], configurations)
        if not any(2 * len(ids.intersection(voters)) > len(voters) for voters in candidates):
            names = " and ".join(sorted(map(str, ids)))
            return f"entry {index} of term {entry[0]} is committed, and is stored only on {names}"
    return True


class Hashicorp(Subprocess):
    #: The highest term in which a node campaigns. The library begins in term 1.
    terms: int = bound(2)
    #: How often the clock of each node advances while it leads.
    ticks: int = bound(4)
    #: How often the calls of each node time out.
    failures: int = bound(0)
    #: Snapshots of each node.
    snapshots: int = bound(0)
    #: Leadership transfers of each node.
    transfers: int = bound(0)
    #: Membership changes of each kind and node.
    changes: int = bound(0)
    #: TrailingLogs. With the library's default, no short run would send a snapshot.
    trailing: int = option(0, 2, 10240)
    #: MaxAppendEntries.
    batch: int = option(64, 64, 1, 1, 2)
    #: The opposite of PreVoteDisabled.
    prevote: bool = option(True, False)
    #: BatchApplyCh.
    batch_apply: bool = option(False, False, True)
    #: RestoreCommittedLogs.
    restores_committed: bool = option(False, False, False, True)
    #: Whether the store is a MonotonicLogStore, which the library empties when it installs a snapshot.
    monotonic: bool = option(False, True)
    #: Whether each committed write waits for `apply`.
    late_apply: bool = option(False, False, False, True)
    #: Whether a read calls VerifyLeader, after one Barrier in each term. Otherwise it calls Barrier.
    verify_reads: bool = False
    #: False plants a bug in the store: a restart forgets the vote.
    stores_vote: bool = True
    #: Seeds the library's timeouts and, with the overlay, the choices of `select`.
    schedule: int = 0

    build_command = (sys.executable, "build.py")
    command = ("./driver",)
    panic_pattern = "^(panic|fatal error): "
    view_class = ServerView
    clients = KeyValue()
    recovery = Recovery(
        periodic=("tick", "fail_calls", "apply"),
        election="campaign",
        write="put",
        voters=lambda view: [view.voters],
        learners=lambda view: view.learners,
    )
    # `applied_versions_never_fall` assumes a durable state machine.
    properties = (
        election.election_safety,
        election.terms_never_fall,
        replication.leader_append_only,
        replication.log_matching,
        replication.leader_completeness,
        replication.state_machine_safety,
        committed_entries_are_durable,
    )

    def is_voter(self, target):
        return target in map(str, self.view.voters)

    @timeout(limit=lambda self: self.view.term < self.terms)
    def campaign(self):
        """The clock of a follower or candidate advances until it asks for votes."""

    @timeout(times="ticks")
    def tick(self):
        """The leader's clock advances by 250 ms."""

    @timeout(times="failures")
    def fail_calls(self):
        """The calls that have waited for at least 250 ms time out."""

    @timeout()
    def apply(self):
        """The state machine applies the next committed write."""

    @timeout(times="snapshots")
    def snapshot(self):
        """The node takes a snapshot and compacts its log."""

    @timeout(lambda self, target: target != self.id and self.is_voter(target), times="transfers")
    def transfer(self, target):
        """The leader hands over to another voter."""

    @timeout(lambda self, target: not self.is_voter(target), times="changes")
    def add_voter(self, target):
        """The leader adds or promotes a server."""

    @timeout(is_voter, times="changes")
    def demote(self, target):
        """The leader makes a voter a non-voter."""

    @timeout(is_voter, times="changes")
    def remove(self, target):
        """The leader removes a voter, which keeps running."""

    @request()
    def put(self, operation):
        """A client writes at the leader."""

    @request()
    def get(self, operation):
        """A client reads at the leader."""
