"""Tests the translation against Python: what has no effect in a real state must be idle in it."""

from collections.abc import Iterable, Iterator
from itertools import permutations
from typing import Any

import z3

from splitbrain.errors import CallError
from splitbrain.proofs.real_values import MisfitError, RealValues
from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.idleness import link
from splitbrain.proofs.trusted.logic import Expr
from splitbrain.proofs.trusted.nested_states import (
    INDEX,
    MAX_DEPTH,
    Location,
    RecordShape,
    SetShape,
    Shape,
)
from splitbrain.proofs.trusted.obligations import EFFORTS
from splitbrain.proofs.trusted.quiescence import Activity, RestEncoding
from splitbrain.proofs.trusted.shapes import ValueShape
from splitbrain.semantics.state import ClusterState
from splitbrain.semantics.storage import memory
from splitbrain.semantics.system import System


class RestValidator:
    """Compares states of a system, in which no process is paused, with the translation."""

    def __init__(self, encoding: RestEncoding, system: System) -> None:
        self._encoding = encoding
        self._system = system
        #: Whether the solver has left the last question open, which then counts as a difference.
        self.has_given_up = False
        self._nodes = {id: encoding.processes.term(id) for id in encoding.processes.fixed}
        self._values = RealValues(self._nodes, encoding.numbers)
        self._solver = z3.SimpleSolver()
        self._solver.set(rlimit=EFFORTS[-1], ctrl_c=False)
        self._solver.add(*encoding.axioms)
        self._is_violated = z3.FreshBool()
        self._solver.add(z3.Implies(self._is_violated, encoding.violation))
        self._is_idle = {activity: z3.FreshBool() for activity in encoding.idle}
        for activity, formula in encoding.idle.items():
            self._solver.add(z3.Implies(self._is_idle[activity], formula))

    def idle_activities(self, state: ClusterState) -> list[Activity]:
        """Return those that have no effect in Python. There are none if a handler raises."""
        try:
            moves = self._system.spontaneous(state, limited=False)
        except CallError:
            return []
        # As in the translation, a step that only sends messages is idle.
        actions = [action for action, after in moves if _memories(after) != _memories(state)]
        acting = {(action.kind, action.name, action.process, action.peer) for action in actions}
        idle = []
        for activity in self._is_idle:
            handler, process, peer = activity
            name = handler.kind if peer else handler.name
            if (handler.kind, name, process, peer) not in acting:
                idle.append(activity)
        return idle

    def allows_idle(self, state: ClusterState, activities: Iterable[Activity]) -> bool:
        """Whether the translation has a state, and lets these activities be idle in it."""
        return self._is_possible(state, [self._is_idle[activity] for activity in activities])

    def detects_violation(self, state: ClusterState) -> bool:
        """Whether the translation lets the property be violated in a state."""
        return self._is_possible(state, [self._is_violated])

    def _is_possible(self, state: ClusterState, assumptions: list[Expr]) -> bool:
        self._values = RealValues(self._nodes, self._encoding.numbers)
        try:
            facts = list(self._describe(state))
        except MisfitError:
            return False
        self._solver.push()
        self._solver.add(z3.And(*facts, *self._values.number_facts()))
        answer = self._solver.check(*assumptions)
        self._solver.pop()
        self.has_given_up = answer == z3.unknown
        return bool(answer == z3.sat)

    def _describe(self, state: ClusterState) -> Iterator[Expr]:
        states = self._encoding.states
        for pair in permutations(self._nodes, 2):
            yield link(*map(self._nodes.get, pair)) == (pair not in state.world.blocked)
        for local in map(memory, state.locals):
            process = self._nodes[local.id]
            yield states.up(process) == (local.id not in state.world.down)
            if type(local) is not states.roles[local.id.kind]:
                raise MisfitError
            for name, (shape, location) in states.stored_parts(type(local), process).items():
                yield from self._facts(shape, location, getattr(local, name))

    def _facts(self, shape: Shape, location: Location, value: Any) -> Iterator[Expr]:
        """Yield the formulas that a location has exactly this value. Raises MisfitError."""
        if len(location.path) > MAX_DEPTH:
            return
        if isinstance(shape, ValueShape):
            yield location.value(shape.sort) == self._values.term(shape, value)
            return
        if shape.optional:
            yield location.is_present() == (value is not None)
            if value is None:
                return
        if isinstance(shape, RecordShape):
            if type(value) is not shape.cls:
                raise MisfitError
            for name, field in self._encoding.states.fields(shape.cls).items():
                yield from self._facts(field, location.part(name), getattr(value, name))
        elif isinstance(shape, SetShape):
            if type(value) is not frozenset:
                raise MisfitError
            yield from self._elements(shape.element, location, sorted(value, key=repr))
        else:
            if type(value) is not tuple or len(value) != len(shape.parts):
                raise MisfitError
            for at, part in enumerate(shape.parts):
                yield from self._facts(part, location.part(at), value[at])

    def _elements(self, shape: Shape, location: Location, elements: list[Any]) -> Iterator[Expr]:
        if isinstance(shape, ValueShape):
            terms = [self._values.term(shape, each) for each in elements]
            sort = shape.sort
        else:
            terms = [z3.IntVal(at) for at in range(len(elements))]
            sort = INDEX
            for index, element in zip(terms, elements, strict=True):
                yield from self._facts(shape, location.element(index), element)
        variable = logic.constant("element", sort)
        is_listed = logic.disjunction(variable == term for term in terms)
        yield z3.ForAll([variable], location.contains(variable) == is_listed)


def _memories(state: ClusterState) -> list[Any]:
    return [memory(local) for local in state.locals]
