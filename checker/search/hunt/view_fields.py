"""Reads the fields of a view that strategies and recovery phases use. A view may lack any of them."""

from collections.abc import Iterable, Sequence
from typing import Any

from splitbrain.spec.values import Id


def leads(view: Any) -> bool:
    """Whether a node believes that it leads."""
    return bool(getattr(view, "leads", False))


def term(view: Any) -> int:
    """The term of a node; 0 if that is unknown."""
    return _number(getattr(view, "term", 0))


def version(view: Any) -> int:
    """The number of entries that a node has applied; 0 if that is unknown."""
    return _number(getattr(view, "version", 0))


def log(view: Any) -> tuple[Any, ...]:
    """The entries of a node; none if they are unknown."""
    entries = getattr(view, "log", None)
    return entries if isinstance(entries, tuple) else ()


def reported(view: Any, name: str) -> Any:
    """A field as the adapter reports it, whatever its type; None if the view lacks it."""
    return getattr(view, name, None)


def is_member(view: Any) -> bool:
    """Whether a node believes that it belongs to the cluster; True if that is unknown."""
    return bool(getattr(view, "member", True))


def may_follow(view: Any, leader: Id) -> bool:
    """Whether a node knows this leader, or none."""
    return getattr(view, "follows", None) in (leader, None)


def last_entry(view: Any) -> tuple[int, int]:
    """The term and index of a node's last entry, by which Raft's voters compare logs."""
    entries = log(view)
    match entries:
        case (*_, (int(last_term), _)):
            return last_term, len(entries)
    return 0, 0


def has_diverged(view: Any, leader_view: Any) -> bool:
    """Whether a node has entries that the leader will overwrite."""
    entries = log(view)
    return entries != log(leader_view)[: len(entries)]


def latest_leader(views: Sequence[Any], nodes: Iterable[int]) -> int | None:
    """The leader of the latest term among these nodes, if any leads."""
    leaders = [node for node in nodes if leads(views[node])]
    return max(leaders, key=lambda node: term(views[node]), default=None)


def _number(value: object) -> int:
    return value if isinstance(value, int) else 0
