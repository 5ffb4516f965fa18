"""Collects what a process does during one step, for its `Observation`."""

from collections.abc import Callable, Hashable

from attrs import define, field

from splitbrain.locks.runtime.calls import Call, Observation, Reply, SessionId, Uncaught
from splitbrain.locks.runtime.sites import Site
from splitbrain.locks.units import to_ms


@define
class OpenCall:
    """A call without a reply."""

    store: str
    request: Hashable
    site: Site
    #: Returns the seconds, which a socket may set after sending.
    timeout: Callable[[], float | None]
    on_reply: Callable[[Reply], None]


@define
class StepOutput:
    """The output of the current step. `Observation` describes the fields."""

    sent: list[tuple[int, OpenCall]] = field(factory=list)
    abandoned: list[int] = field(factory=list)
    uncaught: list[Uncaught] = field(factory=list)
    path: list[int] = field(factory=list)
    logged: list[str] = field(factory=list)
    pooled: list[tuple[SessionId, Site]] = field(factory=list)
    piece_ms: int = 0
    outlives_main: bool = False

    def take(self, status: Observation) -> Observation:
        """Add the output to an observation of the process's state, and clear it for the next step."""
        sent = [
            Call(number, call.store, call.request, to_ms(call.timeout() or None), call.site)
            for number, call in self.sent
        ]
        observation = status._replace(
            sent=tuple(sent),
            abandoned=tuple(self.abandoned),
            uncaught=tuple(self.uncaught),
            path=hash(tuple(self.path)),
            logged=tuple(self.logged),
            piece_ms=self.piece_ms,
            outlives_main=self.outlives_main,
            pooled=tuple(self.pooled),
        )
        self.pooled.clear()
        self.piece_ms = 0
        self.outlives_main = False
        for output in (self.sent, self.abandoned, self.uncaught, self.path, self.logged):
            output.clear()
        return observation
