"""A run with a clock, as a list of calls and events. It is derived from the model, and never stored."""

from attrs import frozen


@frozen
class Entry:
    """A call or an event, and the state of the lanes after it."""

    #: The step of the trace to which it belongs.
    step: int
    time: str
    #: A lane of the timeline, or the name of a store.
    lane: str
    text: str
    #: The fault that strikes here, if any.
    fault: str
    #: The source line of a call.
    source: str
    running: tuple[str, ...]
    paused: tuple[str, ...]
    holders: tuple[str, ...]
    #: The number of equal calls that it stands for, and the time of the last.
    count: int = 1
    until: str = ""
    #: The store that answers a call here; "" if none does.
    store: str = ""

    @property
    def repetition(self) -> str:
        """The folded calls in words; "" if there are none."""
        return f"{self.count} times until {self.until}" if self.count > 1 else ""


@frozen
class Timeline:
    """The entries in order."""

    lanes: tuple[str, ...]
    entries: tuple[Entry, ...]
    #: The lines that describe the scope.
    caption: tuple[str, ...]
