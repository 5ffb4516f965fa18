"""Which engine runs a search, and that nothing but the time depends on it."""

import json
import signal
from typing import Any

import pytest
from attrs import evolve

from benchmarks.models.raft_election import RaftElection
from splitbrain.checks.check import check
from splitbrain.checks.execution import engines
from splitbrain.checks.plan import Plan
from splitbrain.checks.report import Report
from splitbrain.cli.main import run
from splitbrain.errors import UsageError
from splitbrain.loading.registry import Model
from splitbrain.search import thresholds
from splitbrain.search.api import Limits
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SearchRequest
from splitbrain.semantics.stop_reason import StopReason
from splitbrain.spec.properties import Property, invariant
from splitbrain.table.encoding.interning import TableLimitError
from splitbrain.table.native import cache as compiling
from splitbrain.table.native.cache import compile_all
from splitbrain.table.tabulate.handlers import HandlerTables
from tests.support.cli_samples import Command
from tests.support.clock import Clock
from tests.support.places import ROOT

RAFT = "benchmarks/models/raft_election.py:RaftElection"


@pytest.fixture(scope="module", autouse=True)
def code() -> None:
    """Compile all kernels that a search may need, unless a test says otherwise."""
    compiling.compile_all()


def plan(broken: bool = False, **more: Any) -> Plan:
    protocol = RaftElection(broken=broken)
    return Plan(
        Model("raft", RaftElection),
        protocol,
        protocol.environment,
        protocol.promises(),
        SearchRequest(**{"until": "decided", **more}),
    )


def told(report: Report) -> tuple[Any, ...]:
    """All that two engines must agree on."""
    counts = report.exploration.counts
    lengths = [len(r.run) if r.run else None for r in report.results]
    verdicts = [r.verdict for r in report.results]
    return counts.distinct, counts.transitions, counts.depth, counts.coverage, verdicts, lengths


@pytest.mark.release
@pytest.mark.parametrize("broken", [False, True])
@pytest.mark.parametrize("search", ["bfs", "dfs"])
def test_a_search_that_proves_large_moves_to_the_tables(
    monkeypatch: pytest.MonkeyPatch, broken: bool, search: Any
) -> None:
    monkeypatch.setattr(thresholds, "STATES_BEFORE_TABLE_ENGINE", 10_000)
    reference = check(plan(broken, search=search))
    assert reference.engine == "reference"
    monkeypatch.setattr(thresholds, "STATES_BEFORE_TABLE_ENGINE", 100)
    moved = check(plan(broken, search=search))
    assert moved.engine == "table"
    assert told(moved)[4] == told(reference)[4]
    if search == "bfs" or not broken:
        assert told(moved)[:2] == told(reference)[:2]
    if search == "bfs":
        assert told(moved) == told(reference)


class Compiling:
    """A compilation that ends after it was looked at a number of times."""

    def __init__(self, looks: int) -> None:
        self.looks, self.asked, self.ended = looks, "", False

    def __call__(self, search: str, draft: bool) -> Compiling:
        self.asked = search
        return self

    def __enter__(self) -> Compiling:
        return self

    def __exit__(self, *error: object) -> None:
        self.ended = True

    def is_done(self, seconds: float = 0) -> bool:
        self.looks -= 1
        return self.looks < 0


@pytest.mark.parametrize(("looks", "engine"), [(2, "table"), (10**6, "reference")])
def test_a_search_goes_on_while_its_code_is_compiled(
    monkeypatch: pytest.MonkeyPatch, looks: int, engine: str
) -> None:
    started = Compiling(looks)
    monkeypatch.setattr(engines, "COMPILE_AFTER_SECONDS", 0)
    monkeypatch.setattr("splitbrain.table.native.cache.compiled", lambda *_: started.looks < 0)
    monkeypatch.setattr("splitbrain.table.native.cache.Compilation", started)
    found = check(plan())
    assert (found.engine, found.exploration.counts.distinct) == (engine, 2855)
    assert started.asked == "bfs" and started.ended


@pytest.mark.parametrize("python", ["/no/such/python", "/bin/false"])
def test_a_search_whose_code_cannot_be_compiled_goes_on_without(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], python: str
) -> None:
    """The system may start no more processes, or end the one that compiles."""
    monkeypatch.setattr(engines, "COMPILE_AFTER_SECONDS", 0)
    monkeypatch.setattr("splitbrain.table.native.cache.compiled", lambda *_: False)
    monkeypatch.setattr("sys.executable", python)
    found = check(plan())
    assert (found.engine, found.exploration.counts.distinct) == ("reference", 2855)
    assert capsys.readouterr().err.count("could not be compiled") == 1


@pytest.mark.release
def test_a_short_search_compiles_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    started = Compiling(0)
    monkeypatch.setattr(engines, "COMPILE_AFTER_SECONDS", 3600)
    monkeypatch.setattr("splitbrain.table.native.cache.compiled", lambda *_: False)
    monkeypatch.setattr("splitbrain.table.native.cache.Compilation", started)
    assert check(plan()).engine == "reference" and not started.asked


def test_compiling_counts_for_the_time_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("splitbrain.table.native.cache.compiled", lambda *_: False)
    clock, started = Clock(monkeypatch), Compiling(10**9)
    monkeypatch.setattr(started, "is_done", clock.sleep)
    monkeypatch.setattr("splitbrain.table.native.cache.Compilation", started)
    report = check(plan(limits=Limits(seconds=0.3), engine="table"))
    assert report.verdict is Verdict.UNDETERMINED and started.ended
    assert report.exploration.stopped == StopReason("time", 0.3)
    assert 0.2 < report.seconds.compiling <= report.seconds.total


def test_an_interrupt_between_the_engines_keeps_the_results(monkeypatch):
    def interrupt(task, draft):
        signal.raise_signal(signal.SIGTERM)
        return True

    @invariant()
    def nobody_leads(views):
        """No process is leader."""
        return not any(view.leads for view in views)

    monkeypatch.setattr("splitbrain.checks.execution.compiling.compile_missing", interrupt)
    whole = plan()
    report = check(evolve(whole, properties=(nobody_leads, *whole.properties)))
    assert report.exploration.interrupted
    assert report.exploration.counts.distinct >= thresholds.STATES_BEFORE_TABLE_ENGINE
    assert [r.verdict for r in report.results[:2]] == [Verdict.VIOLATED, Verdict.UNDETERMINED]


def many() -> tuple[Property, ...]:
    """More properties than the tables can monitor."""

    def never(views: Any) -> bool:
        """Nothing is promised."""
        return True

    return tuple(evolve(invariant()(never), name=f"never_{n}") for n in range(31))


@pytest.mark.release
def test_a_model_that_outgrows_the_tables_stays_on_the_reference_engine(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(thresholds, "STATES_BEFORE_TABLE_ENGINE", 100)
    report = check(evolve(plan(), properties=many()))
    assert (report.engine, report.exploration.counts.distinct) == ("reference", 2855)
    assert report.exploration.complete
    with pytest.raises(UsageError, match="at most 30 properties at once"):
        check(evolve(plan(engine="table"), properties=many()))


@pytest.mark.release
@pytest.mark.parametrize("broken", [False, True])
def test_many_random_walks_move_to_the_tables(
    monkeypatch: pytest.MonkeyPatch, broken: bool
) -> None:
    """A walk has at most 10 steps, so 100 steps are 10 walks."""
    monkeypatch.setattr(thresholds, "STATES_BEFORE_TABLE_ENGINE", 100)
    walks = {"search": "random", "seed": 4, "until": "explored"}
    few, many = Limits(walks=10, depth=10), Limits(walks=11, depth=10)
    assert check(plan(broken, limits=few, **walks)).engine == "reference"
    moved = check(plan(broken, limits=many, **walks))
    assert moved.engine == "table"
    assert told(moved) == told(check(plan(broken, limits=many, engine="reference", **walks)))
    assert moved.exploration.stopped == StopReason("walks", 11, 10)


def test_a_property_that_few_walks_decide_needs_no_tables(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(thresholds, "STATES_BEFORE_TABLE_ENGINE", 20_000)
    report = check(plan(True, search="random", limits=Limits(walks=1_000_000)))
    assert (report.engine, report.verdict) == ("reference", Verdict.VIOLATED)


def test_walks_of_no_steps_move_too(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(thresholds, "STATES_BEFORE_TABLE_ENGINE", 10)
    report = check(plan(search="random", limits=Limits(walks=11, depth=0)))
    assert (report.engine, told(report)[:3]) == ("table", (1, 0, 0))


def test_a_first_run_says_that_it_compiles(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    phases = []
    # A first run has no earlier searches on drafts, whatever this machine has run.
    monkeypatch.setattr("splitbrain.table.native.cache.earlier_seconds_on_drafts", lambda: 0.0)
    monkeypatch.setattr("splitbrain.table.native.cache.compiled", lambda *_: False)
    monkeypatch.setattr("splitbrain.table.native.cache.Compilation", Compiling(2))
    monkeypatch.setattr("splitbrain.table.search.clock.REPORT_INTERVAL_SECONDS", -1)
    check(
        plan(limits=Limits(states=20), engine="table"), lambda counts: phases.append(counts.phase)
    )
    assert capsys.readouterr().err.count("compiling the search kernels") == 1
    assert phases[0] == "compiling" and "filling tables" in phases


@pytest.mark.parametrize(("states", "engine"), [(200, "reference"), (20, "table")])
def test_a_request_chooses_when_a_search_moves_to_the_tables(states, engine):
    assert check(plan(limits=Limits(states=100), reference_states=states)).engine == engine


def test_a_limit_of_few_states_ends_the_first_engine(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(thresholds, "STATES_BEFORE_TABLE_ENGINE", 100)
    report = check(plan(limits=Limits(states=50)))
    assert (report.engine, report.exploration.stopped) == ("reference", StopReason("states", 50))
    report = check(plan(limits=Limits(states=500)))
    assert (report.engine, report.exploration.stopped) == ("table", StopReason("states", 500))


@pytest.mark.release
def test_the_command_line_chooses(capsys: pytest.CaptureFixture[str]) -> None:
    found = {}
    for engine in ("table", "reference"):
        assert run(["check", RAFT, "--json", "--engine", engine]) == 0
        found[engine] = json.loads(capsys.readouterr().out)
        assert found[engine]["engine"] == engine
    same = ("distinct", "transitions", "depth", "verdict", "coverage", "complete")
    assert [found["table"][k] for k in same] == [found["reference"][k] for k in same]


@pytest.mark.release
def test_a_search_that_the_tables_cannot_finish_says_that_it_begins_again(
    command: Command, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fill(tables, *arguments):
        if len(tables._interners.locals[0].items) > 12:
            raise TableLimitError("too many for the tables")
        fill_timer(tables, *arguments)

    compile_all()
    fill_timer = HandlerTables.fill_timer
    monkeypatch.setattr(HandlerTables, "fill_timer", fill)
    monkeypatch.setattr("splitbrain.cli.reports.progress.HINT", 0)
    model = f"{ROOT}/benchmarks/models/raft_election.py:RaftElection"
    assert command("check", model, "--verbose") == 0
    assert "2,855 distinct states" in command.out and "reference" in command.out
    assert "in all passes" in command.out
    assert "pass 2 begins: only the slower reference engine" in command.err
    assert command("check", model, "--engine", "table") == 2
    assert "too many for the tables" in command.err
