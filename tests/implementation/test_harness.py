"""The rules under which real code runs: random numbers, and how trace files store the rules."""

import json
import random

import pytest

from splitbrain import Implementation, Simulation, check, invariant, timeout
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.spec.real_code.harness import NEWEST_RECOVERY, Harness
from splitbrain.spec.subject import subject_of
from splitbrain.traces.errors import TraceError
from splitbrain.traces.formats import itf, schedule
from splitbrain.traces.render import render
from tests.implementation.echoes import Echo
from tests.implementation.voters import Voter

VARIED = Harness("varied", NEWEST_RECOVERY)
_generator = random.Random(1)
#: The first numbers that n1 draws.
DRAWS = [_generator.randrange(10**6) for _ in range(3)]


@invariant()
def no_third_draw(views):
    """No node shows the third number of its generator."""
    return views[0].term != DRAWS[2]


class Dice(Implementation):
    nodes = 1
    properties = (no_third_draw,)

    def __init__(self, id, peers, disk, send):
        self.number = 0

    @timeout(times=3)
    def roll(self):
        self.number = random.randrange(10**6)

    def view(self):
        # This draw must not shift those of later events.
        random.random()
        return LeaderView(id=self.id, leads=False, term=self.number)


def under(harness, adapter=Dice, **parameters):
    return subject_of(adapter.model(**parameters)).with_harness(harness)


def rolled(harness, times):
    simulation = Simulation(under(harness))
    for _ in range(times):
        simulation.timeout("n1")
    return simulation


@pytest.mark.release
@pytest.mark.parametrize("is_live", [False, True])
@pytest.mark.parametrize(("harness", "expected"), [(VARIED, DRAWS), (Harness(), DRAWS[:1] * 3)])
def test_draws_across_events_and_restarts(harness, expected, is_live):
    model = under(harness)
    if is_live:
        model = subject_of(model).for_single_runs()
    simulation = Simulation(model, crashes=1, restarts=1)
    drawn = []
    for kind in "timeout", "timeout", "crash", "restart", "timeout":
        simulation.step(kind=kind)
        if kind == "timeout":
            drawn.append(simulation.views["n1"].term)
    assert drawn == expected


def test_states_that_differ_only_in_the_generator_are_not_merged():
    class Hidden(Dice):
        def roll(self):
            if random.randrange(10**6) == DRAWS[2]:
                self.number = DRAWS[2]

    assert check(under(VARIED, Hidden)).verdict == "violated"


def test_code_that_draws_nothing_has_the_same_states():
    assert Simulation(under(VARIED, Voter)).state == Simulation(Voter.model()).state


@pytest.mark.parametrize(("harness", "expected"), [(VARIED, "varied"), (Harness(), None)])
def test_the_environment_of_a_driver(harness, expected, monkeypatch):
    monkeypatch.setenv("SPLITBRAIN_RANDOM", "inherited")
    assert Simulation(under(harness, Echo)).views["n1"].random == expected


@pytest.mark.parametrize("suffix", ["trace", "json"])
def test_a_stored_run_restores_its_harness(suffix, command, tmp_path):
    file = tmp_path / f"run.{suffix}"
    render(rolled(VARIED, 3).trace(), file)
    assert command("replay", file, "--model", f"{__file__}:Dice") == 0
    simulation = Simulation.from_trace(file, type(Dice.model()))
    assert simulation.plan.subject.harness == VARIED


@pytest.mark.release
@pytest.mark.parametrize(("search", "recovery"), [("hunt", NEWEST_RECOVERY), ("bfs", 1)])
def test_a_continued_run_keeps_its_random_numbers(search, recovery, command, tmp_path):
    start = tmp_path / "start.trace"
    exported = tmp_path / "run.jsonl"
    render(rolled(Harness("varied"), 1).trace(), start)
    options = "--from", start, "--search", search, "--crashes", 0, "--out", exported
    assert command("check", f"{__file__}:Dice", *options) == 12
    header = json.loads(exported.read_text().splitlines()[0])
    assert header["harness"] == {"random": "varied", "recovery": recovery}


def test_a_hunt_does_not_vary_the_draws_of_a_run_that_repeated_them(command, tmp_path):
    render(rolled(Harness(), 1).trace(), tmp_path / "start.trace")
    options = "--from", tmp_path / "start.trace", "--search", "hunt", "--walks", 20
    assert command("check", f"{__file__}:Dice", *options) == 20


def test_the_default_harness_is_not_stored():
    trace = rolled(Harness(), 1).trace()
    assert "\nharness" not in schedule.dump(trace)
    assert '"harness"' not in itf.dump(trace)


@pytest.mark.parametrize(
    "rule", [f"recovery = {NEWEST_RECOVERY + 1}", "recovery = true", 'random = "real"', "clock = 1"]
)
def test_an_unknown_rule_is_refused(rule):
    text = schedule.dump(rolled(Harness(), 1).trace())
    with pytest.raises(TraceError, match=r"run.trace: harness.*upgrade splitbrain"):
        schedule.load(f"harness = {{{rule}}}\n{text}", "run.trace")
