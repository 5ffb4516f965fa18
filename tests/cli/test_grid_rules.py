"""Which points a sweep checks, and when it exits with 0. No search runs."""

from types import SimpleNamespace

import pytest

from splitbrain import Simulation
from splitbrain.catalogue.grid import Grid, GridPoint
from splitbrain.cli.commands import sweep
from splitbrain.errors import ConfigurationError, UsageError
from splitbrain.search.api import Limits
from splitbrain.search.monitor import Verdict
from splitbrain.search.request import SearchRequest
from splitbrain.semantics.stop_reason import StopReason
from tests.support.counting import Counting

OPTIONS = {"model": "counting", "config": (), "settings": (), "crashes": None, "restarts": 1}
LARGE = StopReason("states", sweep.STATES_BEFORE_REDUCTIONS)


@pytest.fixture
def plan():
    return Simulation(Counting(nodes=1)).plan


@pytest.fixture(autouse=True)
def small_grids(monkeypatch):
    """A grid has at most four points, and the model has only the parameter `most`."""

    def values(given):
        if "most" not in given:
            raise UsageError("no such parameter")

    monkeypatch.setattr(sweep, "find", lambda name: SimpleNamespace(values=values))
    monkeypatch.setattr(sweep, "MAX_POINTS", 4)


def test_an_axis_lists_values_and_ranges_of_a_parameter_or_a_budget():
    axes = sweep._axes(["most=1..2", "crashes=0,1"], OPTIONS)
    assert axes == {"most": ["1", "2"], "crashes": ["0", "1"]}


@pytest.mark.parametrize(
    ("over", "problem"),
    [
        (["most=1", "most=2"], "given twice"),
        (["restarts=0,1"], "given twice"),
        (["least=1"], "no such parameter"),
        (["most=2..1"], "has no value"),
        (["most=1..5"], "more than 4 points"),
    ],
)
def test_an_axis_that_is_ambiguous_unknown_empty_or_too_long_is_refused(over, problem):
    with pytest.raises(UsageError, match=problem):
        sweep._axes(over, OPTIONS)


def test_a_point_that_rests_on_a_guess_is_refused(monkeypatch, plan):
    def planned(configuration):
        monkeypatch.setattr(
            sweep, "choose", lambda **_: SimpleNamespace(configuration=configuration)
        )
        return sweep._plan(None, {"most": "1"}, OPTIONS)

    monkeypatch.setattr(sweep, "single_plan", lambda selected: plan)
    assert planned(None) is plan
    assert planned(SimpleNamespace(doubt="")) is plan
    with pytest.raises(ConfigurationError, match="rests on a guess"):
        planned(SimpleNamespace(doubt="rests on a guess"))


@pytest.fixture
def exit_code(monkeypatch, plan):
    def planned(model, values, options):
        return UsageError("it is invalid") if values["verdict"] == "invalid" else plan

    monkeypatch.setattr(sweep, "_plan", planned)
    monkeypatch.setattr(sweep, "unlisted_text", lambda plan: "")
    monkeypatch.setattr(sweep, "_point", lambda values, *_: GridPoint(values, values["verdict"]))
    return lambda verdicts: sweep._run({"verdict": verdicts}, OPTIONS, SearchRequest(), False)[1]


@pytest.mark.parametrize(
    ("verdicts", "code"),
    [(["holds", "violated"], 0), (["holds", "invalid"], 0), (["holds", "undetermined"], 20)],
)
def test_a_sweep_passes_only_if_every_valid_point_is_decided(exit_code, verdicts, code):
    assert exit_code(verdicts) == code


def test_a_sweep_without_a_valid_point_does_not_pass(exit_code):
    with pytest.raises(UsageError, match="it is invalid"):
        exit_code(["invalid"])


@pytest.fixture
def invoke(monkeypatch):
    def invoked(out=(), *, named=(), grid_code=0, write_code=0):
        """Return the exit code, and whether the points may be reduced."""
        reducing = []

        def run(axes, options, request, may_reduce):
            reducing.append(may_reduce)
            return Grid("counting", axes, [GridPoint({"most": "1"}, "holds")]), grid_code

        monkeypatch.setattr(sweep, "_run", run)
        monkeypatch.setattr(sweep, "take_request", lambda options: (SearchRequest(), named))
        monkeypatch.setattr(sweep, "named_inputs", lambda *_: ())
        monkeypatch.setattr(sweep, "writable_place", lambda *_: None)
        monkeypatch.setattr(sweep, "attempt", lambda write: write_code)
        return sweep.sweep.callback(("most=1",), out, as_json=True, **OPTIONS), *reducing

    return invoked


@pytest.mark.parametrize(("grid_code", "write_code", "code"), [(0, 0, 0), (20, 0, 20), (0, 74, 74)])
def test_an_open_point_or_an_unwritten_file_fails_the_command(invoke, grid_code, write_code, code):
    assert invoke(["grid.csv"], grid_code=grid_code, write_code=write_code)[0] == code


def test_a_file_of_an_unknown_format_is_refused(invoke):
    with pytest.raises(UsageError, match="the extension must be"):
        invoke(["grid.txt"])


@pytest.mark.parametrize(("named", "may_reduce"), [((), True), (("--no-reduce",), False)])
def test_points_may_be_reduced_unless_the_user_forbids_it(invoke, named, may_reduce):
    assert invoke(named=named)[1] == may_reduce


@pytest.mark.parametrize(
    ("changes", "is_reduced"),
    [
        ({}, True),
        ({"may_reduce": False}, False),
        ({"states": 9}, False),
        ({"reductions": []}, False),
        ({"stopped": StopReason("time", 60)}, False),
        ({"verdict": Verdict.VIOLATED}, False),
    ],
)
def test_only_a_large_undecided_point_is_checked_again_with_reductions(
    monkeypatch, plan, changes, is_reduced
):
    exploration = SimpleNamespace(stopped=changes.get("stopped", LARGE))
    report = SimpleNamespace(verdict=changes.get("verdict"), exploration=exploration)
    monkeypatch.setattr(sweep, "check", lambda *_: report)
    monkeypatch.setattr(sweep, "further_reductions", lambda _: changes.get("reductions", ["any"]))
    limited = plan.searched(limits=Limits(states=changes.get("states")))
    checked, _ = sweep._checked(limited, None, changes.get("may_reduce", True))
    assert bool(checked.request.reduce) == is_reduced


def test_each_point_that_does_not_hold_is_printed_with_its_cause(capsys):
    points = [
        GridPoint({"most": "1"}, "holds"),
        GridPoint({"most": "2"}, "violated", "low", reason="a term is 3"),
        GridPoint({"most": "3"}, "undetermined", "low", reason="out of time"),
    ]
    sweep._print(Grid("counting", {"most": ["1", "2", "3"]}, points))
    printed = capsys.readouterr().out
    assert "violated: low" in printed
    assert "undetermined: out of time" in printed
    assert "holds:" not in printed
