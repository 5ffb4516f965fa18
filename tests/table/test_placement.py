"""Workers run on different processors, and the caller keeps its own affinity."""

import os

import pytest

from splitbrain.table.search.workers import WorkerPool

ALLOWED = os.sched_getaffinity(0) if hasattr(os, "sched_getaffinity") else set()
pytestmark = pytest.mark.skipif(
    len(ALLOWED) < 2, reason="not on this machine: needs Linux and two processors"
)


@pytest.fixture
def pool():
    pool = WorkerPool(2)
    yield pool
    pool.close()


def test_threads_divide_the_processors_during_a_call_only(pool):
    caller, other = pool.run(os.sched_getaffinity, [(0,), (0,)])
    assert len(caller) == 1 and other == ALLOWED - caller
    assert os.sched_getaffinity(0) == ALLOWED


def test_an_error_restores_the_affinity(pool):
    with pytest.raises(ZeroDivisionError):
        pool.run(divmod, [(1, 0), (1, 1)])
    assert os.sched_getaffinity(0) == ALLOWED


def test_a_system_that_refuses_does_not_stop_the_search(pool, monkeypatch):
    def refuse(*_):
        raise PermissionError

    monkeypatch.setattr(os, "sched_setaffinity", refuse)
    assert pool.run(abs, [(-1,), (-2,)]) == [1, 2]


def test_more_threads_than_processors_are_left_alone(monkeypatch):
    monkeypatch.setattr(os, "sched_getaffinity", lambda _: {0, 1})
    calls = []
    monkeypatch.setattr(os, "sched_setaffinity", lambda *call: calls.append(call))
    pool = WorkerPool(3)
    assert pool.run(abs, [(-1,), (-2,), (-3,)]) == [1, 2, 3]
    pool.close()
    assert calls == []
