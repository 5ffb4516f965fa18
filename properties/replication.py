"""Properties of log replication with one leader for each term."""

from collections.abc import Sequence
from itertools import combinations
from typing import Any

from splitbrain.properties.views.logs import LogView, ReplicaView
from splitbrain.spec.properties import history, invariant, reachable, step

Views = Sequence[LogView]
Entry = tuple[int, Any]
#: An index, its entry, and the term in which it was committed.
Commitment = tuple[int, Entry, int]


@history(frozenset(), fields=["committed", "term"])
def entries_committed(
    seen: frozenset[Commitment], before: LogView | None, after: LogView
) -> frozenset[Commitment]:
    """Every entry ever committed, with the term in which it was first committed."""
    old = before.committed if before is not None else frozenset()
    if after.committed <= old:
        return seen
    known = {(index, entry) for index, entry, _ in seen}
    new = after.committed - known
    return seen | {(index, entry, after.term or 0) for index, entry in new}


Committed = frozenset[Commitment]


@reachable(folds=[entries_committed], fields=[])
def an_entry_is_committed(views: Views, committed: Committed) -> bool:
    """Some entry is committed."""
    return bool(committed)


@reachable(folds=[entries_committed], fields=[])
def a_later_term_commits(views: Views, committed: Committed) -> bool:
    """Entries are committed in two different terms."""
    return len({term for _, _, term in committed}) > 1


@reachable(folds=[entries_committed], fields=[])
def a_configuration_is_committed(views: Views, committed: Committed) -> bool:
    """Some membership change is committed."""
    return any(entry[1] is not None and not isinstance(entry[1], str) for _, entry, _ in committed)


@reachable(over="process", fields=["leads", "log"])
def an_entry_is_appended(view: LogView) -> bool:
    """Some leader has an entry in its log."""
    return bool(view.leads and view.log)


@step(about=an_entry_is_appended, over="process", fields=["leads", "term", "log"])
def leader_append_only(old: LogView, new: LogView) -> bool | str:
    """A leader never overwrites or deletes entries in its log; it only appends new ones. [Ongaro and
    Ousterhout 2014, figure 3]"""
    stays = old.leads and new.leads and old.term == new.term
    if stays and not _begins(new.log, old.log):
        return f"{new.id} leads in term {new.term} and rewrites its log"
    return True


@step(about=an_entry_is_appended, over="process", fields=["leads", "term", "match", "committed"])
def match_index_never_falls(old: ReplicaView, new: ReplicaView) -> bool | str:
    """A leader's match index for a follower never decreases while it covers uncommitted entries.
    [Ongaro and Ousterhout 2014, figure 2, matchIndex: increases monotonically]"""
    if not (old.leads and new.leads and old.term == new.term):
        return True
    known = dict(new.match)
    for peer, match in sorted(old.match):
        if known.get(peer, 0) < match and match > len(new.committed):
            now = known.get(peer, 0)
            return f"{new.id} lowers its match index for {peer} from {match} to {now}"
    return True


@invariant(about=an_entry_is_appended, over="pair", fields=["log"])
def log_matching(a: LogView, b: LogView) -> bool | str:
    """If two logs contain an entry with the same index and term, they are identical up to that index.
    [Ongaro and Ousterhout 2014, figure 3]"""
    pairs = list(zip(a.log or (), b.log or (), strict=False))
    same = [index for index, (x, y) in enumerate(pairs) if x[0] == y[0]]
    if same and any(x != y for x, y in pairs[: same[-1] + 1]):
        last = same[-1]
        where = "on earlier entries" if pairs[last][0] == pairs[last][1] else "on its content"
        return f"{a.id} and {b.id} agree on the term of entry {last + 1}, but not {where}"
    return True


@invariant(
    about=an_entry_is_committed,
    folds=[entries_committed],
    over="process",
    fields=["leads", "term", "log"],
)
def leader_completeness(view: LogView, committed: Committed) -> bool | str:
    """An entry that is committed in a term is in the logs of the leaders of all later terms. [Ongaro
    and Ousterhout 2014, figure 3]"""
    for index, entry, term in sorted(committed, key=repr):
        later = view.leads and view.term is not None and view.term > term
        if later and not _has(view, index, entry):
            return (
                f"{view.id} leads in term {view.term} without entry {index} of term"
                f" {entry[0]}, which was committed in term {term}"
            )
    return True


@invariant(about=an_entry_is_committed, folds=[entries_committed], fields=["committed"])
def state_machine_safety(views: Views, committed: Committed) -> bool | str:
    """No two different entries are ever committed, and so applied, at the same index. [Ongaro and
    Ousterhout 2014, figure 3]"""
    for (index, a, _), (same, b, _) in combinations(sorted(committed, key=repr), 2):
        if index == same:
            one, other = (
                f"of term {entry[0]}{_committed_by(views, index, entry)}" for entry in (a, b)
            )
            return f"index {index} is committed with an entry {one} and one {other}"
    return True


@invariant(about=an_entry_is_committed, folds=[entries_committed], fields=["member", "log"])
def committed_entries_are_durable(views: Views, committed: Committed) -> bool | str:
    """A committed, and therefore acknowledged, entry stays in the logs of a majority of the
    servers. [Ongaro and Ousterhout 2014, section 5.3]"""
    members = [view for view in views if view.member]
    for index, entry, _ in sorted(committed, key=repr):
        count = sum(_has(view, index, entry) for view in members)
        if 2 * count <= len(members):
            have = " and ".join(str(view.id) for view in members if _has(view, index, entry))
            who = f"only {have} has" if have else "no server has"
            return f"entry {index} of term {entry[0]} is committed, and {who} it"
    return True


def _committed_by(views: Views, index: int, entry: Entry) -> str:
    """Name a process that currently considers the entry committed."""
    for view in views:
        if (index, entry) in view.committed:
            return f" (by {view.id})"
    return ""


def _begins(log: Sequence[Entry] | None, start: Sequence[Entry] | None) -> bool:
    """Whether the log begins with `start`."""
    return tuple(log or ())[: len(start or ())] == tuple(start or ())


def _has(view: LogView, index: int, entry: Entry) -> bool:
    log = view.log or ()
    return len(log) >= index and log[index - 1] == entry
