"""Rows: how fields are packed, and how the layout grows."""

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.table.encoding.packing import RowLayout
from splitbrain.table.kernels.canonical import cache_get, cache_put
from splitbrain.table.native.buffer import Block

WIDTHS = st.lists(st.integers(0, 31), min_size=1, max_size=30)


@given(WIDTHS, st.data())
def test_a_row_gives_back_its_fields(bits: list[int], data: st.DataObject) -> None:
    layout = RowLayout(bits)
    fields = [data.draw(st.integers(0, (1 << width) - 1)) for width in bits]
    row = layout.pack(fields)
    assert layout.unpack(row) == fields
    assert len(row) == layout.words and all(0 <= word < 1 << 63 for word in row)


@given(WIDTHS, st.lists(st.integers(1, 2000), min_size=30, max_size=30))
def test_a_grown_layout_fits_its_fields_in_the_fewest_words(
    bits: list[int], most: list[int]
) -> None:
    counts = most[: len(bits)]
    grown = RowLayout(bits).grown(counts)
    assert grown.fits(counts)
    assert grown.words == RowLayout([(count - 1).bit_length() for count in counts]).words


@pytest.mark.parametrize("count", [0, 3, 5])
def test_the_values_of_a_field_are_counted_in_the_first_rows(count):
    layout = RowLayout([31, 31, 20])
    fields = [(7, 0, 1), (7, 1023, 2), (9, 1024, 1), (7, 70_000, 3), (9, 1024, 4)]
    words = [word for each in fields for word in layout.pack(each)]
    rows = Block.from_values("int64", words, len(fields), layout.words)
    for field in range(3):
        expected = len({each[field] for each in fields[:count]})
        assert layout.count_values(field, rows, count) == expected


def test_spare_bits_go_to_the_fields_that_are_nearly_full() -> None:
    counts = [1 << 21, (1 << 20) + 1, (1 << 19) + 1]
    assert RowLayout([21, 21, 20]).grown(counts).bits == [22, 21, 20]
    # The third has just outgrown its own.
    assert RowLayout([21, 21, 19]).grown(counts).bits == [21, 21, 21]
    # A field with one value gets no bits, and no field gets more than its mask can hold.
    assert RowLayout([20, 0]).grown([1 << 20, 1]).bits == [31, 0]


@pytest.mark.parametrize("words", [1, 2, 3])
def test_a_canonical_form_is_recalled_for_its_own_row_alone(words: int) -> None:
    rows = np.array([[0] * words] + [[0] * x + [9] + [0] * (words - 1 - x) for x in range(words)])
    keys = rows + 100
    recent = np.zeros((2, 2 * words), dtype=np.int64)
    found = np.zeros_like(rows)
    for k in range(len(rows)):
        assert not cache_get(recent, 1, rows, k, found), "nobody has written it yet"
    for k in range(len(rows)):
        cache_put(recent, 1, rows, k, keys)
        assert [bool(cache_get(recent, 1, rows, x, found)) for x in range(len(rows))] == [
            x == k for x in range(len(rows))
        ]
        assert found[k].tolist() == keys[k].tolist()
    assert not recent[0].any()
