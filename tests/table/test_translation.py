"""Compiled kernels behave as in Python, and untranslatable code is refused with its line."""

from ctypes import CFUNCTYPE, c_int64
from types import SimpleNamespace
from typing import Any

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from splitbrain.errors import SplitbrainError
from splitbrain.table.native.buffer import Block
from splitbrain.table.native.compiler import object_code
from splitbrain.table.native.instructions import entry, load_word, lowest, store_word, take
from splitbrain.table.native.kernel import Kernel, device, inlined, kernel
from splitbrain.table.native.kernel_cache import ENTRY
from splitbrain.table.native.link import load
from splitbrain.table.native.record import (
    Int8_2D,
    Int32_2D,
    Int64_1D,
    Int64_2D,
    Record,
    Uint64_1D,
)
from splitbrain.table.native.translation import translate
from tests.support.table_arrays import array_of

LIMIT = 3
PLACES = 40


def compiled(function: Kernel) -> Any:
    kinds = [c_int64] * (1 + len(function.parameters))
    return CFUNCTYPE(*kinds)(load(object_code(str(translate(function))), ENTRY))


@device
def halves(a: int, b: int) -> tuple[int, int]:
    """Several numbers at once."""
    return a >> 1, b >> 1


@inlined
def note(codes: Int64_1D, at: int, value: int) -> int:
    """Writes a number behind the last; returns where the next one goes."""
    codes[at] = value
    return at + 1


@kernel
def compute(codes: Int64_1D, a: int, b: int, c: int) -> int:
    """Everything that kernels compute with."""
    at = note(codes, 0, a + b)
    for value in range(2):
        at = note(codes, at, (a - b) * (c + value))
    at = note(codes, at, (a & b) | (b ^ c))
    at = note(codes, at, ~a if a < b else -c)
    at = note(codes, at, (a << LIMIT) >> 1)
    if b != 0:
        at = note(codes, at, a // b)
        at = note(codes, at, a % b)
    at = note(codes, at, min(a, b, c) - max(a, b))
    at = note(codes, at, not (a == b or c))
    at = note(codes, at, a and b)
    at = note(codes, at, a or b)
    at = note(codes, at, a <= b < c)
    at = note(codes, at, (a >= b) + (a > c))
    x, y = halves(a, b)
    x, y = y, x
    at = note(codes, at, x - y)
    if a:
        at = note(codes, at, lowest(a))
    return at


NUMBERS = st.integers(-(2**30), 2**30)


@pytest.fixture(scope="module")
def computing() -> Any:
    return compiled(compute)


@pytest.mark.release
@given(a=NUMBERS | st.integers(-3, 3), b=NUMBERS | st.integers(-3, 3), c=st.integers(-3, 3))
@settings(max_examples=300)
def test_numbers_are_those_of_python(computing: Any, a: int, b: int, c: int) -> None:
    codes, expected = Block("int64", PLACES), Block("int64", PLACES)
    assert computing(codes.head, a, b, c) == compute.function(expected.flat, a, b, c)
    assert codes.flat.tolist() == expected.flat.tolist()


@kernel
def repeat(rows: Int64_2D, fresh: Int8_2D, status: Int64_1D, count: int) -> int:
    """Loops of every kind, and arrays of every kind."""
    for i in range(rows.shape[0]):
        for j in range(1, rows.shape[1], 2):
            if j == count:
                continue
            if i + j > 6:
                break
            rows[i, j] += i * 10 + j
            fresh[i, 0] -= 100
        i += 1
    for i in range(count, -1, -2):
        status[2] = status[2] * 10 + i
    while True:
        count -= 1
        if count < 0:
            return take(status, 5)
        if count % 2:
            continue
        status[1] |= 1 << count


def test_loops_are_those_of_python() -> None:
    run = compiled(repeat)
    for count in range(9):
        found, expected = (
            [Block("int64", 4, 7), Block("int8", 4, 2), Block("int64", 3)] for _ in range(2)
        )
        arrays = [array_of(block) for block in expected]
        with np.errstate(over="ignore"):
            ended = repeat.function(*arrays, count)
        assert run(*(block.head for block in found), count) == ended
        for one, other in zip(found, expected, strict=True):
            assert one.flat.tolist() == other.flat.tolist()


class Counters(Record):
    steps: int
    counts: Int64_1D


class Board(Record):
    cells: Int32_2D
    counters: Counters
    width: int
    marks: Int8_2D


@device
def mark(board: Board, at: int, value: int = -3, times: int = 2) -> int:
    """Writes to an array of a record; the last parameters may be left out."""
    marks, counters = board.marks, board.counters
    marks[at, 1] = (marks[at, 1] + value * times) & 63
    return counters.steps


@kernel
def play(first: int, board: Board, codes: Int64_1D) -> int:
    """Reads every kind of field, also within a loop that writes."""
    total = 0
    for row in range(board.cells.shape[0]):
        for column in range(board.width):
            board.cells[row, column] += first + column
            total += board.cells[row, column] * mark(board, row)
        board.counters.counts[row] = mark(board, row, total, 1)
        codes[0] += board.marks[row, 1]
    return total


def board() -> Board:
    counters = Counters(steps=7, counts=Block("int64", 3))
    cells = Block("int32", 3, 4)
    cells.flat[:] = Block.from_values("int32", range(12)).flat
    return Board(cells=cells, counters=counters, width=4, marks=Block("int8", 3, 2))


def as_python(record: Record) -> Any:
    """A record of arrays of NumPy's."""
    fields = {name: getattr(record, name) for name in record.types}
    return SimpleNamespace(
        **{
            name: as_python(x)
            if isinstance(x, Record)
            else array_of(x)
            if isinstance(x, Block)
            else x
            for name, x in fields.items()
        }
    )


def test_fields_of_records_are_found() -> None:
    found, expected = board(), board()
    codes, noted = Block("int64", 1), Block("int64", 1)
    with np.errstate(over="ignore"):
        ended = play.function(5, as_python(expected), array_of(noted))
    assert compiled(play)(5, found.head, codes.head) == ended
    for one, other in (
        (codes, noted),
        (found.cells, expected.cells),
        (found.marks, expected.marks),
        (found.counters.counts, expected.counters.counts),
    ):
        assert one.flat.tolist() == other.flat.tolist()
    assert any(found.marks.flat) and all(found.counters.counts.flat)


@pytest.mark.parametrize(
    ("fields", "why"),
    [({"cells": Block("int64", 3, 4)}, "Board.cells must be an array of int32 with 2 axes, not"),
     ({"cells": Block("int32", 12)}, "not an array of int32 with 1 axes"),
     ({"counters": Block("int64", 3)}, "Board.counters must be Counters, not an array"),
     ({"marks": None}, "Board.marks must be an array of int8 with 2 axes, not NoneType"),
     ({"height": 3}, "Board has the fields cells, counters, width, marks")],
    ids=["kind", "axes", "record", "nothing", "unknown"],
)  # fmt: skip
def test_an_invalid_field_is_refused(fields: dict[str, Any], why: str) -> None:
    """Compiled code would read other memory."""
    with pytest.raises(TypeError, match=why):
        board().replace(**fields)


@kernel
def misspelt(board: Board) -> int:
    return board.widht  # type: ignore[attr-defined,no-any-return]


@kernel
def divide(a: int, b: int) -> float:
    return a / b


@kernel
def listed(codes: Int64_1D) -> None:
    codes[0] = sum([1, 2])


@kernel
def mixed(codes: Int64_1D, draws: Uint64_1D) -> None:
    codes[0] = draws[0]


@kernel
def unknown(codes: Int64_1D) -> None:
    codes[0] = nobody_knows  # type: ignore[name-defined]  # noqa: F821


@kernel
def flat(rows: Int64_2D) -> int:
    return rows[0]


@pytest.mark.parametrize(
    ("function", "why"),
    [(divide, "Div is not understood"), (listed, r"\[1, 2\]"), (mixed, "a number with a sign"),
     (unknown, "nobody_knows, which stands for nothing"), (flat, "rows.0., which is no entry"),
         (misspelt, "board.widht, which Board lacks")],
    ids=lambda value: value.name if isinstance(value, Kernel) else "",
)  # fmt: skip
def test_unsupported_code_in_a_kernel_is_refused(function: Kernel, why: str) -> None:
    line = function.function.__code__.co_firstlineno + 2
    with pytest.raises(SplitbrainError, match=rf"test_translation.py:{line}: .*{why}"):
        translate(function)


def test_a_kernel_whose_parameters_have_no_types_is_refused() -> None:
    with pytest.raises(SplitbrainError, match=r"untyped: codes has no type"):
        translate(untyped)


@kernel
def untyped(codes):  # type: ignore[no-untyped-def]
    codes[0] = 1


@kernel
def flat_entry(table: Int32_2D, at: int) -> int:
    return entry(table, at)


@kernel
def shift_word(words: Int64_1D, source: int, target: int) -> None:
    store_word(words, target, load_word(words, source))


@pytest.mark.parametrize("is_compiled", [True, False])
def test_a_word_at_any_byte_offset(is_compiled):
    words = Block("int64", 3)
    words.flat.cast("B")[:] = bytes(range(200, 224))
    if is_compiled:
        compiled(shift_word)(words.head, 13, 3)
    else:
        shift_word.function(array_of(words), 13, 3)
    assert list(bytes(words.flat)) == [*range(200, 203), *range(213, 221), *range(211, 224)]


def test_an_entry_is_counted_in_c_order():
    table = Block.from_values("int32", [5, -6, 7, 8, -9, 10], 2, 3)
    read = compiled(flat_entry)
    assert [read(table.head, at) for at in range(6)] == [5, -6, 7, 8, -9, 10]
    assert [entry(array_of(table), at) for at in range(6)] == [5, -6, 7, 8, -9, 10]
