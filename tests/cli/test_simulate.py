"""`simulate`, and `check --from`."""

import json
from random import Random

import pytest

from splitbrain import Simulation
from splitbrain.cli.main import run
from splitbrain.errors import UnsoundError
from splitbrain.loading.registry import find
from splitbrain.models.raft.model import Raft
from splitbrain.runs.continuation import check_from
from splitbrain.runs.recording import record
from splitbrain.runs.rerun import rerun
from splitbrain.search.api import Limits
from splitbrain.traces.formats import schedule
from splitbrain.traces.render import render
from tests.support.broken_model import BROKEN
from tests.support.output_schema import VALIDATOR


@pytest.fixture
def as_json(capsys):
    def result(*arguments):
        code = run([*map(str, arguments), "--json"])
        data = json.loads(capsys.readouterr().out)
        VALIDATOR.validate(data)
        assert data["exit_code"] == code
        return data

    return result


@pytest.fixture
def elected(tmp_path):
    """A trace in which n1 leads the only term."""
    sim = Simulation(Raft(terms=1), requests=1)
    sim.timeout("n1")
    sim.run_until_quiescent(timers=False)
    render(sim.trace(), tmp_path / "elected.trace")
    return tmp_path / "elected.trace"


def test_a_seed_selects_a_run_that_replays(as_json, tmp_path):
    file = tmp_path / "run.trace"
    first = as_json("simulate", "raft", "--seed", 1, "--steps", 6, "--out", file)
    assert (first["exit_code"], len(first["steps"])) == (0, 6)
    assert as_json("simulate", "raft", "--seed", 1, "--steps", 6)["steps"] == first["steps"]
    assert as_json("simulate", "raft", "--seed", 2, "--steps", 6)["steps"] != first["steps"]
    assert [*schedule.read(file).steps] == first["steps"]
    assert as_json("replay", file)["replays"]


def test_a_run_ends_at_a_violation(as_json, tmp_path):
    file = tmp_path / "run.trace"
    runs = (
        as_json("simulate", "bully", "--set", "votes=off", "--seed", seed, "--out", file)
        for seed in range(50)
    )
    found = next(result for result in runs if result["exit_code"])
    assert found["exit_code"] == 12
    assert as_json("replay", file)["property"] in found["violations"]


def test_an_error_of_the_model_keeps_the_run(as_json, tmp_path):
    (tmp_path / "broken.py").write_text(BROKEN)
    result = as_json("simulate", tmp_path / "broken.py", "--nodes", 1)
    assert (result["exit_code"], result["steps"]) == (75, ["n1 tick"] * 2)


def test_a_search_from_a_run_reports_its_coverage(elected, capsys):
    assert run(["check", "raft", "--from", str(elected), "--property", "election_safety"]) == 0
    assert "the verdicts cover only the continuations of its 4 steps" in capsys.readouterr().out


@pytest.mark.release
def test_options_extend_the_scope_and_the_counterexample_is_whole(as_json, elected, tmp_path):
    out = tmp_path / "two.trace"
    check = "check", "raft", "--from", elected, "--property", "one_leader"
    assert as_json(*check)["verdict"] == "holds"
    result = as_json(*check, "--set", "terms=2", "--out", out)
    assert (result["verdict"], result["from"]["steps"]) == ("violated", 4)
    assert result["properties"][0]["trace_length"] == 7
    assert schedule.read(out).steps[0] == "n1 election_timeout"
    assert as_json("replay", out)["replays"]


@pytest.mark.parametrize(
    ("options", "code", "message"),
    [
        (["--symmetry"], 22, "cannot be combined with --from"),
        (["--checkpoint", "saved"], 22, "cannot be combined with --from"),
        (["--nodes", "2"], 2, "departs from raft at step"),
        (["--drifts", "1"], 2, "has no effect"),
        (["--config", "x"], 2, "omit --config"),
    ],
)
def test_refused_options(as_json, elected, options, code, message):
    result = as_json("check", "raft", "--from", elected, *options)
    assert result["exit_code"] == code and message in result["error"]["message"]


def test_the_function_refuses_symmetry_too():
    sim = Simulation(Raft())
    with pytest.raises(UnsoundError):
        check_from(sim.run, sim.plan.searched(symmetry=True))


@pytest.mark.release
def test_a_search_from_a_run_leaves_the_table_cache_alone(as_json, elected, tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    as_json("check", "raft", "--from", elected, "--engine", "table")
    assert not [*tmp_path.glob("cache/splitbrain/tables/*")]


def test_a_step_that_reductions_hide_can_start_a_search():
    sim = Simulation(Raft(terms=1), properties=["election_safety"], network="bag", drops=1)
    sim.timeout("n1")
    sim.step(sim.enabled("drop")[0])
    report = check_from(sim.run, sim.plan.searched(limits=Limits(states=50)))
    assert report.system.spends_drops and not sim.plan.system().spends_drops


def test_a_trap_counts_its_steps_from_the_initial_state():
    model = find("bully:KeepsDeadLeader").build({})
    sim = Simulation(model, properties=["leadership_recovers"], crashes=1, partitions=1)
    sim.partition("n1")
    sim.heal()
    report = check_from(sim.run, sim.plan)
    found = schedule.load(schedule.dump(record(report, report.decisive[0])))
    assert (found.steps[1:], found.trap.first) == (("healed", "n3 crash"), 3)
    assert rerun(found, find(found.model)).outcome.ok


def reachable(system, state):
    seen, waiting = {state}, [state]
    while waiting:
        new = {after for _, after in system.successors(waiting.pop())} - seen
        seen |= new
        waiting += new
    return seen


@pytest.mark.parametrize("engine", ["reference", "table"])
def test_both_engines_visit_exactly_the_states_after_the_run(engine):
    sim, random = Simulation(Raft(terms=1), crashes=1, requests=1, properties=()), Random(3)
    for _ in range(4):
        sim.random_step(random)
    report = check_from(sim.run, sim.plan.searched(engine=engine, until="explored"))
    start = Simulation.from_plan(sim.plan, sim.plan.system()).retrace(sim.run)
    assert report.exploration.counts.distinct == len(reachable(start.system, start.state)) > 10
