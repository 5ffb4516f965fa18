"""Compares sharded searches with the search in memory."""

import copyreg
import io
import pickle
from contextlib import contextmanager
from functools import lru_cache
from pathlib import Path
from tempfile import TemporaryDirectory

import attrs
import pytest

from splitbrain.search.checkpoints.model_code import ModelCode
from splitbrain.search.checkpoints.policy import CheckpointPolicy
from splitbrain.search.checkpoints.sharding import Sharding
from splitbrain.table.native.buffer import Block
from splitbrain.table.shards import recycling
from splitbrain.table.shards.fleet import LocalFleet
from splitbrain.table.shards.search import ShardedSearch
from splitbrain.table.shards.transfer import Replica, reduce_block
from tests.support.table_samples import told

SHARDS = (1, 2, 3, 7)


def copied(value):
    """The value as another process would receive it."""
    stream = io.BytesIO()
    pickler = pickle.Pickler(stream, 5)
    pickler.dispatch_table = {**copyreg.dispatch_table, Block: reduce_block}
    pickler.dump(value)
    return pickle.loads(stream.getvalue())


class PicklingFleet(LocalFleet):
    """A cluster without Ray: the hosts share no memory with the coordinator."""

    def start(self):
        self._sent, self._received = Replica(), Replica()
        return super().start()

    def call(self, method, snapshot, arguments):
        changes = self._sent.changes(snapshot)
        received = self._received.apply(copied(changes))
        self._sent.apply(changes)
        return copied(super().call(method, received, copied(arguments)))

    def share(self, value):
        return super().share(copied(value))


@contextmanager
def recycling_memory():
    """Reuse memory as a host on Ray does."""
    recycling.start_recycling()
    try:
        yield
    finally:
        recycling._unused = None


def policy(question, directory, resume=False):
    return CheckpointPolicy(directory, {}, ModelCode(type(question.protocol)), resume=resume)


@lru_cache(maxsize=8)
def in_memory(question):
    return told(question.tables())


def on_disk(question, shards=3, threshold=1, task_size=256, **changes):
    with TemporaryDirectory() as directory:
        sharding = Sharding(Path(directory), None, None, shards, threshold, task_size)
        found = told(attrs.evolve(question, sharding=sharding, **changes).tables())
        assert not list(Path(directory).iterdir())
    return found


def on_hosts(question, shards=3, threshold=1, task_size=256, fleet=PicklingFleet, **changes):
    def open_fleet(search, stack, settings):
        return fleet(settings, [1] * shards, question.workers, search.poll)

    sharding = Sharding(cluster="auto", threshold=threshold, task_size=task_size)
    with pytest.MonkeyPatch.context() as patch, recycling_memory():
        patch.setattr(ShardedSearch, "_open_fleet", open_fleet)
        return told(attrs.evolve(question, sharding=sharding, **changes).tables())


MODES = (on_disk, on_hosts)
