"""Decides an @at_rest property for one size, and has the function that accepts that proof.

The property holds after every run if it is true in every quiescent state, reachable or not. In such a
state no timeout, poll or report of the failure detector has an effect. Deliveries and meetings have
none either, but omitting that condition only admits more states.
"""

from collections.abc import Callable, Iterator
from functools import partial
from itertools import combinations, count, permutations
from typing import Literal, NamedTuple

import attrs
import z3

from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.audit import Audit
from splitbrain.proofs.trusted.beginnings import KnownBeginnings, roles_of_kinds
from splitbrain.proofs.trusted.coverage import (
    check_property,
    check_records,
    covered_handlers,
    message_classes,
)
from splitbrain.proofs.trusted.goal import encode_goal, may_hold_for
from splitbrain.proofs.trusted.idleness import SPONTANEOUS, HandlerEncoder, IdlePath, answers, link
from splitbrain.proofs.trusted.interpreter import Interpreter
from splitbrain.proofs.trusted.logic import NO_NODE, NO_NUMBER, NODE, Expr
from splitbrain.proofs.trusted.nested_states import (
    MAX_DEPTH,
    Location,
    NestedStates,
    RecordShape,
    Shape,
    TupleShape,
)
from splitbrain.proofs.trusted.obligations import Answer, SolverRun, discharge
from splitbrain.proofs.trusted.paths import Context, Notes
from splitbrain.proofs.trusted.processes import AllProcesses
from splitbrain.proofs.trusted.receivers import Receivers
from splitbrain.proofs.trusted.shapes import ValueShape
from splitbrain.proofs.trusted.steps import PEER, SELF
from splitbrain.proofs.trusted.vocabulary import FieldLayout, settled
from splitbrain.semantics.calls.handlers import ModelCache
from splitbrain.semantics.calls.links import detector_link
from splitbrain.semantics.environment import Environment
from splitbrain.semantics.property_forms.excuses import as_declared
from splitbrain.spec.properties import Property
from splitbrain.spec.protocol import Handler, Protocol
from splitbrain.spec.roles import belongs
from splitbrain.spec.values import Id

#: The links that can be cut: any, only both directions together, or only all those between sides.
CutLinks = Literal["any", "two-way", "sides"]
_RUNS = (SolverRun(20_000_000), SolverRun(200_000_000))


class Activity(NamedTuple):
    """A handler at a process. `peer` is the subject of a report."""

    handler: Handler
    process: Id
    peer: Id | None


@attrs.frozen(eq=False)
class RestEncoding:
    """Formulas about one state of a cluster of a given size."""

    processes: AllProcesses
    states: NestedStates
    receivers: Receivers
    numbers: dict[int, Expr]
    #: They hold in every reachable state.
    axioms: list[Expr]
    #: Each holds if its activity has no effect, or cannot occur.
    idle: dict[Activity, Expr]
    #: It holds if the property is false in the state, and not excused by its faults.
    violation: Expr
    notes: Notes


class RestVerification(NamedTuple):
    """The solver's answer to `query`. The property is proved if and only if it is "unsat"."""

    answer: Answer
    cut_links: CutLinks
    query: list[Expr]


def verify_rest(
    encoding: RestEncoding, environment: Environment, interrupt: Callable[[], None]
) -> RestVerification:
    """Look for a violation with any links cut, and then only with the partitions of a fault model."""
    context = z3.Context()
    attempts: tuple[CutLinks, ...] = ("any", _cut_links(environment))
    for cut_links in dict.fromkeys(attempts):
        links = _link_constraints(encoding.processes, cut_links)
        query = [*encoding.axioms, *links, *encoding.idle.values(), encoding.violation]
        answer, _ = discharge([query], context, interrupt, _RUNS)
        if answer == "unsat":
            break
    return RestVerification(answer, cut_links, query)


def _cut_links(environment: Environment) -> CutLinks:
    """The budget is ignored, so that a proof always covers partitions."""
    shapes = set(environment.cuts)
    if shapes <= {"symmetric"} and isinstance(environment.budget.partitions, int):
        return "sides"
    return "two-way" if shapes <= {"symmetric", "intersecting", "star"} else "any"


def _link_constraints(processes: AllProcesses, cut_links: CutLinks) -> Iterator[Expr]:
    terms = list(map(processes.term, processes.fixed))
    if cut_links != "any":
        yield from (link(a, b) == link(b, a) for a, b in combinations(terms, 2))
    if cut_links == "sides":
        for a, b, c in permutations(terms, 3):
            yield z3.Implies(z3.And(link(a, b), link(b, c)), link(a, c))


def encode_rest(
    model: Protocol,
    prop: Property,
    environment: Environment,
    interrupt: Callable[[], None] = lambda: None,
) -> RestEncoding:
    """Translate a model of its given size, and an @at_rest property. Raises RefusedError."""
    check_property(prop, "at_rest")
    audit = Audit(model)
    audit.check_property(prop)
    table = covered_handlers(model)
    cache = ModelCache(model)
    processes = AllProcesses(cache.ids[0].kind, cache.ids)
    roles = roles_of_kinds(cache)
    check_records(audit, (*roles.values(), *message_classes(table)))
    receivers = Receivers(roles, table)

    def translate(layout: FieldLayout) -> RestEncoding | None:
        cx = Context(processes, interrupt, is_extended=True)
        interpreter = Interpreter(cx, audit, model)
        states = NestedStates(roles, layout, audit)
        beginnings = KnownBeginnings(interpreter, states, cache)
        beginnings.check_writes(receivers)
        encoder = HandlerEncoder(interpreter, states, receivers)
        paths = {
            (handler, kind): encoder.encode(handler, kind)
            for handler in table
            for kind, cls in roles.items()
            if belongs(cls, handler.roles) and not layout.changed
        }
        if layout.changed:
            return None
        grounder = _Grounder(processes, states, table, environment)
        idle = grounder.idle(paths)
        known = [grounder.expanded(fact) for fact in beginnings.facts(encoder.written)]
        witnesses, is_false = logic.refute(encode_goal(interpreter, states, prop))
        violation = z3.And(
            grounder.expanded(is_false),
            *grounder.closure(witnesses),
            *map(
                grounder.expanded, _required_faults(interpreter, states, as_declared(prop, model))
            ),
        )
        axioms = [*grounder.axioms(cx.numbers), *known]
        return RestEncoding(
            processes, states, receivers, cx.numbers, axioms, idle, violation, cx.notes
        )

    return settled(type(model), translate)


def _required_faults(
    interpreter: Interpreter, states: NestedStates, prop: Property
) -> Iterator[Expr]:
    """Yield the conditions on the faults under which a property must be true."""
    processes = interpreter.cx.processes
    terms = list(map(processes.term, processes.fixed))
    quorum = prop.excuse.quorum if prop.excuse else None
    if prop.healed or (quorum and quorum.needs_all):
        yield from (link(a, b) for a, b in permutations(terms, 2))
    for group in quorum.groups if quorum else ():
        members = list(map(processes.term, group.members))
        sides = []
        for member in members:
            peers = [answers(states, member, peer, None) for peer in members if not peer.eq(member)]
            size = z3.Sum([1, *(z3.If(is_peer, 1, 0) for is_peer in peers)])
            sides.append(z3.And(states.up(member), size >= group.needed))
        if quorum and not quorum.needs_all:
            sides.append(_sides_conflict(interpreter, states, prop.declared, terms))
        yield z3.Or(sides)


def _sides_conflict(
    interpreter: Interpreter, states: NestedStates, prop: Property, terms: list[Expr]
) -> Expr:
    """Return the formula that there are several sides, and the property may be true of each alone."""

    def is_on_side(member: Expr, process: Expr) -> Expr:
        is_linked = z3.And(process != NO_NODE, link(member, process), link(process, member))
        return z3.Or(process == member, is_linked)

    pairs = permutations(terms, 2)
    is_split = z3.Or([z3.And(states.up(a), states.up(b), z3.Not(link(a, b))) for a, b in pairs])
    each_side = [
        z3.Implies(
            states.up(member), may_hold_for(interpreter, states, prop, partial(is_on_side, member))
        )
        for member in terms
    ]
    return z3.And(is_split, *each_side)


class _Grounder:
    """Writes formulas out for each process, without quantifiers over processes."""

    def __init__(
        self,
        processes: AllProcesses,
        states: NestedStates,
        table: list[Handler],
        environment: Environment,
    ) -> None:
        self._processes = processes
        self._states = states
        self._detector = detector_link(table)
        self._has_detector = environment.detector != "none"
        self._nodes = [NO_NODE, *map(processes.term, processes.fixed)]
        self._serial = count()
        #: Expansions by the id of the formula, which is kept so that its id stays in use.
        self._expanded: dict[int, tuple[Expr, Expr]] = {}

    def idle(self, paths: dict[tuple[Handler, str], list[IdlePath]]) -> dict[Activity, Expr]:
        """Return the condition of each activity that must have no effect in a quiescent state."""
        found = {}
        reported = set()
        for (handler, kind), cases in paths.items():
            if handler.kind in ("suspect", "trust"):
                # Only the first handler of a role receives a report.
                if not self._has_detector or (handler.kind, kind) in reported:
                    continue
                reported.add((handler.kind, kind))
            elif handler.kind not in SPONTANEOUS:
                continue
            formula = logic.merged_disjunction([*map(self.expanded, c.conditions)] for c in cases)
            variables = {each.get_id(): each for case in cases for each in case.variables}
            for activity in self._activities(handler, kind):
                found[activity] = self._instance(activity, formula, list(variables.values()))
        return found

    def _activities(self, handler: Handler, kind: str) -> list[Activity]:
        ids = self._processes.fixed
        if handler.kind in ("timeout", "poll"):
            return [Activity(handler, id, None) for id in ids if id.kind == kind]
        return [Activity(handler, id, peer) for id, peer in permutations(ids, 2) if id.kind == kind]

    def _instance(self, activity: Activity, formula: Expr, variables: list[Expr]) -> Expr:
        process = self._processes.term(activity.process)
        peer = self._processes.term(activity.peer or activity.process)
        # Each activity has its own values for the choices that the translation leaves open.
        own = [logic.constant(f"chosen{next(self._serial)}", each.sort()) for each in variables]
        pairs = [(SELF, process), (PEER, peer), *zip(variables, own, strict=True)]
        is_due = [self._states.up(process)]
        # If the model leaves the detector's link open, only reports that both links give count.
        if activity.handler.kind == "suspect":
            needed = self._detector or "incoming"
            is_due.append(z3.Not(answers(self._states, process, peer, needed)))
        if activity.handler.kind == "trust":
            is_due.append(answers(self._states, process, peer, self._detector))
        is_idle = z3.And(logic.substitute(formula, pairs), *self.closure(own))
        return z3.Implies(z3.And(is_due), is_idle)

    def closure(self, terms: list[Expr]) -> list[Expr]:
        """Return the facts that each term for a process is one of the cluster, or None."""
        nodes = [term for term in terms if term.sort() == NODE]
        return [z3.Or([term == each for each in self._nodes]) for term in nodes]

    def expanded(self, formula: Expr) -> Expr:
        """Replace each quantifier over processes by its instances."""
        if formula.get_id() not in self._expanded:
            self._expanded[formula.get_id()] = formula, self._expand(formula)
        return self._expanded[formula.get_id()][1]

    def _expand(self, formula: Expr) -> Expr:
        if not logic.has_quantifier(formula):
            return formula
        if not z3.is_quantifier(formula):
            return formula.update(*(self.expanded(child) for child in formula.children()))
        variables, body = logic.open_quantifier(formula, f"opened{formula.get_id()}")
        body = self.expanded(body)
        join = z3.And if formula.is_forall() else z3.Or
        for variable in variables:
            if variable.sort() == NODE:
                body = join([logic.substitute(body, [(variable, each)]) for each in self._nodes])
        others = [variable for variable in variables if variable.sort() != NODE]
        bind = z3.ForAll if formula.is_forall() else z3.Exists
        return bind(others, body) if others else body

    def axioms(self, numbers: dict[int, Expr]) -> Iterator[Expr]:
        """Yield the facts about the processes, the numbers and the values of fields."""
        processes = self._processes
        yield processes.distinctness()
        yield logic.distinct_ranks()
        for value, constant in numbers.items():
            yield z3.And(constant != NO_NUMBER, logic.rank(constant) == value)
        for at, id in enumerate(sorted(processes.fixed)):
            process = processes.term(id)
            yield logic.place(process) == at
            parts = self._states.stored_parts(self._states.roles[id.kind], process)
            for shape, location in parts.values():
                yield from self._typing(shape, location)

    def _typing(self, shape: Shape, location: Location) -> Iterator[Expr]:
        """Yield facts about the single values at a location. Those in sets are left open."""
        if len(location.path) > MAX_DEPTH:
            return
        if isinstance(shape, ValueShape):
            term = location.value(shape.sort)
            yield shape.constraint(term)
            yield from self.closure([term])
        elif isinstance(shape, RecordShape):
            for name, field in self._states.fields(shape.cls).items():
                yield from self._typing(field, location.part(name))
        elif isinstance(shape, TupleShape):
            for at, part in enumerate(shape.parts):
                yield from self._typing(part, location.part(at))
