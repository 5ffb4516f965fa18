"""The proof obligations of an inductive invariant, and the function that accepts its lemmas."""

from collections.abc import Callable, Iterator, Sequence
from itertools import count, product
from typing import Literal, NamedTuple

import attrs
import z3

from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.encoding import Encoding
from splitbrain.proofs.trusted.formulas import WrittenLemma
from splitbrain.proofs.trusted.lemmas import Lemma
from splitbrain.proofs.trusted.logic import NODE, NUMBER, Expr
from splitbrain.proofs.trusted.meaning import formula_of
from splitbrain.proofs.trusted.steps import SELF, SymbolicStep, SymbolicTransition

Answer = Literal["unsat", "sat", "unknown"]
#: The solver's resource limit in each attempt. Unlike time, it does not depend on the machine's load.
EFFORTS = (300_000, 1_000_000, 3_000_000, 10_000_000)


class SolverRun(NamedTuple):
    """The settings of one attempt. With `filters`, Z3 instantiates only terms that seem relevant."""

    effort: int
    filters: bool = True


@attrs.frozen(eq=False)
class InvariantClaim:
    """A formula of the invariant: a lemma, or the goal if `lemma` is None.

    negation: the formula that it is violated by the constants `witnesses`.
    """

    lemma: Lemma | WrittenLemma | None
    formula: Expr
    symbols: frozenset[str]
    witnesses: tuple[Expr, ...]
    negation: Expr


@attrs.frozen(eq=False)
class Obligation:
    """The statement that a step preserves a claim, or that it holds initially if `step` is None."""

    claim: InvariantClaim
    step: SymbolicStep | None
    #: The ways to violate it, each with its transition. All must be impossible.
    cases: tuple[tuple[SymbolicTransition | None, Expr], ...]
    #: The formula that some case occurs.
    violation: Expr
    #: The names of its symbols.
    symbols: frozenset[str]
    #: It says instead that other claims imply this one, in any state.
    is_conclusion: bool = False


@attrs.frozen(eq=False)
class Verification:
    """The result of `verify`."""

    #: Each discharged obligation, with the formulas that the solver found unsatisfiable.
    queries: tuple[tuple[Obligation, list[Expr]], ...]
    #: The first obligation that was not discharged, and the solver's `answer` to it.
    failed: Obligation | None
    answer: Answer


class Obligations:
    """Builds the obligations of one encoding."""

    def __init__(self, encoding: Encoding) -> None:
        self.encoding = encoding
        self._constants = encoding.constants()
        self._names = frozenset({*encoding.vocabulary.symbols, "rank", "place", "owns"})
        self._axioms = [(axiom, self.symbols(axiom)) for axiom in encoding.axioms()]

    def symbols(self, formula: Expr) -> frozenset[str]:
        """Return the names of the uninterpreted functions in a formula."""
        return logic.symbols_in(formula) & self._names

    def claim(self, lemma: Lemma | None) -> InvariantClaim:
        """Return the claim of a lemma, or of the goal. Raises LemmaError."""
        formula = self.encoding.goal if lemma is None else formula_of(lemma, self.encoding)
        return self.claim_that(formula, lemma)

    def claim_that(self, formula: Expr, lemma: Lemma | WrittenLemma | None) -> InvariantClaim:
        """Return the claim of a closed formula."""
        witnesses, negation = logic.refute(formula)
        symbols = logic.functions_in(formula) & self._names
        return InvariantClaim(lemma, formula, symbols, tuple(witnesses), negation)

    def obligation(self, claim: InvariantClaim, step: SymbolicStep | None) -> Obligation:
        """Return the obligation for a claim and a step, or the initial state."""
        cases: list[tuple[SymbolicTransition | None, Expr]] = []
        if step is None:
            cases.append((None, z3.And(self.encoding.initial, claim.negation)))
        if step:
            for transition in step.transitions:
                # The claim held before the step, so a transition that changes none of it preserves it.
                if any(symbol.name in claim.symbols for symbol in transition.updates):
                    violated = transition.after(claim.negation)
                    shared = self._shared_members(claim, transition)
                    cases.append((transition, z3.And(transition.guard, violated, *shared)))
        violation = logic.disjunction(formula for _, formula in cases)
        symbols = self.symbols(violation)
        for tally in self.encoding.tallies.values():
            pair = {tally.won.name, tally.by.name}
            symbols |= pair if symbols & pair else set()
        return Obligation(claim, step, tuple(cases), violation, symbols)

    def _shared_members(
        self, claim: InvariantClaim, transition: SymbolicTransition
    ) -> Iterator[Expr]:
        """Yield instances of the fact that a new majority shares a member with each recorded one.

        The instances are for the witnesses of the violation. The general fact would make the solver
        diverge.
        """
        processes = [each for each in claim.witnesses if each.sort() == NODE]
        numbers = [each for each in claim.witnesses if each.sort() == NUMBER]
        serial = count()
        for majority, tally in product(transition.majorities, self.encoding.tallies.values()):
            for process in processes:
                terms = [*numbers, tally.term(process), tally.term(SELF)] if tally.term else []
                keys = [(process, term) for term in terms] or [(process,)]
                for key in keys:
                    member = logic.constant(f"shared{next(serial)}", NODE)
                    is_shared = z3.And(majority.contains(member), tally.by(*key, member))
                    yield z3.Implies(tally.won(*key), is_shared)

    def background(self, symbols: frozenset[str]) -> list[Expr]:
        """Return the axioms about these symbols."""
        return [self._constants, *(axiom for axiom, names in self._axioms if names & symbols)]

    def relevant(
        self, obligation: Obligation, claims: Sequence[InvariantClaim]
    ) -> list[InvariantClaim]:
        """Return the claims that only mention symbols of an obligation, which often suffice."""
        symbols = obligation.symbols | {"rank"}
        return [claim for claim in claims if claim.symbols <= symbols]

    def query(self, obligation: Obligation, hypotheses: Sequence[InvariantClaim]) -> list[Expr]:
        """Return formulas whose unsatisfiability discharges an obligation."""
        # The invariant is assumed before a step, but never in the initial state.
        hypotheses = hypotheses if obligation.step else ()
        symbols = obligation.symbols.union(*(claim.symbols for claim in hypotheses))
        assumed = [claim.formula for claim in hypotheses]
        return [*self.background(symbols), *assumed, obligation.violation]


def verify(
    encoding: Encoding, lemmas: Sequence[Lemma], interrupt: Callable[[], None] = lambda: None
) -> Verification:
    """Check that the goal and the lemmas hold initially, and that every step preserves them.

    The property is proved if and only if `failed` is None. Raises LemmaError.
    """
    obligations = Obligations(encoding)
    claims = [obligations.claim(lemma) for lemma in (None, *lemmas)]
    queries: list[tuple[Obligation, list[Expr]]] = []
    # In a new context, the solver's answers do not depend on earlier queries of this process.
    context = z3.Context()
    runs = [SolverRun(effort) for effort in EFFORTS]
    for claim, step in product(claims, (None, *encoding.steps)):
        obligation = obligations.obligation(claim, step)
        if obligation.cases:
            relevant = obligations.query(obligation, obligations.relevant(obligation, claims))
            complete = obligations.query(obligation, claims)
            answer, query = discharge([relevant, complete], context, interrupt, runs)
            if answer != "unsat":
                return Verification(tuple(queries), obligation, answer)
            queries.append((obligation, query))
    return Verification(tuple(queries), None, "unsat")


def discharge(
    queries: Sequence[list[Expr]],
    context: z3.Context,
    interrupt: Callable[[], None],
    runs: Sequence[SolverRun],
) -> tuple[Answer, list[Expr]]:
    """Try queries in turn with increasing effort. Each is a part of the last, the complete one."""
    complete = queries[-1]
    for seed, run in enumerate(runs):
        for query in tuple(queries):
            interrupt()
            answer = _solve(query, context, run, seed)
            if answer == "unsat" or (answer == "sat" and query is complete):
                return answer, query
            if answer == "sat":
                queries = [complete]
    return "unknown", complete


def _solve(formulas: Sequence[Expr], context: z3.Context, run: SolverRun, seed: int) -> Answer:
    solver = z3.SimpleSolver(ctx=context)
    solver.set(rlimit=run.effort, random_seed=seed, ctrl_c=False)
    if not run.filters:
        solver.set(relevancy=0)
    solver.add(z3.And(*formulas).translate(context))
    answer = solver.check()
    return "unsat" if answer == z3.unsat else "sat" if answer == z3.sat else "unknown"
