"""Decides from a complete search whether the second copy of any message can have an effect.

A set network delivers a message any number of times. A check of a goal is therefore repeated with
fading crashes, where a delivery may be the last one (`checks/dead_senders.py`). That search is needless
if every later delivery would have been harmless. For example, an acceptor that gets an `Accept` again
keeps its state and repeats its reply, which the network still has.

The test calls no handler. It reads the memoised calls, so the search must have kept all of them.
docs/development/reductions.md has the argument.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, NamedTuple

from splitbrain.semantics.calls.invoke import Effect, are_effects
from splitbrain.semantics.environment import Environment
from splitbrain.semantics.reductions.dead_messages import transitions
from splitbrain.semantics.reductions.observations import Observes
from splitbrain.semantics.system import System
from splitbrain.spec.protocol import Envelope

#: Renames an interned value to an interned value.
Renaming = Callable[[Any], Any]


class _Delivery(NamedTuple):
    """One outcome of a delivery that changes or sends something."""

    envelope: Envelope
    before: Any
    after: Any
    sends: tuple[Envelope, ...]


def can_examine_second_copies(system: System) -> bool:
    """Whether the system may need the search with fading crashes, and the test applies to it."""
    environment = system.environment
    if environment.network != "set" or environment.crash_mode == "fading":
        return False
    if not (environment.budget.has_crashes or environment.repeats_after_restarts):
        return False
    if Observes.PROGRESS not in system.observed:
        return False
    if system.observed & (Observes.MESSAGES | Observes.STUTTERING | Observes.SENDERS):
        return False
    # A second copy would replace a lost reply, and the state of a component is not in the graph.
    if system.outages.lose_messages or system.model_cache.components:
        return False
    return system.subject.is_pure


def second_copies_can_matter(
    system: System, renamings: Sequence[Renaming], *, only_from_dead: bool = False
) -> bool:
    """Whether some message may have an effect again after a delivery that has had one.

    Args:
        renamings: The generators of the symmetry group, if the search has used one.
        only_from_dead: Leave out the last copies of a sender that is running.
    """
    known = [*_known_deliveries(system)]
    has_running_senders = system.environment.repeats_after_restarts and not only_from_dead
    restarts = has_running_senders or _can_receiver_restart(system.environment)
    successors = _successors(system, renamings, follows_restarts=restarts)
    deliveries: dict[int, dict[int, list[_Delivery]]] = defaultdict(lambda: defaultdict(list))
    for delivery in _with_renamed(known, renamings):
        deliveries[id(delivery.envelope)][id(delivery.before)].append(delivery)
    # Only a sender that stays down has last copies, unless a receiver can restart. A state beyond
    # a bound has no successor in which a reply to that sender has been sent.
    is_sender_deaf = not (has_running_senders or system.bounds)

    receivers: dict[tuple[int, frozenset[int]], set[int]] = defaultdict(set)
    for first in known:
        replies = frozenset(map(id, first.sends))
        receivers[id(first.envelope), replies].add(id(first.after))
    for (envelope, replies), locals_ in receivers.items():
        by_local = deliveries[envelope]
        for local in _following(locals_, successors) & by_local.keys():
            for second in by_local[local]:
                if not _is_harmless(second, replies, is_sender_deaf=is_sender_deaf):
                    return True
    return False


def _is_harmless(second: _Delivery, replies: frozenset[int], *, is_sender_deaf: bool) -> bool:
    """Whether a delivery keeps the local state, and sends nothing new that can arrive.

    Args:
        replies: The `id()` of each message that the first delivery has sent.
    """
    if second.after is not second.before:
        return False
    new_sends = [sent for sent in second.sends if id(sent) not in replies]
    if is_sender_deaf:
        new_sends = [sent for sent in new_sends if sent.dst != second.envelope.src]
    return not new_sends


def _known_deliveries(system: System) -> Iterator[_Delivery]:
    effect: Effect
    for local, envelope, effects in system.model_cache.deliver.results.values():
        for effect in effects:
            if effect.changes(local):
                yield _Delivery(envelope, local, effect.local, effect.sends)


def _with_renamed(known: Iterable[_Delivery], renamings: Sequence[Renaming]) -> Iterator[_Delivery]:
    """These deliveries under every renaming."""
    seen = set()
    waiting = [*known]
    for delivery in waiting:
        envelope, before, after, sends = delivery
        key = id(envelope), id(before), id(after), frozenset(map(id, sends))
        if key in seen:
            continue
        seen.add(key)
        yield delivery
        for rename in renamings:
            renamed_sends = tuple(map(rename, sends))
            waiting.append(
                _Delivery(rename(envelope), rename(before), rename(after), renamed_sends)
            )


def _successors(
    system: System, renamings: Sequence[Renaming], *, follows_restarts: bool
) -> dict[int, set[int]]:
    """The steps that a receiver can take after a last copy, by the `id()` of its local states."""
    model = system.model_cache
    waiting: list[tuple[Any, Any]] = []
    for call in model.all_calls():
        for *args, effects in call.results.values():
            if are_effects(effects):
                for effect in effects:
                    waiting += transitions(call.handler, args, effect)
    if follows_restarts:
        waiting += [(before, after) for _, before, after in model.harms_seen.values()]
    successors: dict[int, set[int]] = defaultdict(set)
    for before, after in waiting:
        if before is not after and id(after) not in successors[id(before)]:
            successors[id(before)].add(id(after))
            waiting += [(rename(before), rename(after)) for rename in renamings]
    return successors


def _can_receiver_restart(environment: Environment) -> bool:
    """Whether a node can go down and return after the last copy of a dead node's message."""
    budget = environment.budget
    if budget.rollouts:
        return True
    # The sender has crashed, which may have been the only crash.
    has_further_crash = budget.crashes != 1 or bool(budget.failed_disks)
    return bool(budget.restarts) and has_further_crash


def _following(locals_: set[int], successors: dict[int, set[int]]) -> set[int]:
    """These local states, and all that can follow them."""
    reached = set(locals_)
    waiting = [*locals_]
    for local in waiting:
        for successor in successors[local]:
            if successor not in reached:
                reached.add(successor)
                waiting.append(successor)
    return reached
