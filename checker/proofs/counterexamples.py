"""Finds small counterexamples to induction, and describes them."""

from collections.abc import Sequence
from functools import cache, partial
from typing import Any

import attrs
import z3

from splitbrain.proofs.grounding import Universe
from splitbrain.proofs.result import Counterexample
from splitbrain.proofs.structures import SolverState
from splitbrain.proofs.trusted.lemmas import label
from splitbrain.proofs.trusted.logic import Expr
from splitbrain.proofs.trusted.obligations import InvariantClaim, Obligation, Obligations
from splitbrain.proofs.trusted.shapes import PROCESS
from splitbrain.proofs.trusted.steps import PEER, SELF, SymbolicTransition
from splitbrain.spec.values import Id

#: The sizes to try: members of the group, and numbers.
SIZES = ((2, 2), (3, 3), (4, 4), (5, 6))
Sizes = Sequence[tuple[int, int]]
_EFFORT = 3_000_000


@attrs.frozen(eq=False)
class ObligationViolation:
    """A state that satisfies the hypotheses of an obligation, and a transition that violates it."""

    obligation: Obligation
    state: SolverState
    transition: SymbolicTransition | None
    formula: Expr


class Finder:
    """Searches for violations with few processes and numbers."""

    def __init__(self, obligations: Obligations) -> None:
        self._obligations = obligations
        self._universe = cache(partial(Universe, obligations.encoding))

    def find(
        self, obligation: Obligation, claims: Sequence[InvariantClaim], sizes: Sizes = SIZES
    ) -> ObligationViolation | None:
        """Return a violation in which the claims hold before the step, if one is found."""
        query = self._obligations.query(obligation, claims)
        for size in sizes:
            solver = z3.SimpleSolver()
            solver.set(rlimit=_EFFORT, ctrl_c=False)
            solver.add(self._universe(*size).restrict(query))
            if solver.check() == z3.sat:
                state = SolverState(self._obligations.encoding, solver.model())
                cases = obligation.cases
                case = next((case for case in cases[:-1] if state.holds(case[1])), cases[-1])
                return ObligationViolation(obligation, state, *case)
        return None


def describe(obligations: Obligations, violation: ObligationViolation) -> Counterexample:
    """Return the event of a violation, and the part of its state that the obligation reads."""
    state = violation.state
    step = violation.obligation.step
    vocabulary = obligations.encoding.vocabulary
    names = obligations.symbols(violation.formula) - {"owns"}
    event = "the initial state"
    if step is not None:
        event = f"{step.event} at {state.value(PROCESS, SELF)}"
        if step.handler and (message := step.handler.message):
            fields = zip(vocabulary.payload[message].items(), step.payload, strict=True)
            payload = ", ".join(
                f"{name}={label(state.value(s, term))}" for (name, s), term in fields
            )
            event = f"{state.value(PROCESS, SELF)} receives {message.__name__}({payload})"
        if step.event in ("deliver", "suspect", "trust", "meet"):
            event += (
                f" {'from' if step.event == 'deliver' else 'with'} {state.value(PROCESS, PEER)}"
            )
    structure = state.structure(names)
    processes: dict[Id, dict[str, Any]] = {id: {} for id in structure.processes}
    relations = []
    for name, (first, *rest), value in structure.facts:
        field = name.partition(".")[2]
        if name.startswith(("sent.", "won.", "by.")):
            relations.append(f"{name}({', '.join(map(label, (first, *rest)))})")
        elif rest:
            processes[first].setdefault(field, []).append(label(rest[0]))
        else:
            processes[first][field] = label(value)
    shown = {
        str(id): {
            k: "{" + ", ".join(v) + "}" if isinstance(v, list) else v for k, v in fields.items()
        }
        for id, fields in processes.items()
    }
    return Counterexample(event, shown, tuple(relations))
