"""Properties of algorithms that commit states, or apply them when a leader says so."""

from collections.abc import Sequence
from itertools import combinations
from typing import Any

from attrs import evolve, frozen

from splitbrain.properties.views.commits import CommitView, UpdateView
from splitbrain.spec.properties import history, invariant, reachable, step
from splitbrain.spec.values import Id

Views = Sequence[CommitView]
Updates = Sequence[UpdateView]
Committed = tuple[int, Any]


@history(frozenset(), fields=["committed"])
def states_committed(
    seen: frozenset[Committed], before: CommitView | None, after: CommitView
) -> frozenset[Committed]:
    """Every state that was ever committed, as (version, content)."""
    return seen | after.committed


@reachable(folds=[states_committed], fields=[])
def a_state_is_committed(views: Views, committed: frozenset[Committed]) -> bool:
    """Some state is committed."""
    return bool(committed)


@invariant(about=a_state_is_committed, folds=[states_committed], fields=[])
def committed_states_agree(views: Views, committed: frozenset[Committed]) -> bool | str:
    """No two different states are committed with the same version, so that the committed states
    form one chain. [Lamport, Paxos Made Simple, 2001, section 2.1; Zen2's specification
    ZenWithTerms]"""
    for (version, a), (same, b) in combinations(sorted(committed, key=repr), 2):
        if version == same:
            return f"version {version} is committed by {_author(a)} and by {_author(b)}"
    return True


def _author(content: Any) -> str:
    """The author of a state, if its content begins with one."""
    return str(content[0]) if isinstance(content, tuple) else str(content)


@frozen
class Acknowledged:
    """The updates that were acknowledged to clients, and where they were applied or lost.

    applied: (process, update) for every update that a process ever had applied.
    lost: (leader, update, by how many it had been applied) where the leader was elected after the
    update had been acknowledged, and does not have it.
    """

    updates: frozenset[Any] = frozenset()
    applied: frozenset[tuple[Id, Any]] = frozenset()
    lost: frozenset[tuple[Id, Any, int]] = frozenset()


@history(Acknowledged(), fields=["leads", "updates"])
def updates_acknowledged(
    seen: Acknowledged, before: UpdateView | None, after: UpdateView
) -> Acknowledged:
    """The updates that leaders have applied, and those that later leaders lack."""
    seen = evolve(seen, applied=seen.applied | {(after.id, update) for update in after.updates})
    if not after.leads:
        return seen
    if before is not None and not before.leads:
        for update in seen.updates - after.updates:
            count = sum(other == update for _, other in seen.applied)
            seen = evolve(seen, lost=seen.lost | {(after.id, update, count)})
    return evolve(seen, updates=seen.updates | after.updates)


@reachable(folds=[updates_acknowledged], fields=[])
def an_update_is_acknowledged(views: Updates, acknowledged: Acknowledged) -> bool:
    """Some update is acknowledged to a client."""
    return bool(acknowledged.updates)


@invariant(about=an_update_is_acknowledged, folds=[updates_acknowledged], fields=[])
def acknowledged_updates_survive(views: Updates, acknowledged: Acknowledged) -> bool | str:
    """A new leader has every update acknowledged before its election. [Ongaro and Ousterhout 2014,
    figure 3, leader completeness]"""
    return _loss(acknowledged, more_than=0)


@reachable(folds=[updates_acknowledged], fields=["member"])
def a_majority_applies_an_update(views: Updates, acknowledged: Acknowledged) -> bool:
    """Some acknowledged update is applied by more than half of the processes."""
    counts = [sum(u == update for _, u in acknowledged.applied) for update in acknowledged.updates]
    return any(2 * count > _members(views) for count in counts)


@invariant(about=a_majority_applies_an_update, folds=[updates_acknowledged], fields=["member"])
def majority_updates_survive(views: Updates, acknowledged: Acknowledged) -> bool | str:
    """A new leader has every acknowledged update that a majority applied before its election.
    [Elasticsearch resiliency status page, "Repeated network partitions"]"""
    return _loss(acknowledged, more_than=_members(views) // 2)


@invariant(about=an_update_is_acknowledged, folds=[updates_acknowledged], fields=["member"])
def replicated_updates_survive(views: Updates, acknowledged: Acknowledged) -> bool | str:
    """A new leader has every acknowledged update that all members had applied. [Redis replication,
    "Safety of replication when master has persistence turned off"]"""
    for leader, update, count in sorted(acknowledged.lost, key=repr):
        if count >= _members(views):
            return (
                f"{leader} becomes leader without {_author(update)}, which all {count} members had"
            )
    return True


def _members(views: Updates) -> int:
    return sum(view.member for view in views)


def _loss(acknowledged: Acknowledged, more_than: int) -> bool | str:
    """Whether no update that more processes than this had applied was lost."""
    for leader, update, count in sorted(acknowledged.lost, key=repr):
        if count > more_than:
            if not more_than and not isinstance(update, tuple):
                return f"{leader} is elected without {update}"
            by = f"{count} had applied" if more_than else f"{_author(update)} acknowledged"
            return f"{leader} is elected without the update that {by}"
    return True


@reachable(over="process", fields=["version"])
def a_state_is_applied(view: CommitView) -> bool:
    """Some process applies a state."""
    return bool(view.version)


@step(about=a_state_is_applied, over="process", fields=["up", "version"])
def applied_versions_never_fall(old: CommitView, new: CommitView) -> bool | str:
    """The applied version of a running process never decreases. [Zen2's specification ZenWithTerms,
    version monotonicity]"""
    if not (old.up and new.up) or old.version is None or new.version is None:
        return True
    if new.version < old.version:
        return f"{new.id} goes back from version {old.version} to {new.version}"
    return True
