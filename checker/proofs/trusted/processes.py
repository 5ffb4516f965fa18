"""The processes of a model: one group with `nodes` members, and any number of fixed processes."""

import attrs
import z3

from splitbrain.proofs.trusted.logic import (
    LEAST_NODES,
    NO_NODE,
    NODE,
    Expr,
    conjunction,
    constant,
    disjunction,
)
from splitbrain.spec.values import Id


@attrs.frozen
class Processes:
    """The processes of a model."""

    #: The kind of the processes that `nodes` counts.
    group: str
    #: The other processes.
    fixed: tuple[Id, ...]

    @property
    def kinds(self) -> tuple[str, ...]:
        """The kinds of processes, starting with the group."""
        return tuple(dict.fromkeys([self.group, *(id.kind for id in self.fixed)]))

    @property
    def named(self) -> tuple[Id, ...]:
        """The processes that exist for every number of nodes that a proof covers."""
        first_members = (Id(self.group, number) for number in range(1, LEAST_NODES + 1))
        return (*self.fixed, *first_members)

    def always_exists(self, id: Id) -> bool:
        """Whether an id is one of the `named` processes."""
        return id in self.named

    def term(self, id: Id) -> Expr:
        """Return the constant for a process that always exists."""
        return constant(f"process{self.named.index(id)}", NODE)

    def has_kind(self, process: Expr, kind: str) -> Expr:
        """Return the formula that a term is a process of this kind."""
        if kind == self.group:
            others = [NO_NODE, *map(self.term, self.fixed)]
            return conjunction(process != other for other in others)
        return disjunction(process == self.term(id) for id in self.fixed if id.kind == kind)

    def distinctness(self) -> Expr:
        """Return the axiom that the processes that always exist differ from each other."""
        return z3.Distinct(NO_NODE, *map(self.term, self.named))
