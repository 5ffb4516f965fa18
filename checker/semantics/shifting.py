"""Raises or lowers all epochs in a value, and measures how far they are apart."""

from collections.abc import Callable, Iterable
from typing import Any

from splitbrain.semantics.state import ClusterState
from splitbrain.spec.epochs import Epoch
from splitbrain.spec.values import value_type

#: The lowest and the highest round in a value.
Span = tuple[int, int]


class Shifts:
    """Memoised by `id()`. The results are interned."""

    def __init__(self, intern: Callable[[Any], Any]) -> None:
        self._intern = intern
        self._spans: dict[int, tuple[Any, Span | None]] = {}
        self._shifted: dict[tuple[int, int, bool], tuple[Any, Any]] = {}

    def span(self, value: Any) -> Span | None:
        """The span of a value; None if it has no epoch."""
        found = self._spans.get(id(value))
        if found is None:
            parts = value_type(value.__class__).parts
            span = (value._round,) * 2 if isinstance(value, Epoch) else None
            found = self._spans[id(value)] = (
                value,
                span or (parts and self.joint_span(parts(value))),
            )
        return found[1]

    def joint_span(self, values: Iterable[Any]) -> Span | None:
        """The span of several values."""
        spans = [span for value in values if (span := self.span(value))]
        return (min(low for low, _ in spans), max(high for _, high in spans)) if spans else None

    def state_span(self, state: ClusterState) -> Span:
        """The span of a state; (0, 0) if it has no epoch."""
        return self.joint_span((*state.locals, *state.flight, *state.history)) or (0, 0)

    def shifted(self, value: Any, rounds: int, ancient: bool = False) -> Any:
        """A value with every epoch raised.

        Args:
            ancient: They stand for any lower ones, too.
        """
        if not (rounds or ancient) or self.span(value) is None:
            return value
        key = id(value), rounds, ancient
        if key not in self._shifted:
            if isinstance(value, Epoch):
                made = Epoch(value._round + rounds, value._owner, value._ancient or ancient)
            else:
                _, parts, build = value_type(value.__class__)
                assert parts is not None
                made = build([self.shifted(part, rounds, ancient) for part in parts(value)])
            self._shifted[key] = value, self._intern(made)
        return self._shifted[key][1]

    def shifted_state(self, state: ClusterState, rounds: int) -> ClusterState:
        """A state with every epoch raised. That keeps the order of its messages."""
        locals_, flight, history = (
            tuple([self.shifted(value, rounds) for value in values])
            for values in (state.locals, state.flight, state.history)
        )
        return ClusterState(locals_, flight, state.world, history)

    def lowered(self, state: ClusterState) -> ClusterState:
        """The state whose lowest round is 0."""
        return self.shifted_state(state, -self.state_span(state)[0])
