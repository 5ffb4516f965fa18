"""Memory is reused only when nothing can read it any more."""

from pickle import PickleBuffer

import pytest

from splitbrain.table.native.buffer import LINE
from splitbrain.table.shards.recycling import recycled
from tests.support.sharded import recycling_memory


def marked():
    block = recycled("int64", 100, 2)
    block.flat[0] = 7
    return block


def test_unused_memory_is_reused_only_on_request():
    with recycling_memory():
        marked()
        assert recycled("int64", 150).flat[0] == 7
    marked()
    assert recycled("int64", 150).flat[0] == 0


@pytest.mark.parametrize(
    "view", [lambda b: b.part(0, 1), lambda b: b.flat[:1], lambda b: PickleBuffer(b.flat)]
)
@recycling_memory()
def test_any_view_keeps_the_memory_in_use(view):
    kept = view(marked())
    assert recycled("int64", 100, 2).flat[0] == 0
    del kept
    assert 7 in [block.flat[0] for block in (recycled("int64", 200), recycled("int64", 200))]


@pytest.mark.parametrize("length", [0, 1, 16, 1 << 20])
@recycling_memory()
def test_arrays_have_their_shape_and_start_at_a_cache_line(length):
    block = recycled("int32", length, 2)
    assert (block.shape, len(block.flat), block.words[0] % LINE) == ((length, 2), 2 * length, 0)
