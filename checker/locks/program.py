"""The checked code and its stores, with the results that all searches of them share."""

import inspect
from collections.abc import Callable, Mapping
from functools import lru_cache
from typing import Any

from splitbrain.errors import ModelError, UsageError
from splitbrain.host.undo import UndoScope
from splitbrain.locks.rules import DROPPED_PACKETS
from splitbrain.locks.runtime.calls import Call, Failure, Reply, SessionId, UnsupportedError
from splitbrain.locks.runtime.histories import InputTree
from splitbrain.locks.runtime.node import Node
from splitbrain.locks.runtime.process import Identity, Process
from splitbrain.locks.runtime.sites import stable_hash
from splitbrain.locks.state import Contender, LockState
from splitbrain.locks.stores.base import Served, SessionStore, Store

_CACHE_SIZE = 200_000


class Program:
    """Memoises the steps of contenders and stores. Use it inside `sandbox`."""

    def __init__(
        self, main: Callable[[Node], Any], stores: Mapping[str, Store], rules: int
    ) -> None:
        #: The version of `rules.py`. It is an earlier one only while a stored trace is replayed.
        self.rules = rules
        self.stores = stores
        self.session_stores = {
            name: store for name, store in stores.items() if isinstance(store, SessionStore)
        }
        for name, store in stores.items():
            try:
                store.start()
            except UsageError as error:
                # The engines would report any other exception as a defect of the model's code.
                raise ModelError(f"store {name}: {error}") from None
        self.is_async = inspect.iscoroutinefunction(main)
        self.input_tree = InputTree(main, stores, rules)
        #: For each library, the first of its own exceptions that was uncaught after a fault.
        self.escaped: dict[str, str] = {}
        #: Whether a wait has outlasted the estimated `takeover` without a bug, and whether a single
        #: sleep of the waiters has.
        self.has_long_wait = False
        self.has_long_sleep = False
        #: The steps and the edges that all searches have taken.
        self.step_count = 0
        self.edge_count = 0
        self._served = lru_cache(_CACHE_SIZE)(self._execute)
        self.operation = lru_cache(_CACHE_SIZE)(self._operation)
        self.call_kind = lru_cache(_CACHE_SIZE)(self._call_kind)
        self.data_text = lru_cache(_CACHE_SIZE)(self._data_text)

    @property
    def work(self) -> int:
        """The cost of all searches so far, in steps of a search. The weights are typical ratios."""
        tree = self.input_tree
        in_code = 40 * tree.start_count + 5 * tree.input_count
        return self.step_count + 10 * self.edge_count + in_code

    def outage_replies(self, store: str) -> tuple[Reply, ...]:
        """The ways in which calls fail during an outage. TIMEOUT stands for dropped packets."""
        replies = self.stores[store].outage_replies
        return (*replies, Failure.TIMEOUT) if DROPPED_PACKETS.is_in(self.rules) else replies

    def serve(self, data: Any, call: Call, now_ms: int) -> Served:
        """The result of a call. Raises ModelError if its store does not support it."""
        try:
            return self._served(call.store, data, call.request, now_ms)
        except UnsupportedError as error:
            raise ModelError(f"{call.site.prefix} the code {error}") from None

    def before_commit(self, data: Any, call: Call, now_ms: int) -> Any:
        """See `SessionStore.before_commit`. Raises ModelError."""
        store = self.session_stores.get(call.store)
        try:
            return store.before_commit(data, call.request, now_ms) if store else None
        except UnsupportedError as error:
            raise ModelError(f"{call.site.prefix} the code {error}") from None

    def is_write(self, name: str, before: Any, after: Any) -> bool:
        """Whether a change of a store's data concerns other clients."""
        store = self.stores[name]
        return bool(store.shared_part(before) != store.shared_part(after))

    def is_preparation(self, call: Call) -> bool:
        """See `Store.is_preparation`."""
        return self.stores[call.store].is_preparation(call.request)

    def session_of(self, call: Call) -> SessionId | None:
        """None unless its store has sessions."""
        store = self.session_stores.get(call.store)
        return store.session_of(call.request) if store else None

    def lock_owners(self, state: LockState, contender: Contender) -> dict[SessionId, str]:
        """The sessions of a contender that own a lock, each with its store."""
        return {
            session: name
            for name, store in self.session_stores.items()
            for session in store.lock_owners(state.data[name])
            if session.contender == contender.identity.name
        }

    def _execute(self, name: str, data: Any, request: Any, now_ms: int) -> Served:
        if name in self.session_stores:
            # It runs no code that reads a clock.
            return self.stores[name].serve(data, request, now_ms)
        # A store gets its clock and guards from a process without threads. Its random numbers depend
        # on all arguments, so that two requests do not draw the same token.
        seed = stable_hash((data, request, now_ms))
        server = Process(Identity(name), {}, self.input_tree.sites, self.rules, seed)
        server.now_ms = now_ms
        with UndoScope():
            server.enter()
            return self.stores[name].serve(data, request, now_ms)

    def _call_kind(self, call: Call) -> int:
        """A number that is equal for the calls of one polling loop."""
        return stable_hash((call.site.number, self.operation(call.store, call.request)))

    def _operation(self, name: str, request: Any) -> int:
        return stable_hash((name, self.stores[name].operation(request)))

    def _data_text(self, name: str, data: Any) -> str:
        return self.stores[name].data_text(data) or "empty"

    def call_text(self, call: Call, reply: Reply | None = None) -> str:
        """A call and its reply, such as "GET job → n1"."""
        store = self.stores[call.store]
        text = store.request_text(call.request)
        if len(self.stores) > 1:
            text = f"{call.store}: {text}"
        if reply is None:
            return text
        return f"{text} → {reply.value if isinstance(reply, Failure) else store.reply_text(reply)}"
