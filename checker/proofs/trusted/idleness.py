"""Translates the condition under which a handler has no effect, and checks what it writes.

The condition over-approximates: it is true whenever the real handler has no effect. A path that
raises is left out, because a state in which a handler fails is not quiescent.

Only a change of the local state counts as an effect. If a message did too, two leaders that send
heartbeats forever would never be at rest, and would pass.
"""

from functools import partial
from typing import NamedTuple

import z3

from splitbrain.proofs.trusted import bags, logic, operators
from splitbrain.proofs.trusted.events import (
    expect,
    is_enabled,
    partner_outcomes,
    poll_replies,
    reply_of,
)
from splitbrain.proofs.trusted.interpreter import Interpreter
from splitbrain.proofs.trusted.logic import BOOL, FALSE, NO_NODE, NODE, TRUE, Expr
from splitbrain.proofs.trusted.nested_states import NestedStates
from splitbrain.proofs.trusted.paths import Context
from splitbrain.proofs.trusted.receivers import Receivers
from splitbrain.proofs.trusted.steps import PEER, SELF
from splitbrain.proofs.trusted.values import (
    Bag,
    OptionalField,
    PlainChoice,
    RecordValue,
    Term,
    Unknown,
    Value,
)
from splitbrain.proofs.trusted.vocabulary import Field
from splitbrain.spec.protocol import Handler, Link, Outcome, Send
from splitbrain.spec.signatures import takes_sender
from splitbrain.spec.values import Id

#: The events that are taken to have no effect in a quiescent state.
SPONTANEOUS = ("timeout", "poll", "suspect", "trust")
#: Whether messages from the first process reach the second.
link = z3.Function("link", NODE, NODE, BOOL)
_SINGLE = Term | PlainChoice


class IdlePath(NamedTuple):
    """Conditions over SELF and PEER under which a handler has no effect, for some `variables`."""

    variables: list[Expr]
    conditions: list[Expr]


def answers(states: NestedStates, asker: Expr, peer: Expr, needed: Link | None) -> Expr:
    """Return the formula for `World.answers`, if no process is paused."""
    sends = TRUE if needed == "incoming" else link(asker, peer)
    return logic.conjunction([states.up(peer), link(peer, asker), sends])


class HandlerEncoder:
    """Translates the handlers of one model."""

    def __init__(
        self, interpreter: Interpreter, states: NestedStates, receivers: Receivers
    ) -> None:
        self._interpreter = interpreter
        self._cx = interpreter.cx
        self._states = states
        self._receivers = receivers
        #: The fields of local states that some handler may change.
        self.written: set[Field] = set()

    def encode(self, handler: Handler, kind: str) -> list[IdlePath]:
        """Check the writes of a handler at one kind of process, and return when it is idle."""
        paths = self._cx.explore(partial(self._is_idle, handler, kind))
        return [
            IdlePath(path.variables, [*path.conditions, is_idle])
            for path, is_idle in paths
            if not is_idle.eq(FALSE)
        ]

    def _is_idle(self, handler: Handler, kind: str) -> Expr:
        cx = self._cx
        cx.assume(cx.processes.has_kind(SELF, kind))
        old = self._states.state(cx, self._states.roles[kind], SELF)
        if not is_enabled(self._interpreter, handler, old):
            return TRUE
        event = self._event(handler, old)
        result = self._interpreter.call_hook(handler.name, old, *event)
        if result is None:
            return TRUE
        outcomes = (result,) if isinstance(result, RecordValue) else bags.elements_of(cx, result)

        def examine(outcome: Value) -> tuple[Value, ...]:
            outcome = expect(cx, outcome, Outcome, f"the result of {handler.name}")
            self._check_writes(old, outcome)
            for result in partner_outcomes(self._interpreter, handler, outcome):
                self._check_writes(event[0], result)
            new = outcome.fields["state"]
            acts = differs(cx, old, new) if handler.kind in SPONTANEOUS else FALSE
            return (Term(acts, bool),)

        results = bags.transform(cx, outcomes, examine)
        # An inexact bag may have fewer elements than its items.
        acts = bags.any_item(results, lambda each: each.expr) if results.exact else FALSE
        return logic.negation(acts)

    def _event(self, handler: Handler, old: RecordValue) -> list[Value]:
        """Return the handler's arguments after the state."""
        cx = self._cx
        interpreter = self._interpreter
        states = self._states
        if handler.kind == "poll":
            # The links are arbitrary, so the writes are also checked for polls with lost replies.
            def is_heard(peer: Expr) -> Expr:
                is_peer = z3.And(peer != NO_NODE, peer != SELF)
                return z3.And(is_peer, answers(states, SELF, peer, handler.link))

            return [poll_replies(interpreter, states, handler, old, is_heard)]
        if handler.kind not in ("deliver", "suspect", "trust", "meet"):
            return []
        cx.assume(PEER != NO_NODE)
        if handler.message is not None:
            message = states.message(cx, handler.message, SELF)
            has_sender = takes_sender(getattr(interpreter.model.instance, handler.name))
            return [message, Term(PEER, Id)] if has_sender else [message]
        cx.assume(PEER != SELF)
        if handler.kind == "meet":
            return [reply_of(interpreter, states, handler, PEER)]
        return [Term(PEER, Id)]

    def _check_writes(self, old: RecordValue, outcome: RecordValue) -> None:
        cx = self._cx
        new = expect(cx, outcome.fields["state"], old.cls, "the next state")
        self._states.check_write(cx, new, old)
        fields = new.fields.items()
        self.written |= {(new.cls, name) for name, value in fields if value is not old.fields[name]}
        bags.transform(cx, bags.elements_of(cx, outcome.fields["sends"]), self._check_send)

    def _check_send(self, send: Value) -> tuple[Value, ...]:
        cx = self._cx
        fields = expect(cx, send, Send, "a sent message").fields
        message = expect(cx, operators.narrow(cx, fields["message"]), None, "a message")
        self._receivers.check_send(cx, message.cls, fields["dst"])
        self._states.check_write(cx, message)
        return ()


def differs(cx: Context, old: Value, new: Value) -> Expr:
    """Return a formula that implies that a value of the state differs from another one."""
    if old is new or isinstance(old, Unknown) or isinstance(new, Unknown):
        return FALSE
    if isinstance(old, Bag) and not all(isinstance(i.value, _SINGLE) for i in old.items):
        # Comparing sets of records is slow, and a step seldom changes nothing else.
        return FALSE
    if isinstance(old, OptionalField):
        if new is None:
            return old.is_present
        if not isinstance(new, RecordValue | Bag | tuple):
            return FALSE
        return logic.disjunction([z3.Not(old.is_present), differs(cx, old.value, new)])
    if isinstance(old, RecordValue) and isinstance(new, RecordValue) and old.cls is new.cls:
        fields = old.fields.items()
        return logic.disjunction(differs(cx, each, new.fields[name]) for name, each in fields)
    comparisons = cx.explore(partial(operators.equal, cx, old, new))
    return logic.disjunction(
        logic.conjunction([*path.conditions, logic.negation(is_equal)])
        for path, is_equal in comparisons
        if path.exact
    )
