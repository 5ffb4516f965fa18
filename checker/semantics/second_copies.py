"""Decides from a complete search whether the second copy of any message can have an effect.

A set network delivers a message any number of times. A check of a goal is therefore repeated with
fading crashes, where a delivery may be the last one (`checks/provisional/last_copies.py`). That search
is needless if every later delivery would have been harmless. For example, an acceptor that gets an
`Accept` again keeps its state and repeats its reply, which the network still has.

The test calls no handler. It reads the memoised calls, so the search must have kept all of them.
docs/development/reductions.md has the argument.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, NamedTuple

from splitbrain.semantics.calls.invoke import are_effects
from splitbrain.semantics.environment import Environment
from splitbrain.semantics.reductions.dead_messages import transitions
from splitbrain.semantics.reductions.observations import Observes
from splitbrain.semantics.system import System
from splitbrain.spec.protocol import Envelope, Handler

#: Renames an interned value to an interned value.
Renaming = Callable[[Any], Any]


class _Delivery(NamedTuple):
    """One outcome of a delivery that the receiver has not refused."""

    envelope: Envelope
    before: Any
    after: Any
    sends: tuple[Envelope, ...]


def repeats_forever(environment: Environment, handlers: Iterable[Handler]) -> bool:
    """Whether the model has messages, and its network can always deliver each of them again."""
    has_messages = any(handler.kind == "deliver" for handler in handlers)
    return has_messages and environment.network == "set" and not environment.has_last_copies


def can_examine_second_copies(system: System) -> bool:
    """Whether the system may need the search with fading crashes, and the test applies to it."""
    model = system.model_cache
    if Observes.PROGRESS not in system.observed or not repeats_forever(
        system.environment, model.table
    ):
        return False
    if system.observed & (Observes.MESSAGES | Observes.STUTTERING):
        return False
    # The state of a component is not in the graph.
    return system.subject.is_pure and not model.components


def second_copies_can_matter(system: System, renamings: Sequence[Renaming]) -> bool:
    """Whether some message may have a new effect after it has arrived.

    Args:
        renamings: The generators of the symmetry group, if the search has used one.
    """
    known = [*_known_deliveries(system)]
    successors = _successors(system, renamings)
    acting: dict[int, dict[int, list[_Delivery]]] = defaultdict(lambda: defaultdict(list))
    with_effect = (each for each in known if each.sends or each.after is not each.before)
    for delivery in _with_renamed(with_effect, renamings):
        acting[id(delivery.envelope)][id(delivery.before)].append(delivery)
    # A repeated reply could replace a lost one, or count for a fairness condition.
    sees_repeats = system.outages.lose_messages or Observes.SENDERS in system.observed

    receivers: dict[tuple[int, frozenset[int]], set[int]] = defaultdict(set)
    for first in known:
        replies = frozenset(() if sees_repeats else map(id, first.sends))
        receivers[id(first.envelope), replies].add(id(first.after))
    for (envelope, replies), locals_ in receivers.items():
        by_local = acting[envelope]
        for local in _following(locals_, successors) & by_local.keys():
            if not all(_is_harmless(second, replies) for second in by_local[local]):
                return True
    return False


def _is_harmless(second: _Delivery, replies: frozenset[int]) -> bool:
    """Whether a delivery keeps the local state, and sends nothing new.

    Args:
        replies: The `id()` of each message that the first delivery has sent.
    """
    return second.after is second.before and replies.issuperset(map(id, second.sends))


def _known_deliveries(system: System) -> Iterator[_Delivery]:
    for local, envelope, effects in system.model_cache.deliver.results.values():
        for effect in effects:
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


def _successors(system: System, renamings: Sequence[Renaming]) -> dict[int, set[int]]:
    """The steps that a receiver can take after a last copy, by the `id()` of its local states."""
    model = system.model_cache
    waiting: list[tuple[Any, Any]] = []
    for call in model.all_calls():
        for *args, effects in call.results.values():
            if are_effects(effects):
                for effect in effects:
                    waiting += transitions(call.handler, args, effect)
    if system.environment.budget.restarts or system.environment.budget.rollouts:
        waiting += model.harmful_transitions()
    successors: dict[int, set[int]] = defaultdict(set)
    for before, after in waiting:
        if before is not after and id(after) not in successors[id(before)]:
            successors[id(before)].add(id(after))
            waiting += [(rename(before), rename(after)) for rename in renamings]
    return successors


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
