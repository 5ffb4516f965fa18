"""The terms of the solver for the values in real states."""

from collections.abc import Mapping
from typing import Any

from splitbrain.proofs.structures import epoch_parts
from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.logic import Expr
from splitbrain.proofs.trusted.shapes import ValueShape
from splitbrain.spec.epochs import Epoch
from splitbrain.spec.values import Id


class MisfitError(Exception):
    """A real value is not of the shape of its field."""


class RealValues:
    """Converts the values of one query."""

    def __init__(self, nodes: Mapping[Id, Expr], constants: Mapping[int, Expr]) -> None:
        """nodes: the term of each process. constants: the numbers that the translation has."""
        self._nodes = nodes
        self._owners = sorted(nodes)
        self._constants = constants
        self._numbers: dict[int, Expr] = {}

    def term(self, shape: ValueShape, value: Any) -> Expr:
        """Return the term for a value. Raises MisfitError."""
        if shape.values:
            if (element := shape.element(value)) is not None:
                return element
        elif value is None and shape.optional:
            return logic.none_of(shape.sort)
        elif type(value) is shape.cls:
            if type(value) is tuple and len(value) == len(shape.parts):
                return logic.tuple_of([*map(self.term, shape.parts, value)])
            if isinstance(value, bool):
                return logic.boolean(value)
            if isinstance(value, int | Epoch):
                return self._number(value)
            if isinstance(value, Id) and value in self._nodes:
                return self._nodes[value]
        raise MisfitError

    def number_facts(self) -> list[Expr]:
        """Return the formulas that define the numbers which were converted so far."""
        facts = []
        for value, number in self._numbers.items():
            facts += [number != logic.NO_NUMBER, logic.rank(number) == value]
        return facts

    def _number(self, value: int | Epoch) -> Expr:
        if isinstance(value, Epoch):
            round_, owner = epoch_parts(value)
            value = round_ * (len(self._owners) + 1) + (
                self._owners.index(owner) + 1 if owner else 0
            )
        number = self._constants.get(value)
        return self._numbers.setdefault(
            value, logic.constant(f"real{value}", logic.NUMBER) if number is None else number
        )
