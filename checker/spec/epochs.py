"""Terms and ballots without an upper bound."""

from functools import total_ordering
from typing import Any, ClassVar

import attrs

from splitbrain.spec.protocol import BOUND, Protocol
from splitbrain.spec.values import Id

#: Metadata key of the parameter that bounds the spread of epochs.
SPREAD = "splitbrain_spread"
#: A check moves the arguments of each call this far, so that comparing with a constant fails.
FAR = 10**9


@total_ordering
@attrs.frozen(eq=False, repr=False)
class Epoch:
    """A term or ballot that can be compared and incremented, but has no visible value.

    Write `Epoch()` only in initial states, and `None` for "never". If the model declares an
    `epoch_spread`, states that differ only by a shift of all epochs are merged, so an endless
    election is a cycle.
    """

    is_epoch: ClassVar[bool] = True

    _round: int = 0
    _owner: Id | None = None
    #: Whether it represents any epoch below those that it is compared with.
    _ancient: bool = False

    def next(self, owner: Id | None = None) -> Epoch:
        """Increment the epoch.

        Args:
            owner: For a ballot, the process that starts it.

        Returns:
            The next term, or the lowest higher ballot that belongs to `owner`.
        """
        if self._ancient:
            raise ValueError("the successor of an arbitrarily old epoch is unknown")
        same_round = owner is not None and self._owner is not None and owner > self._owner
        return Epoch(self._round if same_round else self._round + 1, owner)

    def _keys(self, other: Epoch) -> tuple[Any, Any]:
        if abs(self._round - other._round) > FAR // 2:
            raise ValueError("an epoch is compared with a constant one")
        return (self._round, self._owner or ()), (other._round, other._owner or ())

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, Epoch):
            return NotImplemented
        first, second = self._keys(other)
        return bool(first == second)

    def __lt__(self, other: Epoch) -> bool:
        if not isinstance(other, Epoch):
            return NotImplemented
        first, second = self._keys(other)
        return bool(first < second)

    def __hash__(self) -> int:
        return hash((self._round, self._owner))

    def __repr__(self) -> str:
        return f"{self._round}.{self._owner}" if self._owner else str(self._round)


def epoch_spread(default: int) -> Any:
    """Declare the parameter that bounds how far apart the epochs of one state may be.

    Write `spread: Count = epoch_spread(1)`. A state beyond the bound is checked, but its successors
    are not explored.

    Args:
        default: The default distance, in rounds.

    Returns:
        An attrs field.
    """
    return attrs.field(default=default, metadata={BOUND: True, SPREAD: True})


def spread_of(protocol: Protocol) -> tuple[str, int] | None:
    """The name and value of that parameter, if the model has one."""
    names = [field.name for field in attrs.fields(type(protocol)) if SPREAD in field.metadata]
    return (names[0], getattr(protocol, names[0])) if names else None
