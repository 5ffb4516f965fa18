"""Compressed rows are restored exactly, and a cluster stores and sends them."""

import attrs
import pytest
from hypothesis import given
from hypothesis import strategies as st

from benchmarks.models.raft_election import RaftElection
from splitbrain.table.kernels.deltas import PADDING
from splitbrain.table.native.buffer import Block
from splitbrain.table.shards.compression import Compressed, compress
from splitbrain.table.shards.host import Host
from splitbrain.table.shards.pages import write_pages
from splitbrain.table.shards.storage import Held, together
from tests.support.sharded import copied, on_hosts
from tests.support.table_samples import Question

WORDS = st.integers(-(2**63), 2**63 - 1)


def restored(rows):
    block = copied(compress(rows)).read()
    assert block.shape == rows.shape
    return block.flat.tolist()


@pytest.mark.parametrize("byte", [0x01, 0x80, 0xFF])
def test_every_set_of_changed_bytes(byte):
    patterns = [bytes(byte * (mask >> at & 1) for at in range(8)) for mask in range(256)]
    words = [int.from_bytes(pattern, "little", signed=True) for pattern in patterns]
    assert restored(Block.from_values("int64", words, 1, 256)) == words


@given(st.integers(1, 4), st.lists(WORDS, max_size=40))
def test_any_rows(width, words):
    words = words[: len(words) // width * width]
    assert restored(Block.from_values("int64", words, len(words) // width, width)) == words


@pytest.mark.parametrize(
    ("second", "changed"), [((-1, -1), 0), ((-1, -2), 1), ((0, 0), 16)], ids=str
)
def test_a_row_takes_one_byte_per_word_and_per_changed_byte(second, changed):
    rows = Block.from_values("int64", [-1, -1, *second] * 4, 8, 2)
    size = 16 + 16 + 7 * changed + 2 * PADDING
    assert len(compress(rows).data) == -(-size // 8)


def test_a_page_reports_its_compressed_size():
    rows, parents = Block.from_values("int64", [7] * 800, 800, 1), Block("int32", 800)
    (page,) = write_pages(together(Held), rows, parents, (8,), 800)
    assert page.rows.read((8,)).flat.tolist() == [7] * 800
    assert page.size == 800 * (1 + 4) + 8 + 2 * PADDING
    plain = attrs.evolve(page, rows=page.rows._replace(handle=Held(rows)))
    assert plain.size == 800 * (8 + 4)


def test_only_the_keys_of_other_hosts_are_compressed(monkeypatch):
    seen, send = set(), Host._parcels

    def record(host, batches):
        for keys in batches.values():
            seen.update((at == host._index, type(rows.handle)) for at, rows in enumerate(keys))
        return send(host, batches)

    monkeypatch.setattr(Host, "_parcels", record)
    model = RaftElection(max_term=1)
    on_hosts(Question(model, model.environment, model.properties[:1]))
    assert seen == {(True, Held), (False, Compressed)}
