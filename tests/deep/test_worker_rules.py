"""Workers check the model that the caller has, and their early violations are not lost."""

import json
import sys
from contextlib import ExitStack
from types import SimpleNamespace

import pytest
from attrs import frozen

from splitbrain import Environment, deep_check
from splitbrain.deep import workers
from splitbrain.deep.space import Space, TrialScope
from splitbrain.deep.trials import Resources, Trial, TrialResult
from splitbrain.loading.fingerprint import fingerprint
from splitbrain.loading.registry import find, installed, model_of
from splitbrain.loading.transfer import MARK, pickled, unpickled
from tests.support.counting import variant
from tests.support.elections import space_of
from tests.support.places import ROOT
from tests.support.quorums import build_pings, write_pings
from tests.tiers.markers import marked


class InstantWorker:
    """Runs each trial in this process, as soon as it is sent."""

    has_ended = False

    def __init__(self, stack, module, parcel):
        self._space = unpickled(parcel.payload).space
        self._answers = []
        self.pipes = SimpleNamespace(send=self._run)

    def _run(self, line):
        fields, *_ = json.loads(line)
        trial = Trial.from_json(fields)
        result, _ = workers.run_trial(self._space, trial, Resources(), lambda: None)
        self._answers = [json.dumps(result)]

    def lines(self, seconds):
        return self._answers


@pytest.mark.ci
@pytest.mark.parametrize(("time_limit", "count"), [(None, 0), (3600, 1)])
def test_an_early_violation_counts_only_with_a_time_limit(monkeypatch, time_limit, count):
    def ask_for_one_of_two(schedule):
        scopes = [schedule._space.scope({}, {"crashes": 1, "restarts": n}) for n in (0, 1)]
        harmless, failing = (Trial(scope, ("one_leader",), 40_000) for scope in scopes)
        assert schedule._coordinator.run(harmless, [failing]).is_complete

    monkeypatch.setattr("splitbrain.deep.schedule._Schedule._search_variations", ask_for_one_of_two)
    monkeypatch.setattr(workers, "JobProcess", InstantWorker)
    monkeypatch.setattr(workers, "MARK", f"{MARK}_UNSET")
    model = find(str(ROOT / "examples/tutorial.py")).build({})
    report = deep_check(model, workers=2, max_memory=64 << 30, time_limit=time_limit)
    summaries = [each.summary for each in report.violations]
    assert summaries == count * ["one_leader fails with a crash and a restart"]


@pytest.mark.parametrize(("needed_bytes", "started"), [(0, 8), (3 << 30, 8 + 4 + 2), (6 << 30, 14)])
def test_a_trial_that_lacks_memory_is_repeated_with_fewer_workers(
    monkeypatch, needed_bytes, started
):
    processes = []

    class CrampedWorker(InstantWorker):
        def _run(self, line):
            processes.append(self)
            *_, memory, _ = json.loads(line)
            fits = memory >= needed_bytes
            self._answers = [json.dumps(TrialResult(is_complete=fits, has_lacked_memory=not fits))]

    monkeypatch.setattr(workers, "JobProcess", CrampedWorker)
    monkeypatch.setattr(workers, "MARK", f"{MARK}_UNSET")
    monkeypatch.setattr(workers, "resident", lambda: 0)
    space = space_of(str(ROOT / "examples/tutorial.py"))
    first, *others = (Trial(TrialScope(), ("one_leader",), 40_000 + n) for n in range(8))
    with ExitStack() as stack:
        runner = workers.TrialRunner(stack, space, Resources(memory=8 << 30), 8, None, lambda: None)
        assert runner.run(first, others).is_complete
    assert len({*processes}) == started


def test_a_trial_says_that_it_has_lacked_memory():
    space = space_of(str(ROOT / "examples/tutorial.py"))
    trial = Trial(space.scope({"nodes": 5}, {}), ("one_leader",), 40_000, may_reduce=True)
    result, _ = workers.run_trial(space, trial, Resources(memory=1), lambda: None)
    assert result.has_lacked_memory


def test_a_worker_gets_a_space_without_its_cached_plans():
    space = space_of(str(ROOT / "examples/tutorial.py"))
    before = pickled(space)
    assert space.plan(TrialScope()) is space.plan(TrialScope())
    assert len(pickled(space)) == len(before)


def answer_of_worker(space, trial):
    """The result from a real worker; None if it has declined."""
    with ExitStack() as stack:
        runner = workers.TrialRunner(stack, space, Resources(), 2, None, lambda: None)
        runner.run_here = lambda *arguments: None
        return runner.run(trial, [trial])


@pytest.mark.ci
@pytest.mark.parametrize("slack", [0, 1])
def test_a_worker_declines_a_model_whose_constant_the_caller_has_patched(
    tmp_path, monkeypatch, slack
):
    monkeypatch.delenv(MARK)
    space = space_of(write_pings(tmp_path))
    monkeypatch.setattr(sys.modules[type(space.protocol).__module__], "SLACK", slack)
    answer = answer_of_worker(space, Trial(TrialScope(), ("goal",), 1000))
    assert (answer is None) == bool(slack)


@pytest.mark.soak
@pytest.mark.parametrize(
    "name",
    marked(
        [model.name for model in installed()],
        ci=["bully"],
        release=["bully-election", "mongodb-pv0-election"],
    ),
)
def test_a_worker_accepts_a_shipped_model(monkeypatch, name):
    monkeypatch.delenv(MARK)
    assert answer_of_worker(space_of(name), Trial(TrialScope(), (), 100))


SETTINGS = """
import math
from functools import cache
from types import SimpleNamespace
from attrs import field

TABLE = {"sizes": [1]}
CONFIG = SimpleNamespace(size=1)
DEFAULT = HIDDEN = UNUSED = 1

class Limits:
    size = 1

@cache
def helper():
    return HIDDEN
"""
READS_SETTINGS = """\
size: int = field(factory=lambda: DEFAULT)
def is_quorum(self, count):
    return count > math.floor(TABLE["sizes"][0] * CONFIG.size * Limits.size * helper())"""


@pytest.mark.ci
@pytest.mark.parametrize(
    "change",
    [
        "TABLE['sizes'][0] = 0",
        "CONFIG.size = 0",
        "Limits.size = 0",
        "HIDDEN = 0",
        "DEFAULT = 0",
        "helper = lambda: 0",
        "Election.votes = lambda self, s: True",
        "Variant.environment = Environment(network='fifo')",
        "monkeypatch.setattr(math, 'floor', math.ceil)",
        "UNUSED = 0",
    ],
)
def test_the_fingerprint_covers_what_the_model_can_reach(tmp_path, monkeypatch, change):
    model = build_pings(tmp_path, READS_SETTINGS, SETTINGS)
    namespace = vars(sys.modules[type(model).__module__])
    namespace["monkeypatch"] = monkeypatch
    before = fingerprint(model)
    exec(change, namespace)
    assert (fingerprint(model) == before) == change.startswith("UNUSED")


@pytest.mark.release
def test_a_worker_accepts_a_class_that_travels_by_value(monkeypatch):
    monkeypatch.delenv(MARK)
    model = model_of(frozen(variant(environment=Environment(network="fifo"))))
    space = Space(model, model.build({}), {}, {}, (), all_properties=False)
    assert answer_of_worker(space, Trial(TrialScope(), (), 100))


def test_a_model_that_cannot_be_examined_gets_no_workers(tmp_path, monkeypatch):
    monkeypatch.delenv(MARK)
    above = "class Locked(dict):\n    items = None"
    space = space_of(write_pings(tmp_path, "settings = Locked()", above))
    assert answer_of_worker(space, Trial(TrialScope(), (), 100)) is None
