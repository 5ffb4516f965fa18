"""The rules of `RealCode` on which searches rely: confirmation, headroom, operations and export."""

from itertools import count
from types import SimpleNamespace

import pytest

from splitbrain import Implementation, Simulation, bound, request, timeout
from splitbrain.errors import ModelError
from splitbrain.implementation.stepping import key_test
from splitbrain.properties.objects import KeyValue
from splitbrain.properties.views.leaders import LeaderView
from splitbrain.spec.subject import subject_of
from tests.implementation.echoes import Echo


class Counter(Implementation):
    nodes = 1
    terms: int = bound(1)
    beats: int = bound(1)

    def __init__(self, id, peers, disk, send):
        self.disk = disk
        disk.setdefault("term", 0)

    @timeout(limit=lambda self: self.disk["term"] < self.terms)
    def campaign(self):
        self.disk["term"] += 1

    @timeout(times="beats")
    def beat(self):
        pass

    def view(self):
        return LeaderView(id=self.id, term=self.disk["term"])


@pytest.fixture
def after_beat(monkeypatch):
    monkeypatch.setattr(key_test, "LEAST_STEPS", 10)
    monkeypatch.setattr(key_test, "WALK_STEPS", 1)
    simulation = Simulation(Counter.model())
    simulation.timeout("n1", "beat")
    return simulation


def test_a_counterexample_needs_no_test_of_the_keys(after_beat):
    notes = after_beat.plan.subject.confirm([after_beat.run], exhaustive=False)
    assert notes == ("traces were confirmed on long-lived nodes",)


def test_a_claim_about_all_runs_states_its_comparisons_and_omissions(after_beat):
    keys, omissions = after_beat.plan.subject.confirm([], exhaustive=True)
    # The beat is a second history of the first state, which has two inputs. Walks add ten.
    assert keys == "the code has 2 node states and 3 steps; the state key passed 12 comparisons"
    assert omissions.startswith("not explored: threads")


def test_nondeterminism_is_traced_to_a_nested_attribute():
    serials = count()

    class Numbered(Counter):
        def __init__(self, *arguments):
            super().__init__(*arguments)
            self.raft = SimpleNamespace(log=SimpleNamespace(size=0, serial=next(serials)))

    with pytest.raises(ModelError, match=r"self\.raft\.log\.serial varies"):
        Simulation(Numbered.model()).plan.subject.confirm([], exhaustive=True)


def test_only_closing_ends_the_driver():
    subject = subject_of(Echo.model())
    first = Simulation(subject.for_single_runs())
    first.plan.subject.confirm([first.run], exhaustive=False)
    assert Simulation(subject.for_single_runs()).views == first.views
    subject.close()
    assert Simulation(subject.for_single_runs()).views["n1"].pid != first.views["n1"].pid


def test_other_parameters_share_the_decoded_views():
    subject = subject_of(Echo.model())
    views = []
    for ticks in True, False:
        model = subject.with_parameters({"ticks": ticks})
        views.append(model.view(Simulation(model).local("n1")))
    assert views[0] is views[1]


@pytest.mark.parametrize("event", ["campaign", "beat"])
@pytest.mark.parametrize("raised", [2, 5])
def test_each_occurrence_beyond_the_default_bound_needs_more_headroom(event, raised):
    simulation = Simulation(Counter.model(terms=raised, beats=raised))
    subject = simulation.plan.subject
    [handler] = [handler for handler in subject.handlers() if handler.name == event]
    for expected in range(raised):
        assert subject.headroom(handler, simulation.local("n1")) == expected
        simulation.timeout("n1", event)
    assert not simulation.enabled(handler=event)


def test_a_run_that_ends_in_a_fault_exports_the_restart_that_shows_it():
    simulation = Simulation(Counter.model(), crashes=1, restarts=1, lost_disks=1)
    simulation.timeout("n1", "campaign")
    simulation.crash("n1")
    simulation.step(kind="disk-lost")
    subject = simulation.plan.subject
    assert subject.confirm([simulation.run], exhaustive=False)
    lines = subject.exported_inputs(simulation.run)
    assert [line["input"]["type"] for line in lines] == [
        "start",
        "timeout",
        "crash",
        "wipe",
        "start",
    ]
    assert [line["view"]["term"] for line in lines if "view" in line] == [0, 1, 0]


class Answering(Counter):
    clients = KeyValue()

    @request()
    def put(self, operation):
        self.answer(operation["id"], True)

    @request()
    def get(self, operation):
        self.answer(operation["id"], 7)

    @request()
    def compare_and_set(self, operation):
        self.answer(operation["id"], False)


@pytest.mark.parametrize(
    ("earlier", "arguments"),
    [
        ([], "none, 11"),
        (["put(x)", "put(y)"], "11, 31"),
        (["put(x)", "get(x)"], "7, 31"),
        (["put(x)", "compare_and_set(x)"], "11, 31"),
    ],
)
def test_a_client_expects_the_last_value_that_it_has_seen(earlier, arguments):
    simulation = Simulation(Answering.model(), requests=3)
    for name in earlier:
        simulation.request("n1", name)
    step = simulation.request("n1", "compare_and_set(x)")
    assert step.action.note == f"compare_and_set(x, {arguments}) returns false"
