"""Every way to open a stored trace gives the same claim."""

import sys
from pathlib import Path
from types import SimpleNamespace

import pytest

from splitbrain import Simulation
from splitbrain.errors import ModelError
from splitbrain.loading.registry import find
from splitbrain.runs.recording import replayed
from splitbrain.runs.rerun import rerun
from splitbrain.search.repeating import FRESH_NODE_TRIES
from splitbrain.traces.formats import schedule

ADAPTER = """
import scheduler
from splitbrain import Implementation, invariant, timeout
from splitbrain.properties.views.leaders import LeaderView

@invariant()
def stays_in_term_0(views):
    return views[0].term == 0 or f"term {views[0].term}"

class Node(Implementation):
    properties = (stays_in_term_0,)

    def __init__(self, id, peers, disk, send):
        self.id = id
        self.term = 0

    @timeout(times=1)
    def tick(self):
        assert not scheduler.is_broken
        if scheduler.lost_ticks:
            scheduler.lost_ticks -= 1
        else:
            self.term += 1

    def view(self):
        return LeaderView(id=self.id, term=self.term)
"""


def claim_of_schedule(trace, model):
    claim = rerun(schedule.load(schedule.dump(trace)), model).outcome.claim
    return {claim.property: claim.reason} if claim else {}


def claim_of_itf(trace, model):
    claim = replayed(trace, model).claim
    return {claim.property: claim.reason} if claim else {}


def claim_of_simulation(trace, model):
    return Simulation.from_trace(schedule.load(schedule.dump(trace)), model).violations


each_way = pytest.mark.parametrize(
    "claim_of", [claim_of_schedule, claim_of_itf, claim_of_simulation]
)


@pytest.fixture
def scheduler(monkeypatch):
    """Stands for the threads of real code, which lose some events."""
    module = SimpleNamespace(lost_ticks=0, is_broken=False)
    monkeypatch.setitem(sys.modules, "scheduler", module)
    return module


@pytest.fixture
def model(scheduler, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("adapter.py").write_text(ADAPTER, encoding="utf-8")
    return find("adapter.py")


@pytest.fixture
def trace(model):
    simulation = Simulation(model.build({"nodes": 1}))
    simulation.timeout("n1")
    return simulation.trace()


@pytest.mark.ci
@each_way
def test_code_that_diverges_is_tried_on_fresh_nodes(claim_of, trace, model, scheduler):
    scheduler.lost_ticks = FRESH_NODE_TRIES - 1
    assert claim_of(trace, model) == {"stays_in_term_0": "term 1"}


@pytest.mark.ci
@each_way
def test_code_that_is_repaired_has_no_claim(claim_of, trace, model, scheduler):
    scheduler.lost_ticks = 1_000
    assert claim_of(trace, model) == {}


@pytest.mark.ci
def test_a_simulation_does_not_hide_an_exception_in_a_panic(trace, model, scheduler):
    scheduler.is_broken = True
    with pytest.raises(ModelError, match="AssertionError"):
        Simulation.from_trace(schedule.load(schedule.dump(trace)), model)
