"""Direct calls to real code on live nodes.

Nearly every step of a live node gives a new local state, so interning and memoising cost more than
they save. The handlers are generated, and need none of the checks that a user's handlers get.
"""

from collections.abc import Callable
from functools import cache
from typing import Any

from splitbrain.semantics.calls.handlers import ModelCache
from splitbrain.semantics.calls.invoke import Effect
from splitbrain.semantics.watchdog import calls_model
from splitbrain.spec.protocol import Envelope, Handler, Outcome


class LiveCalls(ModelCache):
    """Views and envelopes are interned, but local states are not."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._receive = getattr(self.protocol, self.of("deliver")[0].name)
        self._envelope = cache(lambda *parts: self.value(Envelope(*parts)))
        #: By `id()`: a local state or a view as the code gave it, and the interned view.
        self._shown: dict[int, tuple[Any, Any]] = {}

    def guard(self, handler: Handler, local: Any) -> bool:
        return handler.when is None or handler.when(self.protocol, local)

    def within_limit(self, handler: Handler, local: Any) -> bool:
        return handler.limit is None or handler.limit(self.protocol, local)

    def view(self, local: Any, up: bool = True) -> Any:
        if not up:
            return super().view(local, up)
        if (found := self._shown.get(id(local))) is None:
            view = self.protocol.view(local)
            if id(view) not in self._shown:
                self._shown[id(view)] = view, self.value(view)
            found = self._shown[id(local)] = local, self._shown[id(view)][1]
        return found[1]

    def _delivered(
        self, local: Any, envelope: Envelope, *shared: Any, is_trial: bool = False
    ) -> tuple[Effect, ...]:
        return self._effects(self._receive, local, envelope.message, envelope.src)

    @calls_model
    def _effects(self, method: Callable[..., Outcome], local: Any, *event: Any) -> tuple[Effect]:
        outcome = method(local, *event)
        sends = [self._envelope(local.id, send.dst, send.message) for send in outcome.sends]
        return (Effect(outcome.state, tuple(sends), note=outcome.note),)

    def _fired(self, handler: Handler, run: Any, local: Any, *shared: Any) -> tuple[Effect, ...]:
        method = getattr(self.protocol, handler.name)
        return self._effects(method, local) if self.guard(handler, local) else ()
