"""Properties of consensus on one value, or on one value in each slot of a log.

A learner is a process whose view has a `version`: the number of slots whose values it has executed, the
lowest first. Its `committed` holds the (slot, value) pairs that it has learned to be chosen.
"""

from collections.abc import Iterator, Sequence
from itertools import combinations, groupby
from typing import Any

from splitbrain.properties.views.consensus import ConsensusView
from splitbrain.spec.properties import at_rest, history, invariant, reachable, step

Views = Sequence[ConsensusView]
Learned = tuple[int, Any]
Accepted = tuple[int, int, Any]


@reachable(over="process", fields=["committed"])
def a_value_is_learned(view: ConsensusView) -> bool:
    """Some process learns a value that was chosen."""
    return bool(view.committed)


@history(frozenset(), fields=["committed"])
def values_learned(
    seen: frozenset[Learned], before: ConsensusView | None, after: ConsensusView
) -> frozenset[Learned]:
    """Every value ever learned, as (slot, value)."""
    return seen | after.committed


@invariant(about=a_value_is_learned, folds=[values_learned], fields=["committed"])
def agreement(views: Views, learned: frozenset[Learned]) -> bool | str:
    """At most one value is ever chosen for a slot. [Lamport, Paxos Made Simple, 2001, section 2.1]"""
    disputed = [slot for slot, a in learned for other, b in learned if slot == other and a != b]
    if disputed:
        return f"both {_two_values(views, learned, disputed)} are chosen for slot {min(disputed)}"
    return True


@invariant(about=a_value_is_learned, over="process", fields=["committed"])
def integrity(view: ConsensusView) -> bool | str:
    """No process learns two values for one slot. [Cachin, Guerraoui and Rodrigues 2011, uniform
    consensus, integrity]"""
    for slot, values in _by_slot(view.committed):
        if len(values) > 1:
            return f"{view.id} learns both {values[0]} and {values[1]} for slot {slot}"
    return True


@history(frozenset(), fields=["proposed"])
def values_proposed(
    seen: frozenset[Any], before: ConsensusView | None, after: ConsensusView
) -> frozenset[Any]:
    """Every value that was ever proposed."""
    return seen | after.proposed


@invariant(about=a_value_is_learned, folds=[values_proposed], over="process", fields=["committed"])
def validity(view: ConsensusView, proposed: frozenset[Any]) -> bool | str:
    """Only a value that has been proposed is learned. [Lamport, Paxos Made Simple, 2001, section
    2.1]"""
    for slot, value in sorted(view.committed, key=repr):
        if value not in proposed:
            return f"{view.id} learns {value} for slot {slot}, which was never proposed"
    return True


@reachable(over="process", fields=["accepted"])
def a_value_is_accepted(view: ConsensusView) -> bool:
    """Some process accepts a value."""
    return bool(view.accepted)


@history(frozenset(), fields=["accepted"])
def values_accepted(
    seen: frozenset[Accepted], before: ConsensusView | None, after: ConsensusView
) -> frozenset[Accepted]:
    """Every proposal ever accepted, as (slot, ballot, value)."""
    return seen | after.accepted


@invariant(about=a_value_is_accepted, folds=[values_accepted], fields=[])
def one_value_per_ballot(views: Views, accepted: frozenset[Accepted]) -> bool | str:
    """In one ballot at most one value is accepted for a slot. Weaker than agreement, which covers
    all ballots. [Lamport, The Part-Time Parliament, 1998, condition B1]"""
    for (slot, ballot, a), (other, same, b) in combinations(sorted(accepted, key=repr), 2):
        if (slot, ballot) == (other, same):
            return f"both {a} and {b} are accepted in ballot {ballot} for slot {slot}"
    return True


@reachable(fields=["accepted"])
def a_later_ballot_adopts_a_value(views: Views) -> bool:
    """A value accepted in one ballot is accepted again in another: its proposer has adopted it."""
    accepted = {triple for view in views for triple in view.accepted}
    return any(
        (slot, value) == (other, same)
        for (slot, _, value), (other, _, same) in combinations(accepted, 2)
    )


@reachable(fields=["committed"])
def a_slot_is_chosen_before_a_lower_one(views: Views) -> bool:
    """A value is chosen for a slot while no process has learned a lower slot."""
    known = {slot for view in views for slot, _ in view.committed}
    return any(slot not in known for slot in range(1, max(known, default=0)))


@step(about=a_value_is_accepted, over="process", fields=["ballot"])
def ballots_never_fall(old: ConsensusView, new: ConsensusView) -> bool | str:
    """The highest ballot that a process has promised or started never decreases, even across a
    crash. [Lamport, The Part-Time Parliament, 1998, section 2.3]"""
    if old.ballot is not None and new.ballot is not None and new.ballot < old.ballot:
        return f"{new.id} goes back from ballot {old.ballot} to {new.ballot}"
    return True


@step(about=a_value_is_accepted, fields=["up", "accepts", "ballot"])
def no_needless_ballot(before: Views, after: Views) -> bool | str:
    """A proposer begins another ballot only if a higher one was begun, or if no majority of the
    acceptors is up. Guaranteed under synchronous timing. [Lamport, Paxos Made Simple, 2001,
    sections 2.2 and 2.4]"""
    acceptors = [view for view in before if view.accepts]
    if 2 * sum(view.up for view in acceptors) <= len(acceptors):
        return True
    highest = max((view.ballot or 0 for view in before), default=0)
    for old, new in zip(before, after, strict=True):
        if not old.accepts and old.ballot and old.ballot == highest and new.ballot != old.ballot:
            return (
                f"{new.id} begins ballot {new.ballot}, although its ballot {old.ballot} was not"
                " preempted and a majority of the acceptors is up"
            )
    return True


@at_rest(holds="with-majority", about=a_value_is_learned, fields=["up", "version", "committed"])
def learners_agree(views: Views) -> bool | str:
    """In a quiescent state, all running learners have learned the same values. [Lamport, Paxos Made
    Simple, 2001, section 2.3]"""
    learners = [view for view in views if view.up and view.version is not None]
    for a, b in combinations(learners, 2):
        if a.committed != b.committed:
            missing = sorted(a.committed ^ b.committed, key=repr)[0]
            who, other = (a, b) if missing in a.committed else (b, a)
            slot, value = missing
            return f"{who.id} has learned {value} for slot {slot}, and {other.id} never does"
    return True


@at_rest(
    holds="with-majority",
    about=a_value_is_learned,
    over="process",
    fields=["up", "version", "committed"],
)
def what_is_chosen_is_executed(view: ConsensusView) -> bool | str:
    """In a quiescent state, every running learner has executed all values that it has learned: its
    log has no gaps. [Lamport, Paxos Made Simple, 2001, section 3]"""
    highest = max((slot for slot, _ in view.committed), default=0)
    if view.up and view.version is not None and view.version < highest:
        return (
            f"{view.id} has learned slot {highest}, but never executes beyond slot {view.version}"
        )
    return True


def _by_slot(learned: frozenset[Learned]) -> Iterator[tuple[int, list[Any]]]:
    ordered = sorted(learned, key=lambda pair: (pair[0], repr(pair[1])))
    for slot, pairs in groupby(ordered, key=lambda pair: pair[0]):
        yield slot, [value for _, value in pairs]


def _two_values(views: Views, learned: frozenset[Learned], disputed: list[int]) -> str:
    """Name two of the values that were chosen for the lowest of these slots."""
    slot = min(disputed)
    values = sorted((value for at, value in learned if at == slot), key=repr)[:2]
    return " and ".join(name + _known_to(views, slot, name) for name in map(str, values))


def _known_to(views: Views, slot: int, value: str) -> str:
    """Name a process that currently knows that the value was chosen."""
    for view in views:
        if (slot, value) in {(at, str(known)) for at, known in view.committed}:
            return f" (known to {view.id})"
    return ""
