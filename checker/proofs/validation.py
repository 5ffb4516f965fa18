"""Tests the translation against Python: real initial states, steps and violations must be in it."""

from collections.abc import Callable, Iterable, Sequence
from typing import Any

import z3

from splitbrain.proofs.real_values import MisfitError, RealValues
from splitbrain.proofs.structures import Fact, local_facts, message_fact
from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.encoding import Encoding
from splitbrain.proofs.trusted.logic import NODE, Expr
from splitbrain.proofs.trusted.meaning import field_symbols
from splitbrain.proofs.trusted.obligations import EFFORTS
from splitbrain.proofs.trusted.steps import PEER, SELF, SymbolicStep, SymbolicTransition
from splitbrain.proofs.trusted.vocabulary import Symbol
from splitbrain.proofs.walks import Move, WalkState
from splitbrain.spec.protocol import Envelope
from splitbrain.spec.values import Id

_UNCHANGED = SymbolicTransition(logic.TRUE, {}, ())


def step_of(encoding: Encoding, move: Move) -> SymbolicStep | None:
    """Return the step of the translation that corresponds to a real one."""
    for step in encoding.steps:
        if (step.kind, step.event) != (move.process.kind, move.event):
            continue
        if step.handler is None or move.event in (
            "restart",
            "suspect",
            "trust",
            "terminate",
            "ready",
        ):
            return step
        if move.envelope and step.handler.message is type(move.envelope.message):
            return step
        if move.handler and step.handler.name == move.handler.name:
            return step
    return None


class Validator:
    """Compares real states of a cluster with these processes to the translation."""

    def __init__(self, encoding: Encoding, processes: Sequence[Id]) -> None:
        self._encoding = encoding
        # In a new context, the solver's answers do not depend on earlier queries of this process.
        self._context = z3.Context()
        #: Whether the solver has left the last question open, which then counts as a difference.
        self.has_given_up = False
        known = encoding.processes
        self._nodes = {
            id: known.term(id) if known.always_exists(id) else logic.constant(f"real{at}", NODE)
            for at, id in enumerate(processes)
        }
        self._group = [term for id, term in self._nodes.items() if id.kind == known.group]
        self._values = RealValues(self._nodes, encoding.numbers)
        nodes = [logic.NO_NODE, *self._nodes.values()]
        x = logic.constant("x", NODE)
        self._cluster = z3.And(
            encoding.constants(),
            z3.Distinct(*nodes),
            z3.ForAll([x], z3.Or([x == each for each in nodes])),
            len(self._group) == logic.NODES,
            *(logic.place(self._nodes[id]) == at for at, id in enumerate(sorted(processes))),
        )

    def allows_initial(self, state: WalkState) -> bool:
        """Whether the translation has this initial state."""
        return self._is_possible(state, lambda: [self._encoding.initial, *self._sent(state.sent)])

    def detects_violation(self, state: WalkState) -> bool:
        """Whether the goal is false in a state."""
        return self._is_possible(state, lambda: [z3.Not(self._encoding.goal)])

    def allows(self, move: Move) -> bool:
        """Whether the translation has this step."""
        step = step_of(self._encoding, move)
        return step is not None and self._is_possible(move.before, lambda: self._takes(step, move))

    def _takes(self, step: SymbolicStep, move: Move) -> list[Expr]:
        """Return the formulas that some transition has the effect of a real step."""
        given = [self._nodes[move.process] == SELF, self._nodes[move.peer or move.process] == PEER]
        delivered = [message_fact(self._encoding, move.envelope)] if move.envelope else []
        given += [
            self._relation(each, delivered) for each in self._encoding.vocabulary.sent.values()
        ]
        involved = [local for local in move.after.locals if local.id in (move.process, move.peer)]
        effect = z3.And(
            *self._describe(involved, move.after.down),
            *self._histories(move.after),
            *self._sent(move.effect.sends),
        )
        options = []
        # The translation omits paths that change nothing.
        for transition in (_UNCHANGED, *step.transitions):
            are_majorities = [
                2 * z3.Sum([z3.If(members.contains(x), 1, 0) for x in self._group]) > logic.NODES
                for members in transition.majorities
            ]
            options.append(z3.And(transition.guard, transition.after(effect), *are_majorities))
        return [*given, z3.Or(options)]

    def _is_possible(self, state: WalkState, formulas: Callable[[], list[Expr]]) -> bool:
        """Whether formulas can hold in a state."""
        self._values = RealValues(self._nodes, self._encoding.numbers)
        try:
            facts = [
                *self._describe(state.locals, state.down),
                *self._histories(state),
                *formulas(),
            ]
        except MisfitError:
            return False
        facts += self._values.number_facts()
        # With tuples, matching can make new terms without end, and so never reach a model.
        for matches in (False, True):
            solver = z3.SimpleSolver(ctx=self._context)
            solver.set(rlimit=EFFORTS[-1], ctrl_c=False, ematching=matches)
            solver.add(z3.And(self._cluster, *facts).translate(self._context))
            answer = solver.check()
            self.has_given_up = answer == z3.unknown
            if not self.has_given_up:
                break
        return bool(answer == z3.sat)

    def _describe(self, locals_: Iterable[Any], down: frozenset[Id]) -> list[Expr]:
        """Return the formulas that some processes have exactly these local states."""
        vocabulary = self._encoding.vocabulary
        formulas = []
        for local in locals_:
            facts = local_facts(self._encoding, local, local.id not in down)
            owner = self._nodes[local.id]
            for symbol in field_symbols(self._encoding, local.id.kind).values():
                if symbol.result is None:
                    formulas.append(self._relation(symbol, facts, owner))
            for name, _, value in facts:
                if shape := vocabulary.symbols[name].result:
                    formulas.append(
                        vocabulary.symbols[name](owner) == self._values.term(shape, value)
                    )
        return formulas

    def _histories(self, state: WalkState) -> list[Expr]:
        """Return the formulas that the history variables have exactly these elements."""
        formulas = []
        for history, elements in zip(self._encoding.histories, state.history, strict=True):
            facts: list[Fact] = [(history.symbol.name, (each,), True) for each in elements]
            formulas.append(self._relation(history.symbol, sorted(facts, key=repr)))
        return formulas

    def _sent(self, envelopes: Iterable[Envelope]) -> list[Expr]:
        """Return the formulas that these messages are in the network."""
        vocabulary = self._encoding.vocabulary
        formulas = []
        for envelope in envelopes:
            if symbol := vocabulary.sent.get(type(envelope.message)):
                _, row, _ = message_fact(self._encoding, envelope)
                formulas.append(symbol(*map(self._values.term, symbol.arguments, row)))
        return formulas

    def _relation(self, symbol: Symbol, facts: list[Fact], owner: Expr | None = None) -> Expr:
        """Return the formula that a relation has exactly these rows, for one process or for all."""
        skipped = 0 if owner is None else 1
        parameters = symbol.parameters[skipped:]
        shapes = symbol.arguments[skipped:]
        rows = [
            map(self._values.term, shapes, row[skipped:])
            for name, row, _ in facts
            if name == symbol.name
        ]
        is_row = logic.disjunction(
            z3.And([a == b for a, b in zip(parameters, row, strict=True)]) for row in rows
        )
        return z3.ForAll(parameters, symbol(*[owner][:skipped], *parameters) == is_row)
