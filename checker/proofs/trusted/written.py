"""The meaning of written proofs, and the function that accepts one."""

from collections.abc import Callable, Iterator, Mapping
from itertools import count

import attrs
import z3

from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.encoding import Encoding
from splitbrain.proofs.trusted.formulas import (
    Application,
    Binders,
    Connective,
    Definition,
    Formula,
    Quantifier,
    Remainder,
    WrittenProof,
    WrittenTerm,
)
from splitbrain.proofs.trusted.lemmas import NUMBERS, LemmaError
from splitbrain.proofs.trusted.logic import MAJORITY, NO_NUMBER, NODE, Expr
from splitbrain.proofs.trusted.meaning import Atoms, TermText, Variable
from splitbrain.proofs.trusted.obligations import (
    InvariantClaim,
    Obligation,
    Obligations,
    SolverRun,
    Verification,
    discharge,
)
from splitbrain.proofs.trusted.shapes import INTEGER, PROCESS
from splitbrain.proofs.trusted.steps import SymbolicTransition
from splitbrain.spec.protocol import Protocol
from splitbrain.traces.wording.scope import amount

STRINGS = "strings"
MAJORITIES = "majorities"
#: The name under which a lemma uses the fact that two majorities share a member.
INTERSECTION = "intersection"
#: The most atoms of a lemma, after its definitions are expanded.
_MAX_ATOMS = 5_000
#: Some obligations are easy only with the filter, and others only without it.
_RUNS = (
    SolverRun(100_000),
    SolverRun(1_000_000, filters=False),
    SolverRun(1_000_000),
    SolverRun(3_000_000, filters=False),
    SolverRun(3_000_000),
    SolverRun(10_000_000, filters=False),
)
_CONNECTIVES = {"not": z3.Not, "and": z3.And, "or": z3.Or, "->": z3.Implies}
#: It is always true. The solver needs such a term to find the majorities to which a lemma applies.
_is_majority = z3.Function("is_majority", MAJORITY, logic.BOOL)
Scope = Mapping[str, Variable]


def verify_written(
    encoding: Encoding, model: Protocol, proof: WrittenProof, interrupt: Callable[[], None]
) -> Verification:
    """Check that the lemmas hold initially, that every step preserves them, and that they imply the
    goal. The property is proved if and only if `failed` is None. Raises LemmaError."""
    obligations = Obligations(encoding)
    formulas = written_formulas(encoding, model, proof)
    queries: list[tuple[Obligation, list[Expr]]] = []
    context = z3.Context()
    known = {formula.get_id(): obligations.symbols(formula) for formula in formulas.values()}
    for obligation, assumed in _obligations(obligations, proof, formulas):
        mentioned = (known.get(each.get_id()) or obligations.symbols(each) for each in assumed)
        symbols = obligation.symbols.union(*mentioned)
        query = [*obligations.background(symbols), *assumed, obligation.violation]
        answer, _ = discharge([query], context, interrupt, _RUNS)
        if answer != "unsat":
            return Verification(tuple(queries), obligation, answer)
        queries.append((obligation, query))
    return Verification(tuple(queries), None, "unsat")


def written_formulas(encoding: Encoding, model: Protocol, proof: WrittenProof) -> dict[str, Expr]:
    """Return the closed formula of each name that a lemma can use. Raises LemmaError."""
    process = logic.constant("shared", NODE)
    pair = [logic.constant(name, MAJORITY) for name in ("first", "second")]
    in_group = encoding.processes.has_kind(process, encoding.processes.group)
    is_shared = z3.And(in_group, *(logic.member(process, majority) for majority in pair))
    intersect = z3.Implies(z3.And([*map(_is_majority, pair)]), z3.Exists([process], is_shared))
    formulas = {INTERSECTION: z3.ForAll(pair, intersect)}
    for lemma in proof.lemmas:
        if lemma.name in formulas:
            raise LemmaError(f"the name {lemma.name} is already in use")
        try:
            compiler = _Compiler(encoding, model, proof.definitions)
            formulas[lemma.name] = compiler.lemma(lemma.formula)
        except LemmaError as error:
            raise LemmaError(f"lemma {lemma.name}: {error}") from error
    for name in (*proof.conclusion_uses, *(used for each in proof.lemmas for used in each.uses)):
        if name not in formulas:
            raise LemmaError(f"{name} is used, but is no lemma")
    return formulas


def _obligations(
    obligations: Obligations, proof: WrittenProof, formulas: dict[str, Expr]
) -> Iterator[tuple[Obligation, list[Expr]]]:
    """Yield each obligation with what it may assume."""
    for lemma in proof.lemmas:
        claim = obligations.claim_that(formulas[lemma.name], lemma)
        yield obligations.obligation(claim, None), []
        assumed = [_own_instance(claim), *(formulas[name] for name in lemma.uses)]
        for step in obligations.encoding.steps:
            # Together, the transitions of a step would be too hard for the solver.
            for transition in step.transitions:
                single = obligations.obligation(
                    claim, attrs.evolve(step, transitions=(transition,))
                )
                if single.cases:
                    yield single, [*assumed, *_majorities(transition)]
    goal = obligations.claim(None)
    cases = ((None, goal.negation),)
    symbols = obligations.symbols(goal.negation)
    conclusion = Obligation(goal, None, cases, goal.negation, symbols, is_conclusion=True)
    yield conclusion, [formulas[name] for name in proof.conclusion_uses]


def _own_instance(claim: InvariantClaim) -> Expr:
    """Return a lemma for the values that violate it after the step.

    From all its instances, the solver would make new terms without end.
    """
    formula = claim.formula
    if not (z3.is_quantifier(formula) and formula.is_forall()):
        return formula
    return z3.substitute_vars(formula.body(), *reversed(claim.witnesses[: formula.num_vars()]))


def _majorities(transition: SymbolicTransition) -> Iterator[Expr]:
    """Yield the facts that each set which a transition has counted includes a majority."""
    process = logic.constant("counted", NODE)
    for at, members in enumerate(transition.majorities):
        majority = logic.constant(f"counted{at}", MAJORITY)
        is_counted = z3.Implies(logic.member(process, majority), members.contains(process))
        yield z3.And(_is_majority(majority), z3.ForAll([process], is_counted))


class _Compiler:
    """Translates one lemma."""

    def __init__(
        self, encoding: Encoding, model: Protocol, definitions: tuple[Definition, ...]
    ) -> None:
        self._encoding = encoding
        self._model = model
        self._definitions = definitions
        self._serial = count()
        self._atoms = count()
        self._shapes = {
            **dict.fromkeys(encoding.processes.kinds, PROCESS),
            NUMBERS: INTEGER,
            STRINGS: encoding.vocabulary.text,
            MAJORITIES: None,
        }

    def lemma(self, formula: Formula) -> Expr:
        """Return the closed formula of a lemma."""
        known = len(self._definitions)
        if isinstance(formula, Quantifier):
            return self._quantified(formula, {}, known, is_outermost=True)
        return self._formula(formula, {}, known)

    def _formula(self, formula: Formula, scope: Scope, known: int) -> Expr:
        """known: the number of definitions that it can apply, which excludes recursion."""
        if isinstance(formula, Quantifier):
            return self._quantified(formula, scope, known, is_outermost=False)
        if isinstance(formula, Connective):
            operands = [self._formula(each, scope, known) for each in formula.operands]
            return _CONNECTIVES[formula.word](*operands)
        if next(self._atoms) > _MAX_ATOMS:
            raise LemmaError(f"it has more than {_MAX_ATOMS:,} parts")
        for at, definition in enumerate(self._definitions[:known]):
            if definition.name == formula.name:
                return self._formula(
                    definition.body, self._arguments(definition, formula, scope), at
                )
        return self._atom(formula, scope)

    def _quantified(
        self, formula: Quantifier, scope: Scope, known: int, *, is_outermost: bool
    ) -> Expr:
        processes = self._encoding.processes
        variables = self._variables(formula.binders)
        body = self._formula(formula.body, {**scope, **variables}, known)
        is_forall = formula.word == "forall"
        bound = []
        guards = []
        for variable in variables.values():
            fixed = [processes.term(id) for id in processes.fixed if id.kind == variable.domain]
            if fixed and not is_outermost:
                # The few fixed processes are listed, which spares the solver a quantifier.
                instances = [logic.substitute(body, [(variable.expr, each)]) for each in fixed]
                body = z3.And(instances) if is_forall else z3.Or(instances)
                continue
            bound.append(variable.expr)
            if variable.domain == NUMBERS:
                guards.append(variable.expr != NO_NUMBER)
            elif variable.domain == MAJORITIES:
                guards.append(_is_majority(variable.expr))
            elif variable.shape is PROCESS:
                guards.append(processes.has_kind(variable.expr, variable.domain))
        guard = logic.conjunction(guards)
        if not bound:
            return body
        if is_forall:
            return z3.ForAll(bound, z3.Or(z3.Not(guard), body))
        return z3.Exists(bound, z3.And(guard, body))

    def _variables(self, binders: Binders) -> dict[str, Variable]:
        variables = {}
        for name, domain in binders:
            if name in variables or not name.isidentifier():
                raise LemmaError(f"{name} is not a new name")
            if domain not in self._shapes:
                raise LemmaError(f"{domain} is not one of {', '.join(self._shapes)}")
            shape = self._shapes[domain]
            expr = logic.constant(f"v{next(self._serial)}", shape.sort if shape else MAJORITY)
            variables[name] = Variable(expr, shape, domain)
        return variables

    def _arguments(self, definition: Definition, use: Application, scope: Scope) -> Scope:
        """Return the parameters of a definition, bound to the terms of one use."""
        if len(use.terms) != len(definition.parameters):
            raise LemmaError(f"{use.name} takes {amount(len(definition.parameters), 'arguments')}")
        atoms = Atoms(self._encoding, scope)
        arguments = {}
        parameters = self._variables(definition.parameters).items()
        for (name, parameter), term in zip(parameters, map(_plain, use.terms), strict=True):
            if parameter.shape is None:
                arguments[name] = parameter._replace(expr=atoms.majority(term))
            else:
                arguments[name] = parameter._replace(expr=atoms.term(term, parameter.shape))
        return arguments

    def _atom(self, atom: Application, scope: Scope) -> Expr:
        if atom.name == "==" and any(isinstance(term, Remainder) for term in atom.terms):
            left, right = (self._integer(term, scope) for term in atom.terms)
            return left == right
        terms = tuple(map(_plain, atom.terms))
        return Atoms(self._encoding, scope).formula(atom.name, terms)

    def _integer(self, term: WrittenTerm, scope: Scope) -> Expr:
        """Return one side of an equation with a remainder."""
        if isinstance(term, Remainder):
            return self._integer(term.dividend, scope) % self._divisor(term.divisor)
        if not isinstance(term, str):
            raise LemmaError("a tuple is not a number")
        if term.isdecimal():
            return z3.IntVal(int(term))
        owner, _, field = term.partition(".")
        processes = self._encoding.processes
        if field != "id.number" or owner not in scope:
            return logic.rank(Atoms(self._encoding, scope).term(term, INTEGER))
        fixed = [id for id in processes.fixed if id.kind == scope[owner].domain]
        if not fixed:
            raise LemmaError(f"{term}: only a fixed process has a known number")
        numbers = [z3.If(scope[owner].expr == processes.term(id), id.number, 0) for id in fixed]
        return z3.Sum(numbers)

    def _divisor(self, term: str) -> int:
        parameters = attrs.asdict(self._model, recurse=False)
        del parameters["nodes"]
        divisor = int(term) if term.isdecimal() else parameters.get(term)
        if type(divisor) is not int or divisor < 1:
            raise LemmaError(f"the divisor {term} is no positive constant or parameter")
        return divisor


def _plain(term: WrittenTerm) -> TermText:
    if isinstance(term, Remainder):
        raise LemmaError("a remainder can only be a side of == or !=")
    return term if isinstance(term, str) else tuple(term)
