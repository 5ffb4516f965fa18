"""Progress reports of a search: a live line on a terminal, plain lines elsewhere."""

from io import StringIO
from typing import Any

import pytest
from rich.console import Console

from splitbrain.checks.check import check
from splitbrain.checks.plan import Plan
from splitbrain.cli.reports.progress import HINT, PLAIN, Ticker, short
from splitbrain.loading.registry import find
from splitbrain.search.api import Counts, Limits
from splitbrain.search.forecast import forecast
from splitbrain.search.request import SearchRequest
from splitbrain.semantics.environment import Environment

FAR = Counts(distinct=4_144_275, transitions=25_028_915, depth=18, frontier=123_456)


@pytest.fixture(autouse=True)
def usual_interval(monkeypatch, patience):
    monkeypatch.setattr("splitbrain.cli.reports.progress.PLAIN", PLAIN)
    monkeypatch.setattr("splitbrain.cli.reports.progress.HINT", HINT)


class Clock:
    """Stands still unless it is told to go on."""

    def __init__(self) -> None:
        self.now = 1000.0

    def __call__(self) -> float:
        return self.now


class Told:
    """A ticker with a console of ours, on a terminal so wide or, without a width, on none."""

    def __init__(self, width: int | None = None, **options: Any) -> None:
        self.clock = Clock()
        self.shown = StringIO()
        console = Console(file=self.shown, force_terminal=width is not None, width=width or 80)
        self.megabytes = 345
        self.ticker = Ticker(console, self.clock, lambda: self.megabytes << 20, **options)

    def tick(self, after: float, counts: Counts) -> None:
        self.clock.now += after
        self.ticker.tick(counts)

    def line(self) -> str:
        """The line that the terminal shows."""
        return self.ticker.line()


def counts(distinct: int, transitions: int, **more: Any) -> Counts:
    return Counts(distinct, transitions, depth=7, frontier=1234, **more)


def test_a_plain_line_every_thirty_seconds(capsys: pytest.CaptureFixture[str]) -> None:
    told = Told()
    with told.ticker:
        told.tick(PLAIN - 0.1, counts(1, 1))
        assert capsys.readouterr().err == ""
        told.tick(0.1, counts(60_000, 240_000))
        assert capsys.readouterr().err == (
            "searching, depth 7, 60,000 states, 240,000 generated, 1,234 waiting,"
            " 599,990/s, 2,000/s overall, 345 MB, 25% new\n"
        )
        told.tick(PLAIN - 0.1, counts(70_000, 300_000))
        assert capsys.readouterr().err == ""
        told.tick(0.1, counts(70_000, 300_000))
        assert capsys.readouterr().err.count("\n") == 1
    assert told.shown.getvalue() == ""


def test_a_short_search_is_silent(capsys: pytest.CaptureFixture[str]) -> None:
    told = Told()
    with told.ticker:
        for phase in ("compiling", "searching", "checking symmetry", "writing"):
            told.tick(7, counts(10, 10, phase=phase))
    assert capsys.readouterr().err == ""


def test_a_phase_that_may_last_is_told_of_at_once(capsys: pytest.CaptureFixture[str]) -> None:
    told = Told()
    with told.ticker:
        told.tick(PLAIN, counts(10, 10))
        assert capsys.readouterr().err.startswith("searching, depth 7")
        told.tick(1, counts(10, 10, phase="filling tables"))
        told.tick(1, counts(10, 10))
        assert capsys.readouterr().err == ""
        told.tick(1, counts(10, 10, phase="checking symmetry"))
        assert capsys.readouterr().err.startswith("checking symmetry, depth 7")
        told.tick(1, counts(10, 10, phase="checking symmetry"))
        assert capsys.readouterr().err == ""


def test_before_anything_is_found_there_is_only_the_phase(
    capsys: pytest.CaptureFixture[str],
) -> None:
    told = Told()
    told.tick(PLAIN, Counts(phase="compiling"))
    assert capsys.readouterr().err == "compiling\n"


def test_lately_is_the_last_ten_seconds(capsys: pytest.CaptureFixture[str]) -> None:
    """1000 states/s and all of them new for 45 s, then 100 states/s of 1000 generated."""
    told = Told()
    for second in range(1, 31):
        told.tick(1, counts(1000 * second, 1000 * second))
    assert "1,000/s, 1,000/s overall, 345 MB, 100% new" in capsys.readouterr().err
    for second in range(31, 61):
        new = 1000 * min(second, 45) + 100 * max(0, second - 45)
        told.tick(1, counts(new, 1000 * second))
    assert " 100/s, 775/s overall, 345 MB, 10% new" in capsys.readouterr().err


def test_a_search_that_begins_anew_is_not_slower_than_nothing(
    capsys: pytest.CaptureFixture[str],
) -> None:
    """When the table engine takes over, it counts from 0."""
    told = Told()
    told.tick(25, counts(20_000, 80_000))
    told.tick(1, counts(100, 400))
    told.tick(4, counts(50_100, 200_400))
    assert "12,500/s, 1,670/s overall, 345 MB, 25% new" in capsys.readouterr().err


def test_the_walk_count_replaces_the_queue_length(capsys: pytest.CaptureFixture[str]) -> None:
    told = Told()
    told.tick(PLAIN, counts(100, 200, walks=1017))
    line = capsys.readouterr().err
    assert "walk 1,017," in line and "waiting" not in line


def test_where_nothing_was_generated_nothing_is_new(capsys: pytest.CaptureFixture[str]) -> None:
    told = Told()
    told.tick(PLAIN, counts(1, 0))
    assert capsys.readouterr().err.endswith(" 0% new\n")


#: The states after each level of a search that has 1,000,000 in the end.
S_CURVE = [round(1e6 / (1 + 2 ** (14 - level))) for level in range(30)]


def at_level(level, **more):
    return counts(S_CURVE[level], 4 * S_CURVE[level], totals=S_CURVE[: level + 1], **more)


@pytest.mark.parametrize("level", [14, 15, 17])
def test_the_forecast_has_the_true_size(level):
    low, high = forecast(S_CURVE[: level + 1])
    assert S_CURVE[level] < low < 1e6 < high < 10 * low


#: The levels still quadruple, although their growth has begun to fall.
BENDING = [1, 6, 23, 92, 368, 1_472, 7_563, 30_202]


@pytest.mark.parametrize(
    "totals", [[], [1, 5, 9], [3**n for n in range(20)], [*range(1, 50)], BENDING]
)
def test_a_search_whose_growth_does_not_fall_has_no_forecast(totals):
    assert forecast(totals) is None


def test_the_line_has_the_states_time_and_memory_that_remain():
    told = Told(80)
    told.tick(1, at_level(13))
    told.megabytes = 1024
    told.tick(10, at_level(14))
    assert (
        told.line()
        == "searching, 500k states, 16.7k/s, 250k to 1.6M more, 15 to 98 s, 1.2 to 3.2 GB"
    )


def test_a_lack_of_memory_is_foreseen_once(capsys):
    for limit, warnings in ((8 << 30, 0), (3 << 29, 1)):
        told = Told(max_bytes=limit)
        told.megabytes = 1024
        told.tick(6, at_level(13))
        told.tick(1, at_level(14))
        assert capsys.readouterr().err.count("the memory will probably not suffice") == warnings


def test_a_new_pass_is_named_with_its_reason_once_the_check_is_long(capsys):
    told = Told(120)
    told.tick(1, counts(10, 10, pass_number=2, pass_reason="too early to say"))
    told.tick(9, counts(5, 5, pass_number=3, pass_reason="it is time"))
    told.tick(1, Counts(50, 50, pass_number=3, pass_reason="it is time"))
    assert capsys.readouterr().err == "pass 3 begins: it is time\n"
    assert told.line().startswith("searching, pass 3, ")
    assert "waiting" not in told.line()


#: The line at each width: parts are dropped in turn as the terminal gets narrower.
WIDTHS = {
    107: "searching, depth 18, 4.14M states, 25M generated, 123k waiting, 2.07M/s, 1.04M/s overall,"
    " 345 MB, 17% new",
    106: "searching, depth 18, 4.14M states, 25M generated, 123k waiting, 2.07M/s, 345 MB, 17% new",
    89: "searching, depth 18, 4.14M states, 123k waiting, 2.07M/s, 345 MB, 17% new",
    75: "searching, depth 18, 4.14M states, 123k waiting, 2.07M/s, 345 MB, 17% new",
    74: "searching, depth 18, 4.14M states, 123k waiting, 2.07M/s, 17% new",
    60: "searching, depth 18, 4.14M states, 2.07M/s, 17% new",
    50: "searching, depth 18, 4.14M states, 2.07M/s",
    40: "searching, 4.14M states, 2.07M/s",
    30: "searching, 4.14M states",
    14: "4.14M states",
    9: "4.14M s",
}


@pytest.mark.parametrize(("width", "line"), WIDTHS.items())
def test_a_live_line_drops_parts_that_do_not_fit(width: int, line: str) -> None:
    told = Told(width)
    with told.ticker:
        told.tick(2, counts(1, 0))
        told.tick(2, FAR)
        assert told.line() == line


@pytest.mark.parametrize("width", [9, 30, 79, 80, 120])
@pytest.mark.parametrize("phase", ["searching", "filling tables", "checking symmetry"])
def test_a_live_line_never_wraps(width: int, phase: str) -> None:
    """With the largest numbers there are, too: one line, which is no wider than the terminal."""
    told = Told(width)
    console = told.ticker._console
    with told.ticker:
        told.tick(1, counts(1, 1))
        told.tick(1, Counts(999_400_000, 999_400_000_000, 99_999, 999_400_000, phase=phase))
        live: Any = told.ticker._live
        lines = console.render_lines(live.get_renderable(), pad=False)
    assert len(lines) == 1
    assert sum(segment.cell_length for segment in lines[0]) <= width


def test_a_live_line_never_stands_still() -> None:
    """A search that is busy tells nothing for a while; the line says for how long."""
    told = Told(120)
    with told.ticker:
        told.tick(1, counts(1000, 2000))
        told.tick(5, counts(6000, 9000))
        assert told.line().startswith("searching, depth 7 for 5 s, 6k states, 9k generated, 1.23k")
        told.clock.now += 5
        assert told.line().startswith("searching, depth 7 for 10 s, 6k states")
        assert " 1k/s," not in told.line() and " 500/s," in told.line()
        told.tick(0, counts(6000, 9000, phase="checking symmetry"))
        told.clock.now += 20
        assert told.line().startswith("checking symmetry for 20 s, depth 7 for 30 s")


def test_a_live_line_is_gone_at_the_end() -> None:
    told = Told(80)
    with told.ticker:
        told.tick(1, FAR)
    assert told.shown.getvalue().endswith("\x1b[2K")


@pytest.mark.parametrize(
    ("number", "text"),
    [
        *[(0, "0"), (7, "7"), (999, "999"), (1000, "1k"), (12_345, "12.3k"), (999_499, "999k")],
        *[(999_500, "1M"), (4_144_275, "4.14M"), (25_028_915, "25M"), (10**9, "1G")],
        (3 * 10**12, "3T"),
    ],
)
def test_short_numbers(number: int, text: str) -> None:
    assert short(number) == text


def test_progress_mentions_a_counterexample_while_the_search_continues() -> None:
    """A search goes on for the properties that are still open, which may take long."""
    told = Told(60)
    with told.ticker:
        told.tick(1, counts(60_000, 240_000, violated=True))
        assert "violated (Ctrl-C shows it)" in told.line()


@pytest.mark.release
@pytest.mark.parametrize("engine", ["reference", "table"])
def test_both_engines_tell_that_something_is_violated(
    engine: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    found = []
    monkeypatch.setattr("splitbrain.table.search.clock.REPORT_INTERVAL_SECONDS", 0)
    for quorum in ("majority", "off"):
        model = find("bully")
        protocol = model.build({"quorum": quorum})
        environment = protocol.environment or Environment()
        plan = Plan(
            model,
            protocol,
            environment,
            protocol.promises(),
            SearchRequest(engine=engine, until="decided", limits=Limits(states=1_000)),
        )
        ticks: list[bool] = []
        check(plan, lambda counts, ticks=ticks: ticks.append(counts.violated))
        found.append(any(ticks))
    assert found == [False, True]
