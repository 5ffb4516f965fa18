"""The benchmarks: parsing the output of other tools, and computing the reports."""

import shutil
import sys
from pathlib import Path
from resource import RUSAGE_SELF, getrusage

import pytest
from attrs import evolve

from benchmarks import measuring, report
from benchmarks.floors import floors
from benchmarks.machine import facts
from benchmarks.measuring import Ratio, Row, measure
from benchmarks.running import Ran, run
from benchmarks.sizes import ELASTICSEARCH, Size, paxos, raft, two_phase
from benchmarks.tools import (
    REFERENCE,
    SPIN_BREADTH,
    SPIN_DEPTH,
    STATERIGHT_BREADTH,
    STATERIGHT_DEPTH,
    TABLE,
    TABLE_2,
    TABLE_PROGRESS,
    TABLE_SYMMETRY,
    TABLE_TWICE,
    TWICE,
    Counts,
    Splitbrain,
    Tlc,
    ToolError,
)

PAN = """
State-vector 36 byte, depth reached 16, errors: {errors}
    82093 states, stored
   305080 states, matched
   387173 transitions (= stored+matched)
        0 atomic steps
"""
TLC = """Finished computing initial states: 1 distinct state generated at 2026-11-24 02:51:11.
Progress(9) at 2026-11-24 02:51:14: 35,722 states generated, 12,700 distinct states found
387173 states generated, 82093 distinct states found, 0 states left on queue.
"""


def ended(out: str = "", err: str = "", code: int = 0) -> Ran:
    return Ran(code, 1.0, 1.0, 1_000_000, out, err)


def row(tool: str, seconds: float, peak: int = 1_000, distinct: int = 4_144_275) -> Row:
    size = raft(5, 2)
    counts = Counts(distinct)
    return Row(
        tool,
        size,
        size.distinct,
        counts,
        seconds,
        seconds,
        peak,
        rounds=(seconds,),
        cpu_rounds=(seconds,),
    )


def test_spin_counts_the_way_to_the_initial_state() -> None:
    assert SPIN_DEPTH.read(ended(PAN.format(errors=0))) == Counts(82_093, 387_172)


def test_spin_writes_large_counts_with_an_exponent() -> None:
    text = PAN.format(errors=0).replace("82093", "1.0311203e+08")
    assert SPIN_DEPTH.read(ended(text)).distinct == 103_112_030


@pytest.mark.parametrize("out", ["", PAN.format(errors=1)])
def test_spin_that_found_an_error_or_did_not_end(out: str) -> None:
    with pytest.raises(ToolError):
        SPIN_DEPTH.read(ended(out))


def test_tlc_counts_the_initial_state_among_the_generated() -> None:
    assert Tlc(None).read(ended(TLC)) == Counts(82_093, 387_172)


@pytest.mark.parametrize(("out", "code"), [(TLC, 12), ("Parsing failed", 0)])
def test_tlc_that_failed(out: str, code: int) -> None:
    with pytest.raises(ToolError):
        Tlc(None).read(ended(out, code=code))


def test_splitbrain_that_failed_says_why() -> None:
    with pytest.raises(ToolError, match="no such model"):
        TABLE.read(ended(err="searching\nno such model\n", code=2))


def test_counts_of_two_phase_commit_follow_from_its_formula() -> None:
    assert [two_phase(n).distinct for n in (3, 7, 8)] == [288, 296_448, 1_745_408]


def test_a_missing_tool_is_a_row_that_says_so(tmp_path: Path) -> None:
    (found,) = measure(raft(3, 1), [Tlc(tmp_path / "none.jar")], 1, lambda text: None)
    assert found.note.startswith("not installed") and not found.failed and not found.wrong
    assert found.note in report.comparison([found]).rows[0][0]


@pytest.mark.release
@pytest.mark.parametrize(("enough", "runs"), [(1e-6, 1), (300, 3)])
def test_a_long_run_is_measured_once(
    monkeypatch: pytest.MonkeyPatch, enough: float, runs: int
) -> None:
    monkeypatch.setattr(measuring, "ENOUGH", enough)
    told: list[str] = []
    (found,) = measure(raft(3, 1), [REFERENCE], 3, told.append)
    assert (len(told), len(found.rounds)) == (1 + runs, runs)
    assert found.seconds == min(found.rounds)
    assert len(found.cpu_rounds) == runs and found.cpu in found.cpu_rounds


def test_missing_programs_are_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "")
    assert SPIN_BREADTH.missing(raft(3, 1)) == "not installed: spin, gcc"
    assert STATERIGHT_DEPTH.missing(raft(4, 2)) == "not installed: cargo"
    assert "cargo is not installed" in dict(facts(None))["Stateright"]


def test_a_wrong_count_is_red_and_has_no_part_in_the_floors() -> None:
    rows = [row(TABLE.name, 1.0), row(SPIN_DEPTH.name, 9.0, distinct=4)]
    assert [r.wrong for r in rows] == [False, True]
    grid = report.comparison(rows)
    assert grid.styles == ("", "red")
    assert grid.rows[1][1] == "4 (not 4,144,275)"
    assert floors(rows)[0].reached is None


def test_ratios_are_to_one_worker_of_the_table_engine() -> None:
    grid = report.comparison([row(TABLE.name, 2.0), row(SPIN_DEPTH.name, 3.0, peak=4_000)])
    assert [cells[-2:] for cells in grid.rows] == [("1.00", "1.00"), ("1.50", "4.00")]


def test_a_ratio_is_the_median_of_those_within_a_round() -> None:
    # The machine is half as fast in the second round; in the third something else ran for a while.
    one = evolve(row(TABLE.name, 4.0), rounds=(4.0, 8.0, 4.0))
    two = evolve(row(TABLE_2.name, 2.5), rounds=(2.5, 5.0, 9.0))
    spin = [
        evolve(row(SPIN_DEPTH.name, 8.0), rounds=(8.0, 20.0, 12.0)),
        evolve(row(SPIN_BREADTH.name, 8.0), rounds=(9.0, 8.0, 12.0)),
    ]
    found = [floor.reached for floor in floors([one, two, *spin])][:2]
    assert found == [Ratio(2.0, 1.0, 3.0), Ratio(1.6, 4 / 9, 1.6)]
    assert report.comparison([one, two]).rows[1][-2] == "0.62 (0.62-2.25)"
    # A tool that ran once is compared with the same round of the other.
    assert floors([one, row(SPIN_DEPTH.name, 8.0)])[0].reached == Ratio(2.0, 2.0, 2.0)


def test_floors() -> None:
    found = floors(
        [
            row(TABLE.name, 10.0, peak=900),
            row(TABLE_2.name, 5.0),
            evolve(row(TABLE_SYMMETRY.name, 2.0, distinct=39_352), expected=39_352),
            row(REFERENCE.name, 400.0),
            row(SPIN_DEPTH.name, 20.0, peak=1_800),
            row(SPIN_BREADTH.name, 15.0, peak=2_700),
            row(Tlc(None).name, 110.0),
        ]
    )
    reached = [floor.reached.median for floor in found if floor.reached]
    assert reached == pytest.approx([1.5, 2.0, 22.0, 40.0, 2.0, 5.0])
    assert [floor.met for floor in found] == [False, True, True, False, True, False, None, None]


def test_a_floor_without_its_runs_is_not_measured() -> None:
    found = floors([row(TABLE.name, 10.0)])
    assert {floor.met for floor in found} == {None}
    assert {cells[-1] for cells in report.demands(found).rows} == {"not measured"}


def test_two_workers_are_compared_with_two_searches_at_once() -> None:
    grid = report.scaling(
        [[row(TABLE.name, 4.0), row(TABLE_2.name, 2.5), row(TABLE_TWICE.name, 5.0)]]
    )
    assert grid.rows[0][1:] == ("1.60", "1.60", "100%")
    assert report.scaling([[row(TABLE.name, 4.0)]]).rows == ()


@pytest.mark.parametrize("failing", ["", "! "], ids=["the one in the background", "the other"])
def test_twice_at_once_fails_if_one_does(tmp_path: Path, failing: str) -> None:
    # The output of the background copy is discarded.
    script = f"if {failing}[ /dev/stdout -ef /dev/null ]; then exit 3; fi; echo told >> log"
    ran = run(["sh", "-c", TWICE, "sh", "sh", "-c", script], tmp_path)
    assert ran.code == 3
    assert (tmp_path / "log").read_text() == "told\n"


def test_two_concurrent_copies_give_the_output_of_one(tmp_path: Path) -> None:
    ran = run(["sh", "-c", TWICE, "sh", "sh", "-c", "echo told >> log; echo told"], tmp_path)
    assert (ran.code, ran.out) == (0, "told\n")
    assert (tmp_path / "log").read_text() == "told\ntold\n"


def test_only_the_tables_of_the_machine_and_the_speed_are_replaced() -> None:
    speed = report.summary([[row(TABLE.name, 2.0)]])
    template = (
        "# B\n\n## Machine\n\n{}\n## Speed with one worker\n\nText.\n\n{}\n## C\n\n| kept |\n"
    )
    old = template.format("| old |\n| old |\n", "| old |\n")
    machine = "|  |  |\n| --- | ---: |\n| Python | 3.14 |\n"
    expected = template.format(machine, report.markdown(speed))
    assert report.updated_page(old, [("Python", "3.14")], speed) == expected
    with pytest.raises(ValueError, match="no table under the heading 'Machine'"):
        report.updated_page("# B\n", [], speed)


@pytest.mark.release
def test_a_process_is_measured_with_its_memory(tmp_path: Path) -> None:
    ran = run([sys.executable, "-c", "print(len(bytearray(300_000_000)))"], tmp_path)
    assert (ran.code, ran.out) == (0, "300000000\n")
    # On Linux, a child's peak includes this process's size at the fork, which other tests may raise.
    own = getrusage(RUSAGE_SELF).ru_maxrss * 1024
    assert 300_000_000 < ran.peak < max(400_000_000, own + 1)
    assert ran.cpu > 0 and ran.seconds > 0


@pytest.mark.release
def test_a_real_run_of_the_reference_explorer_and_of_spin() -> None:
    compared = [Splitbrain("reference"), Splitbrain("reference", symmetry=True)]
    size = raft(3, 2)
    rows = measure(size, compared, 1, lambda text: None)
    assert rows[0].counts == Counts(size.distinct, size.transitions)
    assert [r.distinct for r in rows] == [2_855, 505]


@pytest.mark.release
@pytest.mark.skipif(not (shutil.which("spin") and shutil.which("gcc")), reason="no SPIN here")
@pytest.mark.parametrize("size", [raft(3, 2), two_phase(3), paxos(2)])
def test_the_promela_models_have_our_state_spaces(
    size: Size, monkeypatch: pytest.MonkeyPatch
) -> None:
    # An optimised build would take a hundred times as long as this small search.
    monkeypatch.setattr("benchmarks.tools.OPTIMISED", "-O0")
    rows = measure(size, [SPIN_DEPTH, SPIN_BREADTH], 1, lambda text: None)
    assert {r.counts for r in rows} == {Counts(size.distinct, size.transitions)}


@pytest.mark.release
@pytest.mark.skipif(not shutil.which("cargo"), reason="cargo is not installed")
@pytest.mark.parametrize("size", [raft(4, 2), raft(3, 4), two_phase(7)])
def test_the_rust_models_have_our_state_spaces(size: Size) -> None:
    rows = measure(size, [STATERIGHT_DEPTH, STATERIGHT_BREADTH], 1, lambda text: None)
    assert {(r.counts, r.note) for r in rows} == {(Counts(size.distinct, size.transitions), "")}


def test_stateright_is_read_only_if_it_finished() -> None:
    out = "distinct=82093 generated=387173\n"
    assert STATERIGHT_DEPTH.read(ended(out)) == Counts(82_093, 387_172)
    for ran in ended(), ended(out, code=1):
        with pytest.raises(ToolError):
            STATERIGHT_DEPTH.read(ran)


@pytest.mark.parametrize(
    ("cache", "reason"), [("folder", "cargo build failed: offline"), ("cargo", "XDG_CACHE_HOME")]
)
def test_a_crate_that_cannot_be_built_is_a_failed_row(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, cache: str, reason: str
) -> None:
    cargo = tmp_path / "cargo"
    cargo.write_text("#!/bin/sh\necho offline >&2; exit 101\n")
    cargo.chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr("benchmarks.tools.CACHE", tmp_path / cache)
    (found,) = measure(raft(4, 2), [STATERIGHT_DEPTH], 1, lambda text: None)
    assert found.failed and reason in found.note


def test_peers_are_compared_by_cpu_time_and_losses_are_shown() -> None:
    cpu = {TABLE: 2.0, SPIN_DEPTH: 2.0, STATERIGHT_BREADTH: 3.0, STATERIGHT_DEPTH: 1.0}
    rows = [evolve(row(tool.name, 5.0), cpu_rounds=(cpu[tool],)) for tool in cpu]
    outcomes = [cells[-1] for cells in report.summary([rows]).rows]
    assert outcomes == ["", "equal: 1.00", "no result", "slower: 0.50", "faster: 1.50"]
    assert [floor.met for floor in floors(rows)][-2:] == [True, False]
    rows[-1] = evolve(rows[-1], counts=Counts(4))
    assert report.summary([rows]).rows[3][-1] == "no result"


def test_progress_is_asked_as_each_tool_can_state_it(tmp_path: Path) -> None:
    size, fair = two_phase(3), Tlc(tmp_path / "tla2tools.jar", progress=True)
    fair.prepare(size, tmp_path)
    text = (tmp_path / "TwoPC.cfg").read_text()
    module = (tmp_path / "TwoPC.tla").read_text()
    assert "PROPERTY EverybodyDecides" in text and "INIT" not in text
    assert "\nEverybodyDecides ==" in module and "\nSpec ==" in module
    assert "not every fair run" in fair.missing(raft(3, 1))


@pytest.mark.release
def test_the_goal_stays_within_reach_in_both_protocols(tmp_path: Path) -> None:
    for size in (two_phase(3), raft(3, 1)):
        ran = run(TABLE_PROGRESS.prepare(size, tmp_path), tmp_path)
        assert TABLE_PROGRESS.read(ran).distinct == size.distinct


@pytest.mark.release
def test_another_version_is_run_beside_this_one() -> None:
    """Here it is this one, which takes another name."""
    before = Splitbrain("table", workers=1, before=Path(sys.executable))
    rows = measure(raft(3, 1), [TABLE, before, TABLE_SYMMETRY], 1, lambda text: None)
    counts = Counts(raft(3, 1).distinct, raft(3, 1).transitions)
    assert [r.counts for r in rows] == [counts, counts, None]
    assert rows[1].tool == "splitbrain before, table, 1 worker"
    assert rows[2].note == "orbits are not known"


def test_elasticsearch_has_no_twin() -> None:
    assert "Promela" in SPIN_DEPTH.missing(ELASTICSEARCH)
    assert "Rust" in STATERIGHT_DEPTH.missing(ELASTICSEARCH)
    assert "TLA+" in Tlc(Path(sys.executable)).missing(ELASTICSEARCH)
    rows = [evolve(row(name, 1.0), size=ELASTICSEARCH) for name in (TABLE.name, TABLE_2.name)]
    assert not floors(rows)
