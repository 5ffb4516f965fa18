"""What a handler receives and what a property sees, in an arbitrary state of the cluster."""

from collections.abc import Callable, Iterator

from splitbrain.proofs.trusted import bags, operators
from splitbrain.proofs.trusted.audit import is_one_of
from splitbrain.proofs.trusted.interpreter import Interpreter
from splitbrain.proofs.trusted.logic import Expr
from splitbrain.proofs.trusted.paths import Context, DeadEndError
from splitbrain.proofs.trusted.refusal import RefusedError
from splitbrain.proofs.trusted.source import location_of
from splitbrain.proofs.trusted.values import RecordValue, Replies, Term, Unknown, Value
from splitbrain.proofs.trusted.vocabulary import Vocabulary
from splitbrain.spec.inspection.annotations import signature_of
from splitbrain.spec.protocol import Handler, Outcome
from splitbrain.spec.roles import belongs, roles_of
from splitbrain.spec.signatures import takes_model


def expect(cx: Context, value: Value, cls: type | None, what: str) -> RecordValue:
    """Return a value if it is a record of this class. Otherwise raise RefusedError."""
    if isinstance(value, RecordValue) and cls in (None, value.cls):
        return value
    if isinstance(value, Unknown):
        raise RefusedError(value.origin or cx.location, f"{what} depends on an untranslated value")
    expected = f"a {cls.__name__}" if cls else "made with attrs.frozen"
    raise RefusedError(cx.location, f"{what} is not {expected}")


def kind_of(cx: Context, process: Expr) -> str:
    """Fork on the kind of a process."""
    *kinds, last = cx.processes.kinds
    return next((k for k in kinds if cx.branch(cx.processes.has_kind(process, k))), last)


def is_enabled(interpreter: Interpreter, handler: Handler, state: RecordValue) -> bool:
    """Fork on the guard of a handler."""
    if handler.when is None:
        return True
    interpreter.cx.location = location_of(getattr(type(interpreter.model.instance), handler.name))
    arguments = [interpreter.model, state] if takes_model(handler.when) else [state]
    enabled = interpreter.call(interpreter.load(handler.when), arguments, {})
    return operators.is_true(interpreter.cx, enabled)


def reply_of(interpreter: Interpreter, states: Vocabulary, handler: Handler, peer: Expr) -> Value:
    """Return a peer's reply to a poll or meeting. The path ends if it has none."""
    cx = interpreter.cx
    cls = states.roles[kind_of(cx, peer)]
    model = type(interpreter.model.instance)
    roles = roles_of(model, handler.reply) if handler.reply else handler.met
    if not belongs(cls, roles):
        raise DeadEndError
    state = states.state(cx, cls, peer)
    reply = interpreter.call_hook(handler.reply, state) if handler.reply else state
    if cx.branch(operators.identical(cx, reply, None)):
        raise DeadEndError
    return reply


def poll_replies(
    interpreter: Interpreter,
    states: Vocabulary,
    handler: Handler,
    poller: RecordValue,
    is_heard: Callable[[Expr], Expr],
) -> Replies:
    """Return the replies of the peers that are heard, as the handler of a poll gets them."""
    cx = interpreter.cx

    def pair(peer: Term) -> tuple[Value, ...]:
        reply = reply_of(interpreter, states, handler, peer.expr)
        if handler.select:
            reply = interpreter.call_hook(handler.select, poller, peer, reply)
            if cx.branch(operators.identical(cx, reply, None)):
                return ()
        return ((peer, reply),)

    return Replies(bags.transform(cx, bags.processes_where(cx, is_heard), pair))


def partner_outcomes(
    interpreter: Interpreter, handler: Handler, outcome: RecordValue
) -> Iterator[RecordValue]:
    """Yield the outcome for the partner of a meeting, if there is one. Raises RefusedError."""
    for name, result in outcome.fields["others"].items():
        method = getattr(interpreter.model.instance, handler.name)
        parameters = list(signature_of(method).parameters)
        if handler.kind != "meet" or handler.reply or name != parameters[1]:
            raise RefusedError(interpreter.cx.location, f"{handler.name} cannot change {name}")
        if operators.class_of(result) is not Outcome:
            result = RecordValue(Outcome, {**outcome.fields, "state": result, "sends": ()})
        yield result


def view_of(interpreter: Interpreter, states: Vocabulary, process: Expr) -> RecordValue:
    """Return the view of a process."""
    cx = interpreter.cx
    cx.in_view = cx.in_goal
    state = states.state(cx, states.roles[kind_of(cx, process)], process)
    shown = expect(cx, interpreter.call_hook("view", state), None, "the view")
    fields = shown.fields
    stored = tuple(state.fields.values())
    bags.check_hashable(cx, *(each for each in fields.values() if not is_one_of(each, stored)))
    if "up" in fields and not cx.branch(states.up(process)):
        fields = {**fields, "up": False}
    return RecordValue(shown.cls, fields, shown.comparable)
