"""Which fairness conditions a step belongs to."""

from typing import NamedTuple

from splitbrain.errors import ModelError, did_you_mean
from splitbrain.semantics.handlers import ModelCache
from splitbrain.semantics.invoke import call, place
from splitbrain.semantics.state import Action
from splitbrain.spec.fairness import Condition
from splitbrain.spec.protocol import NAMED, Handler
from splitbrain.spec.roles import belongs
from splitbrain.spec.values import Id

#: The kinds of steps that can be fair. Faults, restarts and client requests never are.
FAIR_KINDS = ("deliver", "timeout", "poll", "meet", "suspect", "trust", "expire")


class Label(NamedTuple):
    """What has a condition of its own by default. other: the sender, or the subject of a report."""

    kind: str
    name: str
    process: Id | None
    other: Id | None

    @classmethod
    def of(cls, action: Action) -> "Label":
        """The label of a step."""
        other = action.envelope.src if action.envelope else action.peer
        return cls(
            action.kind, action.name, action.process, None if action.kind == "meet" else other
        )


class Fairness:
    """Numbers the conditions of a model. is_strong, names: of each."""

    def __init__(self, model: ModelCache) -> None:
        """Raises ModelError for a condition that the model cannot have."""
        self._model = model
        self._handlers = [handler for handler in model.table if handler.kind in FAIR_KINDS]
        self._declared = self._validated(call(model.protocol.fairness))
        self.is_strong = [condition.is_strong for condition in self._declared]
        self.names = [", ".join(each.handlers) or "any handler" for each in self._declared]
        self._known: dict[Label, tuple[int, ...]] = {}

    def conditions(self, label: Label | None) -> tuple[int, ...]:
        """The conditions that a step with this label satisfies, or enables."""
        if label is None or label.kind not in FAIR_KINDS:
            return ()
        if label not in self._known:
            self._known[label] = self._find(label)
        return self._known[label]

    def _find(self, label: Label) -> tuple[int, ...]:
        handler = self._handler(label)
        declared = tuple(
            at
            for at, each in enumerate(self._declared)
            if (handler.name in each.handlers if each.handlers else handler.fairness != "none")
            if each.processes is None or label.process in each.processes
        )
        if declared or handler.fairness == "none":
            return declared
        self.is_strong.append(handler.fairness == "strong")
        self.names.append(f"{handler.name} of {label.process}")
        return (len(self.is_strong) - 1,)

    def _handler(self, label: Label) -> Handler:
        named = [h for h in self._handlers if (h.kind, action_name(h)) == label[:2]]
        beginnings = self._model.beginnings
        starts = (*beginnings.locals(), *(local for each in beginnings.shared() for local in each))
        roles = [type(local) for local in starts if local.id == label.process]
        return next(h for h in named if any(belongs(role, h.roles) for role in roles))

    def _validated(self, conditions: object) -> tuple[Condition, ...]:
        where = place(self._model.protocol.fairness)
        if not (isinstance(conditions, tuple | list) and {*map(type, conditions)} <= {Condition}):
            raise ModelError(f"{where} must return a tuple of weak(...) and strong(...) conditions")
        known = [handler.name for handler in self._handlers]
        ids = {*self._model.ids, *self._model.components}
        for condition in conditions:
            for name in (name for name in condition.handlers if name not in known):
                raise ModelError(
                    f"{where}: {name!r} is not a handler that can be fair{did_you_mean(name, known)}:"
                    " name the methods of deliveries, timers, polls, joint steps or detector reports"
                )
            for id in sorted(map(str, (condition.processes or frozenset()) - ids)):
                raise ModelError(f"{where}: {id} is not a process of this cluster")
        return tuple(conditions)


def action_name(handler: Handler) -> str:
    """The name of the actions that the handler makes."""
    if handler.message is not None:
        return handler.message.__name__
    return handler.name if handler.kind in NAMED else handler.kind
