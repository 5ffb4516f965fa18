"""Strengthens the goal with lemmas until it is inductive, and then removes unnecessary ones.

For each counterexample to induction, the search learns a lemma that excludes it. If there is none,
the claim that failed is dropped. Only lemmas on which the goal depends are proved.
"""

from collections.abc import Callable, Sequence
from functools import cache

import attrs
import z3

from splitbrain.proofs.counterexamples import SIZES, Finder, ObligationViolation
from splitbrain.proofs.inference.learner import Learner
from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.lemmas import Lemma
from splitbrain.proofs.trusted.obligations import EFFORTS, InvariantClaim, Obligation, Obligations
from splitbrain.proofs.trusted.steps import SymbolicStep
from splitbrain.traces.wording.scope import amount

#: The number of counterexamples after which the search gives up.
MAX_COUNTEREXAMPLES = 600
_MINIMISING_EFFORT = 40_000
#: The solver's effort to prove an obligation, and then the sizes in which to look for a violation.
_STAGES = ((20_000, SIZES[:2]), (100_000, SIZES[2:3]), (EFFORTS[1], SIZES[3:]), (EFFORTS[2], ()))


@attrs.frozen(eq=False)
class InferenceFailure:
    """The obligation at which the search gave up. `violation` is None if the solver found none."""

    obligation: Obligation
    violation: ObligationViolation | None


class InvariantSearch:
    """The search for one invariant. `report` receives progress, and can raise an exception."""

    def __init__(
        self, obligations: Obligations, learner: Learner, report: Callable[[str], None]
    ) -> None:
        self._obligations = obligations
        self._learner = learner
        self._report = report
        self._obligation = cache(obligations.obligation)
        self._finder = Finder(obligations)
        self._steps = (None, *obligations.encoding.steps)
        self._all_symbols = frozenset({*obligations.encoding.vocabulary.symbols, "owns"})
        self._goal = obligations.claim(None)
        self._claims = [self._goal]
        self._tried: set[Lemma] = set()
        #: For each discharged obligation, the claims that its proof uses.
        self._support: dict[tuple[InvariantClaim, SymbolicStep | None], list[InvariantClaim]] = {}
        self._switch = cache(self._new_switch)
        self._counterexamples = 0

    def run(self) -> list[Lemma] | InferenceFailure:
        """Return the lemmas of an inductive invariant, or the reason for giving up."""
        while obligation := self._next_obligation():
            self._report(
                f"inferring: {amount(len(self._claims) - 1, 'lemmas')},"
                f" {amount(len(self._support), 'obligations')} done"
            )
            failure = self._advance(obligation)
            if failure and (
                obligation.claim is self._goal or self._counterexamples > MAX_COUNTEREXAMPLES
            ):
                return failure
            if failure:
                self._drop(failure)
        self._minimise()
        return [claim.lemma for claim in self._needed() if isinstance(claim.lemma, Lemma)]

    def _needed(self) -> list[InvariantClaim]:
        """Return the claims on which the goal depends so far, nearest first."""
        needed = [self._goal]
        seen = {self._goal}
        for claim in needed:
            for step in self._steps:
                new = [each for each in self._support.get((claim, step), ()) if each not in seen]
                needed += new
                seen.update(new)
        return needed

    def _next_obligation(self) -> Obligation | None:
        for claim in reversed(self._needed()):
            for step in self._steps:
                if (claim, step) not in self._support:
                    if self._obligation(claim, step).cases:
                        return self._obligation(claim, step)
                    self._support[claim, step] = []
        return None

    def _advance(self, obligation: Obligation) -> InferenceFailure | None:
        """Discharge an obligation, or learn a lemma for it. Returns a failure if neither succeeds."""
        violation = None
        attempts = (False, True) if obligation.step else (False,)
        for is_wide in attempts:
            claims = (
                self._claims if is_wide else self._obligations.relevant(obligation, self._claims)
            )
            result = self._solve(obligation, claims)
            if isinstance(result, list):
                self._support[obligation.claim, obligation.step] = result
                return None
            violation = result
            self._counterexamples += 1
            may_learn = obligation.step and self._counterexamples <= MAX_COUNTEREXAMPLES
            if may_learn and violation and self._learn(violation, is_wide):
                return None
        return InferenceFailure(obligation, violation)

    def _learn(self, violation: ObligationViolation, is_wide: bool) -> bool:
        """Add a lemma that excludes a state. Unless `is_wide`, it uses only the step's inputs."""
        scope = self._all_symbols
        if not is_wide:
            read = self._obligations.symbols(violation.formula)
            tallies = {
                name for name in violation.obligation.symbols if name.startswith(("won.", "by."))
            }
            scope &= read | tallies
        lemma = self._learner.learn(violation.state.structure(scope), scope, self._tried)
        if lemma is not None:
            self._tried.add(lemma)
            self._claims.append(self._obligations.claim(lemma))
        return lemma is not None

    def _drop(self, failure: InferenceFailure) -> None:
        claim = failure.obligation.claim
        violation = failure.violation
        if violation and violation.transition:
            # No lemma excludes the state before the step, so none may exclude the state after it.
            names = claim.symbols & self._all_symbols
            self._learner.add_sample(violation.state.structure(names, violation.transition))
        self._claims.remove(claim)
        self._support = {key: used for key, used in self._support.items() if claim not in used}

    def _minimise(self) -> None:
        """Remove each lemma without which all remaining obligations can still be discharged."""
        for claim in reversed(self._needed()[1:]):
            needed = self._needed()
            self._report(f"minimising: {amount(len(needed) - 1, 'lemmas')}")
            others = [each for each in needed if each is not claim]
            support = {}
            for (user, step), used in self._support.items():
                if claim in needed and claim in used and user in others:
                    obligation = self._obligation(user, step)
                    relevant = self._obligations.relevant(obligation, others)
                    answer, solver = self._check(obligation, relevant, _MINIMISING_EFFORT)
                    if answer != z3.unsat:
                        break
                    support[user, step] = self._core(solver, relevant)
            else:
                self._support |= support

    def _solve(
        self, obligation: Obligation, claims: Sequence[InvariantClaim]
    ) -> list[InvariantClaim] | ObligationViolation | None:
        """Return the claims that discharge an obligation, a small violation, or None for neither."""
        for seed, (effort, sizes) in enumerate(_STAGES):
            answer, solver = self._check(obligation, claims, effort, seed)
            if answer == z3.unsat:
                return self._core(solver, claims)
            if violation := self._finder.find(obligation, claims, sizes):
                return violation
        return None

    def _check(
        self, obligation: Obligation, claims: Sequence[InvariantClaim], effort: int, seed: int = 0
    ) -> tuple[z3.CheckSatResult, z3.Solver]:
        claims = claims if obligation.step else ()
        symbols = obligation.symbols.union(*(claim.symbols for claim in claims))
        switches = [self._switch(claim) for claim in claims]
        solver = z3.SimpleSolver()
        solver.set(rlimit=effort, random_seed=seed, ctrl_c=False)
        background = self._obligations.background(symbols)
        solver.add(z3.And(*background, obligation.violation, *(guarded for _, guarded in switches)))
        return solver.check(*(switch for switch, _ in switches)), solver

    def _core(self, solver: z3.Solver, claims: Sequence[InvariantClaim]) -> list[InvariantClaim]:
        core = {switch.get_id() for switch in solver.unsat_core()}
        return [claim for claim in claims if self._switch(claim)[0].get_id() in core]

    def _new_switch(self, claim: InvariantClaim) -> tuple[logic.Expr, logic.Expr]:
        """Return an assumption for the solver, and the formula that it implies the claim."""
        switch = logic.constant(f"claim{self._switch.cache_info().currsize}", logic.BOOL)
        return switch, z3.Implies(switch, claim.formula)
