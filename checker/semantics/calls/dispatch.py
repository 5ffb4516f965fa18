"""Which handler takes an event, given the role of a process: the class of its local state."""

from collections.abc import Collection
from functools import cached_property
from typing import Any

from splitbrain.errors import CallError, ModelError
from splitbrain.semantics.calls.beginnings import Beginnings
from splitbrain.semantics.calls.invoke import (
    HandlerCall,
    place,
)
from splitbrain.semantics.storage import memory
from splitbrain.semantics.world import HARMS
from splitbrain.spec.components import Share
from splitbrain.spec.protocol import Envelope, Handler, Protocol, handlers
from splitbrain.spec.roles import belongs, named
from splitbrain.spec.values import Id


class Dispatch:
    """The roles of one protocol, and their handlers of messages and reports."""

    def __init__(self, protocol: Protocol, beginnings: Beginnings) -> None:
        self._protocol = protocol
        self._beginnings = beginnings
        #: Each handler, after the message class or the kind of report that it takes.
        self._takers: list[tuple[type | str, Handler, HandlerCall]] = []
        #: The results of `taker`, by event and role.
        self.chosen: dict[tuple[type | str, type], HandlerCall | None] = {}

    def add(self, handler: Handler, run: HandlerCall) -> None:
        """Register a handler. The first that fits a role takes its event."""
        self._takers.append((handler.message or handler.kind, handler, run))

    @cached_property
    def roles(self) -> tuple[type, ...]:
        """The classes of local states, each once, in the order of processes."""
        shared = (type(local) for states in self._beginnings.shared() for local in states)
        return tuple(dict.fromkeys([*map(type, self._beginnings.locals()), *shared]))

    def alike(self, ids: Collection[Id]) -> bool:
        """Whether these processes begin with local states of the same classes."""
        found: dict[Id, set[type]] = {id: set() for id in ids}
        for local in self._beginnings.locals():
            if local.id in found:
                found[local.id].add(type(local))
        return len(set(map(frozenset, found.values()))) < 2

    def handling(self, kind: str) -> frozenset[Id]:
        """The processes that have a handler for this event."""
        return frozenset(local.id for local in self._beginnings.locals() if self.taker(kind, local))

    def has_role(self, state: type, handler: Handler) -> bool:
        """Whether a handler applies to this class of state. Components need an explicit annotation."""
        return belongs(state, handler.roles) and bool(
            handler.roles or state not in self._component_classes
        )

    @cached_property
    def _component_classes(self) -> frozenset[type]:
        return frozenset(type(state) for states in self._beginnings.shared() for state in states)

    def shares(self, event: type | str, local: Any) -> tuple[Share, ...]:
        """The components that the handler of this message class or report takes."""
        run = self.taker(event, local)
        return run.shares if run else ()

    def handler_of(self, event: type | str, local: Any) -> Handler | None:
        """The handler of this message class or report for this role."""
        chosen = self.taker(event, local)
        return next((handler for _, handler, run in self._takers if run is chosen), None)

    def taker(self, event: type | str, local: Any) -> HandlerCall | None:
        """The handler of this event for this role."""
        key = event, memory(local).__class__
        if key not in self.chosen:
            able = [run for e, h, run in self._takers if e == event and self.has_role(key[1], h)]
            self.chosen[key] = able[0] if able else None
        return self.chosen[key]

    def check_components(self, ids: Collection[Id], components: Collection[Id]) -> None:
        """Raise ModelError for a handler's invalid use of a shared component."""
        if wrong := {id.kind for id in components} & {id.kind for id in ids}:
            raise ModelError(
                f"{type(self._protocol).__name__}: {wrong.pop()} is a shared component and a node:"
                " rename one of them"
            )
        if not components:
            return
        for handler in handlers(type(self._protocol)):
            own = bool(self._component_classes & {*handler.roles})
            if handler.kind != "timeout" and own != (handler.kind in ("expire", "drift")):
                raise ModelError(
                    f"{place(getattr(self._protocol, handler.name))}: a shared component supports"
                    " only @timeout, @upon(Expire) and @upon(Drift) handlers, with s annotated as"
                    " its class"
                )
            if handler.kind in HARMS and handler.shares:
                what = "rollout" if HARMS[handler.kind] == "rollouts" else "disk fault"
                raise ModelError(
                    f"{place(getattr(self._protocol, handler.name))}: a {what} handler cannot"
                    " take a shared component"
                )
            if own and handler.shares:
                raise ModelError(
                    f"{place(getattr(self._protocol, handler.name))}: a handler of a shared"
                    " component cannot take other components"
                )

    def unhandled(self, local: Any, envelope: Envelope) -> CallError:
        """The error for a message without a handler."""
        name = type(envelope.message).__name__
        role = type(memory(local)).__name__
        sent = f"{type(self._protocol).__name__} sends {name} from {envelope.src} to {envelope.dst}"
        for event, handler, _ in self._takers:
            if event is type(envelope.message):
                return CallError(
                    "",
                    f"{sent}, which is a {role}, but {handler.name} takes it as a"
                    f" {named(handler.roles)} only: add a method with @upon({name}) and s: {role}",
                )
        return CallError("", f"{sent} but has no handler for it: add a method with @upon({name})")
