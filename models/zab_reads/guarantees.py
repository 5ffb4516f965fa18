"""The consistency guarantees of ZooKeeper, as its clients observe them."""

from collections.abc import Sequence

from attrs import frozen

from splitbrain import Id, history, invariant, reachable, step
from splitbrain.properties.linearizability import (
    Append,
    Seen,
    begin,
    linearizable_log,
    log_seen,
)
from splitbrain.properties.views.operations import OperationView

#: The sequential znodes in the order of their creation, each represented by its creator.
Children = tuple[Id, ...]


@frozen(kw_only=True, cache_hash=True, slots=False)
class SessionView(OperationView):
    """A client session, or a server.

    observed: the znodes that existed according to the session's last response.
    leads: whether a server serves clients as the leader.
    """

    observed: Children = ()
    leads: bool = False


@reachable(over="process", fields=["observed"])
def a_write_is_observed(view: SessionView) -> bool:
    """A response reflects a write."""
    return bool(view.observed)


@history(begin(()))
def write_history(seen: Seen, before: SessionView | None, after: SessionView) -> Seen:
    """The client history without its reads."""
    if isinstance(after.operation, Append):
        seen = log_seen.update(seen, before, after)
    return seen


@invariant(about=a_write_is_observed, folds=[write_history], fields=[])
def linearizable_writes(views: Sequence[SessionView], seen: Seen) -> bool | str:
    """The sequence numbers that writes return fit one order, which respects real time. [ZooKeeper
    Internals, Consistency Guarantees]"""
    return linearizable_log.function(views, seen)


@invariant(about=a_write_is_observed, folds=[log_seen], fields=[])
def linearizable_operations(views: Sequence[SessionView], seen: Seen) -> bool | str:
    """Reads and writes together are linearizable. ZooKeeper guarantees this only if a write
    precedes each read. [ZooKeeper Internals, Consistency Guarantees]"""
    wrong = seen.broken
    if wrong is None or isinstance(wrong.operation, Append):
        return linearizable_log.function(views, seen)
    expected = " or ".join(sorted(map(_listing, wrong.right)))
    return f"{wrong.process} reads {_listing(wrong.result)}, but must read {expected}"


@step(about=a_write_is_observed, over="process", fields=["observed"])
def monotonic_sessions(old: SessionView, new: SessionView) -> bool | str:
    """Each response reflects all that the session has read or written before, even on another
    server. [ZooKeeper Internals, Consistency Guarantees]"""
    if new.observed[: len(old.observed)] == old.observed:
        return True
    return f"{new.id} sees {_listing(new.observed)} after it has seen {_listing(old.observed)}"


def _listing(children: Children) -> str:
    return " and ".join(f"a znode of {creator}" for creator in children) or "no znode"
