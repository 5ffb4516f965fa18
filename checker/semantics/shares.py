"""Budgets of faults that belong to roles: "one client may pause", "only lock and clients are cut off".

A role is named by the kind of its ids: `ids("client", 2)` are clients. A link is named by two roles.
A single process may have a budget too (`n2=1`), in addition to that of its role.
"""

from collections.abc import Iterator, Mapping
from typing import Any

import attrs

from splitbrain.errors import ModelError, did_you_mean
from splitbrain.spec.values import Id
from splitbrain.traces.faults import BY_BUDGET

#: A budget: one number for all processes, or one for each role or link.
Times = int | Mapping[Any, int]


class Unlimited(int):
    """A budget that spending does not change."""

    __slots__ = ()

    def __sub__(self, other: int) -> Unlimited:
        return self

    def __repr__(self) -> str:
        return "unlimited"


#: A number for a `Budget` that is never used up. The string `"unlimited"` means the same.
UNLIMITED = Unlimited(2**62)


class Shares(Mapping[str, int]):
    """The remaining budget of each role or link. Exhausted ones are omitted.

    A link is stored under both of its names: `lock-client` and `client-lock`.
    """

    __slots__ = ("_hash", "_left")

    def __init__(self, left: Mapping[str, int]) -> None:
        self._left = {name: left[name] for name in sorted(left) if left[name]}
        self._hash = hash(tuple(self._left.items()))

    def __getitem__(self, name: str) -> int:
        return self._left[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._left)

    def __len__(self) -> int:
        return len(self._left)

    def __hash__(self) -> int:
        return self._hash

    def __str__(self) -> str:
        """The shares as the command line takes them: `client=1,server=2`."""
        return ",".join(f"{name}={times}" for name, times in self.items())

    __repr__ = __str__


def shared(times: Any) -> Any:
    """Convert a mapping by role to `Shares`, and return any other value unchanged."""
    if isinstance(times, str) and "=" in times:
        parts = [[word.strip() for word in part.partition("=")] for part in times.split(",")]
        if not all(name and (n.isdecimal() or n == "unlimited") for name, _, n in parts):
            return times
        if len({name for name, _, _ in parts}) < len(parts):
            return times
        times = {name: int(n) if n.isdecimal() else n for name, _, n in parts}
    if not isinstance(times, Mapping) or isinstance(times, Shares):
        return _number(times)
    times = {name: _number(number) for name, number in times.items()}
    if not all(map(_is_count, times.values())):
        return times
    names = ["-".join(name) if type(name) is tuple else str(name) for name in times]
    return Shares(dict(zip(names, times.values(), strict=True)))


def _number(times: Any) -> Any:
    return UNLIMITED if isinstance(times, str) and times == "unlimited" else times


def _is_count(times: Any) -> bool:
    # To Python, True is an int.
    return type(times) in (int, Unlimited) and times >= 0


def is_unlimited(times: Times) -> bool:
    """Whether the budget is unlimited, for all processes or for some."""
    return UNLIMITED in ([times] if isinstance(times, int) else times.values())


def share(times: Times, *roles: str) -> str | None:
    """The budget that a fault of this role or link spends: "" if global, or None if exhausted."""
    if isinstance(times, int):
        return "" if times else None
    names = ("-".join(roles), "-".join(reversed(roles)))
    return next((name for name in names if name in times), None)


def process_share(times: Times, id: Id) -> str | None:
    """Like `share`, for one process: its own budget is spent before that of its role."""
    return share(times, str(id)) or share(times, id.kind)


def less(times: Times, many: int, name: str = "") -> Times:
    """The budget that remains after spending this amount under this name."""
    if isinstance(times, int):
        return times - many
    return Shares({**times, name: times[name] - many})


def check_names(kind: str, times: Times, known: Mapping[str, Any]) -> None:
    """Raise ModelError for an unknown or repeated role or link.

    known: the meaning of each name.
    """
    if isinstance(times, int):
        return
    for name in times:
        if name not in known:
            raise ModelError(
                f"{kind}: unknown role, node or link {name!r}{did_you_mean(name, known)}: choose"
                f" from {', '.join(dict(zip(known.values(), known, strict=True)).values())}"
            )
    if len({known[name] for name in times}) < len(times):
        raise ModelError(f"{kind}: {times} names a link twice: give each one number")


def budget() -> Any:
    """Return a field of `Budget`."""
    return attrs.field(default=0, converter=shared, validator=_times)


def _times(instance: Any, field: attrs.Attribute[Any], value: Any) -> None:
    per = BY_BUDGET[field.name].per
    if isinstance(value, Shares) and per:
        return
    if not _is_count(value):
        example = {
            "role": ", or one for each role, as in client=1, or node, as in n2=1",
            "link": ", or one for each link between two roles, as in lock-client=1",
        }.get(per or "", "")
        raise ModelError(
            f"{field.name}: {value!r} is not a non-negative integer{example}, or unlimited"
        )
