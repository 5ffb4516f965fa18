"""Blocks: numbers in memory that Python and compiled code see alike."""

import ctypes
import mmap
from typing import Any

import pytest

from splitbrain.host.pages import LARGE_PAGE as LARGE
from splitbrain.table.native.buffer import LINE, PAGED, WIDTHS, Block
from splitbrain.table.search.state_store import enlarged
from tests.support.table_arrays import array_of

KINDS = tuple(WIDTHS)


def head(block: Block, words: int) -> list[int]:
    """The words that compiled code reads at a block's address."""
    return list((ctypes.c_int64 * words).from_address(block.head))


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("length", [1, PAGED // 8, LARGE // 8 + 5])
def test_compiled_code_finds_the_numbers(kind: str, length: int) -> None:
    block = Block(kind, length, 3)
    address, *shape = head(block, 3)
    assert shape == [length, 3] == list(block.shape)
    assert len(block.flat) == 3 * length
    block.flat[3 * length - 1] = 77
    last = address + WIDTHS[kind] * (3 * length - 1)
    assert ctypes.c_int8.from_address(last).value == 77
    assert not any(block.flat[: min(3 * length - 1, 1000)])


def test_no_two_share_a_line_of_the_cache() -> None:
    lines: set[int] = set()
    # Keep all blocks, because the next one would reuse the address of a freed one.
    blocks = [Block("int64", size) for size in range(1, 60)]
    for block in blocks:
        begin, size = head(block, 2)
        mine = set(range(begin // LINE, (begin + 8 * size - 1) // LINE + 1))
        assert not mine & lines
        lines |= mine


@pytest.mark.parametrize("length", [40, LARGE // 8])
def test_a_part_is_no_copy(length: int) -> None:
    block = Block("int64", length, 2)
    part = block.part(10, 25)
    assert head(part, 3) == [head(block, 1)[0] + 160, 15, 2]
    part.set_row(1, [5, -6])
    assert block.row(11) == [5, -6] == part.row(1)
    again = part.part(1, 2)
    assert again.row(0) == [5, -6] and head(again, 1)[0] == head(block, 1)[0] + 176


def test_numbers_that_do_not_fit_are_refused() -> None:
    block = Block("int32", 2)
    with pytest.raises(ValueError):
        block.flat[0] = 2**31
    with pytest.raises(IndexError):
        block.flat[2] = 0
    with pytest.raises(ValueError):
        Block("int64", 2, 3).set_row(0, [1, 2])


def test_a_grown_block_keeps_its_contents() -> None:
    block = Block("int64", LARGE // 8, 2)
    for at in range(0, len(block), 777):
        block.set_row(at, [at, -at])
    larger = enlarged(block, 3 * len(block))
    assert len(larger) == 3 * len(block)
    assert all(larger.row(at) == [at, -at] for at in range(0, LARGE // 8, 777))
    assert not array_of(larger)[LARGE // 8 :].any()


@pytest.mark.parametrize("length", [PAGED // 8, LARGE])
def test_releasing_a_range_leaves_other_memory_intact(length: int, monkeypatch: Any) -> None:
    """Only whole pages inside the range are released."""
    block = Block("int64", length)
    array_of(block)[:] = 1
    begin, end = length // 5, length - length // 7
    block.release(begin, end)
    assert array_of(block)[:begin].all() and array_of(block)[end:].all()
    if hasattr(mmap, "MADV_DONTNEED"):
        assert array_of(block)[begin:end].sum() < (end - begin) / 2
