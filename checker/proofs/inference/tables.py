"""States as arrays, on which an atom is evaluated for all states and variables at once."""

from collections.abc import Callable, Sequence
from functools import cache
from itertools import accumulate
from math import prod
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from splitbrain.proofs.structures import Fact, Structure, epoch_parts
from splitbrain.proofs.trusted import logic
from splitbrain.proofs.trusted.encoding import Encoding
from splitbrain.proofs.trusted.lemmas import NUMBERS
from splitbrain.proofs.trusted.shapes import PROCESS, ValueShape
from splitbrain.spec.epochs import Epoch
from splitbrain.spec.values import Id

Array = NDArray[Any]
#: The domains of the variables of a lemma.
Template = tuple[str, ...]


class Formula(NamedTuple):
    """A term or atom: a symbol, "==" or "<" applied to operands, or a leaf.

    The leaves are "variable" and "constant", with an index as their operand, and "zero".
    """

    head: str
    operands: tuple[Any, ...] = ()


class StateTable:
    """States with the same processes. Processes and numbers are coded from 1, and None as 0.

    Numbers are coded by their order within their state.
    """

    def __init__(self, encoding: Encoding, structures: Sequence[Structure]) -> None:
        self.known = structures[0].known
        self.processes = structures[0].processes
        self.length = len(structures)
        symbols = encoding.vocabulary.symbols
        self._signatures = {name: (s.arguments, s.result) for name, s in symbols.items()}
        self._signatures["owns"] = (PROCESS, ValueShape(int)), None
        self._numbers_of = cache(self._find_numbers)
        orders = [self._order(structure) for structure in structures]
        self._numbers = max(map(len, orders))
        self._extents = {
            name: tuple(map(self._extent, arguments))
            for name, (arguments, _) in self._signatures.items()
        }
        ends = list(accumulate(map(prod, self._extents.values()), initial=0))
        self._starts = dict(zip(self._extents, ends, strict=False))
        cells = np.zeros((self.length, ends[-1]), np.int8)
        cell = cache(self._cell)
        for row, structure, order in zip(cells, structures, orders, strict=True):
            owned = [(epoch_parts(n)[1], n) for n in order if isinstance(n, Epoch)]
            facts = [*structure.facts, *(("owns", pair, True) for pair in owned if pair[0])]
            offsets, codes = (
                zip(*[cell(fact, order) for fact in facts], strict=True) if facts else ((), ())
            )
            row[list(offsets)] = codes
        self._arrays = {}
        for name, extent in self._extents.items():
            array = cells[:, self._starts[name] : self._starts[name] + prod(extent)]
            result = self._signatures[name][1]
            is_truth = result is None or result.cls is bool
            self._arrays[name] = array.reshape(self.length, *extent).astype(
                bool if is_truth else np.int8
            )
        self._zero = np.array([1 + order.index(0) for order in orders], np.int8)

    def _find_numbers(self, fact: Fact) -> tuple[Any, ...]:
        name, arguments, value = fact
        shapes, result = self._signatures[name]
        pairs = zip((*shapes, result), (*arguments, value), strict=True)
        return tuple(
            v for shape, v in pairs if shape and shape.cls in (int, Epoch) and v is not None
        )

    def _order(self, structure: Structure) -> tuple[Any, ...]:
        """Return the numbers of a state in ascending order. The first epoch counts as 0."""
        numbers = {0, *structure.numbers}.union(*map(self._numbers_of, structure.facts)) - {Epoch()}
        return tuple(sorted(numbers, key=lambda n: (isinstance(n, Epoch), n)))

    def _extent(self, shape: ValueShape) -> int:
        if shape.values or shape.cls is bool:
            return len(shape.values) or 2
        return 1 + (len(self.processes) if shape.sort == logic.NODE else self._numbers)

    def _code(self, shape: ValueShape | None, value: Any, order: tuple[Any, ...]) -> int:
        if shape is None or shape.cls is bool:
            return int(value)
        if shape.values:
            return shape.values.index(value)
        if value is None:
            return 0
        if shape.cls is Id:
            return 1 + self.processes.index(value)
        return 1 + order.index(0 if value == Epoch() else value)

    def _cell(self, fact: Fact, order: tuple[Any, ...]) -> tuple[int, int]:
        """Return the offset of a fact in the row of a state, and the code of its value."""
        name, arguments, value = fact
        shapes, result = self._signatures[name]
        offset = 0
        for shape, argument, extent in zip(shapes, arguments, self._extents[name], strict=True):
            offset = offset * extent + self._code(shape, argument, order)
        return self._starts[name] + offset, self._code(result, value, order)

    def domain(self, name: str) -> list[int]:
        """Return the codes of the values of a variable."""
        if name == NUMBERS:
            return list(range(1, self._numbers + 1))
        return [at for at, id in enumerate(self.processes, 1) if id.kind == name]

    def grid(self, template: Template, states: Array | None = None) -> tuple[Array, ...]:
        """Return broadcastable indices for all combinations of a state and variables."""
        states = np.arange(self.length) if states is None else states
        return np.ix_(states, *(np.array(self.domain(name), np.intp) for name in template))

    def evaluator(self, grid: Sequence[Array]) -> Callable[[Formula], Any]:
        """Return a function that evaluates formulas at the states `grid[0]` and the other indices."""

        @cache
        def evaluate(formula: Formula) -> Any:
            head, operands = formula
            if head == "variable":
                return grid[1 + operands[0]]
            if head == "constant":
                return operands[0]
            if head == "zero":
                return self._zero[grid[0]]
            values = [evaluate(operand) for operand in operands]
            if head in ("==", "<"):
                return values[0] == values[1] if head == "==" else values[0] < values[1]
            return self._arrays[head][(grid[0], *values)]

        return evaluate
