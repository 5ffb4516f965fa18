"""Distinguishes a model's events from built-in events of the same name, such as `heal`."""

from collections.abc import Sequence

from splitbrain.semantics.environment import Budget
from splitbrain.spec.protocol import NAMED, Handler
from splitbrain.traces.faults import FAULTS


def action_name(handler: Handler) -> str:
    """The name of a handler's steps in a trace."""
    if handler.message is not None:
        return handler.message.__name__
    return handler.name if handler.kind in NAMED else handler.kind


def handler_label(handler: Handler) -> str:
    """The name of a handler with its message, because one method may take several."""
    return f"{handler.name} ({handler.message.__name__})" if handler.message else handler.name


def family_of(name: str) -> str:
    """The name of an event without its argument: `transfer` for `transfer(n2)`."""
    return name.partition("(")[0]


class EventNames:
    """The keys of `Counts.coverage`. A built-in event always has its kind as its key."""

    def __init__(self, handlers: Sequence[Handler], budget: Budget) -> None:
        built_in: set[str] = {h.kind for h in handlers if h.kind not in ("deliver", *NAMED)}
        for fault in FAULTS:
            if getattr(budget, fault.budget):
                built_in.update(filter(None, (fault.step, *fault.sequels)))
        #: For each name that the model shares with a built-in event of this scope, both kinds.
        self.shared: dict[str, tuple[str, str]] = {
            name: (h.kind, name)
            for h in handlers
            if (name := action_name(h)) in built_in - {h.kind}
        }
        self.of_handlers = {h: self.key(h.kind, action_name(h)) for h in handlers}

    def key(self, kind: str, name: str) -> str:
        """The name of a step, qualified if it is ambiguous: `heal (timeout)`."""
        return f"{name} ({kind})" if name in self.shared and name != kind else name
