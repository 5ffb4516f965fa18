"""Translates the events of a process to guarded updates of the global state.

The network never forgets a message, so any message that was sent can be delivered at any time.
"""

from functools import partial

import attrs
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
from splitbrain.proofs.trusted.logic import BOOL, NO_NODE, NODE, Expr
from splitbrain.proofs.trusted.paths import Context, DeadEndError
from splitbrain.proofs.trusted.receivers import Receivers
from splitbrain.proofs.trusted.refusal import RefusedError
from splitbrain.proofs.trusted.shapes import PROCESS, ValueShape
from splitbrain.proofs.trusted.source import location_of
from splitbrain.proofs.trusted.values import MemberSet, RecordValue, Term, Value
from splitbrain.proofs.trusted.vocabulary import Symbol, Vocabulary
from splitbrain.spec.protocol import Envelope, Handler, Outcome, Send
from splitbrain.spec.signatures import takes_sender
from splitbrain.spec.values import Id, volatile_fields

#: The process that takes a step.
SELF = logic.constant("self", NODE)
#: The sender, reported peer or partner of a step.
PEER = logic.constant("peer", NODE)
#: The peers whose reply to a poll arrives.
_heard = z3.Function("heard", NODE, BOOL)
#: The new definition of each changed symbol, over its parameters and the old state.
Updates = dict[Symbol, Expr]


@attrs.frozen(eq=False)
class SymbolicTransition:
    """One path through a step. `majorities` are sets that its guard found to be a majority."""

    guard: Expr
    updates: Updates
    majorities: tuple[MemberSet, ...]

    def after(self, formula: Expr) -> Expr:
        """Return the formula, over the old state, that `formula` holds in the new state."""
        definitions = {symbol.name: partial(self.value, symbol) for symbol in self.updates}
        return logic.replace_symbols(formula, definitions)

    def value(self, symbol: Symbol, *arguments: Expr) -> Expr:
        """Return the new value of a symbol."""
        if symbol not in self.updates:
            return symbol(*arguments)
        pairs = list(zip(symbol.parameters, arguments, strict=True))
        return logic.substitute(self.updates[symbol], pairs)


@attrs.frozen(eq=False)
class SymbolicStep:
    """An event at one kind of process. `payload` has the fields of a delivered message."""

    name: str
    event: str
    kind: str
    handler: Handler | None
    payload: tuple[Expr, ...]
    transitions: tuple[SymbolicTransition, ...]


@attrs.frozen(eq=False)
class MajorityTally:
    """A history variable: the last majority that a handler has counted, by process and term.

    `won(x, t)` says that there is one, and `by(x, t, y)` that `y` is in it. `term` is the first
    durable number of the process. Without one, the argument `t` is absent.
    """

    won: Symbol
    by: Symbol
    term: Symbol | None


def one_of(cx: Context, choices: Value) -> Value:
    """Return a record itself, or any element of a tuple of choices."""
    if isinstance(choices, RecordValue):
        return choices
    if choices is None:
        raise DeadEndError
    return bags.some_element(cx, bags.elements_of(cx, choices))


def sent_messages(
    cx: Context, vocabulary: Vocabulary, receivers: Receivers, envelopes: Value
) -> dict[Symbol, Expr]:
    """Return formulas, over the parameters of the `sent` relations, that include these envelopes."""

    def row(envelope: Value) -> tuple[Value, ...]:
        fields = expect(cx, envelope, Envelope, "an envelope").fields
        message = expect(cx, operators.narrow(cx, fields["message"]), None, "a message")
        receivers.check_send(cx, message.cls, fields["dst"])
        terms = [_some_process(cx, fields[end]) for end in ("src", "dst")]
        for name, shape in vocabulary.payload[message.cls].items():
            terms.append(vocabulary.term(cx, (message.cls, name), shape, message.fields[name]))
        symbol = vocabulary.sent[message.cls]
        equations = [a == b for a, b in zip(terms, symbol.parameters, strict=True)]
        return ((symbol.name, Term(logic.conjunction(equations), bool)),)

    found: dict[Symbol, list[Expr]] = {}
    for item in bags.transform(cx, bags.elements_of(cx, envelopes), row).items:
        name, matches = item.value
        formula = logic.exists(item.variables, logic.conjunction([item.condition, matches.expr]))
        found.setdefault(vocabulary.symbols[name], []).append(formula)
    return {
        symbol: logic.disjunction({each.get_id(): each for each in formulas}.values())
        for symbol, formulas in found.items()
    }


def _some_process(cx: Context, value: Value) -> Expr:
    """Return the term for a sender or destination. An unknown one is any process."""
    process = bags.process_term(cx, operators.narrow(cx, value))
    if process is None:
        process = cx.arbitrary(NODE)
        cx.assume(process != NO_NODE)
    return process


class StepEncoder:
    """Translates the steps of one model."""

    def __init__(
        self, interpreter: Interpreter, vocabulary: Vocabulary, receivers: Receivers
    ) -> None:
        self._interpreter = interpreter
        self._cx = interpreter.cx
        self._vocabulary = vocabulary
        self._receivers = receivers
        self._model = interpreter.model.instance
        #: The history variables, by the name of their step.
        self.tallies: dict[str, MajorityTally] = {}

    def encode(self, name: str, event: str, kind: str, handler: Handler | None) -> SymbolicStep:
        """Translate one event. Without a handler, it is a crash, a flush or a plain restart."""
        shapes = self._vocabulary.payload[handler.message] if handler and handler.message else {}
        payload = tuple(
            logic.constant(f"field{at}", s.sort) for at, s in enumerate(shapes.values())
        )
        step = SymbolicStep(name, event, kind, handler, payload, ())
        transitions = {}
        for path, updates in self._cx.explore(partial(self._run, step)):
            transition = SymbolicTransition(path.condition, updates, tuple(path.majorities))
            key = transition.guard.get_id(), *((s, body.get_id()) for s, body in updates.items())
            # Equal paths are merged only if neither has a majority that the other could lack.
            if updates:
                transitions[key, tuple(m.contains(PEER).sexpr() for m in path.majorities)] = (
                    transition
                )
        return attrs.evolve(step, transitions=tuple(transitions.values()))

    def _run(self, step: SymbolicStep) -> Updates:
        cx = self._cx
        vocabulary = self._vocabulary
        cls = vocabulary.roles[step.kind]
        up = vocabulary.up
        cx.assume(cx.processes.has_kind(SELF, step.kind))
        if step.event not in ("terminate", "ready"):
            cx.assume(z3.Not(up(SELF)) if step.event == "restart" else up(SELF))
        old = vocabulary.state(cx, cls, SELF)
        updates: Updates = {}
        if step.event in ("crash", "restart"):
            _put(updates, up, SELF, logic.boolean(step.event == "restart"))
        if step.event == "crash":
            self._write(updates, old, self._crashed(cls), sync=False)
        if step.event == "flush":
            self._write(updates, old, old, sync=True)
        if step.handler:
            self._handle(updates, step, step.handler, old)
        return updates

    def _crashed(self, cls: type) -> RecordValue:
        cx = self._cx
        booted = one_of(cx, self._interpreter.call_hook("boot", Term(SELF, Id)))
        booted = expect(cx, booted, None, "the result of boot")
        if booted.cls in cls.__mro__[1:]:
            # A check completes such a state from the initial one, so this crash does occur.
            raise RefusedError(
                location_of(type(self._model)),
                f"boot returns a {booted.cls.__name__}: for a proof, override it to return a"
                f" {cls.__name__}",
            )
        if booted.cls is not cls:
            raise DeadEndError  # A crash only uses the choices of the process's own class.
        volatile = {field.name: booted.fields[field.name] for field in volatile_fields(cls)}
        return RecordValue(
            cls, self._vocabulary.state(cx, cls, SELF, from_disk=True).fields | volatile
        )

    def _handle(
        self, updates: Updates, step: SymbolicStep, handler: Handler, old: RecordValue
    ) -> None:
        cx = self._cx
        interpreter = self._interpreter
        if not is_enabled(interpreter, handler, old):
            raise DeadEndError
        event = self._event(step, handler, old)
        outcome = one_of(cx, interpreter.call_hook(handler.name, old, *event))
        outcome = expect(cx, outcome, Outcome, f"the result of {handler.name}")
        new = self._apply(updates, old, outcome)
        for result in partner_outcomes(interpreter, handler, outcome):
            self._apply(updates, event[0], result)
        # Written lemmas have variables for majorities instead.
        has_tally = step.event in ("deliver", "meet") and not cx.is_extended
        if updates and cx.path.majorities and has_tally:
            self._record(updates, step, new, cx.path.majorities[0])

    def _event(self, step: SymbolicStep, handler: Handler, old: RecordValue) -> list[Value]:
        """Assume that the event can occur, and return the handler's arguments after the state."""
        cx = self._cx
        vocabulary = self._vocabulary
        if handler.message is not None:
            sent = vocabulary.sent[handler.message]
            arguments = (PEER, SELF, *step.payload)
            cx.assume(sent(*arguments))
            cx.assume(logic.conjunction(map(ValueShape.constraint, sent.arguments, arguments)))
            message = vocabulary.message(cx, handler.message, step.payload)
            has_sender = takes_sender(getattr(self._model, handler.name))
            return [message, Term(PEER, Id)] if has_sender else [message]
        if step.event in ("suspect", "trust", "meet"):
            cx.assume(z3.And(PEER != NO_NODE, PEER != SELF))
            if step.event != "meet":
                return [Term(PEER, Id)]
            cx.assume(vocabulary.up(PEER))
            return [reply_of(self._interpreter, vocabulary, handler, PEER)]
        if step.event == "poll":

            def is_heard(peer: Expr) -> Expr:
                return z3.And(_heard(peer), peer != NO_NODE, peer != SELF, vocabulary.up(peer))

            return [poll_replies(self._interpreter, vocabulary, handler, old, is_heard)]
        return []

    def _apply(self, updates: Updates, old: RecordValue, outcome: RecordValue) -> RecordValue:
        """Add the effect of an outcome on one process and the network. Returns the new state."""
        cx = self._cx
        new = expect(cx, outcome.fields["state"], old.cls, "the next state")
        has_disk = bool(self._vocabulary.disk[old.cls])
        self._write(updates, old, new, has_disk and operators.is_true(cx, outcome.fields["sync"]))

        def envelope(send: Value) -> tuple[Value, ...]:
            fields = expect(cx, send, Send, "a sent message").fields
            return (RecordValue(Envelope, {"src": old.fields["id"], **fields}),)

        envelopes = bags.transform(cx, bags.elements_of(cx, outcome.fields["sends"]), envelope)
        sent = sent_messages(cx, self._vocabulary, self._receivers, envelopes)
        for symbol, added in sent.items():
            updates[symbol] = z3.Or(updates.get(symbol, symbol(*symbol.parameters)), added)
        return new

    def _write(self, updates: Updates, old: RecordValue, new: RecordValue, sync: bool) -> None:
        """Store a state. Its id is ignored, because the checker rejects a change of id."""
        vocabulary = self._vocabulary
        process = old.fields["id"].expr
        for name, symbol in vocabulary.memory[old.cls].items():
            content = vocabulary.content(self._cx, (old.cls, name), symbol, new.fields[name])
            stays_none = old.fields[name] is None and new.fields[name] is None
            if not (stays_none or content.eq(symbol(process, *symbol.parameters[1:]))):
                _put(updates, symbol, process, content)
            if sync and name in vocabulary.disk[old.cls]:
                _put(updates, vocabulary.disk[old.cls][name], process, content)

    def _record(
        self, updates: Updates, step: SymbolicStep, new: RecordValue, majority: MemberSet
    ) -> None:
        """Record a majority. Only this method writes a tally, so a tally is always a majority."""
        tally = self.tallies.get(step.name) or self._declare_tally(step, new.cls)
        key = [SELF]
        if tally.term is not None:
            key.append(SymbolicTransition(logic.TRUE, updates, ()).value(tally.term, SELF))
        is_key = logic.conjunction(a == b for a, b in zip(tally.won.parameters, key, strict=True))
        updates[tally.won] = z3.Or(is_key, tally.won(*tally.won.parameters))
        is_member = majority.contains(tally.by.parameters[-1])
        updates[tally.by] = z3.If(is_key, is_member, tally.by(*tally.by.parameters))

    def _declare_tally(self, step: SymbolicStep, cls: type) -> MajorityTally:
        vocabulary = self._vocabulary
        volatile = {field.name for field in volatile_fields(cls)}
        terms = [
            (symbol, shape)
            for name, symbol in vocabulary.memory[cls].items()
            if (shape := symbol.result) and name not in volatile
            if shape.sort == logic.NUMBER and not shape.optional
        ][:1]
        key = (PROCESS, *(shape for _, shape in terms))
        self.tallies[step.name] = MajorityTally(
            vocabulary.declare(f"won.{step.name}", key, None, (step.kind,)),
            vocabulary.declare(f"by.{step.name}", (*key, PROCESS), None, (step.kind,)),
            terms[0][0] if terms else None,
        )
        return self.tallies[step.name]


def _put(updates: Updates, symbol: Symbol, process: Expr, content: Expr) -> None:
    """Change the value of a symbol for one process."""
    before = updates.get(symbol, symbol(*symbol.parameters))
    updates[symbol] = z3.If(symbol.parameters[0] == process, content, before)
