"""The first searches of an installation run on drafts, and later ones on optimised kernels."""

import json
import os
import subprocess
import sys
from unittest.mock import MagicMock

import llvmlite.binding as llvm
import pytest

from benchmarks.models.raft_election import RaftElection
from splitbrain.checks.check import check
from splitbrain.checks.execution import compiling
from splitbrain.checks.plan import Plan
from splitbrain.errors import KernelError
from splitbrain.failures import searcher
from splitbrain.failures.jobs import Job, JobResult
from splitbrain.loading.registry import Model
from splitbrain.search.api import Limits
from splitbrain.search.request import SearchRequest
from splitbrain.table.native import cache, kernel_cache
from splitbrain.table.native.compiler import kernels, object_code, target_machine
from splitbrain.table.native.translation import translate
from tests.support.places import ROOT

#: A `sitecustomize` module that gives a check and its compiler an empty kernel cache.
FRESH = """\
from pathlib import Path
from splitbrain.checks.execution import compiling, engines
from splitbrain.table.native import kernel_cache
kernel_cache.folders = lambda: (Path(__file__).parent,)
compiling.ONE_SEARCH_SECONDS, engines.COMPILE_AFTER_SECONDS, engines.STATES_BEFORE_WAITING = {}, 0, 0
"""


def plan(seconds=None):
    model, request = RaftElection(), SearchRequest(limits=Limits(seconds=seconds))
    return Plan(Model("raft", RaftElection), model, model.environment, model.promises(), request)


@pytest.fixture
def drafts(monkeypatch):
    """Pretend that only drafts exist. Returns the `draft` argument of each compilation."""
    cache.compile_all()
    started = []
    monkeypatch.setattr(cache, "compiled", lambda search, draft=False: draft)
    monkeypatch.setattr(cache, "Compilation", lambda _, draft: started.append(draft) or MagicMock())
    monkeypatch.setattr(cache, "earlier_seconds_on_drafts", lambda: 0.0)
    monkeypatch.setattr(cache, "add_seconds_on_drafts", MagicMock())
    monkeypatch.setattr(compiling, "ONE_SEARCH_SECONDS", 3600)
    monkeypatch.setattr("splitbrain.table.search.clock.REPORT_INTERVAL_SECONDS", -1)
    return started


def test_a_short_search_stays_on_drafts_and_adds_its_time(drafts):
    assert check(plan()).engine == "table" and drafts == []
    assert cache.add_seconds_on_drafts.call_args.args[0] > 0


@pytest.mark.release
@pytest.mark.parametrize(("seconds", "started"), [(None, [False]), (3600, [False]), (29, [])])
def test_a_long_search_optimises_once_if_its_limit_allows(drafts, monkeypatch, seconds, started):
    monkeypatch.setattr(compiling, "ONE_SEARCH_SECONDS", 0)
    report = check(plan(seconds))
    assert report.exploration.counts.distinct == 2855 and drafts == started
    assert report.seconds.searching > 0


def test_many_short_searches_lead_to_optimisation(drafts, monkeypatch):
    monkeypatch.setattr(
        cache, "earlier_seconds_on_drafts", lambda: compiling.ALL_SEARCHES_SECONDS + 1
    )
    check(plan())
    assert drafts == [False]


def test_the_drafts_continue_if_the_optimiser_fails(drafts, monkeypatch):
    monkeypatch.setattr(compiling, "ONE_SEARCH_SECONDS", 0)
    monkeypatch.setattr(cache, "Compilation", MagicMock(side_effect=KernelError("refused")))
    report = check(plan())
    assert (report.engine, report.exploration.counts.distinct) == ("table", 2855)
    assert cache.Compilation.call_count == 1


@pytest.mark.parametrize(
    ("deep", "earlier", "started"), [(False, 0, []), (True, 0, [False]), (False, 1000, [False])]
)
def test_a_failure_table_optimises_before_its_searches(drafts, monkeypatch, deep, earlier, started):
    monkeypatch.setattr(cache, "earlier_seconds_on_drafts", lambda: earlier)
    monkeypatch.setattr(searcher, "run_job", lambda *call: JobResult())
    table = searcher.Searcher(SearchRequest(cache=False))
    table.start_cluster(deep)
    table.run([Job("bully", (), (), ("election_safety",))])
    assert drafts == started


def test_a_first_table_compiles_while_its_files_are_read(monkeypatch, command):
    events, compilation = [], MagicMock()
    compilation.__exit__.return_value = False
    compilation.__enter__.return_value = compilation
    monkeypatch.setattr(cache, "compiled", lambda *_: bool(events))
    monkeypatch.setattr(cache, "Compilation", lambda *given: events.append(given) or compilation)
    assert command("check", "elasticsearch", "--config", "missing.yml") != 0
    assert events == [("recovery", True)] and compilation.__exit__.called

    monkeypatch.setattr(searcher, "run_job", lambda *call: JobResult())
    table = searcher.Searcher(SearchRequest(cache=False), compilation=compilation)
    table.run([Job("bully", (), (), ("election_safety",))])
    assert compilation.is_done.call_count == 1 and len(events) == 1


@pytest.mark.parametrize("name", ["dfs.push", "dfs.descend", "canonical.write_canonical_form"])
def test_drafts_with_large_stack_frames_need_no_runtime_on_windows(name):
    llvm.initialize_all_targets()
    llvm.initialize_all_asmprinters()
    machine = target_machine("x86_64-pc-windows-msvc", "x86-64", "", draft=True)
    assert b"chkstk" not in object_code(str(translate(kernels()[name])), machine, draft=True)


def test_the_time_on_drafts_adds_up_if_it_can_be_stored(monkeypatch, tmp_path):
    monkeypatch.setattr(kernel_cache, "folders", lambda: (tmp_path / "file" / "kernels",))
    (tmp_path / "file").touch()
    cache.add_seconds_on_drafts(1.5)
    assert cache.earlier_seconds_on_drafts.__wrapped__() == 0
    (tmp_path / "file").unlink()
    cache.add_seconds_on_drafts(1.5)
    cache.add_seconds_on_drafts(2)
    assert cache.earlier_seconds_on_drafts.__wrapped__() == 3.5


@pytest.mark.release
@pytest.mark.parametrize("optimises", [False, True])
def test_real_drafts_give_the_published_counts(tmp_path, monkeypatch, optimises):
    (tmp_path / "sitecustomize.py").write_text(FRESH.format(0.1 if optimises else 3600))
    monkeypatch.setenv("PYTHONPATH", str(tmp_path), prepend=os.pathsep)
    command = [sys.executable, "-m", "splitbrain", "check"]
    command += [f"{ROOT}/benchmarks/models/raft_election.py:RaftElection", "--set", "max_term=4"]
    command += ["--property", "election_safety", "--workers", "2", "--no-reduce", "--json"]
    done = subprocess.run(command, capture_output=True, text=True, check=True)
    found = json.loads(done.stdout)
    assert (found["engine"], found["distinct"], found["transitions"]) == ("table", 705171, 2906394)
    are_drafts = {".draft" in file.suffixes for file in tmp_path.glob("bfs.expand_block-*")}
    assert are_drafts == {True, not optimises}
