"""Raft with log compaction: a follower that is too far behind receives a snapshot.

Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", extended version,
section 7 and figure 13 (InstallSnapshot). The rest of the algorithm is
`splitbrain.models.raft.model`.

A server can replace its applied entries with a snapshot. It keeps their last index and term for the
consistency check (figure 2, AppendEntries 2). A leader sends its snapshot if it has compacted
entries that a follower needs. The follower discards its log, unless the log contains the snapshot's
last entry; later entries are then retained.

As in openraft 0.6 (`append_apply_log_entries`), a follower assumes that a committed previous entry
matches the leader's. It treats any other previous entry that it cannot find as a conflict,
truncates from there and rejects the request. Both are safe with a valid leader, provided that the
server knows that compacted entries are committed.

Abstractions. The state machine is the sequence of applied entries, so the model keeps the whole
log: the first `base` entries form the snapshot, and rules read only the last of their terms. A
snapshot covers all entries known to be committed, and is sent in one message. A restarted server
applies it at once. Snapshots get no reply, because the leader has already committed their entries.
Messages sent before compaction stay in flight. openraft 0.6 also truncates from the first entry of
a message that is compacted but not known to be committed; this is omitted, because openraft issue
511 concerns the previous entry.
"""

from collections.abc import Iterable
from typing import Literal

from attrs import evolve, frozen

from splitbrain import (
    Budget,
    Environment,
    Id,
    Outcome,
    Outcomes,
    Restart,
    Send,
    bound,
    durable,
    timeout,
    to,
    tolerates,
    upon,
)
from splitbrain.models.raft.model import AppendEntries, Entry, Raft, Role, Server
from splitbrain.properties.views.logs import ReplicaView


@frozen
class InstallSnapshot:
    """The InstallSnapshot RPC: the leader's term and its compacted entries."""

    term: int
    snapshot: tuple[Entry, ...]


@frozen
class Compacted(Server):
    #: lastIncludedIndex: the number of entries that the snapshot replaces.
    base: int = durable(0)


@tolerates(
    "partial_partitions",
    "one_way_partitions",
    "unflushed_writes",
    "failed_disks",
    "suspicions",
    limits={
        "lost_disks": "A server that loses its vote and log can vote twice, or elect a stale leader.",
        "terms_never_fall, unflushed_writes": (
            "A follower that already has a snapshot adopts its term without a flush or a reply."
        ),
    },
    properties=("one_vote_per_term", "one_leader_per_term"),
    bounds={"start": ("fresh", "settled"), "entries": ()},
)
@frozen
class RaftSnapshots(Raft[Compacted]):
    start: Literal["fresh", "settled", "figure-8"] = bound("settled")
    noop: bool = True

    server_type = Compacted

    environment = Environment(network="set", budget=Budget(requests=1))

    # -- snapshots: section 7 -------------------------------------------------------------------

    @timeout(when=lambda s: s.base < s.commit)
    def compact(self, s: Compacted) -> Outcomes:
        """Take a snapshot of the committed entries. Each server does so independently."""
        s = evolve(s, base=s.commit)
        return Outcome(s, self.snapshots(s) if s.role is Role.LEADER else ())

    def snapshots(self, s: Compacted) -> tuple[Send, ...]:
        """InstallSnapshot for the followers, which may need compacted entries."""
        return to(self.others(s), InstallSnapshot(s.term, s.log[: s.base])) if s.base else ()

    @upon(InstallSnapshot)
    def install_snapshot(self, s: Compacted, msg: InstallSnapshot, src: Id) -> Outcome:
        """Figure 13, receiver implementation, 1 and 5 to 8."""
        if msg.term < s.term:
            return Outcome(s)
        last = len(msg.snapshot)
        if last <= s.base:
            return Outcome(self.recognise(s, msg.term, src), note=f"has a snapshot up to {s.base}")
        log = msg.snapshot + self.retained(s, msg.snapshot)
        s = evolve(s, log=log, base=last, commit=max(s.commit, last))
        return Outcome(self.recognise(s, msg.term, src), sync=True)

    def retained(self, s: Compacted, snapshot: tuple[Entry, ...]) -> tuple[Entry, ...]:
        """Figure 13, 6: retain the later entries if the log contains the snapshot's last entry."""
        last = len(snapshot)
        covered = last <= len(s.log) and s.term_at(last) == snapshot[-1].term
        return s.log[last:] if covered else ()

    @upon(Restart)
    def restart(self, s: Compacted) -> Outcome:
        """Restore the state machine and commitIndex from the snapshot. A compacted entry is
        therefore not treated as a conflict."""
        return Outcome(evolve(s, commit=s.base))

    # -- elections and replication with a compacted log: sections 5.2 and 5.3 --------------

    def lead(self, s: Compacted) -> Outcome:
        """A new leader sends its snapshot before its log."""
        leads = super().lead(s)
        return evolve(leads, sends=(*self.snapshots(leads.state), *leads.sends))

    def appends(self, s: Compacted, after: int = 0) -> tuple[Send, ...]:
        return super().appends(s, max(after, s.base))

    def heartbeats(self, s: Compacted, after: Iterable[int]) -> tuple[Send, ...]:
        return super().heartbeats(s, (k for k in after if k >= s.base))

    def has(self, s: Compacted, index: int, term: int) -> bool:
        """The consistency check: whether the previous entry is committed or in the log."""
        return index <= s.commit or (s.base < index <= len(s.log) and s.term_at(index) == term)

    @upon(AppendEntries)
    def append_entries(self, s: Compacted, msg: AppendEntries, src: Id) -> Outcome:
        """Figure 2, AppendEntries 2, where the previous entry may have been compacted."""
        if msg.term < s.term:
            return super().append_entries(s, msg, src)
        if not self.has(s, msg.prev_index, msg.prev_term):
            log = s.log[: max(s.base, msg.prev_index - 1)]
            follower = evolve(self.recognise(s, msg.term, src), log=log)
            note = f"no entry {msg.prev_index} of term {msg.prev_term}"
            return Outcome(follower, note=note, sync=True)
        skip = max(0, s.base - msg.prev_index)
        if skip:
            prev = s.base, s.term_at(s.base)
            msg = AppendEntries(msg.term, *prev, msg.entries[skip:], msg.commit)
        return super().append_entries(s, msg, src)

    # -- the view for properties -----------------------------------------------------------

    def view(self, s: Compacted) -> ReplicaView:
        """The entries of a snapshot count as applied."""
        return super().view(evolve(s, commit=max(s.commit, s.base)))
