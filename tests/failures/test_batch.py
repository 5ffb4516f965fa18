"""The searches of a table run as one batch, and its first error is named before they end."""

import multiprocessing
import os
import sys

import pytest

from splitbrain.errors import SplitbrainError
from splitbrain.failures import searcher
from splitbrain.failures.jobs import Job, JobResult, run_job
from splitbrain.search.api import Limits
from splitbrain.search.request import SearchRequest
from tests.failures.scripted import THREE, UNSYNCED
from tests.support.systems import write

SMALL, MEDIUM, LARGE = JOBS = [
    Job("bully", (("nodes", n),), (), ("p",), size_rank=n) for n in (1, 2, 3)
]
UNCACHED = SearchRequest(engine="reference", cache=False)


@pytest.fixture
def stderr_of(project, command, monkeypatch):
    """Checks a ledger.yml. Each search writes a line to stderr too."""

    def announced(job, request):
        print(job.command, file=sys.stderr)
        return run_job(job, request)

    def check(text, *options):
        write(project, {"ledger.yml": text})
        command("check", "ledger", "--config", "ledger.yml", "--workers", 1, *options)
        return command.err.splitlines()

    monkeypatch.setattr(searcher, "run_job", announced)
    return check


def found_in(lines):
    return [line for line in lines if " s: found: " in line]


@pytest.mark.release
def test_the_first_error_follows_its_own_search_and_that_of_the_reference(stderr_of):
    lines = stderr_of(UNSYNCED)
    assert lines[2].endswith(" s: found: data loss (node-down): ledger.yml:2")
    assert len(found_in(lines)) == 1
    assert len(lines) == len(set(lines)) > 4, "the other searches follow, each once"


def test_a_known_limit_is_not_announced(stderr_of, command):
    assert not found_in(stderr_of(THREE))
    assert "known limit" in command.out


@pytest.mark.release
def test_a_violation_is_not_confirmed_if_a_limit_ends_the_reference(stderr_of, monkeypatch):
    def unless_reference(job, request):
        return run_job(job, request) if job.parameters else JobResult.undetermined(job, "time")

    monkeypatch.setattr(searcher, "run_job", unless_reference)
    assert not found_in(stderr_of(UNSYNCED))


def test_the_line_names_a_value_that_the_files_leave_open(stderr_of):
    (line,) = found_in(stderr_of("sync: no\n"))
    assert "(node-down), if nodes is 2: " in line


@pytest.mark.release
def test_the_line_has_no_secret(stderr_of):
    (line,) = found_in(stderr_of(UNSYNCED + "password: ledger.yml\n"))
    assert "ledger.yml" not in line


@pytest.mark.parametrize(
    ("seconds", "expected"), [(None, [MEDIUM, LARGE, SMALL]), (60, [MEDIUM, SMALL, LARGE])]
)
def test_the_longest_follow_the_likely_ones_unless_time_is_short(seconds, expected):
    request = SearchRequest(engine="reference", cache=False, limits=Limits(seconds=seconds))
    queue = searcher.Searcher(request, processes=2)
    queue.enqueue([*JOBS, SMALL], first=[MEDIUM])
    assert [*queue._waiting] == expected


def test_a_cluster_does_not_inherit_the_queue_of_a_failed_one(monkeypatch):
    searched = []
    monkeypatch.setattr(searcher, "run_job", lambda job, _: searched.append(job) or JobResult())
    queue = searcher.Searcher(UNCACHED)
    queue.enqueue([SMALL])
    queue.start_cluster()
    queue.run([LARGE], optional=True)
    assert searched == [LARGE]


@pytest.mark.skipif(
    multiprocessing.get_all_start_methods()[0] != "fork",
    reason="not on this machine: workers do not inherit a patch",
)
def test_a_killed_search_is_an_error_and_later_ones_still_run(monkeypatch):
    def killed_if_large(job, request):
        return os._exit(1) if job == LARGE else JobResult(final=True)

    monkeypatch.setattr(searcher, "run_job", killed_if_large)
    with searcher.Searcher(UNCACHED, processes=2) as queue:
        with pytest.raises(SplitbrainError, match="a worker process has died"):
            queue.run([LARGE])
        assert queue.run([SMALL])[SMALL].final
