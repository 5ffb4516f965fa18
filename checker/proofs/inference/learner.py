"""Finds the simplest lemma that excludes a given state and holds in all samples."""

from collections import Counter
from collections.abc import Container, Sequence
from functools import reduce
from itertools import pairwise, product
from math import prod

import numpy as np

from splitbrain.proofs.inference import atoms
from splitbrain.proofs.inference.hitting import HittingSets, bits_of
from splitbrain.proofs.inference.tables import Array, StateTable, Template
from splitbrain.proofs.structures import Structure
from splitbrain.proofs.trusted.encoding import Encoding
from splitbrain.proofs.trusted.lemmas import NUMBERS, Lemma
from splitbrain.proofs.trusted.logic import NUMBER

MAX_LITERALS = 3
#: The number of truth values that a matrix starts with, for each size of cluster.
_INITIAL_CELLS = 3_000_000
#: Literals that must not hold together: the index of each atom, and whether it holds.
Cube = tuple[tuple[int, bool], ...]


class Learner:
    """Learns lemmas from samples. Each list of `samples` has the states of one cluster."""

    def __init__(self, encoding: Encoding, samples: Sequence[Sequence[Structure]]) -> None:
        self._encoding = encoding
        self._tables = [StateTable(encoding, structures) for structures in samples if structures]
        self._templates = atoms.templates(encoding)
        self._matrices: dict[Template, _Matrix] = {}

    def add_sample(self, structure: Structure) -> None:
        """Require all further lemmas to hold in a state."""
        self._tables.append(StateTable(self._encoding, [structure]))

    def learn(
        self, state: Structure, scope: frozenset[str], banned: Container[Lemma]
    ) -> Lemma | None:
        """Return a lemma over the symbols in `scope` that is false in a state, or None."""
        table = StateTable(self._encoding, [state])
        # A literal costs as much as two variables.
        attempts = product(self._templates, range(1, MAX_LITERALS + 1))
        searches: dict[Template, _Search] = {}
        for template, size in sorted(attempts, key=lambda each: len(each[0]) + 2 * each[1]):
            if NUMBERS in template and not self._has_numbers(scope):
                continue
            if template not in self._matrices:
                self._matrices[template] = _Matrix(self._encoding, template, self._tables)
            matrix = self._matrices[template]
            while True:
                if template not in searches:
                    searches[template] = _Search(matrix, table, scope)
                cubes = [c for c in searches[template].cubes(size) if matrix.lemma(c) not in banned]
                for cube in cubes[:12]:
                    if not matrix.is_refuted(cube):
                        return matrix.lemma(cube)
                if not cubes:
                    break
                del searches[template]
        return None

    def _has_numbers(self, scope: frozenset[str]) -> bool:
        symbols = [s for name, s in self._encoding.vocabulary.symbols.items() if name in scope]
        shapes = [shape for symbol in symbols for shape in (*symbol.arguments, symbol.result)]
        return any(shape and shape.sort == NUMBER for shape in shapes)


class _Matrix:
    """The truth of all literals of one template, in some samples and for all values of the variables.

    A row has a bit for each atom, followed by a bit for each negated atom. Both are clear if the
    state does not interpret the atom. Samples that refute a candidate are added on demand.
    """

    def __init__(self, encoding: Encoding, template: Template, tables: list[StateTable]) -> None:
        self.template = template
        self.candidates = atoms.candidates(encoding, template)
        self._tables = tables
        self._half = -(-len(self.candidates) // 64) * 64
        self._projections: dict[frozenset[str], tuple[Array, Array, Array]] = {}
        rows = []
        for table in tables:
            cells = (
                table.length * len(self.candidates) * prod(len(table.domain(d)) for d in template)
            )
            states = np.arange(0, table.length, 1 + cells // _INITIAL_CELLS)
            rows.append(self.rows_at(table, table.grid(template, states)))
        self._rows = _distinct(np.vstack(rows))

    def rows_at(self, table: StateTable, grid: Sequence[Array]) -> Array:
        """Return the distinct rows at some states and values of the variables."""
        evaluate = table.evaluator(grid)
        shape = np.broadcast_shapes(*(each.shape for each in grid))
        truths = np.zeros((self._half, *shape), bool)
        known = np.zeros(self._half, bool)
        for at, candidate in enumerate(self.candidates):
            if table.known is None or candidate.symbols <= table.known:
                truths[at] = evaluate(candidate.formula)
                known[at] = True
        holds = _distinct(_pack(truths.reshape(self._half, prod(shape)).T))
        return np.hstack([holds, ~holds & _pack(known[None])])

    def project(self, scope: frozenset[str]) -> tuple[Array, Array, Array]:
        """Return the words that have atoms over a scope, the mask of those, and the masked rows."""
        if scope not in self._projections:
            inside = np.zeros(self._half, bool)
            inside[: len(self.candidates)] = [each.symbols <= scope for each in self.candidates]
            mask = np.tile(_pack(inside[None])[0], 2)
            words = np.flatnonzero(mask)
            self._projections[scope] = (
                words,
                mask[words],
                _distinct(self._rows[:, words] & mask[words]),
            )
        return self._projections[scope]

    def literal(self, bit: int) -> tuple[int, bool]:
        """Return the literal of a bit of a row."""
        return bit % self._half, bit < self._half

    def is_refuted(self, cube: Cube) -> bool:
        """Whether the literals hold together in some sample. If so, the matrix learns that."""
        literals = [(self.candidates[at], holds) for at, holds in cube]
        for table in reversed(self._tables):
            if table.known is not None and any(not c.symbols <= table.known for c, _ in literals):
                continue
            grid = table.grid(self.template)
            evaluate = table.evaluator(grid)
            parts = sorted(
                (np.asarray(evaluate(c.formula) == holds) for c, holds in literals), key=np.size
            )
            matches = reduce(np.logical_and, parts)
            if all(each.size for each in grid) and matches.any():
                states = np.flatnonzero(matches.reshape(len(matches), -1).any(axis=1))
                rows = self.rows_at(
                    table, table.grid(self.template, states[:: 1 + len(states) // 6])
                )
                self._rows = np.vstack([rows, self._rows])
                for scope, (words, mask, old) in self._projections.items():
                    new = _distinct(rows[:, words] & mask)
                    self._projections[scope] = words, mask, np.vstack([new, old])
                return True
        return False

    def lemma(self, cube: Cube) -> Lemma:
        """Return the lemma that excludes a cube, with a negated atom or a comparison as conclusion."""
        literals = [(self.candidates[at].atom, holds) for at, holds in cube]
        literals.sort(key=lambda each: (not each[1], each[0].relation in ("==", "<")))
        return Lemma(atoms.variables_of(self.template), tuple(literals))


class _Search:
    """The cubes that hold in one state, and in no row of a matrix."""

    def __init__(self, matrix: _Matrix, state: StateTable, scope: frozenset[str]) -> None:
        self._matrix = matrix
        self._searches = []
        template = matrix.template
        # Other assignments only rename the variables, or belong to a shorter template.
        assignments = [
            values
            for values in product(*map(state.domain, template))
            if all(
                a < b or d != e for (a, d), (b, e) in pairwise(zip(values, template, strict=True))
            )
        ]
        self._words, mask, rows = matrix.project(scope)
        if assignments and len(self._words):
            grid = [np.zeros(len(assignments), np.intp), *np.array(assignments).T]
            targets = _distinct(matrix.rows_at(state, grid)[:, self._words] & mask)
            targets = targets[~np.isin(_hashes(targets), _hashes(rows))]
            self._searches = [HittingSets(rows, target) for target in targets]

    def cubes(self, size: int) -> list[Cube]:
        """Return cubes of this size, best first."""
        found = Counter(self._cube(bits) for search in self._searches for bits in search.find(size))
        candidates = self._matrix.candidates

        def rank(cube: Cube) -> tuple[int, int, int]:
            chosen = [candidates[at] for at, _ in cube]
            symbols = frozenset().union(*(each.symbols for each in chosen))
            return sum("0" in each.atom.terms for each in chosen), len(symbols), -found[cube]

        return sorted(filter(self._is_anchored, found), key=rank)

    def _cube(self, bits: int) -> Cube:
        positions = (divmod(bit.bit_length() - 1, 64) for bit in bits_of(bits))
        return tuple(
            sorted(self._matrix.literal(int(self._words[w]) * 64 + b) for w, b in positions)
        )

    def _is_anchored(self, cube: Cube) -> bool:
        """Whether each number variable is an argument of a relation.

        A variable that is only compared describes gaps between terms, which are accidents of the
        samples.
        """
        used = [self._matrix.candidates[at].atom for at, _ in cube]
        arguments = {
            term for atom in used if atom.relation not in ("==", "<") for term in atom.terms
        }
        variables = atoms.variables_of(self._matrix.template)
        return all(name in arguments for name, domain in variables if domain == NUMBERS)


def _pack(bits: Array) -> Array:
    """Pack each row of booleans into 64-bit words."""
    return np.ascontiguousarray(np.packbits(bits, axis=1, bitorder="little")).view("<u8")


def _hashes(rows: Array) -> Array:
    hashes = np.zeros(len(rows), np.uint64)
    for column in rows.T:
        hashes = (hashes ^ column) * np.uint64(0x9E3779B97F4A7C15)
        hashes ^= hashes >> np.uint64(29)
    return hashes


def _distinct(rows: Array) -> Array:
    """Remove repeated rows. A collision of hashes only costs the search some time."""
    return np.ascontiguousarray(rows[np.unique(_hashes(rows), return_index=True)[1]])
