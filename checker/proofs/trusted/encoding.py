"""Translates a model to a first-order transition system over any number of processes."""

from collections import Counter
from collections.abc import Callable, Iterator

import attrs
import z3

from splitbrain.proofs.trusted import bags, logic, operators
from splitbrain.proofs.trusted.audit import Audit
from splitbrain.proofs.trusted.coverage import (
    check_property,
    check_records,
    covered_handlers,
    message_classes,
)
from splitbrain.proofs.trusted.events import expect, kind_of
from splitbrain.proofs.trusted.goal import encode_goal
from splitbrain.proofs.trusted.histories import History, encode_history
from splitbrain.proofs.trusted.interpreter import Interpreter
from splitbrain.proofs.trusted.logic import NO_NODE, NO_NUMBER, NODE, NUMBER, Expr
from splitbrain.proofs.trusted.paths import Context, Notes
from splitbrain.proofs.trusted.processes import Processes
from splitbrain.proofs.trusted.receivers import Receivers
from splitbrain.proofs.trusted.refusal import RefusedError
from splitbrain.proofs.trusted.source import location_of
from splitbrain.proofs.trusted.steps import (
    MajorityTally,
    StepEncoder,
    SymbolicStep,
    one_of,
    sent_messages,
)
from splitbrain.proofs.trusted.values import Term, Value
from splitbrain.proofs.trusted.vocabulary import FieldLayout, Symbol, Vocabulary, settled
from splitbrain.semantics.calls.handlers import ModelCache
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Cluster, Envelope, Handler, Protocol
from splitbrain.spec.roles import belongs
from splitbrain.spec.values import Id


@attrs.frozen(eq=False)
class Encoding:
    """A transition system that includes every run of a model, and a formula that implies a property.

    numbers: the constants for integers.
    """

    processes: Processes
    vocabulary: Vocabulary
    receivers: Receivers
    numbers: dict[int, Expr]
    initial: Expr
    steps: tuple[SymbolicStep, ...]
    tallies: dict[str, MajorityTally]
    histories: tuple[History, ...]
    goal: Expr
    notes: Notes

    def axioms(self) -> list[Expr]:
        """Return the facts about the sorts and the history variables, which hold in every state."""
        x, y = (logic.constant(name, NODE) for name in "xy")
        t = logic.constant("t", NUMBER)
        owns = logic.owns
        found = [
            logic.distinct_ranks(),
            z3.ForAll([x, y], z3.Implies(logic.place(x) == logic.place(y), x == y)),
            z3.ForAll([x, y, t], z3.Implies(z3.And(owns(x, t), owns(y, t)), x == y)),
            *(symbol.typing() for symbol in self.vocabulary.symbols.values()),
        ]
        for tally in self.tallies.values():
            *key, member = tally.by.parameters
            in_group = self.processes.has_kind(member, self.processes.group)
            is_recorded = z3.Implies(tally.by(*key, member), z3.And(tally.won(*key), in_group))
            found.append(z3.ForAll([*key, member], is_recorded))
        return [axiom for axiom in found if not axiom.eq(logic.TRUE)]

    def constants(self) -> Expr:
        """Return the facts about `nodes` and the constants."""
        numbers = [z3.And(c != NO_NUMBER, logic.rank(c) == n) for n, c in self.numbers.items()]
        return z3.And(logic.NODES >= logic.LEAST_NODES, self.processes.distinctness(), *numbers)


def encode(
    model: Protocol,
    prop: Property,
    write_back: bool,
    interrupt: Callable[[], None] = lambda: None,
    *,
    is_extended: bool = False,
) -> Encoding:
    """Translate a model and one of its invariants. Raises RefusedError.

    interrupt, is_extended: see `Context`.
    """
    check_property(prop, allows_histories=is_extended)
    audit = Audit(model)
    audit.check_property(prop)
    table = covered_handlers(model)
    processes = _find_processes(model, audit)
    roles = _find_roles(model)
    messages = message_classes(table)
    receivers = Receivers(roles, table)
    check_records(audit, (*roles.values(), *messages))

    def translate(layout: FieldLayout) -> Encoding | None:
        cx = Context(processes, interrupt, is_extended=is_extended)
        interpreter = Interpreter(cx, audit, model)
        vocabulary = Vocabulary(roles, messages, layout, write_back, is_extended=is_extended)
        encoder = StepEncoder(interpreter, vocabulary, receivers)
        steps = tuple(encoder.encode(*event) for event in _events(roles, table, write_back))
        initial = _encode_initial(interpreter, vocabulary, receivers)
        if layout.changed:
            return None
        histories = tuple(encode_history(interpreter, vocabulary, fold) for fold in prop.folds)
        if layout.changed:
            return None
        for history in histories:
            initial = z3.And(initial, history.initial())
            steps = tuple(map(history.recorded_in, steps))
        goal = encode_goal(interpreter, vocabulary, prop, [each.symbol for each in histories])
        cx.number(0)
        tallies = encoder.tallies
        return Encoding(
            processes,
            vocabulary,
            receivers,
            cx.numbers,
            initial,
            steps,
            tallies,
            histories,
            goal,
            cx.notes,
        )

    return settled(type(model), translate)


def _events(
    roles: dict[str, type], table: list[Handler], write_back: bool
) -> Iterator[tuple[str, str, str, Handler | None]]:
    """Yield a unique name, the event, the kind of process and the handler of each step."""
    uses: Counter[str] = Counter()
    for kind, cls in roles.items():
        events: list[tuple[str, Handler | None]]
        events = [(handler.kind, handler) for handler in table if belongs(cls, handler.roles)]
        if all(event != "restart" for event, _ in events):
            events.append(("restart", None))
        events += [("crash", None), ("flush", None)] if write_back else [("crash", None)]
        for event, handler in events:
            name = handler.name if handler else event
            uses[name] += 1
            yield name if uses[name] == 1 else f"{name}.v{uses[name]}", event, kind, handler


def _find_processes(model: Protocol, audit: Audit) -> Processes:
    """Find the group that `nodes` counts, and verify that `processes` has this form for any size."""
    real = model.processes()
    for group in dict.fromkeys(id.kind for id in real):
        processes = Processes(group, tuple(id for id in real if id.kind != group))
        if _describes(processes, Interpreter(Context(processes, lambda: None), audit, model)):
            return processes
    raise RefusedError(
        location_of(type(model).processes),
        "processes() must return ids(kind, self.nodes), and fixed processes of other kinds",
    )


def _describes(processes: Processes, interpreter: Interpreter) -> bool:
    cx = interpreter.cx
    paths = cx.explore(
        lambda: bags.as_bag(bags.elements_of(cx, interpreter.call_hook("processes")))
    )
    if len(paths) != 1 or paths[0][0].conditions or not (paths[0][0].exact and paths[0][1].exact):
        return False
    fixed = []
    groups = 0
    for item in paths[0][1].items:
        if type(item.value) is Id and item.condition.eq(logic.TRUE):
            fixed.append(item.value)
        elif len(item.variables) == 1 and isinstance(item.value, Term):
            (process,) = item.variables
            is_group = item.condition.eq(processes.has_kind(process, processes.group))
            if not (is_group and item.value.expr.eq(process)):
                return False
            groups += 1
        else:
            return False
    is_named = all(kind.isidentifier() for kind in processes.kinds)
    return is_named and groups == 1 and sorted(fixed) == sorted(processes.fixed)


def _find_roles(model: Protocol) -> dict[str, type]:
    """Return the class of state of each kind. `_encode_initial` verifies it for any size."""
    return {state.id.kind: type(state) for state in ModelCache(model).beginnings.locals()}


def _encode_initial(interpreter: Interpreter, vocabulary: Vocabulary, receivers: Receivers) -> Expr:
    """Return a formula that holds in every initial state."""
    cx = interpreter.cx
    process = logic.constant("process", NODE)

    def describe(state: Value) -> tuple[Value, ...]:
        state = expect(cx, state, None, "an initial state")
        owner = bags.process_term(cx, operators.narrow(cx, state.fields.get("id")))
        if owner is None or state.cls is not vocabulary.roles[kind_of(cx, owner)]:
            raise RefusedError(cx.location, "each kind of process must have one class of state")
        facts = [owner == process]
        for name, symbol in vocabulary.memory[state.cls].items():
            content = vocabulary.content(cx, (state.cls, name), symbol, state.fields[name])
            rest = symbol.parameters[1:]
            for copy in filter(None, (symbol, vocabulary.disk[state.cls].get(name))):
                facts.append(logic.forall(rest, copy(process, *rest) == content))
        return (Term(logic.conjunction(facts), bool),)

    def run() -> Expr:
        states, envelopes = _initial_cluster(interpreter)
        described = bags.any_item(bags.transform(cx, states, describe), lambda fact: fact.expr)
        is_initial = z3.Implies(process != NO_NODE, z3.And(vocabulary.up(process), described))
        facts = [z3.ForAll([process], is_initial)]
        in_flight = sent_messages(cx, vocabulary, receivers, envelopes)
        for symbol in _global_relations(vocabulary):
            allowed = in_flight.get(symbol, logic.FALSE)
            facts.append(z3.ForAll(symbol.parameters, symbol(*symbol.parameters) == allowed))
        return logic.conjunction(facts)

    return logic.disjunction(z3.And(path.condition, facts) for path, facts in cx.explore(run))


def _global_relations(vocabulary: Vocabulary) -> list[Symbol]:
    """Return the relations that are not fields: the messages and the history variables."""
    fields = [*vocabulary.memory.values(), *vocabulary.disk.values()]
    others = {vocabulary.up, *(symbol for each in fields for symbol in each.values())}
    return [symbol for symbol in vocabulary.symbols.values() if symbol not in others]


def _initial_cluster(interpreter: Interpreter) -> tuple[bags.Elements, Value]:
    """Return the possible initial local states, and the envelopes in flight."""
    cx = interpreter.cx
    if type(interpreter.model.instance).clusters is Protocol.clusters:
        everyone = bags.processes_where(cx, lambda process: process != NO_NODE)
        return bags.transform(
            cx, everyone, lambda x: (one_of(cx, interpreter.call_hook("initial", x)),)
        ), ()
    cluster = expect(cx, one_of(cx, interpreter.call_hook("clusters")), Cluster, "a cluster")

    def with_sender(envelope: Value) -> tuple[Value, ...]:
        source = expect(cx, envelope, Envelope, "an initial message").fields["src"]
        if bags.process_term(cx, operators.narrow(cx, source)) is None:
            raise RefusedError(cx.location, "an initial message must have a known sender")
        return (envelope,)

    envelopes = bags.transform(cx, bags.elements_of(cx, cluster.fields["messages"]), with_sender)
    return bags.elements_of(cx, cluster.fields["states"]), envelopes
