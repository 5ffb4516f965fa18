"""What the initial and rebooted states of a cluster of a given size say about all its later states."""

from collections.abc import Collection, Iterator
from contextlib import suppress
from typing import Any

import z3

from splitbrain.errors import CallError, ModelError
from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.idleness import differs
from splitbrain.proofs.trusted.interpreter import Interpreter
from splitbrain.proofs.trusted.logic import Expr
from splitbrain.proofs.trusted.nested_states import NestedStates
from splitbrain.proofs.trusted.receivers import Receivers
from splitbrain.proofs.trusted.refusal import RefusedError
from splitbrain.proofs.trusted.source import location_of
from splitbrain.proofs.trusted.vocabulary import Field
from splitbrain.semantics.calls.handlers import ModelCache
from splitbrain.spec.protocol import Protocol
from splitbrain.spec.values import Id, volatile_fields


def roles_of_kinds(cache: ModelCache) -> dict[str, type]:
    """Return the class of state of each kind of process. Raises RefusedError."""
    roles: dict[str, type] = {}
    for state in cache.beginnings.locals():
        if roles.setdefault(state.id.kind, type(state)) is not type(state):
            where = location_of(type(cache.protocol))
            raise RefusedError(where, "each kind of process must have one class of state")
    return roles


class KnownBeginnings:
    """The states and messages that no handler has made. Python computes them, for the given size."""

    def __init__(self, interpreter: Interpreter, states: NestedStates, cache: ModelCache) -> None:
        self._interpreter = interpreter
        self._cx = interpreter.cx
        self._states = states
        self._cache = cache
        self._initial = list({id(each): each for each in cache.beginnings.locals()}.values())
        self._booted: list[Any] = []
        for process in cache.ids:
            # A model without `boot` and `initial` fails at a crash, and a proof excludes such steps.
            with suppress(CallError, ModelError):
                boots = cache.beginnings.boot(process)
                self._booted += [each for each in boots if type(each) is states.roles[process.kind]]

    def check_writes(self, receivers: Receivers) -> None:
        """Untrack each field whose first value does not fit. Raises RefusedError."""
        records = [*self._initial, *self._booted]
        records += self._messages(receivers)

        def check() -> None:
            for record in records:
                self._cx.location = location_of(type(record))
                self._states.check_write(self._cx, self._interpreter.load(record))

        self._cx.explore(check)

    def _messages(self, receivers: Receivers) -> Iterator[Any]:
        clusters = type(self._cache.protocol).clusters
        if clusters is Protocol.clusters:
            return
        for cluster in self._cache.beginnings.clusters():
            for envelope in cluster.messages:
                if envelope.src is None:
                    problem = "an initial message must have a known sender"
                    raise RefusedError(location_of(clusters), problem)
                message = envelope.message
                receivers.check_delivery(location_of(clusters), type(message), envelope.dst.kind)
                yield message

    def facts(self, written: Collection[Field]) -> list[Expr]:
        """Return formulas that hold in every reachable state.

        A field that no handler writes keeps a first value, and a crash resets the volatile fields.
        """
        [(_, facts)] = self._cx.explore(
            lambda: [fact for id in self._cache.ids for fact in self._facts(id, written)]
        )
        return facts

    def _facts(self, process: Id, written: Collection[Field]) -> Iterator[Expr]:
        cls = self._states.roles[process.kind]
        term = self._cx.processes.term(process)
        state = self._states.state(self._cx, cls, term)
        load = self._interpreter.load
        initial = [load(each) for each in self._initial if each.id == process]
        booted = [load(each) for each in self._booted if each.id == process]
        volatile = {field.name for field in volatile_fields(cls)}

        def is_as_in(name: str, records: list[Any]) -> Expr:
            value = state.fields[name]
            changes = (differs(self._cx, value, each.fields[name]) for each in records)
            return logic.negation(logic.conjunction(changes))

        for name in self._states.stored_parts(cls, term):
            if (cls, name) not in written:
                yield is_as_in(name, [*initial, *booted])
            if name in volatile and booted:
                yield z3.Or(self._states.up(term), is_as_in(name, booted))
