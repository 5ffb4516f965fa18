"""Enumerates the paths through a computation, by running it again for each sequence of decisions.

A path that raises is no step, so it is dropped. In a property or a view it is a violation instead,
and so is an operation without a translation, because it may raise. See `Context.may_raise`.
"""

from collections.abc import Callable
from itertools import count
from typing import Any, Literal, TypeVar, cast

import attrs
import z3

from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.logic import FALSE, TRUE, Expr, Sort
from splitbrain.proofs.trusted.processes import Processes
from splitbrain.proofs.trusted.refusal import RefusedError
from splitbrain.proofs.trusted.subset import outside_subset
from splitbrain.proofs.trusted.values import MemberSet, Unknown, Value, is_data, parts_of

T = TypeVar("T")
#: When an operation raises. "by type": only if an operand has an unsuitable type.
Raises = Literal["never", "by type", "maybe"]
#: The number of paths after which a translation gives up.
MAX_PATHS = 30_000
_PRUNING_EFFORT = 100_000


class DeadEndError(Exception):
    """This path is no step: Python certainly raises an exception on it, or it is impossible."""


class ImpossibleError(DeadEndError):
    """Python never takes this path. Any other DeadEndError counts as an exception."""


@attrs.frozen
class Notes:
    """Notes on a translation, for the report. All but `parameters` are locations."""

    #: Those that were read.
    parameters: set[str] = attrs.Factory(set)
    #: `assert` and `raise` statements in steps.
    assertions: set[str] = attrs.Factory(set)
    untranslated: set[str] = attrs.Factory(set)
    #: Operations in a view, whose arbitrary operands are assumed to have suitable types.
    well_typed: set[str] = attrs.Factory(set)
    #: Operations that may raise in a state which the property otherwise accepts.
    raising: set[str] = attrs.Factory(set)


@attrs.define(eq=False)
class SymbolicPath:
    """One path."""

    #: Its decisions, new constants and other costly results, in order. A path that forks from it
    #: repeats a prefix of them.
    script: list[Any]
    #: The scripts of the paths that are still to be explored.
    alternatives: list[list[Any]]
    position: int = 0
    conditions: list[Expr] = attrs.Factory(list)
    #: The constants that stand for arbitrary values.
    variables: list[Expr] = attrs.Factory(list)
    #: The sets that are a majority of the group on this path.
    majorities: list[MemberSet] = attrs.Factory(list)
    #: The conditions alone decide whether Python takes this path.
    exact: bool = True
    #: The number of active callers that continue this path after a DeadEndError. The cases that
    #: `Context.require` excludes then need a path too.
    recovering: int = 0

    @property
    def condition(self) -> Expr:
        """The conjunction of the conditions."""
        return logic.conjunction(self.conditions)


class Context:
    """The state of one translation. Explorations can be nested.

    `interrupt` is called regularly, and can raise an exception to stop the translation.

    With `is_extended`, more operations have a translation, so more fields are tracked. Inferred lemmas
    and version 1 of proof files are without it: they name the tracked fields of a message by position.
    """

    def __init__(
        self, processes: Processes, interrupt: Callable[[], None], *, is_extended: bool = False
    ) -> None:
        self.processes = processes
        self.is_extended = is_extended
        #: The file and line that is being interpreted.
        self.location = ""
        #: The constants for integers, with their values.
        self.numbers: dict[int, Expr] = {}
        self.notes = Notes()
        #: Whether the property or a view is being interpreted, and whether it is a view.
        self.in_goal = self.in_view = False
        #: The location and the conditions of each path on which they may raise.
        self.failures: list[tuple[str, list[Expr]]] = []
        #: The constants that they have introduced, by id.
        self.goal_variables: dict[int, Expr] = {}
        self._interrupt = interrupt
        self._stack: list[SymbolicPath] = []
        self._serial = count()
        self._paths = 0
        self._solver = z3.SimpleSolver()
        self._solver.set(rlimit=_PRUNING_EFFORT, ctrl_c=False)
        self._solver.add(logic.NODES >= logic.LEAST_NODES, processes.distinctness())

    @property
    def path(self) -> SymbolicPath:
        """The current path of the innermost exploration."""
        return self._stack[-1]

    def explore(self, run: Callable[[], T]) -> list[tuple[SymbolicPath, T]]:
        """Return each path on which `run` returns, with its result."""
        return (
            self._recall("paths", lambda: self._explore(run)) if self._stack else self._explore(run)
        )

    def _explore(self, run: Callable[[], T]) -> list[tuple[SymbolicPath, T]]:
        finished = []
        pending: list[list[Any]] = [[]]
        while pending:
            self._interrupt()
            self._paths += 1
            if self._paths > MAX_PATHS:
                raise RefusedError(self.location, f"the model has more than {MAX_PATHS:,} paths")
            path = SymbolicPath(pending.pop(), pending)
            self._stack.append(path)
            self._solver.push()
            try:
                finished.append((path, run()))
            except ImpossibleError:
                pass
            except DeadEndError:
                self.may_raise()
            finally:
                self._solver.pop()
                self._stack.pop()
        return finished

    def may_raise(self) -> None:
        """Count the current path, at any depth, as a violation if it is in a property or a view."""
        if self.in_goal:
            conditions = [each for path in self._stack for each in path.conditions]
            self.failures.append((self.location, conditions))

    def branch(self, formula: Expr) -> bool:
        """Fork on a formula, and return its value on this path."""
        if formula.eq(TRUE) or formula.eq(FALSE):
            return bool(formula.eq(TRUE))
        taken, implied = self._decide(
            lambda: [self._is_possible(each) for each in (formula, z3.Not(formula))]
        )
        if not implied:
            self.assume(formula if taken else logic.negation(formula))
        return taken

    def choose(self) -> bool:
        """Fork without a condition, because the translation does not know the answer."""
        self.path.exact = False
        return self._decide(lambda: [True, True])[0]

    def unknown_truth(self) -> Expr:
        """Return an arbitrary truth value, as a formula."""
        self.notes.untranslated.add(self.location)
        return logic.boolean(self.choose())

    def require(self, formula: Expr) -> None:
        """Continue only in the cases in which a formula holds. The others must not occur in a goal."""
        if self.path.recovering and self.choose():
            raise DeadEndError
        if not formula.eq(TRUE):
            if not self._decide(lambda: [self._is_possible(formula), False])[0]:
                raise ImpossibleError
            self.assume(formula)

    def assume(self, formula: Expr) -> None:
        """Add a condition to the path."""
        self.path.conditions.append(formula)
        if not self._recall("quantified", lambda: logic.has_quantifier(formula)):
            self._solver.add(formula)

    def variable(self, sort: Sort) -> Expr:
        """Return a new constant, for the caller to bind."""
        return self._recall("variable", lambda: self._constant(f"x{next(self._serial)}", sort))

    def _constant(self, name: str, sort: Sort) -> Expr:
        constant = logic.constant(name, sort)
        if self.in_goal:
            self.goal_variables[constant.get_id()] = constant
        return constant

    def arbitrary(self, sort: Sort) -> Expr:
        """Return a constant for some value, which later conditions can restrict."""
        path = self.path
        # Outermost paths number their constants alike, so that equal paths can be merged.
        is_outermost = len(self._stack) == 1
        name = f"some{len(path.variables)}"
        path.variables.append(self._constant(name, sort) if is_outermost else self.variable(sort))
        path.exact = False
        return path.variables[-1]

    def number(self, value: int) -> Expr:
        """Return the constant of the sort `Number` for an integer."""
        return self.numbers.setdefault(value, logic.constant(f"number{value}", logic.NUMBER))

    def unknown(self, *operands: Value, raises: Raises = "maybe") -> Unknown:
        """Return the arbitrary result of an operation that has no translation."""
        result = self.forget(*operands)
        self.notes.untranslated.add(result.origin)
        # Nearly every view copies untracked fields, such as a log. The scope states this assumption.
        if raises == "by type" and self.in_view and any(isinstance(v, Unknown) for v in operands):
            self.notes.well_typed.add(self.location)
        elif raises != "never":
            self.may_raise()
        return result

    def forget(self, *operands: Value) -> Unknown:
        """Return an arbitrary value in place of these.

        Code must not get lost in an arbitrary value, because it could then run uninterpreted.
        """
        if not all(map(is_data, operands)):
            raise self.unsupported("this use of a function, class, iterator or model")
        parts = list(operands)
        for part in parts:
            if isinstance(part, Unknown):
                return part
            parts += parts_of(part)
        return Unknown(self.location)

    def unsupported(self, construct: str) -> RefusedError:
        """Build the error for a construct at the current location."""
        return outside_subset(self.location, construct)

    def _decide(self, options: Callable[[], list[bool]]) -> tuple[bool, bool]:
        """Return the result of a fork, and whether it was the only possible one.

        options: returns whether True and whether False is possible.
        """

        def decide() -> tuple[bool, bool]:
            can_hold, can_fail = options()
            if can_hold and can_fail:
                self.path.alternatives.append([*self.path.script, ("decision", (False, False))])
            return can_hold, not (can_hold and can_fail)

        return self._recall("decision", decide)

    def _recall(self, kind: str, compute: Callable[[], T]) -> T:
        """Return the next entry of the script, or compute and record it."""
        path = self.path
        if path.position == len(path.script):
            path.script.append((kind, compute()))
        path.position += 1
        recorded, entry = path.script[path.position - 1]
        if recorded != kind:
            raise RuntimeError(f"{self.location}: a path took another course when it was repeated")
        return cast(T, entry)

    def _is_possible(self, formula: Expr) -> bool:
        return logic.has_quantifier(formula) or bool(self._solver.check(formula) != z3.unsat)
