"""How a cluster of real code recovers once its faults end."""

import re
from collections.abc import Callable, Collection, Iterable
from functools import cache
from typing import Any

import attrs

from splitbrain.spec.properties import Property
from splitbrain.spec.shorthands import Named, name_of


class _DefaultRounds(int):
    """Its class tells the default from the same number that a user has chosen."""


DEFAULT_ROUNDS: int = _DefaultRounds(150)
#: Unless the user has set `rounds`, an election gets this many before it counts as stalled. With a tick
#: of 10 ms, they last 50 s, and with one of 1 ms, 5 s.
SLOW_ELECTION_ROUNDS = 5_000
#: The stages that an adapter can name in `Recovery.waive`.
WAIVABLE_STAGES = ("catch_up", "write", "answer", "read")


def _names(value: Named | Iterable[Named]) -> tuple[str, ...]:
    given = [value] if isinstance(value, str) or callable(value) else value
    return tuple(map(name_of, given))


@attrs.frozen(kw_only=True)
class Recovery:
    """The progress that a hunt requires once the faults end. Assign it to `recovery` in an adapter.

    The running nodes must agree on a leader. If `write` is given, they must then catch up while the
    cluster is idle, and apply a new write. If the adapter has `clients`, they must also answer that
    write and a read. A method can stand for its name.

    Args:
        periodic: The names of the timers that fire in every round.
        election: The names of the timers that fire at a node that has not heard from its leader.
        write: The name of the request that every member must apply.
        read: The name of the request that members must answer. The default is any read of
            `clients`.
        goal: A further condition on the views of the running nodes.
        voters: A function from a node's view to the sets of nodes of which it needs a majority. The
            default is one set of all nodes.
        learners: A function from the leader's view to the members that do not vote.
        waive: The stages that the library does not promise: `"catch_up"`, `"write"`, `"answer"` or
            `"read"`.
        needs_all: Whether progress needs every node. No failover is then tried.
        rounds: The number of rounds that recovery may take. Unless it is given, an election or a
            failover may take 5,000.
    """

    periodic: tuple[str, ...] = attrs.field(default=(), converter=_names)
    election: tuple[str, ...] = attrs.field(default=(), converter=_names)
    write: str = attrs.field(default="", converter=name_of)
    read: str = attrs.field(default="", converter=name_of)
    goal: Callable[[tuple[Any, ...]], object] | None = None
    voters: Callable[[Any], Iterable[Collection[Any]]] | None = None
    learners: Callable[[Any], Iterable[Any]] | None = None
    waive: tuple[str, ...] = attrs.field(default=(), converter=_names)
    needs_all: bool = False
    rounds: int = DEFAULT_ROUNDS


def election_rounds(recovery: Recovery) -> int:
    """The rounds after which an election or a failover is reported as stalled."""
    is_default = isinstance(recovery.rounds, _DefaultRounds)
    return SLOW_ELECTION_ROUNDS if is_default else recovery.rounds


def needs_leader(recovery: Recovery) -> bool:
    """False for a protocol that declares only periodic timers and a goal."""
    return bool(recovery.election or recovery.write or not recovery.goal)


@cache
def recovers(name: str) -> Property:
    """The property under this name. Only a recovery phase can violate it, and nothing makes it hold."""
    sentence = "Once the faults end, a quorum makes progress."
    return Property(name, "recovery", lambda views: True, sentence, "")


RECOVERS = recovers("recovers")


def is_recovers_name(name: str) -> bool:
    """Whether a report gives this name to a stuck cluster: recovers, recovers_2 and so on."""
    return bool(re.fullmatch(rf"{RECOVERS.name}(_\d+)?", name))


def stall_group(symptom: str) -> str:
    """The name under which a hunt collects the stuck clusters with one symptom."""
    return f"{RECOVERS.name} {symptom}"


def is_stall_group(name: str) -> bool:
    """Whether this is a result of `stall_group`."""
    return name.startswith(stall_group(""))
